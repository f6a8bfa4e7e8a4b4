package io.holdfast.server.tls;

import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.RaftEncryption;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.health.Trouble;
import io.holdfast.server.health.Trouble.Kind;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/** Finds problems in the encryption of a node that do not keep it from starting. */
public final class TlsProblems {
    private TlsProblems() {}

    /**
     * {@return the problem if the Raft port still accepts connections without TLS, although the node has certificates}
     */
    public static Optional<Trouble> openRaftPort(ServerConfig config) {
        HostPort port = config.get(ConfigKeys.BIND_RAFT);
        if (config.get(ConfigKeys.TLS_RAFT) != RaftEncryption.OPTIONAL
                || config.get(ConfigKeys.TLS_CA).isEmpty()
                || port.isLoopback()) {
            return Optional.empty();
        }
        return Optional.of(new Trouble(
                Kind.RAFT_PORT_OPEN,
                "any program that reaches the Raft port " + port + " can change the cluster. Set tls.raft to required"
                        + " as soon as all nodes have certificates"));
    }

    /**
     * Finds reasons why clients or other nodes will not accept the certificate of a node.
     *
     * @param chain the certificate of the node, followed by those of authorities
     * @param authorities the authorities in {@code tls.ca}; none if it is not set
     */
    static List<Trouble> certificate(ServerConfig config, X509Certificate[] chain, X509Certificate[] authorities)
            throws IOException {
        List<String> problems = new ArrayList<>();
        HostPort address = config.self().client();
        if (!PeerTls.isFor(chain[0], address.toString())) {
            problems.add("the certificate in tls.certificate is not for " + address.host()
                    + ", the host in this node's client address: make a new one with this name");
        }
        if (!isSigned(chain, authorities)) {
            problems.add(
                    authorities.length == 0
                            ? "no public authority has signed the certificate in tls.certificate: set tls.ca to the"
                                    + " authority of the nodes"
                            : "no authority in tls.ca has signed the certificate in tls.certificate, so the other nodes"
                                    + " will refuse it");
        }
        return problems.stream()
                .map(it -> new Trouble(Kind.CERTIFICATE_INVALID, it))
                .toList();
    }

    private static boolean isSigned(X509Certificate[] chain, X509Certificate[] authorities) throws IOException {
        try {
            KeyStore trusted = null;
            if (authorities.length > 0) {
                trusted = KeyStore.getInstance(KeyStore.getDefaultType());
                trusted.load(null, null);
                for (int i = 0; i < authorities.length; i++) {
                    trusted.setCertificateEntry("authority" + i, authorities[i]);
                }
            }
            TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
            factory.init(trusted);
            ((X509TrustManager) factory.getTrustManagers()[0]).checkServerTrusted(chain, "UNKNOWN");
            return true;
        } catch (GeneralSecurityException e) {
            // The health of the node reports the dates of its certificate, because they change its state later.
            return e.getCause() instanceof CertPathValidatorException invalid
                    && invalid.getIndex() == 0
                    && (invalid.getReason() == BasicReason.EXPIRED || invalid.getReason() == BasicReason.NOT_YET_VALID);
        }
    }
}
