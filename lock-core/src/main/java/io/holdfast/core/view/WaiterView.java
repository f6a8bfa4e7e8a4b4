package io.holdfast.core.view;

import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;

/**
 * A waiter at the applied index of the query.
 *
 * @param owner the waiting owner
 * @param label who that is, for people; may be empty
 * @param logIndex the index of the entry that queued it
 * @param waitedNanos the time in the queue, in ns of lease time, ≥ 0
 * @param waitRemainingNanos the remaining time until it leaves the queue, in ns of lease time, ≥ 0;
 *     {@link Bounds#WAIT_FOREVER} for no limit
 * @param leaseRemainingNanos the remaining time of its lease, in ns of lease time, ≥ 0. Each retry renews the lease
 * @param terms the requested mode, value and lock-delay
 */
public record WaiterView(
        LeaseOwner owner,
        String label,
        long logIndex,
        long waitedNanos,
        long waitRemainingNanos,
        long leaseRemainingNanos,
        HoldTerms terms) {}
