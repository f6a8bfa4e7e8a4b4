package io.holdfast.server.node;

import io.holdfast.server.backup.BackupHolds;
import io.holdfast.server.backup.BackupManifest;
import io.holdfast.server.backup.BackupReader;
import io.holdfast.server.backup.RestoreEpoch;
import io.holdfast.server.backup.RestoreEpoch.BadEpochException;
import io.holdfast.server.backup.UnusableBackupException;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.doors.NodeKeyspaces;
import io.holdfast.server.withdrawal.RestoredAccess;
import io.holdfast.server.withdrawal.RestoredAccess.UndecidedException;
import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.ratis.folder.RaftSeed;
import io.holdfast.statemachine.ratis.identity.ClusterId;
import io.holdfast.statemachine.ratis.identity.NodeIdentity;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import io.holdfast.statemachine.snapshot.BackupSeed;
import io.holdfast.statemachine.snapshot.Checkpoint;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Restores a backup into the data folder of a node before its first start. All members of the new cluster must restore
 * the same backup.
 */
public final class BackupRestorer {
    /** Inside of the data folder, and therefore on the same file system. */
    private static final String UNPACKED = "restore.new";

    private final Path backup;
    private final ServerConfig config;

    private final OptionalLong givenEpoch;
    private BackupHolds holds = BackupHolds.NONE;

    private BackupRestorer(Path backup, ServerConfig config, OptionalLong givenEpoch) {
        this.givenEpoch = givenEpoch;
        this.backup = backup;
        this.config = config;
    }

    /**
     * The result of a restore.
     *
     * @param backup the description of the backup
     * @param index the log index after which the new cluster continues
     * @param epoch the epoch, as a Unix time
     * @param clusterId the id of the new cluster, which must be the same on all members
     * @param holds the holds that the operator may have to revoke
     * @param isAccessKnown whether the old data has shown who had access after the backup
     */
    public record Restored(
            BackupManifest backup,
            long index,
            long epoch,
            String clusterId,
            BackupHolds holds,
            boolean isAccessKnown) {}

    /**
     * Restores a backup in place of the data of a stopped node, which is renamed. If this fails, the node has its old
     * data again, because a node without data could start a new cluster. If it is killed, it can be repeated.
     *
     * @param backup the backup file
     * @param config the configuration of the node
     * @param epoch as for {@link #run}; it must be later than that of an earlier restore in the old data
     * @param isBackupTrusted see {@link RestoredAccess}
     * @param onReplaced receives the new name of the old folder, if there was any data
     * @return the state from which the node will start
     * @throws StartException if the node runs, the folder is not that of this node, or it cannot be written
     * @throws BadEpochException if the epoch is missing or cannot be used
     * @throws IOException if the backup is damaged or cannot be read
     */
    public static Restored replace(
            Path backup, ServerConfig config, OptionalLong epoch, boolean isBackupTrusted, Consumer<Path> onReplaced)
            throws StartException, UndecidedException, BadEpochException, IOException {
        BackupManifest manifest = BackupReader.verify(backup);
        RestoreEpoch chosen = new BackupRestorer(backup, config, epoch).epoch(manifest);
        Replacement replacement = new Replacement(config);
        replacement.end(); // of an attempt that was killed
        Optional<ClusterId> earlier = earlierRestore(config);
        if (earlier.isPresent()) {
            chosen.requireAfter(earlier.get().index(), manifest.facts().index(), Instant.now());
        }
        RestoredAccess access = new RestoredAccess(isBackupTrusted);
        FolderBackup.readAccess(config, access);
        try {
            Optional<Path> aside = replacement.begin(Instant.now());
            Restored restored = run(backup, config, epoch, access);
            aside.ifPresent(onReplaced);
            return restored;
        } finally {
            replacement.end();
        }
    }

    private static Optional<ClusterId> earlierRestore(ServerConfig config) {
        try {
            return NodeIdentity.read(config.node(), config.data()).clusterId().filter(ClusterId::isRestored);
        } catch (IOException e) {
            return Optional.empty(); // damaged data must not prevent its replacement
        }
    }

