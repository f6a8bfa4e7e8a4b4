package io.holdfast.server.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.holdfast.server.backup.BackupManifest;
import io.holdfast.server.backup.BackupWriter;
import io.holdfast.server.backup.GivenUpLeases;
import io.holdfast.server.backup.RestoreEpoch;
import io.holdfast.server.backup.UnusableBackupException;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.statemachine.ratis.identity.ClusterId;
import io.holdfast.statemachine.ratis.identity.NodeIdentity;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a restore refuses, and that it then leaves the data folder as it was. */
class BackupRestorerTest {
    @TempDir
    Path root;

    private ServerConfig config;
    private Path backup;

    @BeforeEach
    void write() throws IOException {
        config = TestNode.config(root, "n1", root.resolve("data"));
        Path files = Files.createDirectory(root.resolve("files"));
        Files.writeString(files.resolve("CURRENT"), "not of a snapshot", UTF_8);
        BackupManifest manifest = BackupManifest.of(
                "1.2.3", new BackupManifest.Facts("test", 1, 42, 0, 0, 1, "0".repeat(16)), Instant.EPOCH, files);
        backup = root.resolve("backup.zip");
        try (OutputStream out = Files.newOutputStream(backup)) {
            BackupWriter.write(manifest, files, out);
        }
    }

    @Test
    void a_backup_whose_files_are_not_a_snapshot_is_refused() throws Exception {
        assertThatExceptionOfType(UnusableBackupException.class)
                .isThrownBy(() -> restorer(Instant.now()).run())
                .withMessageStartingWith(backup + ": its files are not a snapshot: ");

        assertThat(names()).containsExactly("lock");
    }

    @Test
    void a_damaged_backup_is_refused() throws Exception {
        byte[] bytes = Files.readAllBytes(backup);
        Files.write(backup, List.of(new String(bytes, 0, bytes.length / 2, UTF_8)));

        assertThatExceptionOfType(UnusableBackupException.class)
                .isThrownBy(() -> restorer(Instant.now()).run())
                .withMessageStartingWith(backup + ": is not a complete ZIP file");

        assertThat(config.data()).doesNotExist();
    }

    @Test
    void the_data_folder_of_a_node_is_not_changed() throws Exception {
        DataFolder.open(config).close();

        assertThatExceptionOfType(StartException.class)
                .isThrownBy(() -> restorer(Instant.now()).run())
                .withMessage(
                        config.file() + ": data is " + config.data()
                                + ", which is not empty: it contains identity; add --replace to move the data of this node aside");
        assertThat(names()).containsExactly("identity", "lock");
    }

    @Test
    void a_replacement_that_fails_leaves_the_old_data_in_place() throws Exception {
        DataFolder.open(config).close();

        assertThatExceptionOfType(UnusableBackupException.class)
                .isThrownBy(() -> restorer(Instant.now()).replace(_ -> {}));

        assertThat(names()).containsExactly("identity", "lock");
        assertThat(root).isDirectoryNotContaining("glob:**aside*");
    }

    @Test
    void a_node_does_not_start_after_a_killed_replacement_and_the_next_attempt_finds_the_old_data() throws Exception {
        DataFolder.open(config).close();
        Files.createFile(config.data().resolve("old"));
        assertThat(new Replacement(config).begin(Instant.now())).isPresent();

        assertThatExceptionOfType(StartException.class)
                .isThrownBy(() -> DataFolder.open(config))
                .withMessageContaining("unfinished restore");

        Files.createDirectory(config.data().resolve("restore.new"));
        assertThatExceptionOfType(UnusableBackupException.class)
                .isThrownBy(() -> restorer(Instant.now()).replace(_ -> {}));
        assertThat(names()).containsExactly("identity", "lock", "old");
        assertThat(root).isDirectoryNotContaining("glob:**data.*");
    }

    @Test
    void a_killed_restore_on_a_host_without_data_starts_no_cluster_and_can_be_repeated() throws Exception {
        assertThat(new Replacement(config).begin(Instant.now())).isEmpty();
        Files.createDirectories(config.data().resolve("raft"));

        assertThatExceptionOfType(UnusableBackupException.class)
                .isThrownBy(() -> restorer(Instant.now()).replace(_ -> {}));

        assertThat(names()).containsExactly("lock");
        assertThatExceptionOfType(StartException.class)
                .isThrownBy(() -> DataFolder.open(config))
                .withMessageContainingAll("unfinished restore", "tokens are lower");
    }

    @Test
    void a_link_is_not_replaced_by_a_folder_on_another_disk() throws Exception {
        Files.createSymbolicLink(config.data(), Files.createDirectory(root.resolve("disk")));
        DataFolder.open(config).close();

        assertThatExceptionOfType(StartException.class)
                .isThrownBy(() -> restorer(Instant.now()).replace(_ -> {}))
                .withMessageContaining("is a symbolic link");
    }

    @Test
    void a_replacement_needs_a_later_epoch_than_the_restore_that_it_replaces() throws Exception {
        long epoch = Instant.now().getEpochSecond() - 5;
        long index = 42
                + RestoreEpoch.choose(42, Instant.EPOCH, Instant.ofEpochSecond(epoch))
                        .indexesAhead();
        DataFolder.open(config).close();
        NodeIdentity.write(config.data(), ClusterId.ofRestore(index, 1, new byte[0]));

        for (long used : List.of(epoch - 1, epoch)) {
            assertThatExceptionOfType(RestoreEpoch.BadEpochException.class)
                    .isThrownBy(() -> restorer(Instant.ofEpochSecond(used)).replace(_ -> {}))
                    .withMessageContaining("fencing tokens would be repeated");
        }
        // This epoch passes, and the files of the backup are examined.
        assertThatExceptionOfType(UnusableBackupException.class)
                .isThrownBy(() -> restorer(Instant.ofEpochSecond(epoch + 1)).replace(_ -> {}));
    }

    @Test
    void a_folder_with_other_content_is_not_changed() throws Exception {
        Files.createDirectories(config.data());
        Files.writeString(config.data().resolve("mine"), "mine", UTF_8);

        assertThatExceptionOfType(StartException.class)
                .isThrownBy(() -> restorer(Instant.now()).run())
                .withMessageContaining("it contains mine");
        assertThat(config.data().resolve("mine")).hasContent("mine");
    }

    @Test
    void files_left_by_a_killed_restore_are_ignored() throws Exception {
        Files.createDirectories(config.data().resolve("restore.new/deep"));

        assertThatExceptionOfType(UnusableBackupException.class)
                .isThrownBy(() -> restorer(Instant.now()).run());

        assertThat(names()).containsExactly("lock");
    }

    @Test
    void a_node_does_not_start_in_the_folder_of_a_killed_restore() throws Exception {
        Files.createDirectories(config.data().resolve("restore.new"));

        assertThatExceptionOfType(StartException.class)
                .isThrownBy(() -> DataFolder.open(config))
                .withMessageContaining("it contains restore.new");
    }

    private BackupRestorer restorer(Instant now) throws Exception {
        RestoredState state = new RestoredState(config, RestoredState.Access.SUSPENDED, new GivenUpLeases());
        return new BackupRestorer(backup, config, state, List.of(), now);
    }

    private List<String> names() throws IOException {
        try (Stream<Path> files = Files.list(config.data())) {
            return files.map(it -> String.valueOf(it.getFileName())).sorted().toList();
        }
    }
}
