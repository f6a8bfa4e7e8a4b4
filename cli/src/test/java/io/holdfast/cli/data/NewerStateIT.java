package io.holdfast.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.cli.CommandLineRun;
import io.holdfast.server.backup.EarlierData;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.node.Node;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.port.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A host has a backup, and data in which the lock {@code later} was granted after that backup. */
class NewerStateIT {
    @TempDir
    Path folder;

    private final String endpoint = "127.0.0.1:" + Ports.free();
    private Path config;

    @BeforeEach
    void grantALockAfterTheBackup() throws Exception {
        config = Files.writeString(folder.resolve("node.yaml"), """
                cluster: test
                node: n1
                data: data
                members:
                  - {id: n1, client: '%s', raft: '127.0.0.1:%d'}
                """.formatted(endpoint, Ports.free()));
        try (Node _ = start()) {
            assertThat(acquire("earlier").code()).isZero();
            assertThat(call("backup", path("old.zip")).code()).isZero();
            assertThat(acquire("later").code()).isZero();
        }
    }

    @Test
    void a_single_node_is_restored_with_the_newest_state_of_its_data() throws Exception {
        CommandLineRun restore = restore("old.zip", "--replace");

        assertThat(restore.err()).contains(path("data") + " has a newer state");
        assertThatLaterIsHeld(restore, true);
    }

    @Test
    void data_that_was_moved_aside_counts() throws Exception {
        Files.move(folder.resolve("data"), folder.resolve("data.aside-20270101T000000Z"));

        assertThatLaterIsHeld(restore("old.zip"), true);
    }

    @Test
    void an_automatic_backup_counts_and_prevents_an_empty_cluster() throws Exception {
        Files.writeString(config, Files.readString(config) + "backup: {folder: beside-data-folder}\n");
        try (Node _ = start()) {
            await().atMost(Duration.ofMinutes(1))
                    .until(() ->
                            !EarlierData.of(ConfigFile.load(config)).backups().isEmpty());
        }
        Folders.delete(folder.resolve("data"));

        CommandLineRun mark = CommandLineRun.of("new-cluster", "--config", config.toString());

        assertThat(mark.code()).isEqualTo(2);
        assertThat(mark.err()).contains("earlier cluster in " + path("data.backups"));
        // A node with only loopback addresses needs no mark, and a mark can be older than the backups.
        Files.createFile(Files.createDirectories(folder.resolve("data")).resolve("new-cluster"));
        try (Node _ = start()) {
            await().atMost(Duration.ofMinutes(1))
                    .pollInSameThread()
                    .untilAsserted(
                            () -> assertThat(CommandLineRun.of("doctor", "--endpoints", endpoint, "--timeout", "1s")
                                            .out())
                                    .contains("begins no cluster by itself"));
        }
        assertThatLaterIsHeld(restore("old.zip", "--replace"), true);
    }

    @Test
    void the_older_state_is_restored_only_on_request_and_the_command_says_what_is_given_up() throws Exception {
        CommandLineRun restore = restore("old.zip", "--replace", "--discard-newer");

        assertThat(restore.err()).contains("given up", "2 held locks", "later");
        assertThatLaterIsHeld(restore, true);
        try (Node _ = start()) {
            String block = call("get", "later").out();
            assertThat(block).contains("a holder from before the restore");
            String token = block.replaceFirst("(?s).*token (\\d+).*", "$1");
            assertThat(call("revoke", "later", "--if-token", token, "--grace", "0s", "--reason", "gone", "--yes")
                            .code())
                    .isZero();
            assertThat(acquire("later").code()).isZero();
        }
    }

    @Test
    void a_lock_of_the_backup_stays_blocked_for_the_lease_of_its_later_holder() throws Exception {
        try (Node _ = start()) {
            assertThat(call("acquire", "both", "--owner", "first", "--ttl", "1h", "--lock-delay", "1s")
                            .code())
                    .isZero();
            assertThat(call("backup", path("new.zip")).code()).isZero();
            assertThat(call("release", "both", "--owner", "first").code()).isZero();
            assertThat(acquire("both").code()).isZero();
        }

        assertThat(restore("new.zip", "--replace", "--discard-newer").code()).isZero();

        try (Node _ = start()) {
            assertThat(call("release", "both", "--owner", "first").code()).isZero();
            assertThat(acquire("both").err()).contains("lock-delay");
            assertThat(call("get", "both").out()).containsPattern("59m|1h");
        }
    }

    @Test
    void a_restore_adds_no_member_that_only_the_backup_lists() throws Exception {
        String alone = Files.readString(config);
        Files.writeString(config, alone + "  - {id: n2, client: '127.0.0.1:1', raft: '127.0.0.1:2'}\n");
        assertThat(restore("old.zip", "--replace").out()).contains("adds n2");
        try (Node _ = start()) {
            assertThat(call("backup", path("new.zip")).code()).isZero();
        }
        try (Stream<Path> folders = Files.list(folder)) {
            for (Path data : folders.filter(Files::isDirectory).toList()) {
                Folders.delete(data);
            }
        }
        Files.writeString(config, alone);

        assertThat(restore("new.zip").out()).doesNotContain("adds n2").contains("The backup also lists n2");
    }

