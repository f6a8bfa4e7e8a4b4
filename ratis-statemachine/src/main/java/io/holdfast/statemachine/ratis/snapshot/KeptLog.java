package io.holdfast.statemachine.ratis.snapshot;

import io.holdfast.statemachine.ratis.folder.SegmentFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Decides how much of the log a new snapshot lets Ratis delete. The leader keeps what a follower still needs, which
 * would otherwise find the log deleted after each snapshot that it has received.
 */
public final class KeptLog {
    /** The kept log can be as large as the snapshot, because a longer one is slower to send. This much always fits. */
    static final long MIN_BYTES = 64 << 20;

    /** Ratis keeps objects in the heap for each entry. A snapshot is due after as many. */
    static final long MAX_ENTRIES = 250_000;

    private KeptLog() {}

    /**
     * Returns the log index up to which the log can be deleted.
     *
     * @param logFolder the folder with the files of the log
     * @param snapshotIndex the log index of the new snapshot
     * @param snapshotBytes its size
     * @param needed for each follower that makes progress, the first entry that the leader must be able to read
     */
    public static long deletableIndex(Path logFolder, long snapshotIndex, long snapshotBytes, List<Long> needed)
            throws IOException {
        List<Long> behind =
                needed.stream().filter(it -> it <= snapshotIndex).sorted().toList();
        List<SegmentFile> files = behind.isEmpty() ? List.of() : SegmentFile.in(logFolder);
        for (long index : behind) {
            boolean isComplete = !files.isEmpty() && files.getFirst().start() <= index + 1;
            if (isComplete
                    && snapshotIndex - index <= MAX_ENTRIES
                    && bytesBetween(files, index, snapshotIndex) <= Math.max(MIN_BYTES, snapshotBytes)) {
                return index - 1;
            }
        }
        return snapshotIndex;
    }

    /** {@return the size of the files that only a follower at this index keeps} Ratis deletes whole files. */
    private static long bytesBetween(List<SegmentFile> files, long index, long snapshotIndex) throws IOException {
        long bytes = 0;
        for (SegmentFile file : files) {
            if (file.end() >= index && file.end() <= snapshotIndex) {
                bytes += Files.size(file.path());
            }
        }
        return bytes;
    }
}
