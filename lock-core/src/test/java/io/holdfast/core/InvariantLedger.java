package io.holdfast.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.model.SessionId;
import io.holdfast.core.view.HoldView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Checks each answer and event against the invariants I1 to I4 and I6 and the queue order, as clients and watchers see
 * them. It does not execute commands, so it also finds errors that the table and the model share.
 */
final class InvariantLedger extends TrackedClaims {
    private final Map<LockName, Long> delayedUntil = new HashMap<>();
    private final Set<SessionId> known = new HashSet<>();
    private final Set<SessionId> usedAgain = new HashSet<>();
    private final Map<Key, Outcome> over = new HashMap<>();

    /** For acquires of sets: the locks that are still held or awaited. */
    private final Map<Key, Set<LockName>> sets = new HashMap<>();

    /** Locks that must still be granted, because others of the same set were. */
    private final Set<LockName> incompleteSets = new HashSet<>();

    private @Nullable LeaseOwner greatestOwner;
    private final Map<Key, FencingToken> granted = new HashMap<>();
    private final Map<Key, FencingToken> released = new HashMap<>();
    private long index;
    private long greatestToken;
    private int featureLevel = 1;

    void begin(Position position) {
        index = position.index();
        clock = Math.max(clock, position.leaseTimeNanos());
    }

    /** Checks what happened before the first command of an entry: only things that were due have ended. */
    void expired(List<Event> events) {
        events.forEach(this::take);
        assertThat(events)
                .as("an expiry only ends what is due and grants locks")
                .noneMatch(event -> event instanceof Event.Queued || event instanceof Event.SessionOpened);
        assertThat(incompleteSets).as("all locks of a set are granted together").isEmpty();
    }

    void ran(Command command, Outcome outcome, List<Event> events) {
        events.forEach(this::take);
        assertThat(incompleteSets).as("all locks of a set are granted together").isEmpty();
        switch (command) {
            case Command.Acquire it -> acquired(it, outcome);
            case Command.GiveUp it -> gaveUp(it, outcome);
            case Command.Release it -> released(it, outcome, events);
            case Command.Convert it -> converted(it, outcome, events);
            case Command.Proclaim it -> proclaimed(it, outcome, events);
            case Command.HandOff it -> handedOff(it, outcome, events);
            case Command.Revoke it -> revoked(it, outcome, events);
            case Command.AcquireAll it -> acquiredAll(it, outcome);
            case Command.GiveUpAll it -> gaveUp(it, outcome);
            case Command.ReleaseAll it -> releasedAll(it, outcome, events);
            case Command.RenewHold it -> {
                if (outcome instanceof Outcome.Renewed renewed) {
                    TrackedClaim holder = holder(it.name(), renewed.hold());
                    lease(holder, renewed.hold().ttlNanos());
                }
            }
            case Command.OpenSession it -> {
                if (outcome instanceof Outcome.SessionOpened) {
                    lease(it.session());
                }
            }
            case Command.RenewSessions it -> {
                List<SessionId> gone = ((Outcome.SessionsRenewed) outcome).gone();
                it.sessions().stream().filter(id -> !gone.contains(id)).forEach(this::lease);
            }
            case Command.CloseSession it -> assertThat(sessions).doesNotContainKey(it.session());
            case Command.FromPrincipal it -> throw new IllegalArgumentException("the ledger has no principals");
            case Command.SetLimit it -> assertThat(events).isEmpty();
            case Command.RaiseFeatureLevel it -> {
                int level = ((Outcome.FeatureLevel) outcome).level();
                assertThat(level).isEqualTo(Math.max(featureLevel, it.level()));
                featureLevel = level;
            }
            case Command.OnKeyspace it -> throw new IllegalArgumentException("the ledger has no keyspaces");
        }
        if (events.stream().anyMatch(Event.SessionOpened.class::isInstance)) {
            opened((Command.OpenSession) command);
        }
    }

    /** I4: nothing is left that was due when the entry was applied. */
    void checkNothingIsDue() {
        sessions.forEach(
                (id, it) -> assertThat(it.until).as("%s still exists", id).isGreaterThan(clock));
        holders.forEach((name, places) -> places.forEach(it -> assertThat(Math.min(leaseUntil(it), it.graceUntil))
                .as("%s holds %s", it.owner, name)
                .isGreaterThan(clock)));
        queues.forEach((name, queue) -> queue.forEach(it -> assertThat(Math.min(leaseUntil(it), it.waitUntil))
                .as("%s waits for %s", it.owner, name)
                .isGreaterThan(clock)));
    }

