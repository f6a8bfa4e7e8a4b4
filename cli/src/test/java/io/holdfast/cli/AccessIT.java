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
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.Stream;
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
    void the_folder_of_a_team_is_made_once_and_renewed_in_place() throws Exception {
        Path tokens = Files.writeString(folder.resolve("tokens"), "a-token-0123456789\n");
        MemberConfig member = new MemberConfig("n1", FreePort.next(), FreePort.next());
        Path file = Files.writeString(
                folder.resolve("n1.yaml"),
                ConfigText.of("test", "n1", folder.resolve("n1"), List.of(member)) + "access: {tokens: tokens}\n");
        Path token = folder.resolve("shop/token");
        BiFunction<Path, String, CommandLineRun> as = (credentials, words) -> CommandLineRun.of(Stream.concat(
                        Stream.of(words.split(" ", -1))
                                .map(it ->
                                        it.replace("DIR", folder.resolve("shop").toString())),
                        Stream.of(
                                "--timeout=1m", "--endpoints=" + member.client(), "--access-token-file=" + credentials))
                .toArray(String[]::new));
        String create = "auth create shop --allow acquire=orders/ --expires 90d --dir DIR";
        Node node = Node.start(ConfigFile.load(file), reason -> {});
        try {
            assertThat(as.apply(tokens, create).code()).isZero();
            Path first = Files.copy(token, folder.resolve("first"));
            for (String same : List.of(create, create.replace(" --dir DIR", ""))) {
                assertThat(as.apply(tokens, same)).satisfies(it -> {
                    assertThat(it.code()).as("%s", it).isZero();
                    assertThat(it.err()).contains("unchanged");
                    assertThat(it.out()).isEmpty();
                });
            }
            assertThat(as.apply(tokens, create.replace("orders/", "stock/")).err())
                    .contains("with the permissions acquire=orders/");
            assertThat(as.apply(tokens, create.replace("90d", "30d")).err()).contains("no token with this end date");
            assertThat(as.apply(tokens, create + "2").err()).contains("the folder has no valid token");
            assertThat(as.apply(tokens, create.replace("shop", "other")).err()).contains("or be the folder of 'other'");
            assertThat(token).hasSameTextualContentAs(first);

            Files.setPosixFilePermissions(token, PosixFilePermissions.fromString("rw-r-----"));
            assertThat(as.apply(tokens, "auth token shop --dir DIR").code()).isZero();
            Path second = Files.copy(token, folder.resolve("second"));
            assertThat(as.apply(tokens, "auth token shop --dir DIR --replace").code())
                    .isZero();

            assertThat(Stream.of(first, second, token)
                            .map(it -> as.apply(it, "auth whoami").code()))
                    .containsExactly(0, ExitCode.DENIED.code(), 0);
            assertThat(Files.getPosixFilePermissions(token)).isEqualTo(PosixFilePermissions.fromString("rw-r-----"));
            // This is the rule of Docker's --env-file.
            assertThat(Files.readAllLines(folder.resolve("shop/shop.env"))).allMatch(it -> it.matches("#.*|\\w+=.*"));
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
