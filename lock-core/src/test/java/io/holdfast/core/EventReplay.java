package io.holdfast.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.LoggedEvent;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.history.EventsAfter;
import io.holdfast.core.history.HeldAt;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.view.LockView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Rebuilds the holders of each lock from the events alone, remembers them for each entry, and compares them with the
 * history of the lock table.
 */
final class EventReplay {
    /** The holders after an entry; the wall time is 0 below the feature level that has one. */
    private record Page(long index, long clock, long wallTime, Map<LockName, Map<FencingToken, LeaseOwner>> holders) {}

    private final Limits limits;
    private final Map<LockName, Map<FencingToken, LeaseOwner>> holders = new TreeMap<>();
    private final List<Page> pages = new ArrayList<>();
    private final List<LoggedEvent> events = new ArrayList<>();
    private boolean isKept;
    private int featureLevel = 1;
    private long ordinals;
    private long forgottenUpTo;
    private long forgottenUpToNanos;

    EventReplay(Limits limits) {
        this.limits = limits;
    }

    /**
     * Adds an entry.
     *
     * @param marks the number of events before the first command, and after each command
     */
    void see(Applied applied, List<Integer> marks, LockTable table) {
        long index = applied.position().index();
        int firstKept = isKept ? 0 : firstKept(applied, marks, table);
        long wallTime = featureLevel < 3 ? 0 : applied.position().wallTimeMillis();
        featureLevel = table.featureLevel();
        for (int i = 0; i < applied.events().size(); i++) {
            take(applied.events().get(i));
            if (i >= firstKept) {
                events.add(new LoggedEvent(
                        ++ordinals,
                        index,
                        table.clockNanos(),
                        wallTime,
                        applied.events().get(i)));
                forget();
            }
        }
        checkHolders(table);
        pages.add(new Page(index, table.clockNanos(), wallTime, copy()));
        checkEvents(table);
        checkPastHolders(table);
        checkWallTimes(table);
    }

    /** The first event after the store was raised to the feature level that stores events. */
    private int firstKept(Applied applied, List<Integer> marks, LockTable table) {
        for (int i = 0; i < applied.outcomes().size(); i++) {
            if (applied.outcomes().get(i) instanceof Outcome.FeatureLevel level && level.level() >= 2) {
                isKept = true;
                forgottenUpTo = applied.position().index();
                forgottenUpToNanos = table.clockNanos();
                return marks.get(i + 1);
            }
        }
        return Integer.MAX_VALUE;
    }

    private void forget() {
        while (events.size() > 1
                && (events.size() > limits.events()
                        || events.stream().mapToLong(LoggedEvent::size).sum() > limits.eventBytes())) {
            LoggedEvent gone = events.remove(0);
            forgottenUpTo = Math.max(forgottenUpTo, gone.logIndex());
            forgottenUpToNanos = Math.max(forgottenUpToNanos, gone.leaseTimeNanos());
        }
    }

    private void take(Event event) {
        switch (event) {
            case Event.Acquired it -> add(it.name(), it.token(), it.owner());
            case Event.HoldEnded it -> remove(it.name(), it.token(), it.owner());
            case Event.Converted it -> {
                remove(it.name(), it.before(), it.owner());
                add(it.name(), it.token(), it.owner());
            }
            case Event.HandedOff it -> {
                remove(it.name(), it.before(), it.from());
                add(it.name(), it.token(), it.to());
            }
            default -> {
                // Does not change a holder.
            }
        }
    }

    private void add(LockName name, FencingToken token, LeaseOwner owner) {
        assertThat(holders.computeIfAbsent(name, key -> new TreeMap<>()).put(token, owner))
                .isNull();
    }

    private void remove(LockName name, FencingToken token, LeaseOwner owner) {
        assertThat(holders.getOrDefault(name, new TreeMap<>()).remove(token)).isEqualTo(owner);
        holders.values().removeIf(Map::isEmpty);
    }

    private Map<LockName, Map<FencingToken, LeaseOwner>> copy() {
        Map<LockName, Map<FencingToken, LeaseOwner>> copy = new TreeMap<>();
        holders.forEach((name, holds) -> copy.put(name, new TreeMap<>(holds)));
        return copy;
    }

    private void checkHolders(LockTable table) {
        Map<LockName, Map<FencingToken, LeaseOwner>> present = new TreeMap<>();
        for (LockView lock : table.locks("", "", Integer.MAX_VALUE, 0)) {
            lock.holders()
                    .forEach(hold -> present.computeIfAbsent(lock.name(), key -> new TreeMap<>())
                            .put(hold.token(), hold.owner()));
        }
        assertThat(holders).as("rebuilt from the events").isEqualTo(present);
    }

