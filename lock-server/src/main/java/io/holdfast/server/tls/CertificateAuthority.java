package io.holdfast.server.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.bouncycastle.asn1.x509.KeyPurposeId.id_kp_clientAuth;
import static org.bouncycastle.asn1.x509.KeyPurposeId.id_kp_serverAuth;

import io.holdfast.protocol.Pem;
import io.holdfast.protocol.PrivateKeys;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Comparator;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.DERUTF8String;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralNamesBuilder;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;

/** Makes and renews certificates. Only this class needs Bouncy Castle, and a node does not use it. Thread safe. */
public final class CertificateAuthority {
    private static final int AUTHORITY_YEARS = 30;
    private static final Pattern DNS_NAME = Pattern.compile("(?i)(\\*|[a-z0-9][a-z0-9-]*)(\\.[a-z0-9][a-z0-9-]*)*");

    /**
     * The start of each certificate. macOS and iOS refuse a server's certificate that lasts more than 825 days, unless
     * it starts before July 2019. An early start also suits machines whose clocks are behind.
     */
    private static final Instant START = Instant.parse("2019-06-01T00:00:00Z");

    /** Browsers on macOS and iOS require serverAuth. A node is also a client of the other nodes. */
    private static final ExtendedKeyUsage USAGE_OF_NODE =
            new ExtendedKeyUsage(new KeyPurposeId[] {id_kp_serverAuth, id_kp_clientAuth});

    private final X509Certificate own;
    private final PrivateKey key;

    private CertificateAuthority(X509Certificate own, PrivateKey key) {
        this.own = own;
        this.key = key;
    }

    /**
     * Creates an authority, and writes its certificate and key.
     *
     * @param certificate a new file
     * @param key a new file, which only its owner can read
     * @throws IOException if a file exists or cannot be written
     */
    public static CertificateAuthority create(Path certificate, Path key) throws IOException {
        // Clients that trust two authorities with the same name use only one of them.
        X500Name name = commonName("Holdfast CA " + Integer.toHexString(new SecureRandom().nextInt()));
        Instant end =
                ZonedDateTime.now(ZoneOffset.UTC).plusYears(AUTHORITY_YEARS).toInstant();
        try {
            KeyPair keys = newKeys();
            // Clients that verify strictly, such as Python 3.13, refuse an authority without a key usage.
            X509v3CertificateBuilder draft = draft(name, name, keys.getPublic(), end)
                    .addExtension(Extension.subjectKeyIdentifier, false, identifier(keys.getPublic()))
                    .addExtension(Extension.basicConstraints, true, new BasicConstraints(true))
                    .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
            X509Certificate own = sign(draft, keys.getPrivate());
            write(own, certificate, keys.getPrivate(), key);
            return new CertificateAuthority(own, keys.getPrivate());
        } catch (GeneralSecurityException e) {
            throw new IOException(certificate + " cannot be signed: " + e.getMessage(), e);
        }
    }

    /**
     * Reads an authority that was written before.
     *
     * @param certificate its certificate, which can be followed or preceded by those of other authorities
     * @param key its private key
     * @throws IOException if a file cannot be read, the key fits no certificate, or the authority has expired
     */
    public static CertificateAuthority open(Path certificate, Path key) throws IOException {
        PrivateKey secret;
        try {
            secret = PrivateKeys.read(Files.readAllBytes(key));
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot use the private key in " + key + ": " + e.getMessage(), e);
        }
        CertificateAuthority authority = Pem.certificates(certificate).stream()
                .filter(it -> PrivateKeys.fits(secret, it))
                .map(it -> new CertificateAuthority(it, secret))
                .max(Comparator.comparing(CertificateAuthority::expires))
                .orElseThrow(() -> new IOException(key + " is not the key of " + certificate));
        if (authority.expires().isBefore(Instant.now())) {
            throw new IOException(
                    "the authority expired on " + authority.expires() + "; make a new one in another folder");
        }
        return authority;
    }

    /** {@return when the authority expires} */
    public Instant expires() {
        return own.getNotAfter().toInstant();
    }

