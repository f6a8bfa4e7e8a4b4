package io.holdfast.client;

import java.util.Optional;

/**
 * A client that waits for another one.
 *
 * @param waiter the waiting client: the owner of a one-shot lease, or the session's id in hexadecimal
 * @param waiterIsSession whether {@code waiter} is a session
 * @param waiterLabel the label that its client has set; can be empty
 * @param name the lock for which it waits
 * @param blocker the client for which it waits
 * @param blockerIsSession whether {@code blocker} is a session
 * @param blockerLabel the label that its client has set; can be empty
 * @param isHolder whether {@code blocker} holds the lock; otherwise it is ahead in the queue
 * @param waiterDescription describes the waiting client for people: the label; or, if a Java program has set none, its
 *     user, host, process id and name
 * @param blockerDescription describes the blocker for people: the label; or, if a Java program has set none, its user,
 *     host, process id and name
 * @param waiterOrigin the connection of the waiting client; only in a {@link WaitGraph}
 * @param blockerOrigin the connection of the blocker; only in a {@link WaitGraph}
 * @param blocking whether the blocker keeps a thread of the waiting client from continuing
 */
public record WaitEdge(
        String waiter,
        boolean waiterIsSession,
        String waiterLabel,
        String name,
        String blocker,
        boolean blockerIsSession,
        String blockerLabel,
        boolean isHolder,
        String waiterDescription,
        String blockerDescription,
        Optional<Origin> waiterOrigin,
        Optional<Origin> blockerOrigin,
        Blocking blocking) {
    /** What the cluster knows about the thread of a waiting client. */
    public enum Blocking {
        /** The client has asked for a lock, which it gets only after the blocker. */
        CERTAIN,
        /** The client can be a standby, or another holder of a semaphore can release a permit for it. */
        PROBABLE,
        /** The client is a standby in an election, or follows no known recipe for locks. */
        NONE
    }
}
