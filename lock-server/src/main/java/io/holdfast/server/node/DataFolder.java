package io.holdfast.server.node;

import io.holdfast.server.backup.EarlierData;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.membership.RecoveryRequest;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.ratis.folder.GroupFolder;
import io.holdfast.statemachine.ratis.folder.NewClusterMark;
import io.holdfast.statemachine.ratis.folder.SavedMembership;
import io.holdfast.statemachine.ratis.identity.NodeIdentity;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import java.io.IOException;
import java.io.StringReader;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The data folder of a node, locked for this process until it is closed. The file {@code identity} says to which node
 * it belongs. If root uses the folder of a service, the {@linkplain FolderOwner user of the service} gets the new
 * files.
 */
public final class DataFolder implements AutoCloseable {
    /** The newest layout of the folder that this version can read. */
    private static final int FORMAT = 1;

    private static final String LOCK = "lock";
    private static final String IDENTITY = "identity";
    private static final String NEW_IDENTITY = "identity.new";

    /**
     * Files that a folder without an identity can contain: from an interrupted first start, from the file system, from
     * the launcher in the container image, or from {@link #allowNewCluster}.
     */
    static final Set<String> HARMLESS = Set.of(LOCK, NEW_IDENTITY, "lost+found", "aot-cache", NewClusterMark.FILE);

    private static final DateTimeFormatter ASIDE =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    private final FileChannel lockFile;
    private final FileLock lock;
    private final ServerConfig config;
    private final Optional<FolderOwner> owner;

    private DataFolder(ServerConfig config, Optional<FolderOwner> owner, FileChannel lockFile, FileLock lock) {
        this.config = config;
        this.owner = owner;
        this.lockFile = lockFile;
        this.lock = lock;
    }

    /**
     * Locks the folder, and assigns a new folder to this node.
     *
     * @throws StartException if the folder cannot be used, another process uses it, it belongs to another node or
     *     cluster, or it contains other files
     */
    static DataFolder open(ServerConfig config) throws StartException {
        try {
            DataFolder taken = take(config);
            try {
                checkIdentity(config);
                makePrivate(config);
            } catch (StartException | IOException e) {
                taken.close();
                throw e;
            }
            return taken;
        } catch (IOException e) {
            throw unusable(config, "cannot be used: ", e);
        }
    }

    /**
     * Locks the folder of a node that has run before.
     *
     * @throws StartException if it is not the folder of this node, or the node runs
     */
    static DataFolder openExisting(ServerConfig config) throws StartException {
        if (Files.notExists(config.data().resolve(IDENTITY))) {
            throw refused(config, "is not the data folder of a node: it has no file named " + IDENTITY);
        }
        if (inspect(config)) {
            throw refused(config, "is in use by a running node; stop it first");
        }
        return open(config);
    }

    /**
     * Checks whether a node can use its folder, and changes nothing.
     *
     * @return whether another process uses it now
     * @throws StartException if the node cannot use it
     */
    static boolean inspect(ServerConfig config) throws StartException {
        Path folder = config.data();
        if (!hasIdentity(config)) {
            new Replacement(config).requireNone();
        }
        try {
            if (Files.notExists(folder)) {
                requireWritable(config, Folders.existing(folder));
                return false;
            }
            if (!Files.isDirectory(folder)) {
                throw refused(config, "is not a folder");
            }
            requireWritable(config, folder);
            if (Files.exists(folder.resolve(IDENTITY))) {
                checkOwner(config);
            } else {
                requireNoOtherFile(config);
            }
            return isInUse(config);
        } catch (IOException e) {
            throw unusable(config, "cannot be used: ", e);
        }
    }

    /** {@return an exception that names the owner of a file instead of the failure, if that is the cause} */
    private static StartException unusable(ServerConfig config, String what, IOException cause) {
        Optional<String> owner =
                cause instanceof AccessDeniedException ? FolderOwner.problem(config.data()) : Optional.empty();
        return refused(config, what + owner.orElse(cause.toString()));
    }

    private static void requireWritable(ServerConfig config, Path folder) throws IOException, StartException {
        if (!Files.isWritable(folder) || !Files.isReadable(folder) || !Files.isExecutable(folder)) {
            String denied = "user " + System.getProperty("user.name") + " may not write to " + folder
                    + ", which belongs to " + Files.getOwner(folder);
            throw refused(
                    config,
                    "cannot be used: " + FolderOwner.problem(config.data()).orElse(denied));
        }
    }

