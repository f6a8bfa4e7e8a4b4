package io.holdfast.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.cli.cluster.CertificateFiles;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.testing.RealHoldfast;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When a command gets an AOT cache, and when it creates one. */
class CommandCacheIT {
    private static final Path CHECKOUT = Path.of("..").toAbsolutePath().normalize();
    private static final String USES_CACHE = "-XX:AOTCache=";

    /** A package with the real launcher, and a Java that prints its arguments, counts trainings and can fail them. */
    private static final String FAKE_PACKAGE = """
            mkdir -p app/lib app/runtime/bin home && : >trainings && echo 0::/ >own-cgroup
            sed "s#/sys/fs/cgroup#$PWD/cgroup#; s#/proc/self/cgroup#$PWD/own-cgroup#; s#/proc/meminfo#$PWD/meminfo#" \
              "$CHECKOUT/holdfast" >app/holdfast
            echo app.jar >app/lib/client-jars && echo 1 >app/lib/build-id && echo classes >app/lib/app.jar
            echo 'JAVA_VERSION="25.0.3"' >app/runtime/release
            cat >app/runtime/bin/java <<END
            #!/bin/sh
            case \\$* in *CommandCache*) ;; *) exec echo "\\$@" ;; esac
            echo "\\$6 \\$HOLDFAST_ENDPOINTS" >>"$PWD/trainings"
            [ ! -e "$PWD/fails" ] || exit 1
            cd .. && rm -r attempt-* && echo main >main.aot && echo small >small.aot && : >complete && touch complete
            END
            chmod +x app/holdfast app/runtime/bin/java
            """;

    /** The launcher treats a folder that everyone can add to like one that this user cannot write to. */
    private static final String NOT_OWN_PACKAGE = FAKE_PACKAGE + "chmod +t app\n";

    private static final String REAL_PACKAGE = """
            mkdir -p app && cp "$CHECKOUT/holdfast" app && cp -Rp "$CHECKOUT/cli/target/holdfast/lib" app
            """;
    private static final String WITH_CACHE = """
            read -r build _ <app/lib/build-id && cp -Rp "$CHECKOUT"/cli/target/holdfast/command-*-"$build" app
            """;

    @TempDir
    Path folder;

    @Test
    void the_cache_of_the_build_has_the_classes_of_commands_also_in_another_folder() throws Exception {
        run(REAL_PACKAGE + WITH_CACHE);
        try (RealHoldfast node = RealHoldfast.start()) {
            String classes = run("HOLDFAST_COMMAND_OPTS=-Xlog:class+load app/holdfast list --timeout 1m --endpoints "
                    + node.endpoint());

            for (String name : List.of("cli.inspect.ListCommand", "cli.process.Spawn", "client.ClientTls")) {
                assertThat(classes.contains("io.holdfast." + name + " source: shared"))
                        .as(name)
                        .isTrue();
            }
        }
    }

    /** {@code TransportStart} hides these authorities for a moment. */
    @Test
    void a_command_can_trust_the_authorities_of_the_machine() throws Exception {
        run(REAL_PACKAGE + WITH_CACHE);
        CertificateFiles.make(folder, List.of("node"), Map.of("node", List.of(TrainingNodes.HOST)));
        KeyStore authorities = KeyStore.getInstance("JKS");
        authorities.load(null, null);
        try (InputStream pem = Files.newInputStream(folder.resolve("ca.pem"));
                OutputStream store = Files.newOutputStream(folder.resolve("authorities"))) {
            authorities.setCertificateEntry(
                    "ca", CertificateFactory.getInstance("X.509").generateCertificate(pem));
            authorities.store(store, new char[0]);
        }
        MemberConfig node = TrainingNodes.member("n1");
        String configuration = ConfigText.of("test", node.id(), Path.of("data"), List.of(node))
                + "tls: {certificate: node.pem, key: node.key, ca: ca.pem}\n";

        Path file = Files.writeString(folder.resolve("node.yaml"), configuration);
        Process server = CommandLineRun.start("server", "--config", file.toString());
        try {
            assertThat(run("HOLDFAST_COMMAND_OPTS=-Djavax.net.ssl.trustStore=authorities app/holdfast list"
                            + " --tls-ca system --timeout 1m --endpoints " + node.client()))
                    .contains("no lock is held");
        } finally {
            server.destroyForcibly().waitFor();
        }
    }

    /** With the old time, the launcher does not notice the damage. */
    @ParameterizedTest
    @ValueSource(strings = {"head -c 5000000 whole", "head -c 100 whole", "tail -c 5000000 whole"})
    void a_broken_cache_changes_no_output(String damage) throws Exception {
        run(REAL_PACKAGE + WITH_CACHE + "cd app/command-* && mv small.aot whole && " + damage
                + " >small.aot && touch -r whole small.aot");

        assertThat(run("app/holdfast --version")).matches("holdfast \\S+ commit \\S+ \\(Java \\S+\\)\n");
    }