    @Test
    void without_a_file_the_newest_state_is_restored_and_keeps_its_access_if_nothing_can_be_missing() throws Exception {
        try (Node _ = start()) {
            assertThat(call("auth", "create", "shop", "--allow", "read").code()).isZero();
        }
        List<String> restore = List.of("restore", "--config", config.toString(), "--force-new-epoch", "--replace");

        CommandLineRun first = run(restore);
        assertThat(first.out()).contains("later").doesNotContain("suspended");
        assertThatLaterIsHeld(first, true);

        Files.writeString(
                config, Files.readString(config) + "  - {id: n2, client: '127.0.0.1:1', raft: '127.0.0.1:2'}\n");
        assertThat(run(restore).out()).contains("later", "all principals are suspended", "adds n2");
    }

    @Test
    void a_restore_that_has_not_served_is_not_newer_than_a_later_backup() throws Exception {
        try (Node _ = start()) {
            assertThat(call("backup", path("new.zip")).code()).isZero();
        }
        Folders.delete(folder.resolve("data"));
        assertThat(restore("old.zip").code()).isZero();

        assertThatLaterIsHeld(restore("new.zip", "--replace"), true);
    }

    @Test
    void a_host_does_not_join_by_a_backup_that_is_older_than_its_data() {
        assertThat(run(List.of("restore", "--join", "--config", config.toString()))
                        .err())
                .contains("no other member leads a restored cluster");
        assertThat(restore("old.zip", "--join").err()).contains("nothing was changed", "later");
        assertThat(folder.resolve("data/identity")).exists();

        assertThat(restore("old.zip", "--join", "--discard-newer").code()).isZero();
        assertThat(folder.resolve("data/identity")).doesNotExist();
    }

    @Test
    void the_state_of_another_cluster_is_not_taken_for_a_newer_one() throws Exception {
        Folders.delete(folder.resolve("data"));
        try (Node _ = start()) {
            for (int i = 0; i < 10; i++) {
                assertThat(acquire("of-an-empty-cluster/" + i).code()).isZero();
            }
        }

        CommandLineRun refused = restore("old.zip", "--replace");

        assertThat(refused.code()).isEqualTo(2);
        assertThat(refused.err()).contains("nothing was changed", "another cluster");
    }

    @Test
    void data_with_a_damaged_snapshot_is_given_up_only_on_request() throws Exception {
        try (Node _ = start()) {
            assertThat(call("snapshot").code()).isZero();
        }
        try (Stream<Path> files = Files.walk(folder.resolve("data"))) {
            for (Path file : files.filter(it -> it.toString().endsWith(".sst")).toList()) {
                Files.writeString(file, "damaged");
            }
        }

        CommandLineRun refused = restore("old.zip", "--replace");

        assertThat(refused.code()).as("%s", refused).isEqualTo(2);
        assertThat(refused.err()).contains(path("data") + " can have a newer state", "--discard-newer");
        assertThatLaterIsHeld(restore("old.zip", "--replace", "--discard-newer"), false);
    }

    @Test
    void a_newer_backup_whose_locks_cannot_be_read_is_given_up_only_on_request() throws Exception {
        Folders.delete(folder.resolve("data"));
        Files.writeString(config, Files.readString(config) + "backup: {folder: beside-data-folder}\n");
        Path newer = Files.createDirectory(folder.resolve("data.backups"))
                .resolve("20270101T000000Z-0123456789ab-1000000.zip");
        copyWithIndex(folder.resolve("old.zip"), newer, 1_000_000);

        CommandLineRun refused = run(List.of("restore", path("old.zip"), "--join", "--config", config.toString()));
        assertThat(refused.code()).as("%s", refused).isEqualTo(2);
        assertThat(refused.err()).contains(newer.toString(), "cannot be blocked", "--discard-newer");

        CommandLineRun restore = restore("old.zip", "--discard-newer");
        assertThat(restore.err()).contains(newer.toString(), "cannot be blocked");
        assertThatLaterIsHeld(restore, false);
    }

    /** The checksums of the copy are right, so its damage shows only when its state is loaded. */
    private static void copyWithIndex(Path backup, Path copy, long index) throws IOException {
        try (ZipInputStream in = new ZipInputStream(Files.newInputStream(backup));
                ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(copy))) {
            out.putNextEntry(new ZipEntry(in.getNextEntry().getName()));
            out.write(new String(in.readAllBytes(), UTF_8)
                    .replaceFirst("(\"index\" *: *\"?)\\d+", "$1" + index)
                    .getBytes(UTF_8));
            for (ZipEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
                out.putNextEntry(new ZipEntry(entry.getName()));
                in.transferTo(out);
            }
        }
    }

    private void assertThatLaterIsHeld(CommandLineRun restore, boolean isHeld) throws Exception {
        assertThat(restore.code()).as("%s", restore).isZero();
        try (Node _ = start()) {
            assertThat(acquire("earlier").code()).isOne();
            assertThat(acquire("later").code()).isEqualTo(isHeld ? 1 : 0);
        }
    }

    private Node start() throws Exception {
        return Node.start(ConfigFile.load(config), _ -> {});
    }

    private CommandLineRun restore(String file, String... options) {
        return run(List.of("restore", path(file), "--config", config.toString(), "--force-new-epoch"), options);
    }

    private CommandLineRun acquire(String name) {
        return call("acquire", name, "--ttl", "1h");
    }

    private CommandLineRun call(String... words) {
        return run(List.of(words), "--endpoints", endpoint, "--timeout", "60s");
    }

    private static CommandLineRun run(List<String> words, String... more) {
        List<String> all = new ArrayList<>(words);
        all.addAll(List.of(more));
        return CommandLineRun.of(all.toArray(String[]::new));
    }

    private String path(String name) {
        return folder.resolve(name).toString();
    }
}
