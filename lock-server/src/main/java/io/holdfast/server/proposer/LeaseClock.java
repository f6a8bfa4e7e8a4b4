package io.holdfast.server.proposer;

import java.util.function.LongSupplier;

/**
 * Computes the lease time of new log entries on the leader, from its monotonic clock. See "Lease time" in
 * {@code docs/contributors/architecture.md}.
 *
 * <p>A slow clock is always safe, a fast one never (invariant I3). So the clock starts after a grace period, ignores
 * the part of a pause that exceeds one step, and ends with the leadership. Only the proposer uses it, with its lock
 * held.
 */
final class LeaseClock {
    /**
     * Less than a commit takes. While leadership is being transferred, Raft refuses entries at once, possibly for
     * seconds.
     */
    private static final long MIN_TICK_GAP_NANOS = 2_000_000;

    private final LongSupplier nanoTime;
    private final long maxStepNanos;
    private long stampNanos;
    private long stampedAt;
    private long triedAt;

    /**
     * Starts the clock of a new leader.
     *
     * @param nanoTime the monotonic clock, in ns
     * @param baseNanos the lease time after all entries of earlier terms, in ns
     * @param graceNanos how long the lease time stands still first, so that holders can find the new leader, in ns
     * @param maxStepNanos the largest step between two entries, in ns
     */
    LeaseClock(LongSupplier nanoTime, long baseNanos, long graceNanos, long maxStepNanos) {
        this.nanoTime = nanoTime;
        this.maxStepNanos = maxStepNanos;
        this.stampNanos = baseNanos;
        this.triedAt = nanoTime.getAsLong();
        this.stampedAt = triedAt + graceNanos;
    }

    /**
     * Returns the lease time for a new entry. A leader that was frozen must not expire all leases at once, so the part
     * of a pause that exceeds one step never counts.
     *
     * @return the lease time, in ns; never less than before
     */
    long stamp() {
        long now = nanoTime.getAsLong();
        long elapsed = now - stampedAt;
        triedAt = now;
        if (elapsed > 0) {
            stampNanos += Math.min(elapsed, maxStepNanos);
            stampedAt = now;
        }
        return stampNanos;
    }

    /** {@return the lease time that an entry would get now, in ns} */
    long peek() {
        return stampNanos + Math.clamp(nanoTime.getAsLong() - stampedAt, 0, maxStepNanos);
    }

    /**
     * Returns the time until the next tick. A tick is due when a lease ends, and at least once in each interval, so
     * that a change of the leader loses at most that much lease time.
     *
     * @param deadlineNanos the lease time at which the next lease, wait or lock-delay ends
     * @param maxIntervalNanos the longest time between two entries, in ns
     * @return ns of the monotonic clock; 0 if the tick is due
     */
    long nanosUntilTick(long deadlineNanos, long maxIntervalNanos) {
        long now = nanoTime.getAsLong();
        long untilDue = Math.min(maxIntervalNanos - (now - stampedAt), nanosUntil(deadlineNanos));
        return Math.max(0, Math.max(untilDue, MIN_TICK_GAP_NANOS - (now - triedAt)));
    }

    /** {@return the time until a lease time is reached, in ns of the monotonic clock; 0 if it has passed} */
    long nanosUntil(long leaseTimeNanos) {
        // A deadline that has passed already does not wait for the end of the grace period.
        return leaseTimeNanos <= stampNanos
                ? 0
                : Math.max(0, leaseTimeNanos - stampNanos - (nanoTime.getAsLong() - stampedAt));
    }
}
