package io.holdfast.bench.system;

import io.holdfast.client.ClientTls;
import io.holdfast.client.HoldfastClient;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.support.server.Servers;
import io.holdfast.support.server.SystemCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/** Three nodes that encrypt all connections, with the Java client. */
final class HoldfastWithTls implements LockSystem {
    private static final List<String> NODES = List.of("n1", "n2", "n3");
    private static final int PORT = 17_500;
    private static final int RAFT_PORT = 17_510;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final Path folder;
    private final String launcher;
    private final String settings;
    private final Servers servers;
    private @Nullable HoldfastClient client;

    HoldfastWithTls(Path folder, Path launcher, String settings) {
        this.launcher = launcher.toString();
        this.settings = settings;
        this.folder = folder;
        this.servers = new Servers(folder);
    }

    @Override
    public void start() throws IOException, InterruptedException {
        Folders.delete(folder);
        String unused = SystemCommand.run(launcher, "certs", "127.0.0.1", "--dir", folder.toString());
        String members = NODES.stream()
                .map(id -> "  - { id: " + id + ", client: \"" + endpoint(id) + "\", raft: \"127.0.0.1:"
                        + (RAFT_PORT + NODES.indexOf(id)) + "\" }\n")
                .collect(Collectors.joining());
        for (String id : NODES) {
            Path config = Files.writeString(
                    folder.resolve(id + ".yaml"),
                    "cluster: bench\nnode: " + id + "\ndata: " + id + "/data\nmembers:\n" + members
                            + "tls: { certificate: 127.0.0.1.pem, key: 127.0.0.1.key, ca: ca.pem, raft: required }\n"
                            + settings);
            servers.start(id, List.of(launcher, "server", "--config", config.toString()));
        }
        HoldfastClient connected = HoldfastClient.builder()
                .endpoints(NODES.stream().map(HoldfastWithTls::endpoint).toList())
                .tls(ClientTls.trusting(folder.resolve("ca.pem")))
                .build();
        client = connected;
        Awaitility.await("all nodes serve")
                .atMost(TIMEOUT)
                .until(() -> connected.clusterStatus().nodes().stream()
                        .allMatch(node -> node.health().isServing()));
    }

    private static String endpoint(String node) {
        return "127.0.0.1:" + (PORT + NODES.indexOf(node));
    }

    @Override
    public BenchCaller caller(int number) {
        return new Holdfast.Caller(Objects.requireNonNull(client, "not started"));
    }

    @Override
    public List<ProcessHandle> servers() {
        return servers.running();
    }

    @Override
    public void stop() throws InterruptedException {
        if (client != null) {
            client.close();
        }
        servers.stop();
    }
}
