package io.holdfast.core;

import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.SessionId;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.LockView;
import io.holdfast.core.view.RevocationNoticeView;
import io.holdfast.core.view.SessionView;
import io.holdfast.core.view.TokenStatus;
import io.holdfast.core.view.WaiterView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The state of the model, its expiry and its views, in plain lists. */
abstract class NaiveState {
    Limits limits;
    final List<NaiveLease> leases = new ArrayList<>();
    final List<NaiveClaim> claims = new ArrayList<>();
    final List<NaiveLockDelay> lockDelays = new ArrayList<>();
    final NaiveRequestHistory memory;

    /** Locks whose first waiter has left. They are checked after the current operation. */
    final List<LockName> changedLocks = new ArrayList<>();

    List<Event> events = new ArrayList<>();

    /** The number of events of the last entry before its first command, and after each command. */
    final List<Integer> marks = new ArrayList<>();

    long clock;
    long index;
    int featureLevel = 1;
    long lastToken;
    long lastSequence;

    NaiveState(Limits limits) {
        this.limits = limits;
        this.memory = new NaiveRequestHistory(limits);
    }

    // ---- expiry

    /** The end of a lease, a wait, a lock-delay or a grace period. */
    record Due(long deadline, long sequence, Object what) {}

    void expireDue() {
        Stream<Due> dueLeases = leases.stream().map(it -> new Due(it.deadline, it.sequence, it));
        Stream<Due> waits = claims.stream()
                .filter(it -> !it.isHeld())
                // A waiter for a set expires once.
                .filter(it -> it.lockSet == null || it.lockSet.claims.get(0) == it)
                .map(it -> new Due(it.waitDeadline, it.sequence, it));
        Stream<Due> delays = lockDelays.stream().map(it -> new Due(it.until, it.sequence, it));
        Stream<Due> graces = revocations().map(it -> new Due(it.until, it.sequence, it));
        List<Due> due = Stream.of(dueLeases, waits, delays, graces)
                .flatMap(it -> it)
                .filter(it -> it.deadline <= clock)
                .sorted(Comparator.comparingLong(Due::deadline).thenComparingLong(Due::sequence))
                .toList();
        List<NaiveLease> dead = new ArrayList<>();
        List<NaiveRevocation> over = new ArrayList<>();
        int swept = 0;
        for (Due it : due) {
            if (swept == limits.expiryBatch()) {
                break;
            }
            // Some have ended with their lease earlier in this loop.
            if (it.what instanceof NaiveLease lease && leases.contains(lease)) {
                swept++;
                leases.remove(lease);
                endAllWaits(lease, EndReason.EXPIRED);
                dead.add(lease);
            } else if (it.what instanceof NaiveLockDelay pause) {
                swept++;
                lockDelays.remove(pause);
                changedLocks.add(pause.name);
            } else if (it.what instanceof NaiveClaim claim && claims.contains(claim)) {
                swept++;
                leave(claim, claim.lease.deadline <= clock ? EndReason.EXPIRED : EndReason.TIMED_OUT);
            } else if (it.what instanceof NaiveRevocation revocation) {
                swept++;
                over.add(revocation);
            }
        }
        grantToWaiters();
        dead.forEach(lease -> endAll(lease, EndReason.EXPIRED));
        over.forEach(revocation -> claims.stream()
                .filter(it -> it.revocation == revocation)
                .findFirst()
                .ifPresent(it -> end(it, EndReason.REVOKED)));
    }

    Stream<NaiveRevocation> revocations() {
        return claims.stream().map(it -> it.revocation).filter(Objects::nonNull);
    }

    boolean expireIfDue(NaiveLease lease) {
        if (lease.deadline > clock) {
            return false;
        }
        leases.remove(lease);
        endAllWaits(lease, EndReason.EXPIRED);
        grantToWaiters();
        endAll(lease, EndReason.EXPIRED);
        return true;
    }

    // ---- ends

    void endAllWaits(NaiveLease lease, EndReason how) {
        of(lease).filter(it -> !it.isHeld()).toList().forEach(it -> {
            // Some have ended with the set that they belong to.
            if (claims.contains(it)) {
                leave(it, how);
            }
        });
    }

    void endAll(NaiveLease lease, EndReason how) {
        if (lease.owner instanceof LeaseOwner.OfSession owner) {
            memory.sessionEnded(owner.session(), clock);
        }
        of(lease).toList().forEach(it -> end(it, how));
        if (lease.owner instanceof LeaseOwner.OfSession owner) {
            memory.forget(owner.session());
            events.add(new Event.SessionEnded(owner.session(), lease.label, how));
        }
    }

