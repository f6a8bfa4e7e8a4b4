package io.holdfast.core;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.model.SessionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * A simple model of the lock service, written from the rules and not from the code: plain lists, no indexes, no derived
 * state. Slow, but easy to check. The properties compare the lock table with it.
 */
final class NaiveLockService extends NaiveTransfers {
    NaiveLockService(Limits limits) {
        super(limits);
    }

    Applied apply(Position position, List<Command> commands) {
        index = position.index();
        clock = Math.max(clock, position.leaseTimeNanos());
        events = new ArrayList<>();
        memory.forgetOld(clock);
        expireDue();
        marks.clear();
        marks.add(events.size());
        List<Outcome> outcomes = new ArrayList<>();
        for (Command command : commands) {
            outcomes.add(run(command));
            marks.add(events.size());
        }
        return new Applied(position, outcomes, events);
    }

    // ---- commands

    private Outcome run(Command command) {
        if (command.featureLevel() > featureLevel) {
            return new Outcome.FeatureLevelTooLow(command.featureLevel(), featureLevel);
        }
        return switch (command) {
            case Command.OpenSession it -> open(it);
            case Command.CloseSession it -> close(it);
            case Command.RenewSessions it -> renew(it);
            case Command.RenewHold it -> renew(it);
            case Command.RaiseFeatureLevel it -> {
                featureLevel = Math.max(featureLevel, it.level());
                yield new Outcome.FeatureLevel(featureLevel);
            }
            case Command.SetLimit it -> setLimit(it);
            case Command.OnKeyspace it -> throw new IllegalArgumentException("the model has no keyspaces");
            case Command.FromPrincipal it -> throw new IllegalArgumentException("the model has no permissions");
            case Command.Revoke it -> revoke(it);
            case Command.Once it -> once(it);
        };
    }

    private Outcome open(Command.OpenSession it) {
        NaiveLease session = session(it.session());
        if (session != null) {
            renewLease(session);
            return new Outcome.SessionOpened(view(session));
        }
        if (memory.hasEnded(it.session())) {
            return new Outcome.NoSuchSession();
        }
        if (!memory.reachesSession(it.issuedAtNanos(), clock)) {
            return new Outcome.TooLate();
        }
        Optional<Outcome> full = refusalOver(Limit.LEASES, leases.size() + 1);
        if (featureLevel > 1) {
            long alike = sessions().stream()
                    .filter(one -> !it.namespace().isEmpty() && one.namespace().equals(it.namespace()))
                    .count();
            full = full.or(() -> refusalOver(Limit.SESSIONS, sessions().size() + 1))
                    .or(() -> refusalOver(Limit.SESSIONS_PER_NAMESPACE, alike + 1))
                    .or(() -> refusalOfMoreSessions(it.principal()))
                    .or(() -> refusalOver(Limit.METADATA_BYTES, it.metadata().getBytes(UTF_8).length));
        }
        if (full.isPresent()) {
            return full.get();
        }
        NaiveLease opened = lease(new LeaseOwner.OfSession(it.session()), it.ttlNanos(), it.label(), it.principal());
        opened.metadata = it.metadata();
        opened.namespace = it.namespace();
        events.add(new Event.SessionOpened(it.session(), it.label()));
        return new Outcome.SessionOpened(view(opened));
    }

    private Optional<Outcome> refusalOfMoreSessions(String principal) {
        return principal.isEmpty()
                ? Optional.empty()
                : refusalOver(
                        Limit.SESSIONS_PER_PRINCIPAL,
                        leases.stream()
                                        .filter(it -> it.owner instanceof LeaseOwner.OfSession
                                                && it.principal.equals(principal))
                                        .count()
                                + 1);
    }

    private Outcome close(Command.CloseSession it) {
        NaiveLease session = session(it.session());
        if (session == null) {
            return new Outcome.NoSuchSession();
        }
        leases.remove(session);
        endAllWaits(session, EndReason.GAVE_UP);
        grantToWaiters();
        endAll(session, EndReason.RELEASED);
        return new Outcome.SessionClosed();
    }

    private Outcome setLimit(Command.SetLimit it) {
        LeaseOwner nobody = new LeaseOwner.OneShot("nobody");
        if (memory.remembered(nobody, it.request()).isEmpty()) {
            Optional<Outcome> refusal = refusalToRemember(nobody, it.request());
            if (refusal.isPresent()) {
                return refusal.get();
            }
            limits = limits.with(it.limit(), it.most());
            remember(nobody, it.request(), new Outcome.AlreadyAnswered());
        }
        return new Outcome.LimitSet(it.limit(), limits.most(it.limit()));
    }

