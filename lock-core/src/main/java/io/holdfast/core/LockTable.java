package io.holdfast.core;

import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.history.EventsAfter;
import io.holdfast.core.history.HeldAt;
import io.holdfast.core.history.HistoryView;
import io.holdfast.core.image.Changes;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.StoreImage;
import io.holdfast.core.jobs.JobKeyspace;
import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.keyspace.CommandLevels;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.keyspace.KeyspaceEntry;
import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.SessionId;
import io.holdfast.core.view.HoldAge;
import io.holdfast.core.view.HoldOrigin;
import io.holdfast.core.view.LimitView;
import io.holdfast.core.view.LockView;
import io.holdfast.core.view.SessionLocksView;
import io.holdfast.core.view.SessionView;
import io.holdfast.core.view.TokenStatus;
import io.holdfast.core.view.WaitExplanation;
import io.holdfast.core.view.WaitForGraph;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The replicated lock table: executes log entries and answers queries about locks and sessions. All rules about locks
 * are in this package.
 *
 * <p>Not thread safe. One thread applies entries, and no other thread may read meanwhile.
 */
public final class LockTable {
    /** The work of a change of the table that causes an event, in the units of {@link Budget}. */
    private static final long EVENT_WORK = 100;

    private static final int MAX_EXAMINED_WAITERS = 10_000;

    private final State state;
    private final LeaseTable leases;
    private final Requests requests;
    private final Ownership ownership;
    private final LockHistory lockHistory;
    private final DeadlockDetector deadlocks;
    private final CommandLevels commandLevels;

    /** The work of the last entry before its first command, and after each command. */
    private long[] workAfterCommand = {};

    /** The lease time of the present call of {@link #readAt}, or 0. It is no part of the state. */
    private long readNanos;

    /**
     * Creates the empty table of a new cluster.
     *
     * @param limits the limits of the store, the same on every node
     */
    public LockTable(Limits limits) {
        this(limits, List.of());
    }

    /**
     * Creates the empty table of a new cluster, with keyspaces for clients of other protocols.
     *
     * @param limits the limits of the store, the same on every node
     * @param keyspaces the types of the keyspaces, the same on every node
     */
    public LockTable(Limits limits, List<KeyspaceType> keyspaces) {
        this(limits, StoreImage.NEW, List.of(), keyspaces);
    }

    private LockTable(Limits limits, StoreImage store, Iterable<Image> images, List<KeyspaceType> others) {
        List<KeyspaceType> types =
                Stream.concat(others.stream(), Stream.of(JobKeyspace.TYPE)).toList();
        state = new State(limits, store);
        RequestHistory requestHistory = new RequestHistory(state);
        GrantOperations grants = new GrantOperations(state, requestHistory);
        leases = new LeaseTable(state, grants);
        deadlocks = new DeadlockDetector(state);
        requests = new Requests(state, grants, leases, requestHistory, deadlocks);
        ownership = new Ownership(state);
        lockHistory = new LockHistory(state);
        commandLevels = new CommandLevels(types);
        Map<String, KeyspaceType.Loader> loaders = new TreeMap<>();
        for (KeyspaceType type : types) {
            loaders.put(type.id(), type.loader(new KeyspaceHolds(type.id(), state, grants, leases)));
        }
        StateRestorer.restore(state, store, images, loaders);
    }

    /**
     * Restores a table from the records of a snapshot. It continues exactly like the table that the snapshot was taken
     * from, and {@link #takeChanges} returns only later changes.
     *
     * <p>A cluster that starts a new log first raises the index with {@link StoreImage#at}, so that the tokens continue
     * to grow.
     *
     * @param limits the limits of the store, the same as before
     * @param store the record of the whole store
     * @param images all other records, grouped as sessions, holds, waiters, finished requests, ended sessions and
     *     events. The last three groups must be sorted by ordinal; within the others any order is allowed
     * @return the restored table
     * @throws IllegalArgumentException if the records contradict each other; the message names the first wrong record
     */
    public static LockTable restore(Limits limits, StoreImage store, Iterable<Image> images) {
        return restore(limits, store, images, List.of());
    }

