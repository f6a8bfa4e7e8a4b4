package io.holdfast.statemachine.ratis.wire;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppenderBase;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the leader's log entries and snapshots to one follower. One request is in flight at a time; entries that arrive
 * meanwhile share the next one, so requests grow with the load. {@link AppendSequence} decides what is repeated and
 * what a reply means.
 *
 * <p>A follower's disk can be slow, and a snapshot takes time. While the sender waits for such a reply, heartbeats go
 * over another connection. Otherwise the follower would become a candidate, and the leader would give up its role.
 *
 * <p>The leader reports committed entries together with the next entries, or a few milliseconds later if there are
 * none. If the follower has said that one of its clients waits, it reports them at once.
 */
final class PeerAppender extends LogAppenderBase {
    private static final Logger LOG = LoggerFactory.getLogger(PeerAppender.class);

    /** A commit is reported with the next entries. If there are none after this time, it gets its own request. */
    private static final long COMMIT_DELAY_NANOS = Duration.ofMillis(5).toNanos();

    /** After this time without any reply, all connections to the follower are replaced. */
    private static final Duration SILENCE = Duration.ofSeconds(10);

    /** After a failure, and when Ratis has nothing to send although there are entries. */
    private static final Duration PAUSE = Duration.ofMillis(10);

    /** After several failures in a row: the follower is probably down. */
    private static final Duration LONG_PAUSE = Duration.ofMillis(100);

    private static final int MAX_SHORT_PAUSES = 5;

    /** How often a piece of a snapshot is sent again before the whole transfer is given up. */
    private static final int MAX_PIECE_RETRIES = 20;

    // Numbers the requests, so that Ratis can tell which replies confirm its leadership after a certain time.
    private final AtomicLong nextCall = new AtomicLong();

    private final AppendSequence<AppendEntriesRequestProto> sequence = new AppendSequence<>(new Progress());

    private final long heartbeatIntervalNanos;

    private volatile @Nullable Thread sender;
    private volatile boolean isAwaitingReply;
    private volatile long lastReplyNanos = System.nanoTime();
    private long lastAppendNanos = System.nanoTime();

    private final HeartbeatRounds rounds;
    private long lastSentRound;

    /** The commit index in the last request. */
    private volatile long reportedCommit;

    /** The last entry whose commit a client of the follower waits for. */
    private volatile long awaitedCommit;

    PeerAppender(RaftServer.Division server, LeaderState leaderState, FollowerInfo follower, HeartbeatRounds rounds) {
        super(server, leaderState, follower);
        this.rounds = rounds;
        this.heartbeatIntervalNanos = PeerRpc.heartbeatInterval(
                        Duration.ofMillis(server.properties().minRpcTimeoutMs()))
                .toNanos();
    }

    /** Updates what Ratis knows about the follower, in the same way as the appenders of Ratis. */
    private final class Progress implements AppendSequence.Follower {
        @Override
        public void confirm(long index) {
            // A follower that lost its disk can have confirmed more before. Then only the next index grows.
            getFollower().updateNextIndex(index + 1);
            if (getFollower().updateMatchIndex(index)) {
                getLeaderState().onFollowerSuccessAppendEntries(getFollower());
            }
        }

        @Override
        public void resumeAt(long firstIndex, long wantedIndex) {
            getFollower().setNextIndex(getNextIndexForInconsistency(firstIndex, wantedIndex));
        }

        @Override
        public void installed(long index) {
            getFollower().setSnapshotIndex(index);
            getFollower().setAttemptedToInstallSnapshot();
        }
    }

    @Override
    public long getCallId() {
        return nextCall.get();
    }

    @Override
    public Comparator<Long> getCallIdComparator() {
        return Long::compare;
    }

    /** Wakes the sender if there is something to send. Ratis calls this for many other reasons, too. */
    @Override
    public void notifyLogAppender() {
        Thread waiting = sender;
        if (waiting != null && (shouldSendAppendEntries() || isAwaitedCommitDue())) {
            LockSupport.unpark(waiting);
        }
    }

    private boolean isAwaitedCommitDue() {
        return reportedCommit < Math.min(awaitedCommit, getRaftLog().getLastCommittedIndex());
    }

    @Override
    public void run() throws InterruptedException, IOException {
        sender = Thread.currentThread();
        Thread heartbeats = Thread.ofVirtual().name("holdfast-heartbeats").start(this::sendHeartbeats);
        Runnable wake = () -> LockSupport.unpark(sender);
        rounds.addSender(wake);
        try {
            int failures = 0;
            while (isRunning()) {
                try {
                    step();
                    failures = 0;
                } catch (RaftLogIOException e) {
                    throw e; // this node's log failed, not the follower
                } catch (IOException e) {
                    LOG.debug("{} did not answer", getFollowerId(), e);
                    failures++;
                    Thread.sleep(failures <= MAX_SHORT_PAUSES ? PAUSE : LONG_PAUSE);
                }
                getLeaderState().checkHealth(getFollower());
            }
        } finally {
            rounds.removeSender(wake);
            heartbeats.interrupt();
        }
    }

