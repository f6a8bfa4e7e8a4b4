package io.holdfast.protocol;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.EdECPrivateKey;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPrivateKeySpec;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.KeySpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads private keys in PEM: PKCS #8, PKCS #1 (RSA) and SEC 1 (EC). The JDK itself reads only PKCS #8. */
public final class PrivateKeys {
    private static final Pattern KEY = Pattern.compile(
            "-----BEGIN (|RSA |EC |ENCRYPTED )PRIVATE KEY-----(.*?)-----END \\1PRIVATE KEY-----", Pattern.DOTALL);

    /**
     * An EC key in hexadecimal (RFC 5915): the secret number, and the identifier of the curve P-256, P-384 or P-521.
     */
    private static final Pattern SEC_1 =
            Pattern.compile("30(?:81)?..02010104..((?:..){1,66}?)a0..(06082a8648ce3d030107|06052b8104002[23]).*");

    private PrivateKeys() {}

    /**
     * {@return the first private key in a text}
     *
     * @param pem the content of a file
     * @throws GeneralSecurityException if there is none that can be used; the message says why
     */
    public static PrivateKey read(byte[] pem) throws GeneralSecurityException {
        Matcher key = KEY.matcher(new String(pem, StandardCharsets.ISO_8859_1));
        if (!key.find()) {
            throw new InvalidKeySpecException(
                    "it has no key in PEM (PKCS #8, PKCS #1 or SEC 1), or is not saved as UTF-8");
        }
        if (key.group().contains("ENCRYPTED")) { // in the first line, or in the header Proc-Type
            throw new InvalidKeySpecException("the key has a password; remove it with 'openssl pkey'");
        }
        byte[] der;
        try {
            der = Base64.getMimeDecoder().decode(key.group(2));
        } catch (IllegalArgumentException e) {
            throw new InvalidKeySpecException("the Base64 of the key is damaged", e);
        }
        KeySpec spec = switch (key.group(1)) {
            case "RSA " -> ofPkcs1(der);
            case "EC " -> ofSec1(der);
            default -> new PKCS8EncodedKeySpec(der);
        };
        for (String algorithm : List.of("RSA", "EC", "EdDSA")) {
            try {
                return KeyFactory.getInstance(algorithm).generatePrivate(spec);
            } catch (InvalidKeySpecException e) {
                // a key for another algorithm
            }
        }
        throw new InvalidKeySpecException("the key is damaged, or is not for RSA, EdDSA or a named elliptic curve");
    }

    private static KeySpec ofPkcs1(byte[] der) {
        // What PKCS #8 puts before the key: the length of the rest, version 0, the algorithm RSA, and the key's length.
        String before = String.format(
                Locale.ROOT, "3082%04x020100300d06092a864886f70d01010105000482%04x", der.length + 22, der.length);
        return new PKCS8EncodedKeySpec(
                HexFormat.of().parseHex(before + HexFormat.of().formatHex(der)));
    }

    private static KeySpec ofSec1(byte[] der) throws GeneralSecurityException {
        Matcher key = SEC_1.matcher(HexFormat.of().formatHex(der));
        if (!key.matches()) {
            throw new InvalidKeySpecException("the key is damaged, or does not name the curve P-256, P-384 or P-521");
        }
        AlgorithmParameters curve = AlgorithmParameters.getInstance("EC");
        try {
            curve.init(HexFormat.of().parseHex(key.group(2)));
        } catch (IOException e) {
            throw new InvalidKeySpecException("this Java does not know the curve of the key", e);
        }
        return new ECPrivateKeySpec(new BigInteger(key.group(1), 16), curve.getParameterSpec(ECParameterSpec.class));
    }

    /**
     * {@return a key in PEM, as PKCS #8}
     *
     * @param key any key of {@link #read}
     */
    public static String text(PrivateKey key) {
        return Pem.block("PRIVATE KEY", key.getEncoded());
    }

    /**
     * {@return the name of the algorithm with which a key signs}
     *
     * @param key any key of {@link #read}
     */
    public static String signatureAlgorithm(PrivateKey key) {
        if (key instanceof EdECPrivateKey edwards) {
            return edwards.getParams().getName();
        }
        return key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : "SHA256withRSA";
    }

    /**
     * {@return whether a key belongs to a certificate}
     *
     * @param key any key of {@link #read}
     * @param certificate any certificate
     */
    public static boolean fits(PrivateKey key, X509Certificate certificate) {
        try {
            Signature signature = Signature.getInstance(signatureAlgorithm(key));
            signature.initSign(key);
            byte[] signed = signature.sign();
            signature.initVerify(certificate.getPublicKey());
            return signature.verify(signed);
        } catch (GeneralSecurityException e) {
            return false; // a key for another algorithm
        }
    }
}
