package io.holdfast.jepsen.wire;

import io.holdfast.protocol.Pem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

/**
 * Adds TLS to the sockets of a load. Each handshake is a full one for the node, as with separate clients. The harness
 * shares the processors with the nodes, so it offers only one key share, and verifies each certificate only once.
 * Thread safe.
 */
public final class ClientTlsLayer {
    private final SSLContext context;
    private final AtomicLong handshakes = new AtomicLong();

    /** Trusts the certificates that the authority in a PEM file has signed. */
    public ClientTlsLayer(Path authority) {
        try {
            PublicKey key = Pem.certificates(authority).getFirst().getPublicKey();
            context = SSLContext.getInstance("TLSv1.3");
            context.init(null, new TrustManager[] {new SignatureCheck(key)}, null);
            context.getClientSessionContext().setSessionCacheSize(1);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + authority, e);
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException(authority + " is not a certificate", e);
        }
    }

    /** {@return a socket on top of a connected one, after the handshake} */
    Socket secure(Socket connected, List<String> applicationProtocols, Duration timeout) throws IOException {
        // The JDK resumes sessions by the name of the peer.
        String peer = "node-" + handshakes.incrementAndGet();
        SSLSocket socket =
                (SSLSocket) context.getSocketFactory().createSocket(connected, peer, connected.getPort(), true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setProtocols(new String[] {"TLSv1.3"});
        parameters.setNamedGroups(new String[] {"x25519"});
        parameters.setApplicationProtocols(applicationProtocols.toArray(String[]::new));
        socket.setSSLParameters(parameters);
        connected.setSoTimeout(Math.toIntExact(timeout.toMillis()));
        socket.startHandshake();
        connected.setSoTimeout(0);
        return socket;
    }

    private static final class SignatureCheck implements X509TrustManager {
        private final PublicKey authority;
        private final Set<X509Certificate> verified = ConcurrentHashMap.newKeySet();

        SignatureCheck(PublicKey authority) {
            this.authority = authority;
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
            if (verified.contains(chain[0])) {
                return;
            }
            try {
                chain[0].verify(authority);
            } catch (GeneralSecurityException e) {
                throw new CertificateException("the cluster's authority has not signed the certificate", e);
            }
            verified.add(chain[0]);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
            throw new CertificateException("the harness accepts no connections");
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
