package io.holdfast.server.node;

import io.holdfast.core.LockTable;
import io.holdfast.server.backup.BackupFolder;
import io.holdfast.server.backup.BackupManifest;
import io.holdfast.server.backup.BackupReader;
import io.holdfast.server.backup.RestoreEpoch;
import io.holdfast.server.backup.RestoreEpoch.BadEpochException;
import io.holdfast.server.backup.UnusableBackupException;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.ports.NodeKeyspaces;
import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.ratis.folder.RaftSeed;
import io.holdfast.statemachine.ratis.identity.ClusterId;
import io.holdfast.statemachine.ratis.identity.NodeIdentity;
import io.holdfast.statemachine.ratis.members.OtherNode;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import io.holdfast.statemachine.snapshot.BackupSeed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Restores a backup into the data folder of a node. That node is then the only member of a new cluster, which adds the
 * other members when they run without data.
 */
public final class BackupRestorer {
    /** Inside of the data folder, and therefore on the same file system. */
    private static final String UNPACKED = "restore.new";

    private final Path backup;
    private final ServerConfig config;
    private final RestoredState state;
    private final BackupManifest manifest;
    private final Optional<ClusterId> earlierId;
    private final RestoreEpoch epoch;

    /**
     * The result of a restore.
     *
     * @param backup the description of the backup
     * @param index the log index after which the new cluster continues
     * @param epoch the epoch, as a Unix time
     * @param clusterId the id of the new cluster
     * @param identity the identity of the new cluster; see {@link ClusterId#identity}
     * @param isIdentityNew whether the identity was generated, because neither the backup nor the old data provided one
     */
    public record Restored(
            BackupManifest backup, long index, long epoch, String clusterId, String identity, boolean isIdentityNew) {}

    /**
     * Checks a backup and the clock, and changes nothing.
     *
     * @param backup the backup file
     * @param config the configuration of the node
     * @param state what changes in the state of the backup
     * @param others the other members that run
     * @param now the time of the restore, which gives its {@link RestoreEpoch}
     * @throws BadEpochException if that time would repeat fencing tokens
     * @throws IOException if the backup is damaged or cannot be read
     */
    public BackupRestorer(Path backup, ServerConfig config, RestoredState state, List<OtherNode> others, Instant now)
            throws BadEpochException, IOException, StartException {
        this.backup = backup;
        this.config = config;
        this.state = state;
        this.manifest = BackupReader.verify(backup);
        new Replacement(config).end(); // cleans up after an earlier attempt that was killed
        this.earlierId = earlierId(config);
        long index = manifest.facts().index();
        this.epoch = RestoreEpoch.choose(index, manifest.createdAt(), now);
        // The new log index must be above that of each earlier restore. Check this host's automatic backups too: they
        // remain when the data folder is lost, and can show a restore that was made with a clock that was ahead.
        Optional<Path> backups = config.get(ConfigKeys.BACKUP_FOLDER);
        long earlierIndex = Stream.concat(earlierId.stream(), others.stream().flatMap(it -> it.clusterId().stream()))
                .map(ClusterId::index)
                .reduce(backups.isPresent() ? BackupFolder.highestIndexIn(backups.get()) : 0, Math::max);
        epoch.requireAfter(earlierIndex, index, now);
    }

    static Optional<ClusterId> earlierId(ServerConfig config) {
        try {
            return NodeIdentity.read(config.node(), config.data()).clusterId();
        } catch (IOException _) {
            return Optional.empty(); // damaged data must not prevent its replacement
        }
    }

    /**
     * Restores the backup in place of the data of a stopped node, which is renamed. If this fails, the node has its old
     * data again, because a node without data could start a new cluster. If it is killed, it can be repeated.
     *
     * @param onReplaced receives the new name of the old folder, if there was any data
     * @return the state from which the node will start
     * @throws StartException if the node runs, the folder is not that of this node, or it cannot be written
     * @throws UnusableBackupException if the backup is damaged or has an unknown format
     */
    public Restored replace(Consumer<Path> onReplaced) throws StartException, UnusableBackupException {
        Replacement replacement = new Replacement(config);
        try {
            Optional<Path> aside = replacement.begin(Instant.now());
            Restored restored = run();
            aside.ifPresent(onReplaced);
            return restored;
        } finally {
            replacement.end();
        }
    }

