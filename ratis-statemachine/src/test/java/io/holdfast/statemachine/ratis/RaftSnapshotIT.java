package io.holdfast.statemachine.ratis;

import static io.holdfast.statemachine.ratis.Replicas.acquire;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.ratis.config.SnapshotPolicy;
import io.holdfast.statemachine.ratis.folder.ConfigurationFile;
import io.holdfast.statemachine.ratis.folder.GroupFolder;
import io.holdfast.statemachine.ratis.snapshot.SnapshotTaken;
import io.holdfast.statemachine.snapshot.Checkpoint;
import io.holdfast.statemachine.snapshot.PinnedState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.ratis.server.storage.FileInfo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Takes snapshots on real nodes, starts nodes from them and sends them to followers. */
@Tag("faults")
@Order(1) // it takes longest
class RaftSnapshotIT {
    // Number of locks in a commit that a follower misses.
    private static final int LOCKS = 30;

    @TempDir
    Path folder;

    private Replicas replicas = Replicas.of(Path.of("none"), 1);

    @AfterEach
    void stop() {
        replicas.close();
    }

    @Test
    void a_node_starts_from_its_snapshot_and_the_later_log_entries() throws Exception {
        replicas = Replicas.start(folder, 1);
        commit("before", 20);
        SnapshotTaken taken = snapshot(replicas.leader());
        commit("after", 5);
        String state = replicas.agreement();
        replicas.stopAll();

        replicas.startAll();

        replicas.leader();
        assertThat(replicas.agreement()).isEqualTo(state);
        assertThat(taken.isNew()).isTrue();
        assertThat(snapshot(replicas.leader()).changes()).isBetween(5, 20);
    }

    @Test
    void a_second_snapshot_of_the_same_state_returns_the_first() throws Exception {
        replicas = Replicas.start(folder, 1);
        commit("lock", 3);

        SnapshotTaken first = snapshot(replicas.leader());
        SnapshotTaken second = snapshot(replicas.leader());

        assertThat(second.isNew()).isFalse();
        assertThat(second.index()).isEqualTo(first.index());
    }

    @Test
    void there_is_no_snapshot_before_the_first_entry() throws Exception {
        replicas = Replicas.start(folder, 1);

        assertThatThrownBy(() -> snapshot(replicas.leader())).hasMessageContaining("no log entry has been applied");
    }

    @Test
    void snapshots_are_taken_automatically_and_older_log_entries_are_deleted() throws Exception {
        replicas = Replicas.of(folder, 1).withSnapshots(new SnapshotPolicy(20_000_000, 65_536, Duration.ZERO, 2));
        replicas.startAll();
        for (int i = 0; i < 60; i++) {
            replicas.commitBytes(1 << 20);
        }

        await().atMost(Replicas.PATIENCE).untilAsserted(() -> {
            assertThat(bytes(group("n1").current())).isLessThan(45_000_000);
            // The oldest checkpoint is deleted a moment after the newest one is published.
            try (Stream<Path> checkpoints = Files.list(group("n1").root().resolve("sm"))) {
                assertThat(checkpoints).hasSize(2);
            }
        });
    }

    @Test
    void a_follower_that_needs_deleted_log_entries_receives_a_snapshot() throws Exception {
        replicas = Replicas.start(folder, 3);
        commit("before", 5);
        Replicas.Replica behind = replicas.followers().get(0);
        replicas.agreement();
        replicas.stop(behind);
        commit("missed", LOCKS);
        purge();
        commit("after", 5);
        // The applying thread can spoil the members of the snapshot, because it also writes this file.
        Path members = group(behind.id()).current().resolve(ConfigurationFile.FILE);
        Recorder recorder = new Recorder();
        recorder.replaced = table -> {
            if (table.appliedIndex() > LOCKS) {
                assertThat(members.toFile().delete()).isTrue();
            }
        };

        replicas.start(replicas.config(behind.id()), recorder);

        String state = replicas.agreement();
        assertThat(members).isNotEmptyFile();
        assertThat(state).isEqualTo(replicas.leader().state());
        assertThat(newest(behind.id()).index()).isPositive();
        // It continues as a normal member. Its next snapshot contains only later changes.
        commit("later", 5);
        replicas.agreement();
        assertThat(snapshot(replicas.get(behind.id())).changes()).isLessThan(5 * LOCKS);
        replicas.stop(replicas.get(behind.id()));
        replicas.start(behind.id());
        replicas.agreement();
    }

    @Test
    void a_second_snapshot_waits_until_the_first_is_loaded() throws Exception {
        replicas = Replicas.start(folder, 3);
        commit("before", 5);
        Replicas.Replica behind = replicas.followers().get(0);
        replicas.agreement();
        replicas.stop(behind);
        purge();
        List<String> order = new CopyOnWriteArrayList<>();
        CompletableFuture<Void> next = new CompletableFuture<>();
        CompletableFuture<LockStateMachine> machine = new CompletableFuture<>();
        Recorder recorder = new Recorder();
        recorder.replaced = table -> {
            if (table.appliedIndex() > behind.appliedIndex()) {
                Thread second = Thread.ofPlatform().start(() -> {
                    machine.join().pause();
                    order.add("second accepted");
                    next.complete(null);
                });
                await().until(() -> second.getState() == Thread.State.TIMED_WAITING || next.isDone());
                order.add("first loaded");
            }
        };

        machine.complete(replicas.start(behind.id(), recorder).machine());

        next.get(Replicas.PATIENCE.toSeconds(), TimeUnit.SECONDS);
        assertThat(order).containsExactly("first loaded", "second accepted");
    }

