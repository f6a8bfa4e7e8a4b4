package io.holdfast.client;

import java.time.Instant;
import java.util.Optional;

/**
 * An event of a lock or session. Values that do not belong to the kind of event are 0 or empty.
 *
 * @param logIndex the log index of the entry that caused it
 * @param number its position among the events of that entry, from 0
 * @param leaseTimeNanos the lease time of the entry, in ns
 * @param kind what happened
 * @param name the lock; empty for an event of a session
 * @param owner the holder, the waiting client, or the session
 * @param isSession whether the owner is a session; then {@code owner} is its id, 32 hexadecimal digits
 * @param ownerLabel the label that its client has set; can be empty
 * @param token the token of the hold
 * @param tokenBefore with CONVERTED and HANDED_OFF: the previous token, which is no longer valid
 * @param mode with ACQUIRED, CONVERTED, HANDED_OFF and QUEUED: {@code EXCLUSIVE}, {@code SHARED} or {@code SEMAPHORE}
 * @param value with ACQUIRED, HANDED_OFF and VALUE_CHANGED: what the holder publishes
 * @param permits of a semaphore: the number of permits that were acquired, requested or released
 * @param permitsLeft with PERMITS_RELEASED: how many the holder still has
 * @param left with LEFT_QUEUE: {@code TIMED_OUT}, {@code GAVE_UP}, {@code EXPIRED} or {@code RELEASED}
 * @param ownerBefore with HANDED_OFF: the previous holder
 * @param reason with REVOKING: why, in words
 * @param by with REVOKING: who revokes the lock
 * @param time when it happened, by the leader's wall clock; empty if it was not recorded. Use it only for display,
 *     because that clock can be wrong or set back. The order of events is that of {@code logIndex}
 * @param ownerDescription describes the owner for people: the label; or, if a Java program has set none, its user,
 *     host, process id and name
 * @param origin the connection that requested the lock; only in a {@link History}
 */
public record LockEvent(
        long logIndex,
        int number,
        long leaseTimeNanos,
        Kind kind,
        String name,
        String owner,
        boolean isSession,
        String ownerLabel,
        long token,
        long tokenBefore,
        String mode,
        String value,
        int permits,
        int permitsLeft,
        String left,
        String ownerBefore,
        String reason,
        String by,
        Optional<Instant> time,
        String ownerDescription,
        Optional<Origin> origin) {
    /** Kinds of events. */
    public enum Kind {
        /** The lock was granted. */
        ACQUIRED,
        /** The holder released the lock, or closed its session. */
        RELEASED,
        /** The lease of the holder expired. */
        EXPIRED,
        /** The lock was taken away from the holder. */
        REVOKED,
        /** The lock will be taken away from the holder after a grace period. */
        REVOKING,
        /** The holder handed the lock over to another owner. */
        HANDED_OFF,
        /** The hold changed between exclusive and shared. */
        CONVERTED,
        /** The holder released some of its permits. */
        PERMITS_RELEASED,
        /** The holder publishes another value. */
        VALUE_CHANGED,
        /** A client started to wait for the lock. */
        QUEUED,
        /** A client stopped waiting without getting the lock. */
        LEFT_QUEUE,
        /** A session was opened. */
        SESSION_OPENED,
        /** A session was closed. */
        SESSION_CLOSED,
        /** The lease of a session expired. */
        SESSION_EXPIRED,
        /** A kind that this version of the client does not know. */
        OTHER
    }
}
