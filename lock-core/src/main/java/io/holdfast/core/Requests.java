package io.holdfast.core;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.FinishedRequest;
import io.holdfast.core.model.HeapSizes;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.OwnerKey;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Executes the commands of clients and operators for locks, each request once (invariant I6). */
final class Requests {
    private final State state;
    private final GrantOperations grants;
    private final LeaseTable leases;
    private final RequestHistory history;
    private final Acquires acquires;
    private final MultiLocks multiLocks;

    Requests(
            State state,
            GrantOperations grants,
            LeaseTable leases,
            RequestHistory history,
            DeadlockDetector deadlocks) {
        this.state = state;
        this.grants = grants;
        this.leases = leases;
        this.history = history;
        this.acquires = new Acquires(state, grants, leases, history, deadlocks);
        this.multiLocks = new MultiLocks(state, grants, leases, history, deadlocks, acquires);
    }

    Outcome run(Command.Once command) {
        LeaseState.OfSession session = null;
        if (command.owner() instanceof LeaseOwner.OfSession owner) {
            session = leases.expireDueOrGet(owner.session());
            if (session == null || (state.isFromBackup(session) && !isRelease(command))) {
                return new Outcome.NoSuchSession();
            }
        }
        if (state.hasDue()) {
            command.names().forEach(name -> leases.expireDue(name, command.owner()));
        }
        if (command instanceof Command.Acquire || command instanceof Command.AcquireAll) {
            command.names().forEach(name -> state.beforeUse("", name));
        }
        CommandContext context = CommandContext.of(session, state.lock(command.name()), command.owner());
        Optional<Outcome> answer = history.answerRetry(command, session);
        if (answer.isPresent()) {
            return answer.get();
        }
        if (state.featureLevel() >= ReplayLevels.REQUEST_CONTENTS && history.isIdInUse(command)) {
            return new Outcome.OtherRequest();
        }
        Optional<Outcome> fromBackup = state.restores.count() == 0 ? Optional.empty() : refusalAfterRestore(command);
        if (fromBackup.isPresent()) {
            return fromBackup.get();
        }
        return switch (command) {
            case Command.Acquire acquire -> acquires.acquire(acquire, context);
            case Command.GiveUp giveUp -> giveUp(giveUp, List.of(giveUp.name()), session);
            case Command.GiveUpAll all -> giveUp(all, all.names(), session);
            case Command.Release release -> release(release, context);
            case Command.Convert convert -> convert(convert, context);
            case Command.Proclaim proclaim -> proclaim(proclaim, context);
            case Command.HandOff handOff -> handOff(handOff, context);
            case Command.AcquireAll all -> multiLocks.acquire(all, session);
            case Command.ReleaseAll all -> multiLocks.release(all, session);
        };
    }

    private static boolean isRelease(Command.Once command) {
        return command instanceof Command.Release || command instanceof Command.ReleaseAll;
    }

    /** A one-shot owner can only release or give up what it has {@linkplain State#isFromBackup from a backup}. */
    private Optional<Outcome> refusalAfterRestore(Command.Once command) {
        boolean isGiveUp = command instanceof Command.GiveUp || command instanceof Command.GiveUpAll;
        for (LockName name : command.names()) {
            CommandContext own = CommandContext.of(null, state.lock(name), command.owner());
            LeaseState lease = own.hold() != null
                    ? own.hold().lease
                    : own.waiter() != null && !isGiveUp ? own.waiter().lease : null;
            if (lease == null || !state.isFromBackup(lease) || isRelease(command)) {
                continue;
            }
            return history.refusalToRemember(command.request(), null).or(() -> {
                QueuedWaiter waiter = own.waiter();
                if (waiter != null && RequestHistory.contains(waiter.requests, command.request())) {
                    // The owner is told that this request has ended, so it must not get the lock later.
                    grants.leaveQueue(waiter, EndReason.GAVE_UP);
                    grants.grantToWaiters();
                }
                if (command instanceof Command.Acquire || command instanceof Command.AcquireAll) {
                    Outcome busy = new Outcome.OwnerBusy(state.holder(name));
                    return Optional.of(finish(command, own, FinishedRequest.Answer.OWNER_BUSY, busy));
                }
                return Optional.of(isGiveUp ? gaveUp(command.request(), null) : notHeld(command, own));
            });
        }
        return Optional.empty();
    }

