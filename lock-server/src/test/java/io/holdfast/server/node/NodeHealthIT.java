package io.holdfast.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.core.model.FeatureLevel;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ServerConfig;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests the health status that a load balancer gets from a node. */
class NodeHealthIT {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Pattern METRIC = Pattern.compile("\\b(?:holdfast|disk|jvm|process)_[a-z_]+");

    @TempDir
    Path root;

    @Test
    void a_node_with_less_disk_than_its_reserve_serves_and_says_so() throws Exception {
        String port = TestNode.freeAddress();
        Path file = TestNode.file(root, "n1", root.resolve("data"));
        Files.writeString(
                file, "bind:\n  metrics: " + port + "\ndisk:\n  reserve: 1024GiB\n", StandardOpenOption.APPEND);

        try (Node node = Node.start(ConfigFile.load(file), reason -> {});
                HttpClient http = HttpClient.newHttpClient()) {
            assertThat(node).isNotNull();
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(get(http, "http://" + port + "/health"))
                            .contains("\"serving\":true")
                            .contains("\"trouble\":\"the disk is nearly full: "));
            assertThat(get(http, "http://" + port + "/metrics"))
                    .contains(
                            "holdfast_disk_bad 1.0",
                            "holdfast_leading ",
                            "holdfast_leader_known ",
                            "holdfast_raft_term ",
                            "holdfast_members 1.0",
                            "holdfast_commit_seconds_count ",
                            "disk_free_bytes{");
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void a_node_says_when_its_audit_log_cannot_be_written_and_records_the_loss_afterwards() throws Exception {
        Path audit = Files.createSymbolicLink(root.resolve("audit.log.0"), Path.of("/dev/full"));
        try (Started started = start("audit: {file: audit.log}\n")) {
            assertThat(started.post("/v1/snapshot", "{}")).contains("index");

            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(started.get("/readyz"))
                            .contains("\"serving\":true", "AUDIT_FAILED", "audit.file: cannot write"));
            assertThat(started.metric("holdfast_audit_lines_lost_total")).isEqualTo(1);

            Files.delete(audit);

            await().atMost(PATIENCE).until(() -> !started.get("/readyz").contains("AUDIT_FAILED"));
            assertThat(Files.readAllLines(audit)).singleElement().asString().contains("\"lostBefore\":1");
        }
    }

    @Test
    void the_metrics_show_the_longest_wait_and_the_last_backup() throws Exception {
        String wait = "holdfast_longest_wait_seconds{protocol=\"holdfast\"}";
        String backup = "holdfast_backup_last_success_timestamp_seconds";
        long before = Instant.now().getEpochSecond();
        try (Started started = start("")) {
            assertThat(started.metric(wait)).isZero();
            assertThat(started.metric(backup)).isZero();

            started.post("/v1/lock/acquire", "{'name': 'job', 'owner': 'A', 'ttl': '1h'}");
            started.post("/v1/lock/acquire", "{'name': 'job', 'owner': 'B', 'ttl': '1h', 'wait': '1h', 'blockMs': 1}");
            started.get("/v1/backup");

            await().atMost(PATIENCE).until(() -> started.metric(wait) > 0);
            assertThat(started.metric(backup)).isGreaterThanOrEqualTo((double) before);
        }
    }

    @Test
    void the_metrics_tell_a_renewed_hold_from_a_leader_and_from_a_long_ttl() throws Exception {
        String age = "holdfast_oldest_hold_seconds{kind=\"%s\",protocol=\"holdfast\"}";
        try (Started started = start("")) {
            started.post("/v1/lock/acquire", "{'name': 'job', 'owner': 'A', 'ttl': '1h'}");
            // The markers of periods count neither as holds of any kind nor as expired.
            started.post("/v1/lock/acquire", "{'name': 'job@1m@2027-01-04T00:00Z', 'owner': 'A', 'ttl': '100ms'}");
            started.post(
                    "/v1/lock/acquire",
                    "{'name': 'job@1d@2027-01-04T00:00', 'owner': 'A', 'ttl': '1h', 'terms': {'value': 'a'}}");
            await().atMost(PATIENCE).until(() -> started.metric(age.formatted("within_ttl")) > 2);
            assertThat(started.metric("holdfast_holds_ended_total{how=\"expired\"}"))
                    .isZero();
            assertThat(started.metric("holdfast_holds_ended_total{how=\"period_ended\"}"))
                    .isOne();
            assertThat(started.metric(age.formatted("renewed"))).isZero();
            assertThat(started.metric(age.formatted("election"))).isZero();

            await().atMost(PATIENCE).until(() -> {
                started.post("/v1/lock/renew", "{'name': 'job', 'ownerId': 'A', 'ttl': '3s'}");
                return started.metric(age.formatted("renewed")) > 3;
            });
            started.post("/v1/lock/acquire", "{'name': 'lead', 'owner': 'A', 'ttl': '1h', 'terms': {'value': 'a'}}");
            await().atMost(PATIENCE).until(() -> started.metric(age.formatted("election")) > 0);
        }
    }

