package io.holdfast.protocol;

import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/** Prepares a file for the JDK's reader of certificates, which fails at a private key. */
public final class PemCertificates {
    private static final Pattern KEY = Pattern.compile(
            "-----BEGIN ([A-Z ]*PRIVATE KEY|EC PARAMETERS)-----.*?-----END \\1-----\\s*", Pattern.DOTALL);

    private PemCertificates() {}

    /**
     * {@return the content of a file without its private keys}
     *
     * @param content certificates in PEM or DER, and keys in PEM
     */
    public static byte[] withoutKeys(byte[] content) {
        return KEY.matcher(new String(content, StandardCharsets.ISO_8859_1))
                .replaceAll("")
                .getBytes(StandardCharsets.ISO_8859_1);
    }
}
