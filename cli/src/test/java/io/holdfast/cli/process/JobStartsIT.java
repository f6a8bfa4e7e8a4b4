package io.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.cli.output.ExitCode;
import io.holdfast.client.HeldLock;
import io.holdfast.client.Holder;
import io.holdfast.client.HoldfastClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Whether a job writes after the next grant, for each way to start it and each way to end its run. */
@Isolated("measures when a command ends")
@Tag("faults")
@Timeout(600)
final class JobStartsIT {
    private static final Duration TTL = Duration.ofSeconds(10);
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    /** The work is done by a child of the script, which ignores the signals that it can ignore. */
    private static final String JOB = """
            #!/bin/sh
            cd "${0%/*}"
            sh -c 'trap "" TERM HUP; echo $$ >step.pid; while [ -e go ]; do echo >>writes; sleep 0.2; done'
            echo finished
            """;

    /** Starts a server, and waits until it no longer depends on the terminal. */
    private static final String START_SCRIPT = """
            #!/bin/sh
            cd "${0%/*}"
            nohup sh -c 'echo $$ >step.pid; while [ -e go ]; do sleep 0.2; done' >/dev/null 2>&1 &
            until [ -s step.pid ]; do sleep 0.01; done
            """;

    /** The script pauses, so that process 1 has removed the shell of su when the command ends. */
    private static final String TIMEOUT_IN_SCRIPT = "sh -c 'timeout 3 \"$@\"; sleep 2' script";

    @TempDir
    private static Path folder;

    private static Path launcher;
    private static TestNodes nodes;

    private final List<Run> runs = new ArrayList<>();
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

    enum Fault {
        SIGTERM,
        REVOCATION,
        LOST_MAJORITY,
        KILLED_JVM,
        FROZEN_JVM
    }

    /** Installs the program where another user can read it. */
    @BeforeAll
    static void install() throws Exception {
        assumeTrue(new ProcessBuilder("unshare", "--mount", "true").start().waitFor() == 0, "needs root");
        Files.createDirectories(folder.resolve("bin"));
        String copy = "cp ../holdfast $0/bin && cp -rL target/holdfast/lib $0 && chmod -R a+rX $0";
        assertThat(new ProcessBuilder("sh", "-c", copy, folder.toString())
                        .start()
                        .waitFor())
                .isZero();
        launcher = folder.resolve("bin/holdfast");
        nodes = new TestNodes(folder.resolve("nodes"), 3);
    }

    @AfterAll
    static void stopNodes() {
        if (nodes != null) {
            nodes.close();
        }
    }

    @AfterEach
    void endAll() throws IOException {
        threads.shutdownNow();
        for (Run run : runs) {
            run.endJob();
            run.process.descendants().forEach(ProcessHandle::destroyForcibly);
            run.process.destroyForcibly();
        }
    }

    @Test
    void after_sigterm_no_job_under_su_or_sudo_runs_beside_the_next_holder() throws Exception {
        check(Fault.SIGTERM, EnumSet.of(JobStart.ROOT_SU, JobStart.PLAIN_SUDO));
    }

    @Test
    void after_a_kill_of_the_jvm_no_job_under_su_or_sudo_runs_beside_the_next_holder() throws Exception {
        check(
                Fault.KILLED_JVM,
                EnumSet.of(JobStart.ROOT_SU_LOGIN, JobStart.PLAIN_SUDO_IN_SCRIPT, JobStart.ROOT_OWN_SESSION));
    }

    @ParameterizedTest
    @EnumSource
    @Tag("extended") // CI runs the two tests above
    void only_a_revoked_job_of_another_user_writes_after_the_next_grant(Fault fault) throws Exception {
        // After SIGTERM, the lock is not lost, so a child in its own session counts as a daemon.
        check(
                fault,
                fault == Fault.SIGTERM
                        ? EnumSet.complementOf(EnumSet.of(JobStart.ROOT_OWN_SESSION))
                        : EnumSet.allOf(JobStart.class));
    }

    @Test
    void a_server_that_a_slow_start_script_leaves_under_su_or_sudo_survives_without_the_lock() throws Exception {
        checkServers(EnumSet.of(JobStart.ROOT_SU, JobStart.ROOT_SUDO, JobStart.PLAIN_SUDO), "", "2", 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "0.3", "6"})
    @Tag("extended") // CI runs the test above
    void the_fate_of_a_server_does_not_depend_on_the_time_of_its_start_script(String seconds) throws Exception {
        Set<JobStart> starts = EnumSet.allOf(JobStart.class);
        starts.removeIf(it -> !it.name().matches(".*(_SU|RUNUSER).*"));
        checkServers(starts, "", seconds, 0);
    }

