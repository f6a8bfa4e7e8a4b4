package io.holdfast.server.ports;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.holdfast.server.access.AccessControl;
import io.holdfast.server.access.AuditLog;
import io.holdfast.server.access.PermissionCases;
import io.holdfast.server.access.PortSecurity;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.grpc.TestPort;
import io.holdfast.server.node.Node;
import io.holdfast.server.node.TestNode;
import io.holdfast.support.client.RespClient;
import io.holdfast.v1.AccessRule.Permission;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** The limits and permissions of the Redis port of a running node. */
@Isolated // a node that stalls beside other tests closes connections, which would look like a limit
class RedisPortIT {
    @TempDir
    Path folder;

    private final List<AutoCloseable> opened = new ArrayList<>();
    private int port;

    private void start(String settings) throws Exception {
        String address = TestNode.freeAddress();
        port = Integer.parseInt(address.substring(address.indexOf(':') + 1));
        Path file = TestNode.file(folder, "n1", folder.resolve("data"));
        Files.writeString(file, Files.readString(file) + "bind:\n  redis: '" + address + "'\n" + settings);
        opened.add(Node.start(ConfigFile.load(file), reason -> {}));
        Client client = new Client();
        await().atMost(Duration.ofSeconds(60))
                .until(() -> client.call("DEL nothing").equals(":0"));
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : opened.reversed()) {
            each.close();
        }
    }

    /** Sends inline commands, and reads replies line by line. */
    private final class Client {
        private final Socket socket = new Socket();
        private final BufferedReader input;

        Client() throws IOException {
            opened.add(socket);
            socket.setReceiveBufferSize(64 << 10);
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            socket.setSoTimeout(60_000);
            input = new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
        }

        void send(String command, int times) throws IOException {
            socket.getOutputStream().write((command + "\r\n").repeat(times).getBytes(ISO_8859_1));
        }

        String call(String command) throws IOException {
            send(command, 1);
            return input.readLine();
        }

        /** {@return whether that many lines arrive before the connection is closed} */
        boolean receives(int lines) throws IOException {
            try {
                for (int i = 0; i < lines; i++) {
                    if (input.readLine() == null) {
                        return false;
                    }
                }
                return true;
            } catch (SocketException e) {
                return false;
            }
        }
    }

    @Test
    void renewals_and_releases_do_not_count_for_the_limit_of_requests() throws Exception {
        start("clients: {max-requests-per-second: 5}\n");
        Client client = new Client();
        assertThat(client.call("SET job me NX PX 600000")).isEqualTo("+OK");

        for (String renewal : List.of("PEXPIRE job 600000", "EVAL 'return 1' 1 job me")) {
            client.send(renewal, 100);
            assertThat(client.input.lines().limit(100)).containsOnly(":1");
        }
        client.send("EVAL 'return 1' 1 job you", 100);
        assertThat(client.input.lines().limit(100)).anyMatch(it -> it.contains("more than 5 requests within a second"));
        assertThat(client.call("DEL job")).isEqualTo(":1");
    }

    @Test
    void a_higher_limit_for_buffers_keeps_clients_that_do_not_read() throws Exception {
        start("redis: {max-buffer-bytes: 256MiB}\n");
        Client reader = new Client();
        assertThat(reader.call("EVAL \"return redis.call('set', 'v', string.rep('x', 1000000))\" 0"))
                .isEqualTo("+OK");

        List<Client> others = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            others.add(new Client());
            others.getLast().send("GET v", 15);
            others.getLast().send("INCR executed", 1);
        }
        await().atMost(Duration.ofSeconds(60))
                .until(() -> reader.call("INCRBY executed 0").equals(":6"));

        for (Client other : others) {
            assertThat(other.receives(30)).isTrue();
        }
    }

    @Test
    void a_client_that_reads_gets_all_large_replies_and_clients_that_do_not_are_closed() throws Exception {
        start("");
        Client reader = new Client();
        assertThat(reader.call("EVAL \"return redis.call('set', 'v', string.rep('x', 1000000))\" 0"))
                .isEqualTo("+OK");

        reader.send("GET v", 100);
        assertThat(reader.receives(200)).isTrue();

        // Their replies are far more than the node keeps and the sockets take.
        List<Client> others = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            others.add(new Client());
            others.getLast().send("GET v", 15);
            others.getLast().send("INCR executed", 1);
        }
        await().atMost(Duration.ofSeconds(60))
                .until(() -> reader.call("INCRBY executed 0").equals(":12"));
        int served = 0;
        for (Client other : others) {
            served += other.receives(30) ? 1 : 0;
        }
        assertThat(served).isLessThan(6);
    }

    @Test
    @Tag("extended") // StalledOutputTest has the rule
    void a_client_that_sends_a_long_pipeline_before_it_reads_is_disconnected() throws Exception {
        start("network: {dead-peer-timeout: 10s}\n");
        Client client = new Client();
        FutureTask<?> pipeline = new FutureTask<>(() -> {
            client.send("GETSET key " + "x".repeat(2_000), 30_000);
            return true;
        });

        Thread.ofVirtual().start(pipeline);

        assertThatThrownBy(() -> pipeline.get(60, TimeUnit.SECONDS)).hasCauseInstanceOf(SocketException.class);
    }

    @Test
    void a_principal_can_subscribe_only_to_the_channels_of_locks_that_it_can_read() throws Exception {
        AccessControl access = new AccessControl(Optional.empty(), AuditLog.NONE);
        TestPort node = TestPort.leading(PortSecurity.plain(access));
        opened.add(node);
        PermissionCases.create(node, access);
        HostPort address = HostPort.parse(TestNode.freeAddress()).orElseThrow();
        ServerConfig config = TestNode.config(folder, "n1", folder.resolve("data"));
        PortListener protocolPort =
                new PortListener(node.portEndpoints.getFirst(), config, node.portMembers, PortSecurity.plain(access));
        opened.add(protocolPort);
        protocolPort.listen(address);
        port = address.port();
        node.store.wasCurrent(OptionalLong.of(0));
        Client client = new Client();
        assertThat(client.call("AUTH " + new PermissionCases.Row(Permission.READ, false).token()))
                .isEqualTo("+OK");

        for (String refused :
                List.of("PSUBSCRIBE *", "PSUBSCRIBE orders*", "SUBSCRIBE orders/1 other", "PSUBSCRIBE lock:{*}")) {
            assertThat(client.call(refused)).as(refused).startsWith("-NOPERM");
        }
        for (String allowed : List.of("PSUBSCRIBE orders/*", "SUBSCRIBE redisson_lock__channel:{orders/1}")) {
            assertThat(client.call(allowed)).as(allowed).isEqualTo("*3");
            assertThat(client.receives(5)).isTrue();
        }
    }

    @Test
    void a_served_client_loses_its_connection_instead_of_getting_an_error_when_the_permissions_are_unknown()
            throws Exception {
        AtomicBoolean areKnown = new AtomicBoolean(true);
        AccessControl access = new AccessControl(Optional.empty(), AuditLog.NONE);
        access.closeUntil(areKnown::get, Duration.ZERO);
        TestPort node = TestPort.leading(PortSecurity.plain(access));
        opened.add(node);
        HostPort address = HostPort.parse(TestNode.freeAddress()).orElseThrow();
        ServerConfig config = TestNode.config(folder, "n1", folder.resolve("data"));
        PortListener protocolPort =
                new PortListener(node.portEndpoints.getFirst(), config, node.portMembers, PortSecurity.plain(access));
        opened.add(protocolPort);
        protocolPort.listen(address);
        try (RespClient client = new RespClient(address.toString())) {
            assertThat(client.call(List.of("CLIENT", "ID")).line()).startsWith(":");

            areKnown.set(false);

            assertThatThrownBy(() -> client.call(List.of("CLIENT", "ID"))).isInstanceOf(IOException.class);
        }
    }
}
