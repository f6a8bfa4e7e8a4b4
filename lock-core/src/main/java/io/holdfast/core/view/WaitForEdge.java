package io.holdfast.core.view;

import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;

/**
 * An edge of the wait-for graph: one owner waits for another.
 *
 * @param waiter the waiting owner
 * @param waiterLabel a description of it for people; may be empty
 * @param name the lock; the first one if it waits for several
 * @param blocker the owner that it waits for
 * @param blockerLabel a description of it for people; may be empty
 * @param isHolder whether the blocker holds the lock; otherwise it is ahead in the queue
 * @param blocking what is known about the thread of the waiter
 */
public record WaitForEdge(
        LeaseOwner waiter,
        String waiterLabel,
        LockName name,
        LeaseOwner blocker,
        String blockerLabel,
        boolean isHolder,
        Blocking blocking) {
    /** Whether the blocker keeps a thread of the waiter from continuing. */
    public enum Blocking {
        /** The waiter has asked for a lock, which it gets only after the blocker. */
        CERTAIN,
        /** The waiter can be a standby, or another holder of a semaphore can release a permit for it. */
        PROBABLE,
        /** The waiter is a standby in an election, or follows no known recipe for locks. */
        NONE
    }

    /** Creates the edge of a waiter that is certainly blocked. */
    public WaitForEdge(
            LeaseOwner waiter,
            String waiterLabel,
            LockName name,
            LeaseOwner blocker,
            String blockerLabel,
            boolean isHolder) {
        this(waiter, waiterLabel, name, blocker, blockerLabel, isHolder, Blocking.CERTAIN);
    }

    public WaitForEdge with(Blocking known) {
        return new WaitForEdge(waiter, waiterLabel, name, blocker, blockerLabel, isHolder, known);
    }
}
