package io.holdfast.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.Acquisition;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Owner;
import io.holdfast.testing.RealHoldfast;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Command lines as people and scripts write them, on a cluster of one node. */
@Timeout(300)
final class InputIT {
    private static final String BYTE_ORDER_MARK = "\uFEFF";

    private static RealHoldfast node;
    private static HoldfastClient client;

    @BeforeAll
    static void start() throws Exception {
        node = RealHoldfast.start();
        client = HoldfastClient.builder()
                .endpoints(List.of(node.endpoint()))
                .timeout(Duration.ofMinutes(1))
                .build();
    }

    @AfterAll
    static void stop() {
        client.close();
        node.close();
    }

    @Test
    void a_script_keeps_only_the_token_and_releases_the_lock_with_it() throws Exception {
        CommandLineRun acquired = holdfast("acquire", "token/1", "--ttl", "1h30m", "-q");
        assertThat(acquired.out()).matches("\\d+\n");
        String token = acquired.out().strip();

        assertThat(holdfast("release", "token/1", "--token", "1")).satisfies(it -> {
            assertThat(it.code()).isEqualTo(1);
            assertThat(it.err())
                    .contains("token/1 is not held by this owner, or not with this token; it is locked by ");
        });
        assertThat(holdfast("release", "token/1")).satisfies(it -> {
            assertThat(it.code()).isEqualTo(2);
            assertThat(it.err()).contains("  holdfast release token/1 --endpoints ", " --token " + token + "\n");
        });
        assertThat(holdfast("revoke", "token/1")).satisfies(it -> {
            assertThat(it.code()).isEqualTo(2);
            assertThat(it.err()).contains(" --if-token " + token + " --reason WHY --yes\n");
        });
        assertThat(holdfast("release", "token/1", "--token", token).out())
                .isEqualTo("token/1 released (token " + token + ")\n");
    }

    @Test
    void an_owner_that_has_the_lock_already_may_renew_it_instead() throws Exception {
        long token = acquire("again/1", "w");

        assertThat(holdfast("acquire", "again/1", "--owner", "w")).satisfies(it -> {
            assertThat(it.code()).isEqualTo(1);
            assertThat(it.err()).contains("'acquire --or-renew'");
        });
        assertThat(holdfast("acquire", "again/1", "--owner", "w", "--or-renew", "-q"))
                .isEqualTo(new CommandLineRun(0, token + "\n", ""));
        assertThat(holdfast("acquire", "again/1", "--owner", "other", "--or-renew"))
                .satisfies(it -> assertThat(it.code()).isEqualTo(1))
                .satisfies(it -> assertThat(it.err()).startsWith("holdfast: again/1 is locked by w "));
    }

    @Test
    void no_command_acquires_a_name_with_invisible_characters() throws Exception {
        String at = "--endpoints=" + node.endpoint();
        for (CommandLineRun refused : List.of(
                holdfast("acquire", BYTE_ORDER_MARK + "new/1"),
                holdfast("elect", "new/" + BYTE_ORDER_MARK + "1", "--value", "v"),
                holdfast("lock-all", "new/1", BYTE_ORDER_MARK + "new/2"),
                CommandLineRun.asProcess("run", at, BYTE_ORDER_MARK + "new/1", "--", "true"))) {
            assertThat(refused.code()).isEqualTo(2);
            assertThat(refused.err()).contains("NAME is \"", "\\ufeff", "U+FEFF (byte-order mark); remove it");
        }
        assertThat(holdfast("acquire", "new/1\u00a0\r").err()).contains("\"new/1\\u00a0\"", "U+00A0 (no-break space)");
        assertThat(client.list("", false)).noneMatch(lock -> lock.name().contains("new/"));

        for (String command : List.of("acquire", "release")) {
            assertThat(holdfast(command, "new/1", "--owner", BYTE_ORDER_MARK + "w")
                            .err())
                    .contains("'--owner'", "\"\\ufeffw\"", "U+FEFF (byte-order mark); remove it");
        }
        assertThat(holdfast("acquire", "new/1\r", "--owner", "w\r", "--ttl", "1h")
                        .code())
                .isZero();
        assertThat(client.get("new/1", false).orElseThrow().holders().getFirst().owner())
                .isEqualTo("w");
        assertThat(holdfast("acquire", "new/1 ", "--ttl", "1h").err()).contains("warning: the spaces in new/1\\u0020 ");
    }

