package io.holdfast.statemachine.ratis.folder;

import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * Moves the data of a node aside until the node knows whether it is a member, because Ratis opens all data that it
 * finds. A restart finds the data again.
 *
 * @param group the folder in which Ratis looks for the data
 * @param hidden the folder to which the data is moved, on the same file system
 */
public record PendingData(GroupFolder group, Path hidden) {
    public static PendingData of(RaftNodeConfig config) {
        return new PendingData(GroupFolder.of(config), config.folder().resolve("unsettled"));
    }

    /** {@return the folder that has the data now} */
    GroupFolder present() {
        return Files.exists(hidden) ? new GroupFolder(hidden) : group;
    }

    public void hide() throws IOException {
        move(group.root(), hidden);
    }

    /** Moves hidden data back, if there is any, and completes an interrupted deletion. */
    public void restore() throws IOException {
        Folders.delete(discarded());
        if (Files.exists(hidden)) {
            Folders.delete(group.root());
            Folders.create(group.root().resolveSibling("."));
            move(hidden, group.root());
        }
    }

    /**
     * Deletes hidden data. This is safe if this node is not a member, because the members have all committed entries.
     */
    public void delete() throws IOException {
        // Rename the folder first, because a partly deleted one would look like damaged data after a crash.
        move(hidden, discarded());
        Folders.delete(discarded());
    }

    private Path discarded() {
        return hidden.resolveSibling("unsettled-discarded");
    }

    private static void move(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        Folders.force(to.resolveSibling("."));
        Folders.force(from.resolveSibling("."));
    }
}
