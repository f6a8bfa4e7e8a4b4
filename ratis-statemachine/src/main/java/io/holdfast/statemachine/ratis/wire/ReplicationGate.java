package io.holdfast.statemachine.ratis.wire;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.server.protocol.RaftServerProtocol;
import org.jspecify.annotations.Nullable;

/**
 * Passes a leader's entries and snapshots to Ratis, one request at a time. Thread safe.
 *
 * <p>It keeps the log of a follower correct even if a leader sends requests that Ratis handles wrongly, such as a leader of an older version, or a new leader while the disk stalls:
 *
 * <ul>
 *   <li>Ratis fails if two threads append entries at the same time.
 *   <li>Ratis 3.3.0 confirms entries at once if it has them in memory ({@code SegmentedRaftLog.appendImpl}), even if they are still being written, or could not be written. They can be from an earlier request, or from the time when this node was the leader. Therefore this class checks that they are on the disk.
 *   <li>If Ratis receives a piece of a snapshot that is not the next one, it refuses it, but also assumes from then on that a snapshot is being received, and never becomes a candidate again ({@code SnapshotInstallationHandler}, {@code FollowerState.outstandingOp}). Therefore this class answers repeated pieces itself and refuses pieces out of order.
 * </ul>
 */
final class ReplicationGate {
    /** This is shorter than the timeout of a leader, so that threads do not accumulate while a disk stalls. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(2);

    private final RaftServerProtocol ratis;
    private final FolderSync folders;
    private final StoredLog log;

    // Held while Ratis works on a request. It also guards the fields below.
    private final ReentrantLock busy = new ReentrantLock(true);
    private String transfer = "";
    private int lastPiece = -1;
    private @Nullable InstallSnapshotReplyProto lastReply;

    // The log index of the last installed snapshot, and the last entry that was on the disk at that time.
    private long installedIndex = -1;
    private long storedAtInstallation = -1;

    ReplicationGate(RaftServerProtocol ratis, FolderSync folders, StoredLog log) {
        this.ratis = ratis;
        this.folders = folders;
        this.log = log;
    }

    /**
     * Appends entries to the log of this node, or receives a heartbeat.
     *
     * @return the reply. The entries are on the disk then
     * @throws BusyException if earlier entries are still being written
     * @throws IOException if Ratis refuses, or the disk fails
     */
    AppendEntriesReplyProto append(AppendEntriesRequestProto request) throws IOException {
        if (request.getEntriesCount() == 0) {
            return ratis.appendEntries(request); // must not wait: without heartbeats there is an election
        }
        enter();
        try {
            AppendEntriesReplyProto reply = ratis.appendEntries(request);
            if (reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS
                    && storedIndex() < reply.getMatchIndex()) {
                throw new BusyException();
            }
            folders.forceLog();
            return reply;
        } finally {
            busy.unlock();
        }
    }

    /** When Ratis installs a snapshot, it keeps later entries, but forgets that they are on the disk. It does not write them again. */
    private long storedIndex() throws IOException {
        long index = log.lastIndex();
        return index == installedIndex ? Math.max(index, storedAtInstallation) : index;
    }

    /**
     * Stores a piece of a snapshot.
     *
     * @return the reply; for a repeated piece the same as before
     * @throws BusyException if earlier entries or pieces are still being written
     * @throws IOException if it is not the next piece, Ratis refuses, or the disk fails
     */
    InstallSnapshotReplyProto install(InstallSnapshotRequestProto request) throws IOException {
        enter();
        try {
            SnapshotChunkProto piece = request.getSnapshotChunk();
            boolean isSameTransfer = transfer.equals(piece.getRequestId());
            if (isSameTransfer && piece.getRequestIndex() == lastPiece && lastReply != null) {
                return lastReply;
            }
            if (piece.getRequestIndex() != 0 && !(isSameTransfer && piece.getRequestIndex() == lastPiece + 1)) {
                throw new IOException("piece " + piece.getRequestIndex()
                        + " of the snapshot is not the next one that this node expects");
            }
            forgetTransfer(); // until Ratis has stored it
            long stored = storedIndex();
            InstallSnapshotReplyProto reply = ratis.installSnapshot(request);
            if (piece.getDone()) {
                if (reply.getResult() == InstallSnapshotResult.SUCCESS) {
                    installedIndex = piece.getTermIndex().getIndex();
                    storedAtInstallation = stored;
                }
                folders.forceSnapshot();
            }
            transfer = piece.getRequestId();
            lastPiece = piece.getRequestIndex();
            lastReply = reply;
            return reply;
        } finally {
            busy.unlock();
        }
    }

    private void forgetTransfer() {
        transfer = "";
        lastPiece = -1;
        lastReply = null;
    }

    private void enter() throws IOException {
        try {
            if (!busy.tryLock(MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS)) {
                throw new BusyException();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("the request was interrupted", e);
        }
    }

    /** This node has not finished an earlier request: the same request may be sent again. */
    static final class BusyException extends IOException {
        private static final long serialVersionUID = 1L;

        private BusyException() {
            super(RefusedException.BUSY);
        }
    }
}
