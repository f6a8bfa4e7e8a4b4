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
    void a_host_is_removed_only_with_a_token_that_it_has_never_had() throws Exception {
        List<String> exposed = FolderTokens.tokensIn(folder.resolve("host-1/access-tokens"));
        String[] remove = {"init", "--dir", path("operator"), "--remove", "n3"};
        String[] harden = {"init", "--dir", path("operator"), "--harden"};
        installWithFreePorts();
        for (int host = 1; host <= 3; host++) {
            Files.delete(folder.resolve("operator/127.254.0." + host + ".holdfast"));
        }
        assertThat(CommandLineRun.of(remove).err()).contains("holdfast init --harden");
        assertThat(CommandLineRun.of(harden).err()).contains("nothing was changed", "no node accepts connections");
        for (int host = 1; host <= 3; host++) {
            start(host);
        }

        eventually(() -> assertThat(asOperator("auth", "list").out()).contains("in clear text"));
        assertThat(CommandLineRun.of("init", "--dir", path("operator"), "--harden", "--remove", "n3")
                        .err())
                .contains("nothing was changed", "n3 is still a member");
        eventually(() -> succeeds(harden));
        String token = Files.readString(folder.resolve("operator/ops-token")).strip();
        assertThat(CommandLineRun.of(harden).err()).contains("nothing was changed", "'holdfast setup' on the hosts");
        assertThat(withToken("ops-token.before", "cluster", "remove", "n3").err())
                .contains("warning: hosts have had tokens of access.tokens in clear text");
        nodes.removeLast().close();
        succeeds(remove);
        setup(1);

        AccessTokens.Content installed =
                AccessTokens.in(folder.resolve("host-1/access-tokens")).content();
        assertThat(installed.tokens()).isEmpty();
        assertThat(installed.hashes()).containsExactly(AccessTokens.hash(token));
        assertThat(installed.withdrawn())
                .hasSameElementsAs(exposed.stream().map(AccessTokens::hash).toList());
        assertThat(folder.resolve("operator/ops-token.before")).hasContent(exposed.getLast());
        assertThat(folder.resolve("host-1/node.yaml")).content().contains("file: in-data-folder");
        setup(2);

        eventually(() -> succeeds(harden));
        assertThat(folder.resolve("operator/access-tokens"))
                .content()
                .contains("withdrawn " + AccessTokens.hash(token));
    }

    @Test
    @Tag("slow")
    void hardening_invites_no_host_that_was_removed_before() throws Exception {
        installWithFreePorts();
        for (int host = 1; host <= 3; host++) {
            start(host);
        }
        eventually(() -> assertThat(asOperator("auth", "list").code()).isZero());
        nodes.removeLast().close();
        eventually(
                () -> assertThat(asOperator("cluster", "remove", "n3").code()).isZero());

        CommandLineRun withoutRemoval = CommandLineRun.of("init", "--dir", path("operator"), "--harden");

        assertThat(withoutRemoval.err()).contains("nothing was changed", "--remove n3");
        eventually(() -> assertThat(asOperator("doctor").out()).contains("in clear text", "init --harden"));
        succeeds("init", "--dir", path("operator"), "--harden", "--remove", "n3");
        setup(1);
        setup(2);
        AccessTokens.Content installed =
                AccessTokens.in(folder.resolve("host-1/access-tokens")).content();
        assertThat(installed.hosts().values()).containsExactlyInAnyOrder("n1", "n2");
        assertThat(installed.removedHosts().values()).containsExactly("n3");
        eventually(() -> assertThat(asOperator("auth", "list").out())
                .contains("(access.tokens)")
                .doesNotContain("clear text"));
    }

    private CommandLineRun asOperator(String... words) throws Exception {
        return withToken("ops-token", words);
    }

    private CommandLineRun withToken(String file, String... words) throws Exception {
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
                path("operator/" + file)));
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
    void without_the_step_that_hardens_it_the_folder_makes_files_that_the_release_accepts() throws Exception {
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
