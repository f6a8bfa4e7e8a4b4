package io.holdfast.server.node;

import io.holdfast.server.backup.BackupManifest;
import io.holdfast.server.backup.BackupWriter;
import io.holdfast.server.backup.UnusableBackupException;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.withdrawal.AccessMemory;
import io.holdfast.server.withdrawal.RestoredAccess;
import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.ratis.folder.ConfigurationFile;
import io.holdfast.statemachine.ratis.folder.GroupFolder;
import io.holdfast.statemachine.ratis.folder.LogReplay;
import io.holdfast.statemachine.ratis.identity.ClusterId;
import io.holdfast.statemachine.ratis.identity.NodeIdentity;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import io.holdfast.statemachine.snapshot.PinnedState;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the state in the data folder of a stopped node. It needs neither a majority nor a node that can start. */
public final class FolderBackup {
    private static final Logger LOG = LoggerFactory.getLogger(FolderBackup.class);

    private FolderBackup() {}

    /**
     * Writes a backup. The data folder stays as it is.
     *
     * @param config the configuration of the node
     * @param upTo the log index of the last entry in the backup; empty for the whole log
     * @param workParent an existing folder with room for a copy of the snapshot, which is deleted afterwards
     * @param out receives the backup; stays open
     * @return the manifest of the backup
     * @throws StartException if the folder is not that of this node, or the node runs
     * @throws UnusableBackupException if the folder does not contain a usable state at that index
     * @throws IOException if a file cannot be read or written
     */
    public static BackupManifest write(ServerConfig config, OptionalLong upTo, Path workParent, OutputStream out)
            throws StartException, IOException {
        DataFolder folder = DataFolder.openExisting(config);
        try {
            Path work = Files.createTempDirectory(workParent, "holdfast-backup-");
            try (PinnedState state = replay(config, upTo, work)) {
                BackupManifest manifest = NodeOperations.manifest(Node.version(), state, clusterId(config));
                BackupWriter.write(manifest, state.checkpoint().folder(), out);
                return manifest;
            } finally {
                Folders.delete(work);
            }
        } finally {
            folder.close();
        }
    }

    /**
     * Writes a backup with as much of the log as is usable.
     *
     * @return false if the folder has no state, or only that of a restore after which its cluster has not served
     * @throws StartException as for {@link #write}
     */
    public static boolean writeOwnChanges(ServerConfig config, Path workParent, OutputStream out)
            throws StartException, IOException {
        if (!DataFolder.hasIdentity(config)
                || GroupFolder.of(RaftConnector.raftConfig(config, PeerTls.none()))
                        .isEmpty()) {
            return false;
        }
        try {
            long index = write(config, OptionalLong.of(LogReplay.LAST_USABLE), workParent, out)
                    .facts()
                    .index();
            return clusterId(config)
                    .filter(it -> it.isRestored() && it.index() == index)
                    .isEmpty();
        } catch (UnusableBackupException e) {
            if (e.getCause() instanceof LogReplay.NoStateException) {
                return false;
            }
            throw e;
        }
    }

    /** Collects what the data of a stopped node says about access. Missing or damaged parts say nothing. */
    static void readAccess(ServerConfig config, RestoredAccess access) {
        try {
            access.readMemory(AccessMemory.read(config.data()));
        } catch (IOException e) {
            LOG.debug("The file with the remembered access is damaged", e);
        }
        try {
            access.readMembers(ConfigurationFile.members(RaftConnector.raftConfig(config, PeerTls.none())));
        } catch (IOException e) {
            LOG.debug("The list of members cannot be read", e);
        }
        try {
            DataFolder folder = DataFolder.openExisting(config);
            try {
                readLog(config, access);
            } finally {
                folder.close();
            }
        } catch (IOException | StartException e) {
            LOG.debug("The log cannot be read to its end", e);
        }
    }

    private static void readLog(ServerConfig config, RestoredAccess access) throws IOException {
        Path work = Files.createTempDirectory("holdfast-restore");
        try {
            access.readLog(LogReplay.lastState(RaftConnector.raftConfig(config, PeerTls.none()), work));
        } finally {
            Folders.delete(work);
        }
    }

    private static PinnedState replay(ServerConfig config, OptionalLong upTo, Path work) throws IOException {
        try {
            return LogReplay.run(RaftConnector.raftConfig(config, PeerTls.none()), upTo.orElse(LogReplay.END), work);
        } catch (LogReplay.IncompleteException | DamagedDataException e) {
            IOException unusable = new UnusableBackupException(config.data(), String.valueOf(e.getMessage()));
            unusable.initCause(e);
            throw unusable;
        }
    }

    /** A damaged file of the id must not keep an operator from saving the state. */
    private static Optional<ClusterId> clusterId(ServerConfig config) throws IOException {
        try {
            return NodeIdentity.read(config.node(), config.data()).clusterId();
        } catch (DamagedDataException e) {
            return Optional.empty();
        }
    }
}