    private Outcome renew(Command.RenewSessions it) {
        List<SessionId> gone = new ArrayList<>();
        for (SessionId id : it.sessions()) {
            NaiveLease session = session(id);
            if (session == null) {
                gone.add(id);
            } else {
                renewLease(session);
            }
        }
        return new Outcome.SessionsRenewed(gone);
    }

    private Outcome renew(Command.RenewHold it) {
        settle(it.name(), it.owner(), false);
        NaiveClaim hold = held(it.name(), it.owner());
        if (hold == null || !hasToken(hold, it.token())) {
            return new Outcome.NotHeld(holder(it.name()));
        }
        if (it.ttlNanos() != 0) {
            hold.lease.ttl = it.ttlNanos();
        }
        renewLease(hold.lease);
        return new Outcome.Renewed(view(hold));
    }

    private Outcome once(Command.Once it) {
        if (it.owner() instanceof LeaseOwner.OfSession owner && session(owner.session()) == null) {
            return new Outcome.NoSuchSession();
        }
        it.names().forEach(name -> settle(name, it.owner(), true));
        if (it.owner() instanceof LeaseOwner.OfSession owner
                && it.request() instanceof RequestIdentity.Numbered request) {
            if (request.number() <= memory.seenUpTo(owner.session())) {
                return new Outcome.AlreadyAnswered();
            }
            memory.confirm(owner.session(), request.seenUpTo());
        }
        Optional<Outcome> past =
                memory.remembered(it.owner(), it.request()).map(answer -> again(answer, it.name(), it.owner()));
        if (past.isEmpty() && featureLevel >= ReplayLevels.REQUEST_CONTENTS && differsFromItsClaim(it)) {
            return new Outcome.OtherRequest();
        }
        return past.orElseGet(() -> switch (it) {
            case Command.Acquire acquire -> acquire(acquire);
            case Command.GiveUp giveUp -> giveUp(giveUp);
            case Command.Release release -> release(release);
            case Command.Convert convert -> convert(convert);
            case Command.Proclaim proclaim -> proclaim(proclaim);
            case Command.HandOff handOff -> handOff(handOff);
            case Command.AcquireAll all -> acquireAll(all);
            case Command.GiveUpAll all -> giveUp(all);
            case Command.ReleaseAll all -> releaseAll(all);
        });
    }

    /** A copy of an acquire differs from its claim after some permits were released. */
    private boolean differsFromItsClaim(Command.Once command) {
        for (LockName name : command.names()) {
            NaiveClaim mine = claim(name, command.owner());
            if (mine == null) {
                continue;
            }
            boolean hasTtl =
                    command.owner() instanceof LeaseOwner.OneShot && featureLevel < ReplayLevels.LONGER_TTL_STAYS;
            if (command instanceof Command.Acquire it && mine.answers(it.request())) {
                return !mine.terms.mode().equals(it.terms().mode()) || (hasTtl && mine.lease.ttl != it.ttlNanos());
            }
            if (command instanceof Command.AcquireAll it
                    && mine.lockSet != null
                    && mine.lockSet.answers(it.request())) {
                boolean hasModes = mine.lockSet.claims.stream()
                        .allMatch(part -> it.locks().stream()
                                .anyMatch(lock -> lock.name().equals(part.name)
                                        && lock.terms().mode().equals(part.terms.mode())));
                boolean hasNames = mine.lockSet.grantedNames.isEmpty()
                        ? mine.lockSet.isFor(it.locks())
                        : mine.lockSet.grantedNames.equals(Set.copyOf(it.names()));
                return !hasModes || !hasNames || (hasTtl && mine.lease.ttl != it.ttlNanos());
            }
        }
        return false;
    }

    private void lengthenTtl(NaiveClaim mine, long ttlNanos) {
        if (featureLevel >= ReplayLevels.LONGER_TTL_STAYS && mine.owner() instanceof LeaseOwner.OneShot) {
            mine.lease.ttl = Math.max(mine.lease.ttl, ttlNanos);
        }
    }