    /**
     * Restores a table with keyspaces for clients of other protocols.
     *
     * @param limits as in {@link #restore(Limits, StoreImage, Iterable)}
     * @param store as in {@link #restore(Limits, StoreImage, Iterable)}
     * @param images as in {@link #restore(Limits, StoreImage, Iterable)}; the records of keyspaces in any order
     * @param keyspaces the types of the keyspaces, the same on every node
     * @return the restored table
     * @throws IllegalArgumentException if the records contradict each other or belong to a keyspace without a type
     */
    public static LockTable restore(
            Limits limits, StoreImage store, Iterable<Image> images, List<KeyspaceType> keyspaces) {
        return new LockTable(limits, store, images, keyspaces);
    }

    /**
     * Executes one committed log entry.
     *
     * <p>First advances the lease clock, then expires what is due, then executes the commands in order. The result
     * depends only on the state and the entry, so it is the same on every node (invariant I5).
     *
     * @param position the log index, greater than all earlier ones, and the lease time of the entry
     * @param commands the commands of the entry; empty for a tick
     * @return the outcome of each command in order, and the events for watchers
     * @throws IllegalArgumentException if the index is not greater than the last one; the state is then unchanged
     */
    public Applied apply(Position position, List<Command> commands) {
        state.advanceTo(position);
        leases.expireDue();
        KeyspaceEntry keyspaces =
                new KeyspaceEntry(state.keyspaces, state.lockChanges, state.finished, state.clockNanos());
        keyspaces.expireDue(state.featureLevel());
        List<Outcome> outcomes = new ArrayList<>(commands.size());
        workAfterCommand = new long[commands.size() + 1];
        workAfterCommand[0] = EVENT_WORK * state.newEventCount();
        for (Command command : commands) {
            outcomes.add(run(command, keyspaces));
            keyspaces.endCommand(outcomes.size() - 1);
            workAfterCommand[outcomes.size()] = keyspaces.work() + EVENT_WORK * state.newEventCount();
        }
        return new Applied(position, outcomes, state.takeEvents(), keyspaces.messages());
    }

    private Outcome run(Command command, KeyspaceEntry keyspaces) {
        int needed = commandLevels.of(command);
        if (needed > state.featureLevel()) {
            return new Outcome.FeatureLevelTooLow(needed, state.featureLevel());
        }
        Optional<Outcome> refusal =
                state.featureLevel() < ReplayLevels.LEASE_OWNERSHIP ? Optional.empty() : ownership.refusal(command);
        return refusal.isPresent() ? refusal.get() : execute(command, keyspaces);
    }

    private Outcome execute(Command command, KeyspaceEntry keyspaces) {
        return switch (command) {
            case Command.FromPrincipal(String sender, Command.RenewSessions renew) ->
                leases.renew(renew, id -> ownership.refusalOfSession(sender, id).isEmpty());
            case Command.FromPrincipal sent -> execute(sent.command(), keyspaces);
            case Command.Once once -> requests.run(once);
            case Command.OpenSession open -> leases.open(open);
            case Command.CloseSession close -> leases.close(close);
            case Command.RenewSessions renew -> leases.renew(renew, id -> true);
            case Command.RenewHold renew -> requests.renew(renew);
            case Command.Revoke revoke -> requests.revoke(revoke);
            case Command.SetLimit set -> requests.setLimit(set);
            case Command.RaiseFeatureLevel raise ->
                new Outcome.FeatureLevel(state.raiseFeatureLevel(raise.level(), raise.storeMib()));
            case Command.OnKeyspace on ->
                state.withOrigin(on.origin(), () -> keyspaces.execute(keyspaceOf(on), on, state.featureLevel()));
        };
    }

    /** {@return the feature level that each command needs in this table} */
    public CommandLevels commandLevels() {
        return commandLevels;
    }

    private HostedKeyspace keyspaceOf(Command.OnKeyspace on) {
        HostedKeyspace keyspace = state.keyspaces.get(on.keyspace());
        if (keyspace == null) {
            throw new IllegalArgumentException("this program does not support keyspace " + on.keyspace());
        }
        return keyspace;
    }

    /**
     * Asks the keyspace of a command, see {@link HostedKeyspace#isFromHolder}. Changes nothing.
     *
     * @param command the command
     * @return its answer
     */
    public boolean isFromHolder(Command.OnKeyspace command) {
        return keyspaceOf(command).isFromHolder(command.command());
    }

