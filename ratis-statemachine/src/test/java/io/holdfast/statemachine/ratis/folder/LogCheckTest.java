package io.holdfast.statemachine.ratis.folder;

import static io.holdfast.statemachine.ratis.LogFolder.segment;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.ratis.LogFolder;
import io.holdfast.statemachine.ratis.LogFolder.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.assertj.core.api.AbstractThrowableAssert;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks logs that are complete, incomplete or damaged. */
class LogCheckTest {
    private static final int RESERVED = 4096;

    @TempDir
    Path current;

    private LogFolder log;

    @BeforeEach
    void log() {
        log = new LogFolder(current);
    }

    @Test
    void a_complete_log_does_not_change() throws IOException {
        byte[] closed = segment(1, 0, 10, 20).bytes();
        byte[] open = segment(2, 2, 30, 40, 3000).bytes();
        log.closed(0, 1, closed);
        Path tail = log.open(2, Arrays.copyOf(open, open.length + RESERVED));

        assertThat(LogCheck.check(current, -1)).isEqualTo(new LogCheck.Extent(0, 4, 2));
        assertThat(LogCheck.check(current, -1)).isEqualTo(new LogCheck.Extent(0, 4, 2));

        assertThat(tail).hasBinaryContent(open);
        assertThat(current.resolve("log_0-1")).hasBinaryContent(closed);
    }

    @Test
    void an_empty_log_is_valid() throws IOException {
        assertThat(LogCheck.check(current, -1)).isEqualTo(new LogCheck.Extent(0, -1, 0));
        assertThat(LogCheck.check(current, 99)).isEqualTo(new LogCheck.Extent(100, -1, 0));
    }

    @Test
    void an_incomplete_new_file_is_valid() throws IOException {
        log.closed(0, 1, segment(1, 0, 10, 20).bytes());
        for (int header = 0; header <= 8; header++) {
            log.open(2, Arrays.copyOf(Arrays.copyOf(LogFolder.HEADER, header), header + RESERVED));
            assertThat(LogCheck.check(current, -1).lastIndex()).isEqualTo(1);
            log.open(2, Arrays.copyOf(LogFolder.HEADER, header));
            assertThat(LogCheck.check(current, -1).lastIndex()).isEqualTo(1);
        }
    }

    @Test
    @Tag("slow")
    void an_incomplete_last_record_at_the_end_of_the_file_is_removed() throws IOException {
        Segment whole = segment(3, 0, 100, 200, 1500);
        for (int length = whole.lastRecord(); length < whole.end(); length++) {
            Path file = log.open(0, Arrays.copyOf(whole.bytes(), length));

            assertThat(LogCheck.check(current, -1).lastIndex()).isEqualTo(1);
            assertThat(file).hasBinaryContent(Arrays.copyOf(whole.bytes(), whole.lastRecord()));
        }
    }

    @Test
    void a_last_record_with_a_missing_sector_is_removed() throws IOException {
        Segment whole = segment(3, 0, 100, 200, 3000);
        for (int missing = 0; missing <= whole.end() / 512; missing++) {
            byte[] bytes = whole.withZeros(RESERVED);
            Arrays.fill(bytes, Math.max(missing * 512, whole.lastRecord()), (missing + 1) * 512, (byte) 0);
            Path file = log.open(0, bytes);

            assertThat(LogCheck.check(current, -1).lastIndex())
                    .as("sector %d", missing)
                    .isEqualTo(1);
            assertThat(file).hasBinaryContent(Arrays.copyOf(whole.bytes(), whole.lastRecord()));
        }
    }

