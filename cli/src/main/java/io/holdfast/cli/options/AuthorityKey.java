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
 * Lets a client authenticate with the private key of the cluster's certificate authority. The client presents the
 * authority's own certificate, and the nodes then treat the client as an administrator.
 */
public final class AuthorityKey {
    private AuthorityKey() {}

    /**
     * {@return the TLS settings of a client that authenticates with the authority's key}
     *
     * @param trusted the file with the certificates of the trusted authorities; the key must belong to one of them
     * @param work the folder into which that certificate is written; must exist as long as the client is used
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