    private Outcome acquire(Command.Acquire it) {
        NaiveClaim mine = claim(it.name(), it.owner());
        if (mine != null && mine.answers(it.request())) {
            lengthenTtl(mine, it.ttlNanos());
            renewLease(mine.lease);
            return stands(mine);
        }
        Optional<Outcome> refusal = refusalToRemember(it.owner(), it.request());
        if (refusal.isPresent()) {
            return refusal.get();
        }
        Optional<Outcome> full = mine == null
                ? refusalOfMoreLocks(it.owner(), 1)
                        .or(() -> refusalOfMoreLocks(principalOf(it.owner(), it.principal()), 1))
                        .or(() -> refusalOfNewLocks(List.of(it.name())))
                : Optional.empty();
        if (full.isPresent()) {
            return full.get();
        }
        Optional<Integer> capacity = capacity(it.name());
        if (capacity.isPresent() && capacity.get() != it.terms().mode().capacity()) {
            remember(it.owner(), it.request(), new Outcome.OtherKind(it.name(), 0));
            return new Outcome.OtherKind(it.name(), capacity.get());
        }
        if (mine != null && it.owner() instanceof LeaseOwner.OneShot && mine.isUnclaimed()) {
            return claim(it, mine);
        }
        if (mine != null && it.owner() instanceof LeaseOwner.OneShot) {
            remember(it.owner(), it.request(), new Outcome.OwnerBusy(Optional.empty()));
            return new Outcome.OwnerBusy(holder(it.name()));
        }
        if (mine != null && !mine.isHeld() && mine.lockSet != null) {
            remember(it.owner(), it.request(), new Outcome.PartOfSet(it.name()));
            return new Outcome.PartOfSet(it.name());
        }
        if (mine != null && !mine.terms.mode().equals(it.terms().mode())) {
            remember(it.owner(), it.request(), new Outcome.OtherMode(Optional.empty()));
            return new Outcome.OtherMode(holder(it.name()));
        }
        if (mine != null) {
            return acquireAgain(it, mine);
        }
        return grantOrQueue(it);
    }

    private Outcome grantOrQueue(Command.Acquire it) {
        boolean free = firstWaiter(it.name()) == null && hasRoom(it.terms(), it.name());
        if (!free && it.waitNanos() == 0) {
            remember(it.owner(), it.request(), new Outcome.Held(Optional.empty()));
            return new Outcome.Held(holder(it.name()));
        }
        Optional<Outcome> full =
                refusalOver(Limit.WAITERS_PER_LOCK, waiters(it.name()).count() + 1);
        if (!free && full.isPresent()) {
            return full.get();
        }
        if (!free && isDeadlock(it.owner(), it.allowDeadlock(), List.of(new RequestedLock(it.name(), it.terms())))) {
            remember(it.owner(), it.request(), new Outcome.Deadlock(List.of()));
            return new Outcome.Deadlock(List.of());
        }
        NaiveLease lease = it.owner() instanceof LeaseOwner.OfSession owner
                ? Objects.requireNonNull(session(owner.session()))
                : lease(it.owner(), it.ttlNanos(), it.label(), it.principal());
        renewLease(lease);
        NaiveClaim claim = new NaiveClaim(
                it.name(), lease, free ? 0 : ++lastSequence, index, clock, waitDeadline(it.waitNanos()), it.terms());
        claim.requests.add(it.request());
        claims.add(claim);
        if (free) {
            grant(List.of(claim));
        } else {
            events.add(new Event.Queued(
                    it.name(), it.owner(), claim.label(), it.terms().mode()));
        }
        return stands(claim);
    }

    /** The first acquire of an owner that got the lock by a hand-off. */
    private Outcome claim(Command.Acquire it, NaiveClaim mine) {
        if (!mine.terms.mode().equals(it.terms().mode())) {
            remember(it.owner(), it.request(), new Outcome.OtherMode(Optional.empty()));
            return new Outcome.OtherMode(holder(it.name()));
        }
        mine.requests.add(it.request());
        if (featureLevel >= ReplayLevels.LONGER_TTL_STAYS && it.ttlNanos() == Bounds.USUAL_TTL_NANOS) {
            lengthenTtl(mine, it.ttlNanos());
        } else if (featureLevel >= ReplayLevels.TTL_AFTER_HAND_OFF) {
            mine.lease.ttl = it.ttlNanos();
        }
        renewLease(mine.lease);
        return stands(mine);
    }

    private Outcome acquireAgain(Command.Acquire it, NaiveClaim mine) {
        if (!mine.isHeld() && it.waitNanos() == 0) {
            remember(it.owner(), it.request(), new Outcome.Held(Optional.empty()));
            return new Outcome.Held(holder(it.name()));
        }
        removeConfirmed(mine.owner(), mine.requests);
        mine.requests.add(it.request());
        if (!mine.isHeld()) {
            mine.waitDeadline = Math.max(mine.waitDeadline, waitDeadline(it.waitNanos()));
        }
        renewLease(mine.lease);
        return stands(mine);
    }