    /** The first waiter of each queue is blocked by the holders; a set is blocked in at least one of its queues. */
    void checkWaitersAreBlocked() {
        queues.forEach((name, queue) -> {
            if (!queue.isEmpty()) {
                TrackedClaim first = queue.get(0);
                List<LockName> names = first.together.isEmpty() ? List.of(name) : first.together;
                assertThat(names)
                        .as("%s waits for %s", first.owner, names)
                        .anyMatch(one -> !isFirst(one, first.owner) || !hasRoom(one));
            }
        });
    }

    private boolean isFirst(LockName name, LeaseOwner owner) {
        return queue(name).get(0).owner.equals(owner);
    }

    /** For the first waiter. */
    private boolean hasRoom(LockName name) {
        if (delayedUntil.getOrDefault(name, 0L) > clock) {
            return false;
        }
        List<HoldMode> modes =
                new ArrayList<>(holders(name).stream().map(place -> place.mode).toList());
        modes.add(queue(name).get(0).mode);
        return mayHoldTogether(modes);
    }

    long greatestToken() {
        return greatestToken;
    }

    /** Whether the client used a session id twice. There are no guarantees for its request numbers then. */
    boolean wasUsedAgain(LeaseOwner owner) {
        return owner instanceof LeaseOwner.OfSession it && usedAgain.contains(it.session());
    }

    // ---- events

    private void take(Event event) {
        switch (event) {
            case Event.Acquired it -> acquired(it);
            case Event.Converted it -> converted(it);
            case Event.PermitsReleased it -> {
                TrackedClaim place = holder(it.name(), it.owner(), it.token());
                HoldMode.Permits before = (HoldMode.Permits) place.mode;
                assertThat(it.left()).isEqualTo(before.permits() - it.permits()).isPositive();
                place.mode = new HoldMode.Permits(it.left(), before.capacity());
            }
            case Event.HoldEnded it -> ended(it);
            case Event.HandedOff it -> handedOff(it);
            case Event.Revoking it -> {
                TrackedClaim place = holder(it.name(), it.owner(), it.token());
                assertThat(it.deadlineNanos()).as("not later than announced").isLessThan(place.graceUntil);
                place.graceUntil = it.deadlineNanos();
            }
            case Event.ValueChanged it -> holder(it.name(), it.owner(), it.token());
            case Event.Queued it -> {
                queue(it.name()).add(new TrackedClaim(it.owner(), it.mode()));
            }
            case Event.LeftQueue it -> {
                TrackedClaim waiter = waiter(it.name(), it.owner());
                switch (it.how()) {
                    case EXPIRED -> assertThat(leaseUntil(waiter)).isLessThanOrEqualTo(clock);
                    case TIMED_OUT -> assertThat(waiter.waitUntil).isLessThanOrEqualTo(clock);
                    default -> assertThat(it.how()).isEqualTo(EndReason.GAVE_UP);
                }
                queue(it.name()).remove(waiter);
                waiter.asks.forEach(key -> over(key, it.name(), new Outcome.Ended(it.how(), Optional.empty())));
            }
            case Event.SessionOpened it -> {
                if (!known.add(it.session())) {
                    usedAgain.add(it.session());
                }
            }
            case Event.SessionEnded it -> {
                SessionLease ended = Objects.requireNonNull(sessions.remove(it.session()));
                if (it.how() == EndReason.EXPIRED) {
                    assertThat(ended.until).as("I3: no early expiry").isLessThanOrEqualTo(clock);
                }
                assertThat(holders.values().stream().flatMap(List::stream))
                        .noneMatch(place -> place.owner.equals(new LeaseOwner.OfSession(it.session())));
            }
        }
    }

    private void ended(Event.HoldEnded it) {
        TrackedClaim holder = holder(it.name(), it.owner(), it.token());
        if (it.how() == EndReason.EXPIRED) {
            assertThat(leaseUntil(holder)).as("I3: no early expiry").isLessThanOrEqualTo(clock);
        }
        if (it.how() == EndReason.REVOKED) {
            assertThat(holder.graceUntil).as("not before the grace period ends").isLessThanOrEqualTo(clock);
        }
        if (it.how() != EndReason.RELEASED) {
            delayedUntil.merge(it.name(), clock + holder.lockDelay, Math::max);
        }
        holders(it.name()).remove(holder);
        holder.asks.forEach(key -> over(key, it.name(), new Outcome.Ended(it.how(), Optional.of(it.token()))));
    }