    /** All claims of a lease, by name. */
    Stream<NaiveClaim> of(NaiveLease lease) {
        return claims.stream().filter(it -> it.lease == lease).sorted(Comparator.comparing(it -> it.name));
    }

    void leave(NaiveClaim waiter, EndReason how) {
        List<NaiveClaim> all = waiter.lockSet == null ? List.of(waiter) : waiter.lockSet.claims;
        List<RequestIdentity> requests = waiter.lockSet == null ? waiter.requests : waiter.lockSet.requests;
        all.forEach(this::markIfFirst);
        claims.removeAll(all);
        requests.forEach(it -> remember(waiter.owner(), it, new Outcome.Ended(how, Optional.empty())));
        all.forEach(it -> events.add(new Event.LeftQueue(it.name, it.owner(), it.label(), how)));
        removeIfUnused(waiter.lease);
    }

    void markIfFirst(NaiveClaim waiter) {
        if (firstWaiter(waiter.name) == waiter) {
            changedLocks.add(waiter.name);
        }
    }

    void end(NaiveClaim hold, EndReason how) {
        drop(hold, how);
        events.add(new Event.HoldEnded(hold.name, hold.owner(), hold.label(), new FencingToken(hold.token), how));
        removeIfUnused(hold.lease);
        if ((how == EndReason.EXPIRED || how == EndReason.REVOKED) && hold.terms.lockDelayNanos() > 0) {
            pause(hold);
        }
        changedLocks.add(hold.name);
        grantToWaiters();
    }

    void drop(NaiveClaim hold, EndReason how) {
        claims.remove(hold);
        FencingToken token = new FencingToken(hold.token);
        Outcome ended = new Outcome.Ended(how, Optional.of(token));
        hold.requests.forEach(it -> remember(hold.owner(), it, ended));
        if (hold.lockSet != null) {
            hold.lockSet.claims.remove(hold);
            if (hold.lockSet.claims.isEmpty()) {
                hold.lockSet.requests.forEach(it -> remember(hold.owner(), it, ended));
            }
        }
    }

    private void pause(NaiveClaim ended) {
        long until = clock + ended.terms.lockDelayNanos();
        NaiveLockDelay present = lockDelays.stream()
                .filter(it -> it.name.equals(ended.name))
                .findFirst()
                .orElse(null);
        if (present == null) {
            lockDelays.add(new NaiveLockDelay(
                    ended.name, ++lastSequence, ended.terms.mode().capacity(), until));
        } else {
            present.until = Math.max(present.until, until);
        }
    }

    /**
     * After a waiter has left or a hold has ended: grants the lock in queue order, up to the first waiter that cannot
     * get it.
     */
    void grantToWaiters() {
        while (!changedLocks.isEmpty()) {
            LockName name = changedLocks.remove(0);
            for (NaiveClaim first = firstWaiter(name);
                    first != null && !isHeldExclusively(name);
                    first = firstWaiter(name)) {
                boolean leaseOver = first.lease.deadline <= clock;
                if (leaseOver || first.waitDeadline <= clock) {
                    leave(first, leaseOver ? EndReason.EXPIRED : EndReason.TIMED_OUT);
                } else if (canBeGranted(first)) {
                    List<NaiveClaim> all = first.lockSet == null ? List.of(first) : first.lockSet.claims;
                    all.forEach(this::markIfFirst);
                    grant(all);
                } else {
                    break;
                }
            }
        }
    }

    private boolean canBeGranted(NaiveClaim waiter) {
        List<NaiveClaim> all = waiter.lockSet == null ? List.of(waiter) : waiter.lockSet.claims;
        return all.stream().allMatch(it -> firstWaiter(it.name) == it && hasRoom(it.terms, it.name));
    }

    boolean isHeldExclusively(LockName name) {
        return holders(name).stream().anyMatch(it -> it.terms.mode() == HoldMode.EXCLUSIVE);
    }

    boolean hasRoom(HoldTerms terms, LockName name) {
        if (lockDelays.stream().anyMatch(it -> it.name.equals(name))) {
            return false;
        }
        if (terms.mode() instanceof HoldMode.Permits some) {
            return some.permits()
                            + holders(name).stream()
                                    .mapToInt(NaiveClaim::permits)
                                    .sum()
                    <= some.capacity();
        }
        return holders(name).isEmpty() || (terms.mode() == HoldMode.SHARED && !isHeldExclusively(name));
    }