    /**
     * Returns what a command of the last applied entry has cost, so that the leader can charge its client. The result
     * is not part of the replicated state.
     *
     * @param index the position of the command in that entry
     * @return its work in the units of {@link Budget}, with one unit for each byte of output
     */
    public long workOfCommand(int index) {
        return workAfterCommand[index + 1] - workAfterCommand[index];
    }

    /**
     * Returns a keyspace.
     *
     * @param type its type, with which this table was created
     * @return the keyspace. It must not be changed, and only be used while no entry is applied
     */
    public HostedKeyspace keyspace(KeyspaceType type) {
        HostedKeyspace keyspace = state.keyspaces.get(type.id());
        if (keyspace == null) {
            throw new IllegalArgumentException("this table has no keyspace " + type.id());
        }
        return keyspace;
    }

    /** {@return the record of jobs} It must only be used while no entry is applied. */
    public JobKeyspace jobs() {
        return state.jobs();
    }

    /**
     * Returns the current outcome of an acquire that was queued earlier: granted, still queued, or ended. Changes
     * nothing.
     *
     * @param acquire the command as it was applied
     * @return the answer that a retry would get, but without renewing the lease
     */
    public Outcome currentOutcome(Command.Acquire acquire) {
        return requests.currentOutcome(acquire);
    }

    /**
     * Returns the current outcome of an acquire of several locks that was queued earlier. Changes nothing.
     *
     * @param all the command as it was applied
     * @return as with {@link #currentOutcome(Command.Acquire)}
     */
    public Outcome currentOutcome(Command.AcquireAll all) {
        return requests.currentOutcome(all);
    }

    /**
     * Tells whether an acquire would have to wait in the present state. Changes nothing.
     *
     * @param acquire an acquire of one or several locks
     * @return whether one of its locks is neither open to it nor held by its owner
     */
    public boolean wouldWait(Command.Once acquire) {
        return switch (acquire) {
            case Command.Acquire it -> wouldWait(it.owner(), it.name(), it.terms());
            case Command.AcquireAll it ->
                it.locks().stream().anyMatch(one -> wouldWait(it.owner(), one.name(), one.terms()));
            default -> false;
        };
    }

    private boolean wouldWait(LeaseOwner owner, LockName name, HoldTerms terms) {
        Lock lock = state.lock(name);
        return lock != null && !lock.isOpenTo(terms.mode()) && lock.holders.of(owner) == null;
    }

    /** {@return the index of the last applied entry; 0 for a new table} */
    public long appliedIndex() {
        return state.appliedIndex();
    }

    /** {@return the lease time, in ns since the cluster was created} */
    public long clockNanos() {
        return state.clockNanos();
    }

    /**
     * Runs a query that sees the ages and remaining times of a later lease time. Changes nothing.
     *
     * @param <T> type of the result
     * @param leaseTimeNanos the lease time, in ns; before {@link #nextDeadlineNanos}. An earlier one than
     *     {@link #clockNanos} has no effect
     * @param query reads this table
     * @return its result
     */
    public <T> T readAt(long leaseTimeNanos, Function<LockTable, T> query) {
        readNanos = leaseTimeNanos;
        try {
            return query.apply(this);
        } finally {
            readNanos = 0;
        }
    }

    private long viewNanos() {
        return Math.max(readNanos, state.clockNanos());
    }

    /**
     * {@return the next lease time at which something expires unless it is renewed, in ns; empty if nothing expires}
     */
    public OptionalLong nextDeadlineNanos() {
        long next = state.deadlines.earliest().map(Expirable::deadlineNanos).orElse(KeyspaceLocks.NO_DEADLINE);
        if (state.featureLevel() >= ReplayLevels.STRICT_KEYS) {
            for (HostedKeyspace keyspace : state.keyspaces.values()) {
                next = Math.min(next, keyspace.nextDeadlineNanos().orElse(next));
            }
        }
        return next == KeyspaceLocks.NO_DEADLINE ? OptionalLong.empty() : OptionalLong.of(next);
    }

    /** {@return the feature level of the store; 1 for a new one} */
    public int featureLevel() {
        return state.featureLevel();
    }

    /** {@return the limits that operators can change, with the current use of each} */
    public List<LimitView> limits() {
        return Stream.of(Limit.values()).map(state.room::view).toList();
    }

    /**
     * Returns one limit with its current use.
     *
     * @param limit the limit
     * @return its value and use. For a limit of namespaces or principals, this reads the counts of all of them
     */
    public LimitView limit(Limit limit) {
        return state.room.view(limit);
    }

