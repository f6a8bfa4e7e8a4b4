package io.holdfast.acceptance.ports;

import static io.holdfast.jepsen.process.RealCluster.CLIENT_NAME;

import io.holdfast.client.ClientTls;
import io.holdfast.protocol.Pem;
import io.holdfast.protocol.PrivateKeys;
import io.holdfast.server.tls.CertificateAuthority;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import javax.net.ssl.SSLContext;

/**
 * Makes client certificates with the authority of a cluster.
 *
 * @param folder of a cluster {@linkplain RealCluster#WITH_CLIENT_CERTIFICATES with client certificates}
 */
record ClientCertificates(Path folder) {
    ClientTls ofHarness() {
        return ClientTls.trusting(folder.resolve("ca.pem"))
                .withCertificate(folder.resolve(CLIENT_NAME + ".pem"), folder.resolve(CLIENT_NAME + ".key"));
    }

    /** {@return TLS for a client with a name} */
    SSLContext issue(String name) {
        try {
            Path own = Files.createTempDirectory(folder, "client");
            CertificateAuthority.open(folder.resolve("ca.pem"), folder.resolve("ca.key"))
                    .issue(name, List.of(), own.resolve("pem"), own.resolve("key"));
            SslContext context = SslContextBuilder.forClient()
                    .sslProvider(SslProvider.JDK)
                    .trustManager(Pem.certificates(folder.resolve("ca.pem")))
                    .keyManager(
                            PrivateKeys.read(Files.readAllBytes(own.resolve("key"))),
                            Pem.certificates(own.resolve("pem")))
                    .build();
            return ((JdkSslContext) context).context();
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException("cannot make a certificate for " + name, e);
        }
    }
}
