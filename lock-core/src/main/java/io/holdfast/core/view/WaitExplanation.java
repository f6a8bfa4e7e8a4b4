package io.holdfast.core.view;

import io.holdfast.core.model.LockName;
import java.util.List;

/**
 * The reason why an owner waits for a lock.
 *
 * @param lock the lock with its holders, without its waiters
 * @param waiter the waiting owner
 * @param place its position in the queue; 1 for the first
 * @param ahead the first waiters ahead of it, in queue order
 * @param others the other locks that it waits for at the same time as part of a set. It may have to wait for one of
 *     them
 */
public record WaitExplanation(
        LockView lock, WaiterView waiter, int place, List<WaiterView> ahead, List<LockName> others) {
    public WaitExplanation {
        ahead = List.copyOf(ahead);
        others = List.copyOf(others);
    }
}
