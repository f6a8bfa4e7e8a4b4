package io.holdfast.core;

import io.holdfast.core.Hold.HoldSet;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.FinishedRequest;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.WaitForEdge;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Executes requests for a set of locks, which an owner gets all at once or not at all. {@link Acquires} does the same
 * for one lock.
 */
final class MultiLocks {
    private final State state;
    private final GrantOperations grants;
    private final LeaseTable leases;
    private final RequestHistory history;
    private final DeadlockDetector deadlocks;
    private final Acquires acquires;

    MultiLocks(
            State state,
            GrantOperations grants,
            LeaseTable leases,
            RequestHistory history,
            DeadlockDetector deadlocks,
            Acquires acquires) {
        this.state = state;
        this.grants = grants;
        this.leases = leases;
        this.history = history;
        this.deadlocks = deadlocks;
        this.acquires = acquires;
    }

    Outcome acquire(Command.AcquireAll all, LeaseState.@Nullable OfSession session) {
        HoldSet grantedSet = grantedBy(all);
        if (grantedSet != null) {
            leases.requireTtl(grantedSet.holds.get(0).lease, all.ttlNanos());
            return granted(grantedSet);
        }
        QueuedWaiter queuedWaiter = waitingFor(all);
        if (queuedWaiter != null) {
            leases.requireTtl(queuedWaiter.lease, all.ttlNanos());
            return queued(queuedWaiter);
        }
        Optional<Outcome> refusal = history.refusalToRemember(all.request(), session);
        if (refusal.isPresent()) {
            return refusal.get();
        }
        for (RequestedLock requested : all.locks()) {
            if (hold(requested, all.owner()) != null || waiter(requested, all.owner()) != null) {
                return acquireAgain(all, session, requested);
            }
        }
        return refusal(all, session).orElseGet(() -> grantOrQueue(all, session));
    }

    private Outcome grantOrQueue(Command.AcquireAll all, LeaseState.@Nullable OfSession session) {
        Optional<RequestedLock> unavailable =
                all.locks().stream().filter(requested -> !isOpen(requested)).findFirst();
        if (unavailable.isEmpty()) {
            return granted(grants.grantNow(all.locks(), leaseFor(all, session), List.of(all.request())));
        }
        if (all.waitNanos() == 0) {
            Outcome held = new Outcome.Held(state.holder(unavailable.get().name()));
            return history.finish(session, all.request(), FinishedRequest.Answer.HELD, held);
        }
        int longestQueue = all.locks().stream()
                .map(requested -> state.lock(requested.name()))
                .mapToInt(lock -> lock == null ? 0 : lock.queue.size())
                .max()
                .orElse(0);
        Optional<Outcome> queueFull = state.room.refusalOver(Limit.WAITERS_PER_LOCK, longestQueue + 1);
        if (queueFull.isPresent()) {
            return queueFull.get();
        }
        if (session != null && !all.allowDeadlock()) {
            List<WaitForEdge> cycle = deadlocks.findCycle(session, all.locks());
            if (!cycle.isEmpty()) {
                Outcome deadlock = new Outcome.Deadlock(cycle);
                return history.finish(session, all.request(), FinishedRequest.Answer.DEADLOCK, deadlock);
            }
        }
        return queued(grants.enqueue(all.locks(), leaseFor(all, session), List.of(all.request()), all.waitNanos()));
    }

    /**
     * Executes a new request of an owner that already holds one of the locks or waits for it.
     *
     * @param known the first such lock
     */
    private Outcome acquireAgain(Command.AcquireAll all, LeaseState.@Nullable OfSession session, RequestedLock known) {
        if (session == null) {
            Outcome ownerBusy = new Outcome.OwnerBusy(state.holder(known.name()));
            return history.finish(null, all.request(), FinishedRequest.Answer.OWNER_BUSY, ownerBusy);
        }
        Hold hold = hold(known, all.owner());
        HoldSet set = hold == null ? null : hold.set;
        QueuedWaiter waiter = waiter(known, all.owner());
        boolean isHeld = set != null && set.matches(all.locks());
        if (!isHeld && (waiter == null || !waiter.matches(all.locks()))) {
            Outcome partOfSet = new Outcome.PartOfSet(known.name());
            return history.finish(session, all.request(), FinishedRequest.Answer.PART_OF_SET, partOfSet);
        }
        if (!isHeld && all.waitNanos() == 0) {
            Outcome held = new Outcome.Held(blocker(Objects.requireNonNull(waiter)));
            return history.finish(session, all.request(), FinishedRequest.Answer.HELD, held);
        }
        List<RequestIdentity> before =
                isHeld ? Objects.requireNonNull(set).requests : Objects.requireNonNull(waiter).requests;
        List<RequestIdentity> requests = RequestHistory.add(before, all.request(), session);
        Optional<Outcome> refusal = history.refusalOfRequests(
                session.principal(), before, requests, "open acquires of one session for one set");
        if (refusal.isPresent()) {
            return refusal.get();
        }
        if (set != null) {
            grants.setRequests(set, requests, all.locks());
            return granted(set);
        }
        QueuedWaiter current = Objects.requireNonNull(waiter);
        grants.setRequests(current, requests);
        grants.extendWait(current, all.waitNanos());
        return queued(current);
    }

