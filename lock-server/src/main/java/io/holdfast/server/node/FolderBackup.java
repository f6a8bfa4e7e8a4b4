package io.holdfast.server.node;

import io.holdfast.server.backup.BackupManifest;
import io.holdfast.server.backup.BackupWriter;
import io.holdfast.server.backup.UnusableBackupException;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.ratis.folder.LogReplay;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import io.holdfast.statemachine.snapshot.PinnedState;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;

/** Makes a backup from the data folder of a stopped node. It needs neither a majority nor a node that can start. */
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
                BackupManifest manifest = NodeOperations.manifest(Node.version(), state);
                BackupWriter.write(manifest, state.checkpoint().folder(), out);
                return manifest;
            } finally {
                Folders.delete(work);
            }
        } finally {
            folder.close();
        }
    }

    private static PinnedState replay(ServerConfig config, OptionalLong upTo, Path work) throws IOException {
        try {
            return LogReplay.run(RaftConnector.raftConfig(config, PeerTls.none()), upTo.orElse(LogReplay.END), work);
        } catch (LogReplay.IncompleteException | DamagedDataException e) {
            throw new UnusableBackupException(config.data(), String.valueOf(e.getMessage()));
        }
    }
}
