package io.holdfast.core.view;

import io.holdfast.core.model.LockName;
import java.util.List;

/**
 * A lock at the applied index of the query. It exists only while it has a holder, a waiter or a lock-delay.
 *
 * @param name the lock
 * @param holders the holders in the order of their tokens
 * @param waiters the first waiters in queue order
 * @param waiterCount the number of all waiters
 * @param delayRemainingNanos the remaining time of the lock-delay, during which nobody is granted the lock, in ns of
 *     lease time; 0 if there is none
 */
public record LockView(
        LockName name, List<HoldView> holders, List<WaiterView> waiters, int waiterCount, long delayRemainingNanos) {
    public LockView {
        holders = List.copyOf(holders);
        waiters = List.copyOf(waiters);
    }
}