    /** Checks the limits and the kind of each lock for an owner that neither holds nor waits for any of them. */
    private Optional<Outcome> refusal(Command.AcquireAll all, LeaseState.@Nullable OfSession session) {
        int count = all.locks().size();
        Optional<Outcome> overLimit = state.room
                .refusalOver(Limit.LOCKS_PER_SET, count)
                .or(() -> state.room.refusalOfMoreLocks(
                        session, LeaseTable.principalOf(session, all.principal()), all.locks()))
                .or(() -> state.room.refusalOfNewLocks(
                        all.locks().stream().map(RequestedLock::name).toList()));
        if (overLimit.isPresent()) {
            return overLimit;
        }
        for (RequestedLock requested : all.locks()) {
            Optional<Outcome> spelling = state.refusalOfSpelling(requested.name());
            if (spelling.isPresent()) {
                return spelling;
            }
            Lock lock = state.lock(requested.name());
            if (lock != null && lock.capacity != requested.terms().mode().capacity()) {
                Outcome otherKind = new Outcome.OtherKind(requested.name(), lock.capacity);
                return Optional.of(
                        history.finish(session, all.request(), FinishedRequest.Answer.OTHER_KIND, otherKind));
            }
        }
        return Optional.empty();
    }

    Outcome release(Command.ReleaseAll all, LeaseState.@Nullable OfSession session) {
        List<Hold> holds = new ArrayList<>();
        for (LockName name : all.names()) {
            Lock lock = state.lock(name);
            Hold hold = lock == null ? null : lock.holders.of(all.owner());
            if (hold != null && hold.hasToken(all.token())) {
                holds.add(hold);
            }
        }
        Optional<Outcome> refusal = history.refusalToRemember(
                all.request(), session, !holds.isEmpty(), all.token().isPresent());
        if (refusal.isPresent()) {
            return refusal.get();
        }
        Optional<FencingToken> newest = holds.stream().map(hold -> hold.token()).max(FencingToken::compareTo);
        if (newest.isEmpty()) {
            history.remember(session, all, all.request(), FinishedRequest.of(FinishedRequest.Answer.NOT_HELD));
            return new Outcome.NotHeld(state.holder(all.name()));
        }
        history.remember(session, all, all.request(), FinishedRequest.released(newest.get()));
        holds.forEach(hold -> grants.endHold(hold, EndReason.RELEASED));
        return new Outcome.Released(newest.get());
    }

    /**
     * Returns the current outcome of an acquire that was granted or is queued; empty if it is neither. Changes nothing.
     */
    Optional<Outcome> currentOutcome(Command.AcquireAll all) {
        HoldSet set = grantedBy(all);
        return set != null
                ? Optional.of(view(set))
                : Optional.ofNullable(waitingFor(all)).map(waiter -> new Outcome.Queued(blocker(waiter)));
    }

    /** Answers with a grant, and renews the lease: the client counts its lease from when it sent this request. */
    private Outcome granted(HoldSet set) {
        leases.renew(set.holds.get(0).lease);
        return view(set);
    }

    Outcome view(HoldSet set) {
        List<HoldView> views =
                set.holds.stream().map(hold -> hold.view(state.clockNanos())).toList();
        return new Outcome.GrantedAll(set.holds.get(0).token(), views);
    }

    private Outcome queued(QueuedWaiter waiter) {
        return acquires.renewOrRefuse(waiter).orElseGet(() -> new Outcome.Queued(blocker(waiter)));
    }

    /** The holder of the first lock that the waiter cannot get yet; empty if nobody holds that lock. */
    private Optional<HoldView> blocker(QueuedWaiter waiter) {
        return waiter.requested.stream()
                .map(requested -> Objects.requireNonNull(state.lock(requested.name())))
                .filter(lock -> lock.queue.first() != waiter
                        || !lock.hasRoomFor(waiter.termsOf(lock.name).mode()))
                .findFirst()
                .flatMap(lock -> lock.holder(state.clockNanos()));
    }

    private LeaseState leaseFor(Command.AcquireAll all, LeaseState.@Nullable OfSession session) {
        return leases.leaseFor(all.owner(), session, all.ttlNanos(), all.label(), all.principal(), all.transactionId());
    }

    private boolean isOpen(RequestedLock requested) {
        Lock lock = state.lock(requested.name());
        return lock == null || lock.isOpenTo(requested.terms().mode());
    }

    /** The holds that this request was granted, without those that have ended; null if there are none. */
    private @Nullable HoldSet grantedBy(Command.AcquireAll all) {
        for (RequestedLock requested : all.locks()) {
            Hold hold = hold(requested, all.owner());
            if (hold != null && hold.set != null && RequestHistory.contains(hold.set.requests, all.request())) {
                return hold.set;
            }
        }
        return null;
    }

    private @Nullable QueuedWaiter waitingFor(Command.AcquireAll all) {
        QueuedWaiter waiter = waiter(all.locks().get(0), all.owner());
        return waiter != null && RequestHistory.contains(waiter.requests, all.request()) ? waiter : null;
    }

    private @Nullable Hold hold(RequestedLock requested, LeaseOwner owner) {
        Lock lock = state.lock(requested.name());
        return lock == null ? null : lock.holders.of(owner);
    }

    private @Nullable QueuedWaiter waiter(RequestedLock requested, LeaseOwner owner) {
        Lock lock = state.lock(requested.name());
        return lock == null ? null : lock.queue.of(owner);
    }
}
