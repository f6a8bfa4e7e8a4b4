package io.holdfast.server.tls;

import io.holdfast.protocol.PrivateKeys;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/** Makes certificates, with the {@code keytool} of the JDK. Only one thread may use it. */
public final class CertificateAuthority implements AutoCloseable {
    private static final char[] PASSWORD = "changeit".toCharArray();
    private static final String AUTHORITY = "ca";
    private static final String ISSUED = "issued";
    private static final int AUTHORITY_YEARS = 30;

    /**
     * The start of each certificate. macOS and iOS refuse a server's certificate that lasts more than 825 days, unless
     * it starts before July 2019. An early start also suits machines whose clocks are behind.
     */
    static final Instant START = Instant.parse("2019-06-01T00:00:00Z");

    private static final DateTimeFormatter KEYTOOL_TIME =
            DateTimeFormatter.ofPattern("uuuu/MM/dd HH:mm:ss", Locale.ROOT).withZone(ZoneOffset.UTC);

    private final Path folder;
    private final Path store;

    private CertificateAuthority() throws IOException {
        folder = Files.createTempDirectory("holdfast-certs-"); // only its owner can read it
        store = folder.resolve("keys.p12");
    }

    /**
     * Creates an authority, and writes its certificate and key.
     *
     * @param certificate a new file
     * @param key a new file, which only its owner can read
     * @return the authority
     * @throws IOException if a file exists or cannot be written
     */
    public static CertificateAuthority create(Path certificate, Path key) throws IOException {
        CertificateAuthority authority = new CertificateAuthority();
        try {
            // Clients that trust two authorities with the same name use only one of them.
            String name = "Holdfast CA " + Integer.toHexString(new SecureRandom().nextInt());
            Instant end = Instant.now()
                    .atZone(ZoneOffset.UTC)
                    .plusYears(AUTHORITY_YEARS)
                    .toInstant();
            // Clients that verify strictly, such as Python 3.13, refuse an authority without a key usage.
            authority.keytool(AUTHORITY, name, end, "-ext", "bc:c", "-ext", "ku:c=keyCertSign,cRLSign");
            authority.write(AUTHORITY, certificate, key);
            return authority;
        } catch (IOException | RuntimeException e) {
            authority.close();
            throw e;
        }
    }

    /**
     * Reads an authority that was written before.
     *
     * @param certificate its certificate
     * @param key its private key
     * @return the authority
     * @throws IOException if a file cannot be read, or does not contain what it should
     */
    public static CertificateAuthority open(Path certificate, Path key) throws IOException {
        CertificateAuthority authority = new CertificateAuthority();
        try {
            KeyStore keys = KeyStore.getInstance("PKCS12");
            keys.load(null, null);
            PrivateKey privateKey = PrivateKeys.read(Files.readAllBytes(key));
            X509Certificate[] chain = Pem.certificates(Files.readAllBytes(certificate));
            keys.setKeyEntry(AUTHORITY, privateKey, PASSWORD, chain);
            try (var out = Files.newOutputStream(authority.store)) {
                keys.store(out, PASSWORD);
            }
            return authority;
        } catch (GeneralSecurityException e) {
            authority.close();
            throw new IOException(
                    certificate + " and " + key + " are not a certificate and its key: " + e.getMessage(), e);
        } catch (IOException | RuntimeException e) {
            authority.close();
            throw e;
        }
    }

    /**
     * Makes a certificate for a node or a client, which is valid as long as the authority.
     *
     * @param name the name of its owner
     * @param hosts the host names and IP addresses of a node; none for a client
     * @param certificate a new file
     * @param key a new file, which only its owner can read
     * @throws IOException if a file exists or cannot be written
     */
    public void issue(String name, List<String> hosts, Path certificate, Path key) throws IOException {
        List<String> extensions = new ArrayList<>(List.of("-signer", AUTHORITY));
        // Browsers on macOS and iOS require serverAuth. A node is also a client of the other nodes.
        extensions.addAll(List.of("-ext", hosts.isEmpty() ? "eku=clientAuth" : "eku=serverAuth,clientAuth"));
        extensions.addAll(List.of("-ext", "ku:c=digitalSignature"));
        if (!hosts.isEmpty()) {
            extensions.add("-ext");
            extensions.add("san="
                    + String.join(
                            ",",
                            hosts.stream()
                                    .distinct()
                                    .map(host -> (isIpAddress(host) ? "ip:" : "dns:") + host)
                                    .toList()));
        }
        keytool(ISSUED, name, expires(), extensions.toArray(String[]::new));
        write(ISSUED, certificate, key);
        try {
            KeyStore keys = KeyStore.getInstance(store.toFile(), PASSWORD);
            keys.deleteEntry(ISSUED);
            try (var out = Files.newOutputStream(store)) {
                keys.store(out, PASSWORD);
            }
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private Instant expires() throws IOException {
        try {
            Certificate own = KeyStore.getInstance(store.toFile(), PASSWORD).getCertificate(AUTHORITY);
            Instant end = ((X509Certificate) Objects.requireNonNull(own))
                    .getNotAfter()
                    .toInstant();
            if (end.isBefore(Instant.now())) {
                throw new IOException("the authority expired on " + end + "; make a new one in another folder");
            }
            return end;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private static boolean isIpAddress(String host) {
        return NetUtil.isValidIpV4Address(host) || NetUtil.isValidIpV6Address(host);
    }

    private void keytool(String alias, String name, Instant end, String... more) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString()));
        command.addAll(List.of("-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC")); // halves the time of its start
        command.addAll(List.of("-genkeypair", "-keyalg", "EC", "-groupname", "secp256r1"));
        command.addAll(List.of("-alias", alias, "-dname", "CN=" + name.replaceAll("([,+\"\\\\<>;=])", "\\\\$1")));
        command.addAll(List.of("-J-Duser.timezone=UTC", "-startdate", KEYTOOL_TIME.format(START)));
        // It counts whole days, so the end is rounded down.
        command.addAll(
                List.of("-validity", Long.toString(Duration.between(START, end).toDays())));
        command.addAll(List.of("-storetype", "PKCS12", "-keystore", store.toString()));
        command.addAll(List.of("-storepass", new String(PASSWORD)));
        command.addAll(List.of(more));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        try {
            if (process.waitFor() != 0) {
                throw new IOException("keytool failed: " + output.strip());
            }
        } catch (InterruptedException e) {
            process.destroy();
            Thread.currentThread().interrupt();
            throw new IOException("keytool was interrupted", e);
        }
    }

    private void write(String alias, Path certificate, Path key) throws IOException {
        try {
            KeyStore keys = KeyStore.getInstance(store.toFile(), PASSWORD);
            Certificate own = Objects.requireNonNull(keys.getCertificate(alias));
            writeKey(
                    key,
                    Pem.text(
                            "PRIVATE KEY",
                            Objects.requireNonNull(keys.getKey(alias, PASSWORD)).getEncoded()));
            Files.writeString(certificate, Pem.text("CERTIFICATE", own.getEncoded()), StandardOpenOption.CREATE_NEW);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void writeKey(Path file, String text) throws IOException {
        boolean hasPermissions =
                FileSystems.getDefault().supportedFileAttributeViews().contains("posix");
        FileAttribute<?>[] ownerOnly = hasPermissions
                ? new FileAttribute<?>[] {
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))
                }
                : new FileAttribute<?>[0];
        Files.createFile(file, ownerOnly);
        Files.writeString(file, text);
    }

    /** Deletes the temporary files. */
    @Override
    public void close() {
        try {
            Files.deleteIfExists(store);
            Files.delete(folder);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