    private Outcome giveUp(Command.Once it) {
        for (LockName name : it.names()) {
            NaiveClaim mine = claim(name, it.owner());
            NaiveLockSet lockSet = mine == null ? null : mine.lockSet;
            if (mine != null && mine.isHeld() && lockSet != null && lockSet.answers(it.request())) {
                return grantedAll(lockSet);
            }
            if (mine != null && mine.isHeld() && mine.answers(it.request())) {
                return new Outcome.Granted(view(mine));
            }
            List<RequestIdentity> waiting =
                    mine == null || mine.isHeld() ? List.of() : lockSet == null ? mine.requests : lockSet.requests;
            if (mine != null && waiting.stream().anyMatch(it.request()::isSameAs)) {
                return giveUp(mine, waiting, it.request());
            }
        }
        Optional<Outcome> refusal = refusalToRemember(it.owner(), it.request());
        if (refusal.isPresent()) {
            return refusal.get();
        }
        Outcome gaveUp = new Outcome.Ended(EndReason.GAVE_UP, Optional.empty());
        remember(it.owner(), it.request(), gaveUp);
        return gaveUp;
    }

    private Outcome giveUp(NaiveClaim waiter, List<RequestIdentity> requests, RequestIdentity request) {
        Outcome gaveUp = new Outcome.Ended(EndReason.GAVE_UP, Optional.empty());
        if (requests.size() == 1) {
            leave(waiter, EndReason.GAVE_UP);
            grantToWaiters();
        } else {
            requests.removeIf(request::isSameAs);
            remember(waiter.owner(), request, gaveUp);
        }
        return gaveUp;
    }

    private Outcome release(Command.Release it) {
        Optional<Outcome> refusal = refusalToRemember(it.owner(), it.request());
        if (refusal.isPresent()) {
            return refusal.get();
        }
        NaiveClaim hold = held(it.name(), it.owner());
        if (hold == null || !hasToken(hold, it.token())) {
            remember(it.owner(), it.request(), new Outcome.NotHeld(Optional.empty()));
            return new Outcome.NotHeld(holder(it.name()));
        }
        if (it.permits() != 0 && it.permits() != hold.permits()) {
            return releaseSome(it, hold);
        }
        Outcome released = new Outcome.Released(new FencingToken(hold.token));
        remember(it.owner(), it.request(), released);
        end(hold, EndReason.RELEASED);
        return released;
    }

    private Outcome releaseSome(Command.Release it, NaiveClaim hold) {
        if (hold.terms.mode().capacity() == 0) {
            remember(it.owner(), it.request(), new Outcome.OtherKind(it.name(), 0));
            return new Outcome.OtherKind(it.name(), 0);
        }
        int left = hold.permits() - it.permits();
        if (left < 0) {
            remember(it.owner(), it.request(), new Outcome.FewerPermits(0));
            return new Outcome.FewerPermits(hold.permits());
        }
        FencingToken token = new FencingToken(hold.token);
        hold.terms =
                hold.terms.withMode(new HoldMode.Permits(left, hold.terms.mode().capacity()));
        remember(it.owner(), it.request(), new Outcome.PermitsReleased(token, Optional.empty()));
        events.add(new Event.PermitsReleased(it.name(), it.owner(), hold.label(), token, it.permits(), left));
        changedLocks.add(it.name());
        grantToWaiters();
        return new Outcome.PermitsReleased(token, Optional.of(view(hold)));
    }

    private Outcome proclaim(Command.Proclaim it) {
        Optional<Outcome> refusal = refusalToRemember(it.owner(), it.request());
        if (refusal.isPresent()) {
            return refusal.get();
        }
        NaiveClaim hold = held(it.name(), it.owner());
        if (hold == null || !hasToken(hold, it.token())) {
            remember(it.owner(), it.request(), new Outcome.NotHeld(Optional.empty()));
            return new Outcome.NotHeld(holder(it.name()));
        }
        FencingToken token = new FencingToken(hold.token);
        hold.terms = hold.terms.withValue(it.value());
        remember(it.owner(), it.request(), new Outcome.Proclaimed(token, Optional.empty()));
        events.add(new Event.ValueChanged(it.name(), it.owner(), hold.label(), token, it.value()));
        return new Outcome.Proclaimed(token, Optional.of(view(hold)));
    }

