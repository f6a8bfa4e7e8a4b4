package io.holdfast.core;

import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.history.EventHistory;
import io.holdfast.core.history.ExpiringIdMap;
import io.holdfast.core.history.FinishedRequests;
import io.holdfast.core.history.SharedLabels;
import io.holdfast.core.history.ValuePacking;
import io.holdfast.core.image.DirtyRecords;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.ImageKey;
import io.holdfast.core.image.StoreImage;
import io.holdfast.core.jobs.JobKeyspace;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.keyspace.LockChange;
import io.holdfast.core.keyspace.PendingLockChanges;
import io.holdfast.core.model.ClientOrigin;
import io.holdfast.core.model.CountsByName;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.model.SessionId;
import io.holdfast.core.model.SortedIndex;
import io.holdfast.core.view.HoldView;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of the store at one log index. It contains data and lookups; other classes contain the rules.
 */
final class State {
    /** With the values that operators have set. */
    Limits limits;

    /** The limits that operators have set. */
    final Map<Limit, Integer> setLimits = new EnumMap<>(Limit.class);

    final SortedIndex<LockName, Lock> locks = new SortedIndex<>();
    final SortedIndex<SessionId, LeaseState.OfSession> sessions = new SortedIndex<>();

    final CountsByName locksByNamespace = new CountsByName();
    final CountsByName sessionsByNamespace = new CountsByName();

    /** The holds, and the locks that the waiters wait for. */
    final CountsByName locksByPrincipal = new CountsByName();

    final CountsByName sessionsByPrincipal = new CountsByName();

    /** The part of {@link StoreRoom#bytes} that counts for each principal. */
    final CountsByName bytesByPrincipal = new CountsByName();

    final SharedLabels labels = new SharedLabels();

    /** The encoded {@link ClientOrigin} of the keyspace command that is being executed; otherwise empty. */
    private String origin = "";

    final DeadlineHeap deadlines = new DeadlineHeap();
    final FinishedRequests finished;
    final ExpiringIdMap<SessionId, EndReason> endedSessions;

    /**
     * Changed sessions, holds, waiters and lock-delays. Each change must be marked here. The histories track their own
     * changes.
     */
    final DirtyRecords dirty = new DirtyRecords(bytesByPrincipal);

    /** The waiting requests. A request for a set of locks counts once. */
    int waiterCount;

    final WaitQueue.ByAge waiters = new WaitQueue.ByAge();
    final WaitQueue.ByTransaction transactionWaiters = new WaitQueue.ByTransaction();

    /** Sessions, keys, and holds and waiters of one-shot owners. */
    int leaseCount;

    /** The keyspaces of other protocols by id. They track their own changes. */
    final NavigableMap<String, HostedKeyspace> keyspaces = new TreeMap<>();

    final PendingLockChanges lockChanges = new PendingLockChanges();

    /** Stored from {@link ReplayLevels#EVENTS} on. */
    final EventHistory events;

    /** Not part of the digest, because a restored store has the state of its backup. */
    final StoreImage.Restores restores;

    final StoreRoom room = new StoreRoom(this);
    final StateRecords records = new StateRecords(this);

    private final List<Event> newEvents = new ArrayList<>();
    private long appliedIndex;
    private long clockNanos;
    private long lastToken;
    private long lastSequence;
    private int featureLevel;
    private boolean sharesAreOffByDefault;

    /** Creates a state with the values of the store record, but without locks and sessions. */
    State(Limits limits, StoreImage store) {
        this.limits = limits;
        this.finished = new FinishedRequests(limits, store);
        this.endedSessions = new ExpiringIdMap<>(
                limits.finishedRequests(),
                limits.dedupeWindowNanos(),
                store.ended(),
                new ExpiringIdMap.Form<>(
                        SessionId::new, Image.OfEnded::new, ImageKey.OfEnded::new, ValuePacking.END_REASON));
        this.events = new EventHistory(limits.events(), limits.eventBytes(), store.events());
        this.restores = store.restores();
        this.appliedIndex = store.appliedIndex();
        this.clockNanos = store.clockNanos();
        this.lastToken = store.lastToken();
        this.lastSequence = store.lastSequence();
        this.featureLevel = store.featureLevel();
        if (store.sharesAreOffByDefault()) {
            switchSharesOffByDefault();
        }
        store.limits().forEach(this::setLimit);
    }

