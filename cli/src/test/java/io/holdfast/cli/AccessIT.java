package io.holdfast.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.cli.output.ExitCode;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.node.Node;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs commands against a node that requires an access token. */
@Timeout(180)
class AccessIT {
    @TempDir
    Path folder;

    @Test
    void a_client_without_an_access_token_is_denied_and_the_exit_code_says_so() throws Exception {
        Path tokens = Files.writeString(folder.resolve("tokens"), "a-token-0123456789\n");
        MemberConfig member = new MemberConfig("n1", FreePort.next(), FreePort.next());
        Path file = Files.writeString(
                folder.resolve("n1.yaml"),
                ConfigText.of("test", "n1", folder.resolve("n1"), List.of(member)) + "access: {tokens: tokens}\n");
        String at = member.client().toString();
        Node node = Node.start(ConfigFile.load(file), reason -> {});
        try {
            assertThat(CommandLineRun.of("acquire", "a", "--endpoints", at)).satisfies(it -> {
                assertThat(it.code()).isEqualTo(ExitCode.DENIED.code());
                assertThat(it.err()).startsWith("holdfast: this cluster requires an access token");
            });
            assertThat(CommandLineRun.of("acquire", "a", "--endpoints", at, "--access-token-file", tokens.toString())
                            .code())
                    .isZero();
        } finally {
            node.close();
        }
    }

    @Test
    void the_files_of_certs_secure_a_node_and_its_clients_and_are_never_overwritten() throws Exception {
        MemberConfig member = new MemberConfig("n1", FreePort.next(), FreePort.next());
        Path file = Files.writeString(
                folder.resolve("tls.yaml"), ConfigText.of("test", "n1", folder.resolve("tls-n1"), List.of(member)));
        Path certs = folder.resolve("certs");

        String printed = CommandLineRun.of("certs", "--config", file.toString(), "--dir", certs.toString())
                .out();
        String lines = printed.substring(printed.indexOf("tls:"), printed.indexOf("Options for client"));
        Files.writeString(
                file, lines.replace(": n1.", ": certs/n1.").replace(": ca.", ": certs/ca."), StandardOpenOption.APPEND);

        Node node = Node.start(ConfigFile.load(file), reason -> {});
        try {
            List<String> command = new ArrayList<>(
                    List.of("acquire", "a", "--endpoints", member.client().toString()));
            command.addAll(List.of(
                    printed.substring(printed.indexOf("--tls-ca")).strip().split(" ")));
            assertThat(CommandLineRun.of(command.toArray(String[]::new)).code()).isZero();
        } finally {
            node.close();
        }
        CommandLineRun again = CommandLineRun.of("certs", "n1", "--dir", certs.toString());
        assertThat(again.code()).isEqualTo(ExitCode.USAGE.code());
        assertThat(again.err()).contains("n1.pem exists, so nothing was made");
    }

    @Test
    void a_client_gets_new_files_after_its_certificate_and_key_were_deleted() throws Exception {
        Path certs = folder.resolve("again");
        String[] command = {"certs", "n1", "--client", "shop", "--dir", certs.toString()};
        assertThat(CommandLineRun.of(command).code()).isZero();
        byte[] forBrowsers = Files.readAllBytes(certs.resolve("shop.p12"));
        for (String file : List.of("n1.pem", "n1.key", "shop.pem", "shop.key")) {
            Files.delete(certs.resolve(file));
        }

        assertThat(CommandLineRun.of(command).code()).isZero();

        assertThat(Files.readAllBytes(certs.resolve("shop.p12"))).isNotEqualTo(forBrowsers);
    }

    @Test
    void an_ipv6_address_gets_a_certificate_with_or_without_brackets() throws Exception {
        Path certs = folder.resolve("ipv6");

        CommandLineRun made = CommandLineRun.of("certs", "[fd00::1]", "--client", "a", "--dir", certs.toString());

        assertThat(made.out()).contains("certificate: ipv6-fd00--1.pem");
        try (InputStream file = Files.newInputStream(certs.resolve("ipv6-fd00--1.pem"))) {
            X509Certificate certificate =
                    (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(file);
            assertThat(certificate.getSubjectAlternativeNames()).containsExactly(List.of(7, "fd00:0:0:0:0:0:0:1"));
        }
        assertThat(CommandLineRun.of("certs", "--renew", "fd00::1", "--dir", certs.toString())
                        .out())
                .contains("ipv6-fd00--1.pem");
    }

    /** A node refuses this file, and its error recommends this command. */
    @Test
    void certificates_are_made_for_a_file_with_an_open_raft_port() throws Exception {
        MemberConfig member = new MemberConfig("n1", FreePort.next(), FreePort.next());
        Path file = Files.writeString(
                folder.resolve("open.yaml"),
                ConfigText.of("test", "n1", folder.resolve("open-n1"), List.of(member))
                        + "bind: {raft: '0.0.0.0:7411', http: '127.0.0.1:7431'}\n");
        assertThatThrownBy(() -> ConfigFile.load(file)).hasMessageContaining("holdfast certs");
        Path certs = folder.resolve("certs");

        CommandLineRun run = CommandLineRun.of("certs", "--config", file.toString(), "--dir", certs.toString());

        assertThat(run.code()).isZero();
        assertThat(certs.resolve("n1.pem")).isNotEmptyFile();
    }

    /** Otherwise the connection would be unencrypted, although the user expects encryption. */
    @Test
    void a_key_without_a_certificate_is_refused() throws Exception {
        CommandLineRun run = CommandLineRun.of("list", "--endpoints", "127.0.0.1:1", "--tls-key", "own.key");
        assertThat(run.code()).isEqualTo(ExitCode.USAGE.code());
        assertThat(run.err()).contains("--tls-certificate (HOLDFAST_TLS_CERTIFICATE) is not set");
    }
}
