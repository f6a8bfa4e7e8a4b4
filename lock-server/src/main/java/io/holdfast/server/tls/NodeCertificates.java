package io.holdfast.server.tls;

import io.grpc.netty.GrpcSslContexts;
import io.grpc.util.AdvancedTlsX509TrustManager;
import io.grpc.util.AdvancedTlsX509TrustManager.Verification;
import io.holdfast.protocol.Pem;
import io.holdfast.protocol.PrivateKeys;
import io.holdfast.server.config.ConfigKey;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.RaftEncryption;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.health.Trouble;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The certificate of a node, and the authorities that it trusts. When the files change, new connections use the new
 * content; existing connections continue.
 *
 * <p>Thread safe, except {@link #reloadIfChanged}.
 */
public final class NodeCertificates {
    private static final Logger LOG = LoggerFactory.getLogger(NodeCertificates.class);

    private static final List<ConfigKey<Optional<Path>>> KEYS =
            List.of(ConfigKeys.TLS_CERTIFICATE, ConfigKeys.TLS_KEY, ConfigKeys.TLS_CA, ConfigKeys.TLS_CLIENT_CA);

    /** Marks a session that {@code tls.ca} has admitted, and not {@code tls.client-ca}. */
    static final String OF_MEMBER = "holdfast-member";

    private static final long CHECK_NANOS = Duration.ofSeconds(1).toNanos();

    /** A client that connects again within this time need not show its certificate again. */
    private static final int SESSION_SECONDS = 60;

    private final ServerConfig config;
    private final OwnKey key = new OwnKey();
    private final AdvancedTlsX509TrustManager nodes = trust(Verification.CERTIFICATE_AND_HOST_NAME_VERIFICATION);

    /** The same authorities as in {@link #nodes}. {@link PeerTls} checks the host names itself. */
    private final AdvancedTlsX509TrustManager raftNodes = trust(Verification.CERTIFICATE_ONLY_VERIFICATION);

    private final AdvancedTlsX509TrustManager clients = trust(Verification.CERTIFICATE_ONLY_VERIFICATION);

    private final SslContext serverContext;
    private final SslContext httpServerContext;
    private final SslContext grpcServerContext;
    private final SslContext grpcClientContext;
    private final PeerTls raft;

    private volatile List<Trouble> problems = List.of();
    private volatile KnownHosts knownHosts = KnownHosts.NONE;

    // Only for the thread that calls reloadIfChanged.
    private Map<ConfigKey<?>, ByteBuffer> used;
    private String lastProblem = "";
    private String loggedProblem = "";
    private long checkedNanos = System.nanoTime();

    private NodeCertificates(ServerConfig config) throws IOException {
        this.config = config;
        this.used = read();
        use(used);
        this.serverContext =
                server(ClientAuth.REQUIRE).sslProvider(SslProvider.JDK).build();
        this.httpServerContext =
                server(ClientAuth.OPTIONAL).sslProvider(SslProvider.JDK).build();
        SslContextBuilder grpcServer = server(ClientAuth.REQUIRE);
        if (requiresClientCertificates()) {
            grpcServer.trustManager(new ClientPortTrust(Optional.of(clients), raftNodes, true, this::knownHosts));
        } else if (config.get(ConfigKeys.TLS_CA).isPresent()) {
            grpcServer
                    .trustManager(new ClientPortTrust(Optional.empty(), raftNodes, true, this::knownHosts))
                    .clientAuth(ClientAuth.OPTIONAL);
        }
        this.raft = newRaftTls();
        this.grpcServerContext =
                GrpcSslContexts.configure(grpcServer, SslProvider.JDK).build();
        this.grpcClientContext = GrpcSslContexts.configure(
                        SslContextBuilder.forClient().keyManager(key).trustManager(nodes), SslProvider.JDK)
                .build();
    }

    /**
     * Reads the certificates that a configuration names.
     *
     * @param config the configuration of the node
     * @return the certificates; empty if the node has none
     * @throws IOException if a file cannot be used; the message names its key and the file
     */
    public static Optional<NodeCertificates> of(ServerConfig config) throws IOException {
        return config.get(ConfigKeys.TLS_CERTIFICATE).isEmpty()
                ? Optional.empty()
                : Optional.of(new NodeCertificates(config));
    }

    private static AdvancedTlsX509TrustManager trust(Verification verification) {
        try {
            return AdvancedTlsX509TrustManager.newBuilder()
                    .setVerification(verification)
                    .build();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private Map<ConfigKey<?>, ByteBuffer> read() throws IOException {
        Map<ConfigKey<?>, ByteBuffer> content = new HashMap<>();
        for (ConfigKey<Optional<Path>> name : KEYS) {
            Optional<Path> file = config.get(name);
            if (file.isPresent()) {
                try {
                    content.put(name, ByteBuffer.wrap(Files.readAllBytes(file.get())));
                } catch (IOException e) {
                    throw new IOException(name + ": " + file.get() + " cannot be read: " + e, e);
                }
            }
        }
        return content;
    }

    /** Uses the content of the files for new connections. Changes nothing if one of them is not valid. */
    private void use(Map<ConfigKey<?>, ByteBuffer> content) throws IOException {
        X509Certificate[] chain = certificates(ConfigKeys.TLS_CERTIFICATE, content);
        PrivateKey privateKey = privateKey(content, chain[0]);
        X509Certificate[] nodeAuthorities = certificates(ConfigKeys.TLS_CA, content);
        X509Certificate[] clientAuthorities = certificates(ConfigKeys.TLS_CLIENT_CA, content);
        try {
            if (nodeAuthorities.length > 0) {
                nodes.updateTrustCredentials(nodeAuthorities);
                raftNodes.updateTrustCredentials(nodeAuthorities);
            } else {
                nodes.useSystemDefaultTrustCerts();
            }
            clients.updateTrustCredentials(clientAuthorities);
        } catch (GeneralSecurityException e) {
            throw new IOException("the authorities in tls.ca or tls.client-ca cannot be used: " + e.getMessage(), e);
        }
        key.replace(privateKey, chain);
        problems = TlsProblems.certificate(config, chain, nodeAuthorities);
    }

    /** {@return the certificates in a file; none if the configuration does not name it} */
    private X509Certificate[] certificates(ConfigKey<Optional<Path>> name, Map<ConfigKey<?>, ByteBuffer> content)
            throws IOException {
        if (!content.containsKey(name)) {
            return new X509Certificate[0];
        }
        try {
            return Pem.certificates(
                            name + ": " + config.get(name).orElseThrow(),
                            content.get(name).array())
                    .toArray(X509Certificate[]::new);
        } catch (GeneralSecurityException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private PrivateKey privateKey(Map<ConfigKey<?>, ByteBuffer> content, X509Certificate own) throws IOException {
        String problem = "tls.key: " + config.get(ConfigKeys.TLS_KEY).orElseThrow()
                + " contains no private key that fits " + own.getSubjectX500Principal();
        try {
            PrivateKey found = PrivateKeys.read(
                    Objects.requireNonNull(content.get(ConfigKeys.TLS_KEY)).array());
            if (PrivateKeys.fits(found, own)) {
                return found;
            }
        } catch (GeneralSecurityException e) {
            throw new IOException(problem + ": " + e.getMessage(), e);
        }
        throw new IOException(problem);
    }

    /**
     * Reads the files again if a second has passed, and uses them if they have changed. Only one thread may call it.
     */
    public void reloadIfChanged() {
        if (System.nanoTime() - checkedNanos < CHECK_NANOS) {
            return;
        }
        checkedNanos = System.nanoTime();
        try {
            Map<ConfigKey<?>, ByteBuffer> content = read();
            if (!content.equals(used)) {
                use(content);
                used = content;
                LOG.info("New connections use the changed certificates. The one of this node expires on {}", expires());
            }
            lastProblem = "";
            loggedProblem = "";
        } catch (IOException e) {
            String problem = String.valueOf(e.getMessage());
            // Certificate and key are two files. If only one has been replaced yet, the next attempt succeeds.
            if (problem.equals(lastProblem) && !problem.equals(loggedProblem)) {
                LOG.error("Cannot use the changed certificates; the previous ones stay in use: {}", problem);
                loggedProblem = problem;
            }
            lastProblem = problem;
        }
    }

    /** {@return the certificate that this node shows on new connections} */
    public X509Certificate own() {
        return key.current().chain().getFirst();
    }

    /** {@return when the certificate of this node expires} */
    public Instant expires() {
        return own().getNotAfter().toInstant();
    }

    /** {@return how long the certificate of this node is valid, from its start to its end} */
    public Duration lifetime() {
        X509Certificate own = own();
        return Duration.between(
                own.getNotBefore().toInstant(), own.getNotAfter().toInstant());
    }

    /** {@return the problem if the certificate of this node is valid only from a later time} */
    public Optional<Trouble> notValidYet(Instant now) {
        return Optional.of(own().getNotBefore().toInstant())
                .filter(now::isBefore)
                .map(from -> new Trouble(
                        Trouble.Kind.CERTIFICATE_INVALID,
                        "the certificate is not valid before " + from + ": check the clock of this host"));
    }

    /** Decides from now on, at all ports, which certificates belong to present and to former members. */
    public void use(KnownHosts hosts) {
        knownHosts = hosts;
        raft.refuse(hosts.former());
    }

    /** {@return the members whose certificates count} */
    public KnownHosts knownHosts() {
        return knownHosts;
    }

    /** {@return whether only its certificate proves that a request comes from another member} */
    public boolean identifiesMembers() {
        return config.get(ConfigKeys.TLS_RAFT) == RaftEncryption.REQUIRED;
    }

    /** {@return whether only {@code tls.ca} has signed the certificate of a connection} It then names no principal. */
    public static boolean isOfMember(SSLSession tls) {
        return tls.getValue(OF_MEMBER) != null;
    }

    /** {@return whether the files have changed, but cannot be used} */
    boolean hasRefusedFiles() {
        return !loggedProblem.isEmpty();
    }

    /** {@return reasons why clients or other nodes will refuse the certificate of this node} */
    public List<Trouble> problems() {
        return problems;
    }

    /** {@return whether clients must show a certificate} */
    public boolean requiresClientCertificates() {
        return config.get(ConfigKeys.TLS_CLIENT_CA).isPresent();
    }

    private SslContextBuilder server(ClientAuth clientAuth) {
        SslContextBuilder server = SslContextBuilder.forServer(key).sessionTimeout(SESSION_SECONDS);
        return requiresClientCertificates()
                ? server.trustManager(new ClientPortTrust(Optional.of(clients), raftNodes, false, this::knownHosts))
                        .clientAuth(clientAuth)
                : server;
    }

    /**
     * {@return TLS for the HTTP port} It verifies the certificate of a client, but also accepts a client without one,
     * because health probes have none. The port must check {@link #requiresClientCertificates} for each request.
     */
    public SslContext httpServerContext() {
        return httpServerContext;
    }

    /** {@return TLS for the ports of other protocols, such as Redis} */
    public SslContext serverContext() {
        return serverContext;
    }

    /** {@return TLS for the port for gRPC clients} */
    public SslContext grpcServerContext() {
        return grpcServerContext;
    }

    /** {@return TLS for gRPC connections to other nodes, to which this node shows its own certificate} */
    public SslContext grpcClientContext() {
        return grpcClientContext;
    }

    /**
     * {@return TLS for the connections between nodes; none if the configuration switches it off or names no authority}
     */
    public PeerTls raft() {
        return raft;
    }

    private PeerTls newRaftTls() {
        RaftEncryption mode = config.get(ConfigKeys.TLS_RAFT);
        if (mode == RaftEncryption.INSECURE || config.get(ConfigKeys.TLS_CA).isEmpty()) {
            return PeerTls.none();
        }
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(new KeyManager[] {key}, new TrustManager[] {raftNodes}, null);
            context.getServerSessionContext().setSessionTimeout(SESSION_SECONDS);
            return PeerTls.of(context, mode == RaftEncryption.REQUIRED);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }
}
