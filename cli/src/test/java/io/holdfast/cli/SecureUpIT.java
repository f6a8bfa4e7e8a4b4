package io.holdfast.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.client.ClientTls;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.HoldfastClient;
import io.holdfast.protocol.Der;
import io.holdfast.protocol.PrivateKeys;
import io.holdfast.server.tls.CertificateAuthority;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A cluster of {@code up --secure}, with one node. Each command is a process. */
@Tag("faults")
@Timeout(300)
final class SecureUpIT {
    @TempDir
    private static Path folder;

    private static String endpoint = "";
    private static String printed = "";

    @BeforeAll
    static void start() throws Exception {
        await().atMost(Duration.ofMinutes(5))
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .until(() -> {
                    int port = FreePort.next().port();
                    endpoint = "127.0.0.1:" + port;
                    CommandLineRun up = up("--secure", "--nodes", "1", "--port", Integer.toString(port - 1));
                    printed = up.out();
                    assertThat(up.code() == 0 || up.err().contains("is in use"))
                            .as(up.err())
                            .isTrue();
                    return up.code() == 0;
                });
    }

    @AfterAll
    static void stop() throws Exception {
        assertThat(CommandLineRun.withoutServer("down", "--data", folder.toString())
                        .code())
                .isZero();
    }

    @Test
    void the_variables_are_printed_and_secrets_are_private() throws Exception {
        assertThat(printed)
                .contains(Files.readString(folder.resolve("app.env")), "console    https://127.0.0.1:")
                .contains("export HOLDFAST_ENDPOINTS=" + endpoint, "export HOLDFAST_TLS_KEY=" + tls("app.key"));
        for (String secret : List.of("ca.key", "n1.key", "app.key", "app.token", "admin.key", "admin.token")) {
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(tls(secret))))
                    .isEqualTo("rw-------");
        }
        assertThat(as(
                                "app",
                                "acquire",
                                "app/1",
                                "--access-token-file",
                                tls("app.token").toString())
                        .code())
                .isZero();
        assertThat(as("app", "acquire", "other").code()).isEqualTo(5);
        assertThat(as("n1", "get", "app/1").code())
                .as("a certificate of no principal")
                .isEqualTo(5);
        assertThat(CommandLineRun.answered(() -> as("app", "doctor")).out())
                .contains("as far as is known; not checked: locks");
    }

    @Test
    void a_second_up_keeps_the_credentials() throws Exception {
        String token = Files.readString(tls("app.token"));

        assertThat(up("-o", "json").out())
                .contains("\"principals\":[{\"name\":\"admin\"", "\"HOLDFAST_TLS_CA\":\"" + tls("ca.pem") + "\"");
        assertThat(tls("app.token")).hasContent(token);
    }

    @Test
    void secure_is_refused_for_a_cluster_without_tls(@TempDir Path other) throws Exception {
        Files.writeString(other.resolve("holdfast-cluster"), "nodes=1\nport=20000\n");
        assertThat(CommandLineRun.of("up", "--secure", "--data", other.toString())
                        .err())
                .contains("has no TLS and no permissions");
    }

    @Test
    void a_client_without_the_right_options_is_told_which_to_add() throws Exception {
        ClientTls trusting = ClientTls.trusting(tls("ca.pem"));

        assertTrouble(Optional.of(trusting), "CERTIFICATE_REQUIRED", "--tls-certificate and --tls-key");
        assertTrouble(Optional.empty(), "TLS_REQUIRED", "add --tls-ca");
        assertThat(CommandLineRun.of("get", "a", "--endpoints", endpoint, "--tls-ca", "")
                        .err())
                .contains("--tls-ca is empty");
    }

    private static void assertTrouble(Optional<ClientTls> tls, String kind, String advice) {
        var builder = HoldfastClient.builder().endpoints(List.of(endpoint));
        tls.ifPresent(builder::tls);
        try (HoldfastClient client = builder.build()) {
            ClusterStatus.Node node = await().atMost(Duration.ofSeconds(60))
                    .until(
                            () -> client.clusterStatus().nodes().getFirst(),
                            it -> !it.health().troubles().getFirst().kind().equals("NO_ANSWER"));
            assertThat(node.health().troubles().getFirst().kind()).isEqualTo(kind);
            assertThat(node.health().troubles().getFirst().message()).contains(advice);
        }
    }

    @Test
    void the_permissions_of_a_principal_are_printed_with_a_warning_of_a_comma() throws Exception {
        CommandLineRun run = as("admin", "auth", "allow", "app", "acquire=app/", "--allow", "read=a/,b/");

        assertThat(run.err()).contains("'a/,b/' is one prefix", "has these permissions: acquire=app/ read=a/,b/");
    }

    @Test
    void a_running_node_uses_its_renewed_certificate() throws Exception {
        X509Certificate before = certificate("n1.pem");
        String key = Files.readString(tls("n1.key"));
        CertificateAuthority.create(tls("foreign.pem"), tls("foreign.key")).close();

        CommandLineRun run = CommandLineRun.of("certs", "--renew", "--dir", tls("").toString());

        assertThat(run.out()).contains("renewed " + tls("n1.pem"), "renewed " + tls("app.pem"));
        assertThat(run.err()).contains("not renewed: " + tls("foreign.pem"));
        X509Certificate after = certificate("n1.pem");
        assertThat(after.getNotAfter()).isAfter(before.getNotAfter());
        assertThat(after.getSerialNumber()).isNotEqualTo(before.getSerialNumber());
        assertThat(tls("n1.key")).hasContent(key);
        ClientTls app = ClientTls.trusting(tls("ca.pem")).withCertificate(tls("app.pem"), tls("app.key"));
        await().atMost(Duration.ofSeconds(60)).untilAsserted(() -> {
            try (HoldfastClient client = HoldfastClient.builder()
                    .endpoints(List.of(endpoint))
                    .tls(app)
                    .build()) {
                assertThat(client.clusterStatus().nodes().getFirst().health().certificateExpires())
                        .contains(after.getNotAfter().toInstant());
            }
        });
    }

    @Test
    void a_client_can_use_a_key_in_sec_1() throws Exception {
        List<byte[]> pkcs8 = Der.children(
                PrivateKeys.read(Files.readAllBytes(tls("app.key"))).getEncoded());
        List<byte[]> fields = Der.children(Der.children(pkcs8.get(2)).getFirst());
        byte[] curve = Der.value(Der.FIELD_0, Der.children(pkcs8.get(1)).get(1));
        String base64 =
                Base64.getMimeEncoder().encodeToString(Der.value(Der.SEQUENCE, fields.get(0), fields.get(1), curve));
        Path key = Files.writeString(
                folder.resolve("sec1.key"),
                "-----BEGIN EC PRIVATE KEY-----\n" + base64 + "\n-----END EC PRIVATE KEY-----\n");

        try (HoldfastClient client = HoldfastClient.builder()
                .endpoints(List.of(endpoint))
                .timeout(Duration.ofSeconds(60))
                .tls(ClientTls.trusting(tls("ca.pem")).withCertificate(tls("app.pem"), key))
                .build()) {
            assertThat(client.admin().access().caller().name()).isEqualTo("app");
        }
    }

    private static X509Certificate certificate(String name) throws Exception {
        try (InputStream in = Files.newInputStream(tls(name))) {
            return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
        }
    }

    private static Path tls(String name) {
        return folder.resolve("tls").resolve(name);
    }

    private static CommandLineRun up(String... options) throws IOException, InterruptedException {
        return run(List.of("up", "--data", folder.toString(), "--timeout", "2m"), List.of(options));
    }

    private static CommandLineRun as(String name, String... command) throws IOException, InterruptedException {
        return run(
                List.of(command),
                List.of(
                        "--endpoints=" + endpoint,
                        "--timeout=60s",
                        "--tls-ca=" + tls("ca.pem"),
                        "--tls-certificate=" + tls(name + ".pem"),
                        "--tls-key=" + tls(name + ".key")));
    }

    private static CommandLineRun run(List<String> first, List<String> rest) throws IOException, InterruptedException {
        return CommandLineRun.of(Stream.concat(first.stream(), rest.stream()).toArray(String[]::new));
    }
}
