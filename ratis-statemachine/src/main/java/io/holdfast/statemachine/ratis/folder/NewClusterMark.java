package io.holdfast.statemachine.ratis.folder;

import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The file with which an operator lets a node begin a new cluster, once.
 *
 * <p>An empty folder can be a lost or unmounted disk, and a new cluster would grant held locks again with low fencing
 * tokens (invariants I1 and I2). The mark is in the data folder, so that it is lost together with the data. The node
 * removes it when it opens its log.
 */
public final class NewClusterMark {
    /** The name of the file. */
    public static final String FILE = "new-cluster";

    private NewClusterMark() {}

    /** {@return whether a node without data may begin a cluster now} */
    public static boolean allows(RaftNodeConfig config) {
        return switch (config.newCluster()) {
            case ALWAYS -> true;
            case IF_MARKED -> isIn(config.folder());
            case NEVER -> false;
        };
    }

    /** {@return whether a folder has the mark} */
    public static boolean isIn(Path dataFolder) {
        return Files.exists(dataFolder.resolve(FILE));
    }

    /** Writes the mark. The node can be running. */
    public static void write(Path dataFolder) throws IOException {
        Files.write(dataFolder.resolve(FILE), new byte[0]);
        Folders.force(dataFolder);
    }

    /** Removes the mark, if there is one. */
    public static void remove(Path dataFolder) throws IOException {
        if (Files.deleteIfExists(dataFolder.resolve(FILE))) {
            Folders.force(dataFolder);
        }
    }
}
