package io.holdfast.client;

/** Why a lock was lost. */
public enum Loss {
    /** The lock could not be renewed before its deadline, because no node answered in time or the client was closed. */
    NOT_RENEWED,
    /**
     * The hold has ended in the cluster: it expired, was revoked, handed over, converted or released, or the cluster
     * was restored.
     */
    NOT_HELD,
    /** The cluster refuses to renew the lock. */
    REFUSED,
    /**
     * {@link KeepAlive#progress} was not called in time. The client has stopped the renewal, and the lock becomes free
     * when its lease expires.
     */
    NO_PROGRESS,
    /** The lock was held for longer than {@link RenewalTerms#maxHold}. The client has stopped the renewal. */
    MAX_HOLD,
    /** The thread that held the lock has ended without releasing it. The client has stopped the renewal. */
    HOLDER_DIED
}
