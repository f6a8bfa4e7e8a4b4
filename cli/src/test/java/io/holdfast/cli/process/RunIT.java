package io.holdfast.cli.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.cli.FreePort;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.Owner;
import io.holdfast.client.ReleaseResult;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.node.Node;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** {@code holdfast run} by its launcher, at a node in this JVM: what the command inherits, and what ends it. */
@Isolated("measures when a command ends")
@Timeout(120)
final class RunIT {
    private static final String LAUNCHER =
            Path.of("..", "holdfast").toAbsolutePath().normalize().toString();

    /**
     * Prints what a process inherits. The shell reads its signal masks itself, because it changes them while it starts
     * a process.
     */
    private static final String INHERITED = """
            while read -r name mask; do case $name in SigIgn: | SigBlk:) echo "$name $mask" ;; esac; done </proc/$$/status
            ulimit -Sa; umask; pwd
            ls /proc/$$/fd; tr '\\0' '\\n' </proc/$$/environ | grep -av ^HOLDFAST_ | cat -v
            """;

    private static final String STOPPED_SLEEP = "had left running: \\d+ \\((sleep|sh|bash)\\)";

    @TempDir
    private static Path nodeFolder;

    private static String endpoint = "";
    private static Node node;

    @TempDir
    private Path folder;

    private final List<Process> started = new ArrayList<>();

