package io.holdfast.client;

import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import io.holdfast.protocol.PemCertificates;
import io.holdfast.protocol.PrivateKeys;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.Optional;

/**
 * The settings for encrypted connections. All files are in PEM format.
 *
 * @param ca the authority that signs the certificates of the nodes; empty for the authorities that the JVM trusts
 * @param certificate the client's own certificate, if the nodes require one
 * @param key the private key of that certificate, in PKCS #8, PKCS #1 or SEC 1, without a password
 */
public record ClientTls(Optional<Path> ca, Optional<Path> certificate, Optional<Path> key) {
    /** Trusts the authorities that the JVM trusts. */
    public static final ClientTls SYSTEM = new ClientTls(Optional.empty(), Optional.empty(), Optional.empty());

    /** Checks that certificate and key are given together. */
    public ClientTls {
        if (certificate.isPresent() != key.isPresent()) {
            throw new HoldfastException.InvalidArgument(
                    "tls.key", "tls.certificate and tls.key go together; only one of them is given");
        }
    }

    /**
     * {@return settings that trust one authority}
     *
     * @param ca the authority that signs the certificates of the nodes
     */
    public static ClientTls trusting(Path ca) {
        return new ClientTls(Optional.of(ca), Optional.empty(), Optional.empty());
    }

    /**
     * {@return a copy with a certificate for the client}
     *
     * @param own the certificate
     * @param itsKey its private key
     */
    public ClientTls withCertificate(Path own, Path itsKey) {
        return new ClientTls(ca, Optional.of(own), Optional.of(itsKey));
    }

    ChannelCredentials credentials() {
        TlsChannelCredentials.Builder credentials = TlsChannelCredentials.newBuilder();
        try {
            if (ca.isPresent()) {
                credentials.trustManager(certificatesIn(ca.get()));
            }
            if (certificate.isPresent() && key.isPresent()) {
                credentials.keyManager(certificatesIn(certificate.get()), inPkcs8(key.get()));
            }
        } catch (IOException e) {
            throw new HoldfastException.InvalidArgument(
                    "tls",
                    "cannot read a TLS file: "
                            + (e instanceof NoSuchFileException
                                    ? e.getMessage() + " (No such file or directory)"
                                    : e.getMessage()));
        }
        return credentials.build();
    }

    private static InputStream certificatesIn(Path file) throws IOException {
        return new ByteArrayInputStream(PemCertificates.withoutKeys(Files.readAllBytes(file)));
    }

    /** {@return a key in the only form that gRPC reads} */
    private static InputStream inPkcs8(Path file) throws IOException {
        try {
            String base64 = Base64.getEncoder()
                    .encodeToString(PrivateKeys.read(Files.readAllBytes(file)).getEncoded());
            return new ByteArrayInputStream(("-----BEGIN PRIVATE KEY-----\n" + base64 + "\n-----END PRIVATE KEY-----\n")
                    .getBytes(StandardCharsets.US_ASCII));
        } catch (GeneralSecurityException e) {
            throw new HoldfastException.InvalidArgument(
                    "tls.key", "cannot use the private key in " + file + ": " + e.getMessage());
        }
    }
}
