package io.holdfast.server.overload;

import io.holdfast.core.keyspace.Budget;

/** Converts what a request costs into the one unit by which clients are compared, that of {@link Budget}. */
public final class RequestCost {
    /** The work that is assumed of a client or a kind of request before its first one has run. */
    public static final long UNKNOWN = 50_000;

    /** The work of the cheapest request. A log entry full of them has used its budget. */
    private static final long OF_REQUEST = 500;

    private static final long NANOS_PER_UNIT = 20;

    private RequestCost() {}

    /** {@return the work of passing on a request of this size} */
    public static long ofRequest(long bytes) {
        return OF_REQUEST + bytes;
    }

    /** {@return the work of a step that has taken this long} */
    public static long ofNanos(long nanos) {
        return nanos / NANOS_PER_UNIT;
    }

    /** {@return the next estimate after a measurement} It rises at once, and falls by steps. */
    public static long nextEstimate(long estimate, long measured) {
        return Math.max(measured, estimate / 4);
    }

    /** {@return whether a request with this measured work has taken about a millisecond or more} */
    public static boolean isExpensive(long measured) {
        return measured > UNKNOWN;
    }
}
