package io.holdfast.core;

import io.holdfast.core.command.Event;
import io.holdfast.core.command.LoggedEvent;
import io.holdfast.core.history.HeldAt;
import io.holdfast.core.history.HistoryView;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

/** Answers questions about the past of one lock from the stored events. Each answer reads all events. */
final class LockHistory {
    private final State state;

    LockHistory(State state) {
        this.state = state;
    }

    HistoryView history(LockName name, int maxEvents) {
        List<LoggedEvent> latestFirst =
                new ArrayList<>(state.events.backwards(name).limit(maxEvents).toList());
        Collections.reverse(latestFirst);
        return new HistoryView(latestFirst, state.events.firstIndex());
    }

    /** Returns the holders of the lock after the entry with this index. */
    HeldAt heldAt(LockName name, long logIndex) {
        if (logIndex > state.appliedIndex()) {
            return new HeldAt.NotYet();
        }
        return state.events.coversIndex(logIndex) ? held(name, logIndex + 1) : tooOld();
    }

    /** Returns the holders of the lock after all entries up to this lease time. */
    HeldAt heldAtTime(LockName name, long nanos) {
        if (nanos > state.clockNanos()) {
            return new HeldAt.NotYet();
        }
        return state.events.coversTime(nanos) ? held(name, state.events.firstIndexAfterTime(nanos)) : tooOld();
    }

    /** Returns the holders of the lock when the leaders' wall clocks showed this time. */
    HeldAt heldAtWallTime(LockName name, long millis) {
        long[] moments = state.events.momentsAt(millis);
        if (moments.length > 0) {
            return held(name, moments);
        }
        long from = state.events.wallTimesFromMillis();
        return from == 0 || millis < from ? tooOld() : new HeldAt.NotYet();
    }

    private HeldAt tooOld() {
        return new HeldAt.TooOld(state.events.firstIndex(), state.events.wallTimesFromMillis());
    }

    /**
     * Finds the holds at any of these moments.
     *
     * @param moments at least one log index, in ascending order. Each stands for the moment just before that entry
     */
    private HeldAt held(LockName name, long... moments) {
        List<HeldAt.PastHold> holds = new ArrayList<>();
        state.events.stream(name, state.events.firstAfterIndex(moments[0] - 1))
                .flatMap(it -> ended(it).stream())
                .forEach(holds::add);
        Lock lock = state.lock(name);
        if (lock != null) {
            lock.holders.all().stream()
                    .map(hold -> hold(hold.lease.owner(), hold.lease.label(), hold.token(), Optional.empty()))
                    .forEach(holds::add);
        }
        holds.removeIf(hold -> momentsWithin(hold, moments) == 0);
        holds.sort(Comparator.comparing(HeldAt.PastHold::token));
        return new HeldAt.Known(holds, holds.stream().anyMatch(hold -> momentsWithin(hold, moments) < moments.length));
    }

    /** The number of moments between the start and the end of the hold. */
    private static long momentsWithin(HeldAt.PastHold hold, long[] moments) {
        long granted = grantIndex(hold.token());
        long ended = hold.ending().map(HeldAt.Ending::logIndex).orElse(Long.MAX_VALUE);
        return LongStream.of(moments)
                .filter(moment -> granted < moment && moment <= ended)
                .count();
    }

    /** The hold that ended with this event; empty for other events. */
    private Optional<HeldAt.PastHold> ended(LoggedEvent it) {
        return switch (it.event()) {
            case Event.HoldEnded end -> ended(it, end.owner(), end.label(), end.token(), end.how());
            case Event.Converted end -> ended(it, end.owner(), end.label(), end.before(), EndReason.CONVERTED);
            case Event.HandedOff end -> ended(it, end.from(), end.fromLabel(), end.before(), EndReason.HANDED_OFF);
            default -> Optional.empty();
        };
    }

    private Optional<HeldAt.PastHold> ended(
            LoggedEvent it, LeaseOwner owner, String label, FencingToken token, EndReason how) {
        HeldAt.Ending ending = new HeldAt.Ending(how, it.logIndex(), it.leaseTimeNanos(), it.wallTimeMillis());
        return Optional.of(hold(owner, label, token, Optional.of(ending)));
    }

    private HeldAt.PastHold hold(LeaseOwner owner, String label, FencingToken token, Optional<HeldAt.Ending> ending) {
        return new HeldAt.PastHold(owner, label, token, state.events.wallTimeOf(grantIndex(token)), ending);
    }

    private static long grantIndex(FencingToken token) {
        return token.value() / FencingToken.PER_ENTRY;
    }
}
