package io.holdfast.client.internal.lease;

import io.holdfast.client.Loss;

/**
 * Why a hold has ended for this client.
 *
 * @param hold the hold that ended first. The other locks of its set or session get the same end
 * @param why the reason in words
 */
public record HoldEnd(LocalHold hold, Kind kind, Loss reason, String why) {
    /** Who has ended the hold. */
    public enum Kind {
        /** The holder released it through its grant. That is not a loss. */
        RELEASED,

        /**
         * Another call of this client ended it: a hand-off, a conversion, a release by name, or closing its session.
         */
        GIVEN_UP,

        /** The client was closed. The cluster keeps the hold until its lease expires. */
        CLIENT_CLOSED,

        /** Everything else: an expiry, a revocation, a restore, or the terms of the renewal. */
        LOST
    }
}