    /**
     * Returns the current outcome of an acquire that was applied earlier: granted, queued or ended. Changes nothing.
     */
    Outcome currentOutcome(Command.Acquire acquire) {
        LeaseState.OfSession session = sessionOf(acquire);
        CommandContext context = CommandContext.of(session, state.lock(acquire.name()), acquire.owner());
        if (context.hold() != null && RequestHistory.contains(context.hold().requests, acquire.request())) {
            return new Outcome.Granted(context.hold().view(state.clockNanos()));
        }
        if (context.waiter() != null && RequestHistory.contains(context.waiter().requests, acquire.request())) {
            return new Outcome.Queued(state.holder(acquire.name()));
        }
        return endedOutcome(acquire, session);
    }

    /** Returns the current outcome of the acquire of several locks. Changes nothing. */
    Outcome currentOutcome(Command.AcquireAll all) {
        return multiLocks.currentOutcome(all).orElseGet(() -> endedOutcome(all, sessionOf(all)));
    }

    private LeaseState.@Nullable OfSession sessionOf(Command.Once command) {
        return command.owner() instanceof LeaseOwner.OfSession owner ? state.sessions.get(owner.session()) : null;
    }

    private Outcome endedOutcome(Command.Once acquire, LeaseState.@Nullable OfSession session) {
        if (session == null && acquire.owner() instanceof LeaseOwner.OfSession) {
            return new Outcome.NoSuchSession();
        }
        return history.find(acquire, session)
                .orElse(
                        RequestHistory.isAnswered(acquire.request(), session)
                                ? new Outcome.AlreadyAnswered()
                                : new Outcome.TooLate());
    }

    /** Renews the lease of a one-shot hold. */
    Outcome renew(Command.RenewHold command) {
        leases.expireDue(command.name());
        Lock lock = state.lock(command.name());
        Hold hold = lock == null ? null : lock.holders.of(command.owner());
        if (hold == null || !hold.hasToken(command.token())) {
            return new Outcome.NotHeld(state.holder(command.name()));
        }
        if (state.isFromBackup(hold.lease)) {
            return new Outcome.NotHeld(state.holder(command.name()));
        }
        if (command.ttlNanos() != 0) {
            leases.setTtl(hold.lease, command.ttlNanos());
        }
        leases.renew(hold.lease);
        return new Outcome.Renewed(hold.view(state.clockNanos()));
    }

    Outcome revoke(Command.Revoke command) {
        leases.expireDue(command.name());
        Lock lock = state.lock(command.name());
        Optional<FinishedRequest> finished =
                state.finished.find(command.request().id());
        if (finished.isPresent()) {
            return RequestHistory.isOfOtherRequest(finished.get(), command)
                    ? new Outcome.OtherRequest()
                    : history.outcomeOf(finished.get(), command.name(), lock, null);
        }
        Optional<Outcome> refusal = history.refusalToRemember(command.request(), null);
        if (refusal.isPresent()) {
            return refusal.get();
        }
        Hold hold = lock == null ? null : lock.holders.of(command.token());
        if (hold == null) {
            history.remember(null, command, command.request(), FinishedRequest.of(FinishedRequest.Answer.NOT_HELD));
            return new Outcome.NotHeld(state.holder(command.name()));
        }
        // Without a grace period the hold ends at once, and no notice stays in memory.
        Optional<Outcome> full = command.graceNanos() == 0 ? Optional.empty() : state.room.refusalIfReserveIsUsed("");
        if (full.isPresent()) {
            return full.get();
        }
        history.remember(
                null,
                command,
                command.request(),
                new FinishedRequest(FinishedRequest.Answer.REVOKED, hold.token().value()));
        grants.revoke(hold, command.graceNanos(), command.reason(), command.by());
        HostedKeyspace keyspace = state.keyspaces.get(hold.lease.keyspace());
        if (command.endsSession() && keyspace != null && hold.lease instanceof LeaseState.OfKey key) {
            keyspace.revokeSession(
                    hold.name(),
                    key.owner(),
                    Objects.requireNonNull(hold.notice).deadlineNanos());
        }
        if (!hold.isExpired(state.clockNanos())) {
            if (keyspace != null && state.featureLevel() >= ReplayLevels.REFUSED_RENEWALS) {
                keyspace.holdEnded(hold.name()); // a key has no place for a notice, so its renewal must fail
            }
            return new Outcome.Revoking(hold.view(state.clockNanos()));
        }
        grants.endHold(hold, EndReason.REVOKED);
        return new Outcome.Revoked(hold.token());
    }

