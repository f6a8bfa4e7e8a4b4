package io.holdfast.cli.inspect;

import static io.holdfast.cli.CommandLineRun.answered;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.cli.CommandLineRun;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.client.Acquisition;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.testing.RealHoldfast;
import java.io.IOException;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What watching looks like on the command line, on a cluster of one node. */
@Tag("faults")
@Timeout(120)
final class WatchCommandIT {
    private static final int TOKENS_PER_ENTRY = 65_536;

    private static RealHoldfast node;

    @BeforeAll
    static void start() throws Exception {
        node = RealHoldfast.start();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void events_from_a_given_index_are_shown_one_per_line() throws Exception {
        long token = acquireAndRelease("shown/a");
        String from = Long.toString(token / TOKENS_PER_ENTRY);

        CommandLineRun json = watch("watch", "shown/", "--from", from, "--count", "2", "-o", "json");
        assertThat(json.code()).isZero();
        assertThat(json.out().lines())
                .hasSize(2)
                .satisfiesExactly(
                        line -> assertThat(line)
                                .startsWith("{\"logIndex\":\"" + from + "\",\"number\":")
                                .contains(
                                        "\"event\":\"ACQUIRED\"",
                                        "\"name\":\"shown/a\"",
                                        "\"token\":\"" + token + "\""),
                        line -> assertThat(line).contains("\"event\":\"RELEASED\"", "\"token\":\"" + token + "\""));
        assertThat(watch("watch", "shown/", "--from", from, "--count", "2").out())
                .contains("  acquired shown/a  owner ", "  released shown/a  owner ", "token " + token);
    }

    @Test
    void one_lock_is_watched_by_its_whole_name() throws Exception {
        long first = acquireAndRelease("exact/a");
        acquireAndRelease("exact/ab");
        acquireAndRelease("exact/a");
        CommandLineRun run = watch(
                "watch", "exact/a", "--exact", "--from", first / TOKENS_PER_ENTRY + "", "--count", "4", "-o", "json");
        assertThat(run.out().lines())
                .hasSize(4)
                .allSatisfy(line -> assertThat(line).contains("\"name\":\"exact/a\""));
    }

    @Test
    void an_observer_is_shown_the_present_leader() throws Exception {
        assertThat(watch("observe", "elected", "--count", "1").out()).isEqualTo("elected: nobody leads\n");
        try (HoldfastClient client = HoldfastClient.connect(node.endpoint())) {
            var granted = (Acquisition.Granted)
                    client.acquire(LockRequest.of("elected").withTtl(Duration.ofMinutes(5)));
            assertThat(watch("observe", "elected", "--count", "1", "-o", "json").out())
                    .startsWith("{\"name\":\"elected\",\"vacant\":false,")
                    .contains("\"token\":\"" + granted.grant().token() + "\"");
            client.release(granted.grant());
        }
    }

    @Test
    void a_stale_read_shows_its_source_and_its_maximum_age() throws Exception {
        try (HoldfastClient client = HoldfastClient.connect(node.endpoint())) {
            var granted =
                    (Acquisition.Granted) client.acquire(LockRequest.of("old/a").withTtl(Duration.ofMinutes(5)));
            for (String[] look : new String[][] {{"get", "old/a"}, {"list", "old/"}}) {
                String json = answered(() -> watch(look[0], look[1], "--stale", "-o", "json"))
                        .out();
                assertThat(json)
                        .startsWith("{\"name\":\"old/a\"")
                        .containsPattern("\"node\":\"n1\",\"appliedIndex\":\"\\d+\",\"ageMs\":\\d+}\n");
                assertThat(answered(() -> watch(look[0], look[1], "--stale")).err())
                        .contains("read from node n1 at log index ", " old\n");
            }
            client.release(granted.grant());
        }
    }

    @Test
    void wrong_usage_is_reported() throws Exception {
        assertThat(watch("watch", "--exact").code()).isEqualTo(ExitCode.USAGE.code());
        assertThat(watch("watch", "--from", "-3").code()).isEqualTo(ExitCode.USAGE.code());
        assertThat(watch("watch", "--help").out()).contains("Examples:");
    }

    private static CommandLineRun watch(String... arguments) throws IOException, InterruptedException {
        return CommandLineRun.of(
                Stream.concat(Stream.of(arguments), Stream.of("--endpoints", node.endpoint(), "--timeout", "60s"))
                        .toArray(String[]::new));
    }

    private static long acquireAndRelease(String name) throws InterruptedException {
        try (HoldfastClient client = HoldfastClient.connect(node.endpoint())) {
            var granted = (Acquisition.Granted) client.acquire(LockRequest.of(name));
            client.release(granted.grant());
            return granted.grant().token();
        }
    }
}