    /** {@return the heap that sessions, locks, waiters and keyspaces need, as it counts for {@link Limit#STORE_MIB}} */
    public long bytes() {
        return state.room.bytes();
    }

    /** {@return the value of {@link Limit#STORE_MIB}} */
    public int storeMib() {
        return state.limits.most(Limit.STORE_MIB);
    }

    /** {@return the number of locks that have a holder, a waiter or a lock-delay} */
    public int lockCount() {
        return state.locks.size();
    }

    /** {@return the number of waiting requests} */
    public int waiterCount() {
        return state.waiterCount;
    }

    /**
     * Returns how long the oldest waiter of a protocol has waited. Standbys of elections and members of groups do not
     * count, because they wait for as long as their program is healthy.
     *
     * @param keyspace the id of a keyspace; empty for the clients of the lock table itself
     * @return the time in ns; 0 if there is no such waiter among the oldest 10,000
     */
    public long longestWaitNanos(String keyspace) {
        return state.waiters.of(keyspace).stream()
                .limit(MAX_EXAMINED_WAITERS)
                .filter(deadlocks::blocksThread)
                .findFirst()
                .map(waiter -> Math.max(0, viewNanos() - waiter.queuedAtNanos))
                .orElse(0L);
    }

    /**
     * Returns the protocols that use a lock.
     *
     * @param name the lock
     * @return the keyspaces of its first holders and waiters; an empty id stands for the clients of the lock table
     *     itself
     */
    public SortedSet<String> keyspacesOf(LockName name) {
        SortedSet<String> found = new TreeSet<>();
        Lock lock = state.lock(name);
        if (lock != null) {
            lock.holders.all().stream().limit(MAX_EXAMINED_WAITERS).forEach(it -> found.add(it.lease.keyspace()));
            lock.queue.all().stream().limit(MAX_EXAMINED_WAITERS).forEach(it -> found.add(it.lease.keyspace()));
        }
        return found;
    }

    /**
     * Asks each keyspace for {@linkplain HostedKeyspace#unknownRecipe unknown recipes}, if another protocol uses a
     * lock.
     *
     * @param name the lock
     * @return the first description
     */
    public Optional<String> unknownRecipe(LockName name) {
        SortedSet<String> users = keyspacesOf(name);
        return state.keyspaces.entrySet().stream()
                .filter(it -> users.size() > (users.contains(it.getKey()) ? 1 : 0))
                .flatMap(it -> it.getValue().unknownRecipe(name).stream())
                .findFirst();
    }

    /**
     * Asks the keyspace of a hold, see {@link HostedKeyspace#keysOfSession}.
     *
     * @param name the lock
     * @param token the token of the hold
     * @return a view that is valid until the next entry; empty if no keyspace has such a hold
     */
    public Collection<String> keysOfSession(LockName name, FencingToken token) {
        Lock lock = state.lock(name);
        Hold hold = lock == null ? null : lock.holders.of(token);
        return hold != null && hold.lease instanceof LeaseState.OfKey key
                ? Objects.requireNonNull(state.keyspaces.get(key.keyspace())).keysOfSession(name, key.owner())
                : List.of();
    }

    /**
     * {@return the number of leases: one for each session, each key of a keyspace, and each hold or waiter of a
     * one-shot owner}
     */
    public int leaseCount() {
        return state.leaseCount;
    }

    /**
     * Returns one lock with its holders and waiters.
     *
     * @param name the lock
     * @param maxWaiters the maximum number of waiters to return, ≥ 0
     * @return the lock, or empty if nobody holds it or waits for it
     */
    public Optional<LockView> lock(LockName name, int maxWaiters) {
        return Optional.ofNullable(state.lock(name))
                .map(lock -> lock.view(viewNanos(), maxWaiters))
                .or(() -> jobs().markerHold(name).map(it -> new LockView(name, List.of(it), List.of(), 0, 0)));
    }

    /**
     * Checks whether a fencing token is still valid. The token of an expired hold is not, nor that of a hold from a
     * backup.
     *
     * @param name the lock
     * @param token the token
     * @return whether the token is current, stale, or the lock is free
     */
    public TokenStatus checkToken(LockName name, FencingToken token) {
        Lock lock = state.lock(name);
        Hold newest = lock == null ? null : lock.holders.newest(viewNanos());
        if (lock == null || newest == null) {
            return new TokenStatus.Free();
        }
        Hold hold = lock.holders.of(token);
        return hold != null && !hold.isExpired(viewNanos()) && !hold.isFromBackup
                ? new TokenStatus.Current(hold.view(viewNanos()))
                : new TokenStatus.Stale(newest.token());
    }

