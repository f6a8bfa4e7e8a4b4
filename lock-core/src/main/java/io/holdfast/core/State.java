package io.holdfast.core;

import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.history.Digest;
import io.holdfast.core.history.EventHistory;
import io.holdfast.core.history.ExpiringIdMap;
import io.holdfast.core.history.FinishedRequests;
import io.holdfast.core.history.SharedLabels;
import io.holdfast.core.history.ValuePacking;
import io.holdfast.core.image.Changes;
import io.holdfast.core.image.ComputedList;
import io.holdfast.core.image.DirtyRecords;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.ImageKey;
import io.holdfast.core.image.SnapshotRecord;
import io.holdfast.core.image.StoreImage;
import io.holdfast.core.jobs.JobKeyspace;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.keyspace.LockChange;
import io.holdfast.core.keyspace.PendingLockChanges;
import io.holdfast.core.keyspace.StoreShare;
import io.holdfast.core.keyspace.StoreShare.Use;
import io.holdfast.core.model.ClientOrigin;
import io.holdfast.core.model.CountsByName;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HeapSizes;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.model.SessionId;
import io.holdfast.core.model.SortedIndex;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.LimitView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.LongToIntFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of the store at one log index. It contains data and lookups; other classes contain the rules.
 */
final class State {
    private static final int MIB_SHIFT = 20;

    /** Existing sessions and holds can use this much beyond the memory limit, for answers, requests and notices. */
    static final long RESERVE_BYTES = 16L << MIB_SHIFT;

    /** With the values that operators have set. */
    Limits limits;

    /** The limits that operators have set. */
    final Map<Limit, Integer> setLimits = new EnumMap<>(Limit.class);

    final SortedIndex<LockName, Lock> locks = new SortedIndex<>();
    final SortedIndex<SessionId, LeaseState.OfSession> sessions = new SortedIndex<>();

    private final CountsByName locksByNamespace = new CountsByName();
    final CountsByName sessionsByNamespace = new CountsByName();

    /** The holds, and the locks that the waiters wait for. */
    final CountsByName locksByPrincipal = new CountsByName();

    final CountsByName sessionsByPrincipal = new CountsByName();

    /** The part of {@link #bytes} that counts for each principal. */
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

    private int defaultOf(Limit limit) {
        return sharesAreOffByDefault && Limit.SHARES.contains(limit) ? limit.highest() : limit.usual();
    }

    void setLimit(Limit limit, int most) {
        setLimits.put(limit, most);
        limits = limits.with(limit, most);
    }

    /** Refuses a count above a limit. */
    Optional<Outcome> refusalOver(Limit limit, long count) {
        int max = limits.most(limit);
        return count <= max ? Optional.empty() : Optional.of(new Outcome.LimitReached(limit.words(), max));
    }

    /** The heap that the store needs, without the histories, which have fixed limits (invariant I8). */
    long bytes() {
        long bytes = dirty.bytes() + locksByNamespace.bytes() + sessionsByNamespace.bytes();
        for (HostedKeyspace keyspace : keyspaces.values()) {
            bytes += StoreShare.KEYSPACE_COPIES * keyspace.bytes();
        }
        return bytes;
    }

    /** The bytes that are left below the memory limit; negative above it. */
    private long freeBytes() {
        return featureLevel < ReplayLevels.STORE_BYTES
                ? Long.MAX_VALUE
                : ((long) limits.most(Limit.STORE_MIB) << MIB_SHIFT) - bytes();
    }

    /** How much the keyspaces can still grow, if the store may exceed its limit by some bytes. */
    long freeKeyspaceBytes(long reserveBytes) {
        long free = freeBytes();
        return free == Long.MAX_VALUE ? free : Math.max(0, free + reserveBytes) / StoreShare.KEYSPACE_COPIES;
    }

    /** What a principal, or a client without one, can still use. */
    StoreShare share(String principal) {
        return featureLevel < ReplayLevels.STORE_SHARES
                ? StoreShare.UNLIMITED
                : new StoreShare(principal, limits, bytes(), bytesByPrincipal.of(principal));
    }

    /** Refuses about this size of a lock or session if it would exceed a memory limit. Smaller ones can still fit. */
    Optional<Outcome> refusalOfBytes(String principal, long bytes) {
        return bytes <= freeBytes() ? refusalOfShare(principal, Use.LOCK, bytes) : Optional.of(full());
    }

    /** {@return the bytes that a lock of this size lacks below the memory limits; at most 0 if it fits} */
    long missingBytes(String principal, long bytes) {
        return bytes - Math.min(freeBytes(), share(principal).freeForPrincipal(Use.LOCK));
    }

