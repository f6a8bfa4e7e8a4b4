package io.holdfast.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.cli.CommandLineRun;
import io.holdfast.server.access.AccessTokens;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.node.Node;
import io.holdfast.server.node.StartCheck;
import io.holdfast.statemachine.port.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses the operator's folder, the files for hosts and the folder of a host that a released version has written. */
class ReleasedFolderIT {
    private static final String ARCHIVE = "src/test/resources/released/ab62a393-init.tar.gz";

    private final List<Node> nodes = new ArrayList<>();

    @TempDir
    Path folder;

    @BeforeEach
    void unpack() throws Exception {
        Process tar = new ProcessBuilder("tar", "-xzf", ARCHIVE, "-C", folder.toString()).start();
        assertThat(tar.waitFor()).isZero();
    }

    @AfterEach
    void stopNodes() {
        nodes.parallelStream().forEach(Node::close);
    }

    private static void succeeds(String... words) {
        CommandLineRun run = CommandLineRun.of(words);
        assertThat(run.code()).as("%s", run).isZero();
    }

    private void setup(int host) {
        succeeds(
                "setup", path("operator/127.254.0." + host + ".holdfast"), "--dir", path("host-" + host), "--no-start");
    }

    private String path(String name) {
        return folder.resolve(name).toString();
    }

    private String nodeOf(int host) throws Exception {
        return StartCheck.configuration(folder.resolve("host-" + host + "/node.yaml"))
                .node();
    }

    @Test
    void a_node_accepts_the_installed_files() throws Exception {
        assertThat(nodeOf(1)).isEqualTo("n1");
    }

    @Test
    @Tag("slow")
    void the_tokens_that_hosts_have_had_are_named_until_a_command_replaces_them() throws Exception {
        installWithFreePorts();
        for (int host = 1; host <= 3; host++) {
            start(host);
        }
        eventually(() -> assertThat(asOperator("auth", "whoami").out()).startsWith("admin-"));
        eventually(() -> assertThat(asOperator("doctor").out()).contains("in clear text", "auth revoke"));
        assertThat(asOperator("cluster", "remove", "n3").err())
                .contains("warning: hosts have had tokens of access.tokens in clear text");

        String own = asOperator("auth", "recover", "operator").out();
        Files.writeString(folder.resolve("operator/ops-token"), own);
        for (String token : FirstAccess.tokensIn(folder.resolve("host-1/access-tokens"))) {
            String id = AccessTokens.hash(token).substring(0, 12);
            assertThat(asOperator("auth", "delete", "admin-" + id).code()).isZero();
        }
        assertThat(asOperator("doctor").out()).contains("majority").doesNotContain("in clear text");
    }

    private CommandLineRun asOperator(String... words) throws Exception {
        List<String> all = new ArrayList<>(List.of(words));
        all.addAll(List.of(
                "--endpoints",
                ConfigFile.load(folder.resolve("host-1/node.yaml"))
                        .self()
                        .client()
                        .toString(),
                "--tls-ca",
                path("operator/tls/ca.pem"),
                "--access-token-file",
                path("operator/ops-token")));
        return CommandLineRun.of(all.toArray(String[]::new));
    }

    /** Also renews the certificates of the archive, which expire. */
    private void installWithFreePorts() throws IOException {
        int port = Math.min(Ports.free(), 65_000);
        for (int host = 1; host <= 3; host++) {
            Path file = folder.resolve("operator/n" + host + ".yaml");
            Files.writeString(
                    file,
                    Pattern.compile(":(74\\d1)'")
                            .matcher(Files.readString(file))
                            .replaceAll(it -> ":" + (port + Integer.parseInt(it.group(1)) - 7401) + "'"));
        }
        succeeds("init", "--dir", path("operator"), "--renew");
        for (int host = 1; host <= 3; host++) {
            setup(host);
        }
    }

    private void start(int host) throws Exception {
        nodes.add(Node.start(ConfigFile.load(folder.resolve("host-" + host + "/node.yaml")), reason -> {}));
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(Duration.ofMinutes(1)).pollInSameThread().untilAsserted(assertion);
    }

    @Test
    void the_folder_makes_files_that_the_release_accepts() throws Exception {
        String tokens = Files.readString(folder.resolve("host-1/access-tokens"));
        String configuration = Files.readString(folder.resolve("host-1/node.yaml"));
        String own = Files.readString(folder.resolve("operator/ops-token"));

        succeeds("init", "--dir", path("operator"));
        succeeds("init", "--dir", path("operator"));
        setup(1);

        assertThat(folder.resolve("host-1/access-tokens")).hasContent(tokens);
        assertThat(folder.resolve("host-1/node.yaml")).hasContent(configuration);
        assertThat(folder.resolve("operator/ops-token")).hasContent(own);
    }

    @Test
    void setup_installs_the_file_for_a_host() throws Exception {
        setup(2);

        assertThat(nodeOf(2)).isEqualTo("n2");
    }

    @Test
    void init_keeps_the_authority_and_the_token_of_the_operator_and_a_host_accepts_its_new_file() throws Exception {
        String authority = Files.readString(folder.resolve("operator/tls/ca.pem"));
        String token = Files.readString(folder.resolve("operator/ops-token"));
        String certificate = Files.readString(folder.resolve("host-1/127.254.0.1.pem"));

        succeeds("init", "--dir", path("operator"), "--renew");
        setup(1);

        assertThat(folder.resolve("host-1/ca.pem")).hasContent(authority);
        assertThat(folder.resolve("operator/ops-token")).hasContent(token);
        assertThat(folder.resolve("host-1/127.254.0.1.pem")).content().isNotEqualTo(certificate);
        assertThat(nodeOf(1)).isEqualTo("n1");
    }
}
