package io.holdfast.core;

import io.holdfast.core.Hold.RevocationNotice;
import io.holdfast.core.Lock.LockDelay;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.image.OwnerImage;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HeapSizes;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.SessionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Opens, renews, closes and expires leases: those of sessions, and those of single holds and waiters.
 *
 * <p>A lease that is due has ended for every command, even if no entry has expired it yet: one entry expires a limited
 * number of leases. Commands therefore call one of the {@code expireDue} methods for what they refer to.
 */
final class LeaseTable {
    private static final FencingToken FIRST_TOKEN = new FencingToken(1);

    private final State state;
    private final GrantOperations grants;

    LeaseTable(State state, GrantOperations grants) {
        this.state = state;
        this.grants = grants;
    }

    void startLockDelay(Lock lock, long nanos) {
        grants.startLockDelay(lock, nanos);
    }

    // ---- commands for sessions

    Outcome open(Command.OpenSession open) {
        LeaseState.OfSession session = expireDueOrGet(open.session());
        if (session != null && state.isFromBackup(session)) {
            return new Outcome.NoSuchSession();
        }
        if (session != null) {
            renew(session);
            return new Outcome.SessionOpened(session.view(state.clockNanos()));
        }
        if (state.endedSessions.find(open.session()).isPresent()) {
            return new Outcome.NoSuchSession();
        }
        if (!state.endedSessions.covers(open.issuedAtNanos(), state.clockNanos())) {
            return new Outcome.TooLate();
        }
        return refusalOfNewSession(open)
                .orElseGet(() -> new Outcome.SessionOpened(openNew(open).view(state.clockNanos())));
    }

    private Optional<Outcome> refusalOfNewSession(Command.OpenSession open) {
        Optional<Outcome> tooManyLeases = state.room.refusalOver(Limit.LEASES, state.leaseCount + 1);
        if (tooManyLeases.isPresent() || state.featureLevel() < ReplayLevels.LIMITS) {
            return tooManyLeases;
        }
        long inNamespace = state.sessionsByNamespace.of(open.namespace());
        long ofPrincipal = state.sessionsByPrincipal.of(open.principal());
        return state.room
                .refusalOver(Limit.SESSIONS, state.sessions.size() + 1)
                .or(() -> state.room.refusalOver(Limit.SESSIONS_PER_NAMESPACE, inNamespace + 1))
                .or(() -> open.principal().isEmpty()
                        ? Optional.empty()
                        : state.room.refusalOver(Limit.SESSIONS_PER_PRINCIPAL, ofPrincipal + 1))
                .or(() -> state.room.refusalOver(Limit.METADATA_BYTES, Bounds.utf8Length(open.metadata())))
                .or(() -> state.room.refusalOfBytes(
                        open.principal(),
                        HeapSizes.SESSION + HeapSizes.of(open.label()) + HeapSizes.of(open.metadata())));
    }

    private LeaseState.OfSession openNew(Command.OpenSession open) {
        LeaseState.OfSession session = new LeaseState.OfSession(
                open.session(),
                state.nextSequence(),
                state.clockNanos() + open.ttlNanos(),
                open.ttlNanos(),
                state.labels.share(open.label()),
                open.metadata(),
                open.namespace(),
                open.principal());
        state.addSession(session);
        state.dirty.added(session);
        state.deadlines.add(session);
        state.leaseCount++;
        state.emit(new Event.SessionOpened(session.id(), session.label()));
        return session;
    }

    Outcome close(Command.CloseSession close) {
        LeaseState.OfSession session = expireDueOrGet(close.session());
        if (session == null) {
            return new Outcome.NoSuchSession();
        }
        end(session, EndReason.GAVE_UP, EndReason.RELEASED);
        return new Outcome.SessionClosed();
    }

