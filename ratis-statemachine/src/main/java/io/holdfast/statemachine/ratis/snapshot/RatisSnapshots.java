package io.holdfast.statemachine.ratis.snapshot;

import io.holdfast.statemachine.ratis.folder.StartChecks;
import io.holdfast.statemachine.snapshot.Checkpoint;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells Ratis which checkpoint is the newest. Ratis sends its files to followers that need them, and deletes older log
 * entries. Thread safe.
 */
public final class RatisSnapshots implements StateMachineStorage {
    private static final Logger LOG = LoggerFactory.getLogger(RatisSnapshots.class);

    private static final long TIMEOUT_MILLIS = 10_000;

    private volatile @Nullable FileListSnapshotInfo latest;

    /**
     * Makes Ratis ask the state machine for a snapshot by {@code takeSnapshot}, which then calls {@link #set}. Ratis
     * deletes old log entries only after it has received a new snapshot in this way.
     *
     * <p>Must not be called on the thread that applies log entries, because Ratis handles the request on that thread.
     */
    public static void announce(RaftServer server, RaftGroupId groupId) {
        try {
            RaftClientReply reply = server.snapshotManagementAsync(SnapshotManagementRequest.newCreate(
                            ClientId.randomId(), server.getId(), groupId, CallId.getAndIncrement(), TIMEOUT_MILLIS))
                    .get(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
            if (!reply.isSuccess()) {
                LOG.info("Raft has not deleted old log entries yet: {}", StartChecks.reason(reply.getException()));
            }
        } catch (ExecutionException | TimeoutException e) {
            LOG.info("Raft has not deleted old log entries yet: {}", StartChecks.reason(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Sets the newest checkpoint. */
    public void set(Checkpoint checkpoint) {
        // Without a digest, Ratis calculates it while it sends a file. Otherwise each file would be read once more.
        List<FileInfo> files = checkpoint.files().stream()
                .map(file -> new FileInfo(file, null))
                .toList();
        latest = new FileListSnapshotInfo(files, checkpoint.term(), checkpoint.index());
    }

    /** {@return log index of the newest checkpoint; −1 if there is none} */
    public long index() {
        FileListSnapshotInfo known = latest;
        return known == null ? RaftLog.INVALID_LOG_INDEX : known.getIndex();
    }

    @Override
    public @Nullable SnapshotInfo getLatestSnapshot() {
        return latest;
    }

    @Override
    public void init(RaftStorage storage) {}

    @Override
    public void format() {}

    /**
     * Does nothing, because Ratis calls it on the thread that applies log entries. The {@link Snapshotter} deletes old
     * snapshots.
     */
    @Override
    public void cleanupOldSnapshots(SnapshotRetentionPolicy policy) {}
}