    Outcome setLimit(Command.SetLimit command) {
        Optional<FinishedRequest> finished =
                state.finished.find(command.request().id());
        if (finished.isPresent() && RequestHistory.isOfOtherRequest(finished.get(), command)) {
            return new Outcome.OtherRequest();
        }
        if (finished.isEmpty()) {
            Optional<Outcome> refusal = history.refusalToRemember(command.request(), null);
            if (refusal.isPresent()) {
                return refusal.get();
            }
            history.remember(null, command, command.request(), FinishedRequest.of(FinishedRequest.Answer.LIMIT_SET));
            state.setLimit(command.limit(), command.most());
        }
        return new Outcome.LimitSet(command.limit(), state.limits.most(command.limit()));
    }

    private Outcome giveUp(Command.Once command, List<LockName> names, LeaseState.@Nullable OfSession session) {
        for (LockName name : names) {
            CommandContext context = CommandContext.of(session, state.lock(name), command.owner());
            Optional<Outcome> found = giveUp(command.request(), context);
            if (found.isPresent()) {
                return found.get();
            }
        }
        // The acquire has not arrived yet. If it arrives later, it gets this answer and does not wait.
        Optional<Outcome> refusal = history.refusalToRemember(command.request(), session);
        return refusal.orElseGet(() -> gaveUp(command.request(), session));
    }

    /**
     * Removes a request from the queue of one lock; empty if the lock was neither granted to this request nor is it
     * waiting.
     */
    private Optional<Outcome> giveUp(RequestIdentity request, CommandContext context) {
        Hold hold = context.hold();
        if (hold != null && hold.set != null && RequestHistory.contains(hold.set.requests, request)) {
            return Optional.of(multiLocks.view(hold.set));
        }
        if (hold != null && RequestHistory.contains(hold.requests, request)) {
            return Optional.of(new Outcome.Granted(hold.view(state.clockNanos())));
        }
        QueuedWaiter waiter = context.waiter();
        if (waiter == null || !RequestHistory.contains(waiter.requests, request)) {
            return Optional.empty();
        }
        if (waiter.requests.size() > 1) {
            grants.setRequests(waiter, RequestHistory.remove(waiter.requests, request));
            return Optional.of(gaveUp(request, context.session()));
        }
        grants.leaveQueue(waiter, EndReason.GAVE_UP);
        grants.grantToWaiters();
        return Optional.of(new Outcome.Ended(EndReason.GAVE_UP, Optional.empty()));
    }

    private Outcome gaveUp(RequestIdentity request, LeaseState.@Nullable OfSession session) {
        Outcome ended = new Outcome.Ended(EndReason.GAVE_UP, Optional.empty());
        return history.finish(session, request, FinishedRequest.Answer.GAVE_UP, ended);
    }

    private Outcome release(Command.Release release, CommandContext context) {
        Hold hold = context.hold();
        boolean isHeld = hold != null && hold.hasToken(release.token());
        boolean isWhole = hold != null && (release.permits() == 0 || release.permits() == hold.permits());
        Optional<Outcome> refusal = history.refusalToRemember(
                release.request(),
                context.session(),
                isHeld && isWhole,
                release.token().isPresent() && release.permits() == 0);
        if (refusal.isPresent()) {
            return refusal.get();
        }
        if (hold == null || !isHeld) {
            return notHeld(release, context);
        }
        if (!isWhole) {
            return releasePermits(release, context, hold);
        }
        history.remember(context.session(), release, release.request(), FinishedRequest.released(hold.token()));
        grants.endHold(hold, EndReason.RELEASED);
        return new Outcome.Released(hold.token());
    }

