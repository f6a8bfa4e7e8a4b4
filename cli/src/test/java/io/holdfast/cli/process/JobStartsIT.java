package io.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.cli.output.ExitCode;
import io.holdfast.client.HeldLock;
import io.holdfast.client.Holder;
import io.holdfast.client.HoldfastClient;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.regex.Matcher;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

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

    /** Leaves a process behind, and waits until that no longer depends on the terminal. */
    private static final String START_SCRIPT = """
            #!/bin/sh
            cd "${0%/*}"
            nohup sh -c 'echo $$ >step.pid; while [ -e go ]; do sleep 0.2; done' >/dev/null 2>&1 &
            until [ -s step.pid ]; do sleep 0.01; done
            """;

    private static final String SERVER_SCRIPT =
            START_SCRIPT.replace("nohup", "setsid -f").replace(" &\n", "\n");

    private static final String TIMEOUT_IN_SCRIPT = "sh -c 'timeout 3 \"$@\"; exit 0' script";
    private static final String NOW = "--linger 0";
    private static final int SHORT_SU_ROUNDS = Boolean.getBoolean("holdfast.nightly") ? 100 : 3;

    @TempDir
    private static Path folder;

    private static Path launcher;
    private static TestNodes nodes;

    private final List<Run> runs = new CopyOnWriteArrayList<>();
    private final List<Future<?>> cases = new ArrayList<>();
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

    /** More JVMs that start at once would delay the renewals of the others. */
    private final Semaphore starting = new Semaphore(3, true);

    enum Fault {
        SIGTERM,
        REVOCATION,
        LOST_MAJORITY,
        KILLED_JVM,
        FROZEN_JVM
    }

    @BeforeAll
    static void install() throws Exception {
        assumeTrue(new ProcessBuilder("unshare", "--mount", "true").start().waitFor() == 0, "needs root");
        nodes = new TestNodes(folder.resolve("nodes"), 3);
        launcher = InstalledCommand.in(folder);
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
    void only_a_revoked_job_of_another_user_writes_after_the_next_grant() throws Exception {
        // The cases that wait longest come first.
        for (Fault fault : List.of(Fault.FROZEN_JVM, Fault.KILLED_JVM, Fault.REVOCATION, Fault.SIGTERM)) {
            for (JobStart start : List.of(JobStart.values()).reversed()) {
                // After SIGTERM, the lock is not lost, so a child in its own session becomes a server.
                if (fault != Fault.SIGTERM || start != JobStart.ROOT_OWN_SESSION) {
                    begin(() -> writingJob(start).check(fault));
                }
            }
        }
        awaitCases();
    }

    @Test
    void after_the_loss_of_the_majority_no_job_writes_after_the_next_grant() throws Exception {
        for (JobStart start : JobStart.values()) {
            begin(() -> writingJob(start));
        }
        awaitCases();

        loseMajority();

        for (Run run : runs) {
            begin(() -> run.check(Fault.LOST_MAJORITY));
        }
        awaitCases();
    }

    @Test
    void work_that_outlives_its_su_or_sudo_finishes_under_the_lock() throws Exception {
        for (JobStart start : JobStart.values()) {
            if (start.name().matches(".*(_SU|RUNUSER).*") && !start.name().endsWith("IN_SCRIPT")) {
                keepsLock(start, "", START_SCRIPT, 0);
            }
        }
        keepsLock(JobStart.ROOT_SU, "", START_SCRIPT + "exit 124", 124);
        keepsLock(JobStart.ROOT_SUDO, "", START_SCRIPT + "kill -KILL $$", 137);
        keepsLock(JobStart.ROOT_SUDO_AT_TERMINAL, "", START_SCRIPT + "exit 130", 130);
        keepsLock(JobStart.PLAIN_SUDO, "", START_SCRIPT + "exit 1", 1);
        // Neither the environment nor the name of a process matters.
        keepsLock(JobStart.ROOT_SUDO, "", START_SCRIPT.replace("nohup", "nohup env -i"), 0);
        String title = "perl -e '$0 = q(server); system qq(echo $$ >step.pid); sleep 1 while -e q(go)'";
        keepsLock(JobStart.ROOT_SUDO, "", START_SCRIPT.replaceFirst("sh -c '.*'", Matcher.quoteReplacement(title)), 0);
        String changesUser = "setpriv --reset-env --reuid nobody --regid $(id -g nobody) --clear-groups";
        keepsLock(JobStart.ROOT_SCRIPT, changesUser, START_SCRIPT, 0);
        // The other cases load the machine, and su ends before its job has begun.
        for (int round = 0; round < SHORT_SU_ROUNDS; round++) {
            keepsLock(JobStart.ROOT_SCRIPT, "sh -c 'su nobody -s /bin/sh -c \"$0 &\"'", JOB, 0);
        }
        awaitCases();
    }

    @Test
    void work_that_is_cut_off_from_its_su_or_sudo_is_stopped_or_keeps_the_lock() throws Exception {
        String continues = "sh -c '\"$@\"; sleep 600' script";
        for (JobStart start : List.of(
                JobStart.ROOT_SU, JobStart.ROOT_SU_AT_TERMINAL, JobStart.ROOT_SUDO, JobStart.ROOT_SUDO_AT_TERMINAL)) {
            isCutOff(start, continues, START_SCRIPT, "--max-time 4s", 124);
        }
        // The parent of this session is an orphan. In the last case, the time ends while run waits for that parent.
        String session = START_SCRIPT.replaceAll("nohup (.*)", "(nohup setsid -f -w $1)");
        isCutOff(JobStart.ROOT_SCRIPT, "", session + "sleep 600", "--max-time 4s", 124);
        isCutOff(JobStart.ROOT_SU, "", session + "sleep 600", "--max-time 4s", 124);
        isCutOff(JobStart.ROOT_SCRIPT, "", session, "--max-time 4s", 124);

        String obeysHangup = JOB.replace("TERM HUP", "TERM");
        // bash becomes the script, which so is the shell that su signals.
        String underBash = "sh -c 'timeout 3 su nobody -s /bin/bash -c \"$6\"; exit 0' script";
        // Only sudo gets SIGKILL, as from subprocess.run(timeout=3) in Python.
        String killsSudo = "sh -c '\"$@\" & sleep 3; kill -KILL $!' script";
        isCutOff(JobStart.ROOT_SU, TIMEOUT_IN_SCRIPT, JOB, NOW, 124);
        isCutOff(JobStart.ROOT_SU, underBash, JOB.replace("cd ", "trap 'exit 1' TERM; cd "), NOW, 124);
        isCutOff(JobStart.ROOT_SU, "timeout -s KILL 3", JOB, NOW, 137);
        isCutOff(JobStart.PLAIN_SUDO, "timeout 3", JOB, NOW, 124);
        for (JobStart start : List.of(JobStart.ROOT_SUDO, JobStart.PLAIN_SUDO)) {
            isCutOff(start, TIMEOUT_IN_SCRIPT, obeysHangup, NOW, 124);
            isCutOff(start, killsSudo, JOB, NOW, 124);
        }

        isCutOff(JobStart.ROOT_SU, "", START_SCRIPT, NOW, 124);
        isCutOff(JobStart.ROOT_SUDO_AT_TERMINAL, "", START_SCRIPT, NOW, 124);
        isCutOff(JobStart.ROOT_SU, "", SERVER_SCRIPT, NOW + " --linger-all", 124);
        awaitCases();
    }

    @Test
    void a_server_survives_without_the_lock() throws Exception {
        survives(JobStart.ROOT_SU, "", SERVER_SCRIPT + "sleep 600", "--max-time 4s", 124);
        survives(JobStart.ROOT_SU, "sh -c '\"$@\"; timeout 0.2 sleep 10' script", SERVER_SCRIPT, "", 124);
        survives(JobStart.ROOT_SU, "timeout 1m", SERVER_SCRIPT + "sleep 2", "", 0);
        for (JobStart start : List.of(JobStart.ROOT_SU_LOGIN, JobStart.ROOT_SUDO_AT_TERMINAL, JobStart.PLAIN_SUDO)) {
            survives(start, "", SERVER_SCRIPT, "", 0);
            survives(start, "", START_SCRIPT, "--leave-running", 0);
        }
        awaitCases();
    }

    private void keepsLock(JobStart start, String wrapper, String script, int exitCode) {
        begin(() -> {
            Run run = start(start, wrapper, script, "--ttl 1m --linger 1h");
            long step = run.pid("step.pid");
            // Longer than the silent wait.
            await().during(Duration.ofSeconds(3))
                    .pollInterval(Duration.ofMillis(500))
                    .atMost(Duration.ofSeconds(20))
                    .untilAsserted(() -> assertThat(run.holder()).as(run.log()).isPresent());
            assertThat(Proc.isAlive(step)).as(run.log()).isTrue();
            if (start == JobStart.ROOT_SU) {
                run.awaitLog("for processes that the command has left: ");
                assertThat(run.log()).contains(step + " (sh)", "setsid -f");
            }

            run.endJob();

            run.awaitExit(exitCode);
        });
    }

    private void isCutOff(JobStart start, String wrapper, String script, String options, int exitCode) {
        begin(() -> {
            Run run = start(start, wrapper, script, "--ttl 1m " + options);
            await().atMost(PATIENCE)
                    .until(() -> !run.process.isAlive() || run.log().contains("cannot stop processes"));
            boolean isAlive = Proc.isAlive(run.pid("step.pid"));
            assertThat(isAlive).as(run.log()).isEqualTo(!start.canBeStopped());
            assertThat(run.holder().isPresent()).as(run.log()).isEqualTo(isAlive);

            run.endJob();

            run.awaitExit(exitCode);
        });
    }

    private void survives(JobStart start, String wrapper, String script, String options, int exitCode) {
        begin(() -> {
            Run run = start(start, wrapper, script, "--ttl 1m -q " + options);

            run.awaitExit(exitCode);

            assertThat(Proc.isAlive(run.pid("step.pid"))).as(run.log()).isTrue();
            assertThat(run.log()).doesNotContain("has left", "had left");
            assertThat(run.holder()).isEmpty();
        });
    }

    private interface Case {
        void check() throws Exception;
    }

    /** Begins a case beside the others. */
    private void begin(Case one) {
        cases.add(threads.submit(() -> {
            one.check();
            return true;
        }));
    }

    private void awaitCases() {
        assertAll(cases.stream().map(it -> it::get));
        cases.clear();
    }

    /** Starts the script {@code job} in a new folder, and waits for its work, which ends with the file {@code go}. */
    private Run start(JobStart start, String wrapper, String script, String options) throws Exception {
        Path files = Files.createTempDirectory(folder, start.name());
        Files.createFile(files.resolve("go"));
        Path job = Files.writeString(files.resolve("job"), script);
        Files.setPosixFilePermissions(files, PosixFilePermissions.fromString("rwxrwxrwx"));
        Files.setPosixFilePermissions(job, PosixFilePermissions.fromString("rwxr-xr-x"));
        starting.acquire();
        try {
            Process process = start.startUnder(wrapper, launcher, nodes.endpoints(), files, "--timeout 1m " + options);
            Run run = new Run(start, files, process);
            runs.add(run);
            File step = files.resolve("step.pid").toFile();
            await().atMost(PATIENCE).until(() -> step.length() > 0 || !process.isAlive());
            assertThat(step).as(run.log()).isNotEmpty();
            return run;
        } finally {
            starting.release();
        }
    }

    private Run writingJob(JobStart start) throws Exception {
        Run run = start(start, "", JOB, "--ttl " + TTL);
        await().atMost(PATIENCE).until(() -> Files.exists(run.files.resolve("writes")));
        run.token = run.holder().orElseThrow().token();
        if (!start.canBeStopped()) {
            run.awaitLog("warning: the command runs processes as another user");
            run.awaitStandby();
        }
        return run;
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

    /** One {@code holdfast run}, whose job has begun. */
    private final class Run {
        private final JobStart start;
        private final Path files;
        private final Process process;
        private long token;

        Run(JobStart start, Path files, Process process) {
            this.start = start;
            this.files = files;
            this.process = process;
        }

        ProcessHandle jvm() throws IOException {
            return findJvm(false).orElseThrow();
        }

        private Optional<ProcessHandle> findJvm(boolean isStandby) throws IOException {
            return ProcessTable.children(pid("run.pid")).stream()
                    .flatMap(it -> ProcessHandle.of(it).stream())
                    .filter(it -> it.info().command().orElse("").endsWith("/java"))
                    .filter(it -> it.info().commandLine().orElse("").contains("-Dholdfast.parent=") != isStandby)
                    .findFirst();
        }

        /** Waits until the second JVM has a socket. On a busy machine, its start can take longer than a lease. */
        void awaitStandby() {
            await().atMost(PATIENCE).ignoreExceptions().until(() -> {
                long standby = findJvm(true).orElseThrow().pid();
                return new ProcessBuilder("sh", "-c", "ls -l /proc/" + standby + "/fd | grep -q socket")
                                .start()
                                .waitFor()
                        == 0;
            });
        }

        void awaitExit(int exitCode) throws Exception {
            assertThat(process.waitFor(PATIENCE)).as(log()).isTrue();
            assertThat(process.exitValue()).as(log()).isEqualTo(exitCode);
        }

        void check(Fault fault) throws Exception {
            boolean wrote = writesAfterNextGrant(fault);

            String log = fault + " " + log();
            assertThat(wrote).as(log).isEqualTo(fault == Fault.REVOCATION && !start.canBeStopped());
            assertThat(log.contains("cannot stop processes")).as(log).isEqualTo(!start.canBeStopped());
            assertThat(log.contains("warning: the command")).as(log).isEqualTo(!start.canBeStopped());
            assertThat(process.waitFor(PATIENCE)).as(log).isTrue();
            if (fault != Fault.SIGTERM) {
                awaitExit(ExitCode.LOST.code());
            }
        }

        private boolean writesAfterNextGrant(Fault fault) throws Exception {
            HoldfastClient client = nodes.client();
            long jvm = fault == Fault.KILLED_JVM || fault == Fault.FROZEN_JVM ? jvm().pid() : 0;
            Duration held = holder().map(Holder::held).orElse(Duration.ZERO);
            switch (fault) {
                case SIGTERM -> Proc.signal("TERM", pid("run.pid"));
                case REVOCATION -> client.holds().revoke(lock(), token, TTL, "test", "");
                case KILLED_JVM -> Proc.signal("KILL", jvm);
                case FROZEN_JVM -> Proc.signal("STOP", jvm);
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
                Proc.signal("CONT", jvm);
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