    private void acquired(Event.Acquired it) {
        List<TrackedClaim> queue = queue(it.name());
        TrackedClaim next = queue.isEmpty() ? new TrackedClaim(it.owner(), it.mode()) : queue.remove(0);
        assertThat(it.owner()).as("first come, first served").isEqualTo(next.owner);
        assertThat(delayedUntil.getOrDefault(it.name(), 0L)).as("lock-delay").isLessThanOrEqualTo(clock);
        assertThat(it.mode()).isEqualTo(next.mode);
        next.together.stream()
                .filter(name -> queue(name).stream().anyMatch(place -> place.owner.equals(it.owner())))
                .forEach(incompleteSets::add);
        incompleteSets.remove(it.name());
        hold(it.name(), next, it.token());
    }

    private void handedOff(Event.HandedOff it) {
        TrackedClaim from = holder(it.name(), it.from(), it.before());
        Outcome over = new Outcome.Ended(EndReason.HANDED_OFF, Optional.of(it.before()));
        holders(it.name()).remove(from);
        from.asks.forEach(key -> over(key, it.name(), over));
        TrackedClaim to = queue(it.name()).stream()
                .filter(place -> place.owner.equals(it.to()))
                .findFirst()
                .orElseGet(() -> new TrackedClaim(it.to(), from.mode));
        if (!queue(it.name()).remove(to)) {
            to.lockDelay = from.lockDelay;
        }
        assertThat(to.mode).isEqualTo(from.mode).isEqualTo(it.mode());
        assertThat(to.together).isEmpty();
        hold(it.name(), to, it.token());
    }

    private void converted(Event.Converted it) {
        TrackedClaim place = holder(it.name(), it.owner(), it.before());
        assertThat(place.mode).isNotEqualTo(it.mode());
        holders(it.name()).remove(place);
        place.asks.forEach(key -> over.put(key, new Outcome.Ended(EndReason.CONVERTED, Optional.of(it.before()))));
        place.asks.clear();
        place.mode = it.mode();
        hold(it.name(), place, it.token());
    }

    /** The grant of a set ends with the last of its locks. */
    private void over(Key key, LockName name, Outcome how) {
        Set<LockName> others = sets.get(key);
        if (others != null) {
            others.remove(name);
        }
        if (others == null || others.isEmpty()) {
            over.put(key, how);
        }
    }

    private void hold(LockName name, TrackedClaim place, FencingToken token) {
        boolean isSameGrant = token.value() == greatestToken && place.owner.equals(greatestOwner);
        if (!isSameGrant) {
            assertThat(token.value())
                    .as("I2: tokens grow")
                    .isGreaterThan(greatestToken)
                    .isPositive();
        }
        greatestOwner = place.owner;
        assertThat(token.value() / FencingToken.PER_ENTRY).isEqualTo(index);
        greatestToken = token.value();
        place.token = greatestToken;
        holders(name).add(place);
        checkTogether(holders(name).stream().map(it -> it.mode).toList());
    }

    /** I1: one exclusive holder, or only shared holders, or at most as many permits as the capacity. */
    static void checkTogether(List<HoldMode> modes) {
        assertThat(mayHoldTogether(modes)).as("I1: %s", modes).isTrue();
    }

    private static boolean mayHoldTogether(List<HoldMode> modes) {
        int capacity = modes.get(0).capacity();
        if (capacity == 0) {
            return modes.size() == 1 || modes.stream().allMatch(HoldMode.SHARED::equals);
        }
        return modes.stream().allMatch(it -> it.capacity() == capacity)
                && modes.stream()
                                .mapToInt(it -> ((HoldMode.Permits) it).permits())
                                .sum()
                        <= capacity;
    }

    private void opened(Command.OpenSession it) {
        sessions.put(it.session(), new SessionLease(it.ttlNanos()));
        lease(it.session());
    }

    // ---- answers

