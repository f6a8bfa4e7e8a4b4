package io.holdfast.etcd.server;

import io.holdfast.etcd.v1.Turn;
import java.util.concurrent.TimeUnit;

/**
 * Limits how far the state of this node is behind the leader, without a message. Lease time never runs faster than real
 * time (invariant I3), so one answered log entry gives an upper limit for all later lease times. Clients compute the
 * deadlines of their leases in the same way.
 *
 * @param sentNanos the monotonic clock of this node before it sent a command
 * @param answeredNanos the same clock when it had the answer
 * @param leaseTimeNanos the lease time of the log entry of that command
 */
record StateAge(long sentNanos, long answeredNanos, long leaseTimeNanos) {
    /** A revocation can be this old and still unknown here. It could also overtake an answer of the leader. */
    private static final long MAX_AGE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /**
     * The state can be older by the time of the command, up to this much. Over a distance, no answer of the leader
     * would be more recent.
     */
    private static final long MAX_TRAVEL_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

    /** The clocks of two nodes can differ by one part in this many. */
    private static final int DRIFT = 100;

    /**
     * {@return whether a turn is at most 50 ms older than an answer of the leader, and its lease cannot have expired}
     *
     * @param turn from a state that contains the entry of the command
     * @param nowNanos the monotonic clock of this node
     */
    boolean isRecent(Turn turn, long nowNanos) {
        long maxAgeNanos = MAX_AGE_NANOS + Math.min(answeredNanos - sentNanos, MAX_TRAVEL_NANOS);
        return latest(nowNanos) - turn.getLeaseTimeNanos() <= maxAgeNanos && !canHaveExpired(turn, nowNanos);
    }

    /** {@return whether the lease time can have reached the deadline that a turn shows} */
    boolean canHaveExpired(Turn turn, long nowNanos) {
        return latest(nowNanos) >= turn.getDeadlineNanos();
    }

    private long latest(long nowNanos) {
        long elapsed = nowNanos - sentNanos;
        return leaseTimeNanos + elapsed + elapsed / DRIFT;
    }
}
