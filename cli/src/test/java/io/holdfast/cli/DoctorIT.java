package io.holdfast.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.client.HoldfastClient;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.node.Node;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks the output that an on-call engineer or an installer reads. */
@Tag("faults")
@Timeout(180)
final class DoctorIT {
    @TempDir
    private static Path folder;

    private static MemberConfig member;
    private static Path file;
    private static Node node;

    @BeforeAll
    static void start() throws Exception {
        member = new MemberConfig("n1", FreePort.next(), FreePort.next());
        // More than any disk has: the node says that its disk is nearly full.
        file = Files.writeString(
                folder.resolve("n1.yaml"),
                ConfigText.of("test", "n1", folder.resolve("n1"), List.of(member)) + "disk: {reserve: 1024GiB}\n");
        node = Node.start(ConfigFile.load(file), reason -> {});
        try (HoldfastClient client = HoldfastClient.connect(member.client().toString())) {
            await().atMost(Duration.ofSeconds(60))
                    .until(() -> client.clusterStatus().nodes().get(0).health().isServing());
        }
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void a_disk_that_is_nearly_full_is_shown_and_only_check_fails() throws Exception {
        CommandLineRun plain = holdfast("cluster", "status");
        assertThat(plain.code()).isZero();
        assertThat(plain.out()).contains("\nn1: the disk is nearly full: ");
        assertThat(holdfast("cluster", "status", "--check").code()).isEqualTo(1);
        assertThat(holdfast("cluster", "status", "-o", "json").out())
                .contains("\"problems\":[\"n1: the disk is nearly full: ")
                .contains("\"serving\":true,\"troubles\":[{\"kind\":\"DISK_NEARLY_FULL\",\"message\":\"");

        CommandLineRun doctor = holdfast("doctor");
        assertThat(doctor.code()).isEqualTo(1);
        assertThat(doctor.out())
                .startsWith(
                        "cluster test: 1 check needs attention\nok       majority      the only node answers; n1 is the leader")
                .containsPattern("\nproblem  disks +n1: the disk is nearly full: ")
                .contains("> on 127.0.0.1: df -h " + folder.resolve("n1"));
        assertThat(holdfast("doctor", "-o", "json").out())
                .startsWith(
                        "{\"ok\":false,\"cluster\":\"test\",\"leader\":\"n1\",\"checks\":[{\"check\":\"majority\",");
    }

    @Test
    void a_lock_that_blocks_others_is_shown_with_a_command_that_changes_nothing() throws Exception {
        assertThat(holdfast("acquire", "stuck job", "--ttl", "10m", "--owner", "A")
                        .code())
                .isZero();
        Process waiter = CommandLineRun.start(
                "acquire",
                "stuck job",
                "--ttl",
                "1m",
                "--wait",
                "forever",
                "--endpoints",
                member.client().toString());
        try {
            await().atMost(Duration.ofSeconds(60))
                    .untilAsserted(() -> assertThat(holdfast("doctor").out())
                            .containsPattern("note     locks +stuck job is held by .*; 1 client has waited for ")
                            .contains("> holdfast get 'stuck job' --endpoints " + member.client())
                            .doesNotContain("revoke"));
        } finally {
            waiter.destroyForcibly();
        }
    }

    @Test
    void a_cluster_without_permissions_gets_a_note() throws Exception {
        assertThat(holdfast("doctor").out()).containsPattern("note     access +permissions are off");
    }

    @Test
    void a_deadlock_is_a_problem() throws Exception {
        List<Process> waiters = new java.util.ArrayList<>();
        try (HoldfastClient client = HoldfastClient.connect(member.client().toString())) {
            for (String owner : List.of("left", "right")) {
                assertThat(holdfast("acquire", "of-" + owner, "--ttl", "10m", "--owner", owner)
                                .code())
                        .isZero();
            }
            for (List<String> wish : List.of(List.of("left", "of-right"), List.of("right", "of-left"))) {
                waiters.add(CommandLineRun.start(
                        "acquire",
                        wish.get(1),
                        "--owner",
                        wish.get(0),
                        "--wait",
                        "forever",
                        "--endpoints",
                        member.client().toString()));
            }
            await().atMost(Duration.ofSeconds(60))
                    .untilAsserted(() -> assertThat(holdfast("doctor").out())
                            .containsPattern("problem  locks +deadlock: ")
                            .contains("waits for of-left", "waits for of-right", "> holdfast get of-left")
                            .doesNotContain("revoke"));
            waiters.forEach(Process::destroy);
            await().atMost(Duration.ofSeconds(60))
                    .until(() -> client.inspect().waits().edges().stream()
                            .noneMatch(it -> it.name().startsWith("of-")));
        } finally {
            waiters.forEach(Process::destroyForcibly);
        }
    }

    @Test
    void an_unreachable_cluster_is_reported_with_each_address() throws Exception {
        String nobody = FreePort.next().toString();
        CommandLineRun run = CommandLineRun.withoutServer("doctor", "--endpoints", nobody);

        assertThat(run.code()).isEqualTo(3);
        assertThat(run.out())
                .contains("The only node is down. Start " + nobody + ".")
                .contains(nobody + ": connection refused: no node listens on " + nobody);
    }

    @Test
    void snapshot_says_why_no_node_answers() throws Exception {
        CommandLineRun run = CommandLineRun.withoutServer(
                "snapshot", "--endpoints", FreePort.next().toString());

        assertThat(run.err()).contains("no node answers; connection refused");
    }

    @Test
    void snapshot_waits_for_a_silent_node_until_its_timeout() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            long start = System.nanoTime();
            CommandLineRun run = CommandLineRun.withoutServer(
                    "snapshot", "--timeout", "6s", "--endpoints", "127.0.0.1:" + silent.getLocalPort());

            assertThat(run.code()).isEqualTo(3);
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(Duration.ofSeconds(6));
        }
    }

    @Test
    void a_machine_is_checked_before_the_first_start() throws Exception {
        MemberConfig first = new MemberConfig("n1", FreePort.next(), FreePort.next());
        MemberConfig other = new MemberConfig("n2", FreePort.next(), FreePort.next());
        Path fresh = Files.writeString(
                folder.resolve("fresh.yaml"),
                ConfigText.of("fresh", "n1", folder.resolve("fresh"), List.of(first, other)));

        CommandLineRun run = CommandLineRun.of("doctor", "--config", fresh.toString());
        assertThat(run.out())
                .contains("\nok       jdk ")
                .contains("\nok       folder        " + folder.resolve("fresh") + " can be used")
                .contains("\nok       ports         free")
                .contains("to reach the disk")
                .contains("\nok       rocksdb       its native code can run")
                .contains("0 of 1 other nodes run; a new cluster starts when all of them do");
        assertThat(folder.resolve("fresh")).as("nothing is created").doesNotExist();

        assertThat(CommandLineRun.of("doctor", "--config", file.toString()).out())
                .contains("is in use: the node is running");
        Files.writeString(fresh, "snapshot: {interval: 10}\n", StandardOpenOption.APPEND);
        assertThat(CommandLineRun.of("doctor", "--config", fresh.toString())).satisfies(it -> {
            assertThat(it.code()).isEqualTo(2);
            assertThat(it.out()).contains("The unit is missing: write 10s");
        });
    }

    @Test
    void a_configuration_is_checked_without_a_start() throws Exception {
        assertThat(CommandLineRun.asProcess("server", "--config", file.toString(), "--check"))
                .isEqualTo(new CommandLineRun(0, file + " is valid: node n1 of cluster test, with 1 member\n", ""));
        Path wrong = Files.writeString(folder.resolve("wrong.yaml"), "cluster: test\n");
        assertThat(CommandLineRun.asProcess("server", "--config", wrong.toString(), "--check"))
                .satisfies(it -> {
                    assertThat(it.code()).isEqualTo(2);
                    assertThat(it.err()).startsWith("holdfast: " + wrong + ": ").contains("members is missing");
                });
    }

    private static CommandLineRun holdfast(String... arguments) throws IOException, InterruptedException {
        List<String> line = new java.util.ArrayList<>(List.of(arguments));
        line.addAll(List.of("--endpoints", member.client().toString()));
        return CommandLineRun.of(line.toArray(String[]::new));
    }
}