    @Test
    void a_lock_whose_name_has_invisible_characters_is_found_renewed_revoked_and_released() throws Exception {
        String name = BYTE_ORDER_MARK + "bom/1\u00a0";
        String shown = "\\ufeffbom/1\\u00a0";
        String owner = "w";
        long token = acquire(name, owner);
        var unused = acquire("bom/1", owner);

        assertThat(holdfast("list", BYTE_ORDER_MARK + "bom/").out()).contains(shown + " ");
        assertThat(holdfast("top", "--once").out()).contains(shown + " ");
        assertThat(holdfast("renew", name, "--owner", owner).out()).startsWith(shown);
        assertThat(holdfast("revoke", name, "--if-token", "" + token, "--grace", "1m", "--reason", "test", "--yes")
                        .out())
                .startsWith(shown + " is revoked");
        assertThat(holdfast("release", name, "--owner", owner).out()).startsWith(shown + " released");
        assertThat(holdfast("history", name).out()).contains("acquired " + shown);
        assertThat(client.get(name, false)).isEmpty();
        assertThat(client.get("bom/1", false)).isPresent();
    }

    @Test
    void a_name_from_a_file_with_a_byte_order_mark_finds_the_lock_without_it() throws Exception {
        long token = acquire("alike/1", "w");
        String name = BYTE_ORDER_MARK + "alike/1\r";

        assertThat(holdfast("check", name, "" + token).out()).startsWith("CURRENT");
        assertThat(holdfast("history", name).out()).contains("acquired alike/1");
        assertThat(holdfast("list", name).out()).contains("alike/1 ");
        assertThat(holdfast("release", name, "--owner", "w").code()).isZero();
        assertThat(client.get("alike/1", false)).isEmpty();
    }

    @Test
    void a_list_shows_names_full_of_emoji_and_a_wait_that_times_out_names_the_holder() throws Exception {
        var unused = acquire("emoji/" + "\uD83D\uDE80".repeat(12), "astronaut");

        assertThat(holdfast("list", "emoji/").out()).contains("\uD83D\uDE80  exclusive", "astronaut");
        assertThat(holdfast("acquire", "emoji/" + "\uD83D\uDE80".repeat(12), "--wait", "200ms"))
                .satisfies(it -> assertThat(it.code()).isEqualTo(1))
                .satisfies(it -> assertThat(it.err())
                        .contains(" was not obtained in time; it is locked by astronaut ", "(held for "));
    }

    @Test
    void a_read_that_fails_has_certainly_changed_nothing() throws Exception {
        // Accepts connections but never answers.
        try (ServerSocket silent = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
            String at = "127.0.0.1:" + silent.getLocalPort();
            assertThat(CommandLineRun.asProcess("--endpoints", at, "get", "x", "--timeout", "1s"))
                    .satisfies(it -> assertThat(it.code()).isEqualTo(3))
                    .satisfies(it -> assertThat(it.err())
                            .contains("holdfast cluster status")
                            .doesNotContain("carried out")
                            .hasLineCount(1));
        }
    }

    @Test
    void an_invalid_endpoint_is_refused_in_one_line() throws Exception {
        assertThat(CommandLineRun.of("get", "x", "--endpoints", "127.0.0.1:99999"))
                .isEqualTo(new CommandLineRun(
                        2, "", "holdfast: --endpoints has \"127.0.0.1:99999\"; the port must be 1 to 65535\n"));
        assertThat(CommandLineRun.asProcess("get", "x", "--endpoints", "no..host:7400", "--timeout", "1s"))
                .satisfies(it -> assertThat(it.code()).isEqualTo(2))
                .satisfies(it -> assertThat(it.err()).hasLineCount(1));
    }

    private static long acquire(String name, String owner) throws InterruptedException {
        LockRequest request =
                LockRequest.of(name).withOwner(new Owner.OneShot(owner)).withTtl(Duration.ofHours(1));
        return ((Acquisition.Granted) client.acquire(request)).grant().token();
    }

    private static CommandLineRun holdfast(String... arguments) throws IOException, InterruptedException {
        List<String> line = new ArrayList<>(List.of(arguments));
        line.addAll(List.of("--endpoints", node.endpoint(), "--timeout", "1m"));
        return CommandLineRun.of(line.toArray(String[]::new));
    }
}
