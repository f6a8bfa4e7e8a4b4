package io.holdfast.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.cli.CommandLineRun;
import io.holdfast.server.access.AccessTokens;
import io.holdfast.server.node.StartCheck;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses the operator's folder, the files for hosts and the folder of a host that a released version has written. */
class ReleasedFolderIT {
    private static final String ARCHIVE = "src/test/resources/released/ab62a393-init.tar.gz";

    @TempDir
    Path folder;

    @BeforeEach
    void unpack() throws Exception {
        Process tar = new ProcessBuilder("tar", "-xzf", ARCHIVE, "-C", folder.toString()).start();
        assertThat(tar.waitFor()).isZero();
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
    void a_host_is_removed_only_with_a_token_that_it_has_never_had() throws Exception {
        List<String> exposed = FolderTokens.tokensIn(folder.resolve("host-1/access-tokens"));
        String[] remove = {"init", "--dir", path("operator"), "--remove", "n3"};
        for (int host = 1; host <= 3; host++) {
            Files.delete(folder.resolve("operator/127.254.0." + host + ".holdfast"));
        }
        assertThat(CommandLineRun.of(remove).err()).contains("holdfast init --harden");

        succeeds("init", "--dir", path("operator"), "--harden");
        String token = Files.readString(folder.resolve("operator/ops-token")).strip();
        succeeds("init", "--dir", path("operator"), "--harden");
        succeeds(remove);
        setup(1);

        AccessTokens.Content installed =
                AccessTokens.in(folder.resolve("host-1/access-tokens")).content();
        assertThat(installed.tokens()).isEmpty();
        assertThat(installed.hashes()).containsExactly(AccessTokens.hash(token));
        assertThat(installed.withdrawn())
                .hasSameElementsAs(exposed.stream().map(AccessTokens::hash).toList());
        assertThat(folder.resolve("operator/ops-token.before")).hasContent(exposed.getLast());
        assertThat(folder.resolve("host-1/node.yaml")).content().contains("audit.log");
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