    /**
     * Restores a backup. If this fails, the data folder is empty again.
     *
     * @param backup the backup file
     * @param config the configuration of a member of the new cluster
     * @param epoch see {@link RestoreEpoch}; empty if the operator gave none
     * @param isBackupTrusted see {@link RestoredAccess}
     * @return the state from which the node will start
     * @throws UnusableBackupException if the backup is damaged or has an unknown format
     * @throws StartException if the data folder is not empty or cannot be used
     * @throws BadEpochException if the epoch is missing or cannot be used
     */
    public static Restored run(Path backup, ServerConfig config, OptionalLong epoch, boolean isBackupTrusted)
            throws StartException, UnusableBackupException, BadEpochException, UndecidedException {
        return run(backup, config, epoch, new RestoredAccess(isBackupTrusted));
    }

    private static Restored run(Path backup, ServerConfig config, OptionalLong epoch, RestoredAccess access)
            throws StartException, UnusableBackupException, BadEpochException, UndecidedException {
        BackupRestorer restorer = new BackupRestorer(backup, config, epoch);
        try {
            DataFolder folder = DataFolder.take(config);
            try {
                restorer.requireEmpty();
                DataFolder.makePrivate(config);
                return restorer.restore(access);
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
        Path work = Files.createTempDirectory("holdfast-verify");
        try {
            Path unpacked = Files.createDirectory(work.resolve(UNPACKED));
            BackupManifest manifest = BackupReader.unpack(backup, unpacked);
            Checkpoint state =
                    BackupSeed.plant(unpacked, work, manifest.facts().cluster(), NodeKeyspaces.ALL, 0, table -> {});
            checkIndex(backup, manifest, state.index());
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

    private Restored restore(RestoredAccess access) throws IOException, UndecidedException, BadEpochException {
        boolean isDone = false;
        try {
            Path unpacked = config.data().resolve(UNPACKED);
            Folders.delete(unpacked);
            Files.createDirectory(unpacked);
            BackupManifest manifest = BackupReader.unpack(backup, unpacked);
            RestoreEpoch epoch = epoch(manifest);
            ClusterId id = plant(manifest, unpacked, epoch.indexesAhead(), access);
            Folders.delete(unpacked);
            access.save(
                    config.data(),
                    id.index(),
                    config.members().stream().map(MemberConfig::id).toList(),
                    config.get(ConfigKeys.ACCESS_TOKENS).isPresent());
            // Last, because a node can start from the folder after this.
            DataFolder.claim(config);
            isDone = true;
            return new Restored(manifest, id.index(), epoch.seconds(), id.value(), holds, access.isKnown());
        } finally {
            if (!isDone) {
                DataFolder.clear(config.data());
            }
        }
    }

    private RestoreEpoch epoch(BackupManifest manifest) throws BadEpochException {
        return RestoreEpoch.choose(
                givenEpoch,
                manifest.facts().index(),
                manifest.createdAt(),
                config.members().size(),
                Instant.now());
    }

    private ClusterId plant(BackupManifest manifest, Path unpacked, long indexesAhead, RestoredAccess access)
            throws IOException {
        ClusterId id;
        try {
            id = RaftSeed.plant(
                    RaftConnector.raftConfig(config, PeerTls.none()), unpacked, indexesAhead, seed(manifest), table -> {
                        holds = BackupHolds.of(table);
                        access.readBackup(table);
                    });
        } catch (DamagedDataException e) {
            throw noSnapshot(backup, e);
        }
        checkIndex(backup, manifest, id.index() - indexesAhead);
        return id;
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

    /**
     * Returns what the id of the new cluster is made from, besides its first log index. Several members restore without
     * contact with each other, so they can only use what they have in common.
     */
    private byte[] seed(BackupManifest manifest) {
        String seed = config.members().size() == 1
                ? UUID.randomUUID().toString()
                : String.join(
                        "\n",
                        config.cluster(),
                        config.members().stream().map(MemberConfig::id).sorted().collect(Collectors.joining(",")),
                        manifest.createdAt().toString(),
                        manifest.facts().digest());
        return seed.getBytes(StandardCharsets.UTF_8);
    }
}