    /** {@return whether a node runs in the folder} */
    public static boolean isInUse(ServerConfig config) throws IOException {
        Path lockFile = config.data().resolve(LOCK);
        if (Files.notExists(lockFile)) {
            return false;
        }
        try (FileChannel channel = FileChannel.open(lockFile, StandardOpenOption.WRITE)) {
            FileLock lock = lock(channel);
            if (lock != null) {
                lock.release();
            }
            return lock == null;
        }
    }

    /**
     * Lets a node without data begin a new cluster, once. The node can already run and wait for this.
     *
     * @param config the node
     * @return false if the node has been part of a cluster, in which case nothing was changed
     * @throws StartException if the node cannot use the folder, or its host has data of an earlier cluster
     */
    public static boolean allowNewCluster(ServerConfig config) throws StartException {
        var unused = inspect(config);
        if (hasCluster(config)) {
            return false;
        }
        try {
            Optional<String> objection = EarlierData.of(config).objectionToNewCluster();
            if (objection.isPresent()) {
                throw new StartException("nothing was changed, because " + objection.get());
            }
            Optional<FolderOwner> owner = FolderOwner.otherThanRoot(config.data());
            create(config.data());
            makePrivate(config);
            NewClusterMark.write(config.data());
            if (owner.isPresent()) {
                owner.get().receive(config.data());
            }
            return true;
        } catch (IOException e) {
            throw unusable(config, "cannot be used: ", e);
        }
    }

    /**
     * Asks the running node for an administrator; see {@link RecoveryRequest}.
     *
     * @throws StartException if the node does not run, or its folder cannot be written
     */
    public static void requestAdministrator(ServerConfig config, String name, String token) throws StartException {
        if (!inspect(config)) {
            throw refused(config, "is not in use; start the node first");
        }
        try {
            RecoveryRequest.write(config.data(), name, token);
            Files.setOwner(RecoveryRequest.fileIn(config.data()), Files.getOwner(config.data()));
        } catch (IOException e) {
            throw unusable(config, "cannot be used: ", e);
        }
    }

    /**
     * Checks whether a node has begun, joined or restored a cluster with its present folder.
     *
     * @param config the node
     * @return true also if the node is still joining, or has lost only its log
     * @throws StartException if the folder cannot be read
     */
    public static boolean hasCluster(ServerConfig config) throws StartException {
        try {
            return SavedMembership.read(config.data()).isPresent()
                    || NodeIdentity.read(config.node(), config.data())
                            .clusterId()
                            .isPresent()
                    || !GroupFolder.of(RaftConnector.raftConfig(config, PeerTls.none()))
                            .isEmpty();
        } catch (IOException e) {
            throw unusable(config, "cannot be used: ", e);
        }
    }

    /** {@return whether the folder has been assigned to a node} */
    static boolean hasIdentity(ServerConfig config) {
        return Files.exists(config.data().resolve(IDENTITY));
    }

