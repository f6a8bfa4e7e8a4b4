package io.holdfast.core.model;

/**
 * The log index of an entry, with the times at which the leader created it.
 *
 * @param index the log index, ≥ 1 and greater than all earlier ones; there may be gaps
 * @param leaseTimeNanos the lease time, in ns since the cluster was created, ≥ 0
 * @param wallTimeMillis the leader's wall clock, in ms since 1970-01-01T00:00Z; 0 if unknown. It can be wrong or go
 *     back, so it is only shown to people, and no rule about locks depends on it
 */
public record Position(long index, long leaseTimeNanos, long wallTimeMillis) {
    /** Refuses an index below 1 and negative times. */
    public Position {
        if (index < 1 || leaseTimeNanos < 0 || wallTimeMillis < 0) {
            throw new IllegalArgumentException(
                    "log index is " + index + ", lease time " + leaseTimeNanos + ", wall time " + wallTimeMillis
                            + "; the index must be at least 1, and the times must not be negative");
        }
    }

    /** Creates the position of an entry without a wall time, as below feature level {@link ReplayLevels#WALL_TIMES}. */
    public Position(long index, long leaseTimeNanos) {
        this(index, leaseTimeNanos, 0);
    }
}