    private Outcome convert(Command.Convert it) {
        NaiveClaim hold = held(it.name(), it.owner());
        if (hold != null && hold.answers(it.request())) {
            renewLease(hold.lease);
            return stands(hold);
        }
        Optional<Outcome> refusal = refusalToRemember(it.owner(), it.request());
        if (refusal.isPresent()) {
            return refusal.get();
        }
        if (hold == null || !hasToken(hold, it.token())) {
            remember(it.owner(), it.request(), new Outcome.NotHeld(Optional.empty()));
            return new Outcome.NotHeld(holder(it.name()));
        }
        if (hold.lockSet != null) {
            remember(it.owner(), it.request(), new Outcome.PartOfSet(it.name()));
            return new Outcome.PartOfSet(it.name());
        }
        if (hold.terms.mode().capacity() != 0) {
            remember(it.owner(), it.request(), new Outcome.OtherKind(it.name(), 0));
            return new Outcome.OtherKind(it.name(), hold.terms.mode().capacity());
        }
        if (hold.terms.mode().equals(it.mode())) {
            removeConfirmed(hold.owner(), hold.requests);
            hold.requests.add(it.request());
        } else if (it.mode() == HoldMode.EXCLUSIVE && holders(it.name()).size() > 1) {
            remember(it.owner(), it.request(), new Outcome.NotAlone(0));
            return new Outcome.NotAlone(holders(it.name()).size());
        } else {
            convert(hold, it);
        }
        renewLease(hold.lease);
        return stands(hold);
    }

    private void convert(NaiveClaim hold, Command.Convert it) {
        FencingToken before = new FencingToken(hold.token);
        hold.requests.forEach(
                one -> remember(hold.owner(), one, new Outcome.Ended(EndReason.CONVERTED, Optional.of(before))));
        hold.requests.clear();
        hold.requests.add(it.request());
        hold.terms = hold.terms.withMode(it.mode());
        setNextToken(hold);
        events.add(new Event.Converted(
                it.name(), it.owner(), hold.label(), before, new FencingToken(hold.token), it.mode()));
        changedLocks.add(it.name());
        grantToWaiters();
    }

    private boolean isDeadlock(LeaseOwner of, boolean isAllowed, List<RequestedLock> requestedLocks) {
        return featureLevel > 1
                && !isAllowed
                && of instanceof LeaseOwner.OfSession owner
                && NaiveDeadlock.isDeadlock(claims, Objects.requireNonNull(session(owner.session())), requestedLocks);
    }

    // ---- sets

    private Outcome acquireAll(Command.AcquireAll it) {
        for (RequestedLock requestedLock : it.locks()) {
            NaiveClaim mine = claim(requestedLock.name(), it.owner());
            if (mine != null && mine.lockSet != null && mine.lockSet.answers(it.request())) {
                lengthenTtl(mine, it.ttlNanos());
                renewLease(mine.lease);
                return stands(mine.lockSet);
            }
        }
        Optional<Outcome> refusal = refusalToRemember(it.owner(), it.request());
        if (refusal.isPresent()) {
            return refusal.get();
        }
        for (RequestedLock requestedLock : it.locks()) {
            NaiveClaim mine = claim(requestedLock.name(), it.owner());
            if (mine != null) {
                return acquireAgain(it, mine);
            }
        }
        Optional<Outcome> full = refusalOver(Limit.LOCKS_PER_SET, it.locks().size())
                .or(() -> refusalOfMoreLocks(it.owner(), it.locks().size()))
                .or(() -> refusalOfMoreLocks(
                        principalOf(it.owner(), it.principal()), it.locks().size()))
                .or(() -> refusalOfNewLocks(
                        it.locks().stream().map(RequestedLock::name).toList()));
        if (full.isPresent()) {
            return full.get();
        }
        for (RequestedLock requestedLock : it.locks()) {
            Optional<Integer> capacity = capacity(requestedLock.name());
            if (capacity.isPresent()
                    && capacity.get() != requestedLock.terms().mode().capacity()) {
                remember(it.owner(), it.request(), new Outcome.OtherKind(it.name(), 0));
                return new Outcome.OtherKind(requestedLock.name(), capacity.get());
            }
        }
        return grantOrQueue(it);
    }

