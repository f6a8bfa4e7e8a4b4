package io.holdfast.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.server.config.ConfigFile;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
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
