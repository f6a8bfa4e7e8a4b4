package io.holdfast.server.proposer;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.keyspace.CommandLevels;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.overload.RequestMemory;
import io.holdfast.server.overload.Reservation;
import io.holdfast.server.proposer.EntryLog.Fate;
import io.holdfast.server.proposer.NoAnswerException.Why;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import io.holdfast.statemachine.codec.Entry;
import io.holdfast.statemachine.ratis.ReplicaListener;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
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
 * Creates the log entries of the leader: collects the commands of all connections while an entry is in flight, puts
 * them into the next one with the present lease time, and creates an entry without commands (a tick) when a lease is
 * due. See "The path of a request" and "Lease time" in {@code docs/contributors/architecture.md}.
 *
 * <p>The {@link Inbox} decides which operations enter an entry, and {@link EntryAnswers} answers them.
 *
 * <p>If only reads wait and no tick is due, a <em>barrier</em> takes the place of the entry: a round of heartbeats that
 * writes nothing. All earlier entries are applied by then, so the state contains whatever any node has answered.
 *
 * <p>Only one entry is in flight at a time. Several would not be faster, and Raft would not notice a lost majority
 * while its log is never idle. If an entry takes longer than the election timeout, its callers are told that the
 * outcome is unknown, and nothing new is accepted until the entry is decided. A barrier that takes so long is dropped,
 * because it has no outcome to wait for.
 */
