package io.holdfast.statemachine.ratis.folder;

import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.config.RaftSettings;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * The folder in which Ratis stores the data of the cluster: the log in {@code current} and snapshots in {@code sm}.
 *
 * @param root the folder, whose name is the id of the Raft group
 */
public record GroupFolder(Path root) {
    // A node of this process that is being closed releases its folder when Ratis has stopped.
    private static final Duration LOCK_TIMEOUT = Duration.ofSeconds(5);

    public static GroupFolder of(RaftNodeConfig config) {
        return new GroupFolder(RaftSettings.storage(config)
                .resolve(RaftSettings.groupId(config).getUuid().toString()));
    }

    /** {@return the folder with the log, the term and vote, and the members} */
    public Path current() {
        return root.resolve("current");
    }

    /** {@return the file with term and vote} */
    Path meta() {
        return current().resolve(RaftMeta.FILE);
    }

    /** {@return the file with the newest applied list of members} */
    Path configuration() {
        return current().resolve(ConfigurationFile.FILE);
    }

    /**
     * {@return the file in which Ratis keeps the members that it was started with, until it applies a list of members}
     */
    Path firstMembers() {
        return current().resolve("raft-meta.bootstrap");
    }

    /** Returns whether the folder has no data, because this node has never opened its log. */
    public boolean isEmpty() throws IOException {
        return isEmpty(current()) && isEmpty(root.resolve("sm"));
    }

    private static boolean isEmpty(Path folder) throws IOException {
        if (Files.notExists(folder)) {
            return true;
        }
        try (Stream<Path> files = Files.list(folder)) {
            // Ratis writes this file first, so the node was stopped before it wrote any data.
            return files.allMatch(file -> file.endsWith("raft-meta.tmp"));
        }
    }

    /**
     * Locks the folder against other processes. Ratis takes the same lock when it starts.
     *
     * @return the lock, which must be closed before Ratis starts
     * @throws IOException if another process, or another node of this process, uses the folder
     */
    FileChannel lock() throws IOException {
        Path file = root.resolve("in_use.lock");
        FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        long deadline = System.nanoTime() + LOCK_TIMEOUT.toNanos();
        while (!tryLock(channel)) {
            if (System.nanoTime() - deadline > 0) {
                channel.close();
                throw new IOException("another process holds the lock " + file);
            }
            LockSupport.parkNanos(LOCK_TIMEOUT.toNanos() / 100);
        }
        return channel;
    }

    private static boolean tryLock(FileChannel channel) throws IOException {
        try {
            return channel.tryLock() != null;
        } catch (OverlappingFileLockException e) {
            return false;
        }
    }
}
