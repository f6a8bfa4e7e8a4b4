package io.holdfast.statemachine.ratis.folder;

import static io.holdfast.statemachine.ratis.LogFolder.segment;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.ratis.LogFolder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the files that remain if a crash interrupts the truncation of a log with the entries 0 to 5. */
class TruncationTest {
    @TempDir
    Path current;

    private Path first;
    private Path middle;
    private Path open;

    @BeforeEach
    void writeLog() throws IOException {
        LogFolder log = new LogFolder(current);
        first = log.closed(0, 2, segment(1, 0, 10, 10, 10).bytes());
        middle = log.closed(3, 4, segment(1, 3, 10, 10).bytes());
        open = log.open(5, segment(1, 5, 10).bytes());
    }

    /** Each bit is a step, because a power failure can keep a later step and lose an earlier one. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15})
    void the_start_does_the_remaining_steps(int steps) throws IOException {
        byte[] kept = segment(1, 0, 10, 10).bytes();
        begin(2);
        if ((steps & 1) != 0) {
            Files.delete(middle);
        }
        if ((steps & 2) != 0) {
            Files.delete(open);
        }
        if ((steps & 4) != 0) {
            Files.write(first, kept);
        }
        if ((steps & 8) != 0) {
            Files.move(first, current.resolve("log_0-1"));
        }

        assertThat(LogCheck.check(current, -1)).isEqualTo(new LogCheck.Extent(0, 1, 1));

        assertThat(current.toFile().list()).containsExactly("log_0-1");
        assertThat(current.resolve("log_0-1")).hasBinaryContent(kept);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 3})
    void a_truncation_at_the_start_of_a_file_removes_that_file(long index) throws IOException {
        begin(index);
        Files.delete(middle);

        assertThat(LogCheck.check(current, -1).lastIndex()).isEqualTo(index - 1);
    }

    @Test
    void damage_to_the_entries_that_stay_is_refused() throws IOException {
        begin(2);
        Files.write(first, segment(1, 0, 10).bytes());

        assertRefused();
    }

    @Test
    void the_mark_has_a_name_that_older_versions_refuse() {
        begin(2);

        assertThat(current.resolve("log_truncating_2")).exists();
    }

    private void begin(long index) {
        assertThat(new Truncation(current, index).begin()).isDone();
    }

    private void assertRefused() {
        assertThatThrownBy(() -> LogCheck.check(current, -1)).isInstanceOf(DamagedDataException.class);
        assertThat(open).exists();
    }
}
