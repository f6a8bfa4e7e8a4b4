package io.holdfast.server.tls;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.holdfast.protocol.Pem;
import io.holdfast.protocol.PrivateKeys;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.health.Trouble;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509CertificateHolder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replaces the files of a node, and looks which certificate it uses. */
class NodeCertificatesIT {
    private static final List<String> SERVER_AND_CLIENT = List.of("1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2");
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @TempDir
    static Path folder;

    private static CertificateAuthority authority;

    @BeforeAll
    static void makeCertificates() throws Exception {
        authority = CertificateAuthority.create(folder.resolve("ca.pem"), folder.resolve("ca.key"));
        authority.issue("first", List.of("lock-1"), folder.resolve("first.pem"), folder.resolve("first.key"));
        authority.issue("second", List.of("lock-2"), folder.resolve("second.pem"), folder.resolve("second.key"));
    }

    private static ServerConfig config(String raft, String more) throws Exception {
        Path file = Files.createTempFile(folder, "node", ".yaml");
        Files.writeString(file, """
            cluster: test
            node: n1
            data: data
            members:
              - { id: n1, client: "lock-1:7401", raft: "%s" }
            access: { open-to-everybody: all }
            %s
            """.formatted(raft, more));
        return ConfigFile.load(file);
    }

    private static void copy(String from, String to) throws Exception {
        Files.copy(folder.resolve(from), folder.resolve(to), StandardCopyOption.REPLACE_EXISTING);
    }

    @Test
    void changed_files_are_used_as_soon_as_certificate_and_key_belong_together() throws Exception {
        copy("first.pem", "own.pem");
        copy("first.key", "own.key");
        NodeCertificates certificates = NodeCertificates.of(
                        config("127.0.0.1:7411", "tls: { certificate: own.pem, key: own.key, ca: ca.pem }"))
                .orElseThrow();
        X509Certificate first = certificates.own();
        assertThat(certificates.problems()).isEmpty();

        copy("second.pem", "own.pem"); // does not fit to the key
        await().atMost(PATIENCE).until(() -> {
            certificates.reloadIfChanged();
            return certificates.hasRefusedFiles();
        });
        assertThat(certificates.own()).isEqualTo(first);

        copy("second.key", "own.key");
        await().atMost(PATIENCE).until(() -> {
            certificates.reloadIfChanged();
            return !certificates.own().equals(first);
        });
        assertThat(certificates.hasRefusedFiles()).isFalse();
        assertThat(certificates.problems())
                .extracting(Trouble::message)
                .containsExactly("the certificate in tls.certificate is not for lock-1, the host in this node's client"
                        + " address: make a new one with this name");
    }

    @Test
    void a_certificate_of_another_authority_is_a_problem() throws Exception {
        authority.issue("other", List.of("lock-1"), folder.resolve("other.pem"), folder.resolve("other.key"));

        assertThat(NodeCertificates.of(config(
                                "127.0.0.1:7411", "tls: { certificate: other.pem, key: other.key, ca: first.pem }"))
                        .orElseThrow()
                        .problems())
                .extracting(Trouble::message)
                .containsExactly("no authority in tls.ca has signed the certificate in tls.certificate, so the other"
                        + " nodes will refuse it");
    }

    @Test
    void an_open_raft_port_is_a_problem_while_the_cluster_changes_to_tls() throws Exception {
        assertThat(TlsProblems.openRaftPort(config("127.0.0.1:7411", ""))).isEmpty();
        assertThat(TlsProblems.openRaftPort(
                                config("0.0.0.0:7411", "tls: { certificate: first.pem, key: first.key, ca: ca.pem }"))
                        .orElseThrow()
                        .message())
                .startsWith("any program that reaches the Raft port 0.0.0.0:7411 can change the cluster");
        assertThat(TlsProblems.openRaftPort(config("0.0.0.0:7411", "tls: { raft: insecure }")))
                .isEmpty();
        assertThat(TlsProblems.openRaftPort(config(
                        "0.0.0.0:7411", "tls: { certificate: first.pem, key: first.key, ca: ca.pem, raft: required }")))
                .isEmpty();
    }

