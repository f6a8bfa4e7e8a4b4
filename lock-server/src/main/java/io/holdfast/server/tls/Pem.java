package io.holdfast.server.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads and writes the text form of certificates and private keys. */
final class Pem {
    private static final Pattern KEY = Pattern.compile("-----BEGIN PRIVATE KEY-----([^-]*)-----END PRIVATE KEY-----");

    private Pem() {}

    /** {@return the certificates in a text, at least one} */
    static X509Certificate[] certificates(byte[] text) throws CertificateException {
        X509Certificate[] found =
                CertificateFactory.getInstance("X.509").generateCertificates(new ByteArrayInputStream(text)).stream()
                        .map(X509Certificate.class::cast)
                        .toArray(X509Certificate[]::new);
        if (found.length == 0) {
            throw new CertificateException("no certificate was found");
        }
        return found;
    }

    /** {@return the first private key in a text, in PKCS #8 without a password} */
    static PrivateKey privateKey(byte[] text) throws GeneralSecurityException {
        Matcher key = KEY.matcher(new String(text, ISO_8859_1));
        if (key.find()) {
            PKCS8EncodedKeySpec encoded;
            try {
                encoded = new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(key.group(1)));
            } catch (IllegalArgumentException e) {
                throw new InvalidKeySpecException("the Base64 of the private key is damaged", e);
            }
            for (String algorithm : List.of("RSA", "EC", "EdDSA")) {
                try {
                    return KeyFactory.getInstance(algorithm).generatePrivate(encoded);
                } catch (InvalidKeySpecException e) {
                    // a key for another algorithm
                }
            }
        }
        throw new InvalidKeySpecException("no private key in PKCS #8 was found");
    }

    /** {@return the text of a certificate or key} */
    static String text(String type, byte[] encoded) {
        return "-----BEGIN " + type + "-----\n"
                + Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(encoded) + "\n-----END " + type
                + "-----\n";
    }
}