    void removeIfUnused(NaiveLease lease) {
        if (lease.owner instanceof LeaseOwner.OneShot && of(lease).findAny().isEmpty()) {
            leases.remove(lease);
        }
    }

    /** One token for all locks. */
    void grant(List<NaiveClaim> all) {
        lastToken = Math.max(lastToken + 1, index * 65_536);
        for (NaiveClaim claim : all) {
            setToken(claim);
            if (claim.lockSet != null && featureLevel >= ReplayLevels.REQUEST_CONTENTS) {
                claim.lockSet.grantedNames.add(claim.name);
            }
            events.add(new Event.Acquired(
                    claim.name,
                    claim.owner(),
                    claim.label(),
                    new FencingToken(claim.token),
                    claim.terms.mode(),
                    claim.terms.value()));
        }
    }

    void setNextToken(NaiveClaim claim) {
        lastToken = Math.max(lastToken + 1, index * 65_536);
        setToken(claim);
    }

    private void setToken(NaiveClaim claim) {
        claim.token = lastToken;
        claim.grantIndex = index;
        claim.grantedAt = clock;
    }

    // ---- finished requests

    void remember(LeaseOwner owner, RequestIdentity request, Outcome answer) {
        memory.remember(owner, request, answer, clock);
    }

    Optional<Outcome> refusalToRemember(LeaseOwner owner, RequestIdentity request) {
        return memory.refusalToRemember(owner, request, clock);
    }

    /** The same answer again, but with the current holder. */
    Outcome again(Outcome answer, LockName name, LeaseOwner owner) {
        return switch (answer) {
            case Outcome.Held held -> new Outcome.Held(holder(name));
            case Outcome.OwnerBusy busy -> new Outcome.OwnerBusy(holder(name));
            case Outcome.NotHeld notHeld -> new Outcome.NotHeld(holder(name));
            case Outcome.OtherMode other -> new Outcome.OtherMode(holder(name));
            case Outcome.NotAlone notAlone -> new Outcome.NotAlone(holders(name).size());
            case Outcome.OtherKind other ->
                new Outcome.OtherKind(name, capacity(name).orElse(0));
            case Outcome.PartOfSet part -> new Outcome.PartOfSet(name);
            case Outcome.FewerPermits fewer -> {
                NaiveClaim mine = held(name, owner);
                yield new Outcome.FewerPermits(mine == null ? 0 : mine.permits());
            }
            case Outcome.PermitsReleased done ->
                new Outcome.PermitsReleased(done.token(), same(name, owner, done.token()));
            case Outcome.Revoked revoked ->
                holders(name).stream()
                        .filter(it -> it.token == revoked.token().value())
                        .findFirst()
                        .<Outcome>map(it -> new Outcome.Revoking(view(it)))
                        .orElse(revoked);
            case Outcome.Proclaimed done -> new Outcome.Proclaimed(done.token(), same(name, owner, done.token()));
            default -> answer;
        };
    }

    /** An object that is due has ended for a command that refers to it. */
    void settle(LockName name, LeaseOwner owner, boolean alsoWaiter) {
        for (NaiveClaim due = dueHolder(name); due != null; due = dueHolder(name)) {
            // The next holder may have expired as well.
            if (!expireIfDue(due.lease)) {
                end(due, EndReason.REVOKED);
            }
        }
        lockDelays.removeIf(it -> it.name.equals(name) && it.until <= clock);
        changedLocks.add(name);
        grantToWaiters();
        NaiveClaim waiter = claim(name, owner);
        if (alsoWaiter
                && waiter != null
                && !waiter.isHeld()
                && !expireIfDue(waiter.lease)
                && waiter.waitDeadline <= clock) {
            leave(waiter, EndReason.TIMED_OUT);
            grantToWaiters();
        }
    }

    @Nullable
    NaiveClaim dueHolder(LockName name) {
        return holders(name).stream().filter(this::isOver).findFirst().orElse(null);
    }

    private boolean isOver(NaiveClaim hold) {
        return hold.lease.deadline <= clock || (hold.revocation != null && hold.revocation.until <= clock);
    }

