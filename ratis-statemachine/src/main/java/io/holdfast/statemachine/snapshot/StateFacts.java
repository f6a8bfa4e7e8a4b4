package io.holdfast.statemachine.snapshot;

import io.holdfast.core.LockTable;
import io.holdfast.core.image.StoreImage;

/**
 * Values that identify the state in a checkpoint.
 *
 * @param clockNanos lease time, in ns since the cluster started
 * @param lastToken the greatest fencing token that was granted; 0 if there is none
 * @param digest checksum of the state, as {@link io.holdfast.core.LockTable#digest} returns it; empty if it was not
 *     computed
 */
public record StateFacts(long clockNanos, long lastToken, String digest) {
    /** Reads the whole table, which takes about a second for the largest store of default size. */
    public static StateFacts of(LockTable table, StoreImage store) {
        return new StateFacts(store.clockNanos(), store.lastToken(), table.digest());
    }

    /** {@return the facts that need no reading of the table} */
    public static StateFacts withoutDigest(StoreImage store) {
        return new StateFacts(store.clockNanos(), store.lastToken(), "");
    }
}