    /**
     * Makes a certificate for a node or a client, which is valid as long as the authority.
     *
     * @param name the name of its owner
     * @param hosts the host names and IP addresses of a node; none for a client
     * @param certificate a new file
     * @param key a new file, which only its owner can read
     * @throws IOException if a host is invalid, or a file exists or cannot be written
     */
    public void issue(String name, List<String> hosts, Path certificate, Path key) throws IOException {
        try {
            KeyPair keys = newKeys();
            X509CertificateHolder issuer = new JcaX509CertificateHolder(own);
            SubjectKeyIdentifier ofIssuer = Optional.ofNullable(
                            SubjectKeyIdentifier.fromExtensions(issuer.getExtensions()))
                    .orElse(identifier(own.getPublicKey()));
            X509v3CertificateBuilder draft = draft(issuer.getSubject(), commonName(name), keys.getPublic(), expires())
                    .addExtension(Extension.subjectKeyIdentifier, false, identifier(keys.getPublic()))
                    .addExtension(
                            Extension.authorityKeyIdentifier,
                            false,
                            new AuthorityKeyIdentifier(ofIssuer.getKeyIdentifier()))
                    .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature));
            if (hosts.isEmpty()) {
                draft.addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(id_kp_clientAuth));
            } else {
                draft.addExtension(Extension.extendedKeyUsage, false, USAGE_OF_NODE)
                        .addExtension(Extension.subjectAlternativeName, false, with(hosts, new GeneralNamesBuilder()));
            }
            write(sign(draft, this.key), certificate, keys.getPrivate(), key);
        } catch (GeneralSecurityException e) {
            throw new IOException(certificate + " cannot be signed: " + e.getMessage(), e);
        }
    }

    /**
     * Signs a certificate again, with a new serial number and a new end. Key, names and extensions stay the same, so
     * only one file of each node or client changes. The certificate of a node gets an extended key usage if it has
     * none.
     *
     * @param file a certificate, which may have expired. It can be followed by authorities, or by its key
     * @param addedHosts what the certificate of a node gets in addition
     * @return the new content for the file; empty if it does not begin with a certificate of a node or client that this
     *     authority has signed
     * @throws IOException if the file cannot be read or signed
     */
    public Optional<String> renew(Path file, Instant end, List<String> addedHosts) throws IOException {
        byte[] content = Files.readAllBytes(file);
        String text = new String(content, ISO_8859_1);
        X509Certificate old;
        try {
            old = Pem.certificates(file.toString(), content).getFirst();
            old.verify(own.getPublicKey());
        } catch (GeneralSecurityException e) {
            return Optional.empty();
        }
        if (old.getPublicKey().equals(own.getPublicKey()) || !text.contains("-----BEGIN CERTIFICATE-----")) {
            return Optional.empty(); // a copy of the authority, or a binary file
        }
        try {
            String renewed = Pem.text(List.of(sign(copy(old, end, addedHosts), key)));
            return Optional.of(
                    text.replaceFirst("-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----", renewed.strip()));
        } catch (GeneralSecurityException e) {
            throw new IOException(file + " cannot be signed: " + e.getMessage(), e);
        }
    }

    private static X509v3CertificateBuilder copy(X509Certificate certificate, Instant end, List<String> addedHosts)
            throws IOException, GeneralSecurityException {
        X509CertificateHolder old = new JcaX509CertificateHolder(certificate);
        X509v3CertificateBuilder draft = draft(old.getIssuer(), old.getSubject(), certificate.getPublicKey(), end);
        if (old.hasExtensions()) {
            for (var id : old.getExtensions().getExtensionOIDs()) {
                draft.addExtension(old.getExtension(id));
            }
        }
        Extension hosts = old.getExtension(Extension.subjectAlternativeName);
        if (hosts != null) {
            GeneralNamesBuilder names =
                    new GeneralNamesBuilder().addNames(GeneralNames.getInstance(hosts.getParsedValue()));
            draft.replaceExtension(Extension.subjectAlternativeName, hosts.isCritical(), with(addedHosts, names));
            if (certificate.getBasicConstraints() < 0 && certificate.getExtendedKeyUsage() == null) {
                draft.addExtension(Extension.extendedKeyUsage, false, USAGE_OF_NODE);
            }
        }
        return draft;
    }

    private static GeneralNames with(List<String> hosts, GeneralNamesBuilder names) throws IOException {
        for (String host : hosts.stream().distinct().toList()) {
            if (!IPAddress.isValid(host) && !DNS_NAME.matcher(host).matches()) {
                throw new IOException(
                        "'" + host + "' is no IP address, and no host name of letters, digits, hyphens and dots");
            }
            names.addName(new GeneralName(IPAddress.isValid(host) ? GeneralName.iPAddress : GeneralName.dNSName, host));
        }
        return names.build();
    }

    private static X500Name commonName(String name) {
        return new X500NameBuilder().addRDN(BCStyle.CN, new DERUTF8String(name)).build();
    }

    private static KeyPair newKeys() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        return generator.generateKeyPair();
    }

    private static SubjectKeyIdentifier identifier(PublicKey key) throws GeneralSecurityException {
        return new JcaX509ExtensionUtils().createSubjectKeyIdentifier(key);
    }

    private static X509v3CertificateBuilder draft(X500Name issuer, X500Name subject, PublicKey key, Instant end) {
        BigInteger serial = new BigInteger(127, new SecureRandom()).setBit(126);
        return new JcaX509v3CertificateBuilder(issuer, serial, Date.from(START), Date.from(end), subject, key);
    }

    private static X509Certificate sign(X509v3CertificateBuilder draft, PrivateKey key)
            throws GeneralSecurityException {
        try {
            ContentSigner signer = new JcaContentSignerBuilder(PrivateKeys.signatureAlgorithm(key)).build(key);
            return new JcaX509CertificateConverter().getCertificate(draft.build(signer));
        } catch (OperatorCreationException e) {
            throw new GeneralSecurityException(e.getMessage(), e);
        }
    }

    private static void write(X509Certificate certificate, Path file, PrivateKey key, Path keyFile) throws IOException {
        if (keyFile.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            Files.createFile(
                    keyFile, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        } else {
            Files.createFile(keyFile);
        }
        Files.writeString(keyFile, PrivateKeys.text(key));
        Files.writeString(file, Pem.text(List.of(certificate)), StandardOpenOption.CREATE_NEW);
    }
}
