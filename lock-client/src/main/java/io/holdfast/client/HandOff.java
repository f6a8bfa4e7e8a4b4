package io.holdfast.client;

import java.util.Optional;

/** The result of handing a lock over to another owner. */
public sealed interface HandOff {
    /**
     * The other owner holds the lock. No other client had it in between.
     *
     * @param token the token of the new holder
     */
    record Done(long token) implements HandOff {}

    /**
     * The owner does not hold the lock with that token. Nothing has changed.
     *
     * @param holder the present holder, if there is one
     */
    record NotHeld(Optional<Holder> holder) implements HandOff {}

    /** The next holder is a session that does not exist. Nothing has changed. */
    record NoSuchTarget() implements HandOff {}

    /**
     * The next holder already holds the lock, or waits for it in another mode, as part of a set, or through another
     * protocol. Nothing has changed.
     */
    record TargetBusy() implements HandOff {}
}
