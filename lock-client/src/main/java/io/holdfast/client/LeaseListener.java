package io.holdfast.client;

import java.time.Duration;

/**
 * Is told about renewals and the loss of a lock. Called by the client's executor ({@link ClientBuilder#executor}), one
 * call after the other for each lock. Its exceptions are logged and have no other effect.
 */
public interface LeaseListener {
    /**
     * Called when the lock was renewed.
     *
     * @param grant the grant, with its new deadline
     */
    default void renewed(Grant grant) {}

    /**
     * Called when a renewal has failed at all addresses, or has had no success for a quarter of the TTL. The client
     * tries again.
     *
     * @param grant the grant
     * @param remaining the time until the deadline
     */
    default void atRisk(Grant grant, Duration remaining) {}

    /**
     * Called once when the lock is being revoked, usually by an administrator. Stop the work and release the lock:
     * renewals do not prevent its end, and the deadline is the end of the grace period at the latest.
     *
     * @param grant the grant
     * @param notice why, and how much time is left
     */
    default void revoking(Grant grant, Notice notice) {}

    /**
     * Called once when the lock is lost, at its deadline at the latest.
     *
     * @param grant the grant
     * @param reason why, in words
     */
    void lost(Grant grant, String reason);
}