    @Test
    void work_that_timeout_cuts_off_from_its_su_or_sudo_keeps_the_lock() throws Exception {
        checkCutOffWork(
                new CutOff(JobStart.ROOT_SU, TIMEOUT_IN_SCRIPT, JOB, 124),
                new CutOff(JobStart.PLAIN_SUDO, "timeout 3", JOB, 124));
    }

    @Test
    @Tag("extended") // CI runs the test above
    void work_keeps_the_lock_if_a_script_ends_its_su_or_sudo_or_the_job_is_killed() throws Exception {
        String cleansUp = JOB.replace("cd ", "trap 'exit 1' TERM; cd ");
        // bash becomes the script, which so is the shell that su signals.
        String underBash = "sh -c 'timeout 3 su nobody -s /bin/bash -c \"$6\"; sleep 3' script";
        // Only sudo gets SIGKILL, as from subprocess.run(timeout=3) in Python.
        String killsSudo = "sh -c '\"$@\" & sleep 3; kill -KILL $!; sleep 1' script";

        checkCutOffWork(
                new CutOff(JobStart.PLAIN_SUDO, TIMEOUT_IN_SCRIPT, JOB.replace("TERM HUP", "TERM"), 124),
                new CutOff(JobStart.ROOT_SUDO, TIMEOUT_IN_SCRIPT, JOB.replace("TERM HUP", "TERM"), 124),
                new CutOff(JobStart.ROOT_SU, underBash, cleansUp, 124),
                new CutOff(JobStart.PLAIN_SUDO, killsSudo, JOB, 124),
                new CutOff(JobStart.ROOT_SUDO, killsSudo, JOB, 124));
    }

    @Test
    void after_a_failure_the_work_that_su_or_sudo_leaves_finishes_under_the_lock() throws Exception {
        Map<Path, Process> started = new LinkedHashMap<>();
        try {
            Map<JobStart, String> ends = Map.of(
                    JobStart.ROOT_SU, "exit 124",
                    JobStart.ROOT_SUDO, "kill -KILL $$",
                    JobStart.ROOT_SUDO_AT_TERMINAL, "exit 130",
                    JobStart.PLAIN_SUDO, "exit 1");
            for (Map.Entry<JobStart, String> end : ends.entrySet()) {
                Path files = folderWith(end.getKey(), START_SCRIPT + "sleep 2; touch ended; " + end.getValue());
                String options = "--ttl 1m --timeout 1m --linger 1h -q";
                started.put(files, end.getKey().start(launcher, nodes.endpoints(), files, options));
            }
            await().atMost(PATIENCE)
                    .until(() -> started.keySet().stream().allMatch(it -> Files.exists(it.resolve("ended"))));

            // Longer than the wait after a success.
            await().during(Duration.ofSeconds(4))
                    .atMost(Duration.ofSeconds(20))
                    .untilAsserted(() -> assertThat(started.keySet())
                            .allSatisfy(files -> assertThat(nodes.client()
                                            .get(files.getFileName().toString(), false))
                                    .isPresent()));
        } finally {
            for (Path files : started.keySet()) {
                Files.delete(files.resolve("go"));
            }
        }
        for (Map.Entry<Path, Process> run : started.entrySet()) {
            assertThat(run.getValue().waitFor()).isNotZero();
            assertThat(run.getKey().resolve("log")).content().doesNotContain("holdfast:");
        }
    }

    @Test
    void run_names_the_processes_that_continue_without_the_lock() throws Exception {
        checkServers(
                EnumSet.of(JobStart.ROOT_SU, JobStart.ROOT_SUDO_AT_TERMINAL, JobStart.PLAIN_SUDO),
                "",
                START_SCRIPT + "sleep 2",
                "",
                0);
    }

    @Test
    void with_linger_all_no_process_of_su_or_sudo_continues_without_the_lock() throws Exception {
        String script = START_SCRIPT + "sleep 2";
        checkCutOffWork(
                "--linger 0 --linger-all",
                new CutOff(JobStart.ROOT_SU, "", script, 124),
                new CutOff(JobStart.ROOT_SUDO, "", script, 124),
                new CutOff(JobStart.ROOT_SUDO_AT_TERMINAL, "", script, 124),
                new CutOff(JobStart.PLAIN_SUDO, TIMEOUT_IN_SCRIPT, JOB, 124));
    }

