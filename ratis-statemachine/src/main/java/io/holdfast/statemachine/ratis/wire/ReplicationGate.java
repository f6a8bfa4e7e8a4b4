package io.holdfast.statemachine.ratis.wire;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.server.protocol.RaftServerProtocol;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.IOUtils;
import org.apache.ratis.util.JavaUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes a leader's entries and snapshots to Ratis, one request at a time. Thread safe.
 *
 * <p>It keeps the log of a follower correct even if a leader sends requests that Ratis handles wrongly, such as a new
 * leader while the disk stalls:
 *
 * <ul>
 *   <li>Ratis fails if two threads append entries at the same time.
 *   <li>Ratis 3.3.1 confirms entries at once if it has them in memory ({@code SegmentedRaftLog.appendImpl}), even if
 *       they are still being written, or could not be written. They can be from an earlier request, or from the time
 *       when this node was the leader. Therefore this class checks that they are on the disk.
 *   <li>If Ratis receives a piece of a snapshot that is not the next one, it refuses it, but also assumes from then on
 *       that a snapshot is being received, and never becomes a candidate again ({@code SnapshotInstallationHandler},
 *       {@code FollowerState.outstandingOp}). Therefore this class answers repeated pieces itself and refuses pieces
 *       out of order.
 *   <li>Ratis stores entries after it has released the lock under which it checked their term. In between, this node
 *       can vote for a candidate that lacks them. Therefore this class confirms them only if the term is still the
 *       same.
 *   <li>Ratis forgets all lists of members from the first entry of a request on, even if the request is a late copy and
 *       the log keeps them. Therefore this class does not pass such entries on.
 *   <li>If a request replaces entries of a former leader, Ratis also forgets the lists of members in the request
 *       itself. Therefore this class restores them before an election can use the old members.
 *   <li>Ratis keeps a log that reaches beyond a new snapshot, even if it contradicts the snapshot. As the leader, this
 *       node would send those entries to others. Therefore this class first truncates the log, and Ratis then deletes
 *       the rest.
 *   <li>If the log agrees with a new snapshot and reaches beyond it, Ratis keeps the later entries, but forgets that it
 *       has written them, and closes the node at the next entry. Such a log needs no snapshot. Therefore this class
 *       commits it up to the end of the snapshot, and Ratis then answers that it has the snapshot already.
 *   <li>Until a truncation has ended, Ratis counts the removed entries as stored. It would commit new entries with
 *       their indexes, which it has only in memory. Therefore heartbeats commit nothing meanwhile, and a candidate asks
 *       for votes only after this class has finished all earlier requests.
 *   <li>If a request names no previous entry, Ratis assumes that entry 0 precedes it, and can commit an entry of a
 *       former leader ({@code ServerImplUtils.effectiveCommitIndex}). Therefore this class lowers the commit index of
 *       such a request to its last entry.
 *   <li>Ratis takes the members from every piece of a snapshot, even if it refuses the piece because of its term.
 *       Therefore this class checks the term itself, and removes the members from each piece. It makes Ratis use them
 *       only after the last piece, because an unfinished transfer must not replace the members of the present log, and
 *       only if they are not older than those of this node.
 *   <li>Ratis would also write the members of a piece to its file, which the applying thread can write at the same
 *       time. One of the two writes then fails, and a failure on the applying thread closes the node. Therefore this
 *       class saves them in another file, and only the applying thread copies them from there, when it loads the
 *       snapshot.
 * </ul>
 */
