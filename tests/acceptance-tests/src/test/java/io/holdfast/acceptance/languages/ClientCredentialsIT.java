package io.holdfast.acceptance.languages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.acceptance.languages.Driver.Kind;
import io.holdfast.acceptance.ports.ProtectedCluster;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** All clients follow the same rules for certificates and access tokens, at a node that requires both. */
@Tag("extended") // CI has Ipv6IT with TLS, HttpCertificatesTest, TokenFileTest and the Go tests of the configuration
class ClientCredentialsIT {
    /** The Java client reads its token file at most once a second. */
    private static final Duration UNTIL_THE_FILE_IS_READ = Duration.ofMillis(1500);

    private static ProtectedCluster cluster;
    private static String firstToken;
    private static String secondToken;

    @BeforeAll
    static void start(@TempDir Path nodes) throws Exception {
        Driver.build();
        cluster = ProtectedCluster.start(nodes, 1, RealCluster.WITH_CLIENT_CERTIFICATES);
        firstToken = cluster.createPrincipal("first", "acquire=first/");
        secondToken = cluster.createPrincipal("second", "acquire=second/");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    /** {@return correct settings without an access token} */
    private static Map<String, String> settings(int timeoutSeconds) {
        RealCluster nodes = cluster.nodes();
        String client = nodes.folder().resolve(RealCluster.CLIENT_NAME).toString();
        return new HashMap<>(Map.of(
                "HOLDFAST_ENDPOINTS", nodes.endpoints(),
                "HOLDFAST_HTTP_ENDPOINTS", nodes.leader().httpAddress(),
                "HOLDFAST_TLS_CA", nodes.authority().orElseThrow().toString(),
                "HOLDFAST_TLS_CERTIFICATE", client + ".pem",
                "HOLDFAST_TLS_KEY", client + ".key",
                "TIMEOUT", Integer.toString(timeoutSeconds)));
    }

    @ParameterizedTest
    @EnumSource
    void a_client_that_does_not_trust_the_node_names_the_setting(Kind kind) {
        Map<String, String> settings = settings(3);
        settings.put("HOLDFAST_TLS_CA", "system");

        assertRefused(
                kind,
                settings,
                "its certificate is not trusted",
                kind == Kind.JAVA ? "ClientTls.trusting" : "HOLDFAST_TLS_CA");
    }

    @ParameterizedTest
    @EnumSource
    void a_client_without_a_certificate_names_the_setting(Kind kind) {
        Map<String, String> settings = settings(3);
        settings.remove("HOLDFAST_TLS_CERTIFICATE");
        settings.remove("HOLDFAST_TLS_KEY");

        assertRefused(
                kind,
                settings,
                "requires a client certificate",
                kind == Kind.JAVA ? "ClientTls.withCertificate" : "HOLDFAST_TLS_CERTIFICATE");
    }

    @ParameterizedTest
    @EnumSource
    void a_wrong_host_name_is_not_blamed_on_the_certificate_of_the_client(Kind kind) throws Exception {
        NodeProcess node = cluster.nodes().leader();
        int port = kind == Kind.JAVA
                ? node.address().clientPort()
                : URI.create("//" + node.httpAddress()).getPort();
        try (CountingProxy proxy = new CountingProxy(InetAddress.getByName("127.0.0.2"), port)) {
            Map<String, String> settings = settings(3);
            settings.put("HOLDFAST_ENDPOINTS", proxy.address());
            settings.put("HOLDFAST_HTTP_ENDPOINTS", proxy.address());

            assertThat(assertRefused(kind, settings, "its certificate is not trusted", "the host name"))
                    .doesNotContain("certificate of this client");
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_client_with_a_foreign_certificate_names_the_setting(Kind kind, @TempDir Path folder) throws Exception {
        Driver.shell(folder, "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=first -out own.pem -keyout own.key");
        Map<String, String> settings = settings(3);
        settings.put("HOLDFAST_TLS_CERTIFICATE", folder.resolve("own.pem").toString());
        settings.put("HOLDFAST_TLS_KEY", folder.resolve("own.key").toString());

        assertRefused(kind, settings, "certificate", kind == Kind.JAVA ? "tls.client-ca" : "HOLDFAST_TLS_CERTIFICATE");
    }

    @ParameterizedTest
    @EnumSource
    void a_client_without_tls_names_the_setting(Kind kind) {
        Map<String, String> settings = settings(3);
        settings.keySet().removeIf(name -> name.startsWith("HOLDFAST_TLS_"));

        assertRefused(kind, settings, "uses TLS", kind == Kind.JAVA ? "ClientBuilder.tls" : "HOLDFAST_TLS_CA");
    }

    /**
     * Returns an error that names the cause and the setting. The call is repeated, because the first one can time out
     * on a busy machine.
     */
    private static String assertRefused(Kind kind, Map<String, String> settings, String cause, String setting) {
        try (Driver driver = new Driver(kind, settings)) {
            return await().atMost(Duration.ofSeconds(30))
                    .pollInSameThread()
                    .until(
                            () -> driver.call("try first/job*"),
                            error -> error.contains(cause) && error.contains(setting));
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_client_keeps_its_token_while_the_file_is_replaced_and_then_uses_the_new_one(Kind kind, @TempDir Path folder)
            throws Exception {
        Path file = Files.writeString(folder.resolve("token"), firstToken + "\n");
        Map<String, String> settings = settings(60);
        settings.put("HOLDFAST_ACCESS_TOKEN_FILE", file.toString());
        try (Driver driver = new Driver(kind, settings)) {
            assertThat(driver.call("try second/job*")).startsWith("Denied");

            Files.writeString(file, "");
            assertFirstTokenStays(driver);
            Files.delete(file);
            assertFirstTokenStays(driver);

            Files.writeString(file, secondToken + "\n");
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(
                            () -> assertThat(driver.call("try second/job*")).containsOnlyDigits());
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_client_keeps_its_token_while_the_new_one_is_half_written(Kind kind, @TempDir Path folder) throws Exception {
        Path file = Files.writeString(folder.resolve("token"), firstToken + "\n");
        Map<String, String> settings = settings(60);
        settings.put("HOLDFAST_ACCESS_TOKEN_FILE", file.toString());
        try (Driver driver = new Driver(kind, settings)) {
            assertThat(driver.call("try second/half*")).startsWith("Denied");

            Files.writeString(file, secondToken.substring(0, secondToken.length() - 5));

            assertFirstTokenStays(driver);
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_client_uses_new_tls_files_and_keeps_them_while_they_are_incomplete(Kind kind, @TempDir Path folder)
            throws Exception {
        Driver.shell(folder, "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=old -out old.pem -keyout old.key");
        String old = Files.readString(folder.resolve("old.pem"));
        String oldKey = Files.readString(folder.resolve("old.key"));
        Map<String, String> settings = settings(3);
        String authorities = old + Files.readString(Path.of(settings.get("HOLDFAST_TLS_CA")));
        String ownCertificate = Files.readString(Path.of(settings.get("HOLDFAST_TLS_CERTIFICATE")));
        String ownKey = Files.readString(Path.of(settings.get("HOLDFAST_TLS_KEY")));
        Path ca = Files.writeString(folder.resolve("ca.pem"), old);
        Path certificate = Files.writeString(folder.resolve("app.pem"), old);
        Path key = Files.writeString(folder.resolve("app.key"), oldKey);
        try (CountingProxy proxy = CountingProxy.of(cluster.nodes().leader(), kind)) {
            settings.putAll(Map.of(
                    "HOLDFAST_ENDPOINTS", proxy.address(),
                    "HOLDFAST_HTTP_ENDPOINTS", proxy.address(),
                    "HOLDFAST_TLS_CA", ca.toString(),
                    "HOLDFAST_TLS_CERTIFICATE", certificate.toString(),
                    "HOLDFAST_TLS_KEY", key.toString(),
                    "HOLDFAST_ACCESS_TOKEN", firstToken));
            try (Driver driver = new Driver(kind, settings)) {
                assertThat(driver.call("try first/tls*")).startsWith("Unavailable");

                Files.writeString(ca, authorities);
                Files.writeString(certificate, ownCertificate);
                Files.writeString(key, ownKey);
                assertConnectsAgain(driver, proxy);

                for (Map.Entry<Path, String> incomplete : List.of(
                        Map.entry(ca, authorities.substring(0, authorities.length() - 100)),
                        Map.entry(ca, ""),
                        Map.entry(certificate, old), // its key is not written yet
                        Map.entry(certificate, ""),
                        Map.entry(key, ownKey.substring(0, 100)))) {
                    String complete = Files.readString(incomplete.getKey());
                    Files.writeString(incomplete.getKey(), incomplete.getValue());
                    assertConnectsAgain(driver, proxy);
                    Files.writeString(incomplete.getKey(), complete);
                }
            }
        }
    }

    private static void assertConnectsAgain(Driver driver, CountingProxy proxy) throws Exception {
        proxy.goDown(Duration.ofMillis(500));
        await().atMost(Duration.ofSeconds(15))
                .pollInSameThread()
                .until(() -> driver.call("within first/tls* 10000 ttl=3"), "ok"::equals);
    }

    private static void assertFirstTokenStays(Driver driver) {
        await().during(UNTIL_THE_FILE_IS_READ).atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
            assertThat(driver.call("try first/job*")).containsOnlyDigits();
            assertThat(driver.call("release first/job*")).isEqualTo("ok");
        });
    }
}
