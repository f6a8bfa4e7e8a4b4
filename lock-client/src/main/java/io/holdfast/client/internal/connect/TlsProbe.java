package io.holdfast.client.internal.connect;

import com.google.common.net.HostAndPort;
import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import io.holdfast.client.spi.Endpoints.TlsMismatch;
import io.holdfast.protocol.Pem;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether a port uses TLS and asks for a client certificate. It sends no request and no credentials.
 *
 * <p>With TLS 1.3, the handshake of a client ends before the node checks its certificate. The client then usually sees
 * only a broken connection. So the probe records whether the node asks for a certificate during the handshake.
 */
final class TlsProbe extends X509ExtendedKeyManager {
    private static final int TIMEOUT_MILLIS = 3_000;

    private boolean isAsked;

    private TlsProbe() {}

    /** {@return how the port differs from the credentials of a client whose connection it has closed} */
    static Optional<TlsMismatch> diagnose(String endpoint, ChannelCredentials credentials) {
        TlsChannelCredentials tls = credentials instanceof TlsChannelCredentials it ? it : null;
        TlsProbe probe = new TlsProbe();
        boolean isEncrypted = true;
        try {
            probe.handshake(endpoint, tls == null ? null : tls.getRootCertificates());
        } catch (IOException | GeneralSecurityException e) {
            if (tls != null && String.valueOf(e.getMessage()).contains("unrecognized SSL message")) {
                return mismatch("NOT_ENCRYPTED", "its port is not encrypted, but this client uses TLS");
            }
            isEncrypted = probe.isAsked || e.getCause() instanceof CertificateException;
        }
        if (tls == null) {
            return isEncrypted
                    ? mismatch(
                            "TLS_REQUIRED",
                            "its port uses TLS, but this client does not: add --tls-ca (Java: ClientBuilder.tls)")
                    : Optional.empty();
        }
        if (!probe.isAsked) {
            return Optional.empty();
        }
        return mismatch(
                "CERTIFICATE_REQUIRED",
                tls.getCertificateChain() == null
                        ? "it requires a client certificate: add --tls-certificate and --tls-key (Java: ClientTls.withCertificate)"
                        : "it seems to refuse the certificate of this client: check that it has not expired, and that an authority in the node's tls.client-ca has signed it");
    }

    private static Optional<TlsMismatch> mismatch(String kind, String message) {
        return Optional.of(new TlsMismatch(kind, message));
    }

    /** {@return a socket that is not connected, trusts the authorities of a client, and shows no certificate} */
    static Socket newSocket(TlsChannelCredentials credentials) throws IOException, GeneralSecurityException {
        return new TlsProbe().socket(credentials.getRootCertificates());
    }

    private SSLSocket socket(byte @Nullable [] authorities) throws IOException, GeneralSecurityException {
        KeyStore trusted = null; // the authorities of the JVM
        if (authorities != null) {
            trusted = KeyStore.getInstance(KeyStore.getDefaultType());
            trusted.load(null, null);
            for (Certificate authority : Pem.certificates("tls.ca", authorities)) {
                trusted.setCertificateEntry("authority" + trusted.size(), authority);
            }
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(trusted);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(new KeyManager[] {this}, trust.getTrustManagers(), null);
        return (SSLSocket) context.getSocketFactory().createSocket();
    }

    private void handshake(String endpoint, byte @Nullable [] authorities)
            throws IOException, GeneralSecurityException {
        HostAndPort to = HostAndPort.fromString(endpoint);
        try (SSLSocket socket = socket(authorities)) {
            // Without this check, a wrong host name would be reported as a problem of the client certificate.
            SSLParameters checks = socket.getSSLParameters();
            checks.setEndpointIdentificationAlgorithm("HTTPS");
            socket.setSSLParameters(checks);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.connect(new InetSocketAddress(to.getHost(), to.getPort()), TIMEOUT_MILLIS);
            socket.startHandshake();
        }
    }

    @Override
    public @Nullable String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
        isAsked = true;
        return null;
    }

    @Override
    public String @Nullable [] getClientAliases(String keyType, Principal[] issuers) {
        return null;
    }

    @Override
    public @Nullable String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
        return null;
    }

    @Override
    public String @Nullable [] getServerAliases(String keyType, Principal[] issuers) {
        return null;
    }

    @Override
    public X509Certificate @Nullable [] getCertificateChain(String alias) {
        return null;
    }

    @Override
    public @Nullable PrivateKey getPrivateKey(String alias) {
        return null;
    }
}
