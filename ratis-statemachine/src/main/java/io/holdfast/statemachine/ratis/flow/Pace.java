package io.holdfast.statemachine.ratis.flow;

import java.util.Arrays;

/**
 * Decides when the next step of a pipeline can start: a log entry, a round of heartbeats, or a request to a follower.
 * Not thread safe.
 *
 * <p>The time of a step consists of a round trip, in which nobody works, and of the work of processors and disks. The
 * next step waits for the work of the previous one, but not for its round trip. So whatever arrives while processors or
 * disks are busy shares one step, and steps grow with the load.
 */
public final class Pace {
    /** The most steps in flight. */
    public static final int MAX_IN_FLIGHT = 16;

    /** The usual time of a step is the median of this many, so a single pause does not change it. */
    private final long[] recentNanos = new long[5];

    /**
     * The work of a step is judged by the shortest recent one. One pause of a node lengthens all steps in flight, and
     * must not delay the steps after it.
     */
    private final RecentMinimum shortest = new RecentMinimum();

    private int oldest;
    private long usualNanos;
    private long startedNanos;

    /** Records the start of a step. */
    public void started(long nowNanos) {
        startedNanos = nowNanos;
    }

    /** Records how long a successful step has taken. */
    public void ended(long tookNanos) {
        recentNanos[oldest] = tookNanos;
        oldest = (oldest + 1) % recentNanos.length;
        long[] sorted = recentNanos.clone();
        Arrays.sort(sorted);
        usualNanos = sorted[sorted.length / 2];
        shortest.add(tookNanos);
    }

    /**
     * {@return whether the round trip is more than a third of a step} Otherwise steps that overlap would gain little
     * time, and cost more work.
     */
    public boolean overlaps(long roundTripNanos) {
        return 3 * roundTripNanos > usualNanos;
    }

    /**
     * Returns the time until the next step can start.
     *
     * @param inFlight the number of steps that have not ended
     * @param roundTripNanos 0 if it is not known
     * @return ns; {@link Long#MAX_VALUE} if a step must end first
     */
    public long nanosToWait(long nowNanos, int inFlight, long roundTripNanos) {
        if (inFlight == 0) {
            return 0;
        }
        if (inFlight >= MAX_IN_FLIGHT || !overlaps(roundTripNanos)) {
            return Long.MAX_VALUE;
        }
        // Without the second term, a burst would fill the pipeline, and later steps would wait for a whole round trip.
        long gapNanos = Math.max(shortest.nanos() - roundTripNanos, usualNanos / MAX_IN_FLIGHT);
        return Math.max(0, gapNanos - (nowNanos - startedNanos));
    }
}
