package io.holdfast.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.cli.CommandLineRun;
import io.holdfast.core.model.FeatureLevel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens all that a secure cluster of the last release has left on its three hosts and with its operator. The data
 * contains the addresses of the nodes, so they use loopback addresses that nothing else uses.
 */
class ReleasedHostsIT {
    private static final String ARCHIVE = "src/test/resources/released/83765af6-hosts.tar.gz";
    private static final String ENDPOINTS = "127.254.113.1:7401,127.254.113.2:7401,127.254.113.3:7401";
    private static final String OPERATOR = "operator/ops-token";

    @TempDir
    Path folder;

    private TestHosts hosts;

    @BeforeEach
    void unpack() throws Exception {
        Process tar = new ProcessBuilder("tar", "-xzf", ARCHIVE, "-C", folder.toString()).start();
        assertThat(tar.waitFor()).isZero();
        hosts = new TestHosts(folder, "127.254.113.", 7401);
    }

    @AfterEach
    void stopNodes() {
        hosts.close();
    }

    @Test
    void the_cluster_keeps_its_locks_jobs_and_access_and_lives_through_a_year() throws Exception {
        succeeds(CommandLineRun.of("init", "--dir", path("operator")));
        succeeds(CommandLineRun.of(
                "setup", path("operator/127.254.113.1.holdfast"), "--dir", path("host-1"), "--no-start"));
        for (int host = 1; host <= 3; host++) {
            hosts.start(host);
        }
        await().atMost(Duration.ofMinutes(1))
                .pollInSameThread()
                .untilAsserted(() -> assertThat(
                                as(OPERATOR, "cluster", "status", "-o", "json").out())
                        .contains("\"featureLevel\":" + FeatureLevel.NEWEST));

        assertThat(succeeds(as("shop/token", "check", "orders/snapshot", "655360")))
                .contains("CURRENT");
        assertThat(succeeds(as("shop/token", "check", "orders/log", "3801088"))).contains("CURRENT");
        assertThat(as(OPERATOR, "jobs", "log-job").out()).contains("exit code 1");
        assertThat(as(OPERATOR, "jobs", "snapshot-job").out()).contains("success");
        for (String token : List.of("withdrawn-token", "former/token")) {
            assertThat(as(token, "get", "orders/log").code()).as(token).isEqualTo(5);
        }
        TestHosts.eventually(
                () -> assertThat(as(OPERATOR, "auth", "whoami").out()).startsWith("admin-"));

        Year.liveThrough(hosts);
    }

    @Test
    void the_automatic_backup_is_restored() throws IOException {
        Path home = folder.resolve("host-1");
        Files.move(home.resolve("data"), folder.resolve("lost"));
        try (Stream<Path> backups = Files.list(home.resolve("data.backups"))) {
            succeeds(CommandLineRun.of(
                    "restore",
                    backups.findFirst().orElseThrow().toString(),
                    "--config",
                    home.resolve("node.yaml").toString(),
                    "--force-new-epoch",
                    "--trust-backup-access"));
        }
        assertThat(home.resolve("data/raft")).isNotEmptyDirectory();
    }

    private CommandLineRun as(String tokenFile, String... words) {
        List<String> all = new ArrayList<>(List.of(words));
        all.addAll(List.of("--endpoints", ENDPOINTS, "--timeout", "60s"));
        all.addAll(List.of("--tls-ca", path("operator/tls/ca.pem"), "--access-token-file", path(tokenFile)));
        return CommandLineRun.of(all.toArray(String[]::new));
    }

    private static String succeeds(CommandLineRun run) {
        assertThat(run.code()).as("%s", run).isZero();
        return run.out();
    }

    private String path(String name) {
        return folder.resolve(name).toString();
    }
}
