package io.holdfast.jepsen.history;

/** The kind of an operation. */
public enum Action {
    /** Acquires a lock. */
    ACQUIRE,
    /** Renews a lease. */
    RENEW,
    /** Releases a lock. The client no longer relies on it when the call starts. */
    RELEASE,
    /**
     * The client no longer relies on a lock, because it stopped or was told that the lock is lost. This is not a call
     * and takes no time.
     */
    FORGET,
    /** Reads who holds a lock; not a stale read. */
    READ,
    /**
     * Asks the client library whether a lock is still held, as one lock, in a set or by a session. This is not a call.
     */
    RELY,

    /** Writes to what the lock protects, perhaps long after the hold has ended. */
    WRITE
}