    @BeforeAll
    static void startNode() throws Exception {
        MemberConfig member = new MemberConfig("n1", FreePort.next(), FreePort.next());
        Path file = Files.writeString(
                nodeFolder.resolve("n1.yaml"), ConfigText.of("test", "n1", nodeFolder.resolve("n1"), List.of(member)));
        node = Node.start(ConfigFile.load(file), reason -> {});
        endpoint = member.client().toString();
        // Revocations need more than the first feature level.
        try (HoldfastClient client = HoldfastClient.connect(endpoint)) {
            await().atMost(Duration.ofSeconds(60))
                    .until(() -> client.admin().nodes().nodes().getFirst().featureLevel() > 1);
        }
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
    void the_command_inherits_all_that_run_was_started_with() throws Exception {
        String before =
                "trap '' INT PIPE USR2; ulimit -Sn 300; ulimit -Sc 0; umask 027; exec 7</etc/passwd 63</dev/zero; "
                        + "f() { echo; }; export -f f; export go=north version='a  b' latin=$'\\xfc' LC_ALL=; exec ";
        String command = "env -u _ 'spring.profile=blue' ";

        String without = output(shell(before + command + "sh -c \"$0\"", INHERITED));
        String with = output(shell(before + command + LAUNCHER + " run inherits sh -c \"$0\"", INHERITED));

        assertThat(with).isEqualTo(without).contains("spring.profile=blue", "BASH_FUNC_f%%");
    }

    @Test
    void no_variable_becomes_an_argument() throws Exception {
        Process run = shell("folder='s3cr3t  $x \\ \"' HOLDFAST_ACCESS_TOKEN=s3cr3t-0123456789"
                + " strace -f --seccomp-bpf -qq -s 100000 -e trace=execve -e signal=none -o " + folder + "/trace "
                + LAUNCHER + " run secret printenv folder HOLDFAST_NAME");

        assertThat(output(run)).isEqualTo("s3cr3t  $x \\ \"\nsecret\n");
        assertThat(Files.readString(folder.resolve("trace")))
                .contains("/printenv\"")
                .doesNotContain("s3cr3t", "HOLDFAST_OWNER=");
    }

    @Test
    void a_script_without_an_interpreter_line_gets_words_of_any_encoding() throws Exception {
        Process run = shell("cd " + folder + "; echo 'printf %s \"$1\" | od -An -tx1' >job; chmod +x job; " + LAUNCHER
                + " run bytes ./job $'a\\xff'");

        assertThat(output(run)).isEqualTo(" 61 ff\n");
    }

    @Test
    void a_program_that_the_system_refuses_to_start_is_named() throws Exception {
        Process run = shell(
                "cd " + folder + "; echo '#!/none' >job; chmod +x job; exec " + LAUNCHER + " run refused ./job 2>&1");

        assertThat(output(run)).contains("cannot start ./job");
        assertThat(run.waitFor()).isEqualTo(127);
    }

    @Test
    @Tag("extended") // CI runs the test above
    void a_command_gets_the_thousands_of_variables_of_a_large_kubernetes_namespace() throws Exception {
        Process run =
                shell("env $(seq -f SERVICE_%g_PORT=80 6000) " + LAUNCHER + " run many printenv SERVICE_6000_PORT");

        assertThat(output(run)).isEqualTo("80\n");
    }

    @Test
    void processes_that_outlive_the_command_finish_under_the_lock_and_nothing_is_printed() throws Exception {
        Process run = shell("exec " + LAUNCHER + " run lingers bash -c '(while kill -0 $$; do sleep 0.1; done;"
                + " echo alone; read -r line; echo $line) <&0 2>/dev/null & exit 3' 2>&1");
        assertThat(run.inputReader().readLine()).isEqualTo("alone");
        try (HoldfastClient client = HoldfastClient.connect(endpoint)) {
            assertThat(client.get("lingers", false)).isPresent();
        }

        run.outputWriter().append("last line\n").flush();

        assertThat(run.inputReader().lines()).containsExactly("last line");
        assertThat(run.waitFor()).isEqualTo(3);
    }

    @Test
    void a_signal_or_the_time_limit_ends_the_wait_for_processes_that_outlive_the_command() throws Exception {
        String job =
                " --linger 1h bash -c '(trap \"\" TERM; while kill -0 $$; do sleep 0.1; done 2>&-; sleep 0.5; echo alone;"
                        + " exec sleep 1000) &' 2>&1";
        Process signalled = shell("exec " + LAUNCHER + " run cut-1" + job);
        Process limited = shell("exec " + LAUNCHER + " run cut-2 --max-time 2s" + job);
        assertThat(signalled.inputReader().readLine()).isEqualTo("alone");

        Proc.signal("TERM", signalled.pid());

        for (Process run : List.of(signalled, limited)) {
            String end = run.equals(signalled) ? "" : "; --max-time is over";
            assertThat(run.inputReader().lines())
                    .anyMatch(it -> it.matches(".*had left running: \\d+ \\(\\w+\\)" + end));
            assertThat(run.waitFor()).isEqualTo(run.equals(signalled) ? 143 : 124);
        }
    }

    @Test
    @Tag("extended") // takes some seconds
    void after_a_signal_that_the_command_handles_run_says_why_it_still_waits() throws Exception {
        Process run = shell("exec " + LAUNCHER + " run handled bash -c 'trap \"exit 0\" TERM;"
                + " (trap \"\" TERM; echo ready; exec sleep 1000) & wait' 2>&1");
        assertThat(run.inputReader().readLine()).isEqualTo("ready");

        Proc.signal("TERM", run.pid());

        assertThat(run.inputReader().readLine()).contains("waiting at most 30.0s", "repeat the signal");
        Proc.signal("TERM", run.pid());
        assertThat(run.inputReader().readLine()).containsPattern(STOPPED_SLEEP);
        assertThat(run.waitFor()).isEqualTo(143);
    }

    @Test
    void the_exit_code_is_not_lost_if_signals_arrive_together_with_it() throws Exception {
        Process run = shell("exec " + LAUNCHER + " run together bash -c 'trap \"\" USR1; read -r run;"
                + " for i in {1..50}; do kill -USR1 $run; done; exit 7'");

        run.outputWriter().append(run.pid() + "\n").flush();

        assertThat(run.waitFor()).isEqualTo(7);
    }

    @Test
    void a_closed_input_stays_closed_and_options_reach_the_command() throws Exception {
        assertThat(output(shell(LAUNCHER + " run closed test -e /dev/fd/0 <&-; echo $?")))
                .isEqualTo("1\n");
    }

    @Test
    void sigquit_reaches_the_command_and_nothing_else_writes_to_its_output() throws Exception {
        Process run = shell("exec " + LAUNCHER + " run quit bash -c 'trap \"echo quit; exit 9\" QUIT; echo ready; "
                + "while :; do sleep 0.05; done'");
        assertThat(run.inputReader().readLine()).isEqualTo("ready");

        Proc.signal("QUIT", run.pid());

        assertThat(run.inputReader().readLine()).isEqualTo("quit");
        assertThat(run.inputReader().readLine()).isNull();
        assertThat(run.waitFor()).isEqualTo(9);
    }

    @Test
    void a_revoked_command_is_told_why_and_can_clean_up_for_longer_than_its_ttl() throws Exception {
        Process run =
                shell("exec " + LAUNCHER + " run revoked --ttl 4s bash -c 'trap \"sleep 5; echo cleaned; exit\" TERM; "
                        + "echo $HOLDFAST_TOKEN; while :; do sleep 0.05; done' 2>&1");
        String token = run.inputReader().readLine();

        String said = output(
                shell(LAUNCHER + " revoke revoked --if-token " + token + " --reason repair --by ops --yes 2>&1"));

        assertThat(said).contains("has 30.0s to stop");
        assertThat(run.inputReader().lines().toList())
                .anyMatch(it -> it.contains("revoked by ops: repair; stopping the command"))
                .contains("cleaned");
        assertThat(run.waitFor()).isEqualTo(4);
    }

    @Test
    void a_revoked_command_that_ignores_sigterm_has_ended_when_the_next_client_gets_the_lock() throws Exception {
        Process run = shell("exec " + LAUNCHER
                + " run stubborn --ttl 9s sh -c 'trap \"\" TERM; echo $HOLDFAST_TOKEN; echo $$; exec sleep 1000'");
        long token = Long.parseLong(run.inputReader().readLine());
        long command = Long.parseLong(run.inputReader().readLine());

        try (HoldfastClient client = HoldfastClient.connect(endpoint)) {
            client.holds().revoke("stubborn", token, Duration.ofSeconds(5), "repair", "");
            try (HeldLock next = client.tryLock("stubborn", Duration.ofSeconds(60))) {
                assertThat(next).isNotNull();
                assertThat(Proc.isAlive(command)).isFalse();
            }
        }
        assertThat(run.waitFor()).isEqualTo(4);
    }

    @Test
    void a_revoked_leader_without_a_command_ends_at_the_notice() throws Exception {
        Process elect = shell("exec " + LAUNCHER + " elect elected --value v --ttl 4s 2>&1");
        assertThat(elect.inputReader().readLine()).contains("elected");

        try (HoldfastClient client = HoldfastClient.connect(endpoint)) {
            long token = client.get("elected", false)
                    .orElseThrow()
                    .holders()
                    .getFirst()
                    .token();
            client.holds().revoke("elected", token, Duration.ofHours(1), "repair", "ops");
        }

        assertThat(elect.inputReader().lines().toList())
                .anyMatch(it -> it.contains("leadership is lost: revoked by ops: repair"));
        assertThat(elect.waitFor()).isEqualTo(4);
    }

    @Test
    void a_killed_run_takes_its_command_with_it_and_releases_the_lock() throws Exception {
        Process run = shell("exec " + LAUNCHER + " run killed --ttl 1m sh -c 'echo $$; exec sleep 1000'");
        long command = Long.parseLong(run.inputReader().readLine());

        Proc.signal("KILL", run.pid());

        await().atMost(Duration.ofSeconds(20)).until(() -> !Proc.isAlive(command));
        assertThat(shell(LAUNCHER + " run killed --wait 20s true").waitFor()).isZero();
    }

    @Test
    void if_java_is_killed_the_command_is_ended_and_the_exit_code_says_that_the_lease_is_lost() throws Exception {
        Process run = shell("exec " + LAUNCHER + " run java --ttl 10s sh -c 'echo $$; exec sleep 1000'");
        long command = Long.parseLong(run.inputReader().readLine());

        run.descendants()
                .filter(it -> it.info().command().orElse("").endsWith("/java"))
                .forEach(ProcessHandle::destroyForcibly);

        assertThat(run.waitFor()).isEqualTo(ExitCode.LOST.code());
        assertThat(Proc.isAlive(command)).isFalse();
    }

    @Test
    void at_a_terminal_the_command_is_in_the_foreground_and_its_orphans_end_with_it() throws Exception {
        assumeTrue(Files.isExecutable(Path.of("/usr/bin/script")), "no program that makes a terminal");
        Path orphan = folder.resolve("orphan");
        String command = "(sleep 1000 & echo $! >" + orphan + "); read -r answer </dev/tty; "
                + "read -r stat </proc/$$/stat; set -- ${stat##*)}; test $3 = $6 && echo foreground $answer";
        Files.writeString(folder.resolve("run.sh"), LAUNCHER + " run terminal --linger 0 sh -c '" + command + "'");

        Process terminal = shell("script -qec 'bash " + folder.resolve("run.sh") + "' /dev/null");
        await().atMost(Duration.ofSeconds(30)).until(() -> Files.exists(orphan) && Files.size(orphan) > 0);
        terminal.outputWriter().append("secret\n").flush();

        assertThat(output(terminal)).contains("foreground secret");
        assertThat(Proc.isAlive(Long.parseLong(Files.readString(orphan).strip())))
                .isFalse();
    }

    @Test
    void at_a_terminal_a_worker_that_has_lost_its_environment_ends_with_the_command() throws Exception {
        assumeTrue(Files.isExecutable(Path.of("/usr/bin/script")), "no program that makes a terminal");
        Path worker = folder.resolve("worker");
        // A program that sets its process title has the same effect as `env -i`.
        Path script = Files.writeString(
                folder.resolve("run.sh"),
                LAUNCHER + " run title --linger 0 sh -c 'env -i sleep 100 & echo $! >" + worker + "; sleep 1'");

        assertThat(output(shell("script -qec 'bash " + script + "' /dev/null"))).containsPattern(STOPPED_SLEEP);
        assertThat(Proc.isAlive(Long.parseLong(Files.readString(worker).strip())))
                .isFalse();
    }

    @Test
    void ctrl_c_ends_the_command_and_what_it_leaves_behind_without_a_wait() throws Exception {
        assumeTrue(Files.isExecutable(Path.of("/usr/bin/script")), "no program that makes a terminal");
        Path orphan = folder.resolve("orphan");
        Path script = Files.writeString(
                folder.resolve("run.sh"),
                "exec " + LAUNCHER + " run ctrl-c --linger 1h sh -c '(sleep 1000 & echo $! >" + orphan
                        + "); exec sleep 1000'");
        // A build that runs in the background ignores SIGINT.
        Process terminal = shell("exec env --default-signal=INT script -qec 'exec bash " + script + "' /dev/null");
        await().atMost(Duration.ofSeconds(30)).until(() -> Files.exists(orphan) && Files.size(orphan) > 0);

        terminal.outputWriter().append((char) 3).flush();

        assertThat(output(terminal)).containsPattern(STOPPED_SLEEP).doesNotContain("lock lost");
        assertThat(terminal.waitFor()).isEqualTo(130);
    }

    @Test
    void ctrl_z_stops_the_command_but_not_the_renewals() throws Exception {
        assumeTrue(Files.isExecutable(Path.of("/usr/bin/script")), "no program that makes a terminal");
        Path pid = folder.resolve("pid");
        Path script = Files.writeString(
                folder.resolve("run.sh"),
                "set -m; " + LAUNCHER + " run ctrl-z --ttl 2s sh -c 'echo $$ >" + pid + "; read -r code; exit $code'\n"
                        + "echo stopped with $?; read -r line; fg; echo ended with $?");
        Process terminal = shell("exec env --default-signal script -qec 'exec bash " + script + "' /dev/null");
        await().atMost(Duration.ofSeconds(30)).until(() -> Files.exists(pid) && Files.size(pid) > 0);
        long command = Long.parseLong(Files.readString(pid).strip());
        long jvm = Long.parseLong(Proc.stat(command).orElseThrow()[1]);
        await().until(() -> Proc.session(jvm).contains(jvm));

        terminal.outputWriter().append((char) 26).flush();

        try (HoldfastClient client = HoldfastClient.connect(endpoint)) {
            await().atMost(Duration.ofSeconds(30))
                    .until(() -> client.get("ctrl-z", false)
                                    .orElseThrow()
                                    .holders()
                                    .getFirst()
                                    .held()
                                    .toSeconds()
                            >= 3);
        }
        assertThat(Proc.isStopped(command)).isTrue();
        terminal.outputWriter().append("\n7\n").flush();
        assertThat(output(terminal))
                .contains("stopped with 148", "ended with 7")
                .doesNotContain("holdfast:");
    }

    @Test
    void a_jvm_that_cannot_start_is_not_reported_as_a_busy_lock_by_any_command() throws Exception {
        for (String cause : List.of("export HOLDFAST_COMMAND_OPTS=-Xmx1k; ", "ulimit -v 500000; ")) {
            for (String command : List.of(" run jvm true", " acquire jvm")) {
                Process failed = shell(cause + LAUNCHER + command);

                assertThat(output(failed)).isEmpty();
                assertThat(failed.errorReader().readLine()).contains("Java cannot start");
                assertThat(failed.waitFor()).isEqualTo(ExitCode.INTERNAL.code());
            }
        }
    }

    @Test
    void a_busy_lock_can_be_distinguished_from_a_failed_command() throws Exception {
        Process holder = shell("exec " + LAUNCHER + " run taken sh -c 'echo; exec sleep 1000'");
        assertThat(holder.inputReader().readLine()).isEmpty();

        Process refused = shell(LAUNCHER + " run taken -E 75 true");
        assertThat(new String(refused.getErrorStream().readAllBytes(), UTF_8))
                .startsWith("holdfast: not obtained: taken ")
                .containsOnlyOnce("taken");
        assertThat(refused.waitFor()).isEqualTo(75);
        for (String option : List.of("-E 0", "-q -E 0")) {
            Process quiet = shell(LAUNCHER + " run taken " + option + " true 2>&1");
            assertThat(output(quiet)).isEmpty();
            assertThat(quiet.waitFor()).isZero();
        }
    }

    @Test
    void the_command_starts_in_a_deleted_folder() throws Exception {
        String gone = folder.resolve("gone").toString();
        assertThat(output(shell("mkdir " + gone + "; cd " + gone + "; rmdir " + gone + "; " + LAUNCHER
                        + " run deleted readlink /proc/self/cwd")))
                .endsWith("/gone (deleted)\n");
    }

    @Test
    void the_java_options_of_a_job_reach_the_job_and_change_no_command() throws Exception {
        Process run =
                shell("export JAVA_TOOL_OPTIONS=-XX:+UseG1GC JDK_JAVA_OPTIONS=-Xmx1k _JAVA_OPTIONS=-no; exec 2>&1; "
                        + LAUNCHER + " run options sh -c 'env | grep JAVA.*_OPTIONS= | LC_ALL=C sort' && " + LAUNCHER
                        + " acquire options >/dev/null");

        assertThat(output(run))
                .isEqualTo("JAVA_TOOL_OPTIONS=-XX:+UseG1GC\nJDK_JAVA_OPTIONS=-Xmx1k\n_JAVA_OPTIONS=-no\n");
        assertThat(run.waitFor()).isZero();
    }

    @Test
    void a_locale_that_is_not_installed_reaches_the_job_and_causes_no_output() throws Exception {
        Process run = shell("exec env LC_ALL=xx_XX.UTF-8 " + LAUNCHER + " run locale printenv LC_ALL 2>&1");

        assertThat(output(run)).isEqualTo("xx_XX.UTF-8\n");
        assertThat(run.waitFor()).isZero();
    }

    @Test
    void a_command_whose_lock_was_taken_before_the_next_renewal_is_no_success() throws Exception {
        Process run = shell("exec " + LAUNCHER + " run freed --ttl 1h sh -c 'echo $HOLDFAST_OWNER; read -r line' 2>&1");
        Owner owner = new Owner.OneShot(run.inputReader().readLine());
        try (HoldfastClient client = HoldfastClient.connect(endpoint)) {
            assertThat(client.release("freed", owner, OptionalLong.empty())).isInstanceOf(ReleaseResult.Released.class);
        }

        run.outputWriter().append("\n").flush();

        assertThat(run.inputReader().readLine()).contains("lock lost");
        assertThat(run.waitFor()).isEqualTo(ExitCode.LOST.code());
    }

    private Process shell(String script, String... arguments) throws IOException {
        List<String> words = new ArrayList<>(List.of("bash", "-c", script));
        words.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(words);
        builder.environment().put("HOLDFAST_ENDPOINTS", endpoint);
        builder.environment().put("HOLDFAST_JAVA_HOME", System.getProperty("java.home"));
        Process process = builder.start();
        started.add(process);
        return process;
    }

    private static String output(Process process) throws IOException {
        return new String(process.getInputStream().readAllBytes(), UTF_8);
    }
}
