package io.holdfast.protocol;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;

/** Reads and writes the text form of certificates in the same way for nodes, commands and clients. */
public final class Pem {
    private static final Pattern KEY = Pattern.compile(
            "-----BEGIN ([A-Z ]*PRIVATE KEY|EC PARAMETERS)-----.*?-----END \\1-----\\s*", Pattern.DOTALL);
    private static final Pattern MARK = Pattern.compile("-----(BEGIN|END) [A-Z0-9 ]+-----");

    private Pem() {}

    /**
     * {@return the certificates in a file, at least one}
     *
     * @param file can also contain private keys and comments
     * @throws IOException if it cannot be read, or is no file of certificates
     */
    public static List<X509Certificate> certificates(Path file) throws IOException {
        try {
            return certificates(file.toString(), Files.readAllBytes(file));
        } catch (CertificateException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /**
     * {@return the certificates in the content of a file, at least one}
     *
     * @param name what an error calls the file
     * @param content can also contain private keys and comments
     * @throws CertificateException if there is none, or one is damaged or incomplete
     */
    public static List<X509Certificate> certificates(String name, byte[] content) throws CertificateException {
        // The JDK fails at a private key, and needs BEGIN and END on lines without other characters.
        String text = KEY.matcher(new String(content, ISO_8859_1)).replaceAll("");
        byte[] prepared = MARK.matcher(text).replaceAll("\n$0\n").getBytes(ISO_8859_1);
        if (text.lastIndexOf("-----BEGIN") > text.lastIndexOf("-----END ")
                || MARK.matcher(text).results().count() % 2 != 0) {
            // The JDK would leave out the last certificate.
            throw new CertificateException(name + " is incomplete: a line with BEGIN has none with END");
        }
        String problem = name + " contains no certificates in PEM, or is not saved as UTF-8";
        List<X509Certificate> found;
        try {
            found =
                    CertificateFactory.getInstance("X.509")
                            .generateCertificates(new ByteArrayInputStream(prepared))
                            .stream()
                            .map(X509Certificate.class::cast)
                            .toList();
        } catch (CertificateException e) {
            throw new CertificateException(problem + ": " + e.getMessage(), e);
        }
        if (found.isEmpty()) {
            throw new CertificateException(problem);
        }
        return found;
    }

    /**
     * {@return the text of certificates}
     *
     * @param certificates in their order
     * @throws IOException if one cannot be encoded
     */
    public static String text(List<X509Certificate> certificates) throws IOException {
        StringBuilder text = new StringBuilder();
        try {
            for (X509Certificate it : certificates) {
                text.append(block("CERTIFICATE", it.getEncoded()));
            }
        } catch (CertificateException e) {
            throw new IOException(e.getMessage(), e);
        }
        return text.toString();
    }

    static String block(String type, byte[] encoded) {
        String base64 = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(encoded);
        return "-----BEGIN " + type + "-----\n" + base64 + "\n-----END " + type + "-----\n";
    }
}