    private void step() throws IOException, InterruptedException {
        AppendEntriesRequestProto unanswered = sequence.unanswered();
        if (unanswered != null) {
            send(unanswered);
            return;
        }
        boolean hasUnreportedCommit =
                getFollower().getCommitIndex() < getFollower().getMatchIndex();
        boolean isReportDue =
                hasUnreportedCommit && isCommitBehind() && System.nanoTime() - lastAppendNanos >= COMMIT_DELAY_NANOS;
        long heartbeatNanos = heartbeatIntervalNanos - (System.nanoTime() - lastAppendNanos);
        boolean isAwaited = isAwaitedCommitDue() || lastSentRound < rounds.latest();
        if (!shouldSendAppendEntries() && !isReportDue && !isAwaited && heartbeatNanos > 0) {
            LockSupport.parkNanos(
                    this, hasUnreportedCommit ? Math.min(heartbeatNanos, COMMIT_DELAY_NANOS) : heartbeatNanos);
            return;
        }
        SnapshotInfo snapshot = shouldInstallSnapshot();
        if (snapshot == null) {
            sendNext();
        } else {
            install(snapshot);
        }
    }

    private boolean isCommitBehind() {
        return getFollower().getCommitIndex() < getRaftLog().getLastCommittedIndex();
    }

    private void sendNext() throws IOException, InterruptedException {
        // Before the request is created, because a heartbeat that Ratis requests from now on must be newer than this
        // request.
        resetHeartbeatTrigger();
        AppendEntriesRequestProto request = newAppendEntriesRequest(nextCall.getAndIncrement(), !hasAppendEntries());
        if (request == null) {
            Thread.sleep(PAUSE);
            return;
        }
        int count = request.getEntriesCount();
        if (count > 0) {
            sequence.begin(
                    request,
                    request.getEntries(0).getIndex(),
                    request.getEntries(count - 1).getIndex());
            RaftTrace.sending(request);
        }
        send(request);
    }

    private void send(AppendEntriesRequestProto request) throws IOException, InterruptedException {
        isAwaitingReply = true;
        lastSentRound = rounds.latest();
        reportedCommit = request.getLeaderCommit();
        AppendEntriesReplyProto reply;
        try {
            reply = exchange(request);
        } catch (RefusedException e) {
            if (sequence.unanswered() != null && !e.isBusy()) {
                sequence.rejected();
            }
            throw e;
        } finally {
            isAwaitingReply = false;
            lastAppendNanos = System.nanoTime();
        }
        if (request.getEntriesCount() == 0) {
            handleHeartbeatReply(reply);
        } else {
            handleReply(reply);
        }
        getLeaderState().onAppendEntriesReply(this, reply);
    }

    private AppendEntriesReplyProto exchange(AppendEntriesRequestProto request) throws IOException {
        Timestamp sent = Timestamp.currentTime();
        getFollower().updateLastRpcSendTime(request.getEntriesCount() == 0);
        long round = rounds.latest();
        AppendEntriesReplyProto reply = getServerRpc().appendEntries(request);
        if (reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS) {
            rounds.accepted(getFollowerId(), request.getLeaderTerm(), round);
        }
        lastReplyNanos = System.nanoTime();
        getFollower().updateLastRpcResponseTime();
        getFollower().updateLastRespondedAppendEntriesSendTime(sent);
        return reply;
    }

    private void handleReply(AppendEntriesReplyProto reply) throws InterruptedException {
        switch (reply.getResult()) {
            case SUCCESS -> {
                getLeaderState().onFollowerCommitIndex(getFollower(), reply.getFollowerCommit());
                if (PeerHeader.awaitsCommits(reply)) {
                    awaitedCommit = reply.getMatchIndex();
                }
                sequence.accepted();
            }
            case NOT_LEADER -> {
                sequence.rejected();
                handleTerm(reply.getTerm());
            }
            case INCONSISTENCY -> {
                long before = getFollower().getNextIndex();
                sequence.inconsistent(reply.getNextIndex());
                pauseWithoutProgress(before);
            }
            default -> throw new IllegalStateException("unexpected reply " + reply.getResult());
        }
    }