    /**
     * Returns who has requested a hold.
     *
     * @param name the lock
     * @param token the token of the hold
     * @return empty if no hold of the lock has this token
     */
    public Optional<HoldOrigin> origin(LockName name, FencingToken token) {
        return Optional.ofNullable(state.lock(name))
                .map(lock -> lock.holders.of(token))
                .map(Hold::origin);
    }

    /**
     * Lists locks in the order of their names.
     *
     * @param prefix only names that start with this text; empty for all
     * @param after only names after this one; empty for all
     * @param maxLocks the maximum number of locks, ≥ 0
     * @param maxWaiters the maximum number of waiters to return for each lock, ≥ 0
     * @return the locks
     */
    public List<LockView> locks(String prefix, String after, int maxLocks, int maxWaiters) {
        List<LockView> found = new ArrayList<>();
        boolean skip = after.compareTo(prefix) >= 0;
        String from = skip ? after : prefix;
        Collection<Lock> candidates = from.isEmpty()
                ? state.locks.sorted().values()
                : state.locks.sorted().tailMap(new LockName(from), !skip).values();
        for (Lock lock : candidates) {
            if (found.size() >= maxLocks || !lock.name.value().startsWith(prefix)) {
                break;
            }
            found.add(lock.view(viewNanos(), maxWaiters));
        }
        return found;
    }

    /**
     * Returns the locks that a principal holds. It examines all holds.
     *
     * @param principal its name
     * @return the names of the locks, sorted
     */
    public List<LockName> locksOf(String principal) {
        return state.locks.sorted().values().stream()
                .filter(lock -> lock.holders.all().stream()
                        .anyMatch(hold -> hold.principal().equals(principal)))
                .map(lock -> lock.name)
                .toList();
    }

    /** Receives the figures of one lock after the other. */
    public interface LockVisitor {
        /**
         * Receives a lock.
         *
         * @param name its name
         * @param waiters the number of its waiters
         * @param heldNanos the time since the grant of its oldest hold, in ns of lease time; -1 if nobody holds it
         */
        void visit(LockName name, int waiters, long heldNanos);
    }

    /**
     * Visits locks in the order of their names. Faster than {@link #locks}, because it creates no views.
     *
     * @param after the last name of the previous call; empty to start with the first lock
     * @param maxLocks the maximum number of locks to visit, ≥ 1
     * @param visitor receives the figures
     * @return the last name; empty if there are no more locks
     */
    public Optional<LockName> visitLocks(Optional<LockName> after, int maxLocks, LockVisitor visitor) {
        return visit(after, maxLocks, lock -> {
            Hold oldest = lock.holders.first();
            visitor.visit(lock.name, lock.queue.size(), oldest == null ? -1 : heldNanos(oldest));
        });
    }

    /**
     * Prevents new grants of an existing lock for a time. Only a restore may call this, because no entry records it.
     */
    public void delayGrants(LockName name, long nanos) {
        leases.startLockDelay(Objects.requireNonNull(state.lock(name)), nanos);
    }

    /**
     * Gives each lease outside the keyspaces its whole TTL again. Only a restore may call this, because no log entry
     * records it. A holder can have renewed its lease after the backup, so its lock must stay blocked for that long
     * (invariant I3).
     */
    public void restartLeases() {
        for (Expirable timed : state.deadlines.all()) {
            if (timed instanceof LeaseState lease && lease.keyspace().isEmpty()) {
                leases.renew(lease);
            }
        }
    }

    /**
     * Visits the oldest hold of each lock, in the order of the names.
     *
     * @param after as in {@link #visitLocks}
     * @param maxLocks as in {@link #visitLocks}
     * @param visitor receives the ages
     * @return the last name; empty if there are no more locks
     */
    public Optional<LockName> visitHoldAges(Optional<LockName> after, int maxLocks, Consumer<HoldAge> visitor) {
        return visit(after, maxLocks, lock -> {
            Hold oldest = lock.holders.first();
            if (oldest != null && !oldest.name().isPeriodMarker()) {
                long held = heldNanos(oldest);
                HoldAge.Kind kind = HoldAge.Kind.of(oldest.terms, held, oldest.lease.shownTtlNanos());
                visitor.accept(new HoldAge(oldest.lease.keyspace(), kind, held));
            }
        });
    }

