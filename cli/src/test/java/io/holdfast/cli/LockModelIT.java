package io.holdfast.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.testing.RealHoldfast;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Modes, sets, tokens, elections and sessions at the command line, on a cluster of one node. */
@Tag("faults")
@Timeout(120)
final class LockModelIT {
    private static final String TIME = "\\d{4}-\\d\\d-\\d\\d \\d\\d:\\d\\d:\\d\\d\\.\\d{3}[+-]\\d\\d:\\d\\d";

    @TempDir
    private static Path folder;

    private static RealHoldfast node;

    @BeforeAll
    static void start() throws Exception {
        node = RealHoldfast.start();
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(
                                holdfast("cluster", "status", "-o", "json").out())
                        .contains("\"featureLevel\":" + FeatureLevel.NEWEST));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void a_long_list_is_printed_in_parts_with_one_head_and_each_lock_once() throws Exception {
        List<String> names =
                IntStream.range(10_000, 12_100).mapToObj(i -> "many/" + i).toList();
        try (HoldfastClient client = HoldfastClient.connect(endpoint());
                ExecutorService threads = Executors.newFixedThreadPool(100)) {
            var unused = threads.invokeAll(names.stream()
                    .<Callable<Object>>map(
                            name -> () -> client.acquire(LockRequest.of(name).withTtl(Duration.ofMinutes(5))))
                    .toList());
        }

        for (String[] words : List.of(new String[] {"list", "many/"}, new String[] {"list", "many/", "--stale"})) {
            assertThat(holdfast(words)
                            .out()
                            .lines()
                            .map(it -> it.substring(0, it.indexOf(' ')))
                            .toList())
                    .isEqualTo(Stream.concat(Stream.of("NAME"), names.stream()).toList());
        }
    }

    @Test
    void a_lock_is_shared_converted_and_shown() throws Exception {
        assertThat(holdfast("acquire", "cat", "--shared", "--owner", "A", "--ttl", "5m", "--value", "v\u0007")
                        .out())
                .contains("\n  mode       shared\n");
        assertThat(holdfast("acquire", "cat", "--shared", "--owner", "B", "--ttl", "5m", "-o", "json")
                        .out())
                .contains("\"owner\":\"B\"", "\"mode\":\"SHARED\"", "\"value\":\"\"", "\"lockDelayMs\":0");

        assertThat(holdfast("get", "cat").out())
                .startsWith("cat  SHARED\n  locked by A")
                .contains("\n    value \"v\\u0007\"\n");
        assertThat(holdfast("get", "cat", "-o", "json").out())
                .startsWith("{\"name\":\"cat\",\"mode\":\"SHARED\",\"holders\":[{\"token\":\"")
                .contains("\"holderCount\":2");
        assertThat(holdfast("list", "cat").out())
                .containsPattern("NAME +MODE +TOKEN")
                .containsPattern("cat +shared +\\d+");

        assertThat(holdfast("convert", "cat", "--to", "exclusive", "--owner", "A", "-o", "json"))
                .satisfies(it -> {
                    assertThat(it.code()).isEqualTo(1);
                    assertThat(it.err()).contains("\"error\":\"NOT_ALONE\"", "2 clients share it");
                });
        assertThat(holdfast("release", "cat", "--owner", "B").code()).isZero();
        assertThat(holdfast("convert", "cat", "--to", "exclusive", "--owner", "A", "-o", "json")
                        .out())
                .contains("\"mode\":\"EXCLUSIVE\"", "\"value\":\"v\\u0007\"");
    }

