package io.holdfast.statemachine.ratis.folder;

import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.ratis.config.RaftSettings;
import io.holdfast.statemachine.ratis.folder.SegmentBytes.LogRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the complete log before Ratis opens it. Ratis would take some kinds of damage for the end of the log, and
 * would refuse files that a crash can leave behind.
 *
 * <p>Each record must match its checksum, and the log indexes must be consecutive in all files. An incomplete record at
 * the end of the log is removed: a crash interrupted its writing, and it was never confirmed. An interrupted
 * {@link Truncation} is finished. Everything else is reported as damage.
 *
 * <p>One kind of damage cannot be detected: records that are missing at the end of the log without a trace, because the
 * last file was cut between two records or deleted.
 */
public final class LogCheck {
    private static final Logger LOG = LoggerFactory.getLogger(LogCheck.class);

    private final Path current;
    private final long snapshotIndex;

    // Index and term of the last record that was read.
    private long lastIndex;
    private long lastTerm;

    private LogCheck(Path current, long snapshotIndex) {
        this.current = current;
        this.snapshotIndex = snapshotIndex;
    }

    /**
     * The first and last entry in the log.
     *
     * @param firstIndex log index of the first entry; in an empty log, that of the next entry
     * @param lastIndex log index of the last entry; −1 in an empty log
     * @param lastTerm term of the last entry; 0 in an empty log
     */
    public record Extent(long firstIndex, long lastIndex, long lastTerm) {}

    /**
     * Checks and repairs the log, and syncs it to the disk.
     *
     * @param current the folder with the log
     * @param snapshotIndex log index of the newest snapshot; −1 if there is none. Entries up to this index may be
     *     missing
     * @return the first and last entry
     * @throws DamagedDataException if the log is damaged
     * @throws IOException if a file cannot be read or written
     */
    public static Extent check(Path current, long snapshotIndex) throws IOException {
        List<Truncation> interrupted = Truncation.in(current);
        for (Truncation truncation : interrupted) {
            truncation.finish();
        }
        Extent extent = new LogCheck(current, snapshotIndex).check();
        for (Truncation truncation : interrupted) {
            truncation.deleteMark();
        }
        return extent;
    }

    private Extent check() throws IOException {
        List<SegmentFile> files = SegmentFile.in(current);
        files = files.subList(deletePurgedFiles(files), files.size());
        lastIndex = files.isEmpty() ? -1 : files.get(0).start() - 1;
        if (lastIndex > snapshotIndex) {
            throw missingEntries(files.get(0), snapshotIndex + 1);
        }
        for (int i = 0; i < files.size(); i++) {
            SegmentFile file = files.get(i);
            if (file.start() != lastIndex + 1) {
                throw missingEntries(file, lastIndex + 1);
            }
            if (!file.isOpen()) {
                checkClosed(file);
            } else if (i == files.size() - 1) {
                checkOpen(file);
            } else {
                throw new DamagedDataException(
                        file.path(),
                        -1,
                        "the file is still open, but " + files.get(i + 1).path() + " follows it");
            }
        }
        if (lastIndex < snapshotIndex) {
            // A crash has interrupted the installation of the snapshot. These entries need not agree with it.
            for (SegmentFile file : files) {
                LOG.info("Deleting {}: a snapshot has replaced the whole log", file.path());
                Files.delete(file.path());
            }
        }
        return lastTerm == 0 || lastIndex < snapshotIndex
                ? new Extent(snapshotIndex + 1, -1, 0)
                : new Extent(files.get(0).start(), lastIndex, lastTerm);
    }

    private static DamagedDataException missingEntries(SegmentFile file, long expected) {
        return new DamagedDataException(
                file.path(), -1, "the file starts with entry " + file.start() + " instead of entry " + expected);
    }

