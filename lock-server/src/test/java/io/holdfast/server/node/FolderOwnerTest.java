package io.holdfast.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What root does with the data folder of a service. */
class FolderOwnerTest {
    private static final int SERVICE = 7401;

    @TempDir
    Path root;

    private Path home;
    private Path data;
    private ServerConfig config;

    @BeforeEach
    void install() throws IOException {
        assumeTrue("root".equals(System.getProperty("user.name")), "needs root");
        home = Files.createDirectory(root.resolve("lib"));
        Files.setAttribute(home, "unix:uid", SERVICE);
        data = home.resolve("data");
        config = TestNode.config(root, "n1", data);
    }

    @Test
    void new_files_get_the_owner_of_the_parent_folder_but_the_target_of_a_link_does_not() throws Exception {
        DataFolder folder = DataFolder.open(config);
        Files.createFile(Files.createDirectories(data.resolve("raft/current")).resolve("log"));
        Path outside = Files.createFile(root.resolve("outside"));
        Files.createSymbolicLink(data.resolve("link"), outside);

        folder.close();

        assertThat(owners(data)).hasSize(7).containsOnly(SERVICE);
        assertThat(owners(outside)).containsOnly(0);
        assertThat(StartCheck.isFolderInUse(config)).isFalse();
    }

    @Test
    void a_folder_of_root_in_a_folder_of_root_stays_with_root() throws Exception {
        Files.setAttribute(home, "unix:uid", 0);

        DataFolder.open(config).close();

        assertThat(owners(data)).containsOnly(0);
    }

    @Test
    void the_data_of_a_node_that_root_runs_stays_with_root_also_in_the_folder_of_a_user() throws Exception {
        Files.setAttribute(home, "unix:uid", 0);
        DataFolder.open(config).close();
        Files.setAttribute(home, "unix:uid", SERVICE);

        DataFolder.open(config).close();

        assertThat(owners(data)).containsOnly(0);
        assertThat(StartCheck.isFolderInUse(config)).isFalse();
    }

    @Test
    void the_files_in_a_folder_that_is_refused_keep_their_owner() throws Exception {
        Path other = Files.createFile(Files.createDirectory(data).resolve("other"));
        Files.setAttribute(data, "unix:uid", SERVICE);

        assertThatThrownBy(() -> DataFolder.open(config)).hasMessageContaining("is not empty");

        assertThat(owners(other)).containsOnly(0);
    }

    @Test
    void the_service_gets_a_new_folder_if_its_data_is_moved_aside_in_a_folder_of_root() throws Exception {
        DataFolder.open(config).close();
        Files.setAttribute(home, "unix:uid", 0);

        assertThat(DataFolder.moveAside(config, Instant.now())).isPresent();

        assertThat(data).isEmptyDirectory();
        assertThat(owners(data)).containsOnly(SERVICE);
    }

    @Test
    void the_check_names_a_file_of_root_and_the_repair() throws Exception {
        DataFolder.open(config).close();
        Files.createDirectory(data.resolve("lost+found"));
        Path file = Files.createFile(data.resolve("standing"));
        String service = Files.getOwner(home).getName();

        assertThatThrownBy(() -> StartCheck.isFolderInUse(config))
                .hasMessageEndingWith(file + " belongs to root, but " + data + " belongs to " + service
                        + ". Repair this with: sudo chown -R " + service + " " + data);
    }

    private static List<Object> owners(Path folder) throws IOException {
        List<Object> owners = new ArrayList<>();
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.toList()) {
                owners.add(Files.getAttribute(file, "unix:uid", LinkOption.NOFOLLOW_LINKS));
            }
        }
        return owners;
    }
}
