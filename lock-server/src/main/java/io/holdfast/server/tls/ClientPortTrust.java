package io.holdfast.server.tls;

import io.holdfast.statemachine.ratis.identity.FormerMembers;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import java.io.IOException;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Checks certificates at a port for clients. It accepts clients by {@code tls.client-ca}, unless they show the
 * certificate of a removed member. Thread safe.
 *
 * <p>Members forward their requests to the gRPC port. That port accepts a member as the Raft port does: the certificate
 * must be signed by {@code tls.ca}, and must name the host of a member. The host is checked because that authority may
 * have signed many other certificates. The port also accepts the authority's own certificate, with which an operator
 * who is locked out proves possession of the authority's key.
 */
final class ClientPortTrust extends X509ExtendedTrustManager {
    private final Optional<X509ExtendedTrustManager> clients;
    private final X509ExtendedTrustManager nodes;
    private final boolean admitsMembers;
    private final Supplier<KnownHosts> known;

    /**
     * Combines two authorities.
     *
     * @param clients empty if clients need no certificate. The port then accepts each one, and none names a principal
     */
    ClientPortTrust(
            Optional<X509ExtendedTrustManager> clients,
            X509ExtendedTrustManager nodes,
            boolean admitsMembers,
            Supplier<KnownHosts> known) {
        this.clients = clients;
        this.nodes = nodes;
        this.admitsMembers = admitsMembers;
        this.known = known;
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        Optional<ShownCertificate> shown = signedForNodes(chain, authType, engine);
        shown.ifPresent(it -> engine.getHandshakeSession().putValue(ShownCertificate.SESSION_VALUE, it));
        if (clients.isEmpty()) {
            return;
        }
        if (shown.filter(it -> it.isOfFormerMember(known.get())).isPresent()) {
            throw new CertificateException("the certificate belongs to a member that was removed");
        }
        try {
            clients.get().checkClientTrusted(chain, authType, engine);
        } catch (CertificateException notClient) {
            if (!admitsMembers
                    || shown.filter(it -> it.isAuthority() || it.isOfMember(known.get()))
                            .isEmpty()) {
                throw notClient;
            }
            engine.getHandshakeSession().putValue(NodeCertificates.OF_MEMBER, true);
        }
    }

    private Optional<ShownCertificate> signedForNodes(X509Certificate[] chain, String authType, SSLEngine engine) {
        try {
            nodes.checkClientTrusted(chain, authType, engine);
            boolean isAuthority = Stream.of(nodes.getAcceptedIssuers())
                    .anyMatch(it ->
                            it.getBasicConstraints() >= 0 && it.getPublicKey().equals(chain[0].getPublicKey()));
            return Optional.of(
                    new ShownCertificate(PeerTls.hosts(chain[0]), FormerMembers.keyOf(chain[0]), isAuthority));
        } catch (CertificateException | IOException e) {
            return Optional.empty();
        }
    }

    /**
     * Returns the authorities of both clients and nodes. The list must include {@code tls.ca}, because a TLS client
     * presents a certificate only if the port names its authority.
     */
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return Stream.concat(clients.stream(), Stream.of(nodes))
                .flatMap(it -> Stream.of(it.getAcceptedIssuers()))
                .distinct()
                .toArray(X509Certificate[]::new);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        throw onlyForPorts();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        throw onlyForPorts();
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        throw onlyForPorts();
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        throw onlyForPorts();
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        throw onlyForPorts();
    }

    private static CertificateException onlyForPorts() {
        return new CertificateException("only connections to the ports for clients are checked here");
    }
}
