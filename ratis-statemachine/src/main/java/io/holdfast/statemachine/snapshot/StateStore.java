package io.holdfast.statemachine.snapshot;

import io.holdfast.core.LockTable;
import io.holdfast.core.image.Image;
import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.core.model.Limits;
import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.disk.Folders;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves the lock table of a node as checkpoints on disk and loads it from them. Thread safe.
 *
 * <p>It uses these folders in the folder of the Raft group:
 *
 * <ul>
 *   <li>{@code sm} contains only the checkpoints. When Ratis has received a snapshot from the leader, it replaces this
 *       folder.
 *   <li>{@code live} contains the open RocksDB.
 *   <li>{@code drafts} contains incomplete checkpoints.
 *   <li>{@code tmp} is used by Ratis while it receives a snapshot.
 * </ul>
 */
public final class StateStore implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StateStore.class);

    private final Path root;
    private final String cluster;
    private final Limits limits;
    private final List<KeyspaceType> keyspaces;
    private final Checkpoints checkpoints;

    // Guards the live store and is held while a snapshot is written. It is never taken while folderLock is held.
    private final ReentrantLock writeLock = new ReentrantLock();
    private @Nullable LiveStore live;
    private long generation;
    // True from refill until the next checkpoint: the live store shares no file with the checkpoints.
    private boolean isRefilled;

    // Guards the folder with the checkpoints. It is held only for a short time, because Ratis waits for it.
    private final ReentrantLock folderLock = new ReentrantLock();
    private final Map<Path, Integer> pins = new HashMap<>();
    // True while Ratis replaces the folder with the checkpoints: nothing else may change it then.
    private boolean isPaused;

    /**
     * Creates the store without reading files.
     *
     * @param root the folder of the Raft group
     * @param cluster name of the cluster
     * @param limits the limits of the lock table
     * @param keyspaces the types of its keyspaces
     */
    public StateStore(Path root, String cluster, Limits limits, List<KeyspaceType> keyspaces) {
        this.root = root;
        this.cluster = cluster;
        this.limits = limits;
        this.keyspaces = keyspaces;
        this.checkpoints = Checkpoints.in(root);
    }

    /**
     * Prepares the folders before a node starts: deletes incomplete files and verifies the newest checkpoint.
     *
     * @param root the folder of the Raft group
     * @param cluster name of the cluster
     * @return log index of the newest checkpoint; −1 if there is none
     * @throws DamagedDataException if the newest checkpoint is damaged; the message names the file
     * @throws IOException if the checkpoint belongs to another cluster, a newer version wrote it, or it cannot be read
     */
    public static long check(Path root, String cluster) throws IOException {
        recoverReplacedFolder(root);
        Checkpoints checkpoints = Checkpoints.in(root);
        Folders.delete(checkpoints.drafts());
        Optional<Checkpoint> newest = checkpoints.newest();
        if (newest.isEmpty()) {
            return -1;
        }
        requireCluster(newest.get(), cluster);
        newest.get().verify();
        return newest.get().index();
    }

    /**
     * Repairs the folder with the checkpoints if the node crashed while Ratis replaced it.
     *
     * <p>Ratis renames the old folder, moves the received one to its place and then deletes the old one
     * ({@code SnapshotManager} of Ratis 3.3.1).
     */
    private static void recoverReplacedFolder(Path root) throws IOException {
        if (Files.notExists(root)) {
            return;
        }
        Folders.delete(root.resolve("tmp"));
        Path current = root.resolve("sm");
        List<Path> renamed;
        try (Stream<Path> paths = Files.list(root)) {
            // The names contain the time at which Ratis renamed the folder.
            renamed = paths.filter(path -> path.getFileName().toString().startsWith("sm.tmp"))
                    .sorted(Comparator.comparing(Path::toString))
                    .toList();
        }
        if (!renamed.isEmpty() && Files.notExists(current)) {
            LOG.info("Restoring {}, because a crash interrupted its replacement by the leader's snapshot", current);
            Files.move(renamed.getLast(), current, StandardCopyOption.ATOMIC_MOVE);
            FailedSyncException.forceFolder(root);
            renamed = renamed.subList(0, renamed.size() - 1);
        }
        for (Path old : renamed) {
            Folders.delete(old);
        }
    }

    private static void requireCluster(Checkpoint checkpoint, String cluster) throws IOException {
        if (!checkpoint.cluster().equals(cluster)) {
            throw new IOException(checkpoint + " belongs to cluster " + checkpoint.cluster()
                    + ", but this node belongs to cluster " + cluster);
        }
    }

    /**
     * Loads the newest checkpoint, which {@link #check} has verified. Without a checkpoint the table is empty.
     *
     * @return the table, which only the caller uses
     * @throws IOException if the checkpoint cannot be read; {@link DamagedDataException} if its content is invalid
     */
    public LoadedTable load() throws IOException {
        writeLock.lock();
        try {
            closeLive();
            Optional<Checkpoint> newest = checkpoints.newest();
            LiveStore opened = open(newest);
            live = opened;
            LockTable table = newest.isPresent() ? opened.restore(limits, keyspaces) : new LockTable(limits, keyspaces);
            setPaused(false);
            generation++;
            return new LoadedTable(table, newest, generation);
        } finally {
            writeLock.unlock();
        }
    }

    /**
     * Verifies and syncs the checkpoint that Ratis has received from the leader, before it is loaded.
     *
     * @throws FailedSyncException if the disk does not confirm
     * @throws IOException in the same cases as {@link #check}
     */
    public void checkInstalled() throws IOException {
        Checkpoint installed = checkpoints
                .newest()
                .orElseThrow(() -> new IOException("there is no checkpoint in " + checkpoints.folder()));
        requireCluster(installed, cluster);
        installed.verify();
        installed.force();
        FailedSyncException.forceFolder(root);
    }

    /**
     * Loads the native code of RocksDB in advance, because this takes some time.
     *
     * @param folder an existing folder of this node, in which only an empty folder remains
     * @throws IOException if the folder cannot be written, or the code cannot run
     */
    public static void warmUp(Path folder) throws IOException {
        NativeLibrary.load(folder.resolve("native"));
    }

    /**
     * Runs {@link #warmUp} on another thread.
     *
     * @return a future that completes normally even if the warm-up fails; the first use of a store then reports the
     *     failure
     */
    public static CompletableFuture<Void> beginWarmUp(Path folder) {
        return CompletableFuture.runAsync(
                        () -> {
                            try {
                                warmUp(folder);
                            } catch (IOException e) {
                                throw new UncheckedIOException(e);
                            }
                        },
                        task -> Thread.ofPlatform().name("holdfast-warm-up").start(task))
                .exceptionally(_ -> null);
    }

    /** {@return the name of the native code for this platform in the jar of RocksDB} */
    public static String nativeLibraryName() {
        return NativeLibrary.name();
    }

    private LiveStore open(Optional<Checkpoint> from) throws IOException {
        NativeLibrary.load(root.resolve("native"));
        return LiveStore.open(root.resolve("live"), from);
    }

    private void closeLive() {
        isRefilled = false;
        if (live != null) {
            live.close();
            live = null;
        }
    }

    /**
     * Stops all changes to the folder with the checkpoints until the next {@link #load}, because Ratis is about to
     * replace it. A snapshot that is being written is discarded.
     */
    public void pause() {
        setPaused(true);
    }

    private void setPaused(boolean paused) {
        folderLock.lock();
        try {
            isPaused = paused;
        } finally {
            folderLock.unlock();
        }
    }

    /**
     * Writes a checkpoint. This can take seconds.
     *
     * @param changes the changes since the previous checkpoint, or since the table was loaded
     * @return the checkpoint; empty if the table was replaced in the meantime
     * @throws FailedSyncException if the disk does not confirm. The node must stop
     * @throws DamagedDataException if a file of the store is damaged. Only {@link #refill} repairs that
     * @throws IOException if writing fails. The caller must save the same changes again before any later ones
     */
    public Optional<Checkpoint> save(SnapshotChanges changes) throws IOException {
        writeLock.lock();
        try {
            if (changes.generation() != generation) {
                return Optional.empty();
            }
            Optional<Checkpoint> previous = isRefilled ? Optional.empty() : checkpoints.newest();
            LiveStore open = live;
            if (open == null) {
                verifyNewest();
                open = open(previous);
                live = open;
            }
            open.write(changes.changes());
            return publish(open, changes, previous);
        } catch (IOException | RuntimeException e) {
            // The live store can contain a part of the changes. The next call creates it again from the last
            // checkpoint.
            closeLive();
            if (isPaused()) {
                return Optional.empty();
            }
            throw e;
        } finally {
            writeLock.unlock();
        }
    }

    /**
     * Reads all files of the newest checkpoint. Later checkpoints share them, and would have the same damage.
     *
     * @throws DamagedDataException if a file is damaged or cannot be read
     * @throws IOException if this process cannot open any more files
     */
    public void verifyNewest() throws IOException {
        try {
            Optional<Checkpoint> newest = newest();
            if (newest.isPresent()) {
                newest.get().verify();
            }
        } catch (IOException e) {
            // Java has no exception of its own for EMFILE and ENFILE.
            if (String.valueOf(e.getMessage()).contains("Too many open files")) {
                throw new IOException("the snapshot cannot be read, because the limit of open files is reached: raise"
                        + " it (LimitNOFILE, ulimit -n), or close connections of clients (" + e.getMessage() + ")");
            }
            if (!isPaused()) {
                throw e instanceof DamagedDataException damaged
                        ? damaged
                        : new DamagedDataException(checkpoints.folder(), -1, "it cannot be read: " + e);
            }
        }
    }

    /**
     * Replaces the live store by one with all records of a table, so that the next checkpoint contains no earlier file.
     * The caller must then {@link #save} the same changes.
     *
     * @param changes the changes that were just taken from the table
     * @param records all records of the table, which must not change during the call
     * @throws IOException if writing fails. This method must then be called again before the next save
     */
    public void refill(SnapshotChanges changes, Iterable<Image> records) throws IOException {
        writeLock.lock();
        try {
            if (changes.generation() == generation) {
                closeLive();
                LiveStore empty = open(Optional.empty());
                live = empty;
                empty.write(records);
                isRefilled = true;
            }
        } finally {
            writeLock.unlock();
        }
    }

    private Optional<Checkpoint> publish(LiveStore from, SnapshotChanges changes, Optional<Checkpoint> previous)
            throws IOException {
        Path draft = checkpoints.draft(changes.term(), changes.index());
        from.checkpoint(draft);
        int featureLevel = changes.changes().store().featureLevel();
        Checkpoint.seal(draft, cluster, changes.term(), changes.index(), featureLevel, previous);
        folderLock.lock();
        try {
            if (isPaused) {
                return Optional.empty();
            }
            Path damaged = checkpoints.folder().resolve(draft.getFileName());
            if (isRefilled && Files.exists(damaged)) {
                checkpoints.delete(damaged);
            }
            isRefilled = false;
            return Optional.of(checkpoints.publish(draft, changes.term(), changes.index()));
        } finally {
            folderLock.unlock();
        }
    }

    private boolean isPaused() {
        folderLock.lock();
        try {
            return isPaused;
        } finally {
            folderLock.unlock();
        }
    }

    /**
     * Opens the newest checkpoint.
     *
     * @return the checkpoint; empty if there is none
     * @throws IOException if its manifest cannot be read
     */
    public Optional<Checkpoint> newest() throws IOException {
        folderLock.lock();
        try {
            return checkpoints.newest();
        } finally {
            folderLock.unlock();
        }
    }

    /**
     * Copies a checkpoint of a stopped node into this new store, and changes nothing in the folder of that node.
     *
     * @param otherRoot the folder of the Raft group of that node
     * @param upToIndex the newest undamaged checkpoint up to this log index is copied; none if there is no such
     *     checkpoint
     * @throws IOException if all checkpoints are damaged, or one belongs to another cluster or cannot be copied
     */
    public void copyFrom(Path otherRoot, long upToIndex) throws IOException {
        Optional<Checkpoint> chosen = Checkpoints.in(otherRoot).newestUpTo(upToIndex);
        if (chosen.isEmpty()) {
            return;
        }
        Checkpoint source = chosen.get();
        requireCluster(source, cluster);
        try {
            source.verify();
        } catch (DamagedDataException e) {
            if (Checkpoints.in(otherRoot).newestUpTo(source.index() - 1).isEmpty()) {
                throw e;
            }
            copyFrom(otherRoot, source.index() - 1); // the log usually still reaches back to the previous checkpoint
            return;
        }
        Path draft = Files.createDirectory(checkpoints.draft(source.term(), source.index()));
        for (Path file : source.files()) {
            Files.copy(file, draft.resolve(file.getFileName()));
        }
        var unused = checkpoints.publish(draft, source.term(), source.index());
    }

    /**
     * Deletes old checkpoints that are not pinned.
     *
     * @param keep number of the newest checkpoints that remain, ≥ 1
     * @throws IOException if a checkpoint cannot be deleted. It is then either complete or gone
     */
    public void deleteOld(int keep) throws IOException {
        folderLock.lock();
        try {
            if (isPaused) {
                return;
            }
            List<Path> all = checkpoints.newestFirst();
            for (Path old : all.subList(Math.min(keep, all.size()), all.size())) {
                if (!pins.containsKey(old)) {
                    checkpoints.delete(old);
                }
            }
        } finally {
            folderLock.unlock();
        }
    }

    /**
     * Protects the newest checkpoint from {@link #deleteOld}. It is still deleted if Ratis installs a snapshot of the
     * leader.
     *
     * @return the pin, which the caller must close; empty if there is no checkpoint
     * @throws IOException if the manifest of the checkpoint cannot be read
     */
    public Optional<Pin> pinNewest() throws IOException {
        folderLock.lock();
        try {
            Optional<Checkpoint> newest = checkpoints.newest();
            newest.ifPresent(it -> pins.merge(it.folder(), 1, Integer::sum));
            return newest.map(it -> new Pin(it, () -> unpin(it.folder())));
        } finally {
            folderLock.unlock();
        }
    }

    /** {@return an action that ends the protection, which this method gives to the checkpoint of a log entry} */
    public Runnable pin(long term, long index) {
        Path folder = checkpoints.folder().resolve(Checkpoints.name(term, index));
        folderLock.lock();
        try {
            pins.merge(folder, 1, Integer::sum);
        } finally {
            folderLock.unlock();
        }
        return () -> unpin(folder);
    }

    private void unpin(Path folder) {
        folderLock.lock();
        try {
            pins.computeIfPresent(folder, (path, count) -> count > 1 ? count - 1 : null);
        } finally {
            folderLock.unlock();
        }
    }

    /**
     * Protects a checkpoint from deletion until it is closed.
     *
     * @param checkpoint the checkpoint
     * @param unpin ends the protection; called once
     */
    public record Pin(Checkpoint checkpoint, Runnable unpin) implements Closeable {
        @Override
        public void close() {
            unpin.run();
        }
    }

    /** Closes the live store after the current snapshot is written. The checkpoints remain. */
    @Override
    public void close() {
        writeLock.lock();
        try {
            closeLive();
            generation++;
        } finally {
            writeLock.unlock();
        }
    }
}
