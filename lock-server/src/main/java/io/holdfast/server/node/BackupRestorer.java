package io.holdfast.server.node;

import io.holdfast.core.LockTable;
import io.holdfast.server.backup.BackupFolder;
import io.holdfast.server.backup.BackupHolds;
import io.holdfast.server.backup.BackupManifest;
import io.holdfast.server.backup.BackupReader;
import io.holdfast.server.backup.EpochAgreement;
import io.holdfast.server.backup.RestoreEpoch;
import io.holdfast.server.backup.RestoreEpoch.BadEpochException;
import io.holdfast.server.backup.UnusableBackupException;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.ports.NodeKeyspaces;
import io.holdfast.server.tls.NodeCertificates;
import io.holdfast.server.withdrawal.RestoredAccess;
import io.holdfast.server.withdrawal.RestoredAccess.UndecidedException;
import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.folder.RaftSeed;
import io.holdfast.statemachine.ratis.identity.ClusterId;
import io.holdfast.statemachine.ratis.identity.NodeIdentity;
import io.holdfast.statemachine.ratis.members.PeerProbe;
import io.holdfast.statemachine.ratis.members.RestoreGate;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import io.holdfast.statemachine.snapshot.BackupSeed;
import io.holdfast.statemachine.snapshot.Checkpoint;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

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
    private @Nullable RestoreEpoch chosenEpoch;

    /** The log index of the last restore on this host that may have granted tokens; 0 if there is none. */
    private long earlierIndex;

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
     * @param identity its identity, which is that of the backup unless that has none or another cluster name
     * @param holds the holds that the operator may have to revoke
     * @param isAccessKnown whether the old data has shown who had access after the backup
     */
    public record Restored(
            BackupManifest backup,
            long index,
            long epoch,
            String clusterId,
            String identity,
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
     * @throws BadEpochException if the epoch cannot be learned or used
     * @throws IOException if the backup is damaged or cannot be read
     */
    public static Restored replace(
            Path backup, ServerConfig config, OptionalLong epoch, boolean isBackupTrusted, Consumer<Path> onReplaced)
            throws StartException, UndecidedException, BadEpochException, IOException {
        BackupManifest manifest = BackupReader.verify(backup);
        Replacement replacement = new Replacement(config);
        replacement.end(); // of an attempt that was killed
        BackupRestorer restorer = new BackupRestorer(backup, config, epoch);
        var unused = restorer.epoch(manifest); // while the old data is in its place
        RestoredAccess access = new RestoredAccess(isBackupTrusted);
        FolderBackup.readAccess(config, access);
        try {
            Optional<Path> aside = replacement.begin(Instant.now());
            Restored restored = restorer.run(access);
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
     * @throws BadEpochException if the epoch cannot be learned or used
     */
    public static Restored run(Path backup, ServerConfig config, OptionalLong epoch, boolean isBackupTrusted)
            throws StartException, UnusableBackupException, BadEpochException, UndecidedException {
        return new BackupRestorer(backup, config, epoch).run(new RestoredAccess(isBackupTrusted));
    }

    private Restored run(RestoredAccess access)
            throws StartException, UnusableBackupException, BadEpochException, UndecidedException {
        try {
            DataFolder folder = DataFolder.take(config);
            try {
                requireEmpty();
                DataFolder.makePrivate(config);
                return restore(access);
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

    /** {@return the same as {@link #verify(Path)}} The reader gets the state. */
    public static BackupManifest verify(Path backup, Consumer<LockTable> reader) throws IOException {
        Path work = Files.createTempDirectory("holdfast-verify");
        try {
            Path unpacked = Files.createDirectory(work.resolve(UNPACKED));
            BackupManifest manifest = BackupReader.unpack(backup, unpacked);
            Checkpoint state =
                    BackupSeed.plant(unpacked, work, manifest.facts().cluster(), NodeKeyspaces.ALL, 0, reader);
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

    private Restored restore(RestoredAccess access)
            throws IOException, StartException, UndecidedException, BadEpochException {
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
                    ids(config),
                    config.get(ConfigKeys.ACCESS_TOKENS).isPresent());
            if (isAgreeing()) {
                RestoreGate.close(config.data(), earlierIndex);
            }
            // Last, because a node can start from the folder after this.
            DataFolder.claim(config);
            isDone = true;
            return new Restored(
                    manifest, id.index(), epoch.seconds(), id.value(), id.identity(), holds, access.isKnown());
        } finally {
            if (!isDone) {
                DataFolder.clear(config.data());
            }
        }
    }

    private boolean isAgreeing() {
        return givenEpoch.isEmpty() && config.members().size() > 1;
    }

    private RestoreEpoch epoch(BackupManifest manifest) throws BadEpochException, StartException, IOException {
        if (chosenEpoch == null) {
            OptionalLong seconds = isAgreeing()
                    ? OptionalLong.of(askOthers(config).epoch(manifest, seed(manifest), Instant.now()))
                    : givenEpoch;
            try {
                chosenEpoch = checked(seconds, manifest);
            } catch (BadEpochException e) {
                throw isAgreeing() ? e.withRemedy(EpochAgreement.remedy(ids(config))) : e;
            }
        }
        return chosenEpoch;
    }

    /** The backups of this host outlast its data, and also show an earlier restore whose clock was ahead. */
    private RestoreEpoch checked(OptionalLong seconds, BackupManifest manifest) throws BadEpochException, IOException {
        Instant now = Instant.now();
        long index = manifest.facts().index();
        RestoreEpoch epoch = RestoreEpoch.choose(seconds, index, manifest.createdAt(), now);
        earlierIndex = earlierRestore(config).map(ClusterId::index).orElse(0L);
        boolean isFirst = config.node().equals(RestoreGate.first(ids(config)));
        if (isAgreeing() && (isFirst || earlierIndex == index + epoch.indexesAhead())) {
            // While the first member waits at its gate, that restore has granted nothing.
            earlierIndex = RestoreGate.earlierIndex(config.data()).orElse(earlierIndex);
        }
        epoch.requireAfter(earlierIndex, index, now);
        Optional<Path> backups = config.get(ConfigKeys.BACKUP_FOLDER);
        if (backups.isPresent()) {
            epoch.requireAfter(BackupFolder.highestIndexIn(backups.get()), index, now);
        }
        return epoch;
    }

    /**
     * Checks that a node can be stopped for a restore.
     *
     * @param config the configuration of the node
     * @throws BadEpochException if a majority of its cluster runs
     * @throws StartException if its folder or certificates cannot be used
     */
    public static void requireNoMajority(ServerConfig config) throws BadEpochException, StartException, IOException {
        boolean isRunning =
                DataFolder.isInUse(config) && DataFolder.hasCluster(config) && !RestoreGate.isClosed(config.data());
        askOthers(config).requireNoMajority(isRunning);
    }

    private static EpochAgreement askOthers(ServerConfig config) throws StartException {
        PeerTls tls = StartCheck.security(config)
                .certificates()
                .map(NodeCertificates::raft)
                .orElseGet(PeerTls::none);
        RaftNodeConfig raft = RaftConnector.raftConfig(config, tls);
        raft.members().forEach(it -> tls.addMembers(List.of(it.raftAddress())));
        return new EpochAgreement(config.node(), ids(config), PeerProbe.clustersOfOthers(raft));
    }

    private static List<String> ids(ServerConfig config) {
        return config.members().stream().map(MemberConfig::id).toList();
    }

    private ClusterId plant(BackupManifest manifest, Path unpacked, long indexesAhead, RestoredAccess access)
            throws IOException {
        ClusterId id;
        try {
            id = RaftSeed.plant(
                    RaftConnector.raftConfig(config, PeerTls.none()),
                    unpacked,
                    indexesAhead,
                    seed(manifest),
                    identity(manifest),
                    table -> {
                        holds = BackupHolds.of(table);
                        access.readBackup(table);
                    });
        } catch (DamagedDataException e) {
            throw noSnapshot(backup, e);
        }
        checkIndex(backup, manifest, id.index() - indexesAhead);
        return id;
    }

    /**
     * {@return the identity of the new cluster} A copy under another name is another cluster, to which the clients of
     * the original must never change. A new identity is the same on all members, and when the restore is repeated.
     */
    private String identity(BackupManifest manifest) {
        String origin = manifest.identity()
                .orElse(manifest.createdAt() + " " + manifest.facts().digest());
        byte[] seed = (config.cluster() + "\n" + origin).getBytes(StandardCharsets.UTF_8);
        return manifest.identity()
                .filter(_ -> manifest.facts().cluster().equals(config.cluster()))
                .orElseGet(() -> ClusterId.ofRestore(0, seed).identity());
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
     * Returns what the id of the new cluster is made from, besides its first log index. It is the same on all members
     * that restore the same backup.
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