public final class Proposer implements ReplicatedStore, ReplicaListener, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Proposer.class);
    private static final String NO_MAJORITY = "this node is the leader, but no majority answers";

    /** The thread tests its conditions at least this often, so that no wait depends on being woken. */
    private static final long MAX_PARK_NANOS = Duration.ofSeconds(1).toNanos();

    /** For entries with up to this many operations, waking another thread costs more than the work. */
    private static final int MAX_SMALL_ENTRY_COMMANDS = 4;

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
    private volatile @Nullable InFlightEntry inFlight;
    private OptionalLong nextDeadlineNanos = OptionalLong.empty();
    private long lastProposalId;

    // When the thread last began to wait, and for how long.
    private long waitSinceNanos;
    private long waitNanos = Long.MAX_VALUE;

    private boolean wasLastEntrySmall;
    // True until the log has returned from its call. An entry that overtook this one could have an earlier lease time.
    private boolean isAppending;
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
        InFlightEntry entry = null;
        lock.lock();
        try {
            refusal = refusal();
            if (refusal == null && !inbox.offer(pending)) {
                refusal = new NoAnswerException(
                        Why.OVERLOADED,
                        "queue full: " + config.maxQueuedCommands() + " commands are waiting; try again later");
            } else if (refusal == null && inFlight == null && (inbox.size() == 1 || delay.isComplete(inbox.size()))) {
                entry = startOrWake(pending); // otherwise the end of the entry in flight wakes the thread
            }
        } finally {
            lock.unlock();
        }
        if (refusal != null) {
            pending.fail(refusal);
        } else if (entry != null) {
            send(entry);
        }
    }

    /**
     * Starts a small entry that is due on the caller's thread, or else wakes the proposer's thread. Called with the
     * lock held.
     *
     * @return the entry that the caller must send
     */
    private @Nullable InFlightEntry startOrWake(PendingOperation last) {
        if (!wasLastEntrySmall
                || inbox.size() > MAX_SMALL_ENTRY_COMMANDS
                || last.bytes() > RequestMemory.SMALL_BYTES
                || waker == null
                || nanosToWait() > 0) {
            wake();
            return null;
        }
        InFlightEntry entry = startEntry();
        wakeIfLate();
        return entry;
    }

    /**
     * Waking a thread is costly. It is not needed if the thread wakes up in time by itself. Called with the lock held.
     */
    private void wakeIfLate() {
        if (nanosToWait() < waitNanos - (nanoTime.getAsLong() - waitSinceNanos)) {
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
        return isOverdue() ? new NoAnswerException(Why.NOT_LEADER, NO_MAJORITY) : null;
    }

    private boolean isOverdue() {
        InFlightEntry entry = inFlight;
        return entry != null && entry.isOverdue;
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
        InFlightEntry entry;
        boolean isConfirmed;
        lock.lock();
        try {
            checkOverdue();
            long wait = nanosToWait();
            if (wait > 0) {
                waitSinceNanos = nanoTime.getAsLong();
                waitNanos = wait;
                return wait;
            }
            isConfirmed = inFlight != null;
            entry = inFlight == null ? startEntry() : inFlight;
        } finally {
            lock.unlock();
        }
        if (isConfirmed) {
            answers.deliver(replica.read(table -> endBarrier(entry, table)));
        } else {
            send(entry);
        }
        return 0;
    }

    /** Called with the lock held. */
    private InFlightEntry startEntry() {
        LeaseClock leases = Objects.requireNonNull(clock);
        delay.entryStarted(inbox.size());
        // The backlog stays in the inbox, because requests are smaller than their answers (invariant I8).
        Batch batch = inbox.takeBatch(2 * config.maxEntryCommands() - answers.backlog());
        long leaseTimeNanos = leases.peek();
        boolean isBarrier = batch.needsOnlyBarrier()
                && leaseTimeNanos < nextDeadlineNanos.orElse(Long.MAX_VALUE)
                && nanosUntilTick(leases) > 0;
        long id = ++lastProposalId;
        Entry entry = isBarrier
                ? null
                : new Entry(
                        id,
                        leases.stamp(),
                        level.value < FeatureLevel.WALL_TIMES ? 0 : Math.max(0, wallTimeMillis.getAsLong()),
                        batch.commands());
        InFlightEntry next = new InFlightEntry(id, nanoTime.getAsLong(), batch, entry);
        next.readNanos = leaseTimeNanos;
        inFlight = next;
        isAppending = true;
        wasLastEntrySmall = batch.size() <= MAX_SMALL_ENTRY_COMMANDS;
        return next;
    }

    /** {@return the time until the next entry; 0 if it is due. Called with the lock held} */
    private long nanosToWait() {
        long now = nanoTime.getAsLong();
        if (inFlight != null) {
            if (inFlight.isConfirmed) {
                return 0;
            }
            long untilOverdue = config.watchdog().toNanos() - (now - inFlight.sinceNanos);
            return inFlight.isOverdue ? Long.MAX_VALUE : Math.max(1, untilOverdue);
        }
        if (clock == null || isAppending) {
            return Long.MAX_VALUE;
        }
        if (inbox.isEmpty()) {
            return nanosUntilTick(clock);
        }
        return inbox.size() < config.maxEntryCommands() ? delay.nanosToWait(now, inbox.size()) : 0;
    }

    private long nanosUntilTick(LeaseClock leases) {
        return nextDeadlineNanos.isEmpty()
                ? Long.MAX_VALUE
                : leases.nanosUntilTick(
                        nextDeadlineNanos.getAsLong(), config.tickMaxInterval().toNanos());
    }

    private void send(InFlightEntry started) {
        if (started.entry == null) {
            confirmLeadership(started.proposalId);
        } else {
            append(started.entry);
        }
    }

    private void confirmLeadership(long proposalId) {
        CompletableFuture<Boolean> isLeader;
        try {
            isLeader = log.confirmLeadership();
        } catch (RuntimeException e) {
            LOG.error("The log failed to confirm that this node leads", e);
            isLeader = CompletableFuture.completedFuture(false);
        } finally {
            endAppending();
        }
        var unused = isLeader.whenComplete((isConfirmed, error) -> {
            if (error == null && isConfirmed) {
                confirmed(proposalId);
            } else {
                failInFlight(
                        proposalId, () -> new NoAnswerException(Why.NOT_LEADER, "this node is no longer the leader"));
            }
        });
    }

    /** Leaves the reads to the proposer's thread, because the thread of the caller sends heartbeats. */
    private void confirmed(long proposalId) {
        lock.lock();
        try {
            if (inFlight != null && inFlight.proposalId == proposalId) {
                inFlight.isConfirmed = true;
                wake();
            }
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
            if (!barrier.equals(inFlight)) {
                return deliveries;
            }
            readNanos = barrier.readNanos;
        } finally {
            lock.unlock();
        }
        answers.answerReads(barrier.batch, table, readNanos, deliveries);
        finish(barrier, 0, deliveries.size());
        return deliveries;
    }

    /** Fails the operations of an entry or barrier, unless it has ended already. */
    private void failInFlight(long proposalId, Supplier<NoAnswerException> failure) {
        InFlightEntry entry;
        lock.lock();
        try {
            entry = inFlight;
            if (entry == null || entry.proposalId != proposalId) {
                return;
            }
            end(entry, entry.batch.size());
        } finally {
            lock.unlock();
        }
        answerThread.execute(() -> entry.batch.fail(failure.get()));
    }

    private void append(Entry entry) {
        CompletableFuture<Fate> fate;
        try {
            fate = log.append(entry);
        } catch (RuntimeException e) {
            LOG.error("The log failed to append entry {}", entry.proposalId(), e);
            fate = CompletableFuture.completedFuture(Fate.UNKNOWN);
        } finally {
            endAppending();
        }
        // A committed entry was already taken by onApplied.
        var unused = fate.whenComplete((end, error) -> failInFlight(
                entry.proposalId(),
                () -> error == null && end == Fate.REFUSED
                        ? new NoAnswerException(Why.NOT_LEADER, "the leader changed before the command was in the log")
                        : leadershipLost()));
    }

    private void endAppending() {
        lock.lock();
        try {
            isAppending = false;
            if (inFlight == null) {
                wake(); // the entry has ended already, and the next one had to wait
            }
        } finally {
            lock.unlock();
        }
    }

    private static NoAnswerException leadershipLost() {
        return new NoAnswerException(Why.OUTCOME_UNKNOWN, "this node lost leadership while the command was under way");
    }

    private static NoAnswerException noMajorityInTime() {
        return new NoAnswerException(Why.OUTCOME_UNKNOWN, "no majority answered in time");
    }

    /** Ends an entry or barrier that has run, unless this node has lost leadership meanwhile. */
    private void finish(InFlightEntry entry, long applyNanos, int answered) {
        lock.lock();
        try {
            if (entry.equals(inFlight)) {
                if (!entry.isOverdue) {
                    inbox.finish(entry.batch, applyNanos);
                }
                end(entry, answered);
            }
        } finally {
            lock.unlock();
        }
    }

    /**
     * Lets the next entry start. Called with the lock held.
     *
     * @param answered how many callers get an answer now, and may send their next request
     */
    private void end(InFlightEntry entry, int answered) {
        inFlight = null;
        long now = nanoTime.getAsLong();
        long ofDoors = entry.entry == null
                ? 0
                : entry.entry.commands().stream()
                        .filter(Command.OnKeyspace.class::isInstance)
                        .count();
        delay.entryEnded(now, now - entry.sinceNanos, answered, inbox.size(), (int) ofDoors);
        entryEnded.signalAll();
        if (inbox.isEmpty()) {
            wakeIfLate();
        } else {
            wake();
        }
    }

    /** Answers the callers if the entry or barrier in flight takes too long. Called with the lock held. */
    private void checkOverdue() {
        InFlightEntry entry = inFlight;
        if (entry == null
                || entry.isOverdue
                || entry.isConfirmed
                || nanoTime.getAsLong() - entry.sinceNanos < config.watchdog().toNanos()) {
            return;
        }
        if (entry.entry == null) {
            failInFlight(entry.proposalId, Proposer::noMajorityInTime);
            return;
        }
        entry.isOverdue = true;
        LOG.warn(
                "No majority answered for {} ms: {} callers are told that the outcome is unknown",
                config.watchdog().toMillis(),
                entry.batch.size());
        List<PendingOperation> notSent = inbox.takeAll();
        answerThread.execute(() -> {
            entry.batch.fail(noMajorityInTime());
            notSent.forEach(it -> it.fail(new NoAnswerException(Why.NOT_LEADER, NO_MAJORITY)));
            answers.failWaiters("no majority answers; repeat the request, which keeps its place in the queue");
        });
    }

    /**
     * Tells whether delivering the answers of an entry takes little time. Must be called before {@link #onApplied}.
     *
     * @param entry an entry that was just applied
     * @param applied its results
     * @return whether this node has created it, and it has a few commands and events. Answers to reads and to commands
     *     of keyspaces can be large
     */
    public boolean hasFewAnswers(Entry entry, Applied applied) {
        if (entry.commands().size() > MAX_SMALL_ENTRY_COMMANDS
                || applied.events().size() > 2 * MAX_SMALL_ENTRY_COMMANDS) {
            return false;
        }
        lock.lock();
        try {
            return inFlight != null
                    && inFlight.proposalId == entry.proposalId()
                    && inFlight.batch.size() == entry.commands().size()
                    && entry.commands().stream().noneMatch(Command.OnKeyspace.class::isInstance);
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void beforeApply() {
        applyStartNanos = OptionalLong.of(nanoTime.getAsLong());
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
            if (inFlight != null) {
                inFlight.readNanos = 0; // the entry can be from a later leader, whose lease clock is behind
            }
            own = inFlight != null && inFlight.proposalId == entry.proposalId() ? inFlight : null;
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
        level = new Level(table.featureLevel(), table.commandLevels(), table.appliedIndex(), table.clockNanos());
    }

    @Override
    public void onLeaderReady(long term, LockTable table) {
        updateFeatureLevel(table);
        InFlightEntry undecided;
        lock.lock();
        try {
            clock = new LeaseClock(
                    nanoTime,
                    table.clockNanos(),
                    config.failoverGrace().toNanos(),
                    config.tickMaxStep().toNanos());
            nextDeadlineNanos = table.nextDeadlineNanos();
            // An entry of an earlier term is decided by now, but this node will not learn how.
            undecided = inFlight;
            inFlight = null;
        } finally {
            lock.unlock();
        }
        if (undecided != null) {
            answerThread.execute(() -> undecided.batch.fail(leadershipLost()));
        }
        wake();
        LOG.info("This node leads term {}, from log index {}", term, table.appliedIndex());
    }

    @Override
    public void onNotLeader() {
        List<PendingOperation> notSent;
        InFlightEntry undecided;
        lock.lock();
        try {
            clock = null;
            notSent = inbox.takeAll();
            undecided = inFlight;
            inFlight = null;
            entryEnded.signalAll();
        } finally {
            lock.unlock();
        }
        answerThread.execute(() -> {
            notSent.forEach(it -> it.fail(new NoAnswerException(Why.NOT_LEADER, "this node is no longer the leader")));
            if (undecided != null) {
                undecided.batch.fail(leadershipLost());
            }
            answers.failWaiters("the leader changed; repeat the request, which keeps its place in the queue");
        });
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
        return !isStopping && !isDraining && clock != null && !isOverdue();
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
            while (clock != null && (inFlight != null || !inbox.isEmpty())) {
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
