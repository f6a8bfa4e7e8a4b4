package io.holdfast.server.tls;

import io.holdfast.protocol.PemCertificates;
import java.io.ByteArrayInputStream;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Base64;

/** Reads the text form of certificates, and writes that of certificates and private keys. */
final class Pem {
    private Pem() {}

    /** {@return the certificates in a text, at least one} */
    static X509Certificate[] certificates(byte[] text) throws CertificateException {
        X509Certificate[] found = CertificateFactory.getInstance("X.509")
                .generateCertificates(new ByteArrayInputStream(PemCertificates.withoutKeys(text)))
                .stream()
                .map(X509Certificate.class::cast)
                .toArray(X509Certificate[]::new);
        if (found.length == 0) {
            throw new CertificateException("no certificate was found");
        }
        return found;
    }

    /** {@return the text of a certificate or key} */
    static String text(String type, byte[] encoded) {
        return "-----BEGIN " + type + "-----\n"
                + Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(encoded) + "\n-----END " + type
                + "-----\n";
    }
}
