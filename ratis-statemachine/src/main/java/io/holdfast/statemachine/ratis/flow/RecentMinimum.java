package io.holdfast.statemachine.ratis.flow;

/**
 * The shortest of the last 16 times. For the heartbeats to a node, it contains almost no work, and is the round trip.
 * One thread at a time can change it, and any thread can read it.
 */
public final class RecentMinimum {
    private final long[] recentNanos = new long[16];
    private long count;
    private volatile long shortestNanos;

    /** Records a time, and forgets the oldest one. */
    public void add(long tookNanos) {
        recentNanos[(int) (count++ % recentNanos.length)] = tookNanos;
        long shortest = tookNanos;
        for (int i = 0; i < Math.min(count, recentNanos.length); i++) {
            shortest = Math.min(shortest, recentNanos[i]);
        }
        shortestNanos = shortest;
    }

    /** Forgets all times. */
    public void clear() {
        count = 0;
        shortestNanos = 0;
    }

    /** {@return the shortest time in ns; 0 if there is none} */
    public long nanos() {
        return shortestNanos;
    }
}
