package io.holdfast.statemachine.ratis.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The log has eight closed files of 16 MiB, from index 100 to 899. The new snapshot is at index 950. */
class KeptLogTest {
    private static final long SNAPSHOT = 950;

    @TempDir
    Path folder;

    @BeforeEach
    void writeLog() throws IOException {
        for (int start = 100; start <= 900; start += 100) {
            String name = start == 900 ? "log_inprogress_900" : "log_" + start + "-" + (start + 99);
            try (RandomAccessFile file =
                    new RandomAccessFile(folder.resolve(name).toFile(), "rw")) {
                file.setLength(16 << 20);
            }
        }
    }

    private long deletable(long snapshotMib, Long... needed) throws IOException {
        return KeptLog.deletableIndex(folder, SNAPSHOT, snapshotMib << 20, List.of(needed));
    }

    @Test
    void the_log_stays_from_the_last_entry_of_the_slowest_follower_on() throws IOException {
        assertThat(deletable(1, 960L, 699L, 750L)).isEqualTo(698);
        assertThat(deletable(1, 960L)).isEqualTo(SNAPSHOT);
        assertThat(deletable(1)).isEqualTo(SNAPSHOT);
    }

    @Test
    void it_keeps_at_most_64_mib_or_the_size_of_the_snapshot() throws IOException {
        assertThat(deletable(1, 500L)).isEqualTo(499);
        assertThat(deletable(1, 499L)).isEqualTo(SNAPSHOT);
        assertThat(deletable(80, 499L)).isEqualTo(498);
        assertThat(deletable(1, 499L, 750L)).isEqualTo(749);
    }

    @Test
    void it_keeps_a_limited_number_of_entries() throws IOException {
        long far = 800 + KeptLog.MAX_ENTRIES;

        assertThat(KeptLog.deletableIndex(folder, far, 1, List.of(800L))).isEqualTo(799);
        assertThat(KeptLog.deletableIndex(folder, far, 1, List.of(799L))).isEqualTo(far);
    }

    @Test
    void a_follower_whose_next_entry_is_gone_keeps_nothing() throws IOException {
        assertThat(deletable(1_000, 50L)).isEqualTo(SNAPSHOT);
    }
}
