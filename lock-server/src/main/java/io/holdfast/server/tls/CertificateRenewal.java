package io.holdfast.server.tls;

import io.holdfast.protocol.Der;
import io.holdfast.protocol.PrivateKeys;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Signs certificates again, with a new serial number and a new period of validity. Key, names and extensions stay the
 * same, so only one file of each node or client changes. The certificate of a host gets an extended key usage if it has
 * none.
 */
public final class CertificateRenewal {
    /** The extension 2.5.29.37 with serverAuth and clientAuth (RFC 5280, section 4.2.1.12). */
    private static final String USAGE_OF_NODE =
            "301d" + "0603551d25" + "0416" + "3014" + "06082b06010505070301" + "06082b06010505070302";

    /** The encoded identifier 2.5.29.17 of the extension with the hosts (RFC 5280, section 4.2.1.6). */
    private static final byte[] HOSTS = HexFormat.of().parseHex("0603551d11");

    private static final int DNS_NAME = 0x82;
    private static final int OCTET_STRING = 0x04;
    private static final int INTEGER = 0x02;
    private static final int BIT_STRING = 0x03;
    private static final int UTC_TIME = 0x17;
    private static final int GENERALIZED_TIME = 0x18;
    private static final int EXTENSIONS = 0xa3;

    private final List<X509Certificate> authorities;
    private final PrivateKey key;
    private final List<String> addedHosts;

    /**
     * A renewed certificate.
     *
     * @param text the new content of its file
     * @param expires the end of the new certificate
     */
    public record Renewed(String text, Instant expires) {}

    /**
     * Reads an authority.
     *
     * @param certificate its certificate, which can be followed or preceded by those of other authorities
     * @param key its private key
     * @throws IOException if a file cannot be read, or the key fits no certificate
     */
    public CertificateRenewal(Path certificate, Path key) throws IOException {
        this(certificate, key, List.of());
    }

    /** Like {@link #CertificateRenewal(Path, Path)}. Each certificate of a node also gets these DNS names. */
    public CertificateRenewal(Path certificate, Path key, List<String> addedHosts) throws IOException {
        this.addedHosts = List.copyOf(addedHosts);
        try {
            this.key = PrivateKeys.read(Files.readAllBytes(key));
            this.authorities = Arrays.stream(Pem.certificates(Files.readAllBytes(certificate)))
                    .filter(this::hasKey)
                    .toList();
        } catch (GeneralSecurityException e) {
            throw new IOException(
                    certificate + " and " + key + " are not a certificate and its key: " + e.getMessage(), e);
        }
        if (authorities.isEmpty()) {
            throw new IOException(key + " is not the key of " + certificate);
        }
    }

    private boolean hasKey(X509Certificate authority) {
        try {
            return NodeCertificates.fits(key, authority);
        } catch (GeneralSecurityException e) {
            return false; // a key for another algorithm
        }
    }

    /** {@return when the authority expires} */
    public Instant authorityExpires() {
        return authorities.stream()
                .map(it -> it.getNotAfter().toInstant())
                .max(Instant::compareTo)
                .orElseThrow();
    }

    /**
     * Renews the certificate in a file, which may have expired, until the end of the authority. Does not change the
     * file.
     *
     * @param file a certificate, followed by those of authorities if there are any
     * @param now the present time
     * @return empty if the file does not begin with a certificate of a node or client that this authority has signed
     * @throws IOException if the file cannot be read or signed, or the authority has expired
     */
    public Optional<Renewed> renew(Path file, Instant now) throws IOException {
        if (!authorityExpires().isAfter(now)) {
            throw new IOException(
                    "the authority expired on " + authorityExpires() + "; make a new one in another folder");
        }
        return renewUntil(file, authorityExpires());
    }

