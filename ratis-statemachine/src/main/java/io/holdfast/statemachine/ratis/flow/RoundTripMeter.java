package io.holdfast.statemachine.ratis.flow;

import java.util.Arrays;

/**
 * Estimates the round trip to one node as the shortest time of its recent heartbeats, which contains almost no work.
 * One thread at a time can change it, and any thread can read it.
 */
public final class RoundTripMeter {
    private final long[] recentNanos = new long[16];
    private long count;
    private volatile long shortestNanos;

    /** Records the time from a heartbeat to its reply. */
    public void add(long tookNanos) {
        recentNanos[(int) (count++ % recentNanos.length)] = tookNanos;
        shortestNanos = Arrays.stream(recentNanos).limit(count).min().orElseThrow();
    }

    /** Forgets all times, because the node is not reached any more. */
    public void clear() {
        count = 0;
        shortestNanos = 0;
    }

    /** {@return the round trip in ns; 0 if it is not known} */
    public long nanos() {
        return shortestNanos;
    }
}
