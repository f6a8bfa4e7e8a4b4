package io.holdfast.statemachine.ratis.folder;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Detects that Ratis could not write the term to the disk. Ratis only logs such a failure, and continues with the term
 * in memory or never becomes a candidate again.
 *
 * <p>A slow disk is not a failure. While Ratis writes, its temporary file exists, and it deletes this file when it
 * gives up. For one thread.
 */
public final class MetaLag {
    // When Ratis writes several times in a row, the temporary file is missing only for a moment.
    private static final Duration FAILURE_DELAY = Duration.ofSeconds(3);

    private final GroupFolder folder;
    private final LongSupplier nanoTime;

    private boolean isLagging;
    private long sinceNanos;

    public MetaLag(GroupFolder folder, LongSupplier nanoTime) {
        this.folder = folder;
        this.nanoTime = nanoTime;
    }

    /**
     * Compares the term in the memory of Ratis with that on the disk.
     *
     * @param term the current term
     * @param writtenTerm the term on the disk
     * @return a message if the term has not been on the disk for several seconds; otherwise empty
     */
    public Optional<String> poll(long term, long writtenTerm) {
        Path file = folder.meta();
        boolean wasLagging = isLagging;
        isLagging = writtenTerm < term && !Files.isRegularFile(file.resolveSibling(file.getFileName() + ".tmp"));
        if (!wasLagging) {
            sinceNanos = nanoTime.getAsLong();
        }
        return isLagging && nanoTime.getAsLong() - sinceNanos >= FAILURE_DELAY.toNanos()
                ? Optional.of("The term cannot be written to " + file + ". The log messages of Raft contain the cause")
                : Optional.empty();
    }
}
