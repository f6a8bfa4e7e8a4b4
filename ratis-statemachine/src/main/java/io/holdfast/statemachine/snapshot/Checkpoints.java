package io.holdfast.statemachine.snapshot;

import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.disk.Folders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Creates, lists and deletes the checkpoint folders of a node.
 *
 * @param folder contains a folder {@code snapshot.TERM_INDEX} for each checkpoint; need not exist
 * @param drafts contains incomplete checkpoints and those that are being deleted. It is on the same file system and
 *     need not exist
 */
record Checkpoints(Path folder, Path drafts) {
    private static final Pattern NAME = Pattern.compile("snapshot\\.(\\d{1,18})_(\\d{1,18})");

    /** Uses the folders of a Raft group. */
    static Checkpoints in(Path root) {
        return new Checkpoints(root.resolve("sm"), root.resolve("drafts"));
    }

    static String name(long term, long index) {
        return "snapshot." + term + "_" + index;
    }

    /** {@return a path for a new checkpoint. Its parent folder exists, and the path itself does not} */
    Path draft(long term, long index) throws IOException {
        Files.createDirectories(drafts);
        Path draft = drafts.resolve(name(term, index));
        Folders.delete(draft);
        return draft;
    }

    /** Moves a sealed draft to the checkpoints. */
    Checkpoint publish(Path draft, long term, long index) throws IOException {
        Files.createDirectories(folder);
        Path target = folder.resolve(name(term, index));
        Files.move(draft, target, StandardCopyOption.ATOMIC_MOVE);
        FailedSyncException.forceFolder(folder);
        FailedSyncException.forceFolder(drafts);
        FailedSyncException.forceFolder(folder.resolveSibling("."));
        return Checkpoint.open(target);
    }

    /** {@return the folders of all checkpoints, newest first} */
    List<Path> newestFirst() throws IOException {
        if (Files.notExists(folder)) {
            return List.of();
        }
        try (Stream<Path> paths = Files.list(folder)) {
            return paths.filter(path -> NAME.matcher(name(path)).matches())
                    .sorted(Comparator.comparingLong(Checkpoints::index).reversed())
                    .toList();
        }
    }

    /**
     * Opens the newest checkpoint.
     *
     * @return the checkpoint; empty if there is none
     * @throws DamagedDataException if its manifest is damaged or does not match the name of the folder
     */
    Optional<Checkpoint> newest() throws IOException {
        return newestUpTo(Long.MAX_VALUE);
    }

    /** Does the same for the checkpoints up to a log index. */
    Optional<Checkpoint> newestUpTo(long lastIndex) throws IOException {
        List<Path> all =
                newestFirst().stream().filter(it -> index(it) <= lastIndex).toList();
        if (all.isEmpty()) {
            return Optional.empty();
        }
        Checkpoint newest = Checkpoint.open(all.getFirst());
        String name = name(newest.term(), newest.index());
        if (!name(all.getFirst()).equals(name)) {
            throw new DamagedDataException(all.getFirst(), -1, "its manifest belongs to " + name);
        }
        return Optional.of(newest);
    }

    /** Deletes a checkpoint. After a crash it is either complete or gone. */
    void delete(Path checkpoint) throws IOException {
        Files.createDirectories(drafts);
        Path deleted = drafts.resolve("deleted." + name(checkpoint));
        Folders.delete(deleted);
        Files.move(checkpoint, deleted, StandardCopyOption.ATOMIC_MOVE);
        Folders.delete(deleted);
    }

    private static long index(Path checkpoint) {
        Matcher matcher = NAME.matcher(name(checkpoint));
        return matcher.matches() ? Long.parseLong(matcher.group(2)) : -1;
    }

    private static String name(Path path) {
        return path.getFileName().toString();
    }
}
