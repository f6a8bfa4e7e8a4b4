package io.holdfast.cli.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.cli.CommandLineRun;
import io.holdfast.client.Acquisition;
import io.holdfast.client.Grant;
import io.holdfast.client.HeldLock;
import io.holdfast.client.Holder;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Owner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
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

    private final int minuteOfDay = LocalTime.now(ZoneOffset.UTC).toSecondOfDay() / 60;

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
    void a_job_runs_once_in_its_period_even_if_it_fails_and_the_history_shows_the_failure() throws Exception {
        String line = "run once --label web --once-per 1d sh -c 'echo ran; exit 3'";

        assertThat(end(holdfast(line))).isEqualTo(new CommandLineRun(3, "ran\n", ""));
        CommandLineRun retry = end(holdfast(line.replace("--label", "-E 0 --label")));
        assertThat(retry.code()).isEqualTo(1);
        assertThat(retry.out()).isEmpty();
        assertThat(retry.err()).contains("the run of this period by web has failed with exit code 3");
        assertThat(end(holdfast(line.replace("--label", "--repeat-failed --label")))
                        .code())
                .isEqualTo(1);
        assertThat(CommandLineRun.of("history", "once", "--endpoints", node.endpoints())
                        .out())
                .containsSubsequence("acquired", "released", "run failed with exit code 3");
    }

    @Test
    void a_start_is_silent_while_the_run_of_its_period_continues_and_fails_if_that_host_has_vanished()
            throws Exception {
        String line = "run vanishes --once-per 1d --ttl 1h --label ";
        Process first = holdfast(line + "web-1 sh -c 'echo $HOLDFAST_OWNER; exec sleep 1000'");
        Owner owner = new Owner.OneShot(first.inputReader().readLine());
        assertThat(end(holdfast(line + "web-2 echo ran"))).isEqualTo(new CommandLineRun(0, "", ""));

        var unused = node.client().release("vanishes", owner, OptionalLong.empty()); // as if its lease had expired

        CommandLineRun retry = end(holdfast(line + "web-2 echo ran"));
        assertThat(retry.code()).isEqualTo(1);
        assertThat(retry.err()).contains("by web-1 has ended without a result");
    }

    @Test
    void a_start_that_an_older_run_prevents_says_who_ran_the_job_and_when() throws Exception {
        // The marker as each version writes it, for a start at 02:00.
        var unused = node.client()
                .acquire(LockRequest.of(marker("older"))
                        .withLabel("cron@web-1")
                        .withTtl(Duration.ofSeconds(46 * 3_600 - 10)));

        CommandLineRun skipped = end(holdfast("run older --once-per 1d -E 0 echo ran"));

        assertThat(skipped.code()).isZero();
        assertThat(skipped.out()).isEmpty();
        assertThat(skipped.err())
                .containsPattern("older: skipped: cron@web-1 started this job at \\S+ (02:00:00|01:59:59)");
    }

    @Test
    void a_host_that_dies_before_the_start_of_its_command_leaves_the_period_to_another_one() throws Exception {
        Grant reservation = ((Acquisition.Granted)
                        node.client().acquire(LockRequest.of(marker("open")).withTtl(Duration.ofSeconds(3))))
                .grant();

        assertThat(end(holdfast("run open --once-per 1d echo ran"))).isEqualTo(new CommandLineRun(0, "ran\n", ""));
        assertThat(reservation.remaining()).isZero();
    }

    @Test
    void the_marker_has_a_short_lease_until_the_command_starts() throws Exception {
        Process run;
        try (HeldLock earlier = node.client().tryLock("short", Duration.ZERO)) {
            assertThat(earlier).isNotNull();
            run = holdfast("run short --once-per 1d --wait 1m echo ran");
            await().atMost(Duration.ofSeconds(60))
                    .until(() -> node.client().get("short", false).orElseThrow().waiterCount() == 1);
            assertThat(ttlOfMarker("short")).isEqualTo(Duration.ofSeconds(10));
        }

        assertThat(end(run).out()).isEqualTo("ran\n");
        assertThat(ttlOfMarker("short")).isGreaterThan(Duration.ofDays(1));
    }

    @Test
    void a_late_renewal_of_the_short_lease_does_not_shorten_the_marker() throws Exception {
        try (HeldLock earlier = node.client().tryLock("late", Duration.ZERO)) {
            assertThat(earlier).isNotNull();
            holdfast("run late --once-per 1d --wait 1m true");
            await().atMost(Duration.ofSeconds(60))
                    .until(() -> node.client().get("late", false).orElseThrow().waiterCount() == 1);
            Duration extended = Duration.ofHours(1);

            // The run renews after this extension, as if its renewal had been delayed.
            var unused = node.client()
                    .renew(marker("late"), holderOfMarker("late").owner(), OptionalLong.empty(), Optional.of(extended));
            long start = System.nanoTime();
            await().atMost(Duration.ofSeconds(60)).until(() -> {
                Duration waited = Duration.ofNanos(System.nanoTime() - start);
                Holder marker = holderOfMarker("late");
                return marker.ttl().minus(marker.remaining()).plusSeconds(1).compareTo(waited) < 0;
            });

            assertThat(ttlOfMarker("late")).isEqualTo(extended);
        }
    }

    @Test
    void a_run_before_midnight_prevents_the_start_after_it_only_on_another_host() throws Exception {
        String line = "exec " + LAUNCHER + " run border --once-per 1d ";
        assertThat(end(shell(node, zoneWithTime(-2) + line + "echo ran")).out()).isEqualTo("ran\n");

        assertThat(end(shell(node, zoneWithTime(0) + line + "--label other echo ran"))
                        .err())
                .contains("skipped");
        assertThat(end(shell(node, zoneWithTime(0) + line + "echo ran"))).isEqualTo(new CommandLineRun(0, "ran\n", ""));
    }

    @Test
    @Tag("extended") // CI runs the tests above
    void a_period_that_an_earlier_run_blocks_is_reported_and_stays_open() throws Exception {
        String line = "run blocked --once-per 1d echo ran";
        try (HeldLock earlier = node.client().tryLock("blocked", Duration.ZERO)) {
            assertThat(earlier).isNotNull();
            CommandLineRun refused = end(holdfast(line));
            assertThat(refused.code()).isEqualTo(1);
            assertThat(refused.err()).contains("not obtained: blocked is locked by");
            assertThat(end(holdfast("run blocked --once-per 1d --repeat-failed --wait 100ms echo ran"))
                            .code())
                    .isEqualTo(1);
        }

        assertThat(end(holdfast(line)).out()).isEqualTo("ran\n");
    }

    @Test
    void a_waiting_host_repeats_a_failed_job_but_not_a_successful_one() throws Exception {
        String line = "run again --once-per 1d --repeat-failed sh -c 'echo ran; read -r code; exit $code'";
        Process first = holdfast(line);
        assertThat(first.inputReader().readLine()).isEqualTo("ran");
        List<Process> others = new ArrayList<>();
        for (int waiters = 1; waiters <= 2; waiters++) {
            others.add(holdfast(line));
            others.getLast().outputWriter().append("0\n").flush();
            await().atMost(Duration.ofSeconds(60))
                    .until(() -> node.client().get("again", false).orElseThrow().waiterCount() == others.size());
        }

        first.outputWriter().append("7\n").flush();

        assertThat(first.waitFor()).isEqualTo(7);
        assertThat(end(others.get(0))).isEqualTo(new CommandLineRun(0, "ran\n", ""));
        assertThat(end(others.get(1))).isEqualTo(new CommandLineRun(0, "", ""));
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
                        "--repeat-failed needs --once-per",
                        "job --once-per 1d --repeat-failed --shared",
                        "--repeat-failed needs an exclusive lock",
                        "x".repeat(500) + " --once-per 1d",
                        "NAME has 500 bytes; with --once-per, it can have at most 492")
                .forEach((options, message) -> {
                    CommandLineRun run = CommandLineRun.of(
                            ("run " + options + " --endpoints " + node.endpoints() + " true").split(" ", -1));
                    assertThat(run.code()).isEqualTo(2);
                    assertThat(run.err()).contains(message);
                });
    }

    @Test
    @Tag("extended") // CI runs the first test of this class, and JobPeriodTest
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
                                    + ahead / 1_000 + " " + LAUNCHER + " run short --once-per 8s sh -c 'echo " + round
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

    private String marker(String job) {
        return job + "@1d@" + LocalDate.now(zone).atStartOfDay();
    }

    private Duration ttlOfMarker(String job) throws InterruptedException {
        return holderOfMarker(job).ttl();
    }

    private Holder holderOfMarker(String job) throws InterruptedException {
        return node.client().get(marker(job), false).orElseThrow().holders().getFirst();
    }

    /** {@return a command that sets a zone in which it was that many minutes after midnight when the test began} */
    private String zoneWithTime(int minutes) {
        int offset = Math.floorMod(720 - minuteOfDay, 1_440) - 720 + minutes;
        return "export TZ=" + variableFor(offset * 60) + "; ";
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
