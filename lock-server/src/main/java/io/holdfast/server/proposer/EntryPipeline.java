package io.holdfast.server.proposer;

import io.holdfast.statemachine.ratis.flow.Pace;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The log entries and barriers in flight, in the order of their start. Entries and barriers each have their own
 * {@link Pace}, so neither waits for the other to start. The lock of the proposer guards it.
 *
 * <p>An entry is <em>overdue</em> if it has been the oldest one for the time of the watchdog. No further entry starts
 * then. This also lets the log become idle, without which Ratis would not notice that it has lost its majority.
 */
final class EntryPipeline {
    private final long watchdogNanos;
    private final List<InFlightEntry> all = new ArrayList<>();
    private final Pace entryPace = new Pace();
    private final Pace barrierPace = new Pace();
    private int entries;

    /** When the watchdog of the oldest entry starts: when it became the oldest, or later if it is being applied. */
    private long oldestSinceNanos;

    private volatile boolean isOverdue;

    EntryPipeline(long watchdogNanos) {
        this.watchdogNanos = watchdogNanos;
    }

    boolean isEmpty() {
        return all.isEmpty();
    }

    boolean contains(InFlightEntry step) {
        return all.contains(step);
    }

    /** {@return whether an overdue entry is not decided yet} Any thread can call this without the lock. */
    boolean isOverdue() {
        return isOverdue;
    }

    /** {@return whether entries overlap, because the network takes a large part of their time} */
    boolean overlaps(long roundTripNanos) {
        return entryPace.overlaps(roundTripNanos);
    }

    long nanosUntilEntry(long nowNanos, long roundTripNanos) {
        return entryPace.nanosToWait(nowNanos, entries, roundTripNanos);
    }

    long nanosUntilBarrier(long nowNanos, long roundTripNanos) {
        return barrierPace.nanosToWait(nowNanos, all.size() - entries, roundTripNanos);
    }

    void add(InFlightEntry step) {
        all.add(step);
        (step.isBarrier() ? barrierPace : entryPace).started(step.sinceNanos);
        if (!step.isBarrier() && entries++ == 0) {
            oldestSinceNanos = step.sinceNanos;
        }
    }

    /** {@return whether an entry in flight has this lease time or a later one} */
    boolean reaches(long leaseTimeNanos) {
        for (InFlightEntry step : all) {
            if (step.entry != null && step.entry.leaseTimeNanos() >= leaseTimeNanos) {
                return true;
            }
        }
        return false;
    }

    /** Gives the oldest entry more time, because a majority has answered and this node begins to apply it. */
    void committed(long nowNanos) {
        oldestSinceNanos = nowNanos + 3 * watchdogNanos;
    }

    /** {@return the entry in flight that the log has applied; null if it is not from this proposer} */
    @Nullable
    InFlightEntry applied(long proposalId) {
        for (InFlightEntry step : all) {
            if (step.entry != null && step.entry.proposalId() == proposalId) {
                return step;
            }
        }
        // The entry can be from a later leader, whose lease clock is behind.
        all.forEach(step -> step.readNanos = 0);
        return null;
    }

    /** Records that a majority has answered the heartbeats of a barrier. */
    void confirm(InFlightEntry barrier, long nowNanos) {
        barrier.isConfirmed = true;
        barrierPace.ended(nowNanos - barrier.sinceNanos);
    }

    /**
     * {@return a barrier whose reads can run; null if there is none} It must be confirmed, and all earlier entries must
     * be applied, because a follower can have applied and answered them before the reads arrived.
     */
    @Nullable
    InFlightEntry dueBarrier() {
        for (InFlightEntry step : all) {
            if (step.isConfirmed || !step.isBarrier()) {
                return step.isConfirmed ? step : null;
            }
        }
        return null;
    }

    /** Removes an entry that is applied, or a barrier whose reads have run. */
    void end(InFlightEntry step, long nowNanos) {
        remove(step, nowNanos);
        if (!step.isBarrier()) {
            entryPace.ended(nowNanos - step.sinceNanos);
        }
    }

    /**
     * Removes an entry or barrier that has failed.
     *
     * @return what fails with it. These are the barriers after an entry, because it can be committed although this node
     *     has not applied it. Empty if it has ended already
     */
    List<InFlightEntry> fail(InFlightEntry step, long nowNanos) {
        int place = all.indexOf(step);
        List<InFlightEntry> failed = place < 0
                ? List.of()
                : all.subList(place, all.size()).stream()
                        .filter(it -> it.equals(step) || (it.isBarrier() && !step.isBarrier()))
                        .toList();
        failed.forEach(it -> remove(it, nowNanos));
        return failed;
    }

    private void remove(InFlightEntry step, long nowNanos) {
        all.remove(step);
        if (!step.isBarrier()) {
            entries--;
            oldestSinceNanos = nowNanos;
            isOverdue &= entries > 0;
        }
    }

    /** Removes everything. */
    List<InFlightEntry> takeAll() {
        List<InFlightEntry> taken = List.copyOf(all);
        all.clear();
        entries = 0;
        isOverdue = false;
        return taken;
    }

    /** {@return the time until {@link #takeOverdue} has something, in ns} */
    long nanosUntilOverdue(long nowNanos) {
        long wait = entries == 0 || isOverdue ? Long.MAX_VALUE : nanosLeft(oldestSinceNanos, nowNanos);
        for (InFlightEntry step : all) {
            if (step.isBarrier() && !step.isConfirmed) {
                return Math.min(wait, nanosLeft(step.sinceNanos, nowNanos));
            }
        }
        return wait;
    }

    private long nanosLeft(long sinceNanos, long nowNanos) {
        return Math.max(0, watchdogNanos - (nowNanos - sinceNanos));
    }

    /**
     * {@return the entries and barriers whose callers must not wait any longer} The entries stay in flight until they
     * are decided. A barrier is dropped, because it has no outcome to wait for.
     */
    List<InFlightEntry> takeOverdue(long nowNanos) {
        if (nanosUntilOverdue(nowNanos) > 0) {
            return List.of();
        }
        isOverdue = entries > 0 && nanosLeft(oldestSinceNanos, nowNanos) == 0;
        List<InFlightEntry> late = all.stream()
                .filter(it ->
                        isOverdue || (it.isBarrier() && !it.isConfirmed && nanosLeft(it.sinceNanos, nowNanos) == 0))
                .toList();
        all.removeIf(it -> it.isBarrier() && late.contains(it));
        return late;
    }
}
