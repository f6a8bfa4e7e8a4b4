package io.holdfast.jepsen.support;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Counts how many intervals overlap at each moment. Thread safe. */
public final class Occupancy {
    private record Step(long atNanos, int by) {}

    // Guarded by itself.
    private final List<Step> steps = new ArrayList<>();

    /** Adds an interval. An empty interval is ignored. */
    public void add(long fromNanos, long toNanos) {
        if (toNanos - fromNanos > 0) {
            synchronized (steps) {
                steps.add(new Step(fromNanos, 1));
                steps.add(new Step(toNanos, -1));
            }
        }
    }

    /** {@return the greatest number at a time; intervals that only touch do not overlap} */
    public int most() {
        int most = 0;
        int now = 0;
        for (Step step : inOrder()) {
            now += step.by;
            most = Math.max(most, now);
        }
        return most;
    }

    private List<Step> inOrder() {
        synchronized (steps) {
            List<Step> sorted = new ArrayList<>(steps);
            sorted.sort(Comparator.comparingLong(Step::atNanos).thenComparingInt(Step::by));
            return sorted;
        }
    }
}