    /**
     * Deletes files that remained when a crash interrupted Ratis while it deleted old log files. Ratis deletes the
     * newest of them first. The older ones are not needed, but Ratis does not start with such a gap.
     *
     * @return the number of deleted files, which were the first in the list
     */
    private int deletePurgedFiles(List<SegmentFile> files) throws IOException {
        int count = 0;
        for (int i = 1; i < files.size(); i++) {
            SegmentFile previous = files.get(i - 1);
            boolean isGap = !previous.isOpen() && files.get(i).start() > previous.end() + 1;
            if (isGap && files.get(i).start() <= snapshotIndex + 1) {
                count = i;
            }
        }
        for (SegmentFile file : files.subList(0, count)) {
            LOG.info("Deleting {}: a snapshot contains its entries, and a crash interrupted its deletion", file.path());
            Files.delete(file.path());
        }
        return count;
    }

    private void checkClosed(SegmentFile file) throws IOException {
        SegmentBytes bytes = read(file);
        requireHeader(file, bytes);
        int end = readRecords(file, bytes);
        if (bytes.written() > end) {
            throw new DamagedDataException(file.path(), end, "there is no valid record");
        }
        if (lastIndex != file.end()) {
            throw new DamagedDataException(file.path(), end, "the file already ends with entry " + lastIndex);
        }
    }

    private void checkOpen(SegmentFile file) throws IOException {
        SegmentBytes bytes = read(file);
        if (bytes.isUnused()) {
            return;
        }
        requireHeader(file, bytes);
        int end = readRecords(file, bytes);
        if (bytes.written() > end) {
            Optional<String> damage = TornTail.damage(bytes, end, lastIndex);
            if (damage.isPresent()) {
                throw new DamagedDataException(file.path(), end, damage.get());
            }
            LOG.warn(
                    "Truncating {} at byte {}: a crash interrupted the writing of entry {}, which was never confirmed",
                    file.path(),
                    end,
                    lastIndex + 1);
        }
        rewrite(file, bytes, end);
    }

    static SegmentBytes read(SegmentFile file) throws IOException {
        if (Files.size(file.path()) > RaftSettings.MAX_SEGMENT_FILE_BYTES) {
            throw new DamagedDataException(
                    file.path(), -1, "the file is larger than " + RaftSettings.MAX_SEGMENT_FILE_BYTES + " bytes");
        }
        return new SegmentBytes(Files.readAllBytes(file.path()));
    }

    private static void requireHeader(SegmentFile file, SegmentBytes bytes) throws DamagedDataException {
        if (!bytes.hasHeader()) {
            throw new DamagedDataException(file.path(), 0, "the header is not that of a log file");
        }
    }

    /** {@return the position after the last of the consecutive complete records} */
    private int readRecords(SegmentFile file, SegmentBytes bytes) throws DamagedDataException {
        int position = SegmentBytes.headerLength();
        for (Optional<LogRecord> next = bytes.recordAt(position); next.isPresent(); next = bytes.recordAt(position)) {
            LogRecord record = next.get();
            if (record.index() != lastIndex + 1) {
                throw new DamagedDataException(
                        file.path(),
                        position,
                        "there is entry " + record.index() + " instead of entry " + (lastIndex + 1));
            }
            if (record.term() < lastTerm) {
                throw new DamagedDataException(
                        file.path(),
                        position,
                        "an entry of term " + record.term() + " follows an entry of term " + lastTerm);
            }
            lastIndex = record.index();
            lastTerm = record.term();
            position = record.end();
        }
        return position;
    }

    /**
     * Writes the records of the open file again and syncs them to the disk. Ratis assumes that all records in this file
     * are on the disk. But if the process was killed before the sync, or the sync failed, they can be only in the
     * memory of the operating system, which considers them written.
     */
    private void rewrite(SegmentFile file, SegmentBytes bytes, int end) throws IOException {
        try (FileChannel channel = FileChannel.open(file.path(), StandardOpenOption.WRITE)) {
            channel.truncate(end);
            for (ByteBuffer records = bytes.upTo(end); records.hasRemaining(); ) {
                channel.write(records, records.position());
            }
            channel.force(true);
        }
        Folders.force(current);
    }
}
