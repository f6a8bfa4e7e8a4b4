package io.holdfast.statemachine.ratis.folder;

import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.disk.Folders;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * What a node knows about its membership. It is saved in the data folder before the node acts on it, so that a restart
 * continues in the same way.
 */
public enum SavedMembership {
    /** The node is a member. This is also true if the folder has data but not this file. */
    MEMBER,
    /** The node waits until an operator adds it, or has lost its log. It does not know the members yet. */
    WAITING,
    /** The node was a member and lost its data. It asks the leader to remove it and add it again. */
    REJOINING,
    /** The node was removed from the cluster. */
    REMOVED,
    /** The cluster was restored on another host, so the data of this node is outdated. */
    REPLACED;

    /** {@return the saved value; empty if there is none} */
    public static Optional<SavedMembership> read(Path dataFolder) throws IOException {
        Path file = file(dataFolder);
        if (Files.notExists(file)) {
            return Optional.empty();
        }
        String text = Files.readString(file, StandardCharsets.US_ASCII).strip();
        return Optional.of(Arrays.stream(values())
                .filter(value -> value.name().equals(text))
                .findFirst()
                .orElseThrow(
                        () -> new DamagedDataException(file, -1, "the content is not one of " + List.of(values()))));
    }

    /** Saves this value. Thread safe, because two threads can learn of a removal at once. */
    public void write(Path dataFolder) throws IOException {
        synchronized (SavedMembership.class) {
            Folders.write(file(dataFolder), (name() + "\n").getBytes(StandardCharsets.US_ASCII));
        }
    }

    private static Path file(Path dataFolder) {
        return dataFolder.resolve("standing");
    }
}
