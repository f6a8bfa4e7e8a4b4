package io.holdfast.jepsen.sim.check;

import io.holdfast.core.command.Event;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Follows the holders and the queue of each lock by the events alone. Reports two holders that exclude each other,
 * tokens that do not grow, and clients that were overtaken in the queue.
 */
final class HoldCheck {
    private record Hold(FencingToken token, LeaseOwner owner, HoldMode mode) {}

    private static final class Lock {
        final List<Hold> holds = new ArrayList<>(2);
        final List<LeaseOwner> queue = new ArrayList<>();

        /** The owners whose acquire was granted. In the simulation, each owner acquires a lock only once. */
        final Set<LeaseOwner> served = new HashSet<>();
    }

    private final Violations violations;
    private final Map<LockName, Lock> locks = new HashMap<>();
    private long lastToken;
    private long lastIndex;

    HoldCheck(Violations violations) {
        this.violations = violations;
    }

    void check(long index, List<Event> events) {
        for (Event event : events) {
            event.lock().ifPresent(name -> check(index, event, locks.computeIfAbsent(name, it -> new Lock())));
        }
    }

    private void check(long index, Event event, Lock lock) {
        switch (event) {
            case Event.Acquired it -> {
                requireTurn(index, it, lock);
                if (!lock.served.add(it.owner())) {
                    violations.add(
                            "nothing happens twice", "#" + index + ": " + it + ", which had been granted before");
                }
                lock.queue.remove(it.owner());
                hold(index, event, lock, new Hold(it.token(), it.owner(), it.mode()));
            }
            case Event.Converted it -> {
                end(index, event, lock, it.before());
                hold(index, event, lock, new Hold(it.token(), it.owner(), it.mode()));
            }
            case Event.HandedOff it -> {
                end(index, event, lock, it.before());
                lock.queue.remove(it.to());
                hold(index, event, lock, new Hold(it.token(), it.to(), it.mode()));
            }
            case Event.HoldEnded it -> end(index, event, lock, it.token());
            case Event.PermitsReleased it ->
                lock.holds.replaceAll(hold -> hold.token.equals(it.token())
                        ? new Hold(hold.token, hold.owner, new HoldMode.Permits(it.left(), hold.mode.capacity()))
                        : hold);
            case Event.Queued it -> lock.queue.add(it.owner());
            case Event.LeftQueue it -> lock.queue.remove(it.owner());
            case Event.ValueChanged it -> {}
            case Event.Revoking it -> {}
            case Event.SessionOpened it -> {}
            case Event.SessionEnded it -> {}
        }
    }

    private void requireTurn(long index, Event.Acquired granted, Lock lock) {
        if (!lock.queue.isEmpty() && !lock.queue.getFirst().equals(granted.owner())) {
            violations.add("fair queue", "#" + index + ": " + granted + " overtook " + lock.queue);
        }
    }

    private void hold(long index, Event event, Lock lock, Hold hold) {
        long token = hold.token.value();
        // All locks of a set are granted by one entry with one token.
        if (token < lastToken || (token == lastToken && index != lastIndex)) {
            violations.add("tokens grow", "#" + index + ": " + event + " after token " + lastToken);
        }
        lastToken = token;
        lastIndex = index;
        if (!fits(hold.mode, lock.holds)) {
            violations.add("one holder", "#" + index + ": " + event + " beside " + lock.holds);
        }
        lock.holds.add(hold);
    }

    private static boolean fits(HoldMode mode, List<Hold> others) {
        return switch (mode) {
            case HoldMode.Exclusive it -> others.isEmpty();
            case HoldMode.Shared it -> others.stream().allMatch(other -> other.mode instanceof HoldMode.Shared);
            case HoldMode.Permits it ->
                it.permits() + others.stream().mapToInt(HoldCheck::permits).sum() <= it.capacity();
        };
    }

    private static int permits(Hold hold) {
        return hold.mode instanceof HoldMode.Permits some ? some.permits() : Integer.MAX_VALUE / 2;
    }

    private void end(long index, Event event, Lock lock, FencingToken token) {
        if (!lock.holds.removeIf(hold -> hold.token.equals(token))) {
            violations.add("consistent events", "#" + index + ": " + event + ", but nobody held it");
        }
    }
}
