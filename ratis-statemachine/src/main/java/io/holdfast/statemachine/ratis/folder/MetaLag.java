package io.holdfast.statemachine.ratis.folder;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Detects that Ratis could not write the term or the members to the disk. Ratis only logs such a failure, and continues
 * with the values in memory or never becomes a candidate again.
 *
 * <p>A slow disk is not a failure. While Ratis writes, its temporary file exists, and it deletes this file when it
 * gives up. For one thread.
 */
public final class MetaLag {
    // When Ratis writes several times in a row, the temporary file is missing only for a moment.
    private static final Duration FAILURE_DELAY = Duration.ofSeconds(3);

    private final GroupFolder folder;
    private final LongSupplier nanoTime;

    private Optional<String> lag = Optional.empty();
    private long sinceNanos;
    private long writtenIndex = -1;

    public MetaLag(GroupFolder folder, LongSupplier nanoTime) {
        this.folder = folder;
        this.nanoTime = nanoTime;
    }

    /**
     * Compares the values in the memory of Ratis with those on the disk.
     *
     * @param term the current term
     * @param writtenTerm the term on the disk
     * @param configurationIndex log index of the newest list of members
     * @param appliedIndex log index of the last applied entry. Ratis writes a list of members when it applies its entry
     * @return a message if a value has not been on the disk for several seconds; otherwise empty
     */
    public Optional<String> poll(long term, long writtenTerm, long configurationIndex, long appliedIndex) {
        Optional<String> now = Optional.empty();
        if (isBeingWritten(folder.meta()) || isBeingWritten(folder.configuration())) {
            now = Optional.empty();
        } else if (writtenTerm < term) {
            now = Optional.of(notWritten("The term", folder.meta()));
        } else if (configurationIndex <= appliedIndex && !isWritten(configurationIndex)) {
            now = Optional.of(notWritten("The list of members", folder.configuration()));
        }
        if (!now.equals(lag)) {
            lag = now;
            sinceNanos = nanoTime.getAsLong();
        }
        return nanoTime.getAsLong() - sinceNanos >= FAILURE_DELAY.toNanos() ? lag : Optional.empty();
    }

    private static boolean isBeingWritten(Path file) {
        return Files.isRegularFile(file.resolveSibling(file.getFileName() + ".tmp"));
    }

    private boolean isWritten(long index) {
        if (index > writtenIndex) {
            writtenIndex = ConfigurationFile.index(folder.configuration());
        }
        return index <= writtenIndex;
    }

    private static String notWritten(String what, Path file) {
        return what + " cannot be written to " + file + ". The log messages of Raft contain the cause";
    }
}
