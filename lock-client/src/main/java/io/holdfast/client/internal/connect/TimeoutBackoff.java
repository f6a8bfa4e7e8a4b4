package io.holdfast.client.internal.connect;

import io.holdfast.client.spi.ClientClock;
import java.util.concurrent.TimeUnit;

/**
 * Lengthens the time limit of all attempts of a client after each node has been too slow, and keeps it for later calls,
 * as TCP does (Karn's algorithm). Thread safe.
 *
 * <p>The average response time cannot show such a delay, because an attempt that is given up has no response. If each
 * call began with a short limit again, many clients together would keep a slow cluster overloaded with their retries.
 */
final class TimeoutBackoff {
    private static final long FIRST_NANOS = 2 * RetrySchedule.ATTEMPT_NANOS / RetrySchedule.ATTEMPT_FACTOR;

    /** A client that has been idle for this time begins with a short limit again, to pass a frozen node quickly. */
    private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(15);

    private final ClientClock clock;

    // The response time that attempts allow for, and when it was set. This object's monitor guards their changes.
    private volatile long assumedNanos;
    private volatile long setAtNanos;

    TimeoutBackoff(ClientClock clock) {
        this.clock = clock;
    }

    /** {@return the response time that the next attempt should allow for; 0 if the cluster has not been slow} */
    long assumedNanos() {
        long assumed = assumedNanos;
        return assumed == 0 || clock.nanoTime() - setAtNanos > MAX_AGE_NANOS ? 0 : assumed;
    }

    /** Doubles the time limit, up to 4 s. If all nodes are late, they are probably slow and not dead. */
    synchronized void allNodesWereLate() {
        set(Math.min(RetrySchedule.ATTEMPT_NANOS, Math.max(FIRST_NANOS, 2 * assumedNanos())));
    }

    /** Follows the time of a response. One quick response only shortens the limit by a quarter. */
    synchronized void answered(long tookNanos) {
        long assumed = assumedNanos();
        if (assumed > 0) {
            long next = Math.min(RetrySchedule.ATTEMPT_NANOS, Math.max(tookNanos, assumed - assumed / 4));
            set(next < FIRST_NANOS / 2 ? 0 : next);
        }
    }

    private void set(long nanos) {
        setAtNanos = clock.nanoTime();
        assumedNanos = nanos;
    }
}