    private void switchSharesOffByDefault() {
        sharesAreOffByDefault = true;
        Limit.SHARES.forEach(share -> limits = limits.with(share, defaultOf(share)));
    }

    int defaultOf(Limit limit) {
        return sharesAreOffByDefault && Limit.SHARES.contains(limit) ? limit.highest() : limit.usual();
    }

    void setLimit(Limit limit, int most) {
        setLimits.put(limit, most);
        limits = limits.with(limit, most);
    }

    void addSession(LeaseState.OfSession session) {
        sessions.add(session.id(), session);
        sessionsByNamespace.add(session.namespace());
        sessionsByPrincipal.add(session.principal());
    }

    void removeSession(LeaseState.OfSession session) {
        sessions.remove(session.id());
        sessionsByNamespace.remove(session.namespace());
        sessionsByPrincipal.remove(session.principal());
    }

    /** Starts the next entry. The lease clock never goes back, even if the entry has an earlier time. */
    void advanceTo(Position next) {
        if (next.index() <= appliedIndex) {
            throw new IllegalArgumentException(
                    "log index is " + next.index() + "; it must be greater than the last one, " + appliedIndex);
        }
        appliedIndex = next.index();
        clockNanos = Math.max(clockNanos, next.leaseTimeNanos());
        if (featureLevel >= ReplayLevels.WALL_TIMES) {
            events.beginEntry(next.wallTimeMillis());
        }
        finished.forgetOld(clockNanos);
        endedSessions.forgetOld(clockNanos);
    }

    long appliedIndex() {
        return appliedIndex;
    }

    long clockNanos() {
        return clockNanos;
    }

    FencingToken nextToken() {
        FencingToken token = FencingToken.next(lastToken, appliedIndex);
        lastToken = token.value();
        return token;
    }

    long lastToken() {
        return lastToken;
    }

    long lastSequence() {
        return lastSequence;
    }

    boolean sharesAreOffByDefault() {
        return sharesAreOffByDefault;
    }

    long nextSequence() {
        return ++lastSequence;
    }

    int featureLevel() {
        return featureLevel;
    }

    /** {@return the new level} */
    int raiseFeatureLevel(int level, int storeMib) {
        if (featureLevel < ReplayLevels.STORE_BYTES && storeMib != 0) {
            setLimit(Limit.STORE_MIB, storeMib);
        }
        if (featureLevel < ReplayLevels.EVENTS && level >= ReplayLevels.EVENTS) {
            events.skipUpTo(appliedIndex, clockNanos);
        }
        int before = featureLevel;
        featureLevel = Math.max(featureLevel, level);
        boolean reachesShares = before < ReplayLevels.STORE_SHARES && featureLevel >= ReplayLevels.STORE_SHARES;
        // A new cluster leaves level 1 as soon as it has a leader.
        boolean keepsRoom =
                reachesShares && before > ReplayLevels.FIRST && featureLevel >= ReplayLevels.NO_LIMITS_FROM_UPGRADE;
        if (keepsRoom) {
            keepRoom();
        }
        if (featureLevel > before) {
            keyspaces.values().forEach(keyspace -> keyspace.onLevelRaised(before, level));
        }
        if (reachesShares && !keepsRoom) {
            startShares();
        }
        if (before < ReplayLevels.REFUSED_RENEWALS && featureLevel >= ReplayLevels.REFUSED_RENEWALS) {
            deleteRevokedKeys();
        }
        return featureLevel;
    }

    /** A key that was revoked at a lower level still exists, and its renewals would no longer extend its hold. */
    private void deleteRevokedKeys() {
        for (Lock lock : locks.sorted().values()) {
            Hold hold = lock.holders.first();
            HostedKeyspace keyspace = hold == null || hold.notice == null ? null : keyspaces.get(hold.lease.keyspace());
            if (hold != null && keyspace != null) {
                keyspace.holdEnded(hold.name());
            }
        }
    }