    /** The client does not repeat a request after it has confirmed the answer. */
    void removeConfirmed(LeaseOwner of, List<RequestIdentity> requests) {
        if (of instanceof LeaseOwner.OfSession owner) {
            long upTo = memory.seenUpTo(owner.session());
            requests.removeIf(one -> one instanceof RequestIdentity.Numbered it && it.number() <= upTo);
        }
    }

    /** Refuses this number of further locks for an owner if it exceeds a limit. */
    Optional<Outcome> refusalOfMoreLocks(LeaseOwner of, int locks) {
        return of instanceof LeaseOwner.OfSession
                ? refusalOver(
                        Limit.LOCKS_PER_SESSION,
                        claims.stream().filter(it -> it.owner().equals(of)).count() + locks)
                : refusalOver(Limit.LEASES, leases.size() + 1);
    }

    /** The principal for whose limits a new lock counts. */
    String principalOf(LeaseOwner of, String ofOneShot) {
        return of instanceof LeaseOwner.OfSession owner
                ? Objects.requireNonNull(session(owner.session())).principal
                : ofOneShot;
    }

    /** Refuses this number of further locks for a principal if it exceeds a limit. */
    Optional<Outcome> refusalOfMoreLocks(String principal, int locks) {
        return principal.isEmpty()
                ? Optional.empty()
                : refusalOver(
                        Limit.LOCKS_PER_PRINCIPAL,
                        claims.stream()
                                        .filter(it -> it.lease.principal.equals(principal))
                                        .count()
                                + locks);
    }

    /** Refuses to create locks if they would exceed a limit. */
    Optional<Outcome> refusalOfNewLocks(List<LockName> names) {
        List<LockName> present = locks().stream().map(LockView::name).toList();
        List<LockName> after =
                Stream.concat(present.stream(), names.stream()).distinct().toList();
        if (featureLevel < 2 || after.size() == present.size()) {
            return Optional.empty();
        }
        long fullest = names.stream()
                .filter(name -> !present.contains(name) && name.value().contains("/"))
                .mapToLong(name -> after.stream()
                        .filter(it -> it.value().startsWith(name.value().split("/", 2)[0] + "/"))
                        .count())
                .max()
                .orElse(0);
        return refusalOver(Limit.LOCKS, after.size()).or(() -> refusalOver(Limit.LOCKS_PER_NAMESPACE, fullest));
    }

    Optional<Outcome> refusalOver(Limit limit, long count) {
        return count > limits.most(limit)
                ? Optional.of(new Outcome.LimitReached(limit.words(), limits.most(limit)))
                : Optional.empty();
    }

    // ---- views

    Outcome stands(NaiveClaim claim) {
        return claim.isHeld() ? new Outcome.Granted(view(claim)) : new Outcome.Queued(holder(claim.name));
    }

    Outcome stands(NaiveLockSet lockSet) {
        return lockSet.claims.get(0).isHeld() ? grantedAll(lockSet) : new Outcome.Queued(blocker(lockSet));
    }

    Outcome grantedAll(NaiveLockSet lockSet) {
        return new Outcome.GrantedAll(
                new FencingToken(lockSet.claims.get(0).token),
                lockSet.claims.stream().map(this::view).toList());
    }

    /** The holder of the first lock that the waiter cannot get yet. */
    Optional<HoldView> blocker(NaiveLockSet lockSet) {
        return lockSet.claims.stream()
                .filter(it -> firstWaiter(it.name) != it || !hasRoom(it.terms, it.name))
                .findFirst()
                .flatMap(it -> holder(it.name));
    }

    NaiveLease lease(LeaseOwner owner, long ttl, String label, String principal) {
        NaiveLease lease = new NaiveLease(owner, ++lastSequence, label, ttl, clock + ttl);
        lease.principal = principal;
        leases.add(lease);
        return lease;
    }

    void renewLease(NaiveLease lease) {
        lease.deadline = Math.max(lease.deadline, clock + lease.ttl);
    }

    long waitDeadline(long waitNanos) {
        return waitNanos > Long.MAX_VALUE - clock ? Long.MAX_VALUE : clock + waitNanos;
    }

    static boolean hasToken(NaiveClaim hold, Optional<FencingToken> token) {
        return token.map(it -> it.value() == hold.token).orElse(true);
    }

    @Nullable
    NaiveLease session(SessionId id) {
        NaiveLease session = leases.stream()
                .filter(it -> it.owner.equals(new LeaseOwner.OfSession(id)))
                .findFirst()
                .orElse(null);
        return session == null || expireIfDue(session) ? null : session;
    }

