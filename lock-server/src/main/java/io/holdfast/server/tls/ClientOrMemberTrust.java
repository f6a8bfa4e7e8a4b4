package io.holdfast.server.tls;

import io.holdfast.statemachine.ratis.wire.PeerTls;
import java.io.IOException;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Checks certificates at the client port, to which the other members forward their requests. It accepts clients by
 * {@code tls.client-ca}, and members as the Raft port does: by {@code tls.ca}, and only with the host of a member. That
 * authority may have signed many other certificates, which must stay out. Thread safe.
 */
final class ClientOrMemberTrust extends X509ExtendedTrustManager {
    private final X509ExtendedTrustManager clients;
    private final X509ExtendedTrustManager nodes;
    private final Supplier<List<String>> memberAddresses;

    /**
     * Combines two authorities.
     *
     * @param memberAddresses returns each present {@code HOST:PORT} of the members
     */
    ClientOrMemberTrust(
            X509ExtendedTrustManager clients, X509ExtendedTrustManager nodes, Supplier<List<String>> memberAddresses) {
        this.clients = clients;
        this.nodes = nodes;
        this.memberAddresses = memberAddresses;
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        try {
            clients.checkClientTrusted(chain, authType, engine);
        } catch (CertificateException notClient) {
            if (!isForMember(chain[0])) {
                throw notClient;
            }
            nodes.checkClientTrusted(chain, authType, engine);
            engine.getHandshakeSession().putValue(NodeCertificates.OF_MEMBER, true);
        }
    }

    private boolean isForMember(X509Certificate certificate) throws CertificateException {
        try {
            for (String address : memberAddresses.get()) {
                if (PeerTls.isFor(certificate, address)) {
                    return true;
                }
            }
            return false;
        } catch (IOException e) {
            throw new CertificateException(e);
        }
    }

    /** Nodes show their certificate whichever authorities the port names. */
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return clients.getAcceptedIssuers();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        throw onlyForThePort();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        throw onlyForThePort();
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        throw onlyForThePort();
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        throw onlyForThePort();
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        throw onlyForThePort();
    }

    private static CertificateException onlyForThePort() {
        return new CertificateException("only connections to the client port are checked here");
    }
}