    private Outcome releasePermits(Command.Release release, CommandContext context, Hold hold) {
        if (hold.permits() == 0) {
            Outcome otherKind = new Outcome.OtherKind(hold.name(), 0);
            return finish(release, context, FinishedRequest.Answer.OTHER_KIND, otherKind);
        }
        if (hold.permits() < release.permits()) {
            Outcome fewerPermits = new Outcome.FewerPermits(hold.permits());
            return finish(release, context, FinishedRequest.Answer.FEWER_PERMITS, fewerPermits);
        }
        remember(release, context, FinishedRequest.Answer.PERMITS_RELEASED, hold.token());
        grants.releasePermits(hold, release.permits());
        return new Outcome.PermitsReleased(hold.token(), Optional.of(hold.view(state.clockNanos())));
    }

    private Outcome proclaim(Command.Proclaim proclaim, CommandContext context) {
        Optional<Outcome> refusal = history.refusalToRemember(proclaim.request(), context.session());
        if (refusal.isPresent()) {
            return refusal.get();
        }
        Hold hold = context.hold();
        if (hold == null || !hold.hasToken(proclaim.token())) {
            return notHeld(proclaim, context);
        }
        int growth = HeapSizes.of(proclaim.value()) - HeapSizes.of(hold.terms.value());
        Optional<Outcome> full = growth > 0 ? state.room.refusalOfBytes(hold.principal(), growth) : Optional.empty();
        if (full.isPresent()) {
            return full.get();
        }
        remember(proclaim, context, FinishedRequest.Answer.PROCLAIMED, hold.token());
        grants.proclaim(hold, proclaim.value());
        return new Outcome.Proclaimed(hold.token(), Optional.of(hold.view(state.clockNanos())));
    }

    private Outcome handOff(Command.HandOff handOff, CommandContext context) {
        Optional<Outcome> refusal = history.refusalToRemember(handOff.request(), context.session());
        if (refusal.isPresent()) {
            return refusal.get();
        }
        Hold hold = context.hold();
        if (hold == null || !hold.hasToken(handOff.token())) {
            return notHeld(handOff, context);
        }
        LeaseState.OfSession targetSession = null;
        if (handOff.to() instanceof LeaseOwner.OfSession to) {
            targetSession = leases.expireDueOrGet(to.session());
            if (targetSession == null || state.isFromBackup(targetSession)) {
                return finish(handOff, context, FinishedRequest.Answer.NO_SUCH_TARGET, new Outcome.NoSuchTarget());
            }
        }
        leases.expireDue(handOff.name(), handOff.to());
        CommandContext target = CommandContext.of(targetSession, state.lock(handOff.name()), handOff.to());
        QueuedWaiter waiter = target.waiter();
        if (target.hold() != null
                || (waiter == null ? isOfKeyspace(hold.lock, handOff.to()) : !waitsForSameMode(waiter, hold))) {
            return finish(handOff, context, FinishedRequest.Answer.TARGET_BUSY, new Outcome.TargetBusy());
        }
        String before = hold.lease.principal();
        String after = LeaseTable.principalOf(targetSession, before);
        // For the principal that already has the lock, it is not one more.
        Optional<Outcome> overLimit = acquires.refusalOfOneMoreLock(
                target, new RequestedLock(hold.name(), hold.terms.withValue("")), after.equals(before) ? "" : after);
        if (overLimit.isPresent()) {
            return overLimit.get();
        }
        LeaseState lease = waiter != null
                ? waiter.lease
                : leases.leaseFor(handOff.to(), targetSession, handOff.ttlNanos(), handOff.label(), before, 0);
        FencingToken token =
                grants.handOff(hold, lease, waiter, state.nextToken()).token();
        remember(handOff, context, FinishedRequest.Answer.HANDED_OFF, token);
        return new Outcome.HandedOff(token);
    }