    @Test
    void new_certificates_last_for_decades_start_before_the_limit_of_apple_and_name_their_usage() throws Exception {
        assertThat(List.of(certificate("ca.pem"), certificate("first.pem"))).allSatisfy(it -> {
            assertThat(it.getNotBefore()).isBefore(Instant.parse("2019-07-01T00:00:00Z"));
            assertThat(it.getNotAfter()).isAfter(Instant.now().plus(Duration.ofDays(29 * 365)));
        });
        assertThat(certificate("first.pem").getExtendedKeyUsage()).isEqualTo(SERVER_AND_CLIENT);
    }

    @Test
    void a_renewal_adds_the_usage_that_browsers_require_once() throws Exception {
        Path file = folder.resolve("old.pem");
        // The authority signs a certificate without any usage, as other tools do.
        X509v3CertificateBuilder old = new X509v3CertificateBuilder(
                        new JcaX509CertificateHolder(certificate("first.pem")))
                .removeExtension(Extension.extendedKeyUsage);
        PrivateKey key = PrivateKeys.read(Files.readAllBytes(folder.resolve("ca.key")));
        ContentSigner signer = new JcaContentSignerBuilder("SHA384withECDSA").build(key);
        Files.writeString(file, Pem.text(List.of(new JcaX509CertificateConverter().getCertificate(old.build(signer)))));
        assertThat(certificate("old.pem").getExtendedKeyUsage()).isNull();

        for (int i = 0; i < 2; i++) {
            Files.writeString(
                    file, authority.renew(file, authority.expires(), List.of()).orElseThrow());

            assertThat(certificate("old.pem").getExtendedKeyUsage()).isEqualTo(SERVER_AND_CLIENT);
            assertThat(certificate("old.pem").getNotAfter())
                    .isEqualTo(certificate("ca.pem").getNotAfter());
            assertThat(certificate("old.pem").getSubjectAlternativeNames()).containsExactly(List.of(2, "lock-1"));
        }
    }

    private static X509Certificate certificate(String name) throws Exception {
        return Pem.certificates(folder.resolve(name)).getFirst();
    }

    @Test
    void an_authority_can_be_used_again_and_its_keys_are_private() throws Exception {
        CertificateAuthority again = CertificateAuthority.open(folder.resolve("ca.pem"), folder.resolve("ca.key"));
        again.issue("later", List.of("lock-1", "::1"), folder.resolve("later.pem"), folder.resolve("later.key"));

        assertThat(NodeCertificates.of(
                                config("127.0.0.1:7411", "tls: { certificate: later.pem, key: later.key, ca: ca.pem }"))
                        .orElseThrow()
                        .problems())
                .isEmpty();
        assertThat(Files.getPosixFilePermissions(folder.resolve("later.key")))
                .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }

    @Test
    void a_host_that_no_certificate_can_name_is_refused() {
        Path key = folder.resolve("bad.key");

        assertThatThrownBy(() -> authority.issue("bad", List.of("lock-1", "lock 2"), folder.resolve("bad.pem"), key))
                .hasMessageStartingWith("'lock 2' is no IP address");
        assertThat(key).doesNotExist();
    }

    @Test
    void certificates_are_read_as_editors_save_them_but_not_in_utf_16_or_in_part() throws Exception {
        String text =
                Files.readString(folder.resolve("first.pem")).strip() + Files.readString(folder.resolve("ca.pem"));
        String edited = "\uFEFF" + text.replace("\n", " \r\n  ") + Files.readString(folder.resolve("first.key"));

        assertThat(Pem.certificates("edited", edited.getBytes(UTF_8)))
                .containsExactly(certificate("first.pem"), certificate("ca.pem"));
        assertThatThrownBy(() -> Pem.certificates("wide", text.getBytes(UTF_16)))
                .hasMessageContainingAll("wide", "UTF-8");
        assertThatThrownBy(() -> Pem.certificates(
                        "cut", text.substring(0, text.length() - 99).getBytes(UTF_8)))
                .hasMessageContaining("cut is incomplete");
    }

    @Test
    void a_key_with_damaged_base64_is_a_refused_file() throws Exception {
        copy("first.key", "damaged.key");
        NodeCertificates certificates = NodeCertificates.of(
                        config("127.0.0.1:7411", "tls: { certificate: first.pem, key: damaged.key, ca: ca.pem }"))
                .orElseThrow();

        Files.writeString(
                folder.resolve("damaged.key"), "-----BEGIN PRIVATE KEY-----\nAAAAA\n-----END PRIVATE KEY-----\n");

        await().atMost(PATIENCE).until(() -> {
            certificates.reloadIfChanged();
            return certificates.hasRefusedFiles();
        });
    }
}