    /** A node that is ready, with an HTTP port. */
    private record Started(Node node, HttpClient http, String site) implements AutoCloseable {
        String get(String path) throws IOException, InterruptedException {
            return NodeHealthIT.get(http, site + path);
        }

        String post(String path, String json) throws IOException, InterruptedException {
            HttpRequest request = HttpRequest.newBuilder(URI.create(site + path))
                    .header("Content-Type", "application/json")
                    .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')))
                    .build();
            return http.send(request, HttpResponse.BodyHandlers.ofString()).body();
        }

        double metric(String name) throws IOException, InterruptedException {
            return get("/metrics")
                    .lines()
                    .filter(line -> line.startsWith(name + " "))
                    .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
                    .findFirst()
                    .orElseThrow();
        }

        @Override
        public void close() {
            node.close();
            http.close();
        }
    }

    private Started start(String settings) throws Exception {
        String port = TestNode.freeAddress();
        Path file = TestNode.file(root, "n1", root.resolve("data"));
        Files.writeString(file, "bind:\n  http: " + port + "\n" + settings, StandardOpenOption.APPEND);
        Started started = new Started(
                Node.start(ConfigFile.load(file), reason -> {}), HttpClient.newHttpClient(), "http://" + port);
        await().atMost(PATIENCE).until(() -> started.get("/readyz").contains("\"serving\":true"));
        // A new cluster is ready a moment before its first command, without which it has no state to save.
        await().atMost(PATIENCE).until(() -> started.metric("holdfast_feature_level") == FeatureLevel.NEWEST);
        return started;
    }

    @Test
    void a_node_that_is_not_only_on_loopback_serves_no_empty_folder_until_that_is_allowed() throws Exception {
        String port = TestNode.freeAddress();
        // A single node never connects to its own Raft address.
        ServerConfig config = ConfigFile.load(Files.writeString(
                root.resolve("n1.yaml"), """
                cluster: test
                node: n1
                data: data
                members: [{id: n1, client: '%s', raft: '192.0.2.1:7411'}]
                bind: {raft: '%s', http: '%s'}
                """.formatted(TestNode.freeAddress(), TestNode.freeAddress(), port)));

        for (int disk = 0; disk < 2; disk++) {
            try (Started started =
                    new Started(Node.start(config, reason -> {}), HttpClient.newHttpClient(), "http://" + port)) {
                await().atMost(PATIENCE)
                        .untilAsserted(() -> assertThat(started.get("/health"))
                                .contains("\"serving\":false", "holdfast new-cluster"));

                assertThat(DataFolder.allowNewCluster(config)).isTrue();

                await().atMost(PATIENCE).until(() -> started.get("/readyz").contains("\"serving\":true"));
                assertThat(DataFolder.allowNewCluster(config)).isFalse();
            }
            Files.move(config.data(), root.resolve("unmounted-" + disk));
        }
    }

    /** The alert rules and the dashboard in {@code config/monitoring}. */
    @Test
    void a_node_has_each_metric_that_the_ready_monitoring_uses() throws Exception {
        Set<String> used = new TreeSet<>();
        try (Stream<Path> files = Files.list(Path.of("..", "config", "monitoring"))) {
            for (Path file : files.toList()) {
                METRIC.matcher(Files.readString(file)).results().forEach(it -> used.add(it.group()));
            }
        }
        // Only a node with TLS has this one. HelmChartIT checks it.
        assertThat(used.remove("holdfast_certificate_expiry_timestamp_seconds")).isTrue();
        String port = TestNode.freeAddress();
        Path file = TestNode.file(root, "n1", root.resolve("data"));
        Files.writeString(file, "bind:\n  metrics: " + port + "\n", StandardOpenOption.APPEND);

        try (Node node = Node.start(ConfigFile.load(file), reason -> {});
                HttpClient http = HttpClient.newHttpClient()) {
            assertThat(node).isNotNull();
            assertThat(used).hasSizeGreaterThan(10);
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(get(http, "http://" + port + "/metrics"))
                            .contains(used.stream().map(name -> "\n" + name).toList()));
        }
    }

    private static String get(HttpClient http, String address) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(address)).build();
        return http.send(request, HttpResponse.BodyHandlers.ofString()).body();
    }
}
