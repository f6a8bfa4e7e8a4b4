package io.holdfast.statemachine.ratis.flow;

import java.time.Duration;

/**
 * Decides how many bytes of log entries, or of a snapshot, one request to a follower carries. Thread safe.
 *
 * <p>Heartbeats and renewals wait behind a request on the same link, so a request should pass in a tenth of a second.
 * But each one costs the follower a disk sync, so it should be as large as that allows. Only the follower can tell a
 * narrow link from a slow disk: it reports requests whose bytes arrive slowly.
 */
public final class RequestSize {
    /** A follower reports a request that has been arriving for this time. */
    public static final Duration SLOW_ARRIVAL = Duration.ofMillis(100);

    /** A link of 1 Mbit/s carries this in about {@link #SLOW_ARRIVAL}. */
    public static final int MIN_BYTES = 16 << 10;

    static final int FIRST_BYTES = 32 << 10;
    static final int MAX_BYTES = 4 << 20;

    /** The limit does not grow after a request that took this long, so that requests stay far below the timeout. */
    private static final long LONG_REQUEST_NANOS = Duration.ofSeconds(1).toNanos();

    private int bytes = FIRST_BYTES;

    /** {@return the limit for the next request} A single log entry can be larger. */
    public synchronized int bytes() {
        return bytes;
    }

    /**
     * Learns from a request that the follower has answered.
     *
     * @param roundTripNanos 0 if it is not known
     */
    public synchronized void answered(Transfer request, long roundTripNanos) {
        // While TCP raises its window, or repeats a packet, a request needs a second round trip on any link.
        long tookNanos = request.tookNanos() - 2 * roundTripNanos;
        if (request.arrivedSlowly() && tookNanos > SLOW_ARRIVAL.toNanos()) {
            bytes = Math.clamp(request.bytes() / 2, MIN_BYTES, bytes);
        } else if (tookNanos < LONG_REQUEST_NANOS) {
            bytes = Math.clamp(2L * request.reachedLimit(), bytes, MAX_BYTES);
        }
    }

    /** Starts again with small requests after a lost connection, because the next one can have another link. */
    public synchronized void reset() {
        bytes = Math.min(bytes, FIRST_BYTES);
    }
}
