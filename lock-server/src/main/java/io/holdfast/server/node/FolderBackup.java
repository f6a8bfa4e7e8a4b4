package io.holdfast.server.node;

import io.holdfast.server.backup.BackupManifest;
import io.holdfast.server.backup.BackupWriter;
import io.holdfast.server.backup.UnusableBackupException;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.folder.ConfigurationFile;
import io.holdfast.statemachine.ratis.folder.GroupFolder;
import io.holdfast.statemachine.ratis.folder.LogReplay;
import io.holdfast.statemachine.ratis.folder.SavedMembership;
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

/** Reads the state in the data folder of a stopped node. It needs neither a majority nor a node that can start. */
public final class FolderBackup {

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

    /** How much of the history of its cluster a data folder has. */
    public enum Extent {
        /** The folder has no state, or only that of a restore after which its node has not served. */
        NOTHING,
        /** Other members or a damaged part of the log can have later changes. */
        PART,
        /** The node was the only member, and its whole log is usable. */
        ALL
    }

    /**
     * Writes a backup with as much of the log as is usable.
     *
     * @param file an existing file, which is replaced
     * @throws StartException as for {@link #write}
     */
    public static Extent writeUsablePart(ServerConfig config, Path workParent, Path file)
            throws StartException, IOException {
        RaftNodeConfig raft = RaftConnector.raftConfig(config, PeerTls.none());
        if (!DataFolder.hasIdentity(config) || GroupFolder.of(raft).isEmpty()) {
            return Extent.NOTHING;
        }
        try (OutputStream out = Files.newOutputStream(file)) {
            long index =
                    write(config, OptionalLong.empty(), workParent, out).facts().index();
            if (clusterId(config)
                    .filter(it -> it.isRestored() && it.index() == index)
                    .isPresent()) {
                return Extent.NOTHING;
            }
            return RestoredState.knownMembers(config).size() == 1
                            && ConfigurationFile.members(raft).size() <= 1
                            && SavedMembership.read(config.data()).orElse(SavedMembership.MEMBER)
                                    == SavedMembership.MEMBER
                    ? Extent.ALL
                    : Extent.PART;
        } catch (UnusableBackupException | DamagedDataException e) {
            if (e.getCause() instanceof LogReplay.NoStateException) {
                return Extent.NOTHING;
            }
        }
        try (OutputStream out = Files.newOutputStream(file)) {
            var _ = write(config, OptionalLong.of(LogReplay.LAST_USABLE), workParent, out);
            return Extent.PART;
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

    /**
     * Reads the cluster id of the data folder. Returns empty if the file with the id is damaged, so that an operator
     * can still back up the state.
     */
    private static Optional<ClusterId> clusterId(ServerConfig config) throws IOException {
        try {
            return NodeIdentity.read(config.node(), config.data()).clusterId();
        } catch (DamagedDataException e) {
            return Optional.empty();
        }
    }
}
