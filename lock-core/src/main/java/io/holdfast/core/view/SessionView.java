package io.holdfast.core.view;

import io.holdfast.core.model.SessionId;

/**
 * A session at the applied index of the query.
 *
 * @param session the session id
 * @param label a description of the owner for people; may be empty
 * @param ttlNanos the TTL of the lease, in ns
 * @param remainingNanos the remaining time of the lease, in ns of lease time, ≥ 0
 * @param holds the number of locks that it holds
 * @param waits the number of locks that it waits for
 * @param metadata further information from the client; may be empty
 * @param namespace the namespace in whose limit the session counts; may be empty
 */
public record SessionView(
        SessionId session,
        String label,
        long ttlNanos,
        long remainingNanos,
        int holds,
        int waits,
        String metadata,
        String namespace) {}
