package io.holdfast.statemachine.ratis.wire;

import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * Syncs the names of Raft's files to the disk.
 *
 * <p>Ratis syncs the content of a file before it renames the file, but it does not sync the folder. After a power
 * failure the file could have its old name or content.
 */
public interface FolderSync {
    /**
     * Syncs the names of the log files and of the file with term and vote, if they may have changed since the last
     * call.
     *
     * @throws IOException if the disk does not confirm
     */
    void forceLog() throws IOException;

    /** Saves the members of a snapshot before Ratis installs it, so that a crash cannot separate the two. */
    void saveMembers(long snapshotIndex, LogEntryProto members) throws IOException;

    /**
     * Syncs a snapshot that Ratis has just received, with all its files.
     *
     * @throws IOException if the disk does not confirm
     */
    void forceSnapshot() throws IOException;

    /** Deletes the pieces of snapshots that this node has not received completely. Ratis keeps them. */
    void deletePieces() throws IOException;
}
