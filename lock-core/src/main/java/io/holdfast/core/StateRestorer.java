package io.holdfast.core;

import io.holdfast.core.Hold.HoldSet;
import io.holdfast.core.Hold.RevocationNotice;
import io.holdfast.core.Lock.LockDelay;
import io.holdfast.core.command.LoggedEvent;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.OwnerImage;
import io.holdfast.core.image.StoreImage;
import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.OwnerKey;
import io.holdfast.core.model.RequestedLock;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Restores a state from the records of a snapshot. Refuses records that contradict each other, because a wrong state
 * would differ from that of the other nodes.
 */
final class StateRestorer {
    private final State state;
    private final StoreImage store;

    /** The first hold of each set, by its token. */
    private final NavigableMap<FencingToken, Hold> sets = new TreeMap<>();

    /** By the id of the keyspace. */
    private final Map<String, KeyspaceType.Loader> keyspaces;

    private final LongStream.Builder sequences = LongStream.builder();
    private final LongStream.Builder tokens = LongStream.builder();

    /** By the id of the keyspace. The locks that one of its commands takes can have one token without being a set. */
    private final Map<String, LongStream.Builder> tokensOfKeyspaces = new TreeMap<>();

    private StateRestorer(State state, StoreImage store, Map<String, KeyspaceType.Loader> keyspaces) {
        this.state = state;
        this.keyspaces = keyspaces;
        this.store = store;
        for (StoreImage.Memory memory : state.finished.states()) {
            requireUpTo(store.clockNanos(), memory.evictedUpToNanos(), "finished: evicted up to");
        }
        requireUpTo(store.clockNanos(), store.ended().evictedUpToNanos(), "ended: evicted up to");
    }

    /** Adds the records and the keyspaces to a state that was created from the store record. */
    static void restore(
            State state, StoreImage store, Iterable<Image> images, Map<String, KeyspaceType.Loader> keyspaces) {
        StateRestorer restorer = new StateRestorer(state, store, keyspaces);
        for (Image image : images) {
            if (image instanceof Image.OfKeyspace it && !keyspaces.containsKey(it.keyspace())) {
                throw new IllegalArgumentException("this program does not support keyspace " + it.keyspace());
            }
            try {
                restorer.add(image);
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException(image.key() + ": " + e.getMessage(), e);
            }
        }
        restorer.state.locks.sorted().values().forEach(StateRestorer::requireNoGrantableWaiter);
        require(restorer.state.events.isComplete(), "the latest events are missing");
        requireDistinct(restorer.sequences, "sequence");
        restorer.tokensOfKeyspaces
                .values()
                .forEach(it -> it.build().sorted().distinct().forEach(restorer.tokens));
        requireDistinct(restorer.tokens, "token");
        keyspaces.forEach((id, loader) -> state.keyspaces.put(id, loader.finish()));
    }

    private void add(Image image) {
        switch (image) {
            case Image.OfSession it -> restoreSession(it);
            case Image.OfLock it -> restoreHold(it);
            case Image.OfWaiter it -> restoreWaiter(it);
            case Image.OfDelay it -> restoreDelay(it);
            case Image.OfFinished it -> restoreFinished(it);
            case Image.OfEnded it -> restoreEnded(it);
            case Image.OfEvent it -> restoreEvent(it.event());
            case Image.OfKeyspace it ->
                Objects.requireNonNull(keyspaces.get(it.keyspace())).add(it.id(), it.content());
        }
    }

    private void restoreSession(Image.OfSession it) {
        LeaseState.OfSession session = new LeaseState.OfSession(
                it.session(),
                it.sequence(),
                it.deadlineNanos(),
                it.ttlNanos(),
                state.labels.share(it.label()),
                it.metadata(),
                it.namespace(),
                it.principal());
        session.answers.restore(it.seenUpTo(), it.answers());
        require(!(state.sessions.get(it.session()) != null), "the record occurs twice");
        state.addSession(session);
        state.dirty.count(session);
        addDeadline(session);
    }