    private void acquired(Command.Acquire it, Outcome outcome) {
        Key key = key(it);
        switch (outcome) {
            case Outcome.Granted answer -> {
                checkNotEnded(it, key, answer);
                granted(it, key, answer.hold());
            }
            case Outcome.Queued answer -> {
                checkNotEnded(it, key, answer);
                TrackedClaim waiter = waiter(it.name(), it.owner());
                queued(waiter, key, it.terms(), it.waitNanos());
                long ttl = it.owner() instanceof LeaseOwner.OneShot ? it.ttlNanos() : 0;
                lease(waiter, ttl);
                answer.holder().ifPresent(hold -> holder(it.name(), hold));
            }
            case Outcome.Held answer -> over.put(key, answer);
            case Outcome.OwnerBusy answer -> over.put(key, answer);
            case Outcome.OtherMode answer -> over.put(key, answer);
            case Outcome.OtherKind answer -> over.put(key, answer);
            case Outcome.PartOfSet answer -> over.put(key, answer);
            case Outcome.Deadlock answer -> over.put(key, answer);
            case Outcome.Ended answer -> over.put(key, answer);
            case Outcome.AlreadyAnswered answer -> over.put(key, answer);
            default -> {
                // Nothing changed, so there is nothing to check.
            }
        }
    }

    private void acquiredAll(Command.AcquireAll it, Outcome outcome) {
        Key key = key(it);
        switch (outcome) {
            case Outcome.GrantedAll answer -> {
                checkNotEnded(it, key, answer);
                sets.computeIfAbsent(key, k -> names(it.locks()));
                answer.holds().forEach(hold -> granted(it, key, hold));
            }
            case Outcome.Queued answer -> {
                checkNotEnded(it, key, answer);
                sets.computeIfAbsent(key, k -> names(it.locks()));
                List<LockName> together = List.copyOf(names(it.locks()));
                for (RequestedLock requestedLock : it.locks()) {
                    TrackedClaim waiter = waiter(requestedLock.name(), it.owner());
                    waiter.together = together;
                    queued(waiter, key, requestedLock.terms(), it.waitNanos());
                    lease(waiter, it.owner() instanceof LeaseOwner.OneShot ? it.ttlNanos() : 0);
                }
                answer.holder().ifPresent(hold -> holder(hold.name(), hold));
            }
            case Outcome.Held answer -> over.put(key, answer);
            case Outcome.OwnerBusy answer -> over.put(key, answer);
            case Outcome.OtherKind answer -> over.put(key, answer);
            case Outcome.PartOfSet answer -> over.put(key, answer);
            case Outcome.Deadlock answer -> over.put(key, answer);
            case Outcome.Ended answer -> over.put(key, answer);
            case Outcome.AlreadyAnswered answer -> over.put(key, answer);
            default -> {
                // Nothing changed, so there is nothing to check.
            }
        }
    }

    private static Set<LockName> names(List<RequestedLock> requestedLocks) {
        return new TreeSet<>(requestedLocks.stream().map(RequestedLock::name).toList());
    }

    private void proclaimed(Command.Proclaim it, Outcome outcome, List<Event> events) {
        boolean changed = events.stream().anyMatch(Event.ValueChanged.class::isInstance);
        if (outcome instanceof Outcome.Proclaimed answer) {
            FencingToken before = released.putIfAbsent(key(it), answer.token());
            if (!wasUsedAgain(it.owner())) {
                assertThat(changed).as("I6: published once").isEqualTo(before == null);
            }
        } else {
            assertThat(changed).isFalse();
        }
    }

    private void handedOff(Command.HandOff it, Outcome outcome, List<Event> events) {
        Optional<Event.HandedOff> done = events.stream()
                .filter(Event.HandedOff.class::isInstance)
                .map(Event.HandedOff.class::cast)
                .findFirst();
        if (outcome instanceof Outcome.HandedOff answer) {
            FencingToken before = released.putIfAbsent(key(it), answer.token());
            if (!wasUsedAgain(it.owner())) {
                assertThat(done.isPresent()).as("I6: handed off once").isEqualTo(before == null);
            }
            done.ifPresent(event -> {
                TrackedClaim to = holder(it.name(), it.to(), event.token());
                if (to.asks.isEmpty() && it.to() instanceof LeaseOwner.OneShot) {
                    lease(to, it.ttlNanos());
                }
            });
        } else {
            assertThat(done).isEmpty();
        }
    }

    private void revoked(Command.Revoke it, Outcome outcome, List<Event> events) {
        assertThat(events)
                // The notice of an earlier revocation may be due, but not handled by an entry yet.
                .as("a newer hold is not ended")
                .allMatch(event -> !(event instanceof Event.Revoking revoking)
                        || revoking.token().equals(it.token()));
        if (outcome instanceof Outcome.Revoking answer) {
            assertThat(answer.hold().token()).isEqualTo(it.token());
            assertThat(holder(it.name(), answer.hold()).graceUntil).isLessThan(Long.MAX_VALUE);
        }
    }