    @Test
    @Tag("extended") // takes some seconds
    void a_stopped_command_takes_with_it_what_su_or_sudo_has_left() throws Exception {
        String continues = "sh -c '\"$@\"; sleep 600' script";
        String script = START_SCRIPT + "sleep 2";
        checkCutOffWork(
                "--max-time 8s",
                new CutOff(JobStart.ROOT_SU, continues, script, 124),
                new CutOff(JobStart.ROOT_SU_AT_TERMINAL, continues, script, 124),
                new CutOff(JobStart.ROOT_SUDO, continues, script, 124),
                new CutOff(JobStart.ROOT_SUDO_AT_TERMINAL, continues, script, 124));
        // A server that run cannot stop must not keep the lock for ever.
        checkServers(EnumSet.of(JobStart.PLAIN_SUDO), continues, script, "--max-time 8s", 124);
    }

    @Test
    @Tag("extended") // takes some seconds
    void a_stopped_command_takes_with_it_a_session_whose_parent_is_an_orphan() throws Exception {
        String script = START_SCRIPT.replaceAll("nohup (.*)", "(nohup setsid -f -w $1)");
        checkCutOffWork(
                "--max-time 8s",
                new CutOff(JobStart.ROOT_SCRIPT, "env", script + "sleep 600", 124),
                new CutOff(JobStart.ROOT_SU, "env", script + "sleep 600", 124),
                new CutOff(JobStart.ROOT_SCRIPT, "env", script, 124)); // the time ends while run waits for the parent
    }

    @Test
    @Tag("extended") // takes some seconds
    void a_new_user_and_a_new_environment_alone_are_no_sign_of_sudo() throws Exception {
        String changesUser = "setpriv --reset-env --reuid nobody --regid $(id -g nobody) --clear-groups";
        checkCutOffWork(new CutOff(JobStart.ROOT_SCRIPT, changesUser, START_SCRIPT, 124));
    }

    @Test
    @Tag("extended") // takes some seconds
    void a_server_that_overwrites_its_environment_with_a_title_survives_under_sudo() throws Exception {
        String script = START_SCRIPT.replaceFirst(
                "sh -c '.*'",
                Matcher.quoteReplacement(
                        "perl -e '$0 = q(server); system qq(echo $$ >step.pid); sleep 1 while -e q(go)'"));
        checkServers(EnumSet.of(JobStart.ROOT_SUDO), "", script, "-q", 0);
    }

    @Test
    @Tag("extended") // takes some seconds
    void a_server_survives_if_its_start_script_ends_before_its_timeout() throws Exception {
        checkServers(
                EnumSet.of(JobStart.ROOT_SU, JobStart.ROOT_SUDO, JobStart.PLAIN_SUDO),
                "sh -c 'timeout 1m \"$@\"; true' script",
                "2",
                0);
    }

    @Test
    @Tag("extended") // takes some seconds
    void a_server_survives_if_a_later_step_of_its_script_times_out() throws Exception {
        checkServers(
                EnumSet.of(JobStart.ROOT_SU, JobStart.ROOT_SUDO),
                "sh -c '\"$@\"; timeout 0.2 sleep 10; exit $?' script",
                "1",
                124);
    }

    /** A job whose script is ended before its work, and the exit code of {@code run}. */
    private record CutOff(JobStart start, String wrapper, String script, int exitCode) {}

    private void checkCutOffWork(CutOff... jobs) throws Exception {
        checkCutOffWork("--linger 0", jobs);
    }

    private void checkCutOffWork(String linger, CutOff... jobs) throws Exception {
        Map<Path, Process> started = new LinkedHashMap<>();
        try {
            for (CutOff job : jobs) {
                Path files = folderWith(job.start(), job.script());
                String options = "--ttl 1m --timeout 1m " + linger;
                started.put(files, job.start().startUnder(job.wrapper(), launcher, nodes.endpoints(), files, options));
            }
            for (Path files : started.keySet()) {
                Process process = Objects.requireNonNull(started.get(files));
                await().atMost(PATIENCE)
                        .until(() -> !process.isAlive()
                                || Files.readString(files.resolve("log")).contains("cannot stop processes"));
            }
            assertThat(started.keySet()).allSatisfy(files -> {
                long step = Long.parseLong(
                        Files.readString(files.resolve("step.pid")).strip());
                String name = files.getFileName().toString();
                assertThat(!Proc.isAlive(step)
                                || nodes.client().get(name, false).isPresent())
                        .as(name)
                        .isTrue();
            });
        } finally {
            for (Path files : started.keySet()) {
                Files.delete(files.resolve("go"));
            }
        }
        int index = 0;
        for (Process process : started.values()) {
            assertThat(process.waitFor()).isEqualTo(jobs[index++].exitCode());
        }
    }