    private void restoreHold(Image.OfLock it) {
        Lock lock = lock(new RequestedLock(it.name(), it.terms()), it.owner());
        require(lock.hasRoomFor(it.terms().mode()), "it conflicts with another hold of the lock");
        requireUpTo(store.lastToken(), it.token().value(), "token");
        requireUpTo(store.appliedIndex(), it.logIndex(), "log index");
        requireUpTo(store.clockNanos(), it.grantedAtNanos(), "grant time");
        Hold sibling = it.setRequests().isEmpty() ? null : sets.get(it.token());
        LeaseState lease = sibling == null ? lease(it.owner()) : sibling.lease;
        Hold hold = new Hold(lock, lease, it.token(), it.logIndex(), it.grantedAtNanos(), it.requests(), it.terms());
        hold.isFromBackup = it.token().value() <= store.restores().lastToken();
        if (sibling != null) {
            addToSet(hold, it, sibling);
        } else if (it.owner() instanceof OwnerImage.OfKey key) {
            require(lock.holders.of(it.token()) == null, "another hold of the lock has its token");
            tokensOfKeyspaces
                    .computeIfAbsent(key.keyspace(), id -> LongStream.builder())
                    .add(it.token().value());
        } else {
            tokens.add(it.token().value());
            if (!it.setRequests().isEmpty()) {
                hold.set = new HoldSet(it.setRequests(), it.setHash());
                hold.set.holds.add(hold);
                sets.put(it.token(), hold);
            }
        }
        it.revocation().ifPresent(revocation -> restoreNotice(hold, revocation));
        lease.attach(hold);
        lock.holders = lock.holders.with(hold);
        state.locksByPrincipal.add(lease.principal());
        state.dirty.count(hold);
    }

    private void restoreNotice(Hold hold, Image.Revocation it) {
        checkSequence(it.sequence());
        RevocationNotice notice = new RevocationNotice(hold, it.sequence(), it.deadlineNanos(), it.reason(), it.by());
        hold.setNotice(notice);
        state.deadlines.add(notice);
    }

    /** Adds a hold to the set of another hold that has the same token. */
    private static void addToSet(Hold hold, Image.OfLock it, Hold sibling) {
        HoldSet set = Objects.requireNonNull(sibling.set);
        boolean isSameGrant = sibling.lease.ownerImage().equals(it.owner())
                && sibling.logIndex == it.logIndex()
                && sibling.grantedAtNanos == it.grantedAtNanos()
                && set.requests.equals(it.setRequests());
        require(
                isSameGrant,
                () -> "its owner, grant and requests differ from those of " + sibling.name()
                        + ", which has the same token");
        hold.set = set;
        set.holds.add(hold);
        // The records can come in the order of their bytes, which differs from the order of the names.
        set.holds.sort(Comparator.comparing(Hold::name));
    }

    private void restoreWaiter(Image.OfWaiter it) {
        requireUpTo(store.appliedIndex(), it.logIndex(), "log index");
        requireUpTo(store.clockNanos(), it.queuedAtNanos(), "queue time");
        checkSequence(it.sequence());
        List<RequestedLock> locks = it.locks();
        for (RequestedLock requested : locks) {
            var unused = lock(requested, it.owner());
        }
        LeaseState lease = lease(it.owner());
        QueuedWaiter waiter = new QueuedWaiter(
                locks, lease, it.sequence(), it.logIndex(), it.queuedAtNanos(), it.deadlineNanos(), it.requests());
        if (waiter.hasDeadline()) {
            state.deadlines.add(waiter);
        }
        state.addWaiter(waiter);
        state.dirty.count(waiter);
    }

    private void restoreDelay(Image.OfDelay it) {
        Lock lock = lock(it.name(), it.capacity());
        require(lock.delay == null, "the record occurs twice");
        checkSequence(it.sequence());
        lock.delay = new LockDelay(lock, it.sequence(), it.deadlineNanos());
        state.deadlines.add(lock.delay);
        state.dirty.count(lock.delay);
    }

