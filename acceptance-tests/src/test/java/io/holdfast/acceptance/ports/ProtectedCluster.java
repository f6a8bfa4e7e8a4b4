package io.holdfast.acceptance.ports;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.client.AccessAdmin;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.PermissionInfo;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.process.TestPrincipals;
import io.holdfast.jepsen.wire.HarnessToken;
import io.holdfast.statemachine.port.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** Real nodes with all ports, which require credentials, and a client of their administrator. */
public final class ProtectedCluster implements AutoCloseable {
    private static final int MAX_STARTS = 5;

    private final RealCluster nodes;
    private final Map<String, String> httpAddresses;
    private final HoldfastClient operator;

    private ProtectedCluster(RealCluster nodes, Map<String, String> httpAddresses) {
        this.nodes = nodes;
        this.httpAddresses = httpAddresses;
        this.operator = client(HarnessToken.VALUE);
    }

    /** {@return a new client with an access token, which the caller must close} */
    HoldfastClient client(String token) {
        return HoldfastClient.builder()
                .endpoints(List.of(nodes.endpoints().split(",", -1)))
                .accessToken(token)
                .timeout(Duration.ofMinutes(1))
                .build();
    }

    /**
     * Starts nodes.
     *
     * @param settings lines of the configuration file, the same for all nodes
     */
    public static ProtectedCluster start(Path folder, int count, String settings) throws IOException {
        for (int tries = 1; ; tries++) {
            RealCluster nodes = RealCluster.prepare(folder, count, ClassArchive.quickJava());
            Map<String, String> http = new HashMap<>();
            for (NodeProcess node : nodes.nodes()) {
                String address = "127.0.0.1:" + Ports.free();
                http.put(node.id(), address);
                // The configuration ends with the section "bind".
                Files.writeString(node.config(), "  http: " + address + "\n" + settings, StandardOpenOption.APPEND);
            }
            try {
                nodes.heal();
                TestPrincipals.requireCredentials(nodes);
                return new ProtectedCluster(nodes, http);
            } catch (RuntimeException e) {
                String report = nodes.report();
                nodes.close();
                // Another process can take a port that was free.
                if (tries == MAX_STARTS || !report.contains("in use")) {
                    throw new IllegalStateException(report, e);
                }
            }
        }
    }

    public RealCluster nodes() {
        return nodes;
    }

    public HoldfastClient operator() {
        return operator;
    }

    public AccessAdmin access() {
        return operator.admin().access();
    }

    /** Replaces the permissions of a principal. They are written as on the command line. */
    public void allow(String principal, String... permissions) throws InterruptedException {
        access().setPermissions(
                        principal,
                        Stream.of(permissions).map(PermissionInfo::parse).toList());
    }

    /** Creates a principal, and returns its access token when all nodes know it. */
    public String createPrincipal(String name, String... permissions) throws InterruptedException {
        allow(name, permissions);
        String token = access().addToken(name);
        if (nodes.nodes().size() > 1) {
            nodes.heal();
        }
        return token;
    }

    /** {@return host and port for a key of the section {@code bind}} */
    String address(NodeProcess node, String bindKey) {
        return switch (bindKey) {
            case "client" -> node.address().endpoint();
            case "http" -> Objects.requireNonNull(httpAddresses.get(node.id()));
            default -> node.address().doorAddress(bindKey);
        };
    }

    /** {@return the metrics of a node, as an administrator reads them} */
    String metrics(NodeProcess node) throws IOException {
        URLConnection request = URI.create("http://" + address(node, "http") + "/metrics")
                .toURL()
                .openConnection(Proxy.NO_PROXY);
        request.setRequestProperty("Authorization", "Bearer " + HarnessToken.VALUE);
        try (InputStream page = request.getInputStream()) {
            return new String(page.readAllBytes(), UTF_8);
        }
    }

    /** Stops the nodes, and fails if one has crashed or logged an error. */
    @Override
    public void close() {
        operator.close();
        List<String> complaints = nodes.complaints();
        nodes.close();
        if (!complaints.isEmpty()) {
            throw new AssertionError(String.join("\n", complaints));
        }
    }
}
