package io.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Tests what happens to a command when its supervisor, a separate process here, is killed, frozen or receives signals.
 */
@Isolated("measures when a command ends")
@Timeout(120)
final class GuardIT {
    private static final int FOR_EVER = 1_000_000;

    /** Long enough that the safety margin, a tenth of this time, is sufficient on a busy machine. */
    private static final Duration TTL = Duration.ofSeconds(4);

    @TempDir
    private Path folder;

    private final List<Process> started = new ArrayList<>();

    @AfterEach
    void endAll() throws InterruptedException {
        for (Process process : started) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly().waitFor();
        }
        Heartbeat.endAll(folder);
    }

    @Test
    void if_the_supervisor_is_killed_no_process_of_the_job_runs_at_the_deadline() throws Exception {
        Process supervisor = supervise(TTL, FOR_EVER, Heartbeat.FAMILY);
        Heartbeat.awaitAll(folder);

        Proc.signal("KILL", jvm(supervisor));

        Heartbeat.awaitSilence(folder);
        assertThat(Heartbeat.last(folder)).isLessThan(deadline());
        assertThat(Proc.session(leader())).isEmpty();
    }

    @Test
    @Tag("faults")
    void the_command_is_also_ended_if_the_whole_group_of_the_supervisor_is_killed() throws Exception {
        Process supervisor = supervise(TTL, FOR_EVER, Heartbeat.FAMILY);
        Heartbeat.awaitAll(folder);
        String group = Proc.stat(supervisor.pid()).orElseThrow()[2];
        assertThat(group).as("the test started it in a group of its own").isEqualTo(Long.toString(supervisor.pid()));

        Proc.signalGroup("KILL", supervisor.pid());

        Heartbeat.awaitSilence(folder);
        assertThat(Heartbeat.last(folder)).isLessThan(deadline());
    }

    @Test
    void if_the_supervisor_is_killed_a_command_that_obeys_sigterm_ends_at_once() throws Exception {
        Process supervisor = supervise(
                Duration.ofMinutes(5),
                FOR_EVER,
                "trap 'echo bye > ${0}.bye; exit' TERM; echo $$ > ${0%/*}/leader; while :; do sleep 0.01; done");
        await().atMost(Duration.ofSeconds(30)).until(() -> Files.exists(file("leader")));

        Proc.signal("KILL", jvm(supervisor));

        await().atMost(Duration.ofSeconds(5)).until(() -> Files.exists(file("out.bye")));
        await().atMost(Duration.ofSeconds(5)).until(() -> Proc.session(leader()).isEmpty());
    }

    @Test
    @Tag("faults")
    void if_the_supervisor_is_frozen_no_process_of_the_job_runs_at_the_deadline() throws Exception {
        Process supervisor = supervise(TTL, FOR_EVER, Heartbeat.FAMILY);
        Heartbeat.awaitAll(folder);

        Proc.signal("STOP", jvm(supervisor));

        await().until(() -> Proc.isStopped(jvm(supervisor)));
        Heartbeat.awaitSilence(folder);
        assertThat(Heartbeat.last(folder)).isLessThan(deadline());

        Proc.signal("CONT", jvm(supervisor));
        assertThat(supervisor.waitFor(20, TimeUnit.SECONDS)).isTrue();
        assertThat(supervisor.exitValue()).as(Files.readString(file("log"))).isEqualTo(4);
    }

    @Test
    @Tag("nightly") // CI runs the test above
    void a_job_with_thousands_of_processes_is_stopped_in_time_too() throws Exception {
        Process supervisor = supervise(TTL, FOR_EVER, "for i in {1..4000}; do sleep 100 & done\n" + Heartbeat.FAMILY);
        await().atMost(Duration.ofSeconds(90)).until(() -> Files.exists(file("leader")));
        Heartbeat.awaitAll(folder);

        Proc.signal("STOP", jvm(supervisor));

        await().until(() -> Proc.isStopped(jvm(supervisor)));
        Heartbeat.awaitSilence(folder);
        assertThat(Heartbeat.last(folder)).isLessThan(deadline());
    }

    @Test
    @Tag("faults")
    void without_renewals_no_process_runs_at_the_deadline() throws Exception {
        Process supervisor = supervise(TTL, 1, Heartbeat.FAMILY);

        assertThat(supervisor.waitFor(60, TimeUnit.SECONDS)).isTrue();
        assertThat(supervisor.exitValue()).isEqualTo(4);
        Heartbeat.awaitSilence(folder);
        assertThat(Heartbeat.last(folder)).isLessThan(deadline());
    }

    @Test
    void after_a_kill_of_the_supervisor_an_orphan_of_another_session_ends_but_a_server_survives() throws Exception {
        Process supervisor = supervise(
                Duration.ofMinutes(5),
                FOR_EVER,
                "cd ${0%/*}; setsid -w sh -c 'env -i sleep 100 & echo $! >orphan';"
                        + " read -r server < <(setsid -f sh -c 'echo $$; exec sleep 100'); wait $!;"
                        + " echo $server >server; echo $$ >leader; exec sleep 100");
        await().atMost(Duration.ofSeconds(30)).until(() -> Files.exists(file("leader")));
        ProcessHandle server = ProcessHandle.of(pidIn("server")).orElseThrow();
        try {
            Proc.signal("KILL", jvm(supervisor));

            assertThat(supervisor.waitFor()).isEqualTo(4);
            assertThat(Proc.isAlive(pidIn("orphan"))).isFalse();
            assertThat(Proc.isAlive(server.pid())).isTrue();
        } finally {
            server.destroyForcibly();
        }
    }

    @Test
    void signals_of_the_supervisor_reach_the_command() throws Exception {
        Process supervisor = supervise(
                Duration.ofMinutes(5),
                FOR_EVER,
                "for s in " + String.join(" ", Signals.PASSED_ON) + "; do trap \"echo $s >> $0\" $s; done; "
                        + "trap 'exit 77' TERM; echo $$ > ${0%/*}/leader; while :; do sleep 0.01; done");
        await().atMost(Duration.ofSeconds(30)).until(() -> Files.exists(file("leader")));
        for (String signal : List.of("INT", "HUP", "USR1", "USR2", "ALRM", "WINCH")) {
            if (isIgnored(signal)) {
                continue;
            }
            Proc.signal(signal, supervisor.pid());
            await(signal)
                    .until(() -> Files.exists(file("out"))
                            && Files.readString(file("out")).endsWith(signal + "\n"));
        }

        Proc.signal("TERM", supervisor.pid());

        assertThat(supervisor.waitFor(20, TimeUnit.SECONDS)).isTrue();
        assertThat(supervisor.exitValue()).isEqualTo(77);
    }

    /**
     * {@return whether the parent process ignores the signal, as a shell does for background jobs; then no child can
     * catch it}
     */
    private static boolean isIgnored(String signal) throws Exception {
        String probe = "trap 'exit 7' " + signal + "; kill -s " + signal + " $$; exit 3";
        return new ProcessBuilder("sh", "-c", probe).start().waitFor() != 7;
    }

    @Test
    void the_command_has_our_input_and_output() throws Exception {
        ProcessBuilder builder = new ProcessBuilder(line(Duration.ofMinutes(5), FOR_EVER, "cat; echo oops >&2"));
        Process supervisor = builder.start();
        started.add(supervisor);

        supervisor.getOutputStream().write("hello\n".getBytes(java.nio.charset.StandardCharsets.UTF_8));
        supervisor.getOutputStream().close();

        assertThat(supervisor.inputReader().readLine()).isEqualTo("hello");
        assertThat(supervisor.errorReader().readLine()).isEqualTo("oops");
        assertThat(supervisor.waitFor()).isZero();
    }

    private Process supervise(Duration ttl, int renewals, String script) throws IOException {
        List<String> line = new ArrayList<>(Executables.ownSession().orElseThrow());
        line.addAll(line(ttl, renewals, script));
        Process process = new ProcessBuilder(line)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(file("log").toFile()))
                .start();
        started.add(process);
        return process;
    }

    private static long jvm(Process watchdog) {
        return watchdog.children()
                .filter(it -> it.info().command().orElse("").endsWith("/java"))
                .findFirst()
                .orElseThrow()
                .pid();
    }

    /** {@return the words with which the launcher would start the watchdog} */
    private List<String> line(Duration ttl, int renewals, String script) throws IOException {
        Path files = Files.createDirectory(file("run"));
        Files.writeString(files.resolve("status"), "");
        Files.writeString(files.resolve("environment"), "PATH=" + System.getenv("PATH") + "\0");
        return List.of(
                "bash",
                "-p",
                "target/holdfast/lib/watchdog.sh",
                "start",
                files.toString(),
                "target/classes",
                file("no-archive").toString(),
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                SupervisorMain.class.getName(),
                folder.toString(),
                Long.toString(ttl.toMillis()),
                Integer.toString(renewals),
                "/bin/bash",
                "-c",
                script,
                file("out").toString());
    }

    private long leader() throws IOException {
        return pidIn("leader");
    }

    private long pidIn(String name) throws IOException {
        return Long.parseLong(Files.readString(file(name)).strip());
    }

    private double deadline() throws IOException {
        return Double.parseDouble(Files.readString(file("deadline")));
    }

    private Path file(String name) {
        return folder.resolve(name);
    }
}