    /** Returns the lock, and checks that the owner neither holds it nor waits for it. */
    private Lock lock(RequestedLock requested, OwnerImage image) {
        OwnerKey owner = new OwnerKey(image instanceof OwnerImage.OfKey it ? it.keyspace() : "", image.owner());
        Lock lock = lock(requested.name(), requested.terms().mode().capacity());
        require(lock.holders.of(owner) == null, () -> image.owner() + " already holds the lock");
        require(lock.queue.of(owner) == null, () -> image.owner() + " already waits for the lock");
        return lock;
    }

    private Lock lock(LockName name, int capacity) {
        Lock lock = state.getOrCreateLock(name, capacity);
        require(
                lock.capacity == capacity,
                () -> "capacity of " + name + " is " + capacity + "; another record says " + lock.capacity);
        return lock;
    }

    /**
     * Each lock needs a holder, a lock-delay, or a first waiter that also waits for other locks. Otherwise its first
     * waiter would have got it.
     */
    private static void requireNoGrantableWaiter(Lock lock) {
        QueuedWaiter first = lock.queue.first();
        require(
                !lock.holders.isEmpty() || lock.delay != null || (first != null && first.isForSet()),
                () -> lock.name + ": nobody holds the lock, but its first waiter was not granted it");
    }

    private void restoreFinished(Image.OfFinished it) {
        requireUpTo(store.clockNanos(), it.atNanos(), "finish time");
        state.finished.restore(it);
    }

    private void restoreEnded(Image.OfEnded it) {
        requireUpTo(store.clockNanos(), it.atNanos(), "end time");
        require(!(state.sessions.get(it.session()) != null), () -> "session " + it.session() + " still exists");
        state.endedSessions.restore(it.ordinal(), it.session(), it.how(), it.atNanos());
    }

    private void restoreEvent(LoggedEvent it) {
        requireUpTo(store.appliedIndex(), it.logIndex(), "log index");
        requireUpTo(store.clockNanos(), it.leaseTimeNanos(), "lease time");
        state.events.restore(it);
    }

    private LeaseState lease(OwnerImage owner) {
        return switch (owner) {
            case OwnerImage.OfSession it -> {
                LeaseState.@Nullable OfSession session = state.sessions.get(it.session());
                if (session == null) {
                    throw new IllegalArgumentException("session " + it.session() + " is missing");
                }
                yield session;
            }
            case OwnerImage.OneShot it -> {
                LeaseState lease = LeaseState.OfHold.of(it, state.labels.share(it.label()));
                addDeadline(lease);
                yield lease;
            }
            case OwnerImage.OfKey it -> {
                LeaseState lease = new LeaseState.OfKey(
                        it.owner(),
                        it.sequence(),
                        it.deadlineNanos(),
                        it.ttlNanos(),
                        state.labels.share(it.label()),
                        it.keyspace(),
                        it.principal(),
                        state.keyspaces);
                addDeadline(lease);
                yield lease;
            }
        };
    }

    private void addDeadline(LeaseState lease) {
        checkSequence(lease.sequence);
        state.deadlines.add(lease);
        state.leaseCount++;
    }

    private void checkSequence(long sequence) {
        requireUpTo(store.lastSequence(), sequence, "sequence");
        sequences.add(sequence);
    }

    private static void requireUpTo(long last, long value, String what) {
        require(value <= last, () -> what + " is " + value + "; the last one in the store is " + last);
    }

    private static void require(boolean holds, String otherwise) {
        require(holds, () -> otherwise);
    }

    /** Creates the message only if it is needed. This is called several times for each of up to a million records. */
    private static void require(boolean holds, Supplier<String> otherwise) {
        if (!holds) {
            throw new IllegalArgumentException(otherwise.get());
        }
    }

    /** Two objects with the same number could be sorted differently on different nodes. */
    private static void requireDistinct(LongStream.Builder numbers, String what) {
        long[] sorted = numbers.build().sorted().toArray();
        for (int i = 1; i < sorted.length; i++) {
            long number = sorted[i];
            require(sorted[i - 1] != number, () -> what + " " + number + " occurs twice");
        }
    }
}
