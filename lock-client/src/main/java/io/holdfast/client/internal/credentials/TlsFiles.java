package io.holdfast.client.internal.credentials;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import io.holdfast.client.ClientTls;
import io.holdfast.client.HoldfastException;
import io.holdfast.protocol.PemCertificates;
import io.holdfast.protocol.PrivateKeys;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.Base64;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The authority, the certificate and the key of a client. Reads them again when they have changed. Thread safe. */
public final class TlsFiles implements Supplier<ChannelCredentials> {
    private static final Logger LOG = LoggerFactory.getLogger(TlsFiles.class);
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final Pattern PEM_BLOCK =
            Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----.*?-----END \\1-----", Pattern.DOTALL);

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
     * @throws HoldfastException.InvalidArgument if one cannot be read, or the key is invalid
     */
    public TlsFiles(ClientTls files) {
        this.files = files;
        try {
            this.seen = read();
            this.credentials = credentialsOf(seen);
        } catch (IOException e) {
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
                requireValid(present);
                credentials = credentialsOf(present);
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

    /** gRPC would accept invalid files, and then fail each connection. */
    private void requireValid(Contents contents) throws GeneralSecurityException {
        if (files.ca().isPresent()) {
            var unused = firstCertificate(files.ca().get(), contents.ca());
        }
        if (files.certificate().isPresent()) {
            Certificate own = firstCertificate(files.certificate().get(), contents.certificate());
            if (!belongTogether(own, PrivateKeys.read(contents.key().getBytes(ISO_8859_1)))) {
                throw new GeneralSecurityException(files.key().orElseThrow() + " is not the key of "
                        + files.certificate().get());
            }
        }
    }

    private static Certificate firstCertificate(Path file, String content) throws GeneralSecurityException {
        if (PEM_BLOCK.matcher(content).replaceAll("").contains("-----")) {
            throw new GeneralSecurityException(file + " is incomplete");
        }
        Collection<? extends Certificate> all =
                CertificateFactory.getInstance("X.509").generateCertificates(certificatesIn(content));
        if (all.isEmpty()) {
            throw new GeneralSecurityException(file + " contains no certificate");
        }
        return all.iterator().next();
    }

    private static boolean belongTogether(Certificate certificate, PrivateKey key) throws GeneralSecurityException {
        Signature signature = Signature.getInstance(
                switch (key.getAlgorithm()) {
                    case "RSA" -> "SHA256withRSA";
                    case "EC" -> "SHA256withECDSA";
                    default -> key.getAlgorithm();
                });
        signature.initSign(key);
        byte[] signed = signature.sign();
        signature.initVerify(certificate.getPublicKey());
        return signature.verify(signed);
    }

    private ChannelCredentials credentialsOf(Contents contents) throws IOException, GeneralSecurityException {
        TlsChannelCredentials.Builder result = TlsChannelCredentials.newBuilder();
        if (files.ca().isPresent()) {
            result.trustManager(certificatesIn(contents.ca()));
        }
        if (files.certificate().isPresent()) {
            result.keyManager(certificatesIn(contents.certificate()), inPkcs8(contents.key()));
        }
        return result.build();
    }

    private static InputStream certificatesIn(String content) {
        return new ByteArrayInputStream(PemCertificates.withoutKeys(content.getBytes(ISO_8859_1)));
    }

    /** {@return a key in the only form that gRPC reads} */
    private static InputStream inPkcs8(String content) throws GeneralSecurityException {
        String base64 = Base64.getEncoder()
                .encodeToString(PrivateKeys.read(content.getBytes(ISO_8859_1)).getEncoded());
        return new ByteArrayInputStream(
                ("-----BEGIN PRIVATE KEY-----\n" + base64 + "\n-----END PRIVATE KEY-----\n").getBytes(US_ASCII));
    }
}
