package io.holdfast.server.ports;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.holdfast.core.model.FeatureLevel;
import io.holdfast.port.ProtocolPort;
import io.holdfast.redis.server.RedisPort;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.node.Node;
import io.holdfast.server.node.TestNode;
import io.holdfast.tinyport.TinyPort;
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
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A port that the node does not know gets all that a port needs: two real nodes run {@link TinyPort}. */
class TinyPortIT {
    private static final Duration MAX_WAIT = Duration.ofSeconds(60);
    private static final ProtocolPort TINY = new TinyPort("tiny", FeatureLevel.NEWEST);

    /** Only the first node has it, as during an upgrade. */
    private static final ProtocolPort FUTURE = new TinyPort("future", FeatureLevel.NEWEST + 1);

    @TempDir
    Path root;

    private final List<MemberConfig> members = Stream.of("n1", "n2")
            .map(id -> new MemberConfig(id, address(), address()))
            .toList();
    private final Map<String, HostPort> ports = new HashMap<>();
    private final List<AutoCloseable> opened = new ArrayList<>();
    private final List<String> fatalErrors = new CopyOnWriteArrayList<>();

    /** The nodes on which the tiny port is closed. */
    private List<String> withoutPort = List.of();

    private static HostPort address() {
        return HostPort.parse(TestNode.freeAddress()).orElseThrow();
    }

    private HostPort port(String node, String name) {
        return ports.computeIfAbsent(node + name, unused -> address());
    }

    private ServerConfig config(String node, String settings) throws Exception {
        List<ProtocolPort> protocolPorts =
                node.equals("n1") ? List.of(new RedisPort(), TINY, FUTURE) : List.of(TINY, new RedisPort());
        StringBuilder text = new StringBuilder(ConfigText.of("test", node, root.resolve(node), members));
        text.append("bind:\n  http: " + port(node, "http") + "\n");
        protocolPorts.stream()
                .filter(port -> !(port.equals(TINY) && withoutPort.contains(node)))
                .forEach(port -> text.append("  " + port.name() + ": " + port(node, port.name()) + "\n"));
        return ConfigFile.load(Files.writeString(root.resolve(node + ".yaml"), text + settings), protocolPorts);
    }

    private void start() throws Exception {
        for (MemberConfig member : members) {
            opened.add(
                    Node.start(config(member.id(), "tiny: {max-line: 30B}\n"), it -> fatalErrors.add(it.toString())));
        }
        for (MemberConfig member : members) {
            await().atMost(MAX_WAIT)
                    .until(() -> withoutPort.contains(member.id())
                            || "invalid".equals(new Client(member.id(), "tiny").call("?")));
        }
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : opened.reversed()) {
            each.close();
        }
        opened.clear();
        assertThat(fatalErrors).isEmpty();
    }

    @Test
    void its_locks_are_those_of_all_other_clients_and_survive_a_restart_from_a_snapshot() throws Exception {
        start();
        Client listener = new Client("n2", "tiny");
        assertThat(listener.call("?")).isEqualTo("invalid");
        Client redis = new Client("n2", "redis");
        assertThat(redis.call("PUBLISH news 1")).startsWith(":");

        String token = new Client("n1", "tiny").call("job");

        assertThat(listener.input.readLine())
                .as("only the messages of its own keyspace")
                .isEqualTo("! job");
        assertThat(Long.parseLong(listener.call("other"))).isGreaterThan(Long.parseLong(token));
        assertThat(redis.call("SET job me NX PX 60000")).isEqualTo("$-1");
        assertThat(http("n2", "/v1/lock?name=job", "")).contains(token);

        members.forEach(
                member -> assertThat(http(member.id(), "/v1/snapshot", "{}")).startsWith("200"));
        stop();
        start();

        assertThat(new Client("n2", "tiny").call("job")).isEqualTo("held");
        assertThat(http("n1", "/v1/lock?name=job", "")).contains(token);
    }

    @Test
    void metrics_and_health_include_it() throws Exception {
        start();

        assertThat(new Client("n1", "tiny").call("x".repeat(31))).isEqualTo("closed");
        assertThat(http("n1", "/metrics", ""))
                .contains("holdfast_port_limit_reached_total{limit=\"size\",port=\"tiny\"} 1.0");

        Client client = new Client("n1", "tiny");
        assertThat(client.call("bug")).containsOnlyDigits();
        await().atMost(MAX_WAIT).until(() -> http("n1", "/health", "").contains("PORT_FAILED"));
        assertThat(client.call("next")).containsOnlyDigits();
    }

    @Test
    void each_node_reports_a_bug_in_its_keyspace_also_without_its_port() throws Exception {
        withoutPort = List.of("n2");
        start();
        Client client = new Client("n1", "tiny");

        assertThat(client.call("crash")).isEqualTo("failed");

        for (MemberConfig member : members) {
            await().atMost(MAX_WAIT)
                    .untilAsserted(() -> assertThat(http(member.id(), "/health", ""))
                            .contains("PORT_FAILED", "a command of the port tiny failed with IllegalStateException"));
        }
        assertThat(client.call("next")).containsOnlyDigits();
    }

    @Test
    void a_command_of_a_higher_feature_level_does_not_reach_a_node_that_lacks_its_keyspace() throws Exception {
        start();
        await().atMost(MAX_WAIT)
                .until(() -> http("n1", "/v1/leadership/transfer", "{\"nodeId\": \"n1\"}")
                        .startsWith("200"));

        await().atMost(MAX_WAIT)
                .until(() ->
                        new Client("n1", "future").call("job").startsWith("UNAVAILABLE the cluster is being upgraded"));

        assertThat(new Client("n2", "tiny").call("job")).containsOnlyDigits();
    }

    @Test
    void the_node_checks_its_configuration_keys() {
        assertThatThrownBy(() -> config("n2", "tiny: {max-line: 2MiB, max-conections: 1}\n"))
                .hasMessageContaining("tiny.max-line is \"2MiB\"; it must be 10B to 1MiB")
                .hasMessageContaining("did you mean tiny.max-connections?");
    }

    @Test
    void it_uses_only_the_interface_for_ports() throws IOException {
        assertThat(Files.readAllLines(Path.of("src/test/java/io/holdfast/tinyport/TinyPort.java")))
                .filteredOn(line -> line.startsWith("import "))
                .isNotEmpty()
                .allMatch(line -> line.matches("import (java|io.netty|io.holdfast.port|io.holdfast.core)\\..*"));
    }

    /** {@return status and body; the request is a POST if it has a body} */
    private String http(String node, String path, String body) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://" + port(node, "http") + path));
        if (!body.isEmpty()) {
            request.header("Content-Type", "application/json").POST(HttpRequest.BodyPublishers.ofString(body));
        }
        try (HttpClient client = HttpClient.newHttpClient()) {
            HttpResponse<String> response = client.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                    .join();
            return response.statusCode() + " " + response.body();
        }
    }

    private final class Client {
        private final Socket socket;
        private final BufferedReader input;

        Client(String node, String port) throws IOException {
            socket = new Socket(port(node, port).host(), port(node, port).port());
            opened.add(socket);
            socket.setSoTimeout((int) MAX_WAIT.toMillis());
            input = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
        }

        /** {@return the reply, without messages; {@code closed} if the node has closed the connection} */
        String call(String line) throws IOException {
            socket.getOutputStream().write((line + "\r\n").getBytes(UTF_8));
            return input.lines().filter(it -> !it.startsWith("!")).findFirst().orElse("closed");
        }
    }
}