    @Test
    void a_last_record_with_an_incomplete_size_field_is_removed() throws IOException {
        // The size of a record with 3000 bytes of data takes two bytes: one in each sector.
        Segment whole = segment(3, 0, sizeToEndAt(511, 8, 0), 3000);
        assertThat(whole.lastRecord()).isEqualTo(511);
        byte[] bytes = whole.withZeros(RESERVED);

        byte[] withoutSecond = bytes.clone();
        Arrays.fill(withoutSecond, 512, 1024, (byte) 0);
        log.open(0, withoutSecond);
        assertThat(LogCheck.check(current, -1).lastIndex()).isZero();

        byte[] withoutFirst = bytes.clone();
        withoutFirst[511] = 0;
        withoutFirst[1200] = 0;
        Arrays.fill(withoutFirst, 1024, 1536, (byte) 0);
        log.open(0, withoutFirst);
        assertThat(LogCheck.check(current, -1).lastIndex()).isZero();
    }

    @Test
    @Tag("slow")
    void a_changed_byte_in_the_last_record_is_damage() throws IOException {
        assertEachChangedByteIsDetected(segment(3, 0, 100, 900));
    }

    /** If a record has a single byte in a sector and this byte becomes zero, it looks like a missing sector. */
    @Test
    @Tag("slow")
    void a_changed_byte_is_damage_even_if_it_is_the_only_one_in_its_sector() throws IOException {
        int first = sizeToEndAt(511, 8, 0);
        int second = sizeToEndAt(1537, 511, 1);

        assertEachChangedByteIsDetected(segment(3, 0, first, second));
    }

    /** If a part of a damaged record consists of zeros, it looks like a missing part. */
    @Test
    @Tag("slow")
    void a_changed_byte_is_damage_even_if_the_last_sector_contains_only_a_zero() throws IOException {
        byte[] first = LogFolder.record(3, 0, new byte[] {1, 2, 3});
        int offset = LogFolder.HEADER.length + first.length;
        byte[] data = new byte[sizeToEndAt(1025, offset, 1)];
        Arrays.fill(data, (byte) 7);
        byte[] second = LogFolder.record(3, 1, data);
        for (int i = 1; second[second.length - 1] != 0; i++) {
            data[i % 100] += (byte) i;
            second = LogFolder.record(3, 1, data);
        }
        ByteBuffer bytes = ByteBuffer.allocate(offset + second.length + RESERVED);
        bytes.put(LogFolder.HEADER).put(first).put(second);
        assertThat(bytes.position() % 512).isEqualTo(1);
        for (int at = offset; at < offset + second.length - 1; at++) {
            byte[] changed = bytes.array().clone();
            changed[at] ^= 4;

            refused(log.open(0, changed), offset);
        }
    }

    /** {@return the size of the data for a record with this start and end} */
    private static int sizeToEndAt(int end, int offset, long index) {
        int guess = end - offset;
        return 2 * guess - LogFolder.record(3, index, new byte[guess]).length;
    }

    private void assertEachChangedByteIsDetected(Segment whole) throws IOException {
        for (int reserved : new int[] {0, RESERVED}) {
            for (int at = whole.lastRecord(); at < whole.end(); at++) {
                for (int change : new int[] {1, 0x80, 0xff, whole.bytes()[at]}) {
                    byte[] bytes = whole.withZeros(reserved);
                    bytes[at] ^= (byte) change;
                    Path file = log.open(0, bytes);

                    refused(file, whole.lastRecord());
                    assertThat(file).hasBinaryContent(bytes);
                }
            }
        }
    }

    @Test
    void a_last_record_with_several_changed_bytes_and_no_missing_sector_is_damage() throws IOException {
        Segment whole = segment(3, 0, 100, 1900);
        byte[] bytes = whole.withZeros(RESERVED);
        Arrays.fill(bytes, 600, 700, (byte) 7);
        refused(log.open(0, bytes), whole.lastRecord());

        Arrays.fill(bytes, 600, 1023, (byte) 0);
        refused(log.open(0, bytes), whole.lastRecord());
    }

    @Test
    void two_invalid_records_at_the_end_are_damage() throws IOException {
        Segment whole = segment(3, 0, 100, 1900, 100);
        byte[] bytes = whole.withZeros(RESERVED);
        Arrays.fill(bytes, 512, 1024, (byte) 0);
        bytes[whole.end() - 1] ^= 1;

        refused(log.open(0, bytes), whole.offsets().get(1)).hasMessageContaining("other data follows it");
    }

