package io.holdfast.server.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.holdfast.redis.server.RedisPort;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ConfigKey;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.v1.ListLocksRequest;
import io.holdfast.v1.LockServiceGrpc;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each port of a real node counts the clients that reach its limits. */
class LimitMetricsIT {
    private static final int MAX_CONNECTIONS = 2;
    private static final int MAX_RAFT_CONNECTIONS = 256;

    private final List<Socket> sockets = new ArrayList<>();
    private ServerConfig config;
    private Node node;

    @BeforeEach
    void start(@TempDir Path folder) throws Exception {
        Path file = TestNode.file(folder, "n1", folder.resolve("data"));
        String limit = "{max-connections: " + MAX_CONNECTIONS + "}\n";
        Files.writeString(
                file,
                Files.readString(file) + "bind: {http: '" + TestNode.freeAddress() + "', redis: '"
                        + TestNode.freeAddress() + "', metrics: '" + TestNode.freeAddress() + "'}\n"
                        + "grpc: " + limit + "http: " + limit + "redis: " + limit);
        config = ConfigFile.load(file);
        node = Node.start(config, reason -> {});
    }

    @AfterEach
    void stop() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        node.close();
    }

    private HostPort address(ConfigKey<Optional<HostPort>> key) {
        return config.get(key).orElseThrow();
    }

    private Socket connect(HostPort port) throws IOException {
        sockets.add(new Socket(port.host(), port.port()));
        return sockets.getLast();
    }

    private void connect(HostPort port, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            connect(port);
        }
    }

    private String metrics() throws IOException {
        URI page = URI.create("http://" + address(ConfigKeys.BIND_METRICS) + "/metrics");
        try (InputStream in = page.toURL().openStream()) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }

    private void awaitCount(String limit, String port, int count) {
        // A thread of Ratis can throw while the node of another test stops.
        await().dontCatchUncaughtExceptions()
                .atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> assertThat(metrics())
                        .contains("holdfast_port_limit_reached_total{limit=\"" + limit + "\",port=\"" + port + "\"} "
                                + count + ".0"));
    }

    @Test
    void connections_above_the_limit_and_silent_ones_are_counted() throws IOException {
        connect(config.get(ConfigKeys.BIND_CLIENT), MAX_CONNECTIONS + 1);
        connect(address(ConfigKeys.BIND_HTTP)).getOutputStream().write("GET /".getBytes(UTF_8));
        connect(address(ConfigKeys.BIND_HTTP), MAX_CONNECTIONS + 1);
        connect(address(ConfigKeys.bind(new RedisPort())), MAX_CONNECTIONS + 3);
        connect(config.get(ConfigKeys.BIND_RAFT), MAX_RAFT_CONNECTIONS + 4);

        awaitCount("connections", "client", 1);
        awaitCount("connections", "http", 2);
        awaitCount("connections", "redis", 3);
        awaitCount("connections", "raft", 4);
        awaitCount("time", "client", MAX_CONNECTIONS);
        awaitCount("time", "http", 1);
        awaitCount("time", "raft", MAX_RAFT_CONNECTIONS);
    }

    @Test
    void requests_that_are_too_large_are_counted() throws IOException {
        HostPort api = config.get(ConfigKeys.BIND_CLIENT);
        ManagedChannel channel = NettyChannelBuilder.forAddress(api.host(), api.port())
                .usePlaintext()
                .build();
        try {
            ListLocksRequest large =
                    ListLocksRequest.newBuilder().setPrefix("x".repeat(2 << 20)).build();
            assertThatThrownBy(() -> LockServiceGrpc.newBlockingStub(channel).listLocks(large))
                    .hasMessageContaining("it must be at most");
        } finally {
            channel.shutdownNow();
        }
        String head = "POST /v1/snapshot HTTP/1.1\r\nHost: localhost\r\nContent-Length: 99999999\r\n\r\n";
        connect(address(ConfigKeys.BIND_HTTP)).getOutputStream().write(head.getBytes(UTF_8));
        connect(address(ConfigKeys.bind(new RedisPort())))
                .getOutputStream()
                .write("*1\r\n$999999\r\nx".getBytes(UTF_8));
        connect(config.get(ConfigKeys.BIND_RAFT)).getOutputStream().write(new byte[] {127, 0, 0, 0});

        for (String port : List.of("client", "http", "redis", "raft")) {
            awaitCount("size", port, 1);
            awaitCount("connections", port, 0);
        }
    }
}