    private Outcome grantOrQueue(Command.AcquireAll it) {
        Optional<LockName> closed = it.locks().stream()
                .filter(requestedLock -> firstWaiter(requestedLock.name()) != null
                        || !hasRoom(requestedLock.terms(), requestedLock.name()))
                .map(RequestedLock::name)
                .findFirst();
        if (closed.isPresent() && it.waitNanos() == 0) {
            remember(it.owner(), it.request(), new Outcome.Held(Optional.empty()));
            return new Outcome.Held(holder(closed.get()));
        }
        long longest = it.locks().stream()
                .mapToLong(requestedLock -> waiters(requestedLock.name()).count())
                .max()
                .orElse(0);
        Optional<Outcome> full = refusalOver(Limit.WAITERS_PER_LOCK, longest + 1);
        if (closed.isPresent() && full.isPresent()) {
            return full.get();
        }
        if (closed.isPresent() && isDeadlock(it.owner(), it.allowDeadlock(), it.locks())) {
            remember(it.owner(), it.request(), new Outcome.Deadlock(List.of()));
            return new Outcome.Deadlock(List.of());
        }
        NaiveLease lease = it.owner() instanceof LeaseOwner.OfSession owner
                ? Objects.requireNonNull(session(owner.session()))
                : lease(it.owner(), it.ttlNanos(), it.label(), it.principal());
        renewLease(lease);
        NaiveLockSet lockSet = new NaiveLockSet();
        lockSet.requests.add(it.request());
        long sequence = closed.isPresent() ? ++lastSequence : 0;
        for (RequestedLock requestedLock : it.locks()) {
            NaiveClaim claim = new NaiveClaim(
                    requestedLock.name(),
                    lease,
                    sequence,
                    index,
                    clock,
                    waitDeadline(it.waitNanos()),
                    requestedLock.terms());
            claim.lockSet = lockSet;
            lockSet.claims.add(claim);
            claims.add(claim);
        }
        if (closed.isEmpty()) {
            grant(lockSet.claims);
        } else {
            it.locks()
                    .forEach(requestedLock -> events.add(new Event.Queued(
                            requestedLock.name(),
                            it.owner(),
                            lease.label,
                            requestedLock.terms().mode())));
        }
        return stands(lockSet);
    }

    private Outcome acquireAgain(Command.AcquireAll it, NaiveClaim mine) {
        if (it.owner() instanceof LeaseOwner.OneShot) {
            remember(it.owner(), it.request(), new Outcome.OwnerBusy(Optional.empty()));
            return new Outcome.OwnerBusy(holder(mine.name));
        }
        NaiveLockSet lockSet = mine.lockSet;
        if (lockSet == null || !lockSet.isFor(it.locks())) {
            remember(it.owner(), it.request(), new Outcome.PartOfSet(it.name()));
            return new Outcome.PartOfSet(mine.name);
        }
        if (!mine.isHeld() && it.waitNanos() == 0) {
            remember(it.owner(), it.request(), new Outcome.Held(Optional.empty()));
            return new Outcome.Held(blocker(lockSet));
        }
        removeConfirmed(mine.owner(), lockSet.requests);
        lockSet.requests.add(it.request());
        if (mine.isHeld() && featureLevel >= ReplayLevels.REQUEST_CONTENTS) {
            lockSet.grantedNames.clear();
            lockSet.grantedNames.addAll(it.names());
        }
        if (!mine.isHeld()) {
            long longer = Math.max(mine.waitDeadline, waitDeadline(it.waitNanos()));
            lockSet.claims.forEach(claim -> claim.waitDeadline = longer);
        }
        renewLease(mine.lease);
        return stands(lockSet);
    }

    private Outcome releaseAll(Command.ReleaseAll it) {
        Optional<Outcome> refusal = refusalToRemember(it.owner(), it.request());
        if (refusal.isPresent()) {
            return refusal.get();
        }
        List<NaiveClaim> holds = it.names().stream()
                .map(name -> held(name, it.owner()))
                .filter(Objects::nonNull)
                .filter(hold -> hasToken(hold, it.token()))
                .toList();
        if (holds.isEmpty()) {
            remember(it.owner(), it.request(), new Outcome.NotHeld(Optional.empty()));
            return new Outcome.NotHeld(holder(it.name()));
        }
        long last = holds.stream().mapToLong(hold -> hold.token).max().orElseThrow();
        Outcome released = new Outcome.Released(new FencingToken(last));
        remember(it.owner(), it.request(), released);
        holds.forEach(hold -> end(hold, EndReason.RELEASED));
        return released;
    }
}
