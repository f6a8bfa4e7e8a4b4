package io.holdfast.statemachine.ratis.folder;

import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.ratis.folder.SegmentBytes.LogRecord;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The removal of a former leader's entries from the end of the log. Ratis deletes, shortens and renames files for it,
 * and between these steps the log looks damaged. An empty file, the mark, exists during the steps, so that the next
 * start can finish them after a crash.
 *
 * <p>No entry may be confirmed while the mark exists, because a later start could remove that entry. So the name of the
 * mark begins like that of a log file: older versions refuse such a name, and would ignore any other.
 *
 * @param current the folder with the log
 * @param index log index of the first entry to remove
 */
public record Truncation(Path current, long index) {
    private static final Logger LOG = LoggerFactory.getLogger(Truncation.class);

    private static final String PREFIX = "log_truncating_";
    private static final Pattern NAME = Pattern.compile(Pattern.quote(PREFIX) + "(\\d{1,18})");

    /**
     * Creates the mark before Ratis changes a file.
     *
     * @return a future whose {@code get()} deletes the mark. Ratis 3.3.1 calls it after its last step, and before it
     *     writes another entry ({@code SegmentedRaftLogWorker.TruncateLog})
     */
    public CompletableFuture<@Nullable Void> begin() {
        try {
            Files.write(mark(), new byte[0]);
            Folders.force(current);
        } catch (IOException e) {
            // Ratis has already removed the entries from its memory, so it must also remove them from the files.
            LOG.warn("Cannot save {}, so a crash at this moment would damage the log: {}", mark(), e.toString());
        }
        CompletableFuture<@Nullable Void> afterSteps = new CompletableFuture<>() {
            @Override
            public @Nullable Void get() throws ExecutionException {
                try {
                    deleteMark();
                    return null;
                } catch (IOException e) {
                    throw new ExecutionException(e);
                }
            }
        };
        afterSteps.complete(null);
        return afterSteps;
    }

    static boolean isMark(String fileName) {
        return NAME.matcher(fileName).matches();
    }

    /** {@return the truncations whose marks exist, with the lowest log index first} */
    static List<Truncation> in(Path current) throws IOException {
        if (Files.notExists(current)) {
            return List.of();
        }
        try (Stream<Path> paths = Files.list(current)) {
            return paths.map(path -> NAME.matcher(path.getFileName().toString()))
                    .filter(Matcher::matches)
                    .map(name -> new Truncation(current, Long.parseLong(name.group(1))))
                    .sorted(Comparator.comparingLong(Truncation::index))
                    .toList();
        }
    }

    /** Does the remaining steps. It can be repeated, and does nothing if the last entry to keep cannot be read. */
    void finish() throws IOException {
        Optional<SegmentFile> last = lastFileToKeep();
        if (last.isPresent() && !shorten(last.get())) {
            return;
        }
        for (SegmentFile file : SegmentFile.in(current)) {
            if (file.start() >= index) {
                Files.delete(file.path());
            }
        }
        LOG.info("Finished an interrupted truncation of the log at index {}", index);
    }

    /** {@return whether the file contains the last entry to keep, and now ends with it} */
    private boolean shorten(SegmentFile file) throws IOException {
        SegmentBytes bytes = LogCheck.read(file);
        Optional<LogRecord> record = bytes.recordAt(SegmentBytes.headerLength());
        while (record.isPresent() && record.get().index() != index - 1) {
            record = bytes.recordAt(record.get().end());
        }
        if (record.isEmpty()) {
            return false;
        }
        try (FileChannel channel = FileChannel.open(file.path(), StandardOpenOption.WRITE)) {
            channel.truncate(record.get().end());
        }
        Files.move(file.path(), file.closedAt(index - 1));
        return true;
    }

    /** Syncs the result of the steps, and deletes the mark. Only then may the log get new entries. */
    void deleteMark() throws IOException {
        Optional<SegmentFile> last = lastFileToKeep();
        if (last.isPresent()) {
            try (FileChannel channel = FileChannel.open(last.get().path(), StandardOpenOption.WRITE)) {
                channel.force(true);
            }
        }
        Folders.force(current);
        Files.deleteIfExists(mark());
        Folders.force(current);
    }

    private Optional<SegmentFile> lastFileToKeep() throws IOException {
        return SegmentFile.in(current).stream()
                .filter(file -> file.start() < index)
                .max(Comparator.comparingLong(SegmentFile::start));
    }

    private Path mark() {
        return current.resolve(PREFIX + index);
    }
}