    private long heldNanos(Hold hold) {
        return Math.max(0, viewNanos() - hold.grantedAtNanos);
    }

    private Optional<LockName> visit(Optional<LockName> after, int maxLocks, Consumer<Lock> visitor) {
        Collection<Lock> remaining = after.map(name -> state.locks.sorted().tailMap(name, false))
                .orElse(state.locks.sorted())
                .values();
        int visited = 0;
        for (Lock lock : remaining) {
            visitor.accept(lock);
            if (++visited == maxLocks) {
                return Optional.of(lock.name);
            }
        }
        return Optional.empty();
    }

    /**
     * Returns one session.
     *
     * @param id the session
     * @return the session, or empty if it does not exist
     */
    public Optional<SessionView> session(SessionId id) {
        return Optional.ofNullable(state.sessions.get(id)).map(session -> session.view(viewNanos()));
    }

    /**
     * Lists sessions in the order of their ids.
     *
     * @param after only ids after this one; empty for all
     * @param maxSessions the maximum number of sessions, ≥ 0
     * @return the sessions
     */
    public List<SessionView> sessions(Optional<SessionId> after, int maxSessions) {
        return after
                .map(id -> state.sessions.sorted().tailMap(id, false))
                .orElse(state.sessions.sorted())
                .values()
                .stream()
                .limit(maxSessions)
                .map(session -> session.view(viewNanos()))
                .toList();
    }

    /**
     * Returns a session with the locks that it holds and waits for.
     *
     * @param id the session
     * @param maxEach the maximum number of held locks, and of awaited locks, ≥ 0
     * @return the session with its locks, or empty if it does not exist
     */
    public Optional<SessionLocksView> sessionLocks(SessionId id, int maxEach) {
        return Optional.ofNullable(state.sessions.get(id)).map(it -> it.viewWithLocks(viewNanos(), maxEach));
    }

    /**
     * Tells whether a hold of a session is being revoked. Reads all its holds, but only if one has ever been.
     *
     * @param id the session
     * @return false also if it does not exist
     */
    public boolean hasRevocationNotice(SessionId id) {
        LeaseState.OfSession session = state.sessions.get(id);
        return session != null && session.hasRevocationNotice();
    }

    /**
     * Explains why an owner waits for a lock. Reads all waiters ahead of it.
     *
     * @param name the lock
     * @param owner the waiting owner
     * @param maxAhead the maximum number of waiters ahead of it to return, ≥ 0
     * @return its position and the waiters ahead of it, or empty if it does not wait for the lock
     */
    public Optional<WaitExplanation> explainWait(LockName name, LeaseOwner owner, int maxAhead) {
        return Optional.ofNullable(state.lock(name)).flatMap(lock -> lock.explainWait(owner, viewNanos(), maxAhead));
    }

    /**
     * Returns the events after a log entry. Events exist from feature level 2 on.
     *
     * @param logIndex the index of that entry, ≥ 0; it need not exist
     * @param maxEvents the maximum number of events, ≥ 0
     * @return the events, or the information that some of them are no longer stored
     */
    public EventsAfter eventsAfter(long logIndex, int maxEvents) {
        return state.events.after(logIndex, maxEvents);
    }

    /**
     * Returns the events from a given one on, for a watcher that continues.
     *
     * @param ordinal the ordinal of the first event
     * @param maxEvents the maximum number of events, ≥ 0
     * @return the events, or the information that some of them are no longer stored
     */
    public EventsAfter eventsFrom(long ordinal, int maxEvents) {
        return state.events.from(ordinal, maxEvents);
    }

    /**
     * Returns the wait-for graph: which owner waits for which.
     *
     * @param maxEdges the maximum number of edges, ≥ 0
     * @return the current graph
     */
    public WaitForGraph waitForGraph(int maxEdges) {
        return deadlocks.graph(maxEdges);
    }

    /**
     * Returns a smaller graph with all deadlocks of the wait-for graph. It skips the waiters that cannot be their
     * cause.
     *
     * @param maxEdges the maximum number of edges, ≥ 0
     * @return the current graph
     */
    public WaitForGraph graphOfBlockers(int maxEdges) {
        return deadlocks.graphOfBlockers(maxEdges);
    }