    @Test
    void permits_of_a_semaphore_are_acquired_and_partly_released() throws Exception {
        String[] three = {"acquire", "gpu", "--permits", "3", "--capacity", "4", "--owner", "A", "--ttl", "5m"};
        assertThat(holdfast(three).out()).contains("\n  mode       3 of 4 permits\n");
        assertThat(holdfast("acquire", "gpu", "--permits", "2", "--capacity", "4"))
                .satisfies(it -> assertThat(it.code()).isEqualTo(1))
                .satisfies(it -> assertThat(it.err())
                        .startsWith("holdfast: gpu has too few free permits; 3 of 4 permits are held by A"));
        assertThat(holdfast("acquire", "gpu", "--capacity", "5", "-o", "json"))
                .satisfies(it -> assertThat(it.code()).isEqualTo(1))
                .satisfies(it ->
                        assertThat(it.err()).contains("\"error\":\"OTHER_KIND\"", "gpu is a semaphore of 4 permits"));

        assertThat(holdfast("release", "gpu", "--owner", "A", "--permits", "2").out())
                .startsWith("gpu released 2 permits, 1 left (token ");
        assertThat(holdfast("get", "gpu", "-o", "json").out())
                .contains("\"mode\":\"SEMAPHORE\"", "\"permits\":1", "\"capacity\":4,\"permitsOut\":1");
        assertThat(holdfast("release", "gpu", "--owner", "A", "--permits", "2").err())
                .isEqualTo("holdfast: gpu is held with only 1 permits\n");
    }

    @Test
    void conflicting_options_are_refused_by_field() throws Exception {
        assertThat(holdfast("acquire", "x", "--permits", "2").err())
                .isEqualTo("holdfast: --capacity is missing: how many permits does the semaphore have?\n");
        assertThat(holdfast("acquire", "x", "--shared", "--capacity", "2").code())
                .isEqualTo(2);
        assertThat(holdfast("acquire", "x", "--permits", "3", "--capacity", "2", "-o", "json"))
                .satisfies(it -> assertThat(it.code()).isEqualTo(2))
                .satisfies(it -> assertThat(it.err())
                        .contains("--permits is 3; it must be 1 to the capacity, 2")
                        .contains("\"field\":\"terms.permits\""));
        assertThat(holdfast("lock-all", "x").code()).isEqualTo(2);
        assertThat(holdfast("lock-all", "x", "x").err()).contains("NAME 2 is \"x\" again");
        assertThat(holdfast("elect", "x").code()).isEqualTo(2);
    }

    @Test
    void several_locks_are_acquired_together_or_not_at_all() throws Exception {
        CommandLineRun all = holdfast("lock-all", "acc/2", "acc/1", "--owner", "T", "--ttl", "5m", "-o", "json");
        assertThat(all.out())
                .startsWith("{\"names\":[\"acc/1\",\"acc/2\"],\"token\":\"")
                .contains("\"owner\":\"T\"");
        assertThat(holdfast("lock-all", "acc/2", "acc/3")).satisfies(it -> {
            assertThat(it.code()).isEqualTo(1);
            assertThat(it.err()).startsWith("holdfast: acc/2, acc/3 is locked by T");
        });
        assertThat(holdfast("get", "acc/3").code()).isEqualTo(1);

        String token = group("\"token\":\"(\\d+)\"", all.out());
        assertThat(holdfast("check", "acc/1", token).out()).startsWith("CURRENT  T");
        assertThat(holdfast("release", "acc/1", "acc/2", "--owner", "T").out())
                .isEqualTo("acc/1, acc/2 released (token " + token + ")\n");
        assertThat(holdfast("check", "acc/1", token)).isEqualTo(new CommandLineRun(1, "FREE  nobody holds it\n", ""));
        var unused = holdfast("acquire", "acc/1", "--ttl", "5m");
        assertThat(holdfast("check", "acc/1", token, "-o", "json"))
                .satisfies(it -> assertThat(it.code()).isEqualTo(1))
                .satisfies(it -> assertThat(it.out()).contains("\"result\":\"STALE\",\"newestToken\":\""));
    }

