package io.holdfast.acceptance.ports;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.client.AccessAdmin;
import io.holdfast.client.ClientBuilder;
import io.holdfast.client.ClientTls;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.PermissionInfo;
import io.holdfast.jepsen.network.Network;
import io.holdfast.jepsen.network.OpenNetwork;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.process.TestPrincipals;
import io.holdfast.jepsen.wire.HarnessToken;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;

/** Real nodes with all ports, which require credentials, and a client of their administrator. */
public final class ProtectedCluster implements AutoCloseable {

    private final RealCluster nodes;
    private final Optional<ClientCertificates> certificates;
    private final HoldfastClient operator;

    private ProtectedCluster(RealCluster nodes, boolean wantsCertificates) {
        this.nodes = nodes;
        this.certificates = wantsCertificates ? Optional.of(new ClientCertificates(nodes.folder())) : Optional.empty();
        this.operator = client(HarnessToken.VALUE);
    }

    /** {@return a new client with an access token, which the caller must close} */
    HoldfastClient client(String token) {
        ClientBuilder builder = HoldfastClient.builder();
        nodes.authority().ifPresent(it -> builder.tls(ClientTls.trusting(it)));
        certificates.ifPresent(it -> builder.tls(it.ofHarness()));
        return builder.endpoints(List.of(nodes.endpoints().split(",", -1)))
                .accessToken(token)
                .timeout(Duration.ofMinutes(1))
                .build();
    }

    /**
     * Starts nodes.
     *
     * @param settings lines of the configuration file, the same for all nodes
     */
    public static ProtectedCluster start(Path folder, int count, String settings) {
        return start(folder, count, settings, new OpenNetwork());
    }

    /** Starts nodes at the addresses of a network. */
    public static ProtectedCluster start(Path folder, int count, String settings, Network network) {
        RealCluster nodes = RealCluster.start(
                folder, count, ClassArchive.quickJava(), RealCluster.WITH_HTTP_PORT + settings, network);
        try {
            TestPrincipals.requireCredentials(nodes);
            return new ProtectedCluster(nodes, settings.contains(RealCluster.WITH_CLIENT_CERTIFICATES));
        } catch (RuntimeException e) {
            String report = nodes.report();
            nodes.close();
            throw new IllegalStateException(report, e);
        }
    }

    /** {@return TLS with a certificate for a name; empty if the nodes want none} */
    Optional<SSLContext> certificate(String name) {
        return certificates.map(it -> it.issue(name));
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
            case "http" -> node.httpAddress();
            default -> node.address().portAddress(bindKey);
        };
    }

    /** {@return the metrics of a node, as an administrator reads them} */
    String metrics(NodeProcess node) throws IOException {
        URLConnection request = URI.create(
                        (certificates.isPresent() ? "https://" : "http://") + address(node, "http") + "/metrics")
                .toURL()
                .openConnection(Proxy.NO_PROXY);
        certificate(RealCluster.CLIENT_NAME)
                .ifPresent(it -> ((HttpsURLConnection) request).setSSLSocketFactory(it.getSocketFactory()));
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
