package io.holdfast.core.model;

import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;

/**
 * The limits of a store. Outcomes depend on them, so they must be the same on every node.
 *
 * @param most the value of each limit that operators can change
 * @param openRequestsPerSession the maximum number of answers in one session that the client has not confirmed
 * @param finishedRequests the maximum number of finished requests that are remembered by id. When more finish, the
 *     oldest are removed, and requests sent before them are refused
 * @param dedupeWindowNanos how long a finished request is remembered by id, in ns of lease time
 * @param expiryBatch the maximum number of leases and waiters that one entry expires. The leader commits further
 *     entries for the rest
 * @param events the maximum number of stored events; the oldest are removed first
 * @param eventBytes the approximate maximum memory for stored events, in bytes. The latest event is always stored
 */
public record Limits(
        Map<Limit, Integer> most,
        int openRequestsPerSession,
        int finishedRequests,
        long dedupeWindowNanos,
        int expiryBatch,
        int events,
        long eventBytes) {
    /** The limits of a new store. */
    public static final Limits DEFAULT = new Limits(usual(), 1_024, 262_144, 60_000_000_000L, 4_096, 65_536, 64L << 20);

    /** Copies the map. Refuses missing values and values out of range. */
    public Limits {
        most = copyOf(most);
        for (Limit limit : Limit.values()) {
            RecordChecks.limit(limit, most.getOrDefault(limit, -1));
        }
    }

    /** Creates limits with default values for all that is not a parameter. */
    public Limits(
            int leases,
            int waitersPerLock,
            int locksPerSession,
            int openRequestsPerSession,
            int finishedRequests,
            long dedupeWindowNanos,
            int expiryBatch,
            int events,
            long eventBytes) {
        this(
                usualBut(leases, waitersPerLock, locksPerSession),
                openRequestsPerSession,
                finishedRequests,
                dedupeWindowNanos,
                expiryBatch,
                events,
                eventBytes);
    }

    /**
     * Returns the value of a limit that operators can change.
     *
     * @param limit the limit
     * @return its value
     */
    public int most(Limit limit) {
        return most.getOrDefault(limit, limit.usual());
    }

    /**
     * Returns a copy with another value for one limit.
     *
     * @param limit the limit
     * @param value the new value, 0 to {@link Limit#highest}
     * @return the copy
     */
    public Limits with(Limit limit, int value) {
        Map<Limit, Integer> changed = new EnumMap<>(most);
        changed.put(limit, value);
        return new Limits(
                changed, openRequestsPerSession, finishedRequests, dedupeWindowNanos, expiryBatch, events, eventBytes);
    }

    private static Map<Limit, Integer> usual() {
        Map<Limit, Integer> all = new EnumMap<>(Limit.class);
        for (Limit limit : Limit.values()) {
            all.put(limit, limit.usual());
        }
        return all;
    }

    private static Map<Limit, Integer> usualBut(int leases, int waitersPerLock, int locksPerSession) {
        Map<Limit, Integer> all = usual();
        all.put(Limit.LEASES, leases);
        all.put(Limit.WAITERS_PER_LOCK, waitersPerLock);
        all.put(Limit.LOCKS_PER_SESSION, locksPerSession);
        return all;
    }

    private static Map<Limit, Integer> copyOf(Map<Limit, Integer> most) {
        Map<Limit, Integer> copy = new EnumMap<>(Limit.class);
        copy.putAll(most);
        return Collections.unmodifiableMap(copy);
    }
}