    /**
     * Returns the locks, without semaphores, that have been held and waited for for some time. Each lists the waiters
     * of that age that can block a thread.
     *
     * @param minAgeNanos that time, in ns
     * @param maxClients the maximum number of their holders and waiters
     * @return no lock if there is only one, which makes no deadlock; empty if they have too many clients
     */
    public Optional<List<LockView>> stalledLocks(long minAgeNanos, int maxClients) {
        return deadlocks.stalledLocks(minAgeNanos, maxClients);
    }

    /**
     * Returns the locks that two clients believe they hold, because of data from before an upgrade.
     *
     * @param max the maximum number of locks for each keyspace, ≥ 1
     * @return the locks; usually none
     */
    public List<LockName> conflicts(int max) {
        List<LockName> found = new ArrayList<>(0);
        state.keyspaces.values().forEach(keyspace -> found.addAll(keyspace.conflicts(max)));
        return found;
    }

    /**
     * Returns the latest events of one lock. Reads all stored events.
     *
     * @param name the lock
     * @param maxEvents the maximum number of events, ≥ 0
     * @return the events
     */
    public HistoryView history(LockName name, int maxEvents) {
        return lockHistory.history(name, maxEvents);
    }

    /**
     * Returns who held a lock just after a log entry, and how these holds ended. Reads all stored events.
     *
     * @param name the lock
     * @param logIndex the index of the entry; it need not exist
     * @return the holders, if they are still known
     */
    public HeldAt heldAt(LockName name, long logIndex) {
        return lockHistory.heldAt(name, logIndex);
    }

    /**
     * Returns who held a lock at a lease time, and how these holds ended.
     *
     * @param name the lock
     * @param leaseTimeNanos the lease time, in ns; entries with exactly this time are included
     * @return the holders, if they are still known
     */
    public HeldAt heldAtTime(LockName name, long leaseTimeNanos) {
        return lockHistory.heldAtTime(name, leaseTimeNanos);
    }

    /**
     * Returns who held a lock at a wall-clock time, and how these holds ended. The wall clocks of leaders can be wrong
     * and can be set back. If the time occurred more than once, the answer is marked as ambiguous.
     *
     * @param name the lock
     * @param wallTimeMillis the time, in ms since 1970-01-01T00:00Z, ≥ 1
     * @return the holders, if they are still known
     */
    public HeldAt heldAtWallTime(LockName name, long wallTimeMillis) {
        return lockHistory.heldAtWallTime(name, wallTimeMillis);
    }

    /** {@return the leader's wall clock in the last entry, in ms since 1970-01-01T00:00Z; 0 if unknown} */
    public long wallTimeMillis() {
        return state.events.wallTimeMillis();
    }

    /** {@return the number of records that {@link #takeChanges} would return} */
    public int changeCount() {
        return state.records.changeCount();
    }

    /**
     * {@return how many of the changed records are finished requests, ended sessions and events. Their number is
     * limited, and {@link #takeChanges} needs little time for them}
     */
    public int historyChangeCount() {
        return state.records.historyChangeCount();
    }

    /** {@return the bytes of the names of deleted locks and keys, which stay in the heap until {@link #takeChanges}} */
    public long deletedBytes() {
        return state.records.deletedBytes();
    }

    /**
     * Returns what has changed since the last call, or since the table was created or restored, and marks it as saved.
     * The cost depends only on the number of changes.
     *
     * <p>The caller must store all changes in the order of the calls. If that fails, the stored snapshot is incomplete
     * and must be replaced: call this method for {@link Changes#store}, and write all {@link #images}, without applying
     * an entry in between.
     *
     * @return the changes
     */
    public Changes takeChanges() {
        return state.records.takeChanges();
    }

    /**
     * Returns all records of the state, except {@link Changes#store}, in the order of their keys. No entry may be
     * applied during the iteration.
     *
     * @return the records, created when the iterator reaches them
     */
    public Iterable<Image> images() {
        return state.records.images();
    }

    /**
     * Returns a hash of the whole state, without the applied index. All nodes have the same digest at the same log
     * index. Reads the whole state.
     *
     * @return 16 hexadecimal digits
     */
    public String digest() {
        return HexFormat.of().toHexDigits(StateDigest.of(state));
    }
}