    @Test
    void a_node_with_a_damaged_checkpoint_does_not_start_and_names_the_file() throws Exception {
        replicas = Replicas.start(folder, 1);
        commit("lock", 20);
        snapshot(replicas.leader());
        replicas.stopAll();
        for (Path file : newest("n1").files()) {
            byte[] bytes = Files.readAllBytes(file);
            if (bytes.length == 0) {
                continue; // an empty file has no bit to flip
            }
            byte[] flipped = bytes.clone();
            flipped[bytes.length / 2] ^= 1;
            Files.write(file, flipped);

            assertThatThrownBy(() -> replicas.start("n1"))
                    .isInstanceOfSatisfying(
                            DamagedDataException.class,
                            e -> assertThat(e.file()).isEqualTo(file))
                    .hasMessageContaining("--rejoin");
            Files.write(file, bytes);
        }
        replicas.startAll();
        replicas.leader();
    }

    @Test
    void a_backup_and_a_requested_snapshot_replace_a_damaged_file() throws Exception {
        replicas = Replicas.start(folder, 1);
        commit("lock", 20);
        snapshot(replicas.leader());

        damage(newest("n1"));
        try (PinnedState pin = replicas.leader().node().pinSnapshot().get()) {
            pin.checkpoint().verify();
        }
        commit("more", 1);
        snapshot(replicas.leader());
        damage(newest("n1"));
        assertThat(snapshot(replicas.leader()).isNew()).isTrue();

        assertThat(replicas.leader().machine().getLatestSnapshot().getFiles())
                .as("the files that a follower would get")
                .map(FileInfo::getPath)
                .isEqualTo(newest("n1").files());
        assertRestartsWithTheSameState();
    }

    @Test
    void automatic_snapshots_continue_after_a_file_was_damaged() throws Exception {
        replicas = Replicas.of(folder, 1).withSnapshots(new SnapshotPolicy(1, 1, Duration.ZERO, 1_000));
        replicas.startAll();
        commit("lock", 1);
        snapshot(replicas.leader());
        damage(newest("n1"));

        // RocksDB finds the damage when it merges files.
        await().atMost(Replicas.PATIENCE.multipliedBy(2))
                .pollInSameThread()
                .ignoreExceptionsInstanceOf(DamagedDataException.class)
                .untilAsserted(() -> {
                    commit("more-" + replicas.leader().appliedIndex(), 1);
                    newest("n1").verify();
                });

        assertRestartsWithTheSameState();
    }

    /** Changes the first record of each large file. Later checkpoints share these files. */
    private static void damage(Checkpoint checkpoint) throws IOException {
        for (Path file : checkpoint.files()) {
            if (file.toString().endsWith(".sst")) {
                Files.write(file, "damage".getBytes(UTF_8), StandardOpenOption.WRITE);
            }
        }
    }

    private void assertRestartsWithTheSameState() throws IOException {
        assertThat(replicas.leader().machine().snapshotFailure()).isEmpty();
        String state = replicas.agreement();
        replicas.stopAll();
        replicas.startAll();
        replicas.leader();
        assertThat(replicas.agreement()).isEqualTo(state);
    }

    @Test
    void a_pinned_snapshot_is_not_deleted() throws Exception {
        replicas = Replicas.of(folder, 1).withSnapshots(new SnapshotPolicy(1 << 30, 1, Duration.ZERO, 2));
        replicas.startAll();
        commit("lock", 1);
        snapshot(replicas.leader());
        try (PinnedState pin = replicas.leader().node().pinSnapshot().get()) {
            for (int i = 0; i < 4; i++) {
                commit("more-" + i, 1);
                snapshot(replicas.leader());
            }
            pin.checkpoint().verify();
        }
    }

    private void commit(String prefix, int count) {
        for (int i = 0; i < count; i++) {
            replicas.commit(acquire(prefix + "-" + i, "owner-" + i));
        }
    }

    /** Fills log files until the leader has deleted the entries that the stopped follower needs. */
    private void purge() throws Exception {
        Path log = group(replicas.leader().id()).current();
        for (int i = 0; i < 17; i++) {
            replicas.commitBytes(1 << 20);
        }
        snapshot(replicas.leader());
        await().atMost(Replicas.PATIENCE)
                .until(() -> Files.notExists(log.resolve("log_0-0"))
                        && names(log)
                                .noneMatch(name -> name.startsWith("log_0") || name.startsWith("log_inprogress_0")));
    }

    private static Stream<String> names(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(file -> file.getFileName().toString()).toList().stream();
        }
    }

    private static SnapshotTaken snapshot(Replicas.Replica replica) throws Exception {
        return replica.node().takeSnapshot().get(Replicas.PATIENCE.toSeconds(), TimeUnit.SECONDS);
    }

    private GroupFolder group(String id) {
        return GroupFolder.of(replicas.config(id));
    }

    private Checkpoint newest(String id) throws IOException {
        try (Stream<Path> checkpoints = Files.list(group(id).root().resolve("sm"))) {
            return Checkpoint.open(checkpoints
                    .max(Comparator.comparing(it -> Long.valueOf(it.toString().replaceAll(".*_", ""))))
                    .orElseThrow());
        }
    }

    private static long bytes(Path folder) throws IOException {
        long sum = 0;
        try (Stream<Path> files = Files.list(folder)) {
            for (Path file : files.toList()) {
                sum += Files.exists(file) ? Files.size(file) : 0;
            }
        }
        return sum;
    }
}