    /** The hold, if it is still the one that the answer was about. */
    private Optional<HoldView> same(LockName name, LeaseOwner owner, FencingToken token) {
        return Optional.ofNullable(held(name, owner))
                .filter(it -> it.token == token.value())
                .map(this::view);
    }

    /** The capacity according to the holders, the waiters or the lock-delay; empty if there are none. */
    Optional<Integer> capacity(LockName name) {
        return Stream.concat(
                        claims.stream()
                                .filter(it -> it.name.equals(name))
                                .map(it -> it.terms.mode().capacity()),
                        lockDelays.stream().filter(it -> it.name.equals(name)).map(it -> it.capacity))
                .findFirst();
    }

    /** In the order of their tokens. */
    List<NaiveClaim> holders(LockName name) {
        return claims.stream()
                .filter(it -> it.name.equals(name) && it.isHeld())
                .sorted(Comparator.comparingLong(it -> it.token))
                .toList();
    }

    @Nullable
    NaiveClaim held(LockName name, LeaseOwner owner) {
        NaiveClaim claim = claim(name, owner);
        return claim != null && claim.isHeld() ? claim : null;
    }

    Stream<NaiveClaim> waiters(LockName name) {
        return claims.stream().filter(it -> it.name.equals(name) && !it.isHeld());
    }

    @Nullable
    NaiveClaim firstWaiter(LockName name) {
        return waiters(name).findFirst().orElse(null);
    }

    @Nullable
    NaiveClaim claim(LockName name, LeaseOwner owner) {
        return claims.stream()
                .filter(it -> it.name.equals(name) && it.owner().equals(owner))
                .findFirst()
                .orElse(null);
    }

    Optional<HoldView> holder(LockName name) {
        return holders(name).stream().findFirst().map(this::view);
    }

    HoldView view(NaiveClaim it) {
        return new HoldView(
                it.name,
                it.owner(),
                it.lease.label,
                new FencingToken(it.token),
                it.grantIndex,
                it.lease.ttl,
                clock - it.grantedAt,
                Math.max(0, it.lease.deadline - clock),
                it.terms,
                Optional.ofNullable(it.revocation)
                        .map(one -> new RevocationNoticeView(Math.max(0, one.until - clock), one.reason, one.by)),
                false);
    }

    WaiterView waiterView(NaiveClaim it) {
        return new WaiterView(
                it.owner(),
                it.lease.label,
                it.queuedIndex,
                clock - it.queuedAt,
                it.waitDeadline == Long.MAX_VALUE ? Long.MAX_VALUE : Math.max(0, it.waitDeadline - clock),
                Math.max(0, it.lease.deadline - clock),
                it.terms);
    }

    SessionView view(NaiveLease session) {
        long holds = of(session).filter(NaiveClaim::isHeld).count();
        return new SessionView(
                ((LeaseOwner.OfSession) session.owner).session(),
                session.label,
                session.ttl,
                Math.max(0, session.deadline - clock),
                (int) holds,
                (int) (of(session).count() - holds),
                session.metadata,
                session.namespace);
    }

    List<SessionView> sessions() {
        return leases.stream()
                .filter(it -> it.owner instanceof LeaseOwner.OfSession)
                .map(this::view)
                .toList();
    }

    List<LockView> locks() {
        return Stream.concat(
                        claims.stream().map(it -> it.name), lockDelays.stream().map(it -> it.name))
                .distinct()
                .sorted()
                .map(name -> new LockView(
                        name,
                        holders(name).stream().map(this::view).toList(),
                        waiters(name).map(this::waiterView).toList(),
                        (int) waiters(name).count(),
                        lockDelays.stream()
                                .filter(it -> it.name.equals(name))
                                .mapToLong(it -> Math.max(0, it.until - clock))
                                .findFirst()
                                .orElse(0)))
                .toList();
    }

    TokenStatus check(LockName name, FencingToken token) {
        List<NaiveClaim> live = holders(name).stream().filter(it -> !isOver(it)).toList();
        return live.stream()
                .filter(it -> it.token == token.value())
                .<TokenStatus>map(it -> new TokenStatus.Current(view(it)))
                .findFirst()
                .orElseGet(() -> live.isEmpty()
                        ? new TokenStatus.Free()
                        : new TokenStatus.Stale(new FencingToken(live.get(live.size() - 1).token)));
    }

    /** Requests remembered by id. */
    long rememberedRequests() {
        return memory.requestsById();
    }
}
