package io.holdfast.statemachine.ratis.folder;

import static io.holdfast.statemachine.ratis.Replicas.acquire;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.ratis.RaftNode;
import io.holdfast.statemachine.ratis.Replicas;
import io.holdfast.statemachine.ratis.members.MembershipResult;
import io.holdfast.statemachine.snapshot.PinnedState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores the state of one cluster in another. */
@Tag("faults")
class RaftSeedIT {
    private static final long AHEAD = 1L << 44;

    @TempDir
    Path folder;

    private Replicas lost;
    private Replicas restored;
    private Path copy;
    private String digest = "";

    @BeforeEach
    void copyASnapshot() throws Exception {
        copy = Files.createDirectories(folder.resolve("copy"));
        lost = Replicas.start(folder.resolve("lost"), 1);
        restored = Replicas.of(folder.resolve("restored"), 3);
        for (int i = 0; i < 20; i++) {
            lost.commit(acquire("lock-" + i, "owner-" + i));
        }
        RaftNode node = lost.leader().node();
        var unused = node.takeSnapshot().get(Replicas.PATIENCE.toSeconds(), TimeUnit.SECONDS);
        try (PinnedState pin = node.pinSnapshot().get()) {
            for (Path file : pin.checkpoint().files()) {
                Files.copy(file, copy.resolve(file.getFileName()));
            }
            digest = pin.facts().digest();
        }
    }

    @AfterEach
    void stop() {
        lost.close();
        restored.close();
    }

    @Test
    void a_restored_cluster_has_the_same_state_and_greater_tokens() throws Exception {
        RaftSeed.plant(restored.config("n1"), copy, AHEAD, "0".repeat(16), _ -> List.of());
        restored.start("n1");
        assertThat(restored.leader().node().members()).containsExactly(restored.member("n1"));
        for (String id : List.of("n2", "n3")) {
            restored.start(id);
            restored.awaitWaiting(id, "cluster add");
            assertThat(restored.leader().node().addMember(restored.member(id), Replicas.PATIENCE))
                    .isInstanceOf(MembershipResult.Done.class);
        }

        long before = lost.leader().tokenOf("lock-19").orElseThrow().value();
        assertThat(restored.leader().tokenOf("lock-19").orElseThrow().value()).isEqualTo(before);
        assertThat(digestOf(restored.leader())).isEqualTo(digest).isEqualTo(digestOf(lost.leader()));
        lost.commit(acquire("later", "owner"));
        restored.commit(acquire("later", "owner"));
        long afterBackup = lost.leader().tokenOf("later").orElseThrow().value();
        long afterRestore = restored.leader().tokenOf("later").orElseThrow().value();
        assertThat(afterRestore - afterBackup).isGreaterThan((AHEAD - 100) * 65_536);
        // The restored cluster takes snapshots and starts from them like any other.
        restored.agreement();
        String state = restored.agreement();
        for (Replicas.Replica replica : restored.all()) {
            var unused = replica.node().takeSnapshot().get(Replicas.PATIENCE.toSeconds(), TimeUnit.SECONDS);
        }
        restored.stopAll();
        restored.startAll();
        restored.leader();
        assertThat(restored.agreement()).isEqualTo(state);
    }

    @Test
    void a_node_with_data_is_not_overwritten() {
        lost.stopAll();

        assertThatThrownBy(() -> RaftSeed.plant(lost.config("n1"), copy, AHEAD, "0".repeat(16), _ -> List.of()))
                .hasMessageContaining("is not empty");
    }

    @Test
    void damaged_files_are_rejected_and_nothing_is_written() throws IOException {
        Path table;
        try (Stream<Path> files = Files.list(copy)) {
            table = files.filter(file -> file.toString().endsWith(".sst"))
                    .findFirst()
                    .orElseThrow();
        }
        byte[] bytes = Files.readAllBytes(table);
        bytes[bytes.length / 2] ^= 1;
        Files.write(table, bytes);

        assertThatThrownBy(() -> RaftSeed.plant(restored.config("n1"), copy, AHEAD, "0".repeat(16), _ -> List.of()))
                .isInstanceOf(DamagedDataException.class)
                .hasMessageContaining(table.toString());
        assertThat(GroupFolder.of(restored.config("n1")).isEmpty()).isTrue();
    }

    private static String digestOf(Replicas.Replica replica) {
        return replica.machine().read(table -> table.digest());
    }
}