    private void releasedAll(Command.ReleaseAll it, Outcome outcome, List<Event> events) {
        List<Event.HoldEnded> ended = events.stream()
                .filter(Event.HoldEnded.class::isInstance)
                .map(Event.HoldEnded.class::cast)
                .filter(event -> event.how() == EndReason.RELEASED)
                .toList();
        assertThat(ended)
                .allMatch(
                        event -> event.owner().equals(it.owner()) && it.names().contains(event.name()));
        if (outcome instanceof Outcome.Released answer) {
            FencingToken before = released.putIfAbsent(key(it), answer.token());
            if (!wasUsedAgain(it.owner())) {
                assertThat(ended.isEmpty()).as("I6: released once").isEqualTo(before != null);
            }
        } else {
            assertThat(ended).as("a release that is refused has no effect").isEmpty();
        }
    }

    private void queued(TrackedClaim waiter, Key key, HoldTerms terms, long waitNanos) {
        if (waiter.asks.isEmpty()) {
            waiter.lockDelay = terms.lockDelayNanos();
        }
        if (waiter.asks.add(key)) {
            waiter.waitUntil = Math.max(waiter.waitUntil, later(waitNanos));
        }
    }

    private void granted(Command.Once it, Key key, HoldView hold) {
        TrackedClaim holder = holder(hold.name(), hold);
        holder.lockDelay = hold.terms().lockDelayNanos();
        assertThat(holder.owner).isEqualTo(it.owner());
        holder.asks.add(key);
        FencingToken before = granted.putIfAbsent(key, hold.token());
        if (before != null && !wasUsedAgain(it.owner())) {
            assertThat(hold.token()).as("I6: granted once").isEqualTo(before);
        }
        lease(holder, hold.ttlNanos());
    }

    private void converted(Command.Convert it, Outcome outcome, List<Event> events) {
        boolean changed = events.stream().anyMatch(Event.Converted.class::isInstance);
        switch (outcome) {
            case Outcome.Granted answer -> {
                checkNotEnded(it, key(it), answer);
                assertThat(answer.hold().terms().mode()).isEqualTo(it.mode());
                granted(it, key(it), answer.hold());
            }
            case Outcome.NotAlone answer -> {
                assertThat(changed).isFalse();
                over.put(key(it), answer);
            }
            case Outcome.NotHeld answer -> {
                assertThat(changed).isFalse();
                over.put(key(it), answer);
            }
            default -> assertThat(changed).isFalse();
        }
    }

    private void checkNotEnded(Command.Once it, Key key, Outcome answer) {
        if (!wasUsedAgain(it.owner())) {
            assertThat(over.get(key))
                    .as("I6: an ended request is not granted again, as by %s", answer)
                    .isNull();
        }
    }

    private void gaveUp(Command.Once it, Outcome outcome) {
        if (outcome instanceof Outcome.GrantedAll answer) {
            answer.holds().forEach(hold -> holder(hold.name(), hold));
        } else if (outcome instanceof Outcome.Granted answer) {
            holder(it.name(), answer.hold());
        } else if (outcome instanceof Outcome.Ended) {
            over.put(key(it), outcome);
            queues.values().forEach(queue -> queue.forEach(place -> place.asks.remove(key(it))));
        }
    }

    private void released(Command.Release it, Outcome outcome, List<Event> events) {
        boolean ended = events.stream()
                .anyMatch(event -> event instanceof Event.HoldEnded end && end.how() == EndReason.RELEASED);
        boolean reduced = events.stream().anyMatch(Event.PermitsReleased.class::isInstance);
        if (outcome instanceof Outcome.PermitsReleased answer) {
            FencingToken before = released.putIfAbsent(key(it), answer.token());
            if (!wasUsedAgain(it.owner())) {
                assertThat(reduced).as("I6: released once").isEqualTo(before == null);
            }
            return;
        }
        assertThat(reduced).as("a release that is refused has no effect").isFalse();
        if (outcome instanceof Outcome.Released answer) {
            it.token().ifPresent(token -> assertThat(answer.token()).isEqualTo(token));
            FencingToken before = released.putIfAbsent(key(it), answer.token());
            if (!wasUsedAgain(it.owner())) {
                assertThat(ended).as("I6: released once").isEqualTo(before == null);
                assertThat(answer.token()).isEqualTo(before == null ? answer.token() : before);
            }
        } else {
            assertThat(ended).as("a release that is refused has no effect").isFalse();
        }
    }
}
