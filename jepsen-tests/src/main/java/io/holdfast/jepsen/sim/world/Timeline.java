package io.holdfast.jepsen.sim.world;

import java.util.PriorityQueue;

/**
 * Virtual time in ns since the simulation began, and the steps that are planned. Runs on one thread and always in the
 * same order: of two steps at the same time, the one that was planned first runs first.
 */
public final class Timeline {
    private final PriorityQueue<Step> planned = new PriorityQueue<>(256);
    private long now;
    private long lastNumber;

    /** An action at some time, unless it is cancelled. */
    public static final class Step implements Comparable<Step> {
        private final long atNanos;
        private final long number;
        private final Runnable action;
        private boolean isCancelled;

        private Step(long atNanos, long number, Runnable action) {
            this.atNanos = atNanos;
            this.number = number;
            this.action = action;
        }

        /** Cancels it; without effect if it has run. */
        public void cancel() {
            isCancelled = true;
        }

        @Override
        public int compareTo(Step other) {
            int byTime = Long.compare(atNanos, other.atNanos);
            return byTime != 0 ? byTime : Long.compare(number, other.number);
        }
    }

    /** {@return the present time in ns} */
    public long now() {
        return now;
    }

    /** Plans an action after so many ns. */
    public Step after(long nanos, Runnable action) {
        Step step = new Step(now + Math.max(0, nanos), ++lastNumber, action);
        planned.add(step);
        return step;
    }

    /**
     * Runs the next step, and sets the time to that of the step.
     *
     * @param endNanos no later step runs
     * @return false if there is no step until then; the time is now {@code endNanos}
     */
    public boolean proceed(long endNanos) {
        Step next = planned.peek();
        if (next == null || next.atNanos > endNanos) {
            now = endNanos;
            return false;
        }
        planned.remove();
        now = next.atNanos;
        if (!next.isCancelled) {
            next.action.run();
        }
        return true;
    }
}
