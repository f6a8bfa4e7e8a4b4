package io.holdfast.server.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.statemachine.disk.Folders;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a real node answers after a restart, before and after it has a leader again (invariant I9). */
class RestartedNodeIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String TOKEN = "token-of-the-operator-0123456789";
    private static final String STALE_LIST = "/v1/locks?stale=true";

    @TempDir
    Path root;

    private final List<MemberConfig> members = Stream.of("n1", "n2")
            .map(id -> new MemberConfig(id, TestNode.free(), TestNode.free()))
            .toList();
    private final List<HostPort> httpPorts = List.of(TestNode.free(), TestNode.free());
    private final List<HostPort> redisPorts = List.of(TestNode.free(), TestNode.free());
    private final Map<Integer, Node> running = new HashMap<>();
    private final HttpClient http = HttpClient.newHttpClient();

    @BeforeEach
    void startBoth() throws Exception {
        start(0);
        start(1);
        await().atMost(PATIENCE)
                .until(() -> redis(0, "EXISTS a").equals(":0")
                        && redis(1, "EXISTS a").equals(":0"));
    }

    @AfterEach
    void close() {
        stopAll();
        http.close();
    }

    @Test
    void a_node_without_a_leader_refuses_on_every_port_if_its_log_has_permissions() throws Exception {
        String hash = Base64.getEncoder()
                .encodeToString(MessageDigest.getInstance("SHA-256").digest(TOKEN.getBytes(UTF_8)));
        change("{'setPermissions': {'name': 'ops', 'permissions': [{'permission': 'ADMIN'}]}}");
        change("{'addToken': {'name': 'ops', 'sha256': '" + hash + "'}}");
        change("{'isRequired': true}");
        stopAll();

        start(0);

        // Each request waits longer than a node without permissions needs to open.
        for (int i = 0; i < 2; i++) {
            assertThat(get(STALE_LIST)).startsWith("503").contains("does not know the permissions");
        }
        assertThat(get("/metrics"))
                .startsWith("200")
                .contains("holdfast_leading 0.0", "holdfast_leader_known 0.0", "holdfast_ready 0.0")
                .doesNotContain("holdfast_locks", "holdfast_store", "jvm_");
        assertThat(redis(0, "AUTH " + TOKEN)).startsWith("-LOADING");
        assertThat(redis(0, "SUBSCRIBE news")).startsWith("-LOADING");
        assertThat(get("/health")).contains("no leader is known");

        start(1);

        await().atMost(PATIENCE).until(() -> !get(STALE_LIST).startsWith("503"));
        assertThat(get(STALE_LIST)).startsWith("401");
        assertThat(get("/metrics")).startsWith("401");
        assertThat(redis(0, "AUTH " + TOKEN)).isEqualTo("+OK");
    }

    @Test
    void a_cluster_that_never_had_permissions_keeps_its_stale_reads_but_an_emptied_node_has_none() throws Exception {
        stopAll();

        start(0);
        await().atMost(PATIENCE).until(() -> get(STALE_LIST).startsWith("200"));

        stopAll();
        Folders.delete(root.resolve("n1"));
        start(0);
        assertThat(get(STALE_LIST)).startsWith("503");
    }

    @Test
    void a_follower_that_starts_from_a_snapshot_executes_redis_commands() throws Exception {
        for (int node = 0; node < 2; node++) {
            assertThat(post(node, "/v1/snapshot", "{}")).startsWith("200");
        }
        stopAll();

        start(0);
        start(1);

        await().atMost(PATIENCE).until(() -> health(0) && health(1));
        assertThat(List.of(redis(0, "EXISTS a"), redis(1, "EXISTS a"))).containsOnly(":0");
    }

    @Test
    void a_command_waits_until_its_restarted_node_has_caught_up() throws Exception {
        // A cluster that has had a principal knows its permissions only with a leader.
        change("{'setPermissions': {'name': 'ops', 'permissions': [{'permission': 'ADMIN'}]}}");
        stopAll();
        start(0, "requests: {leader-wait: 30s}\n");

        try (Socket socket =
                new Socket(redisPorts.get(0).host(), redisPorts.get(0).port())) {
            socket.setSoTimeout((int) PATIENCE.toMillis());
            socket.getOutputStream().write("EXISTS a\r\n".getBytes(UTF_8));
            start(1);

            assertThat(new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8)).readLine())
                    .isEqualTo(":0");
        }
    }

    private void start(int node) throws Exception {
        start(node, "");
    }

    private void start(int node, String settings) throws Exception {
        String id = members.get(node).id();
        Path file = Files.writeString(
                root.resolve(id + ".yaml"),
                ConfigText.of("test", id, root.resolve(id), members) + "bind:\n  http: " + httpPorts.get(node)
                        + "\n  redis: " + redisPorts.get(node) + "\n" + settings);
        running.put(node, Node.start(ConfigFile.load(file), reason -> {}));
    }

    private void stopAll() {
        running.values().parallelStream().forEach(Node::close);
        running.clear();
    }

    private void change(String json) throws Exception {
        assertThat(post(0, "/v1/access/change", json)).startsWith("200");
    }

    private boolean health(int node) throws Exception {
        return send(request(node, "/health")).startsWith("200");
    }

    private String get(String path) throws Exception {
        return send(request(0, path));
    }

    private String post(int node, String path, String json) throws Exception {
        return send(request(node, path)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"'))));
    }

    private HttpRequest.Builder request(int node, String path) {
        return HttpRequest.newBuilder(URI.create("http://" + httpPorts.get(node) + path));
    }

    private String send(HttpRequest.Builder request) throws Exception {
        HttpResponse<String> response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        return response.statusCode() + " " + response.body();
    }

    /** {@return the first line of the reply; empty if the node has closed the connection} */
    private String redis(int node, String command) throws IOException {
        try (Socket socket =
                new Socket(redisPorts.get(node).host(), redisPorts.get(node).port())) {
            socket.getOutputStream().write((command + "\r\n").getBytes(UTF_8));
            String line = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8)).readLine();
            return Objects.requireNonNullElse(line, "");
        }
    }
}