    @Test
    @Tag("slow")
    void a_changed_byte_before_the_last_record_is_damage() throws IOException {
        Segment closed = segment(3, 0, 300);
        Segment open = segment(3, 1, 300, 301, 1);
        Path first = log.closed(0, 0, closed.bytes());
        Path second = log.open(1, open.withZeros(RESERVED));
        for (int at = 0; at < open.lastRecord(); at++) {
            byte[] bytes = open.withZeros(RESERVED);
            bytes[at] ^= 1;
            Files.write(second, bytes);
            refused(second, at < 8 ? 0 : open.offsets().get(at < open.offsets().get(1) ? 0 : 1));
        }
        Files.write(second, open.bytes());
        for (int at = 0; at < closed.end(); at++) {
            byte[] bytes = closed.bytes();
            bytes[at] ^= (byte) 0x80;
            Files.write(first, bytes);
            refused(first, at < 8 ? 0 : 8);
        }
    }

    @Test
    void a_missing_sector_in_the_middle_is_damage() throws IOException {
        Segment whole = segment(3, 0, 100, 2000, 100);
        byte[] bytes = whole.withZeros(RESERVED);
        Arrays.fill(bytes, 512, 1024, (byte) 0);

        refused(log.open(0, bytes), whole.offsets().get(1)).hasMessageContaining("entry 2 follows at byte");
    }

    /** The same bytes remain if a disk loses a sector of confirmed entries, so the node must not remove them. */
    @Test
    void the_error_names_a_power_failure_if_a_sector_of_several_last_records_is_missing() throws IOException {
        Segment whole = segment(3, 0, 100, 2000, 2000);
        for (int[] missing : new int[][] {{1}, {0}, {1, 6}}) {
            byte[] bytes = whole.withZeros(RESERVED);
            for (int sector : missing) {
                Arrays.fill(bytes, Math.max(sector * 512, whole.offsets().get(1)), (sector + 1) * 512, (byte) 0);
            }
            Path file = log.open(0, bytes);

            refused(file, whole.offsets().get(1)).hasMessageContaining("A power failure can cause this");
            assertThat(file).hasBinaryContent(bytes);
        }
    }

    @Test
    void the_error_names_no_power_failure_if_no_sector_is_missing() throws IOException {
        Segment whole = segment(3, 0, 100, 2000, 2000);
        byte[] bytes = whole.withZeros(RESERVED);
        bytes[600] ^= 1;

        refused(log.open(0, bytes), whole.offsets().get(1)).hasMessageNotContaining("power failure");
    }

    @Test
    void a_truncated_closed_file_is_damage() throws IOException {
        Segment whole = segment(3, 0, 100, 200, 1500);
        for (int end : new int[] {whole.end() - 1, whole.lastRecord() + 1, whole.lastRecord(), 8, 4, 0}) {
            Path file = log.closed(0, 2, Arrays.copyOf(whole.bytes(), end));

            assertThatThrownBy(() -> LogCheck.check(current, -1))
                    .as("%d bytes", end)
                    .isInstanceOf(DamagedDataException.class)
                    .hasMessageContaining(file.toString());
        }
    }

    @Test
    void a_gap_between_files_is_damage() throws IOException {
        log.closed(0, 1, segment(1, 0, 10, 10).bytes());
        Path middle = log.closed(2, 3, segment(1, 2, 10, 10).bytes());
        Path open = log.open(4, segment(2, 4, 10).bytes());
        byte[] kept = Files.readAllBytes(middle);

        Files.delete(middle);
        refused(open, -1).hasMessageContaining("starts with entry 4 instead of entry 2");
        Files.write(current.resolve("log_2-4"), segment(1, 2, 10, 10, 10).bytes());
        refused(open, -1).hasMessageContaining("starts with entry 4 instead of entry 5");
        Files.delete(current.resolve("log_2-4"));
        Files.write(current.resolve("log_inprogress_2"), kept);
        refused(current.resolve("log_inprogress_2"), -1).hasMessageContaining("still open");
        Files.delete(current.resolve("log_inprogress_2"));
        Files.write(middle, segment(3, 2, 10, 10).bytes());
        refused(open, 8).hasMessageContaining("entry of term 2 follows an entry of term 3");
        Files.delete(current.resolve("log_0-1"));
        refused(middle, -1).hasMessageContaining("starts with entry 2 instead of entry 0");
    }

