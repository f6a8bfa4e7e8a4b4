package io.holdfast.core;

import io.holdfast.core.Hold.HoldSet;
import io.holdfast.core.Hold.RevocationNotice;
import io.holdfast.core.Lock.LockDelay;
import io.holdfast.core.command.Event;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.keyspace.LockChange;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.FinishedRequest;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Changes who holds a lock and who waits for it: grants, ends, converts and hands off holds, and adds and removes
 * waiters.
 *
 * <p>When a hold ends or a waiter leaves, {@link #grantToWaiters()} grants the lock to the next waiters in the same log
 * entry.
 */
final class GrantOperations {
    private final State state;
    private final RequestHistory history;

    /**
     * Locks whose first waiter may get the lock now, and locks that may have become unused. Empty between two commands.
     */
    private final Deque<Lock> changedLocks = new ArrayDeque<>();

    GrantOperations(State state, RequestHistory history) {
        this.state = state;
        this.history = history;
    }

    // ---- grants and waiters

    /** Grants a lock that is open to the owner. */
    Hold grantNow(RequestedLock requested, LeaseState lease, List<RequestIdentity> requests) {
        return grant(getOrCreateLock(requested), lease, state.nextToken(), requests, requested.terms());
    }

    /** Grants a lock that is open to the request of a keyspace. */
    Hold grantRequest(RequestedLock requested, LeaseState lease, FencingToken token) {
        return grant(getOrCreateLock(requested), lease, token, List.of(), requested.terms());
    }

    /** Grants several locks that are open to the owner, with one token for all of them. */
    HoldSet grantNow(List<RequestedLock> locks, LeaseState lease, List<RequestIdentity> requests) {
        HoldSet set = new HoldSet(requests, hashOf(locks));
        FencingToken token = state.nextToken();
        for (RequestedLock requested : locks) {
            Hold hold = grant(getOrCreateLock(requested), lease, token, List.of(), requested.terms());
            hold.set = set;
            set.holds.add(hold);
            state.dirty.changed(hold);
        }
        return set;
    }

    /**
     * Grants a lock to a key. Replaces the hold of a deleted key with the same name, without a moment in which the lock
     * is free.
     */
    void grantKey(LockName name, LeaseState lease, FencingToken token) {
        Lock lock = state.getOrCreateLock(name, 0);
        Hold before = lock.holders.first();
        if (before != null) {
            removeHold(before, EndReason.RELEASED);
            emitEnd(before, EndReason.RELEASED);
            removeIfUnused(before.lease);
        }
        grant(lock, lease, token, List.of(), HoldTerms.PLAIN);
        if (before != null) {
            leaderChanged(lock);
        }
    }

    /** Replaces the hold of a key by one with another token. A revocation notice stays in force. */
    void replaceToken(Hold before, FencingToken token) {
        RevocationNotice notice = before.notice;
        before.notice = null;
        Lock lock = removeHold(before, EndReason.RELEASED);
        emitEnd(before, EndReason.RELEASED);
        moveNotice(notice, grant(lock, before.lease, token, List.of(), before.terms));
        leaderChanged(lock);
    }

    private Hold grant(
            Lock lock, LeaseState lease, FencingToken token, List<RequestIdentity> requests, HoldTerms terms) {
        Hold hold = newHold(lock, lease, token, requests, terms);
        state.emit(new Event.Acquired(
                lock.name, lease.owner(), lease.label(), hold.token(), terms.mode(), hold.terms.value()));
        return hold;
    }

    /** {@return the terms with the value that a keyspace has for its request; unchanged for other clients} */
    HoldTerms withValueOfRequest(LockName name, LeaseState lease, HoldTerms terms) {
        if (!(lease instanceof LeaseState.OfKey key) || state.featureLevel() < ReplayLevels.LEADER_VALUES) {
            return terms;
        }
        Bytes bytes =
                Objects.requireNonNull(state.keyspaces.get(key.keyspace())).valueOf(name, key.owner());
        String value = bytes.length() > Bounds.MAX_VALUE_BYTES || !hasRoomFor(lease, bytes, terms)
                ? ""
                : bytes.toText().filter(it -> Bounds.value(it).isEmpty()).orElse("");
        return value.equals(terms.value()) ? terms : terms.withValue(value);
    }

    /** A grant cannot be refused, so a full store leaves the value out (invariant I8). */
    private boolean hasRoomFor(LeaseState lease, Bytes value, HoldTerms before) {
        long growth = 2L * value.length() - 2L * before.value().length();
        return growth <= 0
                || state.room.refusalOfBytes(lease.principal(), growth).isEmpty();
    }

    private void leaderChanged(Lock lock) {
        if (state.featureLevel() >= ReplayLevels.LEADER_VALUES) {
            state.tellKeyspaces("", new LockChange.LeaderChanged(lock.name));
        }
    }

    /** Creates a hold. Does not renew the lease: it still counts from the last request of the client (invariant I4). */
    private Hold newHold(
            Lock lock, LeaseState lease, FencingToken token, List<RequestIdentity> requests, HoldTerms terms) {
        HoldTerms withValue = withValueOfRequest(lock.name, lease, terms);
        Hold hold = new Hold(lock, lease, token, state.appliedIndex(), state.clockNanos(), requests, withValue);
        state.dirty.added(hold);
        lease.attach(hold);
        lock.holders = lock.holders.with(hold);
        state.locksByPrincipal.add(lease.principal());
        state.tellKeyspaces(lease.keyspace(), new LockChange.UsedByOther(lock.name));
        return hold;
    }

    private Lock getOrCreateLock(RequestedLock requested) {
        return state.getOrCreateLock(requested.name(), requested.terms().mode().capacity());
    }

    QueuedWaiter enqueue(List<RequestedLock> locks, LeaseState lease, List<RequestIdentity> requests, long waitNanos) {
        QueuedWaiter waiter = new QueuedWaiter(
                locks,
                lease,
                state.nextSequence(),
                state.appliedIndex(),
                state.clockNanos(),
                QueuedWaiter.deadline(state.clockNanos(), waitNanos),
                requests);
        state.dirty.added(waiter);
        if (waiter.hasDeadline()) {
            state.deadlines.add(waiter);
        }
        state.addWaiter(waiter);
        for (RequestedLock requested : locks) {
            state.tellKeyspaces(lease.keyspace(), new LockChange.UsedByOther(requested.name()));
            state.emit(new Event.Queued(
                    requested.name(),
                    lease.owner(),
                    lease.label(),
                    requested.terms().mode()));
        }
        return waiter;
    }

    /** Moves the wait deadline to a later time. An earlier time changes nothing. */
    void extendWait(QueuedWaiter waiter, long waitNanos) {
        long deadline = QueuedWaiter.deadline(state.clockNanos(), waitNanos);
        if (deadline <= waiter.deadlineNanos()) {
            return;
        }
        state.dirty.changed(waiter);
        if (deadline == Bounds.WAIT_FOREVER) {
            state.deadlines.remove(waiter);
            waiter.setDeadlineNanos(deadline);
        } else {
            state.deadlines.move(waiter, deadline);
        }
    }

    void setRequests(Hold hold, List<RequestIdentity> requests) {
        hold.requests = requests;
        state.dirty.changed(hold);
    }

    void setRequests(QueuedWaiter waiter, List<RequestIdentity> requests) {
        waiter.requests = requests;
        state.dirty.changed(waiter);
    }

    private int hashOf(List<RequestedLock> locks) {
        return state.featureLevel() < ReplayLevels.REQUEST_CONTENTS ? 0 : HoldSet.hashOf(locks);
    }

    /** Sets the requests that a set answers. The last one has asked for these locks. */
    void setRequests(HoldSet set, List<RequestIdentity> requests, List<RequestedLock> locks) {
        set.requests = requests;
        set.hash = hashOf(locks);
        set.holds.forEach(state.dirty::changed);
    }

    /** Removes a waiter that does not get the lock. The caller must call {@link #grantToWaiters()} afterwards. */
    void leaveQueue(QueuedWaiter waiter, EndReason reason) {
        dequeue(waiter);
        waiter.requests.forEach(
                request -> history.remember(waiter.lease, request, FinishedRequest.ended(reason, Optional.empty())));
        waiter.requested.forEach(requested ->
                state.emit(new Event.LeftQueue(requested.name(), waiter.lease.owner(), waiter.lease.label(), reason)));
        removeIfUnused(waiter.lease);
    }

    /** Removes a waiter from its queues. Where it was the first, the next waiter may get the lock. */
    private void dequeue(QueuedWaiter waiter) {
        for (RequestedLock requested : waiter.requested) {
            Lock lock = lock(requested.name());
            if (lock.queue.first() == waiter) {
                changedLocks.add(lock);
            }
        }
        state.removeWaiter(waiter);
        state.deadlines.remove(waiter);
        state.dirty.removed(waiter);
    }

    /** Removes all waiters of a lease. Done before its holds end, so that an ended lease is never granted a lock. */
    void endAllWaits(LeaseState lease, EndReason reason) {
        // A waiter for several locks occurs once for each of them.
        new LinkedHashSet<>(lease.waits()).forEach(waiter -> leaveQueue(waiter, reason));
    }

    // ---- changes of a hold

    /** Ends a hold, and grants the lock to the next waiters in the same log entry. */
    void endHold(Hold hold, EndReason reason) {
        Lock lock = removeHold(hold, reason);
        emitEnd(hold, reason);
        removeIfUnused(hold.lease);
        HostedKeyspace keyspace = state.keyspaces.get(hold.lease.keyspace());
        if (keyspace != null) {
            keyspace.holdEnded(hold.name());
        }
        if (reason == EndReason.REVOKED && hold.lease instanceof LeaseState.OfKey key) {
            state.tellKeyspaces(key.keyspace(), new LockChange.Revoked(hold.name(), key.owner()));
        }
        if (reason == EndReason.EXPIRED || reason == EndReason.REVOKED) {
            startLockDelay(lock, hold.terms.lockDelayNanos());
        }
        grantToWaiters(lock);
    }

    private void emitEnd(Hold hold, EndReason reason) {
        state.emit(new Event.HoldEnded(hold.name(), hold.lease.owner(), hold.lease.label(), hold.token(), reason));
    }

    /** Ends all holds of a lease whose waiters have been removed. */
    void endAllHolds(LeaseState lease, EndReason reason) {
        new ArrayList<>(lease.holds()).forEach(hold -> endHold(hold, reason));
    }

    private Lock removeHold(Hold hold, EndReason reason) {
        hold.lease.detach(hold);
        state.locksByPrincipal.remove(hold.lease.principal());
        state.dirty.removed(hold);
        if (hold.notice != null) {
            state.deadlines.remove(hold.notice);
            hold.notice = null;
        }
        FinishedRequest ended = FinishedRequest.ended(reason, Optional.of(hold.token()));
        hold.requests.forEach(request -> history.remember(hold.lease, request, ended));
        if (hold.set != null) {
            hold.set.holds.remove(hold);
            if (hold.set.holds.isEmpty()) {
                hold.set.requests.forEach(request -> history.remember(hold.lease, request, ended));
            }
        }
        hold.lock.holders = hold.lock.holders.without(hold);
        return hold.lock;
    }

    /** Prevents new grants of a lock for a time. A lock-delay that is already running is never shortened. */
    void startLockDelay(Lock lock, long nanos) {
        long deadline = state.clockNanos() + nanos;
        if (nanos == 0) {
            return;
        }
        if (lock.delay == null) {
            lock.delay = new LockDelay(lock, state.nextSequence(), deadline);
            state.dirty.added(lock.delay);
            state.deadlines.add(lock.delay);
        } else if (deadline > lock.delay.deadlineNanos()) {
            state.deadlines.move(lock.delay, deadline);
            state.dirty.changed(lock.delay);
        }
    }

    /** Ends a lock-delay. The caller must call {@link #grantToWaiters()} afterwards. */
    void endLockDelay(LockDelay delay) {
        state.deadlines.remove(delay);
        state.dirty.removed(delay);
        delay.lock.delay = null;
        changedLocks.add(delay.lock);
    }

    /** Publishes another value with a hold. */
    void proclaim(Hold hold, String value) {
        hold.terms = hold.terms.withValue(value);
        state.dirty.changed(hold);
        state.emit(new Event.ValueChanged(hold.name(), hold.lease.owner(), hold.lease.label(), hold.token(), value));
        leaderChanged(hold.lock);
    }

    /** Releases some permits of a hold, and grants them to the next waiters. */
    void releasePermits(Hold hold, int count) {
        hold.releasePermits(count);
        state.dirty.changed(hold);
        state.emit(new Event.PermitsReleased(
                hold.name(), hold.lease.owner(), hold.lease.label(), hold.token(), count, hold.permits()));
        grantToWaiters(hold.lock);
    }

    /** Notifies a holder that its hold ends after a grace period. A second notice can only bring the end forward. */
    void revoke(Hold hold, long graceNanos, String reason, String by) {
        long deadline = state.clockNanos() + graceNanos;
        if (hold.notice != null && hold.notice.deadlineNanos() <= deadline) {
            return;
        }
        if (hold.notice != null) {
            state.deadlines.remove(hold.notice);
        }
        RevocationNotice notice = new RevocationNotice(hold, state.nextSequence(), deadline, reason, by);
        hold.setNotice(notice);
        state.deadlines.add(notice);
        state.dirty.changed(hold);
        state.emit(new Event.Revoking(
                hold.name(), hold.lease.owner(), hold.lease.label(), hold.token(), deadline, reason, by));
        if (hold.lease instanceof LeaseState.OfKey key) {
            state.tellKeyspaces(key.keyspace(), new LockChange.Revoking(hold.name(), key.owner()));
        }
    }

    /**
     * Replaces a hold by one of the same owner in another mode, without a moment in which the lock is free. A
     * revocation notice stays in force.
     */
    Hold convert(Hold before, List<RequestIdentity> requests, HoldTerms terms) {
        RevocationNotice notice = before.notice;
        before.notice = null;
        Lock lock = removeHold(before, EndReason.CONVERTED);
        Hold hold = newHold(lock, before.lease, state.nextToken(), requests, terms);
        moveNotice(notice, hold);
        state.emit(new Event.Converted(
                lock.name, hold.lease.owner(), hold.lease.label(), before.token(), hold.token(), terms.mode()));
        grantToWaiters(lock);
        return hold;
    }

    private void moveNotice(@Nullable RevocationNotice notice, Hold hold) {
        if (notice != null) {
            notice.hold = hold;
            hold.setNotice(notice);
            state.dirty.changed(hold);
        }
    }

    /**
     * Replaces a hold by one of another owner, without a moment in which the lock is free.
     *
     * @param waiter the place of the new owner in the queue, if it waits
     */
    Hold handOff(Hold before, LeaseState lease, @Nullable QueuedWaiter waiter, FencingToken token) {
        Lock lock = removeHold(before, EndReason.HANDED_OFF);
        HoldTerms terms = before.terms.withValue("");
        List<RequestIdentity> requests = List.of();
        if (waiter != null) {
            dequeue(waiter);
            requests = waiter.requests;
            terms = waiter.termsOf(lock.name);
        }
        Hold hold = newHold(lock, lease, token, requests, terms);
        state.emit(new Event.HandedOff(
                lock.name,
                before.lease.owner(),
                before.lease.label(),
                before.token(),
                lease.owner(),
                lease.label(),
                hold.token(),
                terms.mode(),
                hold.terms.value()));
        removeIfUnused(before.lease);
        grantToWaiters(lock);
        return hold;
    }

    // ---- the next waiters

    /** Grants a lock, and all others that have changed, to their next waiters. */
    void grantToWaiters(Lock lock) {
        changedLocks.add(lock);
        grantToWaiters();
    }

    /** Grants each changed lock to its next waiters, and removes the locks that are unused (invariant I7). */
    void grantToWaiters() {
        for (Lock lock = changedLocks.poll(); lock != null; lock = changedLocks.poll()) {
            grantToQueue(lock);
            if (lock.isUnused()) {
                state.removeLock(lock);
            } else {
                leaderChanged(lock);
            }
        }
    }

    /** Grants a lock in queue order, up to the first waiter that cannot get it. No waiter overtakes another. */
    private void grantToQueue(Lock lock) {
        for (QueuedWaiter first = lock.queue.first();
                first != null && !lock.isHeldExclusively();
                first = lock.queue.first()) {
            // The lease or wait of this waiter may be due although no entry has expired it yet. It must not get the
            // lock any more.
            if (first.isExpired(state.clockNanos())) {
                leaveQueue(first, first.expiryReason(state.clockNanos()));
            } else if (state.isEndedByRestore(first)) {
                leaveQueue(first, EndReason.EXPIRED);
            } else if (state.jobs().skipsWaiter(lock.name, first.lease.owner())) {
                leaveQueue(first, EndReason.TIMED_OUT);
            } else if (canBeGranted(first)) {
                dequeue(first);
                grantRequested(first);
            } else {
                return;
            }
        }
    }

    /** Whether the waiter is the first in each of its queues, and each of its locks has room for it. */
    private boolean canBeGranted(QueuedWaiter waiter) {
        for (RequestedLock requested : waiter.requested) {
            Lock lock = lock(requested.name());
            if (lock.queue.first() != waiter
                    || !lock.hasRoomFor(requested.terms().mode())) {
                return false;
            }
        }
        return true;
    }

    private void grantRequested(QueuedWaiter waiter) {
        if (waiter.isForSet()) {
            grantNow(waiter.requested, waiter.lease, waiter.requests);
        } else if (waiter.lease instanceof LeaseState.OfKey key) {
            RequestedLock requested = waiter.requested.get(0);
            FencingToken token = Objects.requireNonNull(state.keyspaces.get(key.keyspace()))
                    .earlyTokenOf(requested.name(), key.owner())
                    .filter(it -> it.value() > state.restores.lastToken()) // a backup lacks later grants
                    .orElseGet(state::nextToken);
            grant(getOrCreateLock(requested), key, token, waiter.requests, requested.terms());
            state.tellKeyspaces(key.keyspace(), new LockChange.Granted(requested.name(), key.owner(), token));
        } else {
            grantNow(waiter.requested.get(0), waiter.lease, waiter.requests);
        }
    }

    private Lock lock(LockName name) {
        return Objects.requireNonNull(state.lock(name));
    }

    /** Removes the lease of a one-shot owner or of a key after its last hold or waiter. */
    private void removeIfUnused(LeaseState lease) {
        if (lease instanceof LeaseState.OfHold && lease.isUnused() && lease.heapIndex >= 0) {
            state.deadlines.remove(lease);
            state.leaseCount--;
        }
    }
}