    Outcome renew(Command.RenewSessions renew, Predicate<SessionId> isPermitted) {
        List<SessionId> gone = new ArrayList<>();
        for (SessionId id : renew.sessions()) {
            LeaseState.OfSession session = expireDueOrGet(id);
            if (session == null || state.isFromBackup(session) || !isPermitted.test(id)) {
                gone.add(id);
            } else {
                renew(session);
            }
        }
        return new Outcome.SessionsRenewed(gone);
    }

    // ---- leases

    /**
     * Returns the principal for whose limits a new lock counts: that of the session, or the given one for a one-shot
     * owner.
     */
    static String principalOf(LeaseState.@Nullable OfSession session, String ofOneShot) {
        return session == null ? ofOneShot : session.principal();
    }

    /** Returns the lease for a new hold or waiter: that of the session, or a new one for a one-shot owner. */
    LeaseState leaseFor(
            LeaseOwner owner,
            LeaseState.@Nullable OfSession session,
            long ttlNanos,
            String label,
            String principal,
            long transactionId) {
        return switch (owner) {
            case LeaseOwner.OneShot oneShot -> openOneShot(oneShot, ttlNanos, label, principal, transactionId);
            // Commands of a session that does not exist are refused earlier.
            case LeaseOwner.OfSession it -> Objects.requireNonNull(session);
        };
    }

    private LeaseState openOneShot(
            LeaseOwner.OneShot owner, long ttlNanos, String label, String principal, long transactionId) {
        OwnerImage.OneShot image = new OwnerImage.OneShot(
                owner, state.nextSequence(), state.clockNanos() + ttlNanos, ttlNanos, label, principal, transactionId);
        LeaseState lease = LeaseState.OfHold.of(image, state.labels.share(label));
        add(lease);
        return lease;
    }

    /** Adds the lease of a one-shot owner or of a key. */
    void add(LeaseState lease) {
        state.deadlines.add(lease);
        state.leaseCount++;
    }

    /**
     * Extends the lease by its TTL from now. Never shortens it: the client relies on the time that it was given
     * (invariant I3).
     */
    void renew(LeaseState lease) {
        long deadline = state.clockNanos() + lease.ttlNanos();
        if (deadline > lease.deadlineNanos()) {
            state.deadlines.move(lease, deadline);
            state.markDirty(lease);
        }
    }

    /** The client of a repeated acquire counts on its TTL, which a renewal can have shortened meanwhile. */
    void requireTtl(LeaseState lease, long ttlNanos) {
        if (state.featureLevel() >= ReplayLevels.LONGER_TTL_STAYS
                && !(lease instanceof LeaseState.OfSession)
                && lease.ttlNanos() < ttlNanos) {
            setTtl(lease, ttlNanos);
        }
    }

    /** Changes the TTL that the next renewal uses. */
    void setTtl(LeaseState lease, long ttlNanos) {
        lease.setTtlNanos(ttlNanos);
        state.markDirty(lease);
    }

    // ---- expiry

    /**
     * Expires the leases, waits, lock-delays and revocation notices that are due, up to the limit for one entry. The
     * leader commits further entries for the rest.
     *
     * <p>All waiters that are due leave their queues before any lock is granted to the next waiter.
     */
    void expireDue() {
        List<LeaseState> expired = new ArrayList<>();
        List<RevocationNotice> revoked = new ArrayList<>();
        for (int i = 0; i < state.limits.expiryBatch(); i++) {
            Optional<Expirable> due = state.deadlines.earliest().filter(it -> it.isDue(state.clockNanos()));
            if (due.isEmpty()) {
                break;
            }
            switch (due.get()) {
                case QueuedWaiter waiter -> grants.leaveQueue(waiter, waiter.expiryReason(state.clockNanos()));
                case LockDelay delay -> grants.endLockDelay(delay);
                case RevocationNotice notice -> {
                    state.deadlines.remove(notice);
                    revoked.add(notice);
                }
                case LeaseState lease -> {
                    removeDeadline(lease);
                    grants.endAllWaits(lease, EndReason.EXPIRED);
                    expired.add(lease);
                }
            }
        }
        endWaitsFromBackup();
        grants.grantToWaiters();
        for (LeaseState lease : expired) {
            endHolds(lease, EndReason.EXPIRED);
        }
        for (RevocationNotice notice : revoked) {
            // The hold may have ended with its lease in the loop above.
            if (notice.hold.notice == notice) {
                grants.endHold(notice.hold, EndReason.REVOKED);
            }
        }
    }