    @Test
    void a_file_with_a_wrong_name_is_damage() throws IOException {
        Path file = Files.write(
                current.resolve("log_inprogress_0.old"), segment(1, 0, 10).bytes());

        refused(file, -1).hasMessageContaining("the name is not that of a log file");
    }

    @Test
    void entries_that_do_not_match_the_file_name_are_damage() throws IOException {
        refused(log.open(0, segment(1, 3, 10).bytes()), 8).hasMessageContaining("entry 3 instead of entry 0");
    }

    @Test
    void entries_up_to_the_snapshot_may_be_missing() throws IOException {
        Path file = log.open(10, segment(4, 10, 10, 10).bytes());

        assertThat(LogCheck.check(current, 9)).isEqualTo(new LogCheck.Extent(10, 11, 4));
        assertThat(LogCheck.check(current, 10)).isEqualTo(new LogCheck.Extent(10, 11, 4));
        assertThat(LogCheck.check(current, 11)).isEqualTo(new LogCheck.Extent(10, 11, 4));
        assertThatThrownBy(() -> LogCheck.check(current, 8))
                .hasMessageContaining(file.toString())
                .hasMessageContaining("starts with entry 10 instead of entry 9");
    }

    @Test
    void a_log_that_ends_before_the_snapshot_is_deleted() throws IOException {
        Path closed = log.closed(0, 1, segment(1, 0, 10, 10).bytes());
        Path open = log.open(2, segment(2, 2, 10).bytes());

        assertThat(LogCheck.check(current, 3)).isEqualTo(new LogCheck.Extent(4, -1, 0));

        assertThat(closed).doesNotExist();
        assertThat(open).doesNotExist();
    }

    @Test
    void files_that_remain_after_an_interrupted_purge_are_deleted() throws IOException {
        Path remains = log.closed(0, 1, segment(1, 0, 10, 10).bytes());
        log.closed(4, 5, segment(1, 4, 10, 10).bytes());
        log.open(6, segment(2, 6, 10).bytes());

        assertThatThrownBy(() -> LogCheck.check(current, 2)).isInstanceOf(DamagedDataException.class);
        assertThat(remains).exists();
        assertThat(LogCheck.check(current, 3)).isEqualTo(new LogCheck.Extent(4, 6, 2));
        assertThat(remains).doesNotExist();
    }

    @Test
    void the_message_contains_the_file_and_the_next_command() throws IOException {
        Segment whole = segment(3, 0, 100, 900);
        byte[] bytes = whole.bytes();
        bytes[whole.end() - 1] ^= 1;
        Path file = log.open(0, bytes);

        refused(file, whole.lastRecord())
                .hasMessage("Damaged data: " + file + " at byte " + whole.lastRecord()
                        + ": the last record does not match its checksum, although no part of it is missing."
                        + " The node does not start with damaged data. If a majority of the other nodes is running, this"
                        + " node can replace its data with theirs: holdfast server --config FILE --rejoin");
    }

    private AbstractThrowableAssert<?, ?> refused(Path file, long offset) {
        return assertThatThrownBy(() -> LogCheck.check(current, -1))
                .isInstanceOfSatisfying(DamagedDataException.class, damage -> {
                    assertThat(damage.file()).isEqualTo(file);
                    assertThat(damage.offset()).as("offset: %s", damage).isEqualTo(offset);
                });
    }
}
