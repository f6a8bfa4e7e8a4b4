package io.holdfast.core.model;

import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;

/**
 * The limits of a store. Outcomes depend on them, so they must be the same on every node.
 *
 * @param most the value of each limit that operators can change; a missing one has its usual value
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
    public static final Limits DEFAULT =
            new Limits(new EnumMap<>(Limit.class), 1_024, 262_144, 60_000_000_000L, 4_096, 65_536, 64L << 20);

    /** Copies the map. Refuses values out of range. */
    public Limits {
        Map<Limit, Integer> all = new EnumMap<>(Limit.class);
        for (Limit limit : Limit.values()) {
            int value = most.getOrDefault(limit, limit.usual());
            RecordChecks.limit(limit, value);
            all.put(limit, value);
        }
        most = Collections.unmodifiableMap(all);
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
}
