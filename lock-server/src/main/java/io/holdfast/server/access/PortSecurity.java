package io.holdfast.server.access;

import io.grpc.netty.NettyChannelBuilder;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.net.ClientLimits;
import io.holdfast.server.tls.NodeCertificates;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** TLS, access control and limits, for the ports of this node and for its connections to other nodes. Thread safe. */
public final class PortSecurity {
    /** No encryption, and everybody can do everything. */
    public static final PortSecurity NONE = plain(new AccessControl(Optional.empty(), AuditLog.NONE));

    private final Optional<NodeCertificates> certificates;
    private final AccessControl access;
    private final ClientLimits limits;

    private PortSecurity(Optional<NodeCertificates> certificates, AccessControl access, ClientLimits limits) {
        this.limits = limits;
        this.certificates = certificates;
        this.access = access;
    }

    /** {@return access control without encryption and without limits for clients} */
    public static PortSecurity plain(AccessControl access) {
        return plain(access, ClientLimits.NONE);
    }

    /** {@return access control without encryption} */
    public static PortSecurity plain(AccessControl access, ClientLimits limits) {
        return new PortSecurity(Optional.empty(), access, limits);
    }

    /**
     * Reads the certificates, keys and access tokens that a configuration names.
     *
     * @param config the configuration
     * @return the security of the node's ports and of its connections to other nodes
     * @throws IOException if a file cannot be used; the message names its key and the file
     */
    public static PortSecurity of(ServerConfig config) throws IOException {
        Optional<Path> tokenFile = config.get(ConfigKeys.ACCESS_TOKENS);
        Optional<AccessTokens> tokens = tokenFile.isEmpty() ? Optional.empty() : Optional.of(tokens(tokenFile.get()));
        Optional<NodeCertificates> certificates = NodeCertificates.of(config);
        if (tokens.filter(it -> it.own().isEmpty()).isPresent()
                && config.members().size() > 1
                && certificates.filter(NodeCertificates::identifiesMembers).isEmpty()) {
            throw new IOException(
                    "access.tokens: " + tokenFile.orElseThrow() + " has only hashes, so the members cannot"
                            + " prove to each other who they are; set tls.raft to required, or write out a token for them");
        }
        return new PortSecurity(
                certificates,
                new AccessControl(
                        tokens, certificates, config.get(ConfigKeys.MEMBERS_ARE_ADMINISTRATORS), AuditLog.of(config)),
                ClientLimits.of(config));
    }

    /** {@return the certificates of this node; empty without encryption} */
    public Optional<NodeCertificates> certificates() {
        return certificates;
    }

    private static AccessTokens tokens(Path file) throws IOException {
        try {
            return AccessTokens.in(file);
        } catch (IOException e) {
            throw new IOException("access.tokens: " + e.getMessage(), e);
        }
    }

    /** {@return the check of credentials and permissions} */
    public AccessControl access() {
        return access;
    }

    /** {@return the limits for each client, and the memory that all ports share} */
    public ClientLimits limits() {
        return limits;
    }

    /** Secures a connection to another node. */
    public void secure(NettyChannelBuilder channel) {
        certificates.ifPresentOrElse(it -> channel.sslContext(it.grpcClientContext()), channel::usePlaintext);
        channel.intercept(access.forwarding().nodeCredentials());
    }
}
