package io.holdfast.protocol;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.interfaces.ECPrivateKey;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Locale;
import org.junit.jupiter.api.Test;

/** The keys of the JDK are in PKCS #8, whose last field contains the older form. */
class PrivateKeysTest {
    @Test
    void an_rsa_key_is_read_in_pkcs_1_and_in_pkcs_8() throws Exception {
        PrivateKey key = generate("RSA", 2_048);

        assertThat(read(pem("RSA ", inPkcs1(key)))).isEqualTo(key);
        assertThat(read(pem("", key.getEncoded()))).isEqualTo(key);
    }

    @Test
    void an_ec_key_is_read_in_sec_1_after_its_parameters() throws Exception {
        ECPrivateKey key = (ECPrivateKey) generate("EC", 384);
        String parameters = "-----BEGIN EC PARAMETERS-----\nBgUrgQQAIg==\n-----END EC PARAMETERS-----\n";

        ECPrivateKey found = (ECPrivateKey) read(parameters + pem("EC ", inSec1(key)));

        assertThat(found.getS()).isEqualTo(key.getS());
        assertThat(found.getParams().getCurve()).isEqualTo(key.getParams().getCurve());
    }

    @Test
    void a_key_that_cannot_be_used_is_refused_with_the_reason() throws Exception {
        assertThatThrownBy(() -> read(pem("ENCRYPTED ", new byte[9]))).hasMessageContaining("has a password");
        assertThatThrownBy(() -> read(pem("RSA ", new byte[9]).replace("\nAAAA", "\nProc-Type: 4,ENCRYPTED\n\nAAAA")))
                .hasMessageContaining("has a password");
        assertThatThrownBy(() -> read("a text")).hasMessageContaining("has no key in PEM");
        byte[] whole = inSec1((ECPrivateKey) generate("EC", 384));
        for (int length = 0; length < whole.length; length++) {
            String cut = pem("EC ", Arrays.copyOf(whole, length));
            assertThatThrownBy(() -> read(cut)).isInstanceOf(GeneralSecurityException.class);
        }
    }

    private static PrivateKey generate(String algorithm, int bits) throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
        generator.initialize(bits);
        return generator.generateKeyPair().getPrivate();
    }

    private static byte[] inPkcs1(PrivateKey key) {
        return Arrays.copyOfRange(key.getEncoded(), 26, key.getEncoded().length);
    }

    private static byte[] inSec1(ECPrivateKey ofP384) {
        return HexFormat.of()
                .parseHex(String.format(Locale.ROOT, "303e0201010430%096xa00706052b81040022", ofP384.getS()));
    }

    private static String pem(String type, byte[] der) {
        return "-----BEGIN " + type + "PRIVATE KEY-----\n"
                + Base64.getMimeEncoder().encodeToString(der) + "\n-----END " + type + "PRIVATE KEY-----\n";
    }

    private static PrivateKey read(String pem) throws GeneralSecurityException {
        return PrivateKeys.read(pem.getBytes(US_ASCII));
    }
}
