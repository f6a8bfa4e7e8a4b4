package io.holdfast.server.api;

import io.holdfast.server.backup.BackupManifest;
import io.holdfast.server.error.OperationRefusedException;
import io.holdfast.server.health.Health;
import io.holdfast.server.leadership.PriorityStatus;
import io.holdfast.server.membership.RaftMembers;
import io.holdfast.server.proposer.NoAnswerException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Operations on the node and the cluster. Thread safe. Only {@link #openBackup} blocks.
 *
 * <p>A failed operation ends with an {@link OperationRefusedException}, which had no effect, or with a
 * {@link NoAnswerException}, which says whether it may have had one.
 */
public interface Operations extends RaftMembers {
    /** {@return the health of this node} */
    Health health();

    /** {@return the priority of this node as the leader, at its present health; empty if it has no Raft} */
    default Optional<PriorityStatus> priority(Health present) {
        return Optional.empty();
    }

    /** {@return the HTTP port of a member; 0 if it has none, or if that is not known} */
    default int httpPortOf(String nodeId) {
        return 0;
    }

    /** {@return the log entries that this node has committed as the leader; none if it has no log} */
    default Commits commits() {
        return new Commits(0, 0);
    }

    /**
     * The result of {@link #commits}.
     *
     * @param count number of entries
     * @param nanos sum of the times to commit and apply them
     */
    record Commits(long count, long nanos) {}

    /**
     * Transfers leadership. This node must be the leader.
     *
     * @param nodeId the new leader; empty for the most up-to-date member
     * @return the id of the new leader
     */
    CompletionStage<String> transferLeadership(Optional<String> nodeId);

    /**
     * Takes a snapshot on this node.
     *
     * @return the snapshot
     */
    CompletionStage<SnapshotTaken> takeSnapshot();

    /**
     * Takes a snapshot on this node and keeps it until it is closed. Can take seconds.
     *
     * @return the snapshot and its description
     * @throws IOException if the disk fails; the message names the file
     */
    PinnedSnapshot openBackup() throws IOException;

    /** Records that a client has been sent a complete backup. */
    default void backupSent() {}

    /**
     * The result of {@link #takeSnapshot}.
     *
     * @param term term of the last log entry in the snapshot
     * @param index index of the last log entry in the snapshot
     * @param isNew false if there already was a snapshot at this index
     * @param bytes size of its files
     */
    record SnapshotTaken(long term, long index, boolean isNew, long bytes) {}

    /** A snapshot whose files are not deleted before it is closed. */
    interface PinnedSnapshot extends AutoCloseable {
        /** {@return the description that a backup contains} */
        BackupManifest manifest();

        /** {@return the folder with the files that the manifest names} */
        Path folder();

        @Override
        void close();
    }
}