final class ReplicationGate {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicationGate.class);

    /** This is shorter than the timeout of a leader, so that threads do not accumulate while a disk stalls. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(2);

    /** This is short, because a request of a new leader can hold the lock while it waits for the election to end. */
    private static final Duration MAX_WAIT_OF_CANDIDATE = Duration.ofMillis(500);

    private final RaftServerProtocol ratis;
    private final LocalLog local;
    private final FolderSync folders;
    private final StoredLog log;

    // Held while Ratis works on a request. It also guards the fields below.
    private final ReentrantLock busy = new ReentrantLock(true);
    private String transfer = "";
    private int lastPiece = -1;
    private @Nullable InstallSnapshotReplyProto lastReply;
    // Whether pieces of an incomplete snapshot can be on the disk, also from an earlier process.
    private boolean hasPieces = true;

    // The last truncation for a snapshot. Heartbeats read this field and the next without the lock.
    private volatile CompletableFuture<?> truncation = CompletableFuture.completedFuture(0);

    // Whether Ratis works on entries that can cause a truncation.
    private volatile boolean mayReplaceEntries;

    private boolean isSnapshotForced = true;

    ReplicationGate(RaftServerProtocol ratis, LocalLog local, FolderSync folders, StoredLog log) {
        this.local = local;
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
            // It must not wait: without heartbeats there is an election.
            return ratis.appendEntries(
                    canCommit(request)
                            ? request
                            : request.toBuilder()
                                    .setLeaderCommit(RaftLog.INVALID_LOG_INDEX)
                                    .build());
        }
        enter(MAX_WAIT);
        try {
            // If this node is still the leader, it can add entries that the request contradicts.
            mayReplaceEntries = !local.isFollower() || contradictsLog(request);
            AppendEntriesReplyProto reply = store(withSafeCommitIndex(request));
            boolean isStored = reply.getResult() == AppendResult.SUCCESS;
            if (isStored && log.lastIndex() < reply.getMatchIndex()) {
                throw new BusyException();
            }
            if (isStored) {
                abandonTransfer(); // the leader sends no entries during a transfer
            }
            folders.forceLog();
            long term = local.withFixedTerm(local::term);
            return isStored && term > request.getLeaderTerm() ? notLeader(reply, term) : reply;
        } finally {
            mayReplaceEntries = false;
            busy.unlock();
        }
    }

    /**
     * Returns whether a heartbeat may commit entries. It commits at most up to its previous entry. That entry is
     * checked first: if the log has it, and no truncation is running after that check, the files no longer have another
     * entry in its place.
     */
    private boolean canCommit(AppendEntriesRequestProto heartbeat) throws IOException {
        return heartbeat.hasPreviousLog()
                && local.termAt(heartbeat.getPreviousLog().getIndex())
                        == heartbeat.getPreviousLog().getTerm()
                && !mayReplaceEntries
                && truncation.isDone();
    }

    private boolean contradictsLog(AppendEntriesRequestProto request) throws IOException {
        for (LogEntryProto entry : request.getEntriesList()) {
            long term = local.termAt(entry.getIndex());
            if (term >= 0 && term != entry.getTerm()) {
                return true;
            }
        }
        return false;
    }

    /** Without a previous entry, only the entries of the request itself are known to be those of the leader. */
    private static AppendEntriesRequestProto withSafeCommitIndex(AppendEntriesRequestProto request) {
        if (request.hasPreviousLog()) {
            return request;
        }
        long last = request.getEntries(request.getEntriesCount() - 1).getIndex();
        return request.toBuilder()
                .setLeaderCommit(Math.min(request.getLeaderCommit(), last))
                .build();
    }

    private AppendEntriesReplyProto store(AppendEntriesRequestProto request) throws IOException {
        LogEntryProto last = request.getEntries(request.getEntriesCount() - 1);
        if (local.membersIndex() <= last.getIndex() || local.termAt(last.getIndex()) != last.getTerm()) {
            return request.getEntriesList().stream().noneMatch(LogEntryProto::hasConfigurationEntry)
                    ? ratis.appendEntries(request)
                    : storeWithMembers(request);
        }
        // The log has all these entries, and later members. A heartbeat has the same effect but keeps the members.
        AppendEntriesReplyProto reply = ratis.appendEntries(request.toBuilder()
                .clearEntries()
                .setPreviousLog(TermIndex.valueOf(last).toProto())
                .build());
        return reply.getResult() == AppendResult.SUCCESS
                ? reply.toBuilder()
                        .setIsHearbeat(false)
                        .setMatchIndex(last.getIndex())
                        .setNextIndex(last.getIndex() + 1)
                        .build()
                : reply;
    }

    private AppendEntriesReplyProto storeWithMembers(AppendEntriesRequestProto request) throws IOException {
        if (!local.isFollower()) {
            // A heartbeat ends a leadership or an election, which waits for threads that need the lock below.
            ratis.appendEntries(request.toBuilder()
                    .setLeaderCommit(RaftLog.INVALID_LOG_INDEX)
                    .clearEntries()
                    .build());
        }
        CompletableFuture<AppendEntriesReplyProto> reply = local.withFixedTerm(() -> {
            if (!local.isFollower() && request.getLeaderTerm() >= local.term()) {
                throw new BusyException();
            }
            CompletableFuture<AppendEntriesReplyProto> stored = local.beginAppend(request);
            for (LogEntryProto entry : request.getEntriesList()) {
                if (entry.hasConfigurationEntry()
                        && entry.getIndex() > local.membersIndex()
                        && local.termAt(entry.getIndex()) == entry.getTerm()) {
                    local.useMembers(entry);
                }
            }
            return stored;
        });
        try {
            return reply.join();
        } catch (CompletionException e) {
            throw IOUtils.asIOException(JavaUtils.unwrapCompletionException(e));
        }
    }

    private static AppendEntriesReplyProto notLeader(AppendEntriesReplyProto reply, long term) {
        return reply.toBuilder()
                .setServerReply(reply.getServerReply().toBuilder().setSuccess(false))
                .setResult(AppendResult.NOT_LEADER)
                .setTerm(term)
                .setMatchIndex(RaftLog.INVALID_LOG_INDEX)
                .build();
    }

    /**
     * Stores a piece of a snapshot.
     *
     * @return the reply; for a repeated piece the same as before
     * @throws BusyException if earlier entries or pieces are still being written
     * @throws IOException if it is not the next piece, Ratis refuses, or the disk fails
     */
    InstallSnapshotReplyProto install(InstallSnapshotRequestProto request) throws IOException {
        enter(MAX_WAIT);
        try {
            if (isUncommittedInLog(request)) {
                var _ = append(commitOfSnapshot(request));
            }
            InstallSnapshotReplyProto reply = local.withFixedTerm(() -> installInThisTerm(request));
            if (request.getSnapshotChunk().getDone() && !isSnapshotForced) {
                folders.forceSnapshot();
                isSnapshotForced = true;
            }
            if (reply.getResult() == InstallSnapshotResult.ALREADY_INSTALLED) {
                folders.forceLog(); // this reply confirms log entries, so they must be on the disk
            }
            return reply;
        } finally {
            busy.unlock();
        }
    }

    /** {@return whether the log has the last entry of the snapshot, and Ratis does not know that it is committed} */
    private boolean isUncommittedInLog(InstallSnapshotRequestProto request) throws IOException {
        TermIndexProto last = request.getSnapshotChunk().getTermIndex();
        return local.termAt(last.getIndex()) == last.getTerm() && local.commitIndex() < last.getIndex();
    }

    /**
     * {@return a heartbeat that commits the last entry of the snapshot} The heartbeat has the flag
     * {@code initializing}, so that Ratis does not treat a joining node as fully started.
     */
    private static AppendEntriesRequestProto commitOfSnapshot(InstallSnapshotRequestProto request) {
        TermIndexProto last = request.getSnapshotChunk().getTermIndex();
        return AppendEntriesRequestProto.newBuilder()
                .setServerRequest(request.getServerRequest())
                .setLeaderTerm(request.getLeaderTerm())
                .setPreviousLog(last)
                .setLeaderCommit(last.getIndex())
                .setInitializing(true)
                .build();
    }

    private InstallSnapshotReplyProto installInThisTerm(InstallSnapshotRequestProto request) throws IOException {
        long term = local.term();
        if (request.getLeaderTerm() < term) {
            return refuseOldTerm(request, term);
        }
        if (!local.isFollower()) {
            // To end a leadership or an election, Ratis would wait for threads that need the lock. A heartbeat of the
            // sender will do it.
            throw new BusyException();
        }
        SnapshotChunkProto piece = request.getSnapshotChunk();
        boolean isSameTransfer = transfer.equals(piece.getRequestId());
        if (isSameTransfer && piece.getRequestIndex() == lastPiece && lastReply != null) {
            return lastReply;
        }
        if (piece.getRequestIndex() != 0 && !(isSameTransfer && piece.getRequestIndex() == lastPiece + 1)) {
            throw new IOException(
                    "piece " + piece.getRequestIndex() + " of the snapshot is not the next one that this node expects");
        }
        if (isUncommittedInLog(request)) {
            // The heartbeat has not committed the entry, for example because a write or a truncation is running.
            throw new BusyException();
        }
        truncateIfContradicted(TermIndex.valueOf(piece.getTermIndex()));
        if (piece.getRequestIndex() == 0) {
            abandonTransfer();
        }
        forgetTransfer(); // until Ratis has stored it
        hasPieces = true;
        var _ = log.lastIndex(); // throws after a failed write or truncation
        LogEntryProto members = usableMembers(request);
        if (members != null) {
            folders.saveMembers(piece.getTermIndex().getIndex(), members);
        }
        InstallSnapshotReplyProto reply = ratis.installSnapshot(
                request.toBuilder().clearLastRaftConfigurationLogEntryProto().build());
        if (piece.getDone() && reply.getResult() == InstallSnapshotResult.SUCCESS) {
            if (members != null) {
                local.useMembersOfSnapshot(members);
            }
            isSnapshotForced = false;
            hasPieces = false;
        } else if (reply.getResult() == InstallSnapshotResult.ALREADY_INSTALLED) {
            abandonTransfer();
        }
        transfer = piece.getRequestId();
        lastPiece = piece.getRequestIndex();
        lastReply = reply;
        return reply;
    }

    private void truncateIfContradicted(TermIndex snapshot) throws IOException {
        long term = local.termAt(snapshot.getIndex());
        if (term >= 0 && term != snapshot.getTerm() && snapshot.getIndex() > local.commitIndex()) {
            truncation = local.truncate(snapshot.getIndex());
        }
        try {
            // The installation would drop the truncation from the queue of Ratis.
            truncation.get(MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            throw new BusyException();
        } catch (ExecutionException e) {
            throw IOUtils.toIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("the request was interrupted", e);
        }
    }

    /**
     * {@return the members that replace those of this node if the piece completes the snapshot; null if they stay} A
     * piece contains the leader's newest members at the time of sending, not those at the index of the snapshot. If
     * this node has later members from the same leader, its log contains the end of the snapshot, and is committed up
     * to there by now.
     */
    private @Nullable LogEntryProto usableMembers(InstallSnapshotRequestProto request) throws IOException {
        if (!request.hasLastRaftConfigurationLogEntryProto()) {
            return null;
        }
        LogEntryProto members = request.getLastRaftConfigurationLogEntryProto();
        long snapshotIndex = request.getSnapshotChunk().getTermIndex().getIndex();
        if (!request.getSnapshotChunk().getDone() || local.commitIndex() >= snapshotIndex) {
            return null;
        }
        if (members.getIndex() > snapshotIndex) {
            // With their own index, Ratis would drop them when the entries after the snapshot arrive, and return to
            // the members from before the snapshot. No leader has other members at that index, because a snapshot
            // always ends with an entry of commands.
            return members.toBuilder().setIndex(snapshotIndex).build();
        }
        return members;
    }

    private InstallSnapshotReplyProto refuseOldTerm(InstallSnapshotRequestProto request, long term) {
        RaftRpcRequestProto head = request.getServerRequest();
        LOG.info(
                "Refused a piece of a snapshot that {} sent in term {}, because the term is {} now",
                head.getRequestorId().toStringUtf8(),
                request.getLeaderTerm(),
                term);
        return InstallSnapshotReplyProto.newBuilder()
                .setServerReply(RaftRpcReplyProto.newBuilder()
                        .setRequestorId(head.getRequestorId())
                        .setReplyId(head.getReplyId())
                        .setRaftGroupId(head.getRaftGroupId()))
                .setTerm(term)
                .setRequestIndex(request.getSnapshotChunk().getRequestIndex())
                .setResult(InstallSnapshotResult.NOT_LEADER)
                .build();
    }

    /**
     * Waits until no request changes the log. Must be called before each request for a vote. After the pre-vote, the
     * candidate has raised its term, so a later request is either refused or ends the election.
     *
     * @throws BusyException if the log is still being changed
     * @throws IOException if the log cannot be written
     */
    void awaitSettledLog() throws IOException {
        enter(MAX_WAIT_OF_CANDIDATE);
        try {
            if (!truncation.isDone()) {
                throw new BusyException();
            }
            var unused = log.lastIndex(); // throws after a failed write
        } finally {
            busy.unlock();
        }
    }

    private void abandonTransfer() throws IOException {
        if (hasPieces) {
            forgetTransfer();
            folders.deletePieces();
            hasPieces = false;
        }
    }

    private void forgetTransfer() {
        transfer = "";
        lastPiece = -1;
        lastReply = null;
    }

    private void enter(Duration timeout) throws IOException {
        try {
            if (!busy.tryLock(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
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
