package io.holdfast.statemachine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.disk.Folders;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StateStoreTest {
    private static final String CLUSTER = "test";

    @TempDir
    Path root;

    private Optional<StateStore> open = Optional.empty();
    private long index;

    @AfterEach
    void close() {
        open.ifPresent(StateStore::close);
    }

    @Test
    void a_store_without_a_checkpoint_loads_an_empty_table() throws IOException {
        LoadedTable loaded = reopen();

        assertThat(loaded.index()).isZero();
        assertThat(loaded.table().digest()).isEqualTo(new LockTable(Limits.DEFAULT).digest());
        assertThat(store().newest()).isEmpty();
    }

    @Test
    void a_loaded_table_has_the_state_term_and_index_of_the_checkpoint() throws IOException {
        LoadedTable loaded = reopen();
        acquire(loaded, 100);
        Checkpoint checkpoint = save(loaded, 7).orElseThrow();
        acquire(loaded, 3);
        String digestAtCheckpoint = digestOf(reopen());

        LoadedTable again = reopen();

        assertThat(again.term()).isEqualTo(7);
        assertThat(again.index()).isEqualTo(checkpoint.index()).isEqualTo(100);
        assertThat(digestOf(again)).isEqualTo(digestAtCheckpoint).isNotEqualTo(digestOf(loaded));
        assertThat(again.table().leaseCount()).isEqualTo(100);
    }

    @Test
    void checkpoints_of_changes_contain_the_complete_state() throws IOException {
        LoadedTable loaded = reopen();
        for (int round = 0; round < 12; round++) {
            acquire(loaded, 50);
            release(loaded, 20);
            assertThat(save(loaded, round)).isPresent();
        }

        assertThat(digestOf(reopen())).isEqualTo(digestOf(loaded));
    }

    @Test
    void a_loaded_table_saves_only_later_changes() throws IOException {
        LoadedTable first = reopen();
        acquire(first, 100);
        save(first, 1);
        LoadedTable second = reopen();
        acquire(second, 1);

        SnapshotChanges batch = take(second, 1);

        assertThat(batch.changes().present()).hasSize(1);
        assertThat(store().save(batch)).isPresent();
        assertThat(digestOf(reopen())).isEqualTo(digestOf(second));
    }

    @Test
    void changes_of_a_table_that_was_replaced_are_not_saved() throws IOException {
        LoadedTable loaded = reopen();
        acquire(loaded, 1);
        SnapshotChanges batch = take(loaded, 1);
        store().load();

        assertThat(store().save(batch)).isEmpty();
        assertThat(store().newest()).isEmpty();
    }

    @Test
    void no_checkpoint_is_added_while_ratis_replaces_the_folder() throws IOException {
        LoadedTable loaded = reopen();
        acquire(loaded, 1);
        store().pause();

        assertThat(save(loaded, 1)).isEmpty();
        assertThat(root.resolve("sm")).doesNotExist();
    }

    @Test
    void changes_that_could_not_be_written_can_be_saved_again() throws IOException {
        LoadedTable loaded = reopen();
        acquire(loaded, 10);
        save(loaded, 1);
        acquire(loaded, 10);
        SnapshotChanges batch = take(loaded, 1);
        // A file in the place of this folder makes writing fail.
        Path drafts = root.resolve("drafts");
        Folders.delete(drafts);
        Files.createFile(drafts);
        assertThatThrownBy(() -> store().save(batch)).isInstanceOf(IOException.class);
        Files.delete(drafts);

        assertThat(store().save(batch)).isPresent();

        assertThat(digestOf(reopen())).isEqualTo(digestOf(loaded));
    }

    @Test
    void old_checkpoints_are_deleted_except_pinned_ones() throws IOException {
        LoadedTable loaded = reopen();
        acquire(loaded, 1);
        save(loaded, 1);
        StateStore.Pin pin = store().pinNewest().orElseThrow();
        for (int i = 0; i < 4; i++) {
            acquire(loaded, 1);
            save(loaded, 1);
        }

        store().deleteOld(2);
        assertThat(names()).containsExactly("snapshot.1_1", "snapshot.1_4", "snapshot.1_5");
        pin.checkpoint().verify();
        pin.close();
        store().deleteOld(2);
        assertThat(names()).containsExactly("snapshot.1_4", "snapshot.1_5");
        assertThat(digestOf(reopen())).isEqualTo(digestOf(loaded));
    }

    @Test
    void incomplete_checkpoints_are_deleted_after_a_crash() throws IOException {
        LoadedTable loaded = reopen();
        acquire(loaded, 1);
        save(loaded, 1);
        Files.createDirectories(root.resolve("drafts/snapshot.1_9"));
        Files.createDirectories(root.resolve("tmp/snapshot-4711/snapshot.1_9"));
        Files.createDirectories(root.resolve("sm.tmp20261203-101500/snapshot.1_0"));

        assertThat(StateStore.check(root, CLUSTER)).isEqualTo(1);

        assertThat(root.resolve("drafts")).doesNotExist();
        assertThat(root.resolve("tmp")).doesNotExist();
        assertThat(root.resolve("sm.tmp20261203-101500")).doesNotExist();
    }

    @Test
    void checkpoints_are_restored_if_ratis_crashed_while_it_replaced_them() throws IOException {
        LoadedTable loaded = reopen();
        acquire(loaded, 1);
        save(loaded, 1);
        close();
        Files.move(root.resolve("sm"), root.resolve("sm.tmp20261203-101500"));

        assertThat(StateStore.check(root, CLUSTER)).isEqualTo(1);
        assertThat(digestOf(reopen())).isEqualTo(digestOf(loaded));
    }

    @Test
    void a_flipped_bit_in_any_file_of_the_newest_checkpoint_is_detected() throws IOException {
        LoadedTable loaded = reopen();
        acquire(loaded, 20);
        Checkpoint checkpoint = save(loaded, 1).orElseThrow();
        for (Path file : checkpoint.files()) {
            byte[] bytes = Files.readAllBytes(file);
            if (bytes.length == 0) {
                continue; // an empty file has no bit to flip
            }
            byte[] flipped = bytes.clone();
            flipped[bytes.length / 2] ^= 4;
            Files.write(file, flipped);
            assertThatThrownBy(() -> StateStore.check(root, CLUSTER))
                    .isInstanceOfSatisfying(
                            DamagedDataException.class,
                            e -> assertThat(e.file()).isEqualTo(file));
            Files.write(file, bytes);
        }
        assertThat(StateStore.check(root, CLUSTER)).isEqualTo(20);
    }

    @Test
    void a_checkpoint_of_another_cluster_is_rejected() throws IOException {
        LoadedTable loaded = reopen();
        acquire(loaded, 1);
        save(loaded, 1);

        assertThatThrownBy(() -> StateStore.check(root, "other")).hasMessageContaining("belongs to cluster test");
    }

    @Test
    void a_save_reports_a_missing_file_as_damage_and_succeeds_after_a_refill() throws IOException {
        LoadedTable loaded = reopen();
        acquire(loaded, 20);
        for (Path file : save(loaded, 1).orElseThrow().dataFiles()) {
            Files.delete(file);
        }
        release(loaded, 5);
        SnapshotChanges lost = take(loaded, 1);
        assertThatThrownBy(() -> store().save(lost)).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> store().save(lost)).isInstanceOf(DamagedDataException.class);
        acquire(loaded, 1);

        SnapshotChanges later = take(loaded, 1);
        store().refill(later, loaded.table().images());

        assertThat(store().save(later)).isPresent();
        assertThat(digestOf(reopen())).isEqualTo(digestOf(loaded));
    }

    @Test
    void the_log_of_rocksdb_does_not_grow_without_end() throws IOException {
        LoadedTable loaded = reopen();
        Path log = root.resolve("live/LOG");
        long before = 0;
        while (Files.size(log) >= before) {
            before = Files.size(log);
            assertThat(before).isLessThan(1_200_000);
            acquire(loaded, 1);
            save(loaded, 1);
            store().deleteOld(1);
        }
    }

    @Test
    void a_file_is_copied_if_the_file_system_has_no_hard_links() throws IOException {
        Path file = Files.writeString(root.resolve("1.sst"), "records");

        LiveStore.linkOrCopy(file, root.resolve("2.sst"), (name, existing) -> {
            throw new FileSystemException(name.toString(), existing.toString(), "Operation not supported");
        });

        assertThat(root.resolve("2.sst")).hasContent("records");
    }

    @Test
    void the_native_code_is_unpacked_only_once() throws IOException {
        reopen();
        Path folder = Files.createDirectories(root.resolve("native"));
        FileTime never = FileTime.fromMillis(0);
        Files.setLastModifiedTime(folder, never);

        reopen();

        assertThat(Files.getLastModifiedTime(folder)).isEqualTo(never);
    }

    private LoadedTable reopen() throws IOException {
        close();
        assertThat(StateStore.check(root, CLUSTER)).isGreaterThanOrEqualTo(-1);
        open = Optional.of(new StateStore(root, CLUSTER, Limits.DEFAULT, List.of()));
        return store().load();
    }

    private StateStore store() {
        return open.orElseThrow();
    }

    private Optional<Checkpoint> save(LoadedTable loaded, long term) throws IOException {
        return store().save(take(loaded, term));
    }

    private static SnapshotChanges take(LoadedTable loaded, long term) {
        return new SnapshotChanges(loaded.table().takeChanges(), term, loaded.generation());
    }

    private static String digestOf(LoadedTable loaded) {
        return loaded.table().digest();
    }

    private void acquire(LoadedTable loaded, int count) {
        index = Math.max(index, loaded.table().appliedIndex());
        for (int i = 0; i < count; i++) {
            index++;
            apply(
                    loaded,
                    new Command.Acquire(
                            new LeaseOwner.OneShot("owner-" + index),
                            new LockName("lock-" + index),
                            new RequestIdentity.Identified(new RequestId(index, 1), 0),
                            10_000_000_000L,
                            0,
                            ""));
        }
    }

    /** The newest ones. */
    private void release(LoadedTable loaded, int count) {
        long last = index;
        for (long of = last; of > last - count; of--) {
            index++;
            apply(
                    loaded,
                    new Command.Release(
                            new LeaseOwner.OneShot("owner-" + of),
                            new LockName("lock-" + of),
                            new RequestIdentity.Identified(new RequestId(index, 2), 0),
                            Optional.empty()));
        }
    }

    private void apply(LoadedTable loaded, Command command) {
        var unused = loaded.table().apply(new Position(index, index), List.of(command));
    }

    private List<String> names() throws IOException {
        try (Stream<Path> paths = Files.list(root.resolve("sm"))) {
            return paths.map(path -> path.getFileName().toString()).sorted().toList();
        }
    }
}
