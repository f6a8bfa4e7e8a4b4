package io.holdfast.jepsen.process;

import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import io.holdfast.server.tls.CertificateAuthority;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.List;

/**
 * The authority of a cluster with TLS, and the certificates of its nodes.
 *
 * @param folder the folder of the cluster
 */
record NodeCertificateFiles(Path folder) {
    Path authority() {
        return folder.resolve("ca.pem");
    }

    private Path authorityKey() {
        return folder.resolve("ca.key");
    }

    private CertificateAuthority signer() throws IOException {
        return CertificateAuthority.open(authority(), authorityKey());
    }

    /** Makes the certificate of a node, and returns the lines for its configuration. */
    String issue(String node, String host) throws IOException {
        Path certificate = folder.resolve(node + ".pem");
        Path key = folder.resolve(node + ".key");
        CertificateAuthority signer =
                Files.exists(authority()) ? signer() : CertificateAuthority.create(authority(), authorityKey());
        signer.issue(node, List.of(host), certificate, key);
        return "tls:\n  certificate: " + certificate + "\n  key: " + key + "\n  ca: " + authority()
                + "\n  raft: required\n";
    }

    /** {@return TLS for the harness itself, with its certificate if it has one} */
    ChannelCredentials credentials() throws IOException {
        TlsChannelCredentials.Builder tls =
                TlsChannelCredentials.newBuilder().trustManager(authority().toFile());
        if (Files.exists(ofHarness(".pem"))) {
            tls.keyManager(ofHarness(".pem").toFile(), ofHarness(".key").toFile());
        }
        return tls.build();
    }

    private Path ofHarness(String extension) {
        return folder.resolve(RealCluster.CLIENT_NAME + extension);
    }

    /** Makes the certificate of the harness, and returns the further lines for the section {@code tls} of a node. */
    String requireClientCertificates() throws IOException {
        if (!Files.exists(ofHarness(".pem"))) {
            signer().issue(RealCluster.CLIENT_NAME, List.of(), ofHarness(".pem"), ofHarness(".key"));
        }
        return "  client-ca: " + authority() + "\n  principals: all-ports\n";
    }

    /** Replaces the certificate of a node by one that expires at a given time. */
    void renew(String node, Instant end) {
        Path certificate = folder.resolve(node + ".pem");
        try {
            String text = signer().renew(certificate, end, List.of()).orElseThrow();
            Path draft = Files.writeString(folder.resolve(node + ".new"), text);
            Files.move(draft, certificate, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot renew " + certificate, e);
        }
    }
}
