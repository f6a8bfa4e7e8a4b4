package io.holdfast.core;

import io.holdfast.core.Requests.CommandContext;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FinishedRequest;
import io.holdfast.core.model.HeapSizes;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.WaitForEdge;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Executes the acquire of one lock: grants the lock, puts the owner into the queue, or refuses. {@link MultiLocks} does
 * the same for several locks.
 */
final class Acquires {
    private final State state;
    private final GrantOperations grants;
    private final LeaseTable leases;
    private final RequestHistory history;
    private final DeadlockDetector deadlocks;

    Acquires(
            State state,
            GrantOperations grants,
            LeaseTable leases,
            RequestHistory history,
            DeadlockDetector deadlocks) {
        this.state = state;
        this.grants = grants;
        this.leases = leases;
        this.history = history;
        this.deadlocks = deadlocks;
    }

    Outcome acquire(Command.Acquire acquire, CommandContext context) {
        if (context.hold() != null && RequestHistory.contains(context.hold().requests, acquire.request())) {
            leases.requireTtl(context.hold().lease, acquire.ttlNanos());
            return granted(context.hold());
        }
        if (context.waiter() != null && RequestHistory.contains(context.waiter().requests, acquire.request())) {
            leases.requireTtl(context.waiter().lease, acquire.ttlNanos());
            return queued(context.waiter());
        }
        Optional<Outcome> refusal = history.refusalToRemember(acquire.request(), context.session())
                .or(() -> context.hasHoldOrWaiter() ? Optional.empty() : state.refusalOfSpelling(acquire.name()))
                .or(() -> refusalOverLimits(acquire, context));
        if (refusal.isPresent()) {
            return refusal.get();
        }
        Lock lock = context.lock();
        if (lock != null && lock.capacity != acquire.terms().mode().capacity()) {
            Outcome otherKind = new Outcome.OtherKind(lock.name, lock.capacity);
            return finish(acquire, context, FinishedRequest.Answer.OTHER_KIND, otherKind);
        }
        if (!state.jobs().admit(acquire)) {
            return held(acquire, context);
        }
        Optional<HoldView> marker = lock == null ? state.jobs().markerHold(acquire.name()) : Optional.empty();
        if (marker.isPresent()) {
            return finish(acquire, context, FinishedRequest.Answer.HELD, new Outcome.Held(marker));
        }
        if (context.hasHoldOrWaiter()) {
            return acquireAgain(acquire, context);
        }
        RequestedLock requested = new RequestedLock(acquire.name(), acquire.terms());
        if (lock == null || lock.isOpenTo(acquire.terms().mode())) {
            state.jobs().announce(acquire);
            return granted(grants.grantNow(requested, leaseFor(acquire, context), List.of(acquire.request())));
        }
        if (acquire.waitNanos() == 0) {
            return held(acquire, context);
        }
        Optional<Outcome> queueFull = state.room.refusalOver(Limit.WAITERS_PER_LOCK, lock.queue.size() + 1);
        if (queueFull.isPresent()) {
            return queueFull.get();
        }
        if (context.session() != null
                && !acquire.allowDeadlock()
                && state.featureLevel() >= ReplayLevels.DEADLOCK_CHECK) {
            List<WaitForEdge> cycle = deadlocks.findCycle(context.session(), List.of(requested));
            if (!cycle.isEmpty()) {
                return finish(acquire, context, FinishedRequest.Answer.DEADLOCK, new Outcome.Deadlock(cycle));
            }
        }
        state.jobs().announce(acquire);
        return queued(grants.enqueue(
                List.of(requested), leaseFor(acquire, context), List.of(acquire.request()), acquire.waitNanos()));
    }

    private Optional<Outcome> refusalOverLimits(Command.Acquire acquire, CommandContext context) {
        RequestedLock requested = new RequestedLock(acquire.name(), acquire.terms());
        if (acquire.job().isPresent()) { // no job fails because of the records of jobs
            long missing = state.room.missingBytes(acquire.principal(), HeapSizes.ofRequested(List.of(requested)));
            state.jobs().makeRoom(acquire.principal(), missing);
        }
        return refusalOfOneMoreLock(context, requested, LeaseTable.principalOf(context.session(), acquire.principal()))
                .or(() -> context.lock() != null
                        ? Optional.empty()
                        : state.room.refusalOfNewLocks(List.of(acquire.name())));
    }

    /** Refuses an owner without a hold or waiter of this lock if one more would exceed a limit. */
    Optional<Outcome> refusalOfOneMoreLock(CommandContext context, RequestedLock lock, String principal) {
        return context.hasHoldOrWaiter()
                ? Optional.empty()
                : state.room.refusalOfMoreLocks(context.session(), principal, List.of(lock));
    }