    /** Assigns the folder to this node. */
    static void claim(ServerConfig config) throws IOException {
        Folders.write(
                config.data().resolve(IDENTITY),
                ("format=" + FORMAT + "\ncluster=" + config.cluster() + "\nnode=" + config.node() + "\n")
                        .getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Renames the folder, so that the node can start with a new one. Deletes nothing.
     *
     * @return the new name of the old folder; empty if there was nothing in it
     * @throws StartException if another process uses the folder, it belongs to another node or cluster, or it cannot be
     *     renamed
     */
    public static Optional<Path> moveAside(ServerConfig config, Instant now) throws StartException {
        Path folder = config.data();
        try {
            if (Files.notExists(folder) || otherFile(folder, HARMLESS).isEmpty()) {
                return Optional.empty();
            }
            if (Files.notExists(folder.resolve(IDENTITY))) {
                // It may contain files of other programs.
                throw refused(config, "is not the data folder of a node: it has no file named " + IDENTITY);
            }
            DataFolder taken = take(config);
            try {
                checkOwner(config);
                makePrivate(config);
                Path aside = aside(config, now);
                Files.move(folder, aside, StandardCopyOption.ATOMIC_MOVE);
                if (taken.owner.isPresent()) {
                    create(folder); // the user of the service may not be allowed to
                    taken.owner.get().receive(aside);
                }
                Folders.force(aside.resolveSibling(""));
                return Optional.of(aside);
            } finally {
                taken.close();
            }
        } catch (IOException e) {
            throw unusable(config, "cannot be moved aside: ", e);
        }
    }

    /** {@return the name that {@link #moveAside} gives to the old data} */
    static Path aside(ServerConfig config, Instant now) {
        Path aside = config.data().resolveSibling(config.data().getFileName() + EarlierData.ASIDE + ASIDE.format(now));
        return Files.exists(aside) ? aside(config, now.plusSeconds(1)) : aside;
    }

    /** Locks the folder, also if it belongs to another node. */
    static DataFolder take(ServerConfig config) throws IOException, StartException {
        Optional<FolderOwner> owner = FolderOwner.otherThanRoot(config.data());
        create(config.data());
        FileChannel channel =
                FileChannel.open(config.data().resolve(LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        FileLock lock = lock(channel);
        if (lock == null) {
            channel.close();
            throw refused(config, "is in use by another process; two nodes must not share a folder");
        }
        return new DataFolder(config, owner, channel, lock);
    }

    private static void create(Path folder) throws IOException {
        if (Files.notExists(folder)) {
            Folders.create(folder);
            Folders.makePrivate(folder);
        }
    }

    /**
     * Closes the folder to other users, because the data contains the secret ids of owners. The caller must have
     * checked that it has no files of other programs.
     */
    static void makePrivate(ServerConfig config) throws IOException, StartException {
        try {
            Folders.makePrivate(config.data());
        } catch (FileSystemException e) {
            throw refused(
                    config,
                    "is open to other users, and user " + System.getProperty("user.name") + " cannot change that ("
                            + e.getReason() + "); it belongs to " + Files.getOwner(config.data())
                            + ". Give it to the user of the node with chown, or name a new folder inside it");
        }
    }

    private static @Nullable FileLock lock(FileChannel channel) throws IOException {
        try {
            return channel.tryLock();
        } catch (OverlappingFileLockException e) {
            return null; // another node in this process uses it
        }
    }

    private static void checkIdentity(ServerConfig config) throws IOException, StartException {
        if (Files.exists(config.data().resolve(IDENTITY))) {
            checkOwner(config);
            new Replacement(config).forget();
            return;
        }
        new Replacement(config).requireNone();
        requireNoOtherFile(config);
        claim(config);
    }

    private static void requireNoOtherFile(ServerConfig config) throws IOException, StartException {
        Optional<Path> other = otherFile(config.data(), HARMLESS);
        if (other.isPresent()) {
            throw refused(
                    config,
                    "is not empty, and not the data folder of a node: it contains "
                            + other.get().getFileName() + "; name an empty or new folder");
        }
    }

    /** Deletes everything that a restore has created. */
    static void clear(Path folder) throws IOException {
        for (Optional<Path> next = otherFile(folder, HARMLESS); next.isPresent(); next = otherFile(folder, HARMLESS)) {
            Folders.delete(next.get());
        }
    }

    /** {@return the first file in the folder except these} */
    static Optional<Path> otherFile(Path folder, Set<String> except) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.filter(file -> !except.contains(String.valueOf(file.getFileName())))
                    .sorted()
                    .findFirst();
        }
    }

    private static void checkOwner(ServerConfig config) throws IOException, StartException {
        Properties identity = new Properties();
        identity.load(new StringReader(Files.readString(config.data().resolve(IDENTITY))));
        String format = identity.getProperty("format", "");
        if (!format.equals(Integer.toString(FORMAT))) {
            throw refused(config, "has format " + format + "; this version of Holdfast reads format " + FORMAT);
        }
        check(config, "cluster", identity.getProperty("cluster", ""), config.cluster());
        check(config, "node", identity.getProperty("node", ""), config.node());
    }

    private static void check(ServerConfig config, String key, String found, String wanted) throws StartException {
        if (!found.equals(wanted)) {
            throw new StartException(config.file() + ": " + key + " is " + wanted + ", but data folder " + config.data()
                    + " belongs to " + key + " " + found);
        }
    }

    static StartException refused(ServerConfig config, String problem) {
        return new StartException(config.file() + ": data is " + config.data() + ", which " + problem);
    }

    @Override
    public void close() throws IOException {
        try (lockFile) {
            if (owner.isPresent() && lock.isValid() && isOwn()) {
                owner.get().receive(config.data());
            }
        }
    }

    /** A folder that was refused contains the files of others, whose owners must not change. */
    private boolean isOwn() throws IOException {
        if (!hasIdentity(config)) {
            return Files.exists(config.data()) && !hasContent(config.data());
        }
        try {
            checkOwner(config);
            return true;
        } catch (StartException e) {
            return false;
        }
    }

    /** {@return whether a folder exists and has more than a new data folder} */
    static boolean hasContent(Path folder) throws IOException {
        return Files.isDirectory(folder) && otherFile(folder, HARMLESS).isPresent();
    }
}