    @Test
    void a_training_in_the_background_has_its_own_session_and_no_descriptor_of_the_caller() throws Exception {
        assumeTrue(Files.exists(Path.of("/proc/self/fd")), "needs Linux");
        run(REAL_PACKAGE + "sed -i \"s#/sys/fs/cgroup#$PWD/none#; s#/proc/meminfo#$PWD/none#\" app/holdfast");

        run("bash -c 'exec app/holdfast --version 7>mine 77>mine'");

        long pid = await().atMost(Duration.ofMinutes(1))
                .until(this::trainings, it -> it.size() == 1)
                .getFirst()
                .pid();
        try {
            assertThat(run("ls -l /proc/" + pid + "/fd 2>&1 || true"))
                    .contains("/log")
                    .doesNotContain("mine");
            assertThat(run("cut -d ' ' -f 6 /proc/" + pid + "/stat")).isEqualTo(pid + "\n");
        } finally {
            run("kill -s KILL -- -" + pid + " || kill -s KILL " + pid);
            await().atMost(Duration.ofMinutes(1)).until(() -> trainings().isEmpty());
        }
    }

    @Test
    void the_first_call_trains_without_the_variables_of_the_user() throws Exception {
        run(FAKE_PACKAGE + "HOLDFAST_ENDPOINTS=production:7401 app/holdfast list");

        assertThat(run("app/holdfast list")).contains(USES_CACHE + folder + "/app/command-25.0.3-1/main.aot");
        assertThat(run("app/holdfast --help")).contains("/small.aot");
        assertThat(folder.resolve("trainings")).hasContent("background ");
    }

    @Test
    void many_calls_at_once_start_one_training_and_do_not_repeat_a_failed_one() throws Exception {
        String output = run(FAKE_PACKAGE + ": >fails; for i in 1 2 3 4 5 6 7 8; do app/holdfast list & done; wait");

        assertThat(output).doesNotContain(USES_CACHE).hasLineCount(8);
        // A new hour allows another one.
        assertThat(Files.readAllLines(folder.resolve("trainings"))).hasSizeBetween(1, 2);
    }

    @Test
    void a_job_and_a_host_with_little_memory_or_processor_time_start_no_training() throws Exception {
        run(FAKE_PACKAGE + "HOLDFAST_OWNER=me HOLDFAST_TOKEN=7 app/holdfast list");
        run("mkdir cgroup && echo 1073741824 >cgroup/memory.max && app/holdfast list");
        run("echo 0::/slice/job >own-cgroup && app/holdfast list"); // the limit is that of a group above
        run("rm cgroup/memory.max && echo 10000 100000 >cgroup/cpu.max && app/holdfast list");
        run("rm cgroup/cpu.max && echo MemAvailable: 200000 kB >meminfo && app/holdfast list");

        assertThat(folder.resolve("trainings")).isEmptyFile();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "echo 2 >app/lib/build-id",
                "touch -t 209901010000 app/lib/app.jar",
                "touch -t 209901010000 app/command-*/main.aot",
                "rm app/command-*/complete",
                "export HOLDFAST_COMMAND_OPTS=-Xshare:off"
            })
    void a_cache_that_may_not_fit_is_not_used(String change) throws Exception {
        assertThat(run(FAKE_PACKAGE + "app/holdfast list")).contains(USES_CACHE);

        assertThat(run(": >fails; " + change + "; app/holdfast list")).doesNotContain(USES_CACHE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"o+w home", "g+w home/.cache", "o+w home/.cache/*/*", "g+w home/.cache/*/*/main.aot"})
    void the_cache_of_a_user_is_used_only_while_nobody_else_can_change_it(String change) throws Exception {
        assertThat(run(NOT_OWN_PACKAGE + "app/holdfast list"))
                .contains(USES_CACHE + folder.toRealPath() + "/home/.cache/holdfast/command-");

        assertThat(run("chmod " + change + " && app/holdfast list")).doesNotContain(USES_CACHE);
    }

    @Test
    void nothing_is_read_or_created_in_the_home_of_another_user() throws Exception {
        assumeTrue("root".equals(System.getProperty("user.name")), "needs root");
        assertThat(run(NOT_OWN_PACKAGE + "app/holdfast list")).contains(USES_CACHE);

        assertThat(run("chown nobody home && app/holdfast list")).doesNotContain(USES_CACHE);
        run("rm -r home/.cache && app/holdfast list");

        assertThat(folder.resolve("home")).isEmptyDirectory();
    }

    private List<ProcessHandle> trainings() {
        return ProcessHandle.allProcesses()
                .filter(it -> it.info()
                        .commandLine()
                        .filter(line -> line.contains("CommandCache now " + folder)
                                && it.info().command().orElse("").endsWith("/java"))
                        .isPresent())
                .toList();
    }

    private String run(String script) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder("sh", "-ec", "umask 022\n" + script)
                .directory(folder.toFile())
                .redirectErrorStream(true);
        builder.environment().keySet().retainAll(List.of("PATH"));
        builder.environment().put("CHECKOUT", CHECKOUT.toString());
        builder.environment().put("HOME", folder + "/home");
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }
}
