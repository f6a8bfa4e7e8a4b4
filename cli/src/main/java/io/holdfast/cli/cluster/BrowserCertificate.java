package io.holdfast.cli.cluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.cli.process.SecretFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;

/** Puts the certificate and the key of a client into a PKCS #12 file, which browsers and Java programs can import. */
final class BrowserCertificate {
    static final String ENDING = ".p12";

    /** Some browsers refuse a file without a password. Its mode protects the file, like that of the key. */
    static final String PASSWORD = "holdfast";

    private BrowserCertificate() {}

    /**
     * Makes {@code NAME.p12} from the files {@code NAME.pem} and {@code NAME.key} of {@link CertificateFiles}. Replaces
     * an earlier result of this method, and leaves any other file with this name as it is.
     */
    static void make(Path folder, String name) throws IOException {
        Path file = folder.resolve(name + ENDING);
        if (Files.exists(file) && !isOwn(file, name)) {
            return;
        }
        Files.deleteIfExists(file);
        String key = Files.readString(folder.resolve(name + ".key"), ISO_8859_1).replaceAll("-----[A-Z ]+-----", "");
        try {
            Certificate[] chain = chain(folder, name);
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(null, null);
            store.setKeyEntry(
                    name,
                    KeyFactory.getInstance(chain[0].getPublicKey().getAlgorithm())
                            .generatePrivate(new PKCS8EncodedKeySpec(
                                    Base64.getMimeDecoder().decode(key))),
                    PASSWORD.toCharArray(),
                    chain);
            SecretFiles.create(file);
            write(store, file);
        } catch (GeneralSecurityException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private static boolean isOwn(Path file, String name) {
        try {
            return KeyStore.getInstance(file.toFile(), PASSWORD.toCharArray()).isKeyEntry(name);
        } catch (IOException | GeneralSecurityException e) {
            return false;
        }
    }

    /**
     * Puts the present {@code NAME.pem} into {@code NAME.p12}.
     *
     * @return false if {@link #make} has not made that file, which then stays as it is
     */
    static boolean renew(Path folder, String name) throws IOException {
        Path file = folder.resolve(name + ENDING);
        KeyStore store;
        try {
            store = KeyStore.getInstance(file.toFile(), PASSWORD.toCharArray());
            Key key = store.getKey(name, PASSWORD.toCharArray());
            store.setKeyEntry(name, key, PASSWORD.toCharArray(), chain(folder, name));
        } catch (IOException | GeneralSecurityException e) {
            return false; // another password, or no key with this name
        }
        write(store, file);
        return true;
    }

    /** The servers know the authority, so the chain need not contain it. */
    private static Certificate[] chain(Path folder, String name) throws IOException, GeneralSecurityException {
        try (InputStream in = Files.newInputStream(folder.resolve(name + ".pem"))) {
            return new Certificate[] {CertificateFactory.getInstance("X.509").generateCertificate(in)};
        }
    }

    private static void write(KeyStore store, Path file) throws IOException {
        try (OutputStream out = Files.newOutputStream(file)) {
            store.store(out, PASSWORD.toCharArray());
        } catch (GeneralSecurityException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
