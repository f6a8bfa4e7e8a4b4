package io.holdfast.client;

import java.time.Duration;

/**
 * Is told about the loss of a session. Called by the client's executor ({@link ClientBuilder#executor}), one call after
 * the other for each session. Its exceptions are logged and have no other effect.
 */
public interface SessionListener {
    /**
     * Called when a renewal has failed, and the client tries again.
     *
     * @param session the session, 32 hexadecimal digits
     * @param remaining the time until the deadline
     */
    default void atRisk(String session, Duration remaining) {}

    /**
     * Called once for each lock of the session that is being revoked. Stop its work and release it: if its grace period
     * ends first, the whole session is lost.
     *
     * @param session the session, 32 hexadecimal digits
     * @param name the lock
     * @param notice why, and how much time is left
     */
    default void revoking(String session, String name, Notice notice) {}

    /**
     * Called once when the session and its locks are lost, at the deadline at the latest.
     *
     * @param session the session, 32 hexadecimal digits
     * @param reason why, in words
     */
    void lost(String session, String reason);
}