    @Test
    void a_leader_publishes_its_value_while_its_command_runs_and_resigns_then() throws Exception {
        Path seen = folder.resolve("seen");
        assertThat(holdfast(
                                "elect",
                                "boss",
                                "--value",
                                "http://me:1",
                                "--",
                                "sh",
                                "-c",
                                "echo $HOLDFAST_TOKEN > " + seen + "; exit 7")
                        .code())
                .isEqualTo(7);
        assertThat(Files.readString(seen)).matches("\\d+\n");
        assertThat(holdfast("get", "boss").err()).isEqualTo("holdfast: boss is free\n");

        var held = holdfast("acquire", "boss", "--owner", "A", "--value", "one", "--ttl", "5m");
        assertThat(held.code()).isZero();
        assertThat(holdfast("proclaim", "boss", "--owner", "A", "--value", "two", "-o", "json")
                        .out())
                .contains("\"value\":\"two\"");
        assertThat(holdfast("get", "boss").out()).contains("\n    value \"two\"");
        assertThat(holdfast("elect", "boss", "--value", "three", "--wait", "0").code())
                .isEqualTo(1);
        assertThat(holdfast("proclaim", "boss", "--owner", "B", "--value", "x").code())
                .isEqualTo(1);
    }

    @Test
    void a_lock_is_handed_off_and_revoked_only_when_confirmed() throws Exception {
        var held = holdfast("acquire", "ho", "--owner", "A", "--ttl", "5m");
        assertThat(held.code()).isZero();
        CommandLineRun passed = holdfast("handoff", "ho", "--owner", "A", "--to", "B", "--ttl", "5m", "-o", "json");
        assertThat(passed.out()).contains("\"owner\":\"B\"");
        String token = group("\"token\":\"(\\d+)\"", passed.out());
        assertThat(holdfast("handoff", "ho", "--owner", "A", "--to", "C").code())
                .isEqualTo(1);

        String[] revoke = {"revoke", "ho", "--if-token", token, "--reason", "drill", "--by", "ops"};
        assertThat(holdfast(revoke)).satisfies(it -> {
            assertThat(it.code()).isZero();
            assertThat(it.out()).startsWith("ho is locked by B");
            assertThat(it.err()).startsWith("nothing was changed; add --yes to revoke it");
        });
        List<String> confirmed = new ArrayList<>(List.of(revoke));
        confirmed.add("--yes");
        assertThat(holdfast(confirmed.toArray(String[]::new)).out()).startsWith("ho is revoked; B has ");
        assertThat(holdfast("get", "ho").out()).contains("\n  revoked by ops, ends in ", ": drill");
        confirmed.addAll(List.of("--grace", "0s", "-o", "json"));
        assertThat(holdfast(confirmed.toArray(String[]::new)).out()).contains("\"state\":\"REVOKED\"");
        assertThat(holdfast(confirmed.toArray(String[]::new)).code()).isEqualTo(1);
    }