    /** Like {@link #renew}, but with a given end. */
    public Optional<Renewed> renewUntil(Path file, Instant end) throws IOException {
        byte[] content = Files.readAllBytes(file);
        X509Certificate[] chain;
        try {
            chain = Pem.certificates(content);
            chain[0].verify(authorities.getFirst().getPublicKey());
        } catch (GeneralSecurityException e) {
            return Optional.empty();
        }
        if (chain[0].getPublicKey().equals(authorities.getFirst().getPublicKey())) {
            return Optional.empty(); // a copy of the authority
        }
        try {
            byte[] signed = sign(chain[0], CertificateAuthority.START, end);
            X509Certificate renewed = Pem.certificates(signed)[0];
            renewed.verify(authorities.getFirst().getPublicKey());
            // The rest of the file stays: it can contain authorities, or the key.
            String text = new String(content, StandardCharsets.ISO_8859_1)
                    .replaceFirst(
                            "-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----",
                            Pem.text("CERTIFICATE", signed).strip());
            return text.contains("-----BEGIN CERTIFICATE-----")
                    ? Optional.of(new Renewed(text, renewed.getNotAfter().toInstant()))
                    : Optional.empty();
        } catch (GeneralSecurityException e) {
            throw new IOException(file + " cannot be signed: " + e.getMessage(), e);
        }
    }

    /** The signed fields are: version (optional), serial number, algorithm, issuer, validity, and more (RFC 5280). */
    private byte[] sign(X509Certificate old, Instant start, Instant end) throws GeneralSecurityException {
        List<byte[]> fields = new ArrayList<>(Der.children(old.getTBSCertificate()));
        int serial = (fields.getFirst()[0] & 0xff) == Der.FIELD_0 ? 1 : 0;
        fields.set(
                serial,
                Der.value(
                        INTEGER,
                        new BigInteger(127, new SecureRandom()).setBit(126).toByteArray()));
        fields.set(serial + 3, Der.value(Der.SEQUENCE, time(start), time(end)));
        if (old.getSubjectAlternativeNames() != null
                && old.getBasicConstraints() < 0
                && old.getExtendedKeyUsage() == null) {
            fields.add(withUsageOfNode(fields.removeLast()));
        }
        if (old.getSubjectAlternativeNames() != null && !addedHosts.isEmpty()) {
            fields.add(withAddedHosts(fields.removeLast()));
        }
        byte[] content = Der.value(Der.SEQUENCE, fields.toArray(byte[][]::new));
        Signature signature = Signature.getInstance(old.getSigAlgName());
        signature.initSign(key);
        signature.update(content);
        return Der.value(
                Der.SEQUENCE, content, fields.get(serial + 1), Der.value(BIT_STRING, new byte[1], signature.sign()));
    }

    private static byte[] withUsageOfNode(byte[] extensionsField) throws GeneralSecurityException {
        List<byte[]> extensions =
                new ArrayList<>(Der.children(Der.children(extensionsField).getFirst()));
        extensions.add(HexFormat.of().parseHex(USAGE_OF_NODE));
        return Der.value(EXTENSIONS, Der.value(Der.SEQUENCE, extensions.toArray(byte[][]::new)));
    }

    private byte[] withAddedHosts(byte[] extensionsField) throws GeneralSecurityException {
        List<byte[]> extensions = new ArrayList<>();
        for (byte[] extension : Der.children(Der.children(extensionsField).getFirst())) {
            List<byte[]> parts = new ArrayList<>(Der.children(extension));
            if (Arrays.equals(parts.getFirst(), HOSTS)) {
                List<byte[]> hosts = new ArrayList<>(
                        Der.children(Der.children(parts.removeLast()).getFirst()));
                addedHosts.forEach(it -> hosts.add(Der.value(DNS_NAME, it.getBytes(StandardCharsets.US_ASCII))));
                parts.add(Der.value(OCTET_STRING, Der.value(Der.SEQUENCE, hosts.toArray(byte[][]::new))));
            }
            extensions.add(Der.value(Der.SEQUENCE, parts.toArray(byte[][]::new)));
        }
        return Der.value(EXTENSIONS, Der.value(Der.SEQUENCE, extensions.toArray(byte[][]::new)));
    }

    /** Certificates write years before 2050 with two digits. */
    private static byte[] time(Instant time) {
        boolean isShort = time.atZone(ZoneOffset.UTC).getYear() < 2050;
        String text = DateTimeFormatter.ofPattern((isShort ? "yy" : "yyyy") + "MMddHHmmss'Z'", Locale.ROOT)
                .format(time.atZone(ZoneOffset.UTC));
        return Der.value(isShort ? UTC_TIME : GENERALIZED_TIME, text.getBytes(StandardCharsets.US_ASCII));
    }
}