    private void checkEvents(LockTable table) {
        List<LoggedEvent> after =
                events.stream().filter(it -> it.logIndex() > forgottenUpTo).toList();
        assertThat(table.eventsAfter(forgottenUpTo, Integer.MAX_VALUE))
                .isEqualTo(new EventsAfter.Some(after, ordinals + 1));
        if (forgottenUpTo > 0) {
            assertThat(table.eventsAfter(forgottenUpTo - 1, 1)).isEqualTo(new EventsAfter.TooOld(forgottenUpTo + 1));
        }

        List<LoggedEvent> paged = new ArrayList<>();
        for (long next = ordinals + 1 - events.size(); next <= ordinals; ) {
            EventsAfter.Some page = (EventsAfter.Some) table.eventsFrom(next, 2);
            paged.addAll(page.events());
            next = page.nextOrdinal();
        }
        assertThat(paged).isEqualTo(events);
    }

    /** Checks the first known index, one in the middle, the latest ones, and those just outside. */
    private void checkPastHolders(LockTable table) {
        List<Page> known =
                pages.stream().filter(it -> it.index >= forgottenUpTo).toList();
        Page last = pages.get(pages.size() - 1);
        if (!isKept) {
            return;
        }
        for (Page page : List.of(known.get(0), known.get(known.size() / 2), known.get(Math.max(0, known.size() - 2)))) {
            for (int i = 0; i < 3; i++) {
                LockName name = new LockName("n" + i);
                assertThat(held(table.heldAt(name, page.index))).isEqualTo(page.holders.getOrDefault(name, Map.of()));
                if (page.clock >= forgottenUpToNanos) {
                    Page atTime = pages.stream()
                            .filter(it -> it.clock <= page.clock)
                            .reduce((one, other) -> other)
                            .orElseThrow();
                    assertThat(held(table.heldAtTime(name, page.clock)))
                            .isEqualTo(atTime.holders.getOrDefault(name, Map.of()));
                }
            }
        }
        LockName name = new LockName("n0");
        if (forgottenUpTo > 0) {
            assertThat(table.heldAt(name, forgottenUpTo - 1))
                    .isInstanceOfSatisfying(
                            HeldAt.TooOld.class,
                            it -> assertThat(it.firstIndex()).isEqualTo(forgottenUpTo + 1));
        }
        assertThat(table.heldAt(name, last.index + 1)).isEqualTo(new HeldAt.NotYet());
        assertThat(table.heldAtTime(name, last.clock + 1)).isEqualTo(new HeldAt.NotYet());
    }

    /**
     * Each reported holder held the lock when a leader's clock showed this time. If there was only one such moment, all
     * holders are reported.
     */
    private void checkWallTimes(LockTable table) {
        List<Page> timed = pages.stream().filter(it -> it.wallTime > 0).toList();
        if (timed.isEmpty()) {
            return;
        }
        LockName name = new LockName("n0");
        for (Page asked : List.of(timed.get(timed.size() / 2), timed.get(timed.size() - 1))) {
            List<Map<FencingToken, LeaseOwner>> then = new ArrayList<>();
            for (int i = 0; i < timed.size(); i++) {
                boolean isLast = i + 1 == timed.size() || timed.get(i + 1).wallTime > asked.wallTime;
                if (timed.get(i).wallTime <= asked.wallTime && isLast) {
                    then.add(timed.get(i).holders.getOrDefault(name, Map.of()));
                }
            }
            switch (table.heldAtWallTime(name, asked.wallTime)) {
                case HeldAt.Known it
                when it.isAmbiguous() ->
                    assertThat(held(it).keySet())
                            .isSubsetOf(then.stream()
                                    .flatMap(held -> held.keySet().stream())
                                    .toList());
                case HeldAt.Known it -> assertThat(then).contains(held(it));
                case HeldAt.TooOld it -> assertThat(it.firstWallTimeMillis()).isGreaterThan(asked.wallTime);
                // The clock of the current leader is slow and has not reached this time again.
                case HeldAt.NotYet it -> assertThat(asked.wallTime).isGreaterThan(table.wallTimeMillis());
            }
        }
        long last = timed.get(timed.size() - 1).wallTime;
        assertThat(table.wallTimeMillis()).isEqualTo(last);
        assertThat(table.heldAtWallTime(name, last + 1_000_000)).isEqualTo(new HeldAt.NotYet());
    }

    private static Map<FencingToken, LeaseOwner> held(HeldAt at) {
        Map<FencingToken, LeaseOwner> held = new TreeMap<>();
        ((HeldAt.Known) at).holds().forEach(it -> held.put(it.token(), it.owner()));
        return held;
    }
}
