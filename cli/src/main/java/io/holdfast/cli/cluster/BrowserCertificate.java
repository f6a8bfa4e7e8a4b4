package io.holdfast.cli.cluster;

import io.holdfast.cli.process.SecretFiles;
import io.holdfast.protocol.Pem;
import io.holdfast.protocol.PrivateKeys;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyStore;
import java.security.cert.Certificate;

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
        try {
            Key key = PrivateKeys.read(Files.readAllBytes(folder.resolve(name + ".key")));
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(null, null);
            store.setKeyEntry(name, key, PASSWORD.toCharArray(), chain(folder, name));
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
    private static Certificate[] chain(Path folder, String name) throws IOException {
        return new Certificate[] {
            Pem.certificates(folder.resolve(name + ".pem")).getFirst()
        };
    }

    private static void write(KeyStore store, Path file) throws IOException {
        try (OutputStream out = Files.newOutputStream(file)) {
            store.store(out, PASSWORD.toCharArray());
        } catch (GeneralSecurityException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
