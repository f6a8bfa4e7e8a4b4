package io.holdfast.cli.setup;

import io.holdfast.cli.cluster.CertificateFiles;
import io.holdfast.cli.options.AuthorityKey;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.process.SecretFiles;
import io.holdfast.cli.process.TemporaryFolder;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.HoldfastClient;
import io.holdfast.protocol.Pem;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Replaces the certificate authority of a cluster in three steps. After each step, the hosts must install their new
 * files. Nodes and clients trust both authorities during the change, so no request fails.
 *
 * <p>The folder {@code new-tls} shows which step comes next. Before the first step, the folder does not exist. Before
 * the second, it contains the key and the certificate of the new authority. Before the third, it contains only the
 * certificate. An interrupted step can be repeated.
 */
final class AuthorityChange {
    private static final String CERTIFICATE = "ca.pem";
    private static final String KEY = "ca.key";

    private final Path folder;
    private final Path tls;
    private final Path next;

    /** The steps, each with what the operator must do after it besides the setup of the hosts. */
    enum Step {
        TRUST_BOTH(
                1,
                "everybody trusts the old and the new authority. Give tls/ca.pem to each application"
                        + " as its ca.pem, and the folder monitoring to Prometheus. Then repeat this command."),
        NEW_CERTIFICATES(
                2,
                "the hosts have new keys and certificates. If applications have certificates,"
                        + " renew their folders with 'holdfast auth token NAME --dir DIR'. Then repeat this command."),
        TRUST_ONLY_NEW(
                3,
                "only the new authority counts. Give tls/ca.pem to each application again, and the"
                        + " folder monitoring to Prometheus. Then restart the nodes one at a time, because open connections are"
                        + " not checked again.");

        private final int number;
        private final String advice;

        Step(int number, String advice) {
            this.number = number;
            this.advice = advice;
        }

        int number() {
            return number;
        }

        String advice() {
            return "Step " + number + " of 3: " + advice;
        }
    }

    AuthorityChange(Path folder, Path tls) {
        this.folder = folder;
        this.tls = tls;
        this.next = folder.resolve("new-tls");
    }

    /**
     * Makes the next step.
     *
     * @param asksNodes whether the nodes must confirm that they have the files of the step before
     */
    Step advance(List<ServerConfig> configs, boolean asksNodes) throws IOException {
        if (Files.notExists(next.resolve(CERTIFICATE))) {
            TemporaryFolder.delete(next);
            CertificateFiles.make(next, List.of(), Map.of());
        }
        if (!Pem.certificates(tls.resolve(CERTIFICATE)).containsAll(Pem.certificates(next.resolve(CERTIFICATE)))) {
            SecretFiles.update(
                    tls.resolve(CERTIFICATE),
                    CertificateFiles.certificatesIn(tls.resolve(CERTIFICATE))
                            + CertificateFiles.certificatesIn(next.resolve(CERTIFICATE)));
            return Step.TRUST_BOTH;
        }
        if (Files.exists(next.resolve(KEY))) {
            if (asksNodes) {
                requireAccepted(configs.getFirst(), tls.resolve(CERTIFICATE), next.resolve(KEY), 1);
            }
            replaceCertificates(configs);
            return Step.NEW_CERTIFICATES;
        }
        if (asksNodes) {
            requireAccepted(configs.getFirst(), next.resolve(CERTIFICATE), tls.resolve(KEY), 2);
        }
        SecretFiles.update(tls.resolve(CERTIFICATE), CertificateFiles.certificatesIn(next.resolve(CERTIFICATE)));
        TemporaryFolder.delete(next);
        return Step.TRUST_ONLY_NEW;
    }

    /**
     * Gives each host a new key, and a certificate from the new authority. The new certificate has the same host names
     * as the old one, including the shared name.
     */
    private void replaceCertificates(List<ServerConfig> configs) throws IOException {
        Map<String, List<String>> hosts = new LinkedHashMap<>();
        for (ServerConfig config : configs) {
            String name = MemberCertificates.nameOf(config);
            hosts.put(
                    name,
                    List.copyOf(PeerTls.hosts(
                            Pem.certificates(tls.resolve(name + ".pem")).getFirst())));
            Files.deleteIfExists(next.resolve(name + ".pem"));
            Files.deleteIfExists(next.resolve(name + ".key"));
        }
        CertificateFiles.make(next, List.copyOf(hosts.keySet()), hosts);
        for (String ending : List.of(".pem", ".key")) {
            for (String name : hosts.keySet()) {
                Files.move(next.resolve(name + ending), tls.resolve(name + ending), StandardCopyOption.ATOMIC_MOVE);
            }
            Files.deleteIfExists(folder.resolve(MonitoringFolder.NAME).resolve("holdfast-client" + ending));
        }
        Files.move(next.resolve(KEY), tls.resolve(KEY), StandardCopyOption.ATOMIC_MOVE);
    }

    /**
     * Checks that all hosts have installed the files of a step. Each node must serve a client that trusts the
     * authorities in {@code trusted}, and whose only credential is the key of the new authority.
     */
    private static void requireAccepted(ServerConfig config, Path trusted, Path key, int step) throws IOException {
        try (TemporaryFolder work = TemporaryFolder.create("authority");
                HoldfastClient client = FolderCluster.builder(config)
                        .tls(AuthorityKey.tls(trusted, key, work.path()))
                        .build()) {
            ClusterStatus status = client.admin().nodes();
            List<String> missing = config.members().stream()
                    .filter(member -> RunningMembers.nodeOf(status, member)
                            .filter(it -> it.isReachable() && it.health().isServing())
                            .isEmpty())
                    .map(it -> it.client().host())
                    .toList();
            if (!missing.isEmpty()) {
                throw CommandFailure.usage(
                        "new-authority",
                        "nothing was changed, because these hosts do not serve with the files of step " + step + ": "
                                + String.join(" ", missing) + ". Run 'holdfast init', then 'holdfast setup' there, and"
                                + " repeat this command after a few seconds. If a host is gone, first remove it");
            }
        }
    }
}