    /** A hand-off to a client of another protocol would create a second owner with its name, which nobody renews. */
    private boolean isOfKeyspace(Lock lock, LeaseOwner owner) {
        return state.featureLevel() >= ReplayLevels.NO_HAND_OFF_TO_KEYSPACES
                && state.keyspaces.keySet().stream()
                        .map(keyspace -> new OwnerKey(keyspace, owner))
                        .anyMatch(key -> lock.queue.of(key) != null || lock.holders.of(key) != null);
    }

    private static boolean waitsForSameMode(QueuedWaiter waiter, Hold hold) {
        return !waiter.isForSet() && waiter.termsOf(hold.name()).mode().equals(hold.terms.mode());
    }

    private Outcome convert(Command.Convert convert, CommandContext context) {
        Hold hold = context.hold();
        if (hold != null && RequestHistory.contains(hold.requests, convert.request())) {
            return acquires.granted(hold);
        }
        Optional<Outcome> refusal = history.refusalToRemember(convert.request(), context.session());
        if (refusal.isPresent()) {
            return refusal.get();
        }
        if (hold == null || !hold.hasToken(convert.token())) {
            return notHeld(convert, context);
        }
        if (hold.set != null) {
            return finish(convert, context, FinishedRequest.Answer.PART_OF_SET, new Outcome.PartOfSet(hold.name()));
        }
        if (hold.permits() != 0) {
            Outcome otherKind =
                    new Outcome.OtherKind(hold.name(), hold.terms.mode().capacity());
            return finish(convert, context, FinishedRequest.Answer.OTHER_KIND, otherKind);
        }
        if (hold.terms.mode().equals(convert.mode())) {
            return keepMode(convert, context, hold);
        }
        int holders = Objects.requireNonNull(context.lock()).holders.size();
        if (convert.mode() instanceof HoldMode.Exclusive && holders > 1) {
            return finish(convert, context, FinishedRequest.Answer.NOT_ALONE, new Outcome.NotAlone(holders));
        }
        return acquires.granted(grants.convert(hold, List.of(convert.request()), hold.terms.withMode(convert.mode())));
    }

    /** The hold already has the requested mode. It keeps its token and answers this request too. */
    private Outcome keepMode(Command.Convert convert, CommandContext context, Hold hold) {
        List<RequestIdentity> requests = RequestHistory.add(hold.requests, convert.request(), context.session());
        Optional<Outcome> refusal =
                history.refusalOfRequests(hold.principal(), hold.requests, requests, "open requests of one hold");
        if (refusal.isPresent()) {
            return refusal.get();
        }
        grants.setRequests(hold, requests);
        return acquires.granted(hold);
    }

    private Outcome notHeld(Command.Once command, CommandContext context) {
        Outcome notHeld = new Outcome.NotHeld(state.holder(command.name()));
        return finish(command, context, FinishedRequest.Answer.NOT_HELD, notHeld);
    }

    private Outcome finish(
            Command.Once command, CommandContext context, FinishedRequest.Answer answer, Outcome outcome) {
        history.remember(context.session(), command, command.request(), FinishedRequest.of(answer));
        return outcome;
    }

    private void remember(
            Command.Once command, CommandContext context, FinishedRequest.Answer answer, FencingToken token) {
        history.remember(context.session(), command, command.request(), new FinishedRequest(answer, token.value()));
    }

    /**
     * The live session, lock, hold and waiter that a command refers to.
     *
     * @param session the session that sent the command; null for a one-shot owner
     * @param lock the lock; null if it does not exist
     * @param hold the owner's hold of the lock; null if it does not hold it
     * @param waiter the owner's place in the queue of the lock; null if it does not wait
     */
    record CommandContext(
            LeaseState.@Nullable OfSession session,
            @Nullable Lock lock,
            @Nullable Hold hold,
            @Nullable QueuedWaiter waiter) {
        static CommandContext of(LeaseState.@Nullable OfSession session, @Nullable Lock lock, LeaseOwner owner) {
            return lock == null
                    ? new CommandContext(session, null, null, null)
                    : new CommandContext(session, lock, lock.holders.of(owner), lock.queue.of(owner));
        }

        boolean hasHoldOrWaiter() {
            return hold != null || waiter != null;
        }
    }
}