    /** Switches the shares off, and raises the limits that operators have set by the data that now counts for them. */
    private void keepRoom() {
        switchSharesOffByDefault();
        IntSummaryStatistics requests = keyspaces.values().stream()
                .flatMap(keyspace -> keyspace.futureRequests().stream())
                .mapToInt(Integer::intValue)
                .summaryStatistics();
        for (Limit limit : List.of(Limit.LEASES, Limit.LOCKS, Limit.LOCKS_PER_NAMESPACE, Limit.LOCKS_PER_PRINCIPAL)) {
            raiseIfSet(limit, requests.getSum());
        }
        raiseIfSet(Limit.WAITERS_PER_LOCK, requests.getMax() - 1L);
    }

    private void raiseIfSet(Limit limit, long added) {
        if (added > 0 && setLimits.getOrDefault(limit, 0) > 0) {
            setLimit(limit, (int) Math.min(limit.highest(), limits.most(limit) + added));
        }
    }

    /**
     * Starts the limits for data and principals above what the store uses: by half of that, or by half of the free room
     * if that is less. Existing keys count for a principal once it enlarges them, so all of them could be its own.
     */
    private void startShares() {
        int used = room.percentOfStore(room.bytes());
        int least = Math.min(100, used + Math.ceilDiv(Math.min(used, Math.max(0, 100 - used)), 2));
        for (Limit limit : Limit.SHARES) {
            if (least > limits.most(limit)) {
                setLimit(limit, least);
            }
        }
    }

    /**
     * Marks the snapshot records that contain this lease, after a change of its times. A small renewal must not read
     * the values of a whole set of locks (invariant I8).
     */
    void markDirty(LeaseState lease) {
        lease.records().forEach(dirty::changedWithSameSize);
    }

    /** Whether something is due that no entry has expired yet, because one entry expires a limited number. */
    boolean hasDue() {
        return deadlines.hasDue(clockNanos);
    }

    JobKeyspace jobs() {
        return (JobKeyspace) Objects.requireNonNull(keyspaces.get(JobKeyspace.TYPE.id()));
    }

    void emit(Event event) {
        newEvents.add(event);
        if (keyspaces.get(JobKeyspace.TYPE.id()) instanceof JobKeyspace jobs) {
            jobs.onEvent(event);
        }
        if (featureLevel >= ReplayLevels.EVENTS) {
            events.add(appliedIndex, clockNanos, event);
        }
    }

    /** Records a change for the keyspaces. The id is that of the keyspace whose request has changed, or empty. */
    void tellKeyspaces(String keyspace, LockChange change) {
        if (featureLevel >= ReplayLevels.LOCK_CHANGES) {
            lockChanges.add(keyspace, change);
        }
    }

    /** Lets the other keyspaces request a lock first. The id is that of the keyspace that uses it, or empty. */
    void beforeUse(String keyspace, LockName name) {
        if (featureLevel >= ReplayLevels.LEASED_KEYS_ARE_LOCKS) {
            keyspaces.forEach((id, other) -> {
                if (!id.equals(keyspace)) {
                    other.beforeOtherProtocol(name);
                }
            });
        }
    }

    /** {@return the label to store for a lease that a keyspace requests now} */
    String labelWithOrigin(String label) {
        return labels.share(ClientOrigin.attach(label, origin));
    }

    /**
     * {@return the lock that clients of another protocol hold or wait for, and write in the same way as this name} No
     * new client gets the name meanwhile, because both would believe that they hold the same lock.
     */
    Optional<Lock> lockSpelled(LockName name) {
        if (featureLevel < ReplayLevels.PATHS_EXCLUDE_NAMES) {
            return Optional.empty();
        }
        for (Map.Entry<String, HostedKeyspace> keyspace : keyspaces.entrySet()) {
            Lock lock = keyspace.getValue().lockSpelled(name).map(locks::get).orElse(null);
            if (lock != null && lock.isUsedBy(keyspace.getKey())) {
                return Optional.of(lock);
            }
        }
        return Optional.empty();
    }

    /** Refuses a new request for a name that is {@linkplain #lockSpelled in use as another lock}. */
    Optional<Outcome> refusalOfSpelling(LockName name) {
        return lockSpelled(name).map(lock -> new Outcome.OtherSpelling(name, lock.name));
    }

