package io.holdfast.cli.options;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.client.ClientTls;
import io.holdfast.protocol.Pem;
import io.holdfast.protocol.PrivateKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;

/**
 * The key of a cluster's authority, as the credentials of a client. The client shows the certificate of the authority
 * itself, which the nodes accept as that of an administrator.
 */
public final class AuthorityKey {
    private AuthorityKey() {}

    /**
     * {@return the settings of such a client}
     *
     * @param trusted the authorities that the client trusts, one of which has the key
     * @param work gets a file, and must exist as long as the client
     */
    public static ClientTls tls(Path trusted, Path key, Path work) {
        try {
            PrivateKey secret = PrivateKeys.read(Files.readAllBytes(key));
            X509Certificate own = Pem.certificates(trusted).stream()
                    .filter(it -> PrivateKeys.fits(secret, it))
                    .findFirst()
                    .orElseThrow(() -> CommandFailure.usage(
                            "authority-key", key + " is not the key of an authority in " + trusted));
            Path certificate = Files.writeString(work.resolve("authority.pem"), Pem.text(List.of(own)));
            return ClientTls.trusting(trusted).withCertificate(certificate, key);
        } catch (IOException | GeneralSecurityException e) {
            throw CommandFailure.usage("authority-key", "cannot use " + key + " as the key of the authority: " + e);
        }
    }
}
