package io.holdfast.acceptance.ports;

import static io.holdfast.jepsen.process.RealCluster.CLIENT_NAME;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.util.CertificateUtils;
import io.holdfast.client.ClientTls;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Signature;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLContext;

/**
 * Makes client certificates by renaming that of the harness, because {@code keytool} needs a second for each.
 *
 * @param folder of a cluster {@linkplain RealCluster#WITH_CLIENT_CERTIFICATES with client certificates}
 */
record ClientCertificates(Path folder) {
    ClientTls ofHarness() {
        return ClientTls.trusting(folder.resolve("ca.pem"))
                .withCertificate(folder.resolve(CLIENT_NAME + ".pem"), folder.resolve(CLIENT_NAME + ".key"));
    }

    /** {@return TLS for a client whose name is as long as that of the harness} */
    SSLContext issue(String name) {
        assertThat(name).hasSameSizeAs(CLIENT_NAME);
        try {
            X509Certificate own = renamed(CertificateUtils.getX509Certificates(read(CLIENT_NAME + ".pem"))[0], name);
            SslContext context = SslContextBuilder.forClient()
                    .sslProvider(SslProvider.JDK)
                    .trustManager(read("ca.pem"))
                    .keyManager(CertificateUtils.getPrivateKey(read(CLIENT_NAME + ".key")), own)
                    .build();
            return ((JdkSslContext) context).context();
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException("cannot make a certificate for " + name, e);
        }
    }

    /** Replaces name and signature by others of the same length, so that the rest of the encoding stays valid. */
    private X509Certificate renamed(X509Certificate template, String name)
            throws IOException, GeneralSecurityException {
        Signature signer = Signature.getInstance(template.getSigAlgName());
        signer.initSign(CertificateUtils.getPrivateKey(read("ca.key")));
        byte[] signature;
        do {
            signer.update(withName(template.getTBSCertificate(), name));
            signature = signer.sign(); // its length varies by a few bytes
        } while (signature.length != template.getSignature().length);
        byte[] encoded = withName(template.getEncoded(), name);
        System.arraycopy(signature, 0, encoded, encoded.length - signature.length, signature.length);
        return CertificateUtils.getX509Certificates(new ByteArrayInputStream(encoded))[0];
    }

    private static byte[] withName(byte[] encoded, String name) {
        return new String(encoded, ISO_8859_1).replace(CLIENT_NAME, name).getBytes(ISO_8859_1);
    }

    private InputStream read(String file) throws IOException {
        return new ByteArrayInputStream(Files.readAllBytes(folder.resolve(file)));
    }
}