    /** Refuses a small addition to an existing session or hold if the reserve above a memory limit is used up too. */
    Optional<Outcome> refusalIfReserveIsUsed(String principal) {
        return freeBytes() > -RESERVE_BYTES ? refusalOfShare(principal, Use.HOLDER, 1) : Optional.of(full());
    }

    private Optional<Outcome> refusalOfShare(String principal, Use use, long bytes) {
        Limit limit = Limit.STORE_PERCENT_PER_PRINCIPAL;
        return principal.isEmpty() || bytes <= share(principal).freeForPrincipal(use)
                ? Optional.empty()
                : Optional.of(new Outcome.LimitReached(limit.words(), limits.most(limit)));
    }

    private Outcome full() {
        return new Outcome.LimitReached(Limit.STORE_MIB.words(), limits.most(Limit.STORE_MIB));
    }

    /** Refuses further locks for one owner if there are too many, or if the store has no memory left. */
    Optional<Outcome> refusalOfMoreLocks(
            LeaseState.@Nullable OfSession session, String principal, List<RequestedLock> locks) {
        Optional<Outcome> tooMany = refusalOfLockCount(session, principal, locks.size());
        return tooMany.or(() -> refusalOfBytes(principal, HeapSizes.ofRequested(locks)));
    }

    /**
     * Refuses too many locks for one owner: a session has a limit of locks, and each new one-shot owner needs a lease.
     *
     * @param principal the principal for whose limit the locks would count; empty if there is none
     */
    Optional<Outcome> refusalOfLockCount(LeaseState.@Nullable OfSession session, String principal, int count) {
        Optional<Outcome> ofOwner = session != null
                ? refusalOver(Limit.LOCKS_PER_SESSION, session.lockCount() + count)
                : refusalOver(Limit.LEASES, leaseCount + 1);
        return ofOwner.isPresent() || principal.isEmpty()
                ? ofOwner
                : refusalOver(Limit.LOCKS_PER_PRINCIPAL, locksByPrincipal.of(principal) + count);
    }

    LimitView view(Limit limit) {
        return switch (limit) {
            case LEASES -> view(limit, leaseCount);
            case SESSIONS -> view(limit, sessions.size());
            case LOCKS -> view(limit, locks.size());
            case STORE_MIB -> view(limit, (int) Math.ceilDiv(bytes(), 1L << MIB_SHIFT));
            case STORE_PERCENT_FOR_DATA -> view(limit, percentOfStore(bytes()));
            case STORE_PERCENT_PER_PRINCIPAL -> view(limit, bytesByPrincipal, this::percentOfStore);
            case LOCKS_PER_NAMESPACE -> view(limit, locksByNamespace, Math::toIntExact);
            case SESSIONS_PER_NAMESPACE -> view(limit, sessionsByNamespace, Math::toIntExact);
            case LOCKS_PER_PRINCIPAL -> view(limit, locksByPrincipal, Math::toIntExact);
            case SESSIONS_PER_PRINCIPAL -> view(limit, sessionsByPrincipal, Math::toIntExact);
            case WAITERS_PER_LOCK, LOCKS_PER_SESSION, LOCKS_PER_SET, METADATA_BYTES ->
                view(limit, OptionalInt.empty(), Optional.empty());
        };
    }

    /** Rounds up. A store whose limit is 0 counts as one of 1 MiB. */
    private int percentOfStore(long bytes) {
        return (int) Math.ceilDiv(100 * bytes, (long) Math.max(1, limits.most(Limit.STORE_MIB)) << MIB_SHIFT);
    }

    private LimitView view(Limit limit, CountsByName counts, LongToIntFunction unit) {
        return counts.fullest()
                .map(most -> view(limit, OptionalInt.of(unit.applyAsInt(most.getValue())), Optional.of(most.getKey())))
                .orElse(view(limit, 0));
    }

    private LimitView view(Limit limit, int used) {
        return view(limit, OptionalInt.of(used), Optional.empty());
    }