    private void handleHeartbeatReply(AppendEntriesReplyProto reply) throws InterruptedException {
        switch (reply.getResult()) {
            case SUCCESS -> getLeaderState().onFollowerCommitIndex(getFollower(), reply.getFollowerCommit());
            case NOT_LEADER -> handleTerm(reply.getTerm());
            case INCONSISTENCY -> {
                long before = getFollower().getNextIndex();
                getFollower()
                        .setNextIndex(getNextIndexForInconsistency(RaftLog.INVALID_LOG_INDEX, reply.getNextIndex()));
                pauseWithoutProgress(before);
            }
            default -> throw new IllegalStateException("unexpected reply " + reply.getResult());
        }
    }

    private void handleTerm(long term) throws InterruptedException {
        if (!onFollowerTerm(term)) {
            Thread.sleep(PAUSE);
        }
    }

    /** Without progress, the follower is busy with a snapshot. */
    private void pauseWithoutProgress(long nextIndex) throws InterruptedException {
        if (getFollower().getNextIndex() == nextIndex) {
            Thread.sleep(PAUSE);
        }
    }

    private void install(SnapshotInfo snapshot) throws IOException, InterruptedException {
        long snapshotIndex = snapshot.getTermIndex().getIndex();
        isAwaitingReply = true;
        try {
            for (InstallSnapshotRequestProto request :
                    newInstallSnapshotRequests(UUID.randomUUID().toString(), snapshot)) {
                if (!isRunning()) {
                    return; // Ratis puts the present term into each piece, also if this node no longer leads in it
                }
                InstallSnapshotReplyProto reply = sendPiece(request);
                AppendSequence.PieceReply meaning;
                switch (reply.getResult()) {
                    case SUCCESS -> meaning = AppendSequence.PieceReply.STORED;
                    case ALREADY_INSTALLED -> meaning = AppendSequence.PieceReply.NOT_NEEDED;
                    case NOT_LEADER -> {
                        handleTerm(reply.getTerm());
                        return;
                    }
                    default -> throw new IOException("unexpected reply " + reply.getResult() + " to a snapshot");
                }
                if (sequence.pieceAnswered(meaning, request.getSnapshotChunk().getDone(), snapshotIndex)) {
                    return;
                }
            }
        } catch (IllegalStateException e) {
            throw new IOException("the snapshot was deleted while it was sent, because there are newer ones", e);
        } finally {
            isAwaitingReply = false;
        }
    }

    /** Sends a piece until it is answered. The follower recognizes a piece that it has stored already. */
    private InstallSnapshotReplyProto sendPiece(InstallSnapshotRequestProto piece)
            throws IOException, InterruptedException {
        for (int failures = 0; ; ) {
            try {
                getFollower().updateLastRpcSendTime(false);
                InstallSnapshotReplyProto reply = getServerRpc().installSnapshot(piece);
                lastReplyNanos = System.nanoTime();
                getFollower().updateLastRpcResponseTime();
                return reply;
            } catch (IOException e) {
                boolean isBusy = e instanceof RefusedException refused && refused.isBusy();
                failures += isBusy ? 0 : 1;
                if ((e instanceof RefusedException && !isBusy) || failures > MAX_PIECE_RETRIES || !isRunning()) {
                    throw e;
                }
                LOG.debug("{} did not answer a piece of a snapshot", getFollowerId(), e);
                Thread.sleep(LONG_PAUSE);
                if (!isRunning()) {
                    throw e; // followers of older versions take the members from a piece of a former leader
                }
            }
        }
    }

    /**
     * Sends heartbeats while the sender waits for a slow reply, and ends its wait if the follower answers nothing at
     * all.
     */
    private void sendHeartbeats() {
        long pauseMillis = getServer().properties().minRpcTimeoutMs() / 8;
        try {
            while (isRunning()) {
                Thread.sleep(pauseMillis);
                if (isAwaitingReply && getHeartbeatWaitTimeMs() <= 0) {
                    sendHeartbeat();
                }
                if (isAwaitingReply && System.nanoTime() - lastReplyNanos > SILENCE.toNanos()) {
                    getServerRpc().handleException(getFollowerId(), new IOException("no reply"), true);
                    lastReplyNanos = System.nanoTime();
                }
            }
        } catch (InterruptedException e) {
            LOG.debug("This node is no longer leader, or the follower is no longer a member");
        }
    }

    private void sendHeartbeat() {
        try {
            resetHeartbeatTrigger();
            AppendEntriesReplyProto reply = exchange(newAppendEntriesRequest(nextCall.getAndIncrement(), true));
            if (reply.getResult() == AppendEntriesReplyProto.AppendResult.NOT_LEADER) {
                onFollowerTerm(reply.getTerm());
            }
            getLeaderState().onAppendEntriesReply(this, reply);
        } catch (RefusedException e) {
            lastReplyNanos = System.nanoTime(); // the follower loads a snapshot
        } catch (IOException e) {
            LOG.debug("{} did not answer a heartbeat", getFollowerId(), e);
        }
    }
}
