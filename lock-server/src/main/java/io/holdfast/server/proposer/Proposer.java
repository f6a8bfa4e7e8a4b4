package io.holdfast.server.proposer;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.keyspace.CommandLevels;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.overload.Reservation;
import io.holdfast.server.proposer.EntryLog.Fate;
import io.holdfast.server.proposer.NoAnswerException.Why;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import io.holdfast.statemachine.codec.Entry;
import io.holdfast.statemachine.ratis.ReplicaListener;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the log entries of the leader: collects the commands of all connections, puts them into the next entry with
 * the present lease time, and creates an entry without commands (a tick) when a lease is due. See "The path of a
 * request" and "Lease time" in {@code docs/contributors/architecture.md}.
 *
 * <p>The {@link EntryPipeline} decides when an entry can start, the {@link Inbox} which operations enter it, and
 * {@link EntryAnswers} answers them. One thread appends all entries, so their lease times never fall within a term.
 *
 * <p>If only reads wait and no tick is due, a <em>barrier</em> takes the place of the entry: a round of heartbeats that
 * writes nothing.
 *
 * <p>If an entry takes longer than the election timeout, the callers of all entries in flight are told that the outcome
 * is unknown, and nothing new is accepted until these are decided.
 */
public final class Proposer implements ReplicatedStore, ReplicaListener, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Proposer.class);
    private static final String NO_MAJORITY = "this node is the leader, but no majority answers";

    /** The thread tests its conditions at least this often, so that no wait depends on being woken. */
    private static final long MAX_PARK_NANOS = Duration.ofSeconds(1).toNanos();

    private final ProposerConfig config;
    private final EntryLog log;
    private final Replica replica;
    private final LongSupplier nanoTime;
    private final LongSupplier wallTimeMillis;
    private final Executor answerThread;
    private final EntryAnswers answers;
    private final Thread thread;

    /** Causes a call of {@link #step} soon; null while the owner makes these calls unasked. */
    private volatile @Nullable Runnable waker;

    // The feature level never falls, so an old value refuses too many commands at most.
    private volatile Level level = new Level(1, new CommandLevels(List.of()), 0, 0);

    /** When this node began to apply the last entry. Only the thread that applies entries uses it. */
    private OptionalLong applyStartNanos = OptionalLong.empty();

    // Guards the fields below. The threads of all ports read the volatile ones without it, to refuse requests.
    // Not held while the log is called or answers are delivered.
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition entryEnded = lock.newCondition();
    private final Inbox inbox;
    private final BatchDelay delay = new BatchDelay();
    private volatile @Nullable LeaseClock clock; // not null exactly while this node leads
    private final EntryPipeline pipeline;
    private OptionalLong nextDeadlineNanos = OptionalLong.empty();
    private long lastProposalId;

    /** See {@link EntryLog#roundTripNanos}. */
    private long roundTripNanos;

    // When the thread last began to wait, and for how long; 0 while it is awake.
    private long waitSinceNanos;
    private long waitNanos = Long.MAX_VALUE;

    private volatile boolean isDraining;
    private volatile boolean isStopping;

    /** The feature level of the cluster, what commands need, and the log position where this node saw the level. */
    private record Level(int value, CommandLevels needed, long appliedIndex, long leaseTimeNanos) {}

    /**
     * Creates a proposer that does not lead yet. Call {@link #start} when the log is ready.
     *
     * @param config its limits and times
     * @param log receives the entries
     * @param replica the state of this node
     * @param nanoTime the monotonic clock, in ns
     * @param wallTimeMillis the wall clock, in ms since 1970; entries contain it only to show when something happened
     * @param firstProposalId a random number, by which this node recognizes its own entries
     * @param answerThread delivers answers
     * @param timer ends acquires that have waited long enough
     */
    public Proposer(
            ProposerConfig config,
            EntryLog log,
            Replica replica,
            LongSupplier nanoTime,
            LongSupplier wallTimeMillis,
            long firstProposalId,
            Executor answerThread,
            RequestTimer timer) {
        this.config = config;
        this.log = log;
        this.replica = replica;
        this.nanoTime = nanoTime;
        this.wallTimeMillis = wallTimeMillis;
        this.lastProposalId = firstProposalId;
        this.answerThread = answerThread;
        this.answers = new EntryAnswers(answerThread, nanoTime, timer);
        this.inbox = new Inbox(config);
        this.pipeline = new EntryPipeline(config.watchdog().toNanos());
        this.thread = new Thread(this::run, "holdfast-proposer");
    }

    /** Starts the thread that creates entries. */
    public void start() {
        start(() -> LockSupport.unpark(thread));
        thread.start();
    }

    /**
     * Starts without a thread, for a simulation.
     *
     * @param wake must cause a call of {@link #step} soon. It is called with a lock held
     */
    public void start(Runnable wake) {
        waker = wake;
    }

    @Override
    public CompletionStage<Answer<Outcome>> submit(Command command, Classification classification) {
        return enqueue(command, Duration.ZERO, classification);
    }

    @Override
    public CompletionStage<Answer<Outcome>> acquire(Command acquire, Duration block, Classification classification) {
        return enqueue(acquire, block, classification);
    }

    @Override
    public <T> CompletionStage<Answer<T>> read(Function<LockTable, T> query, Classification classification) {
        return enqueue(query, false, classification);
    }

    @Override
    public <T> CompletionStage<Answer<T>> readAfterTick(Function<LockTable, T> query, Classification classification) {
        return enqueue(query, true, classification);
    }

    private <T> CompletionStage<Answer<T>> enqueue(
            Function<LockTable, T> query, boolean needsEntry, Classification classification) {
        PendingOperation.Read<T> read =
                new PendingOperation.Read<>(query, needsEntry, classification, new CompletableFuture<>());
        enqueue(read);
        return read.answer();
    }

    @Override
    public <T> Answer<T> readStale(Function<LockTable, T> query) {
        return replica.read(table -> new Answer<>(query.apply(table), table.appliedIndex(), table.clockNanos()));
    }

    @Override
    public Answer<Integer> featureLevel() {
        Level now = level;
        return new Answer<>(now.value, now.appliedIndex, now.leaseTimeNanos);
    }

    @Override
    public OptionalLong staleMillis() {
        return replica.ageMillis();
    }

    private CompletionStage<Answer<Outcome>> enqueue(Command command, Duration block, Classification classification) {
        // A member with an older version would stop at a command that it does not know.
        Level now = level;
        int needed = now.needed.of(command);
        if (needed > now.value) {
            // A follower can be behind, so it leaves the decision to the leader.
            if (!isLeading()) {
                return CompletableFuture.failedFuture(
                        new NoAnswerException(Why.NOT_LEADER, "this node is not the leader"));
            }
            return CompletableFuture.completedFuture(new Answer<>(
                    new Outcome.FeatureLevelTooLow(needed, now.value), now.appliedIndex, now.leaseTimeNanos));
        }
        PendingOperation.Write write = new PendingOperation.Write(
                command, PendingOperation.Write.bytesOf(command), block, classification, new CompletableFuture<>());
        enqueue(write);
        return write.answer();
    }

    private void enqueue(PendingOperation pending) {
        NoAnswerException refusal = refusal();
        if (refusal != null) {
            pending.fail(refusal);
            return;
        }
        Reservation memory = pending.classification().memory();
        memory.retain();
        var unused = pending.answer().whenComplete((answer, failure) -> memory.release());
        lock.lock();
        try {
            refusal = refusal();
            if (refusal == null && !inbox.offer(pending)) {
                refusal = new NoAnswerException(
                        Why.OVERLOADED,
                        "queue full: " + config.maxQueuedCommands() + " commands are waiting; try again later");
            } else if (refusal == null) {
                wakeIfLate();
            }
        } finally {
            lock.unlock();
        }
        if (refusal != null) {
            pending.fail(refusal);
        }
    }

    /**
     * Waking a thread is costly. It is not needed if the thread wakes up in time by itself. Called with the lock held.
     */
    private void wakeIfLate() {
        if (waitNanos > 0 && nanosToWait() < waitNanos - (nanoTime.getAsLong() - waitSinceNanos)) {
            waitNanos = 0;
            wake();
        }
    }

    /** {@return why nothing is accepted now; null if something is} */
    private @Nullable NoAnswerException refusal() {
        if (isStopping || isDraining) {
            return new NoAnswerException(Why.STOPPING, "this node is stopping");
        }
        if (clock == null) {
            return new NoAnswerException(Why.NOT_LEADER, "this node is not the leader");
        }
        return pipeline.isOverdue() ? new NoAnswerException(Why.NOT_LEADER, NO_MAJORITY) : null;
    }

    private void run() {
        while (!Thread.currentThread().isInterrupted()) {
            long wait = step();
            if (wait > 0) {
                LockSupport.parkNanos(this, Math.min(wait, MAX_PARK_NANOS));
            }
        }
    }

    private void wake() {
        Runnable wake = waker;
        if (wake != null) {
            wake.run();
        }
    }

    /**
     * Creates the next entry if it is time for one. Only the proposer's thread calls this, or a test or simulation
     * instead of it.
     *
     * @return the time until the next call, in ns, unless something arrives earlier
     */
    public long step() {
        long roundTrip = log.roundTripNanos();
        InFlightEntry confirmed;
        InFlightEntry next;
        lock.lock();
        try {
            roundTripNanos = roundTrip;
            failOverdue();
            waitSinceNanos = nanoTime.getAsLong();
            waitNanos = nanosToWait();
            if (waitNanos > 0) {
                return waitNanos;
            }
            confirmed = pipeline.dueBarrier();
            next = confirmed == null ? startNext() : null;
        } finally {
            lock.unlock();
        }
        if (confirmed != null) {
            answers.deliver(replica.read(table -> endBarrier(confirmed, table)));
        } else if (next != null && next.entry != null) {
            append(next, next.entry);
        } else if (next != null) {
            confirmLeadership(next);
        }
        return 0;
    }

    /** {@return the time until the thread has something to do; 0 if that is now} Called with the lock held. */
    private long nanosToWait() {
        if (pipeline.dueBarrier() != null) {
            return 0;
        }
        long now = nanoTime.getAsLong();
        long untilPauseEnds = inbox.updatePause(now);
        long untilStart = clock == null || pipeline.isOverdue()
                ? Long.MAX_VALUE
                : isBarrierEnough(clock)
                        ? pipeline.nanosUntilBarrier(now, roundTripNanos)
                        : nanosUntilEntry(clock, now);
        return Math.min(Math.min(untilStart, untilPauseEnds), pipeline.nanosUntilOverdue(now));
    }

    private boolean isBarrierEnough(LeaseClock leases) {
        return inbox.hasOnlyReads()
                && leases.peek() < nextDeadlineNanos.orElse(Long.MAX_VALUE)
                && nanosUntilTick(leases) > 0;
    }

    private long nanosUntilEntry(LeaseClock leases, long now) {
        long untilDue = 0;
        if (!inbox.hasOperations()) {
            untilDue = nanosUntilTick(leases);
        } else if (inbox.size() < config.maxEntryCommands() && !pipeline.overlaps(roundTripNanos)) {
            untilDue = delay.nanosToWait(now, inbox.size());
        }
        return Math.max(untilDue, pipeline.nanosUntilEntry(now, roundTripNanos));
    }

    private long nanosUntilTick(LeaseClock leases) {
        if (level.value < FeatureLevel.OLDEST_SERVED) {
            return Long.MAX_VALUE; // nobody can renew yet, and the entry that raises the level comes first
        }
        // An entry in flight that reaches the deadline ends the lease, and shows the next deadline.
        return nextDeadlineNanos.isEmpty() || pipeline.reaches(nextDeadlineNanos.getAsLong())
                ? Long.MAX_VALUE
                : leases.nanosUntilTick(
                        nextDeadlineNanos.getAsLong(), config.tickMaxInterval().toNanos());
    }

    /** {@return the entry or barrier that is due; null if something else was} Called with the lock held. */
    private @Nullable InFlightEntry startNext() {
        LeaseClock leases = clock;
        if (leases == null || pipeline.isOverdue()) {
            return null;
        }
        long now = nanoTime.getAsLong();
        long leaseTimeNanos = leases.peek();
        boolean isBarrier = isBarrierEnough(leases);
        if ((isBarrier ? pipeline.nanosUntilBarrier(now, roundTripNanos) : nanosUntilEntry(leases, now)) > 0) {
            return null;
        }
        if (!isBarrier) {
            delay.entryStarted(inbox.size());
        }
        // The backlog stays in the inbox, because requests are smaller than their answers (invariant I8).
        Batch batch = inbox.takeBatch(2 * config.maxEntryCommands() - answers.backlog());
        Entry entry = isBarrier
                ? null
                : new Entry(
                        ++lastProposalId, leases.stamp(), Math.max(0, wallTimeMillis.getAsLong()), batch.commands());
        InFlightEntry next = new InFlightEntry(now, batch, entry);
        next.readNanos = leaseTimeNanos;
        pipeline.add(next);
        return next;
    }

    private void confirmLeadership(InFlightEntry barrier) {
        CompletableFuture<Boolean> isLeader;
        try {
            isLeader = log.confirmLeadership();
        } catch (RuntimeException e) {
            LOG.error("The log failed to confirm that this node leads", e);
            isLeader = CompletableFuture.completedFuture(false);
        }
        var unused = isLeader.whenComplete((isConfirmed, error) -> {
            if (error == null && isConfirmed) {
                confirmed(barrier);
            } else {
                failInFlight(barrier, () -> new NoAnswerException(Why.NOT_LEADER, "this node is no longer the leader"));
            }
        });
    }

    /** Leaves the reads to the proposer's thread, because the thread of the caller receives the replies of a node. */
    private void confirmed(InFlightEntry barrier) {
        lock.lock();
        try {
            pipeline.confirm(barrier, nanoTime.getAsLong());
            wakeIfLate();
        } finally {
            lock.unlock();
        }
    }

    /** {@return the answers to the reads of a confirmed barrier} */
    private Deliveries endBarrier(InFlightEntry barrier, LockTable table) {
        Deliveries deliveries = new Deliveries();
        long readNanos;
        lock.lock();
        try {
            if (!pipeline.contains(barrier)) {
                return deliveries;
            }
            // An entry that was in flight can have begun a short lease, which only a later entry ends.
            readNanos = Math.min(barrier.readNanos, nextDeadlineNanos.orElse(Long.MAX_VALUE) - 1);
        } finally {
            lock.unlock();
        }
        answers.answerReads(barrier.batch, table, readNanos, deliveries);
        finish(barrier, 0, deliveries.size());
        return deliveries;
    }

    private void append(InFlightEntry started, Entry entry) {
        CompletableFuture<Fate> fate;
        try {
            fate = log.append(entry);
        } catch (RuntimeException e) {
            LOG.error("The log failed to append entry {}", entry.proposalId(), e);
            fate = CompletableFuture.completedFuture(Fate.UNKNOWN);
        }
        // A committed entry was already taken by onApplied.
        var unused = fate.whenComplete((end, error) -> failInFlight(
                started,
                () -> error == null && end == Fate.REFUSED
                        ? new NoAnswerException(Why.NOT_LEADER, "the leader changed before the command was in the log")
                        : leadershipLost()));
    }

    /** Fails the operations of an entry or barrier, unless it has ended already. */
    private void failInFlight(InFlightEntry step, Supplier<NoAnswerException> failure) {
        List<InFlightEntry> failed;
        lock.lock();
        try {
            failed = pipeline.fail(step, nanoTime.getAsLong());
            if (failed.isEmpty()) {
                return;
            }
            failed.forEach(it -> inbox.forget(it.batch));
            entryEnded.signalAll();
            wakeIfLate();
        } finally {
            lock.unlock();
        }
        answerThread.execute(() -> fail(failed, failure.get()));
    }

    private static void fail(List<InFlightEntry> steps, NoAnswerException failure) {
        steps.forEach(it -> it.batch.fail(failure));
    }

    private static NoAnswerException leadershipLost() {
        return new NoAnswerException(Why.OUTCOME_UNKNOWN, "this node lost leadership while the command was under way");
    }

    /**
     * Ends an entry or barrier that has run, unless this node has lost leadership meanwhile.
     *
     * @param answered how many callers get an answer now, and may send their next request
     */
    private void finish(InFlightEntry step, long applyNanos, int answered) {
        lock.lock();
        try {
            if (!pipeline.contains(step)) {
                return;
            }
            long now = nanoTime.getAsLong();
            pipeline.end(step, now);
            inbox.finish(step.batch, applyNanos, now);
            if (step.entry != null) {
                delay.entryEnded(now, now - step.sinceNanos, answered, inbox.size());
            }
            entryEnded.signalAll();
            wakeIfLate();
        } finally {
            lock.unlock();
        }
    }

    /** Answers the callers of entries and barriers that take too long. Called with the lock held. */
    private void failOverdue() {
        List<InFlightEntry> late = pipeline.takeOverdue(nanoTime.getAsLong());
        if (late.isEmpty()) {
            return;
        }
        late.forEach(it -> inbox.forget(it.batch));
        entryEnded.signalAll();
        answerThread.execute(
                () -> fail(late, new NoAnswerException(Why.OUTCOME_UNKNOWN, "no majority answered in time")));
        if (pipeline.isOverdue()) {
            LOG.warn(
                    "No majority answered for {} ms: {} callers are told that the outcome is unknown",
                    config.watchdog().toMillis(),
                    late.stream().mapToInt(it -> it.batch.size()).sum());
            List<PendingOperation> notSent = inbox.takeAll();
            answerThread.execute(() -> {
                notSent.forEach(it -> it.fail(new NoAnswerException(Why.NOT_LEADER, NO_MAJORITY)));
                answers.failWaiters("no majority answers; repeat the request, which keeps its place in the queue");
            });
        }
    }

    @Override
    public void beforeApply() {
        applyStartNanos = OptionalLong.of(nanoTime.getAsLong());
        lock.lock();
        try {
            pipeline.committed(applyStartNanos.getAsLong());
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void onApplied(Entry entry, Applied applied, LockTable table) {
        long applyNanos = applyStartNanos.isEmpty() ? 0 : nanoTime.getAsLong() - applyStartNanos.getAsLong();
        updateFeatureLevel(table);
        InFlightEntry own;
        boolean isLeader;
        lock.lock();
        try {
            nextDeadlineNanos = table.nextDeadlineNanos();
            isLeader = clock != null;
            own = pipeline.applied(entry.proposalId());
            if (own != null) {
                inbox.applied(own.batch);
            }
        } finally {
            lock.unlock();
        }
        Deliveries deliveries = new Deliveries();
        if (own != null) {
            answers.answerEntry(own.batch, applied, table, deliveries);
        }
        if (isLeader || own != null) {
            answers.answerWaiters(applied, table, deliveries);
        }
        if (own != null) {
            finish(own, applyNanos, deliveries.size());
        }
        answers.deliver(deliveries);
    }

    @Override
    public void onReplaced(LockTable table) {
        updateFeatureLevel(table);
    }

    private void updateFeatureLevel(LockTable table) {
        if (table.featureLevel() > level.value && table.featureLevel() >= FeatureLevel.OLDEST_SERVED) {
            LOG.info("The cluster has feature level {} at log index {}", table.featureLevel(), table.appliedIndex());
        }
        level = new Level(table.featureLevel(), table.commandLevels(), table.appliedIndex(), table.clockNanos());
    }

    @Override
    public void onLeaderReady(long term, LockTable table) {
        updateFeatureLevel(table);
        List<InFlightEntry> undecided;
        lock.lock();
        try {
            clock = new LeaseClock(
                    nanoTime,
                    table.clockNanos(),
                    config.failoverGrace().toNanos(),
                    config.tickMaxStep().toNanos());
            nextDeadlineNanos = table.nextDeadlineNanos();
            // The entries of an earlier term are decided by now, but this node will not learn how.
            undecided = takeInFlight();
        } finally {
            lock.unlock();
        }
        answerThread.execute(() -> fail(undecided, leadershipLost()));
        wake();
        LOG.info("This node leads term {}, from log index {}", term, table.appliedIndex());
    }

    @Override
    public void onNotLeader() {
        List<PendingOperation> notSent;
        List<InFlightEntry> undecided;
        lock.lock();
        try {
            clock = null;
            undecided = takeInFlight();
            notSent = inbox.takeAll();
            entryEnded.signalAll();
        } finally {
            lock.unlock();
        }
        answerThread.execute(() -> {
            notSent.forEach(it -> it.fail(new NoAnswerException(Why.NOT_LEADER, "this node is no longer the leader")));
            fail(undecided, leadershipLost());
            answers.failWaiters("the leader changed; repeat the request, which keeps its place in the queue");
        });
    }

    private List<InFlightEntry> takeInFlight() {
        List<InFlightEntry> all = pipeline.takeAll();
        all.forEach(it -> inbox.forget(it.batch));
        return all;
    }

    /** {@return the number of renewals that this node has executed as the leader} */
    public long executedRenewals() {
        return withLock(inbox::executedRenewals);
    }

    /** {@return the number of entries that left a renewal waiting, because other renewals had filled their part} */
    public long entriesFullOfRenewals() {
        return withLock(inbox::entriesFullOfRenewals);
    }

    private long withLock(LongSupplier count) {
        lock.lock();
        try {
            return count.getAsLong();
        } finally {
            lock.unlock();
        }
    }

    /** {@return whether this node leads and accepts commands} */
    public boolean isLeading() {
        return !isStopping && !isDraining && clock != null && !pipeline.isOverdue();
    }

    /**
     * Refuses new commands and waits until the present ones are answered, so that the node can stop.
     *
     * @param timeout how long to wait
     * @return whether all were answered
     * @throws InterruptedException if interrupted while waiting
     */
    public boolean drain(Duration timeout) throws InterruptedException {
        long left = timeout.toNanos();
        lock.lockInterruptibly();
        try {
            isDraining = true;
            while (clock != null && !(pipeline.isEmpty() && inbox.isEmpty())) {
                if (left <= 0) {
                    return false;
                }
                left = entryEnded.awaitNanos(left);
            }
            return true;
        } finally {
            lock.unlock();
        }
    }

    /** Stops the thread. Operations that still wait fail. */
    @Override
    public void close() {
        lock.lock();
        try {
            isStopping = true;
        } finally {
            lock.unlock();
        }
        thread.interrupt();
        onNotLeader();
    }
}