    private LimitView view(Limit limit, OptionalInt used, Optional<String> fullest) {
        return new LimitView(limit, limits.most(limit), defaultOf(limit), used, fullest);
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
        int used = percentOfStore(bytes());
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

    /** Refuses to create locks if they would exceed a limit. Names of existing locks do not count. */
    Optional<Outcome> refusalOfNewLocks(List<LockName> names) {
        // A namespace cannot have more locks than the whole store.
        int most = locks.size() + names.size();
        if (featureLevel < ReplayLevels.LIMITS
                || (most <= limits.most(Limit.LOCKS) && most <= limits.most(Limit.LOCKS_PER_NAMESPACE))) {
            return Optional.empty();
        }
        int added = 0;
        int fullest = 0;
        NavigableMap<String, Integer> after = new TreeMap<>();
        for (LockName name : names) {
            if (locks.get(name) == null) {
                added++;
                Optional<String> namespace = name.namespace();
                if (namespace.isPresent()) {
                    int before = (int) locksByNamespace.of(namespace.get());
                    fullest = Math.max(fullest, after.merge(namespace.get(), before + 1, (was, n) -> was + 1));
                }
            }
        }
        if (added == 0) {
            return Optional.empty();
        }
        Optional<Outcome> ofStore = refusalOver(Limit.LOCKS, locks.size() + added);
        return ofStore.isPresent() ? ofStore : refusalOver(Limit.LOCKS_PER_NAMESPACE, fullest);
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

    /** The number of records that {@link #takeChanges} returns. */
    int changeCount() {
        int ofKeyspaces = 0;
        for (HostedKeyspace keyspace : keyspaces.values()) {
            ofKeyspaces += keyspace.changeCount();
        }
        return dirty.size() + historyChangeCount() + ofKeyspaces;
    }

    long deletedBytes() {
        long bytes = dirty.deletedBytes();
        for (HostedKeyspace keyspace : keyspaces.values()) {
            bytes += keyspace.deletedBytes();
        }
        return bytes;
    }

    int historyChangeCount() {
        return finished.changeCount() + endedSessions.changeCount() + events.changeCount();
    }

    /** Returns what has changed since the last call, and marks it as saved. */
    Changes takeChanges() {
        List<Image> ofLocks = new ArrayList<>(dirty.size());
        List<Image> ofKeyspaces = new ArrayList<>();
        List<ImageKey> removed = new ArrayList<>();
        List<ImageKey> removedOfLocks = new ArrayList<>();
        dirty.take(ofLocks, removedOfLocks);
        List<Image> ofRequests = finished.take(removed);
        List<Image> ofEndedSessions = endedSessions.take(removed);
        List<Image> ofEvents = events.take();
        keyspaces.forEach((keyspace, it) -> it.takeChanges()
                .forEach((id, content) -> content.ifPresentOrElse(
                        text -> ofKeyspaces.add(new Image.OfKeyspace(keyspace, id, text)),
                        () -> removed.add(new ImageKey.OfKeyspace(keyspace, id)))));
        List<Changes.Range> forgotten = new ArrayList<>(finished.forgotten());
        forgotten.add(new Changes.Range(new ImageKey.OfEnded(1), new ImageKey.OfEnded(endedSessions.firstOrdinal())));
        forgotten.add(new Changes.Range(new ImageKey.OfEvent(1), new ImageKey.OfEvent(events.firstOrdinal())));
        return new Changes(
                image(),
                // The thread that writes the snapshot sorts, because no entry is applied during this method.
                ComputedList.concat(List.of(
                        ComputedList.sortedLater(ofLocks, Comparator.comparing(Image::key)),
                        ofRequests,
                        ofEndedSessions,
                        ofEvents,
                        ofKeyspaces)),
                ComputedList.concat(
                        List.of(ComputedList.sortedLater(removedOfLocks, Comparator.naturalOrder()), removed)),
                forgotten);
    }

    /** All records in the order of their keys. Each record is created when the iterator reaches it. */
    Iterable<Image> images() {
        return () -> {
            Stream<Image> sessionImages = sessions.sorted().values().stream().map(SnapshotRecord::image);
            Stream<Image> holds = locks.sorted().values().stream()
                    .flatMap(lock -> lock.holders.all().stream())
                    .map(SnapshotRecord::image);
            Stream<Image> waiters = locks.sorted().values().stream()
                    .flatMap(State::delayAndWaiters)
                    .map(SnapshotRecord::image);
            Stream<Image> histories = Stream.of(finished.images(), endedSessions.images(), events.images())
                    .flatMap(it -> it);
            // Not one flatMap over all: its iterator would create all records of a stream at once.
            Stream<Image> all = Stream.concat(sessionImages, Stream.concat(holds, Stream.concat(waiters, histories)));
            for (Map.Entry<String, HostedKeyspace> keyspace : keyspaces.entrySet()) {
                all = Stream.concat(
                        all, images(keyspace.getKey(), keyspace.getValue().records()));
            }
            return all.iterator();
        };
    }

    private static Stream<Image> images(String keyspace, Iterable<Map.Entry<String, String>> records) {
        return StreamSupport.stream(records.spliterator(), false)
                .map(it -> new Image.OfKeyspace(keyspace, it.getKey(), it.getValue()));
    }

    /** A waiter for several locks is in several queues, but has one record: that of its first lock. */
    private static Stream<? extends SnapshotRecord> delayAndWaiters(Lock lock) {
        Stream<QueuedWaiter> waiters =
                lock.queue.all().stream().filter(waiter -> waiter.firstName().equals(lock.name));
        return lock.delay == null ? waiters : Stream.concat(Stream.of(lock.delay), waiters);
    }

    long digest() {
        Digest digest = new Digest();
        // Without the applied index: a restored store has the same state at a higher index.
        digest.add(clockNanos)
                .add(lastToken)
                .add(lastSequence)
                .add(featureLevel)
                .add(leaseCount);
        if (featureLevel == ReplayLevels.FIRST) {
            FirstLevelDigest.addLocksAndSessions(digest, this);
        } else {
            addLocksAndSessions(digest);
        }
        finished.addTo(digest);
        endedSessions.addTo(digest, (d, id, end) -> d.add(id).add(end.name()));
        if (featureLevel >= ReplayLevels.EVENTS) {
            events.addTo(digest);
            setLimits.forEach((limit, most) -> digest.add(limit.name()).add(most));
        }
        if (sharesAreOffByDefault) {
            digest.add("shares are off by default");
        }
        keyspaces.forEach((id, keyspace) -> {
            long ofKeyspace = keyspace.digest();
            // An unused keyspace does not count, because older versions do not have it.
            if (ofKeyspace != 0) {
                digest.add(id).add(ofKeyspace);
            }
        });
        return digest.value();
    }

    private void addLocksAndSessions(Digest digest) {
        digest.add(locks.size());
        locks.sorted().values().forEach(lock -> addTo(digest, lock));
        digest.add(sessions.size());
        for (LeaseState.OfSession session : sessions.sorted().values()) {
            addTo(digest, session);
            digest.add(session.metadata()).add(session.namespace());
            session.answers.addTo(digest);
        }
    }

    private static void addTo(Digest digest, Lock lock) {
        digest.add(lock.name.value()).add(lock.holders.size());
        digest.add(lock.delay == null ? -1 : lock.delay.deadlineNanos());
        digest.add(lock.delay == null ? -1 : lock.delay.sequence);
        for (Hold hold : lock.holders.all()) {
            digest.add(hold.token().value()).add(hold.logIndex).add(hold.grantedAtNanos);
            digest.add(hold.terms);
            addTo(digest, hold.set == null ? List.of() : hold.set.requests);
            digest.add(hold.notice == null ? -1 : hold.notice.deadlineNanos());
            if (hold.notice != null) {
                digest.add(hold.notice.sequence).add(hold.notice.reason).add(hold.notice.by);
            }
            addTo(digest, hold.requests);
            addTo(digest, hold.lease);
        }
        digest.add(lock.queue.size());
        for (QueuedWaiter waiter : lock.queue.all()) {
            digest.add(waiter.sequence).add(waiter.logIndex).add(waiter.queuedAtNanos);
            digest.add(waiter.deadlineNanos()).add(waiter.termsOf(lock.name));
            addTo(digest, waiter.requests);
            addTo(digest, waiter.lease);
        }
    }

    private static void addTo(Digest digest, List<RequestIdentity> requests) {
        digest.add(requests.size());
        requests.forEach(digest::add);
    }

    private static void addTo(Digest digest, LeaseState lease) {
        digest.add(lease.owner()).add(lease.sequence).add(lease.deadlineNanos()).add(lease.ttlNanos());
        digest.add(lease.label()).add(lease.holds().size()).add(lease.waits().size());
        // Older versions have no principals.
        if (!lease.principal().isEmpty()) {
            digest.add(lease.principal());
        }
    }

    /** Computes the digest of feature level 1. Old and new nodes compare their digests, so it must not change. */
    private static final class FirstLevelDigest {
        private FirstLevelDigest() {}

        static void addLocksAndSessions(Digest digest, State state) {
            digest.add(state.locks.size());
            state.locks.sorted().values().forEach(lock -> addLock(digest, lock));
            digest.add(state.sessions.size());
            for (LeaseState.OfSession session : state.sessions.sorted().values()) {
                addTo(digest, session);
                session.answers.addTo(digest);
            }
        }

        private static void addLock(Digest digest, Lock lock) {
            digest.add(lock.name.value());
            for (Hold hold : lock.holders.all()) {
                digest.add(hold.token().value()).add(hold.logIndex).add(hold.grantedAtNanos);
                addTo(digest, hold.requests);
                addTo(digest, hold.lease);
            }
            digest.add(lock.queue.size());
            for (QueuedWaiter waiter : lock.queue.all()) {
                digest.add(waiter.sequence).add(waiter.logIndex).add(waiter.queuedAtNanos);
                digest.add(waiter.deadlineNanos());
                addTo(digest, waiter.requests);
                addTo(digest, waiter.lease);
            }
        }
    }
}
