package io.holdfast.client;

import java.nio.file.Path;
import java.util.Optional;

/**
 * The settings for encrypted connections. All files are in PEM format.
 *
 * <p>A client uses changed files for its next connections. While one of them is incomplete, or the key does not belong
 * to the certificate, it keeps the previous ones.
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
}
