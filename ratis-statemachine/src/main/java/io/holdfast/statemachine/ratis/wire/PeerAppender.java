package io.holdfast.statemachine.ratis.wire;

import io.holdfast.statemachine.ratis.election.LeavingNodeLimit;
import io.holdfast.statemachine.ratis.flow.AppendSequence;
import io.holdfast.statemachine.ratis.flow.FollowerReport;
import io.holdfast.statemachine.ratis.flow.HeartbeatRounds;
import io.holdfast.statemachine.ratis.flow.LinkMeter;
import io.holdfast.statemachine.ratis.flow.MissingEntries;
import io.holdfast.statemachine.ratis.flow.Pace;
import io.holdfast.statemachine.ratis.flow.RecentMinimum;
import io.holdfast.statemachine.ratis.flow.RequestSize;
import io.holdfast.statemachine.ratis.flow.Transfer;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppenderBase;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the leader's log entries and heartbeats to one follower, on an {@link AppendPipe}. {@link Pace} decides when
 * entries are sent, and {@link AppendSequence} what is repeated and what a reply means. As in the gRPC appender of
 * Ratis, the next index of the follower grows when entries are sent, and its match index when they are confirmed.
 *
 * <p>{@link RequestSize} keeps each request as small as the link requires. A request is given up only if the follower
 * neither answers nor reports that its bytes arrive.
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

    /** However many entries are sent, a heartbeat measures the round trip this often. */
    private static final long METER_INTERVAL_NANOS = Duration.ofMillis(500).toNanos();

    /** After this time without any reply, all connections to the follower are replaced. */
    private static final Duration SILENCE = Duration.ofSeconds(10);

    /** After a failure, and when Ratis has nothing to send although there are entries. */
    private static final Duration PAUSE = Duration.ofMillis(10);

    /** After several failures in a row: the follower is probably down. */
    private static final Duration LONG_PAUSE = Duration.ofMillis(100);

    private static final int MAX_SHORT_PAUSES = 5;
    private static final long NO_SNAPSHOT = -1;

    // Numbers the requests, so that Ratis can tell which replies confirm its leadership after a certain time.
    private final AtomicLong nextCall = new AtomicLong();

    private final PeerRpc.Settings settings;
    private final HeartbeatRounds rounds;
    private final LeavingNodeLimit limit;
    private final long heartbeatIntervalNanos;
    private final RequestSize size = new RequestSize();
    private final LinkMeter meter = new LinkMeter();

    private volatile @Nullable Thread sender;
    private volatile long lastReplyNanos = System.nanoTime();

    /** The log index of the snapshot that is being sent. */
    private volatile long sentSnapshotIndex = NO_SNAPSHOT;

    /** When the follower last answered, refused or reported that bytes arrive, and whether it still can. */
    private volatile long answeredNanos = lastReplyNanos;

    private volatile boolean isConnected;

    /** When the last request that the follower has accepted was sent. */
    private volatile long acceptedNanos = lastReplyNanos - SILENCE.toNanos();

    private volatile boolean hasBadDisk;

    /** A node that is being added first gets the snapshot, if there is one. */
    private volatile boolean hasOfferedSnapshot;

    /** The last entry that the follower knows to be committed, once it has all requests. */
    private volatile long reportedCommit;

    /** The last entry whose commit a client of the follower waits for. */
    private volatile long awaitedCommit;

    // Guards the fields below. Ratis calls this object while it holds the monitor of its server, so no thread takes
    // that monitor while it holds this lock.
    private final ReentrantLock lock = new ReentrantLock();
    private final AppendSequence<Outgoing> sequence = new AppendSequence<>(new Progress());
    private final Pace pace = new Pace();
    private final RecentMinimum roundTrip = new RecentMinimum();
    private @Nullable AppendPipe pipe;
    private int failures;
    private long lastSentRound;
    private long lastSentNanos = System.nanoTime();
    private long lastHeartbeatNanos = lastSentNanos - METER_INTERVAL_NANOS;
    private long pausedUntilNanos = lastSentNanos;

    /** When the pipe last got a reply or a progress note, or a request while none was under way. */
    private long progressNanos = lastSentNanos;

    /** When the sender wakes up by itself. */
    private long wakeNanos;

    /** A request, and the time and the latest round of heartbeats when it was last sent. */
    private static final class Outgoing {
        final AppendEntriesRequestProto request;

        // The next index of the follower and the commit index of the leader, before the request was created.
        final long nextIndex;
        final long commitIndex;

        Timestamp sent = Timestamp.currentTime();
        long round;
        // See Transfer.
        int reachedLimit;
        boolean arrivesSlowly;

        Outgoing(AppendEntriesRequestProto request, long nextIndex, long commitIndex) {
            this.commitIndex = commitIndex;
            this.request = request;
            this.nextIndex = nextIndex;
        }

        boolean isHeartbeat() {
            return request.getEntriesCount() == 0;
        }

        long lastIndex() {
            return nextIndex - 1 + request.getEntriesCount();
        }

        long elapsedNanos() {
            return sent.elapsedTime().toLong(TimeUnit.NANOSECONDS);
        }
    }

    PeerAppender(
            RaftServer.Division server,
            LeaderState leaderState,
            FollowerInfo follower,
            PeerRpc.Settings settings,
            LeavingNodeLimit limit) {
        super(server, leaderState, follower);
        this.settings = settings;
        this.rounds = settings.rounds();
        this.limit = limit;
        this.heartbeatIntervalNanos = PeerRpc.heartbeatInterval(
                        Duration.ofMillis(server.properties().minRpcTimeoutMs()))
                .toNanos();
    }

    /** Updates what Ratis knows about the follower, in the same way as the appenders of Ratis. */
    private final class Progress implements AppendSequence.Follower {
        @Override
        public void continueAt(long index) {
            if (index > getFollower().getNextIndex()) {
                getFollower().increaseNextIndex(index); // Ratis logs each other change
            } else {
                getFollower().setNextIndex(index);
            }
        }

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
            hasOfferedSnapshot = true;
        }
    }

    /** Ratis' own method would offer the snapshot until {@link #caughtUp} is called. */
    @Override
    public boolean shouldInstallSnapshot(boolean hasSnapshot) {
        hasOfferedSnapshot |= !hasSnapshot;
        return (!hasOfferedSnapshot && getLeaderState().isFollowerBootstrapping(getFollower()))
                || MissingEntries.areDeleted(this);
    }

    /** A follower that has lost its disk can have less than it has once confirmed. */
    private FollowerReport report() {
        long sent = sentSnapshotIndex; // first, because the indexes of the follower grow before it is cleared
        long stored = Math.min(getFollower().getMatchIndex(), getFollower().getNextIndex() - 1);
        boolean makesProgress = isConnected && System.nanoTime() - answeredNanos < SILENCE.toNanos();
        return new FollowerReport(
                getFollowerId().toString(),
                stored,
                acceptedNanos,
                roundTrip.nanos(),
                hasBadDisk,
                meter.problem(),
                makesProgress ? OptionalLong.of(sent == NO_SNAPSHOT ? stored : sent) : OptionalLong.empty());
    }

    @Override
    public long getCallId() {
        return nextCall.get();
    }

    @Override
    public Comparator<Long> getCallIdComparator() {
        return Long::compare;
    }

    PeerPort port() {
        return (PeerPort) getServerRpc();
    }

    /** Wakes the sender if there is something to send. Ratis calls this for many other reasons, too. */
    @Override
    public void notifyLogAppender() {
        if (shouldSendAppendEntries() || isUnreported(awaitedCommit)) {
            LockSupport.unpark(sender);
        }
    }

    /** {@return whether a request would tell the follower of a new commit up to this index} */
    private boolean isUnreported(long index) {
        long lastSent = getFollower().getNextIndex() - 1;
        return reportedCommit < Math.min(Math.min(index, lastSent), getRaftLog().getLastCommittedIndex());
    }

    // ---- the thread that sends

    @Override
    public void run() throws InterruptedException, IOException {
        if (isRemoved()) {
            getLeaderState().restart(this); // Ratis starts a new sender only for a member
            return;
        }
        sender = Thread.currentThread();
        // A virtual thread would wait for a carrier behind the work for clients, and keep the sender from the lock.
        Thread watchdog =
                Thread.ofPlatform().daemon().name("holdfast-heartbeats").start(this::watch);
        HeartbeatRounds.Sender ofRounds = new HeartbeatRounds.Sender(() -> LockSupport.unpark(sender), roundTrip);
        rounds.addSender(ofRounds);
        Supplier<FollowerReport> reporter = this::report;
        settings.followers().add(reporter);
        try {
            while (isRunning()) {
                step();
                getLeaderState().checkHealth(getFollower());
            }
        } finally {
            settings.followers().remove(reporter);
            rounds.removeSender(ofRounds);
            watchdog.interrupt();
            locked(this::disconnect);
        }
    }

    /**
     * A new leader completes an interrupted removal with its first entry. But Ratis keeps the sender for the removed
     * node, and would then fail to add that node again.
     */
    private boolean isRemoved() {
        return !getLeaderState().isFollowerBootstrapping(getFollower())
                && getServer().getRaftConf().getPeer(getFollowerId()) == null;
    }

    private void step() throws RaftLogIOException, InterruptedException {
        long waitNanos;
        SnapshotInfo snapshot = null;
        Outgoing next = null;
        AppendPipe open;
        lock.lock();
        try {
            long now = System.nanoTime();
            waitNanos = nanosToWait(now);
            if (waitNanos == 0 && sequence.mustRepeat()) {
                next = sending(sequence.repeat(), now);
            } else if (waitNanos == 0) {
                snapshot = shouldInstallSnapshot();
                if (snapshot == null) {
                    next = createRequest(now);
                } else if (sequence.oldest() != null) {
                    waitNanos = heartbeatIntervalNanos; // the last reply ends this wait
                }
            }
            wakeNanos = now + waitNanos;
            open = pipe;
        } finally {
            lock.unlock();
        }
        if (waitNanos > 0) {
            LockSupport.parkNanos(this, waitNanos);
        } else if (snapshot != null) {
            install(snapshot);
        } else if (next != null) {
            send(next.request, open);
        }
    }

    /** {@return the time until the next request, in ns, unless something happens earlier} Called with the lock held. */
    private long nanosToWait(long now) {
        if (pausedUntilNanos - now > 0) {
            return pausedUntilNanos - now;
        }
        if (sequence.mustRepeat()) {
            return 0;
        }
        // A heartbeat would only wait behind the entries, if the follower needs longer for them than the network.
        if (!sequence.hasRoom() || (sequence.withEntries() > 0 && !pace.overlaps(roundTrip.nanos()))) {
            // A quick reply then needs to wake nobody, because the sender looks for its commit in time anyway.
            return now - lastSentNanos < COMMIT_DELAY_NANOS ? COMMIT_DELAY_NANOS : heartbeatIntervalNanos;
        }
        return Math.min(nanosUntilEntries(now), nanosUntilHeartbeat(now));
    }

    private long nanosUntilEntries(long now) {
        return hasAppendEntries() ? pace.nanosToWait(now, sequence.withEntries(), roundTrip.nanos()) : Long.MAX_VALUE;
    }

    private long nanosUntilHeartbeat(long now) {
        if (isUnreported(awaitedCommit) || lastSentRound < rounds.latest() || getHeartbeatWaitTimeMs() <= 0) {
            return 0;
        }
        long wait = heartbeatIntervalNanos - (now - lastSentNanos);
        if (reportedCommit < getFollower().getNextIndex() - 1) {
            // Nothing wakes the sender for a commit that nobody awaits, so it looks for one regularly.
            long untilReport = COMMIT_DELAY_NANOS - Math.min(now - lastSentNanos, now - progressNanos);
            wait = Math.min(wait, untilReport > 0 || isUnreported(Long.MAX_VALUE) ? untilReport : COMMIT_DELAY_NANOS);
        }
        return Math.max(0, wait);
    }

    /** {@return the next request; null if Ratis has none now} Called with the lock held. */
    private @Nullable Outgoing createRequest(long now) throws RaftLogIOException {
        // Before the request is created, because a heartbeat that Ratis requests from now on must be newer than this
        // request.
        resetHeartbeatTrigger();
        boolean isHeartbeat = nanosUntilEntries(now) > 0 || now - lastHeartbeatNanos >= METER_INTERVAL_NANOS;
        long nextIndex = getFollower().getNextIndex();
        long commitIndex = getRaftLog().getLastCommittedIndex();
        long logEnd = getRaftLog().getNextIndex();
        int maxBytes = size.bytes();
        // As in Ratis, a heartbeat that is due comes first.
        AppendEntriesRequestProto request = isHeartbeat || getHeartbeatWaitTimeMs() <= 0
                ? newAppendEntriesRequest(nextCall.getAndIncrement(), true)
                : MissingEntries.request(this, nextCall.getAndIncrement(), maxBytes);
        if (request == null) {
            pause(PAUSE);
            return null;
        }
        int available = request.getEntriesCount();
        request = limit.trim(getServer(), getFollowerId(), request);
        if (request.getEntriesCount() < available) {
            pause(PAUSE); // nothing wakes the sender when the other members have stored the rest
        }
        if (request.getEntriesCount() == 0) {
            request = request.toBuilder()
                    .setUnknownFields(PeerHeader.forwardTrip(roundTrip.nanos() + rounds.roundTripNanos()))
                    .build();
        }
        Outgoing created = new Outgoing(request, nextIndex, commitIndex);
        if (created.isHeartbeat()) {
            sequence.beginHeartbeat(created);
            lastHeartbeatNanos = now;
        } else {
            created.reachedLimit = nextIndex + available < logEnd ? maxBytes : 0;
            sequence.begin(created, nextIndex, created.lastIndex(), request.getSerializedSize());
            RaftTrace.sending(request);
        }
        return sending(created, now);
    }

    /** Records that a request is about to be sent. Called with the lock held. */
    private Outgoing sending(Outgoing next, long now) {
        if (next.equals(sequence.oldest())) {
            progressNanos = now;
        }
        if (!next.isHeartbeat()) {
            pace.started(now);
        }
        lastSentNanos = now;
        lastSentRound = stamp(next);
        reportedCommit = Math.min(next.commitIndex, next.lastIndex());
        return next;
    }

    /** {@return the latest round of heartbeats, for which the reply to the request counts} */
    private long stamp(Outgoing next) {
        getFollower().updateLastRpcSendTime(next.isHeartbeat());
        next.sent = Timestamp.currentTime();
        next.round = rounds.latest();
        return next.round;
    }

    /** Sends a request on the pipe that was open when it was registered, or else on a new one. */
    private void send(AppendEntriesRequestProto request, @Nullable AppendPipe open) {
        AppendPipe used = open;
        try {
            if (used == null) {
                AppendPipe opened = port().openPipe(getFollowerId());
                locked(() -> {
                    pipe = opened;
                    progressNanos = System.nanoTime();
                });
                opened.start(new Replies());
                used = opened;
            }
            used.send(request);
        } catch (IOException e) {
            fail(used, e);
        }
    }

    private void install(SnapshotInfo snapshot) throws RaftLogIOException, InterruptedException {
        sentSnapshotIndex = snapshot.getIndex();
        Runnable unpin = settings.pinSnapshot().apply(snapshot.getTermIndex());
        try {
            new SnapshotSender(this, sequence, size, meter).send(snapshot);
        } catch (RaftLogIOException e) {
            throw e; // this node's log failed, not the follower
        } catch (IOException e) {
            locked(() -> pauseAfter(e));
        } finally {
            sentSnapshotIndex = NO_SNAPSHOT;
            unpin.run();
        }
    }

    // ---- the thread that receives

    private final class Replies implements AppendPipe.Receiver {
        @Override
        public void replied(AppendPipe from, AppendEntriesReplyProto reply) {
            Outgoing answered;
            long round;
            lock.lock();
            try {
                answered = sequence.oldest();
                if (!from.equals(pipe)) {
                    return;
                }
                if (answered == null
                        || answered.request.getServerRequest().getCallId()
                                != reply.getServerReply().getCallId()) {
                    fail(from, new ProtocolException("the reply belongs to another request"));
                    return;
                }
                round = answered.round;
                heard();
                getFollower().updateLastRespondedAppendEntriesSendTime(answered.sent);
                take(answered, reply);
                proceed();
            } finally {
                lock.unlock();
            }
            report(answered.request, round, reply);
        }

        @Override
        public void refused(AppendPipe from, RefusedException refusal) {
            locked(() -> {
                if (!from.equals(pipe)) {
                    return;
                }
                if (refusal.isBusy()) {
                    bytesArrive();
                    sequence.busy();
                } else {
                    sequence.rejected();
                }
                pauseAfter(refusal);
                proceed();
            });
        }

        @Override
        public void progressed(AppendPipe from) {
            locked(() -> {
                Outgoing arriving = sequence.oldest();
                if (from.equals(pipe) && arriving != null) {
                    arriving.arrivesSlowly = true;
                    progressNanos = System.nanoTime();
                    bytesArrive();
                }
            });
        }

        @Override
        public void failed(AppendPipe from, Exception failure) {
            fail(from, failure);
        }
    }

    /** Called with the lock held. */
    private void take(Outgoing answered, AppendEntriesReplyProto reply) {
        failures = 0;
        long tookNanos = answered.elapsedNanos();
        if (answered.isHeartbeat()) {
            roundTrip.add(tookNanos);
        } else {
            pace.ended(tookNanos);
            Transfer transfer = new Transfer(
                    answered.request.getSerializedSize(), answered.reachedLimit, tookNanos, answered.arrivesSlowly);
            size.answered(transfer, roundTrip.nanos());
            meter.answered(transfer, System.nanoTime());
        }
        switch (reply.getResult()) {
            case SUCCESS -> {
                getLeaderState().onFollowerCommitIndex(getFollower(), reply.getFollowerCommit());
                if (PeerHeader.awaitsCommits(reply)) {
                    awaitedCommit = reply.getMatchIndex();
                }
                sequence.accepted();
                if (answered.isHeartbeat()) {
                    hasBadDisk = PeerHeader.hasBadDisk(reply);
                }
                acceptedNanos = System.nanoTime() - tookNanos;
                confirmCommitted(
                        Math.min(reply.getFollowerCommit(), Math.min(answered.commitIndex, answered.lastIndex())));
                if (answered.lastIndex() >= answered.commitIndex) {
                    caughtUp();
                }
            }
            case NOT_LEADER -> {
                sequence.rejected();
                pause(PAUSE);
            }
            case INCONSISTENCY -> {
                sequence.inconsistent(reply.getNextIndex());
                if (getFollower().getNextIndex() == answered.nextIndex) {
                    pause(PAUSE); // without progress, the follower is busy with a snapshot
                }
            }
            default -> throw new IllegalStateException("unexpected reply " + reply.getResult());
        }
    }

    /**
     * A follower refuses repeated entries that it has committed meanwhile. If their first reply was lost, no other one
     * confirms them, and in an idle cluster the follower would seem to be behind for ever.
     */
    private void confirmCommitted(long index) {
        if (index > getFollower().getMatchIndex()) {
            new Progress().confirm(index);
        }
    }

    /**
     * Records that the follower has all entries that were committed when its last request was created. Ratis adds a new
     * member when it is 1,000 entries behind, whatever their size, but not before it has "attempted a snapshot".
     */
    private void caughtUp() {
        meter.caughtUp();
        if (!getFollower().hasAttemptedToInstallSnapshot() && getLeaderState().isFollowerBootstrapping(getFollower())) {
            getFollower().setAttemptedToInstallSnapshot();
            getLeaderState().onFollowerSuccessAppendEntries(getFollower());
        }
    }

    /** Wakes the sender after a reply, unless it wakes up in time by itself. Called with the lock held. */
    private void proceed() {
        long now = System.nanoTime();
        progressNanos = now;
        if (nanosToWait(now) < wakeNanos - now) {
            LockSupport.unpark(sender);
        }
    }

    /** Keeps the connections open. It is no sign that the follower still accepts this leader. */
    void bytesArrive() {
        lastReplyNanos = System.nanoTime();
        answeredNanos = lastReplyNanos;
        isConnected = true;
    }

    long roundTripNanos() {
        return roundTrip.nanos();
    }

    /** Records a reply of the follower. */
    void heard() {
        bytesArrive();
        getFollower().updateLastRpcResponseTime();
    }

    /** Tells Ratis and the rounds of heartbeats what a reply says about the term. The lock must not be held. */
    private void report(AppendEntriesRequestProto request, long round, AppendEntriesReplyProto reply) {
        if (reply.getResult() == AppendResult.SUCCESS) {
            rounds.accepted(getFollowerId(), request.getLeaderTerm(), round);
        } else if (reply.getResult() == AppendResult.NOT_LEADER) {
            onFollowerTerm(reply.getTerm());
        }
        getLeaderState().onAppendEntriesReply(this, reply);
    }

    // ---- failures

    /**
     * Replaces a pipe, unless that has happened already.
     *
     * @param failed null if it could not be opened
     */
    private void fail(@Nullable AppendPipe failed, Exception failure) {
        locked(() -> {
            if (Objects.equals(failed, pipe)) {
                disconnect();
                pauseAfter(failure);
                LockSupport.unpark(sender);
            }
        });
    }

    private void disconnect() {
        if (pipe != null) {
            pipe.close();
            pipe = null;
        }
        sequence.interrupted();
        roundTrip.clear();
        size.reset();
    }

    private void pauseAfter(Exception failure) {
        LOG.debug("{} did not answer", getFollowerId(), failure);
        // The first failure can be that of a connection which the follower closed long ago.
        if (failures++ > 0) {
            if (!(failure instanceof RefusedException || failure instanceof SocketTimeoutException)) {
                isConnected = false;
            }
            pause(failures <= MAX_SHORT_PAUSES ? PAUSE : LONG_PAUSE);
        }
    }

    private void pause(Duration time) {
        pausedUntilNanos = System.nanoTime() + time.toNanos();
    }

    private void locked(Runnable work) {
        lock.lock();
        try {
            work.run();
        } finally {
            lock.unlock();
        }
    }

    // ---- the thread that watches

    /** Sends heartbeats while the sender waits for a slow reply, and replaces connections that stay silent. */
    private void watch() {
        long pauseMillis = getServer().properties().minRpcTimeoutMs() / 8;
        try {
            while (isRunning()) {
                Thread.sleep(pauseMillis);
                if (!isAwaitingReply() && sentSnapshotIndex == NO_SNAPSHOT) {
                    continue;
                }
                if (getHeartbeatWaitTimeMs() <= 0) {
                    sendHeartbeat();
                }
                if (System.nanoTime() - lastReplyNanos > SILENCE.toNanos()) {
                    getServerRpc().handleException(getFollowerId(), new IOException("no reply"), true);
                    lastReplyNanos = System.nanoTime();
                }
            }
        } catch (InterruptedException e) {
            LOG.debug("This node is no longer leader, or the follower is no longer a member");
        }
    }

    /** {@return whether a request is under way} If its reply is overdue, the pipe is closed. */
    private boolean isAwaitingReply() {
        lock.lock();
        try {
            Outgoing oldest = sequence.oldest();
            if (oldest != null && pipe != null) {
                Duration timeout = port().timeoutOf(oldest.request);
                if (System.nanoTime() - progressNanos > timeout.toNanos()) {
                    if (!oldest.isHeartbeat()) {
                        meter.timedOut(oldest.elapsedNanos(), System.nanoTime());
                    }
                    fail(pipe, new SocketTimeoutException("no reply within " + timeout.toMillis() + " ms"));
                }
            }
            return oldest != null;
        } finally {
            lock.unlock();
        }
    }

    private void sendHeartbeat() {
        try {
            resetHeartbeatTrigger();
            Outgoing heartbeat = new Outgoing(newAppendEntriesRequest(nextCall.getAndIncrement(), true), 0, 0);
            long round = stamp(heartbeat);
            AppendEntriesReplyProto reply = getServerRpc().appendEntries(heartbeat.request);
            heard();
            getFollower().updateLastRespondedAppendEntriesSendTime(heartbeat.sent);
            if (sentSnapshotIndex != NO_SNAPSHOT) {
                locked(() -> roundTrip.add(heartbeat.elapsedNanos())); // the pipe measures nothing meanwhile
            }
            report(heartbeat.request, round, reply);
        } catch (RefusedException e) {
            bytesArrive(); // the follower loads a snapshot
        } catch (IOException e) {
            LOG.debug("{} did not answer a heartbeat", getFollowerId(), e);
        }
    }
}
