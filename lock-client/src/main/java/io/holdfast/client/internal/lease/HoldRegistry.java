package io.holdfast.client.internal.lease;

import io.holdfast.client.Loss;
import io.holdfast.client.Notice;
import io.holdfast.client.Owner;
import io.holdfast.client.internal.connect.AdmissionLock;
import io.holdfast.client.internal.connect.AdmissionLock.Turn;
import io.holdfast.client.internal.lease.HoldEnd.Kind;
import io.holdfast.client.internal.lease.LocalHold.GracePeriod;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.v1.RequestTag;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Knows all holds and sessions of a client, and is the only place that ends one (invariant I10). Thread safe.
 *
 * <p>Every reason leads to {@link #endLocked}, which ends a hold once, ends the other locks of its set or session with
 * it, and tells each {@link HoldKeeper} once. Calls announce themselves before they are sent, as an {@link Obtaining}
 * or a {@link Giving}, because their responses can be lost or can overtake each other.
 *
 * <p>One {@link AdmissionLock} guards all state, so that callers delay no renewal and no loss. Keepers are called after
 * it is left.
 */
public final class HoldRegistry {
    /** After this time, a request without a response is assumed not to arrive any more. */
    private static final long IN_TRANSIT_NANOS = TimeUnit.MINUTES.toNanos(2);

    private static final int MIN_SWEEP_INTERVAL = 1_024;

    private static final String ENDED_IN_CLUSTER = "the lease has ended in the cluster";
    private static final String CLUSTER_REPLACED = "the cluster was restored from a backup";

    private final ClientClock clock;
    private final Supplier<String> clusterId;

    // In the order of their creation, so that a test in virtual time sees the same order of losses in each run.
    private final Map<Owner, OwnerState> owners = new LinkedHashMap<>();

    private final AdmissionLock lock = new AdmissionLock();
    // The keepers that this client renews. Needs no lock.
    private final Set<HoldKeeper> renewing = new ConcurrentSkipListSet<>((a, b) -> Long.compare(a.number, b.number));

    // Calls of keepers, collected under the lock.
    private final List<Runnable> reports = new ArrayList<>();
    private int untilSweep = MIN_SWEEP_INTERVAL;
    private volatile boolean isClosed;

    /** The holds of one owner that have not ended, and its calls. */
    private static final class OwnerState {
        final Map<String, LocalHold> holds = new LinkedHashMap<>(2);
        final List<Obtaining> obtaining = new ArrayList<>();
        final List<Giving> giving = new ArrayList<>();

        boolean isEmpty() {
            return holds.isEmpty() && obtaining.isEmpty() && giving.isEmpty();
        }
    }

    /**
     * Creates an empty registry.
     *
     * @param clusterId returns the id of the cluster that the client uses now; empty if it is not known
     */
    public HoldRegistry(ClientClock clock, Supplier<String> clusterId) {
        this.clock = clock;
        this.clusterId = clusterId;
    }

    long nanoTime() {
        return clock.nanoTime();
    }

    /** Makes a change under the lock, and then calls the keepers that it affects. */
    private <T> T changeAndGet(Turn turn, Supplier<T> change) {
        List<Runnable> due = new ArrayList<>();
        T result = lock.get(turn, () -> {
            T changed = change.get();
            due.addAll(reports);
            reports.clear();
            return changed;
        });
        due.forEach(Runnable::run);
        return result;
    }

    private void change(Turn turn, Runnable change) {
        var unused = changeAndGet(turn, () -> {
            change.run();
            return true;
        });
    }

    // ---- ends

    void end(HoldEnd end) {
        change(end.kind() == Kind.RELEASED ? Turn.NEW_CALL : Turn.RENEWAL, () -> endLocked(end.hold(), end));
    }

    private void endLocked(LocalHold hold, HoldEnd end) {
        if (hold.end != null) {
            return;
        }
        List<HoldKeeper> keepers = keepersOf(hold);
        OwnerState state = stateOf(hold.owner);
        state.obtaining.forEach(call -> call.ended(hold.name, hold.token));
        remove(hold, end);
        for (HoldKeeper keeper : keepers) {
            if (keeper.end == null && keeper.isEndedBy(hold, end)) {
                endLocked(keeper, end);
            }
        }
    }

    private void endLocked(HoldKeeper keeper, HoldEnd end) {
        keeper.end = end;
        reports.add(() -> keeper.ended(end));
        // If the holder gives up one lock of a set on purpose, the others stay valid until their deadline.
        if (keeper.isSharedByAll(end)) {
            endLocked(keeper.first, end);
            othersLocked(keeper).forEach(other -> endLocked(other, end));
        }
        detachLocked(keeper);
    }

    private void remove(LocalHold hold, HoldEnd end) {
        hold.end = end;
        OwnerState state = stateOf(hold.owner);
        state.holds.remove(hold.name, hold);
        removeIfEmpty(hold.owner, state);
    }

    /** Ends a hold that the cluster no longer has. */
    public void gone(LocalHold hold) {
        gone(hold, Loss.NOT_HELD, ENDED_IN_CLUSTER);
    }

    void gone(LocalHold hold, Loss reason, String why) {
        change(Turn.RENEWAL, () -> goneLocked(hold, reason, why));
    }

    private void goneLocked(LocalHold hold, Loss reason, String why) {
        HoldEnd loss = new HoldEnd(hold, Kind.LOST, reason, why);
        if (hold.doubts == 0) {
            endLocked(hold, loss);
        } else if (hold.end == null) {
            // The response to the client's own call is probably still on its way.
            hold.endInDoubt = loss;
            endLocked(hold, new HoldEnd(hold, Kind.GIVEN_UP, reason, why));
        }
    }

    /** Ends a session that the cluster no longer has, and its locks. */
    public void sessionGone(Owner owner) {
        change(Turn.OPEN_CALL, () -> {
            OwnerState state = owners.get(owner);
            if (state != null) {
                state.obtaining.forEach(call -> call.names.forEach(name -> call.ended(name, Long.MAX_VALUE)));
                holdsOf(state, List.of()).forEach(hold -> goneLocked(hold, Loss.NOT_HELD, ENDED_IN_CLUSTER));
            }
        });
    }

    /** Ends everything that was granted by another cluster than the present one. */
    public void clusterReplaced() {
        change(
                Turn.RENEWAL,
                () -> owners.values().stream()
                        .flatMap(state -> holdsOf(state, List.of()).stream())
                        .filter(hold -> !hold.clusterId.equals(clusterId.get()))
                        .toList()
                        .forEach(hold ->
                                endLocked(hold, new HoldEnd(hold, Kind.LOST, Loss.NOT_HELD, CLUSTER_REPLACED))));
    }

    /** Ends everything that this client renews now or later, because it can no longer report a loss at its deadline. */
    public void close() {
        isClosed = true;
        List.copyOf(renewing).forEach(HoldKeeper::clientClosed);
    }

    void dropGrant(LocalHold hold) {
        change(Turn.OPEN_CALL, () -> {
            if (--hold.grants == 0 && hold.end == null) {
                remove(hold, new HoldEnd(hold, Kind.RELEASED, Loss.NOT_HELD, "its request was cancelled"));
            }
        });
    }

    // ---- notices

    /**
     * Records that a hold is being revoked. A later notice can only shorten the grace period.
     *
     * @param sent when the request was sent whose response contains the notice
     */
    public void revoking(LocalHold hold, Notice notice, ClientClock.Reading sent) {
        change(Turn.RENEWAL, () -> revokingLocked(hold, notice, sent));
    }

    private void revokingLocked(LocalHold hold, Notice notice, ClientClock.Reading sent) {
        GracePeriod before = hold.grace;
        GracePeriod period = new GracePeriod(hold, notice, hold.lease.deadlineNanos(sent, notice.remaining()));
        if (hold.end != null || (before != null && before.deadlineNanos() - period.deadlineNanos() <= 0)) {
            return;
        }
        hold.grace = period;
        for (HoldKeeper keeper : keepersOf(hold)) {
            keeper.replaceGrace(before, period);
            reports.add(() -> keeper.noticed(hold, before == null ? notice : null));
        }
    }

    // ---- keepers

    /** {@return false if the client is closed} */
    boolean startRenewing(HoldKeeper keeper) {
        renewing.add(keeper);
        return !isClosed;
    }

    void stopRenewing(HoldKeeper keeper) {
        renewing.remove(keeper);
    }

    /** {@return whether this client renews a lock that has a lease of its own} */
    public boolean renewsLocks() {
        return renewing.stream().anyMatch(it -> !it.first.isSession());
    }

    /** Starts to tell a keeper about its holds, including what has happened to them so far. */
    void attach(HoldKeeper keeper) {
        change(Turn.OPEN_CALL, () -> {
            for (LocalHold hold : keeper.fixedHolds) {
                hold.keepers = with(hold.keepers, keeper);
            }
            for (LocalHold hold :
                    keeper.first.isSession() ? with(othersLocked(keeper), keeper.first) : keeper.fixedHolds) {
                HoldEnd end = hold.end;
                GracePeriod period = hold.grace;
                if (end != null && keeper.isEndedBy(hold, end)) {
                    endLocked(keeper, end);
                    return;
                }
                if (end == null && period != null) {
                    keeper.replaceGrace(null, period);
                    reports.add(() -> keeper.noticed(hold, hold.notice().orElseThrow()));
                }
            }
        });
    }

    /** {@return false if the keeper had ended or was detached before} */
    boolean detach(HoldKeeper keeper) {
        return lock.get(Turn.NEW_CALL, () -> {
            boolean isFirst = !keeper.isDetached;
            detachLocked(keeper);
            return isFirst;
        });
    }

    private void detachLocked(HoldKeeper keeper) {
        keeper.isDetached = true;
        // The response to a renewal that is under way can still extend the lease.
        long validUntil = clock.nanoTime() + keeper.lease.ttl().toNanos();
        for (LocalHold hold : keeper.fixedHolds) {
            hold.keepers = hold.keepers.stream().filter(it -> it != keeper).toList();
            hold.validUntilNanos = later(hold.validUntilNanos, validUntil);
        }
    }

    /** {@return the other holds of a keeper that have not ended: the rest of its set, or the locks of its session} */
    List<LocalHold> others(HoldKeeper keeper) {
        // The locks of a set are fixed, and their ends are volatile.
        return keeper.first.isSession() ? lock.get(Turn.RENEWAL, () -> othersLocked(keeper)) : othersLocked(keeper);
    }

    private List<LocalHold> othersLocked(HoldKeeper keeper) {
        return keeper.first.isSession()
                ? locksOf(keeper.first.owner)
                : keeper.fixedHolds.stream()
                        .filter(it -> it != keeper.first && it.end == null)
                        .toList();
    }

    /** {@return the locks that this client has obtained for an owner, without the ended ones} */
    public List<LocalHold> locksOf(Owner owner) {
        return lock.get(Turn.NEW_CALL, () -> {
            OwnerState state = owners.get(owner);
            return state == null
                    ? List.of()
                    : state.holds.values().stream()
                            .filter(it -> !it.isSession())
                            .toList();
        });
    }

    /** {@return the owner for which this client has one of the locks with this token}. Visits all owners. */
    public Optional<Owner> ownerOf(List<String> names, long token) {
        return lock.get(
                Turn.NEW_CALL,
                () -> owners.values().stream()
                        .flatMap(state -> holdsOf(state, names).stream())
                        .filter(hold -> hold.token == token)
                        .map(hold -> hold.owner)
                        .findFirst());
    }

    private List<HoldKeeper> keepersOf(LocalHold hold) {
        OwnerState state = owners.get(hold.owner);
        LocalHold session = state == null ? null : state.holds.get(LocalHold.SESSION);
        return session == null ? hold.keepers : session.keepers;
    }

    // ---- calls

    /** Announces a call whose response can contain a grant. */
    public Obtaining obtaining(Owner owner, List<String> names) {
        return lock.get(Turn.NEW_CALL, () -> {
            sweepIfDue();
            OwnerState state = stateOf(owner);
            state.giving.removeIf(Giving::isForgotten);
            Obtaining call = new Obtaining(owner, names, holdsOf(state, names));
            state.obtaining.add(call);
            return call;
        });
    }

    /**
     * Announces a call that can end holds. Until its result is known, they are not reported as held.
     *
     * @param names the locks; empty for a session and all its locks
     * @param token if present, the call ends only holds with this token
     * @param tag the tag of the request; null if it has none
     * @param why what the call does to a hold, in words
     */
    public Giving giving(Owner owner, List<String> names, OptionalLong token, @Nullable RequestTag tag, String why) {
        return lock.get(Turn.NEW_CALL, () -> {
            sweepIfDue();
            OwnerState state = stateOf(owner);
            Giving call = new Giving(owner, names, token, tag, why);
            holdsOf(state, names).stream().filter(call::matches).forEach(call::doubt);
            call.knownAtStart = call.doubted.size();
            state.giving.add(call);
            return call;
        });
    }

    /**
     * Announces the release of locks that were granted to a call which was then interrupted or cancelled.
     *
     * @return empty if another call of this client has the same hold, or may get it
     */
    public Optional<Giving> undoing(Owner owner, List<String> names, long token, RequestTag tag) {
        return lock.get(Turn.OPEN_CALL, () -> {
            OwnerState state = owners.get(owner);
            if (state != null
                    && (holdsOf(state, names).stream().anyMatch(it -> it.token == token)
                            || (owner instanceof Owner.Session
                                    && state.obtaining.stream()
                                            .anyMatch(it -> it.names.stream().anyMatch(names::contains))))) {
                return Optional.empty();
            }
            Giving call = giving(owner, names, OptionalLong.of(token), tag, "its request was cancelled");
            call.isUndo = true;
            return Optional.of(call);
        });
    }

    /** A call whose response can contain a grant. For one thread. */
    public final class Obtaining implements AutoCloseable {
        private final Owner owner;
        private final List<String> names;
        private final List<LocalHold> knownAtStart;

        // For each lock: holds up to this token have ended since the call began, so its response can be out of date.
        private Map<String, Long> endedUpTo = Map.of();

        private Obtaining(Owner owner, List<String> names, List<LocalHold> knownAtStart) {
            this.owner = owner;
            this.names = names;
            this.knownAtStart = knownAtStart;
        }

        private void ended(String name, long token) {
            if (names.contains(name)) {
                endedUpTo = endedUpTo.isEmpty() ? new HashMap<>() : endedUpTo;
                endedUpTo.merge(name, token, Math::max);
            }
        }

        /**
         * {@return earlier requests that could still arrive and end the new hold; the caller must cancel them first}
         */
        public List<Giving> unsettled() {
            return lock.get(
                    Turn.NEW_CALL,
                    () -> stateOf(owner).giving.stream()
                            .filter(it -> it.tag != null && (it.isUnknown || it.isUndo))
                            .filter(it -> it.names.stream().anyMatch(names::contains))
                            .toList());
        }

        /**
         * Registers a hold from the response. It has already ended if the response was overtaken by its end.
         *
         * @param name the lock, or {@link LocalHold#SESSION}
         * @param token the token; 0 for a session
         * @param fromCluster the id of the cluster that has answered; can be empty
         */
        public LocalHold granted(
                String name, long token, Optional<Notice> notice, LocalLease lease, String fromCluster) {
            return changeAndGet(Turn.OPEN_CALL, () -> {
                LocalHold hold = register(new LocalHold(HoldRegistry.this, owner, name, token, fromCluster, lease));
                hold.grants++;
                notice.ifPresent(it -> revokingLocked(hold, it, lease.sent()));
                if (owner instanceof Owner.Session) {
                    hold.lease.extend(lease.sent());
                }
                hold.validUntilNanos = later(hold.validUntilNanos, lease.deadlineNanos());
                return hold;
            });
        }

        private LocalHold register(LocalHold hold) {
            OwnerState state = stateOf(owner);
            String present = clusterId.get();
            if (!hold.clusterId.isEmpty() && !present.isEmpty() && !hold.clusterId.equals(present)) {
                hold.end = new HoldEnd(hold, Kind.LOST, Loss.NOT_HELD, CLUSTER_REPLACED);
                return hold;
            }
            if (hold.token <= endedUpTo.getOrDefault(hold.name, -1L)
                    || state.giving.stream().anyMatch(it -> it.isUnknown && it.matches(hold))) {
                hold.end = new HoldEnd(hold, Kind.LOST, Loss.NOT_HELD, "it ended while its grant was on the way");
                return hold;
            }
            LocalHold before = state.holds.get(hold.name);
            if (before != null && before.token == hold.token) {
                return before;
            }
            state.obtaining.forEach(call -> call.ended(hold.name, hold.token - 1));
            if (before != null) {
                goneLocked(before, Loss.NOT_HELD, ENDED_IN_CLUSTER); // an owner has only one hold of a lock
            }
            state.holds.put(hold.name, hold);
            state.giving.stream().filter(it -> it.matches(hold)).forEach(it -> it.doubt(hold));
            return hold;
        }

        /** Records the response that the owner does not hold the lock, or not with this token. */
        public void notHeld(OptionalLong token) {
            knownAtStart.stream()
                    .filter(it -> token.orElse(it.token) == it.token)
                    .forEach(HoldRegistry.this::gone);
        }

        @Override
        public void close() {
            lock.run(Turn.OPEN_CALL, () -> {
                OwnerState state = stateOf(owner);
                state.obtaining.remove(this);
                removeIfEmpty(owner, state);
            });
        }
    }

    /** A call that can end holds. Only the first report of its result counts. */
    public final class Giving {
        private final Owner owner;
        private final List<String> names;
        private final OptionalLong token;
        private final @Nullable RequestTag tag;
        private final String why;

        // The holds that it may end. Those at the beginning were registered before it was sent.
        private final List<LocalHold> doubted = new ArrayList<>();
        private int knownAtStart;
        private boolean isUndo;
        private boolean isUnknown;
        private long unknownSinceNanos;
        private boolean isOver;

        private Giving(Owner owner, List<String> names, OptionalLong token, @Nullable RequestTag tag, String why) {
            this.owner = owner;
            this.names = names;
            this.token = token;
            this.tag = tag;
            this.why = why;
        }

        public String firstName() {
            return names.get(0);
        }

        public RequestTag tag() {
            return Objects.requireNonNull(tag);
        }

        private boolean matches(LocalHold hold) {
            return (names.isEmpty() || names.contains(hold.name)) && token.orElse(hold.token) == hold.token;
        }

        @SuppressWarnings("NonAtomicVolatileUpdate") // under the lock of the registry
        private void doubt(LocalHold hold) {
            doubted.add(hold);
            hold.doubts++;
        }

        private boolean isForgotten() {
            return isUnknown && clock.nanoTime() - unknownSinceNanos > IN_TRANSIT_NANOS;
        }

        /**
         * Reports that the call has ended the holds that it names, as far as their tokens are not greater than this.
         */
        public void endedUpTo(long greatest) {
            finish(() -> endHolds(greatest));
        }

        /** Reports that the owner held none of the locks. */
        public void notHeld() {
            finish(() -> doubted.subList(0, knownAtStart).forEach(hold -> endHold(hold, ENDED_IN_CLUSTER)));
        }

        /** Reports that the call has ended nothing, and will not. */
        public void noEffect() {
            finish(() -> {
                LocalHold session = stateOf(owner).holds.get(LocalHold.SESSION);
                for (LocalHold hold : doubted) {
                    if (hold.endInDoubt != null && session != null) {
                        endLocked(session, hold.endInDoubt);
                    }
                }
            });
        }

        /** Reports that the call has no response. It may have ended the holds, or may still do so. */
        public void unknown() {
            change(Turn.OPEN_CALL, () -> {
                if (!isOver) {
                    endHolds(token.orElse(Long.MAX_VALUE));
                    removeDoubts();
                    isUnknown = true;
                    unknownSinceNanos = clock.nanoTime();
                }
            });
        }

        private void endHolds(long greatest) {
            for (Obtaining call : stateOf(owner).obtaining) {
                (names.isEmpty() ? call.names : names).forEach(name -> call.ended(name, greatest));
            }
            doubted.stream().filter(it -> it.token <= greatest).forEach(hold -> endHold(hold, why));
        }

        private void endHold(LocalHold hold, String reason) {
            endLocked(hold, new HoldEnd(hold, Kind.GIVEN_UP, Loss.NOT_HELD, reason));
        }

        private void finish(Runnable result) {
            change(Turn.OPEN_CALL, () -> {
                if (!isOver) {
                    isOver = true;
                    result.run();
                    removeDoubts();
                    OwnerState state = stateOf(owner);
                    state.giving.remove(this);
                    removeIfEmpty(owner, state);
                }
            });
        }

        @SuppressWarnings("NonAtomicVolatileUpdate") // under the lock of the registry
        private void removeDoubts() {
            doubted.forEach(hold -> hold.doubts--);
            doubted.clear();
            knownAtStart = 0;
        }
    }

    // ---- memory

    private OwnerState stateOf(Owner owner) {
        return owners.computeIfAbsent(owner, it -> new OwnerState());
    }

    private void removeIfEmpty(Owner owner, OwnerState state) {
        if (state.isEmpty()) {
            owners.remove(owner, state);
        }
    }

    /** {@return the holds with these names; without names, the session and then all its locks} */
    private static List<LocalHold> holdsOf(OwnerState state, List<String> names) {
        return names.isEmpty()
                ? state.holds.values().stream()
                        .sorted(Comparator.comparing(it -> !it.isSession()))
                        .toList()
                : names.stream().map(state.holds::get).filter(Objects::nonNull).toList();
    }

    /** Removes holds that expired without a renewal or release. The intervals grow with the number of holds. */
    private void sweepIfDue() {
        if (--untilSweep > 0) {
            return;
        }
        long now = clock.nanoTime();
        int left = 0;
        for (Map.Entry<Owner, OwnerState> entry : List.copyOf(owners.entrySet())) {
            OwnerState state = entry.getValue();
            state.giving.removeIf(Giving::isForgotten);
            for (LocalHold hold : List.copyOf(state.holds.values())) {
                if (keepersOf(hold).isEmpty() && now - later(hold.validUntilNanos, hold.lease.deadlineNanos()) > 0) {
                    remove(hold, new HoldEnd(hold, Kind.LOST, Loss.NOT_RENEWED, "its deadline has passed"));
                }
            }
            left += state.holds.size() + state.giving.size();
            removeIfEmpty(entry.getKey(), state);
        }
        untilSweep = Math.max(MIN_SWEEP_INTERVAL, left);
    }

    /** {@return the number of owners that use memory} */
    int size() {
        return lock.get(Turn.NEW_CALL, () -> owners.size());
    }

    private static long later(long oneNanos, long otherNanos) {
        return oneNanos - otherNanos > 0 ? oneNanos : otherNanos;
    }

    private static <T> List<T> with(List<T> list, T added) {
        List<T> longer = new ArrayList<>(list);
        longer.add(added);
        return List.copyOf(longer);
    }
}
