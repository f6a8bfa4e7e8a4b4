package io.holdfast.cli.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.cli.CommandLineRun;
import io.holdfast.cli.schedule.FixedPeriods;
import io.holdfast.client.Acquisition;
import io.holdfast.client.HeldLock;
import io.holdfast.client.JobInfo;
import io.holdfast.client.JobStart;
import io.holdfast.client.LockRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** The options of {@code holdfast run} for jobs that several hosts start at the same times. */
@Isolated("starts jobs at given times")
@Tag("slow")
@Timeout(120)
final class CronJobIT {
    private static final String LAUNCHER =
            Path.of("..", "holdfast").toAbsolutePath().normalize().toString();

    @TempDir
    private static Path nodeFolder;

    private static TestNodes node;

    @TempDir
    private Path folder;

    private final List<Process> started = new ArrayList<>();

    /** A zone in which it is about noon, so that no day ends during a test. */
    private final ZoneOffset zone =
            ZoneOffset.ofHours(12 - ZonedDateTime.now(ZoneOffset.UTC).getHour());

    @BeforeAll
    static void startNode() throws Exception {
        node = new TestNodes(nodeFolder, 1);
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @AfterEach
    void killAll() {
        for (Process process : started) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }

    @Test
    void a_scheduled_time_runs_once_and_a_skipped_start_is_silent_but_no_success() throws Exception {
        String line = "run nightly --schedule @daily --zone " + zone;

        assertThat(inThisJvm(line, "echo ran >>runs")).isEqualTo(new CommandLineRun(0, "", ""));
        assertThat(inThisJvm(line, "echo ran >>runs")).isEqualTo(new CommandLineRun(79, "", ""));
        assertThat(inThisJvm(line + " -E 0", "echo ran >>runs")).isEqualTo(new CommandLineRun(0, "", ""));

        assertThat(folder.resolve("runs")).hasContent("ran");
        JobInfo job = node.client().jobs().get("nightly").orElseThrow();
        assertThat(job.skipped()).isEqualTo(2);
        assertThat(job.next())
                .hasValue(LocalDate.now(zone).plusDays(1).atStartOfDay().toInstant(zone));
        assertThat(inThisJvm("list --prefix nightly").out()).doesNotContain("nightly");
    }

    @Test
    void a_failed_run_keeps_its_period_until_a_start_asks_to_repeat_it() {
        String line = "run once --once-per 1d --zone " + zone;

        assertThat(inThisJvm(line, "exit 3")).isEqualTo(new CommandLineRun(3, "", ""));
        CommandLineRun later = inThisJvm(line + " -E 0", "exit 0");
        assertThat(later.code()).isEqualTo(1);
        assertThat(later.err()).contains("the run of this period on ", "has failed (exit code 3)", "--repeat-failed");
        assertThat(inThisJvm("history once").out())
                .containsSubsequence("acquired", "released", "run failed with exit code 3");

        assertThat(inThisJvm(line + " --repeat-failed", "exit 0").code()).isZero();
        assertThat(inThisJvm(line + " --repeat-failed", "exit 0").code()).isEqualTo(79);
    }

    @Test
    void a_marker_of_the_last_release_takes_the_period() throws Exception {
        var unused = node.client()
                .acquire(LockRequest.of("older@1d@" + LocalDate.now(zone).atStartOfDay())
                        .withTtl(Duration.ofDays(1)));

        assertThat(inThisJvm("run older --once-per 1d --zone " + zone, "exit 0"))
                .isEqualTo(new CommandLineRun(79, "", ""));
    }

    @Test
    void a_run_before_midnight_prevents_the_start_after_it_only_on_another_host() throws Exception {
        Instant midnight = Instant.parse("2027-01-05T00:00:00Z");
        FixedPeriods days = new FixedPeriods(Duration.ofDays(1), ZoneOffset.UTC);
        List<Boolean> grants = new ArrayList<>();
        for (String host : List.of("web-1", "web-2", "web-1")) {
            JobStart start = node.client()
                    .jobs()
                    .start("border", host, Duration.ZERO)
                    .withPeriod(days.periodAt(midnight.plusSeconds(grants.isEmpty() ? -60 : 5)), false);
            Acquisition answer = start.acquire(LockRequest.of("border"), _ -> {});
            grants.add(answer instanceof Acquisition.Granted);
            if (answer instanceof Acquisition.Granted granted) {
                var unused = node.client().release(granted.grant());
            }
        }

        assertThat(grants).containsExactly(true, false, true);
    }

    @Test
    void a_period_that_another_job_blocks_is_reported_and_stays_open() throws Exception {
        String line = "run blocked --lock shared --once-per 1d --zone " + zone;
        try (HeldLock other = node.client().tryLock("shared", Duration.ZERO)) {
            assertThat(other).isNotNull();
            CommandLineRun refused = inThisJvm(line, "exit 0");
            assertThat(refused.code()).isEqualTo(1);
            assertThat(refused.err()).contains("not obtained: shared is locked by");
        }

        assertThat(inThisJvm(line, "[ $HOLDFAST_NAME = shared ]").code()).isZero();
    }

    @Test
    void a_start_that_changes_the_schedule_says_so_once() {
        assertThat(inThisJvm("run two --expect-every 5m", "exit 0").err()).isEmpty();
        assertThat(inThisJvm("run two", "exit 0").err()).isEmpty();

        String line = "run two --schedule @daily --zone UTC";
        assertThat(inThisJvm(line, "exit 0").err()).contains("from 'every 5m 0s' to '0 0 * * * UTC'", "--lock");
        assertThat(inThisJvm(line, "exit 0").err()).isEmpty();
        assertThat(inThisJvm("jobs two").out()).doesNotContain("every 5m");
    }

    @Test
    void a_paused_job_is_skipped_and_an_acknowledged_one_keeps_its_runs() throws Exception {
        assertThat(inThisJvm("run paused --schedule @daily --zone " + zone, "exit 3")
                        .code())
                .isEqualTo(3);
        assertThat(inThisJvm("jobs paused --pause 1w").out()).contains("paused until");
        assertThat(inThisJvm("run paused", "exit 0")).isEqualTo(new CommandLineRun(79, "", ""));
        assertThat(node.client().jobs().list("paused", true)).isEmpty();
        assertThat(node.client().jobs().get("paused").orElseThrow().next())
                .hasValue(LocalDate.now(zone).plusDays(8).atStartOfDay().toInstant(zone));

        assertThat(inThisJvm("jobs paused --resume").out()).containsPattern("state +failed");
        assertThat(inThisJvm("jobs paused --ack").out()).contains("acknowledged", "exit code 3");
        assertThat(node.client().jobs().list("paused", true)).isEmpty();
    }

    @Test
    void a_failed_job_that_runs_again_shows_both_facts() throws Exception {
        assertThat(inThisJvm("run both", "exit 3").code()).isEqualTo(3);
        var unused = node.client().jobs().start("both", "web", Duration.ZERO).acquire(LockRequest.of("both"), _ -> {});

        assertThat(inThisJvm("jobs --prefix both").out()).contains("failed, running since ", "exit code 3");
    }

    @Test
    void the_record_has_the_end_of_stderr_only_on_request() throws Exception {
        String script = "seq 20000 >&2; printf 'caf\\303\\251 \\377 is full\\n' >&2; exit 3";
        assertThat(inThisJvm("run why", "exit 3").code()).isEqualTo(3);
        assertThat(node.client().jobs().get("why").orElseThrow().errorOutput()).isEmpty();

        assertThat(inThisJvm("run why --keep-stderr", script).err())
                .startsWith("1\n2\n")
                .hasLineCount(20_001);

        String kept = node.client().jobs().get("why").orElseThrow().errorOutput();
        assertThat(kept).endsWith("20000\ncafé \ufffd is full\n");
        assertThat(kept.getBytes(UTF_8)).hasSize(2_048);
        assertThat(inThisJvm("jobs why").out()).contains("  café ");
    }

    /** With the launcher, because the first attempt leaves a server, for which the JVM then still waits. */
    @Test
    void retries_repeat_a_failed_command_under_the_same_lock() throws Exception {
        CommandLineRun run = end(holdfast("run retried -c 'echo $HOLDFAST_TOKEN; [ -e server ] && exit;"
                + " setsid -f sleep 20 >server 2>&1; exit 3' --retries 5"));

        assertThat(run.code()).isZero();
        assertThat(run.err()).isEmpty();
        long token = node.client()
                .jobs()
                .get("retried")
                .orElseThrow()
                .lastSuccess()
                .orElseThrow()
                .token();
        assertThat(run.out()).isEqualTo(token + "\n" + token + "\n");
        assertThat(inThisJvm("run retried --retries 1", "echo try >>tries; exit 3")
                        .code())
                .isEqualTo(3);
        assertThat(folder.resolve("tries")).hasContent("try\ntry");
    }

    @Test
    void a_command_that_continues_after_the_loss_of_its_lock_is_no_success() throws Exception {
        CompletableFuture<CommandLineRun> run = inBackground("run warned --on-lost warn --ttl 1m");
        long token = node.client()
                .jobs()
                .get("warned")
                .orElseThrow()
                .running()
                .getFirst()
                .token();
        var unused = node.client().holds().revoke("warned", token, Duration.ZERO, "test", "");

        Files.createFile(folder.resolve("end"));

        assertThat(run.get().code()).isEqualTo(4);
    }

    @Test
    void a_job_that_ends_during_an_outage_reports_its_success_afterwards() throws Exception {
        CompletableFuture<CommandLineRun> run = inBackground("run outage --ttl 5m --timeout 2s");
        node.stop("n1");
        try {
            Files.createFile(folder.resolve("end"));
            await().during(Duration.ofSeconds(4)).atMost(Duration.ofMinutes(1)).until(() -> !run.isDone());
        } finally {
            node.start("n1");
        }

        assertThat(run.get().code()).isZero();
        assertThat(node.client().jobs().get("outage").orElseThrow().state()).isEqualTo(JobInfo.State.OK);
    }

    @Test
    void a_job_is_stopped_at_its_time_limit_and_its_lock_is_released() throws Exception {
        CommandLineRun run = end(holdfast("run hung --ttl 1m --grace 200ms --max-time 1s"
                + " sh -c 'trap \"\" TERM; sleep 1000 & echo $!; wait'"));

        assertThat(run.code()).isEqualTo(124);
        assertThat(run.err()).isEqualTo("holdfast: hung: --max-time of 1.0s is over; stopping the command\n");
        assertThat(Proc.isAlive(Long.parseLong(run.out().strip()))).isFalse();
        assertThat(node.client().get("hung", false)).isEmpty();
    }

    @Test
    void a_daemon_survives_the_end_of_a_job_that_has_received_sigterm() throws Exception {
        Process run = holdfast("run daemon sh -c 'setsid sh -c \"echo \\$\\$; exec sleep 100 >&- 2>&-\" & wait'");
        ProcessHandle daemon =
                ProcessHandle.of(Long.parseLong(run.inputReader().readLine())).orElseThrow();
        try {
            Proc.signal("TERM", run.pid());

            assertThat(run.waitFor()).isEqualTo(143);
            assertThat(Proc.isAlive(daemon.pid())).isTrue();
        } finally {
            daemon.destroyForcibly();
        }
    }

    @Test
    void wrong_options_are_refused_with_their_limits() {
        Map.of(
                        "job --max-time 0",
                        "--max-time is 0ms; it must be more than 0, up to 400d",
                        "job --once-per 32d",
                        "--once-per is 32d 0h; it must be whole seconds, 1s to 31d",
                        "job --linger 401d",
                        "--linger is 401d 0h; it must be 0 to 400d",
                        "job --repeat-failed",
                        "--repeat-failed needs --schedule or --once-per",
                        "job --once-per 1d --repeat-failed --shared",
                        "--repeat-failed needs an exclusive lock",
                        "job --once-per 1d --schedule @daily",
                        "--schedule and --once-per exclude each other",
                        "job --schedule @daily --zone Mars",
                        "--zone 'Mars' is unknown",
                        "job --expect-every 1M",
                        "'1M' is ambiguous",
                        "job --retries -1",
                        "--retries is -1; it must be 0 to 1000",
                        "job -c true",
                        "-c takes one word and excludes CMD")
                .forEach((options, message) -> {
                    CommandLineRun run = CommandLineRun.of(
                            ("run " + options + " --endpoints " + node.endpoints() + " true").split(" ", -1));
                    assertThat(run.code()).isEqualTo(2);
                    assertThat(run.err()).contains(message);
                });
    }

    @Test
    @Tag("extended") // CI runs the first test of this class, and ScheduleYearTest
    @Timeout(600)
    void three_hosts_with_different_clocks_run_a_short_job_once_in_each_of_20_periods() throws Exception {
        long period = 8_000;
        try (TestNodes cluster = new TestNodes(folder.resolve("nodes"), 3)) {
            long first = (System.currentTimeMillis() / period + 2) * period;
            for (int round = 0; round < 20; round++) {
                for (long ahead : List.of(5_000L, 2_000L, 0L)) {
                    // As cron does, each host starts the job when its own clock shows the time.
                    Thread.sleep(Math.max(0, first + round * period - ahead - System.currentTimeMillis()));
                    shell(
                            cluster,
                            "FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 faketime -f +"
                                    + ahead / 1_000 + " " + LAUNCHER + " run short --once-per 8s -E 0 sh -c 'echo "
                                    + round
                                    + " >>runs'");
                    if (round == 10 && ahead == 5_000) {
                        cluster.stop(cluster.client().clusterStatus().leader().orElseThrow());
                    }
                }
            }

            for (Process run : started) {
                assertThat(end(run)).isEqualTo(new CommandLineRun(0, "", ""));
            }
            assertThat(Files.readAllLines(folder.resolve("runs")))
                    .containsExactlyInAnyOrderElementsOf(
                            IntStream.range(0, 20).mapToObj(Integer::toString).toList());
        }
    }

    /** Starts a job that ends with the file {@code end}, and waits for its command. */
    private CompletableFuture<CommandLineRun> inBackground(String line) {
        CompletableFuture<CommandLineRun> run = CompletableFuture.supplyAsync(
                () -> inThisJvm(line, "touch begun; while [ -e begun ] && [ ! -e end ]; do sleep 0.05; done"),
                task -> Thread.ofPlatform().daemon().start(task));
        await().atMost(Duration.ofMinutes(1)).until(() -> Files.exists(folder.resolve("begun")));
        return run;
    }

    /** A script runs in the folder of the test. It must not write to stdout, which belongs to the test runner. */
    private CommandLineRun inThisJvm(String line, String... script) {
        List<String> words = new ArrayList<>(List.of(line.split(" ", -1)));
        words.addAll(List.of("--endpoints", node.endpoints()));
        if (!line.contains("--timeout")) {
            words.addAll(List.of("--timeout", "1m"));
        }
        for (String text : script) {
            words.addAll(List.of("sh", "-c", "cd " + folder + "; " + text));
        }
        return CommandLineRun.of(words.toArray(String[]::new));
    }

    /** TZ counts to the west. */
    private static String variableFor(int secondsEast) {
        return "GMT" + (secondsEast == 0 ? "" : ZoneOffset.ofTotalSeconds(-secondsEast));
    }

    private Process holdfast(String arguments) throws IOException {
        return shell(node, "exec " + LAUNCHER + " " + arguments);
    }

    private Process shell(TestNodes cluster, String script) throws IOException {
        ProcessBuilder builder = new ProcessBuilder("sh", "-c", script).directory(folder.toFile());
        builder.environment().put("TZ", variableFor(zone.getTotalSeconds()));
        builder.environment().put("HOLDFAST_ENDPOINTS", cluster.endpoints());
        builder.environment().put("HOLDFAST_JAVA_HOME", System.getProperty("java.home"));
        started.add(builder.start());
        return started.getLast();
    }

    private static CommandLineRun end(Process process) throws IOException, InterruptedException {
        String out = new String(process.getInputStream().readAllBytes(), UTF_8);
        String err = new String(process.getErrorStream().readAllBytes(), UTF_8);
        return new CommandLineRun(process.waitFor(), out, err);
    }
}
