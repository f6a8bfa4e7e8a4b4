package io.holdfast.core.view;

import io.holdfast.core.model.FencingToken;

/** Whether a fencing token is valid, for resources that cannot compare tokens themselves. */
public sealed interface TokenStatus {
    /**
     * A current hold has the token.
     *
     * @param hold the hold
     */
    record Current(HoldView hold) implements TokenStatus {}

    /**
     * The lock has other holders, or the hold with this token is from a backup.
     *
     * @param newest their greatest token
     */
    record Stale(FencingToken newest) implements TokenStatus {}

    /** Nobody holds the lock. */
    record Free() implements TokenStatus {}
}
