package io.holdfast.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import io.holdfast.cli.cluster.CertificateFiles;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.testing.RealHoldfast;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The AOT caches that the build has created, in a copy of the program. */
class CachesIT {
    private static final Path CHECKOUT = Path.of("..").toAbsolutePath().normalize();

    @TempDir
    Path folder;

    @BeforeEach
    void copyProgram() throws Exception {
        run("""
                mkdir app && cp "$CHECKOUT/holdfast" app && set -- "$CHECKOUT"/cli/target/holdfast/lib "$CHECKOUT"/cli/target/holdfast/caches-*
                cp -Rlp "$@" app 2>/dev/null || cp -Rpf "$@" app
                """);
    }

    @Test
    void a_command_has_its_classes_in_the_cache_and_generates_none_for_annotations_or_switches() throws Exception {
        try (RealHoldfast node = RealHoldfast.start()) {
            String classes =
                    run("HOLDFAST_COMMAND_OPTS=-Xlog:class+load app/holdfast acquire a --timeout 1m --endpoints "
                            + node.endpoint());

            assertThat(classes.lines()
                            .filter(it -> it.matches(".*(AcquireCommand source|\\$Proxy|holdfast.*TypeSwitch).*")))
                    .singleElement(STRING)
                    .contains("io.holdfast.cli.lock.AcquireCommand source: shared");
        }
    }

    @Test
    void a_node_has_the_classes_of_all_ports_and_of_tls_in_the_cache() throws Exception {
        String classes = run("HOLDFAST_SERVER_OPTS=-Xlog:class+load app/holdfast server --help");

        assertThat(classes.lines().filter(it -> it.matches(".*(etcd.server.LockCall|ssl.SslHandler) source.*")))
                .hasSize(2)
                .allMatch(it -> it.contains("source: shared"));
    }

    @Test
    void a_wrong_call_gets_the_same_message_with_and_without_the_caches() throws Exception {
        String call = "app/holdfast acquire a --tll 5s || echo $?";

        assertThat(run(call)).contains("--ttl").endsWith("2\n").isEqualTo(run("rm -r app/caches-* && " + call));
    }

    @Test
    void current_caches_are_not_created_again() throws Exception {
        assertThat(run("app/holdfast make-caches --quick")).isEmpty();
    }

    /** {@code TransportStart} hides these authorities for a moment. */
    @Test
    void a_command_can_trust_the_authorities_of_the_machine() throws Exception {
        CertificateFiles.make(folder, List.of("node"), Map.of("node", List.of(TrainingNodes.HOST)));
        KeyStore authorities = KeyStore.getInstance("JKS");
        authorities.load(null, null);
        try (InputStream pem = Files.newInputStream(folder.resolve("ca.pem"));
                OutputStream store = Files.newOutputStream(folder.resolve("authorities"))) {
            authorities.setCertificateEntry(
                    "ca", CertificateFactory.getInstance("X.509").generateCertificate(pem));
            authorities.store(store, new char[0]);
        }
        MemberConfig node = TrainingNodes.member("n1");
        String configuration = ConfigText.of("test", node.id(), Path.of("data"), List.of(node))
                + "tls: {certificate: node.pem, key: node.key, ca: ca.pem}\n";

        Path file = Files.writeString(folder.resolve("node.yaml"), configuration);
        Process server = CommandLineRun.start("server", "--config", file.toString());
        try {
            assertThat(run("HOLDFAST_COMMAND_OPTS=-Djavax.net.ssl.trustStore=authorities app/holdfast list"
                            + " --tls-ca system --timeout 1m --endpoints " + node.client()))
                    .contains("no lock is held");
        } finally {
            server.destroyForcibly().waitFor();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"head -c 5000000 whole", "head -c 100 whole", "tail -c 5000000 whole"})
    void a_broken_cache_changes_no_output(String damage) throws Exception {
        run("cd app/caches-* && mv small.aot whole && " + damage + " >small.aot");

        assertThat(run("app/holdfast --version")).matches("holdfast \\S+ commit \\S+ \\(Java \\S+\\)\n");
    }

    private String run(String script) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder("sh", "-ec", "umask 022\n" + script)
                .directory(folder.toFile())
                .redirectErrorStream(true);
        builder.environment().keySet().retainAll(List.of("PATH"));
        builder.environment().put("CHECKOUT", CHECKOUT.toString());
        builder.environment().put("HOME", folder + "/home");
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }
}