    /** Executes a new request of an owner that already holds the lock or waits for it. */
    private Outcome acquireAgain(Command.Acquire acquire, CommandContext context) {
        Hold hold = context.hold();
        if (context.session() == null && hold != null && hold.isUnclaimed()) {
            return claim(acquire, context, hold);
        }
        if (context.session() == null) {
            Outcome ownerBusy = new Outcome.OwnerBusy(state.holder(acquire.name()));
            return finish(acquire, context, FinishedRequest.Answer.OWNER_BUSY, ownerBusy);
        }
        if (hold == null && waiterOf(context).isForSet()) {
            Outcome partOfSet = new Outcome.PartOfSet(acquire.name());
            return finish(acquire, context, FinishedRequest.Answer.PART_OF_SET, partOfSet);
        }
        HoldTerms current = hold != null ? hold.terms : waiterOf(context).termsOf(acquire.name());
        if (!current.mode().equals(acquire.terms().mode())) {
            return otherMode(acquire, context);
        }
        if (hold == null && acquire.waitNanos() == 0) {
            return held(acquire, context);
        }
        List<RequestIdentity> before = hold != null ? hold.requests : waiterOf(context).requests;
        List<RequestIdentity> requests = RequestHistory.add(before, acquire.request(), context.session());
        Optional<Outcome> refusal = history.refusalOfRequests(
                LeaseTable.principalOf(context.session(), ""),
                before,
                requests,
                "open acquires of one session for one lock");
        if (refusal.isPresent()) {
            return refusal.get();
        }
        if (hold != null) {
            grants.setRequests(hold, requests);
            return granted(hold);
        }
        QueuedWaiter waiter = waiterOf(context);
        grants.setRequests(waiter, requests);
        grants.extendWait(waiter, acquire.waitNanos());
        return queued(waiter);
    }

    /** Executes the first acquire of an owner that got the lock by a hand-off. */
    private Outcome claim(Command.Acquire acquire, CommandContext context, Hold hold) {
        if (!hold.terms.mode().equals(acquire.terms().mode())) {
            return otherMode(acquire, context);
        }
        // The client can count on the TTL that it has asked for. With the usual one, it has probably named none.
        if (state.featureLevel() >= ReplayLevels.LONGER_TTL_STAYS && acquire.ttlNanos() == Bounds.USUAL_TTL_NANOS) {
            leases.requireTtl(hold.lease, acquire.ttlNanos());
        } else if (state.featureLevel() >= ReplayLevels.TTL_AFTER_HAND_OFF) {
            leases.setTtl(hold.lease, acquire.ttlNanos());
        }
        grants.setRequests(hold, List.of(acquire.request()));
        state.jobs().announce(acquire);
        state.jobs().granted(hold.name(), acquire.owner(), hold.token());
        return granted(hold);
    }

    private LeaseState leaseFor(Command.Acquire acquire, CommandContext context) {
        return leases.leaseFor(
                acquire.owner(),
                context.session(),
                acquire.ttlNanos(),
                acquire.label(),
                acquire.principal(),
                acquire.transactionId());
    }

    /** Answers with a grant, and renews the lease: the client counts its lease from when it sent this request. */
    Outcome granted(Hold hold) {
        leases.renew(hold.lease);
        return new Outcome.Granted(hold.view(state.clockNanos()));
    }

    private Outcome queued(QueuedWaiter waiter) {
        return renewOrRefuse(waiter).orElseGet(() -> new Outcome.Queued(state.holder(waiter.firstName())));
    }

    /**
     * Renews the place of a waiter, or ends the wait of a transaction that is in a deadlock. That wait would have been
     * the first of its cycle to time out, so a later copy of the request is told that it has.
     */
    Optional<Outcome> renewOrRefuse(QueuedWaiter waiter) {
        List<WaitForEdge> cycle = deadlocks.findCycleOfTransaction(waiter);
        if (cycle.isEmpty()) {
            leases.renew(waiter.lease);
            return Optional.empty();
        }
        grants.leaveQueue(waiter, EndReason.TIMED_OUT);
        grants.grantToWaiters();
        return Optional.of(new Outcome.Deadlock(cycle));
    }

    private Outcome held(Command.Acquire acquire, CommandContext context) {
        return finish(acquire, context, FinishedRequest.Answer.HELD, new Outcome.Held(state.holder(acquire.name())));
    }

    private Outcome otherMode(Command.Acquire acquire, CommandContext context) {
        return finish(
                acquire,
                context,
                FinishedRequest.Answer.OTHER_MODE,
                new Outcome.OtherMode(state.holder(acquire.name())));
    }

    private Outcome finish(
            Command.Acquire acquire, CommandContext context, FinishedRequest.Answer answer, Outcome outcome) {
        return history.finish(context.session(), acquire.request(), answer, outcome);
    }

    private static QueuedWaiter waiterOf(CommandContext context) {
        return Objects.requireNonNull(context.waiter());
    }
}