    @Test
    void an_origin_is_called_closed_only_after_its_connection_has_ended() throws Exception {
        String origin;
        try (HoldfastClient holder = HoldfastClient.connect(endpoint())) {
            assertThat(holder.tryLock("origin", Duration.ofMinutes(5))).isNotNull();
            origin = group("from (\\S+) over grpc", holdfast("get", "origin").out());
            await().atMost(Duration.ofSeconds(30))
                    .untilAsserted(() -> assertThat(holdfast("why", "origin").out())
                            .contains("open connections")
                            .doesNotContain("closed"));
        }

        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(holdfast("why", "origin").out())
                        .contains(
                                "\nthese connections are closed, and other processes may use their ports: " + origin));
    }

    @Test
    void a_zookeeper_path_leads_to_the_name_of_its_lock() throws Exception {
        assertThat(holdfast("why", "/path/1").err().strip()).endsWith("/path/1 is free");
        assertThat(holdfast("acquire", "path/1", "--ttl", "5m").code()).isZero();

        for (String command : List.of("why", "get")) {
            CommandLineRun run = holdfast(command, "/path/1");
            assertThat(run.code()).isEqualTo(1);
            assertThat(run.err())
                    .contains("/path/1 is free; the lock of this ZooKeeper path is path/1, which is in use");
        }
    }

    @Test
    void the_reason_for_a_wait_and_the_past_holders_are_shown() throws Exception {
        CommandLineRun held = holdfast("acquire", "hist", "--owner", "A", "--ttl", "5m", "-o", "json");
        String index = group("\"logIndex\":\"(\\d+)\"", held.out());
        Process waiting = CommandLineRun.start(
                "acquire", "hist", "--owner", "W", "--wait", "5m", "--ttl", "5m", "--endpoints", endpoint());
        try {
            await().atMost(Duration.ofSeconds(30))
                    .untilAsserted(() -> assertThat(
                                    holdfast("why", "hist", "--owner", "W").out())
                            .contains("\n  locked by A", "\n  waiting 1: W [", " (this owner)"));
            assertThat(holdfast("why", "hist", "--owner", "W", "-o", "json").out())
                    .startsWith("{\"name\":\"hist\",\"place\":1,\"waiter\":{\"owner\":\"W\"")
                    .contains("\"lock\":{\"name\":\"hist\"");
            assertThat(holdfast("why", "hist", "--owner", "A").code()).isEqualTo(1);
            assertThat(holdfast("release", "hist", "--owner", "A").code()).isZero();
            assertThat(waiting.waitFor()).isZero();
        } finally {
            waiting.destroy();
        }

        assertThat(holdfast("history", "hist", "--at", index).out())
                .startsWith("hist  after log index " + index + "\n  held by owner A [")
                .containsPattern("\n    acquired " + TIME + ", log index " + index + "\n    released " + TIME + " \\(");
        assertThat(holdfast("history", "hist", "--at", "0s", "-o", "json").out())
                .matches("(?s)\\{\"name\":\"hist\",\"time\":\"[^\"]+Z\",\"holds\":\\[\\{\"owner\":\"W\".*")
                .doesNotContain("ended");
        assertThat(holdfast("history", "hist").out())
                .containsPattern(TIME + "  " + index + "  acquired hist  owner A \\[")
                .contains("queued hist  owner W [", "released hist  owner A [", "acquired hist  owner W [");
        assertThat(holdfast("history", "hist", "--last", "1", "-o", "json").out())
                .contains("\"event\":\"ACQUIRED\",\"name\":\"hist\",\"owner\":\"W\"");
        assertThat(holdfast("history", "hist", "--at", "999999999").err())
                .isEqualTo("holdfast: the log has not reached that moment yet\n");
        assertThat(holdfast("history", "hist", "--at", "yesterday").code()).isEqualTo(2);
    }

    @Test
    void a_session_is_opened_shown_and_closed_with_all_it_holds() throws Exception {
        String id = holdfast(
                        "session", "open", "--ttl", "5m", "--label", "job-7", "--metadata", "pod 7", "--namespace", "s")
                .out()
                .strip();
        assertThat(holdfast("acquire", "s/1", "--session", id, "--shared").out())
                .contains("\n  session    " + id + "\n");

        assertThat(holdfast("session", "show", id).out())
                .startsWith("session " + id + "\n  handle     ")
                .contains("\n  label      job-7\n", "\n  holds      1\n")
                .contains("\n  holds s/1, shared (token ", "\n  namespace  s\n", "\n  metadata   pod 7");
        assertThat(holdfast("session", "list").out())
                .startsWith("SESSION ")
                .containsPattern(id + " +[0-9a-f]{16} +5m 0s +4m \\d+s +1 +0 +job-7");
        assertThat(holdfast("session", "list", "-o", "json").out()).contains("{\"session\":\"" + id + "\",");
        assertThat(holdfast("session", "show", id, "-o", "json").out())
                .startsWith("{\"session\":\"" + id + "\",\"handle\":\"");
        assertThat(holdfast("renew", "--session", id).code()).isZero();
        assertThat(holdfast("acquire", "s/1", "--session", id, "-o", "json").err())
                .contains("\"error\":\"OTHER_MODE\"");
        assertThat(holdfast("session", "close", id).code()).isZero();
        assertThat(holdfast("get", "s/1").code()).isEqualTo(1);
        assertThat(holdfast("session", "show", id, "-o", "json"))
                .satisfies(it -> assertThat(it.code()).isEqualTo(1))
                .satisfies(it -> assertThat(it.err()).contains("\"error\":\"NO_SUCH_SESSION\""));
    }

    @Test
    void a_deadlock_is_reported_with_its_cycle_and_the_session_can_choose_to_wait_anyway() throws Exception {
        String one = session("one");
        String two = session("two");
        assertThat(holdfast("acquire", "d/1", "--session", one).code()).isZero();
        assertThat(holdfast("lock-all", "d/2", "d/3", "--session", two).code()).isZero();
        Process first = start("acquire", "d/2", "--session", one, "--wait", "5m");
        Process second = null;
        try {
            await().atMost(Duration.ofSeconds(30))
                    .untilAsserted(() -> assertThat(holdfast("waits").out())
                            .contains("[one] waits for d/2, held by session ", "[two]")
                            .hasLineCount(1));

            assertThat(holdfast("lock-all", "d/1", "d/4", "--session", two, "--wait", "5m", "-o", "json"))
                    .satisfies(it -> assertThat(it.code()).isEqualTo(1))
                    .satisfies(it -> assertThat(it.err()).contains("\"error\":\"DEADLOCK\"", "d/1", "d/2"));
            second = start("lock-all", "d/1", "d/4", "--session", two, "--wait", "5m", "--allow-deadlock");

            await().atMost(Duration.ofSeconds(30))
                    .untilAsserted(() ->
                            assertThat(holdfast("waits", "-o", "json").out()).hasLineCount(2));
            assertThat(holdfast("session", "close", two).code()).isZero();
            assertThat(first.waitFor()).isZero();
            assertThat(second.waitFor()).isNotZero();
        } finally {
            first.destroy();
            if (second != null) {
                second.destroy();
            }
        }
    }

    @Test
    void without_a_command_the_process_leads_until_it_is_stopped() throws Exception {
        Process leader = start("elect", "lead", "--value", "http://me:2", "--ttl", "5m");
        try {
            await().atMost(Duration.ofSeconds(30))
                    .untilAsserted(
                            () -> assertThat(holdfast("get", "lead").out()).contains("value \"http://me:2\""));
        } finally {
            leader.destroy();
        }
        assertThat(leader.waitFor()).isEqualTo(143);
        assertThat(holdfast("get", "lead").err()).as("it has resigned").isEqualTo("holdfast: lead is free\n");
    }

    private static String session(String label) throws Exception {
        return holdfast("session", "open", "--ttl", "5m", "--label", label)
                .out()
                .strip();
    }

    private static Process start(String... arguments) throws IOException {
        List<String> line = new ArrayList<>(List.of(arguments));
        line.addAll(List.of("--endpoints", endpoint()));
        return CommandLineRun.start(line.toArray(String[]::new));
    }

    private static String group(String pattern, String text) {
        Matcher matcher = Pattern.compile(pattern).matcher(text);
        assertThat(matcher.find()).as(text).isTrue();
        return matcher.group(1);
    }

    private static CommandLineRun holdfast(String... arguments) throws IOException, InterruptedException {
        List<String> line = new ArrayList<>(List.of(arguments));
        // Before a command of its own, which would get it otherwise.
        int end = line.contains("--") ? line.indexOf("--") : line.size();
        line.addAll(end, List.of("--endpoints", endpoint()));
        String[] words = line.toArray(String[]::new);
        // elect handles the signals of its process.
        return words[0].equals("elect") ? CommandLineRun.asProcess(words) : CommandLineRun.of(words);
    }

    private static String endpoint() {
        return node.endpoint();
    }
}