    private void checkServers(Set<JobStart> starts, String wrapper, String seconds, int exitCode) throws Exception {
        checkServers(starts, wrapper, START_SCRIPT + "sleep " + seconds + "\n", "-q", exitCode);
    }

    private void checkServers(Set<JobStart> starts, String wrapper, String script, String quiet, int exitCode)
            throws Exception {
        Map<Path, Process> started = new LinkedHashMap<>();
        try {
            for (JobStart start : starts) {
                Path files = folderWith(start, script);
                String options = "--ttl 1m --timeout 1m --linger 5s " + quiet;
                started.put(files, start.startUnder(wrapper, launcher, nodes.endpoints(), files, options));
            }
            for (Path files : started.keySet()) {
                Process process = Objects.requireNonNull(started.get(files));
                String name = files.getFileName().toString();
                assertThat(process.waitFor(1, TimeUnit.MINUTES)).as(name).isTrue();
                assertThat(process.exitValue()).as(name).isEqualTo(exitCode);
                long server = Long.parseLong(
                        Files.readString(files.resolve("step.pid")).strip());
                assertThat(Proc.isAlive(server)).as(name).isTrue();
                String log = Files.readString(files.resolve("log"));
                if (exitCode == 0 && !quiet.isEmpty()) {
                    assertThat(log).as(name).doesNotContain("holdfast:");
                } else {
                    assertThat(log).as(name).contains("continue without the lock: ", server + " (sh)", "--linger-all");
                }
                assertThat(nodes.client().get(name, false)).isEmpty();
            }
        } finally {
            for (Path files : started.keySet()) {
                Files.delete(files.resolve("go"));
            }
        }
    }

    /** {@return a new folder with the script {@code job}, whose work ends when the file {@code go} is deleted} */
    private static Path folderWith(JobStart start, String script) throws IOException {
        Path files = Files.createTempDirectory(folder, start.name());
        Files.createFile(files.resolve("go"));
        Path job = Files.writeString(files.resolve("job"), script);
        Files.setPosixFilePermissions(files, PosixFilePermissions.fromString("rwxrwxrwx"));
        Files.setPosixFilePermissions(job, PosixFilePermissions.fromString("rwxr-xr-x"));
        return files;
    }

