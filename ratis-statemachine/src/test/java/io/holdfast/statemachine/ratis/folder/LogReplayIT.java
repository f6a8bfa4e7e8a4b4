package io.holdfast.statemachine.ratis.folder;

import static io.holdfast.statemachine.ratis.Replicas.acquire;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.core.LockTable;
import io.holdfast.statemachine.ratis.Replicas;
import io.holdfast.statemachine.snapshot.PinnedState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Builds the state from the folder of a stopped node. */
class LogReplayIT {
    @TempDir
    Path folder;

    private Replicas replicas;

    /** The log index and the digest after each of six locks. A snapshot follows the third one. */
    private final List<Long> indexes = new ArrayList<>();

    private final List<String> digests = new ArrayList<>();

    @BeforeEach
    void runANode() throws Exception {
        replicas = Replicas.start(folder.resolve("cluster"), 1);
        for (int i = 0; i < 6; i++) {
            replicas.commit(acquire("lock-" + i, "owner-" + i));
            indexes.add(replicas.leader().machine().read(LockTable::appliedIndex));
            digests.add(replicas.leader().machine().read(LockTable::digest));
            if (i == 2) {
                var unused = replicas.leader().node().takeSnapshot().get();
            }
        }
        replicas.stopAll();
    }

    @AfterEach
    void stop() {
        replicas.close();
    }

    private String digestAt(long upTo) throws IOException {
        try (PinnedState state =
                LogReplay.run(replicas.config("n1"), upTo, Files.createTempDirectory(folder, "work"))) {
            state.checkpoint().verify();
            return state.facts().digest();
        }
    }

    private Path logFile() throws IOException {
        return SegmentFile.in(GroupFolder.of(replicas.config("n1")).current())
                .getLast()
                .path();
    }

    @Test
    void each_log_index_gives_the_state_that_the_node_had_there() throws IOException {
        byte[] log = Files.readAllBytes(logFile());

        for (int i = 0; i < indexes.size(); i++) {
            assertThat(digestAt(indexes.get(i))).as("after lock %d", i).isEqualTo(digests.get(i));
        }

        assertThat(digestAt(LogReplay.END)).isEqualTo(digests.getLast());
        assertThatThrownBy(() -> digestAt(indexes.getLast() + 1))
                .hasMessageContaining("no entry after " + indexes.getLast());
        assertThat(logFile()).hasBinaryContent(log);
    }

    @Test
    void a_damaged_entry_is_named_and_the_entries_before_it_are_usable() throws IOException {
        byte[] log = Files.readAllBytes(logFile());
        log[new String(log, ISO_8859_1).indexOf("lock-4")] ^= 1;
        Files.write(logFile(), log);

        assertThatThrownBy(() -> digestAt(LogReplay.END))
                .hasMessageStartingWith("log entry " + indexes.get(4) + " is damaged")
                .hasMessageEndingWith("the last usable log index is " + indexes.get(3));
        assertThat(digestAt(indexes.get(3))).isEqualTo(digests.get(3));
    }
}