    /** Runs a part of a command whose new leases have this origin. */
    <T> T withOrigin(String encoded, Supplier<T> work) {
        String before = origin;
        origin = encoded;
        try {
            return work.get();
        } finally {
            origin = before;
        }
    }

    int newEventCount() {
        return newEvents.size();
    }

    List<Event> takeEvents() {
        List<Event> taken = List.copyOf(newEvents);
        newEvents.clear();
        return taken;
    }

    Lock getOrCreateLock(LockName name, int capacity) {
        Lock existing = locks.get(name);
        if (existing != null) {
            return existing;
        }
        Lock lock = new Lock(name, capacity);
        locks.add(name, lock);
        name.namespace().ifPresent(locksByNamespace::add);
        return lock;
    }

    void removeLock(Lock lock) {
        if (!lock.isRemoved) {
            lock.isRemoved = true;
            locks.remove(lock.name);
            lock.name.namespace().ifPresent(locksByNamespace::remove);
            tellKeyspaces("", new LockChange.Freed(lock.name));
        }
    }

    void addWaiter(QueuedWaiter waiter) {
        waiterCount++;
        waiters.add(waiter);
        transactionWaiters.add(waiter);
        waiter.lease.attach(waiter);
        locksByPrincipal.add(waiter.lease.principal(), waiter.requested.size());
        waiter.locks = waiter.requested.stream()
                .map(requested -> getOrCreateLock(
                        requested.name(), requested.terms().mode().capacity()))
                .toList();
        waiter.locks.forEach(lock -> lock.queue = lock.queue.with(waiter));
        if (waiter.lease.waitCount() == 2) {
            waiter.lease.waits().forEach(this::updateMultiWaiter);
        } else {
            updateMultiWaiter(waiter);
        }
    }

    void removeWaiter(QueuedWaiter waiter) {
        for (RequestedLock requested : waiter.requested) {
            Lock lock = Objects.requireNonNull(locks.get(requested.name()));
            lock.queue = lock.queue.without(waiter);
        }
        waiterCount--;
        waiters.remove(waiter);
        transactionWaiters.remove(waiter);
        waiter.lease.detach(waiter);
        locksByPrincipal.remove(waiter.lease.principal(), waiter.requested.size());
        if (waiter.lease.waitCount() == 1) {
            waiter.lease.waits().forEach(this::updateMultiWaiter);
        }
    }

    private void updateMultiWaiter(QueuedWaiter waiter) {
        boolean isMultiWaiter = waiter.isForSet() || waiter.lease.waitCount() > 1;
        for (RequestedLock requested : waiter.requested) {
            Objects.requireNonNull(locks.get(requested.name())).queue.setMultiWaiter(waiter, isMultiWaiter);
        }
    }

    @Nullable
    Lock lock(LockName name) {
        return locks.get(name);
    }

    Optional<HoldView> holder(LockName name) {
        Lock lock = locks.get(name);
        return lock == null ? Optional.empty() : lock.holder(clockNanos);
    }

    /**
     * Whether a lease is from a backup. Its holds keep others out until it expires, but it is never renewed, and they
     * are never granted again. Its owner can have released them since, and others can have got greater tokens
     * (invariant I2). The owner may also have acquired locks after the backup. A refused renewal is the only way to
     * tell it that they are lost (invariant I10).
     */
    boolean isFromBackup(LeaseState lease) {
        return lease.sequence <= restores.lastSequence();
    }

    /**
     * Whether a waiter must leave its queue because of a restore: its client could never receive the grant. The request
     * of a keyspace stays as long as its key, from which its client learns of a grant.
     */
    boolean isEndedByRestore(QueuedWaiter waiter) {
        return restores.endsWaits()
                && isFromBackup(waiter.lease)
                && waiter.lease.keyspace().isEmpty();
    }

    StoreImage image() {
        List<StoreImage.Memory> memories = finished.states();
        return new StoreImage(
                appliedIndex,
                clockNanos,
                lastToken,
                lastSequence,
                featureLevel,
                memories.get(0),
                endedSessions.image(),
                events.image(),
                setLimits,
                restores,
                memories.get(1),
                memories.get(2),
                sharesAreOffByDefault);
    }
}