    private void check(Fault fault, Set<JobStart> starts) throws Exception {
        for (JobStart start : starts) {
            runs.add(new Run(start));
        }
        for (Run run : runs) {
            if (!run.start.canBeStopped()) {
                run.awaitLog("warning: the command runs processes as another user");
                run.awaitStandby();
            }
        }
        if (fault == Fault.LOST_MAJORITY) {
            loseMajority();
        }
        List<Future<Boolean>> results = new ArrayList<>();
        for (Run run : runs) {
            results.add(threads.submit(() -> run.writesAfterNextGrant(fault)));
        }
        for (int i = 0; i < runs.size(); i++) {
            Run run = runs.get(i);
            boolean wrote = results.get(i).get();
            System.out.println(fault + " " + run.start + " wrote after the next grant: " + (wrote ? "yes" : "no"));
            assertThat(wrote).as(run.log()).isEqualTo(fault == Fault.REVOCATION && !run.start.canBeStopped());
            assertThat(run.log().contains("cannot stop processes"))
                    .as(run.log())
                    .isEqualTo(!run.start.canBeStopped());
            assertThat(run.log().contains("warning: the command")).as(run.log()).isEqualTo(!run.start.canBeStopped());
            assertThat(run.process.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS))
                    .as(run.log())
                    .isTrue();
            if (fault != Fault.SIGTERM) {
                assertThat(run.process.exitValue()).as(run.log()).isEqualTo(ExitCode.LOST.code());
            }
        }
    }

    /** Stops two nodes until each run has given up its lease. */
    private void loseMajority() throws Exception {
        nodes.stop("n1");
        nodes.stop("n2");
        try {
            for (Run run : runs) {
                run.awaitLog("lock lost");
            }
        } finally {
            nodes.start("n1");
            nodes.start("n2");
        }
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .until(() -> nodes.client().get("any", false).isEmpty());
    }

    /** One {@code holdfast run}, whose job has begun to write. */
    private final class Run {
        private final JobStart start;
        private final Path files;
        private final Process process;
        private final long token;
        private final ProcessHandle jvm;

        Run(JobStart start) throws IOException, InterruptedException {
            this.start = start;
            files = folderWith(start, JOB);
            process = start.start(launcher, nodes.endpoints(), files, "--ttl " + TTL);
            await().atMost(PATIENCE).until(() -> Files.exists(files.resolve("writes")) || !process.isAlive());
            assertThat(process.isAlive()).as(log()).isTrue();
            token = holder().orElseThrow().token();
            jvm = jvmBelow(ProcessHandle.of(pid("run.pid")).orElseThrow(), "-Dholdfast.parent=")
                    .orElseThrow();
        }

        private static Optional<ProcessHandle> jvmBelow(ProcessHandle ancestor, String argument) {
            return ancestor.descendants()
                    .filter(it -> it.info().command().orElse("").endsWith("/java"))
                    .filter(it -> it.info().commandLine().orElse("").contains(argument))
                    .findFirst();
        }

        /** Waits until the second JVM has a socket. On a busy machine, its start can take longer than a lease. */
        void awaitStandby() {
            await().atMost(PATIENCE).ignoreExceptions().until(() -> {
                long standby = jvmBelow(jvm, "").orElseThrow().pid();
                return new ProcessBuilder("sh", "-c", "ls -l /proc/" + standby + "/fd | grep -q socket")
                                .start()
                                .waitFor()
                        == 0;
            });
        }

        boolean writesAfterNextGrant(Fault fault) throws Exception {
            HoldfastClient client = nodes.client();
            Duration held = holder().map(Holder::held).orElse(Duration.ZERO);
            switch (fault) {
                case SIGTERM -> Proc.signal("TERM", pid("run.pid"));
                case REVOCATION -> client.holds().revoke(lock(), token, TTL, "test", "");
                case KILLED_JVM -> Proc.signal("KILL", jvm.pid());
                case FROZEN_JVM -> Proc.signal("STOP", jvm.pid());
                case LOST_MAJORITY -> {}
            }
            Future<Boolean> wrote = threads.submit(this::acquireAndLook);
            // A job that cannot be stopped must keep its lock for longer than one lease. Then it ends by itself.
            Duration kept = held.plus(TTL).plusSeconds(2);
            await().atMost(PATIENCE)
                    .pollInterval(Duration.ofMillis(300))
                    .until(() -> wrote.isDone()
                            || holder().filter(it ->
                                            it.token() == token && it.held().compareTo(kept) > 0)
                                    .isPresent());
            if (!start.canBeStopped()) {
                assertThat(process.isAlive())
                        .as("run waits for its job; %s", log())
                        .isTrue();
                endJob();
            }
            boolean result = wrote.get();
            if (fault == Fault.FROZEN_JVM) {
                Proc.signal("CONT", jvm.pid());
            }
            return result;
        }

        private boolean acquireAndLook() throws Exception {
            try (HeldLock next = nodes.client().tryLock(lock(), PATIENCE)) {
                assertThat(next).as(log()).isNotNull();
                long written = Files.size(files.resolve("writes"));
                await().atMost(PATIENCE)
                        .until(() -> !Proc.isAlive(pid("step.pid")) || Files.size(files.resolve("writes")) > written);
                return Files.size(files.resolve("writes")) > written;
            }
        }

        private Optional<Holder> holder() throws InterruptedException {
            return nodes.client()
                    .get(lock(), false)
                    .flatMap(lock -> lock.holders().stream().findFirst());
        }

        private String lock() {
            return files.getFileName().toString();
        }

        private long pid(String file) throws IOException {
            return Long.parseLong(Files.readString(files.resolve(file)).strip());
        }

        void endJob() throws IOException {
            Files.deleteIfExists(files.resolve("go"));
        }

        void awaitLog(String text) {
            await().atMost(PATIENCE).untilAsserted(() -> assertThat(log()).contains(text));
        }

        String log() throws IOException {
            return start + ": " + Files.readString(files.resolve("log"));
        }
    }
}