    /**
     * Restores the backup into an empty data folder. If this fails, the folder is empty again.
     *
     * @return the state from which the node will start
     * @throws UnusableBackupException if the backup is damaged or has an unknown format
     * @throws StartException if the data folder is not empty or cannot be used
     */
    public Restored run() throws StartException, UnusableBackupException {
        try {
            DataFolder folder = DataFolder.take(config);
            try {
                requireEmpty();
                DataFolder.makePrivate(config);
                return restore();
            } finally {
                folder.close();
            }
        } catch (UnusableBackupException e) {
            throw e;
        } catch (IOException e) {
            throw DataFolder.refused(
                    config, "cannot be restored to: " + (e.getMessage() == null ? e.toString() : e.getMessage()));
        }
    }

    /**
     * Checks that a backup can be restored: loads its state as a restore does, in a temporary folder. This needs as
     * much heap as the state has in a node.
     *
     * @param backup the backup file
     * @return its manifest
     * @throws UnusableBackupException if the backup is damaged, or its state cannot be loaded
     * @throws IOException if a newer version wrote it, or the temporary folder cannot be used
     */
    public static BackupManifest verify(Path backup) throws IOException {
        return verify(backup, _ -> {});
    }

    /** Verifies a backup like {@link #verify(Path)}, and also passes the loaded state to {@code reader}. */
    public static BackupManifest verify(Path backup, Consumer<LockTable> reader) throws IOException {
        Path work = Files.createTempDirectory("holdfast-verify");
        try {
            Path unpacked = Files.createDirectory(work.resolve(UNPACKED));
            BackupManifest manifest = BackupReader.unpack(backup, unpacked);
            LockTable table = BackupSeed.load(unpacked, work, NodeKeyspaces.ALL);
            checkIndex(backup, manifest, table.appliedIndex());
            reader.accept(table);
            return manifest;
        } catch (DamagedDataException e) {
            throw noSnapshot(backup, e);
        } finally {
            Folders.delete(work);
        }
    }

    private void requireEmpty() throws IOException, StartException {
        Set<String> allowed = new HashSet<>(DataFolder.HARMLESS);
        allowed.add(UNPACKED); // from an attempt that was killed
        Optional<Path> other = DataFolder.otherFile(config.data(), allowed);
        if (other.isPresent()) {
            throw DataFolder.refused(
                    config,
                    "is not empty: it contains " + other.get().getFileName()
                            + (DataFolder.hasIdentity(config)
                                    ? "; add --replace to move the data of this node aside"
                                    : "; name an empty or new folder, or move that file away"));
        }
    }

    private Restored restore() throws IOException {
        boolean isDone = false;
        try {
            Path unpacked = config.data().resolve(UNPACKED);
            Folders.delete(unpacked);
            Files.createDirectory(unpacked);
            var _ = BackupReader.unpack(backup, unpacked);
            Optional<String> identity = keptIdentity();
            ClusterId id = RaftSeed.plant(
                    RaftConnector.raftConfig(config, PeerTls.none()),
                    unpacked,
                    epoch.indexesAhead(),
                    identity.orElseGet(() -> HexFormat.of().toHexDigits(new SecureRandom().nextLong())),
                    state::prepare);
            checkIndex(backup, manifest, id.sourceIndex());
            Folders.delete(unpacked);
            // Last, because a node can start from the folder after this.
            DataFolder.claim(config);
            isDone = true;
            return new Restored(manifest, id.index(), epoch.seconds(), id.value(), id.identity(), identity.isEmpty());
        } catch (DamagedDataException e) {
            throw noSnapshot(backup, e);
        } finally {
            if (!isDone) {
                DataFolder.clear(config.data());
            }
        }
    }

    /**
     * {@return the identity that the new cluster keeps; empty if it needs a new one} This is the identity in the
     * backup, or else the identity of the data that the restore replaces.
     *
     * <p>The identity in the backup is ignored if the backup is restored under another cluster name. Such a copy is a
     * different cluster, and the clients of the original must never switch to it.
     */
    private Optional<String> keptIdentity() {
        return manifest.identity()
                .filter(_ -> manifest.facts().cluster().equals(config.cluster()))
                .or(() -> earlierId.map(ClusterId::identity));
    }

    private static UnusableBackupException noSnapshot(Path backup, DamagedDataException cause) {
        return new UnusableBackupException(backup, "its files are not a snapshot: " + cause.getMessage());
    }

    private static void checkIndex(Path backup, BackupManifest manifest, long backupIndex)
            throws UnusableBackupException {
        if (backupIndex != manifest.facts().index()) {
            throw new UnusableBackupException(
                    backup,
                    "its manifest has log index " + manifest.facts().index() + ", but its files have " + backupIndex);
        }
    }
}
