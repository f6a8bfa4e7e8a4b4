package io.holdfast.protocol;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads private keys in PEM: PKCS #8, PKCS #1 (RSA) and SEC 1 (EC). The JDK itself reads only PKCS #8. */
public final class PrivateKeys {
    private static final Pattern KEY = Pattern.compile(
            "-----BEGIN (|RSA |EC |ENCRYPTED )PRIVATE KEY-----(.*?)-----END \\1PRIVATE KEY-----", Pattern.DOTALL);

    // In DER: the number 0; the algorithm rsaEncryption without parameters; the algorithm id-ecPublicKey.
    private static final byte[] VERSION = HexFormat.of().parseHex("020100");
    private static final byte[] RSA = HexFormat.of().parseHex("06092a864886f70d0101010500");
    private static final byte[] EC = HexFormat.of().parseHex("06072a8648ce3d0201");
    private static final int OCTET_STRING = 0x04;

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
            throw new InvalidKeySpecException("it has no key in PEM (PKCS #8, PKCS #1 or SEC 1)");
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
        byte[] pkcs8 = switch (key.group(1)) {
            case "RSA " -> pkcs8(Der.value(Der.SEQUENCE, RSA), der);
            case "EC " -> pkcs8(Der.value(Der.SEQUENCE, EC, curve(der)), der);
            default -> der;
        };
        for (String algorithm : List.of("RSA", "EC", "EdDSA")) {
            try {
                return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
            } catch (InvalidKeySpecException e) {
                // a key for another algorithm
            }
        }
        throw new InvalidKeySpecException("the key is damaged, or is not for RSA, EdDSA or a named elliptic curve");
    }

    private static byte[] pkcs8(byte[] algorithm, byte[] key) {
        return Der.value(Der.SEQUENCE, VERSION, algorithm, Der.value(OCTET_STRING, key));
    }

    private static byte[] curve(byte[] sec1) throws GeneralSecurityException {
        for (byte[] field : Der.children(sec1)) {
            if ((field[0] & 0xff) == Der.FIELD_0 && Der.children(field).size() == 1) {
                return Der.children(field).get(0);
            }
        }
        throw new InvalidKeySpecException("the key does not name its curve");
    }
}