    /** Waiters from a backup are older than all others. */
    private void endWaitsFromBackup() {
        if (state.restores.endsWaits()) {
            state.waiters.of("").stream()
                    .takeWhile(state::isEndedByRestore)
                    .limit(state.limits.expiryBatch())
                    .toList()
                    .forEach(waiter -> grants.leaveQueue(waiter, EndReason.EXPIRED));
        }
    }

    /** Returns a live session. If the lease of the session is due, expires the session and returns null. */
    LeaseState.@Nullable OfSession expireDueOrGet(SessionId id) {
        LeaseState.OfSession session = state.sessions.get(id);
        return session == null || expireIfDue(session) ? null : session;
    }

    /** Ends the holds and the lock-delay of a lock that are due, and grants the lock to the next waiters. */
    void expireDue(LockName name) {
        Lock lock = state.hasDue() ? state.lock(name) : null;
        // Usually nothing is due any more. Within one entry nothing more becomes due, so one pass is enough.
        Hold expired = null;
        while (lock != null && state.hasDue() && lock.expiredAtIndex != state.appliedIndex()) {
            expired = lock.holders.firstExpired(state.clockNanos(), expired == null ? FIRST_TOKEN : expired.token());
            if (expired == null) {
                if (lock.delay != null && lock.delay.isDue(state.clockNanos())) {
                    grants.endLockDelay(lock.delay);
                }
                lock.expiredAtIndex = state.appliedIndex();
                grants.grantToWaiters(lock);
            } else if (!expireIfDue(expired.lease)) {
                grants.endHold(expired, EndReason.REVOKED);
            }
            lock = state.lock(name);
        }
    }

    /** Does the same, and removes the owner from the queue of the lock if its lease or its wait is due. */
    void expireDue(LockName name, LeaseOwner owner) {
        expireDue(name);
        Lock lock = state.lock(name);
        QueuedWaiter waiter = lock == null ? null : lock.queue.of(owner);
        if (waiter != null && !expireIfDue(waiter.lease) && waiter.isDue(state.clockNanos())) {
            grants.leaveQueue(waiter, EndReason.TIMED_OUT);
            grants.grantToWaiters();
        }
    }

    private boolean expireIfDue(LeaseState lease) {
        if (!lease.isDue(state.clockNanos())) {
            return false;
        }
        end(lease, EndReason.EXPIRED, EndReason.EXPIRED);
        return true;
    }

    private void end(LeaseState lease, EndReason waitsEndBy, EndReason holdsEndBy) {
        removeDeadline(lease);
        grants.endAllWaits(lease, waitsEndBy);
        grants.grantToWaiters();
        endHolds(lease, holdsEndBy);
    }

    private void removeDeadline(LeaseState lease) {
        state.deadlines.remove(lease);
        state.leaseCount--;
    }

    /** Ends the holds of a lease, and its session if it belongs to one. */
    private void endHolds(LeaseState lease, EndReason reason) {
        if (lease instanceof LeaseState.OfSession session) {
            state.removeSession(session);
            state.endedSessions.remember(session.id(), reason, state.clockNanos());
            grants.endAllHolds(lease, reason);
            // Last, because the end of a hold can still add an answer to the record of the session.
            state.dirty.removed(session);
            state.emit(new Event.SessionEnded(session.id(), session.label(), reason));
        } else {
            grants.endAllHolds(lease, reason);
        }
    }
}
