package io.holdfast.client.internal.credentials;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import io.holdfast.client.ClientTls;
import io.holdfast.client.HoldfastException;
import io.holdfast.protocol.Pem;
import io.holdfast.protocol.PrivateKeys;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The authority, the certificate and the key of a client. Reads them again when they have changed. Thread safe. */
public final class TlsFiles implements Supplier<ChannelCredentials> {
    private static final Logger LOG = LoggerFactory.getLogger(TlsFiles.class);
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final ClientTls files;

    // One thread at a time reads the files and writes the fields below. The others do not wait.
    private final AtomicBoolean isReading = new AtomicBoolean();
    private volatile ChannelCredentials credentials;
    private volatile long checkedNanos = System.nanoTime();
    private Contents seen;
    private String problem = "";

    /** The bytes of each file as text; empty for a file that is not given. */
    private record Contents(String ca, String certificate, String key) {}

    /**
     * Reads the files.
     *
     * @throws HoldfastException.InvalidArgument if one cannot be read or is invalid
     */
    public TlsFiles(ClientTls files) {
        this.files = files;
        try {
            this.seen = read();
            this.credentials = credentialsOf(seen, false);
        } catch (IOException | CertificateException e) {
            throw new HoldfastException.InvalidArgument("tls", "cannot read a TLS file: " + describe(e));
        } catch (GeneralSecurityException e) {
            throw new HoldfastException.InvalidArgument(
                    "tls.key", "cannot use the private key in " + files.key().orElseThrow() + ": " + e.getMessage());
        }
    }

    /** {@return the last files that were valid together; the same object while they are unchanged} */
    @Override
    public ChannelCredentials get() {
        if (System.nanoTime() - checkedNanos > CHECK_NANOS && isReading.compareAndSet(false, true)) {
            try {
                checkedNanos = System.nanoTime();
                readIfChanged();
            } finally {
                isReading.set(false);
            }
        }
        return credentials;
    }

    private void readIfChanged() {
        // A pipe can be read only once.
        if (!Stream.of(files.ca(), files.certificate(), files.key())
                .flatMap(Optional::stream)
                .allMatch(it -> Files.isRegularFile(it) || Files.notExists(it))) {
            return;
        }
        try {
            Contents present = read();
            if (!present.equals(seen)) {
                credentials = credentialsOf(present, true);
                seen = present;
            }
            problem = "";
        } catch (IOException | GeneralSecurityException e) {
            String why = describe(e);
            if (!why.equals(problem)) {
                problem = why;
                // In another thread, because a blocked log must not delay a renewal (I11).
                var unused = CompletableFuture.runAsync(() -> LOG.warn("The previous TLS files stay in use: {}", why));
            }
        }
    }

    private static String describe(Exception e) {
        return e.getMessage() + (e instanceof NoSuchFileException ? " (No such file or directory)" : "");
    }

    private Contents read() throws IOException {
        return new Contents(read(files.ca()), read(files.certificate()), read(files.key()));
    }

    private static String read(Optional<Path> file) throws IOException {
        return file.isPresent() ? new String(Files.readAllBytes(file.get()), ISO_8859_1) : "";
    }

    /**
     * Passes the files to gRPC in the only forms that it reads. It would accept invalid ones, and then fail each
     * connection.
     *
     * @param isChanged whether only one of certificate and key can be new. The check would delay the start of a command
     */
    private ChannelCredentials credentialsOf(Contents contents, boolean isChanged)
            throws IOException, GeneralSecurityException {
        TlsChannelCredentials.Builder result = TlsChannelCredentials.newBuilder();
        if (files.ca().isPresent()) {
            result.trustManager(stream(Pem.text(certificates(files.ca().get(), contents.ca()))));
        }
        if (files.certificate().isPresent()) {
            List<X509Certificate> chain = certificates(files.certificate().get(), contents.certificate());
            PrivateKey key = PrivateKeys.read(contents.key().getBytes(ISO_8859_1));
            if (isChanged && !PrivateKeys.fits(key, chain.get(0))) {
                throw new GeneralSecurityException(files.key().orElseThrow() + " is not the key of "
                        + files.certificate().get());
            }
            result.keyManager(stream(Pem.text(chain)), stream(PrivateKeys.text(key)));
        }
        return result.build();
    }

    private static List<X509Certificate> certificates(Path file, String content) throws CertificateException {
        return Pem.certificates(file.toString(), content.getBytes(ISO_8859_1));
    }

    private static InputStream stream(String text) {
        return new ByteArrayInputStream(text.getBytes(ISO_8859_1));
    }
}
