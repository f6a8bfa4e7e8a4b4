package io.holdfast.client;

import java.util.Optional;

/** The result of converting a hold from exclusive to shared or back. */
public sealed interface Conversion {
    /**
     * The hold has the new mode. No other client had the lock in between. The old token and the old {@link Grant} are
     * no longer valid.
     *
     * @param grant the hold, with a new token and a renewed lease
     */
    record Converted(Grant grant) implements Conversion {}

    /**
     * The owner does not hold the lock with that token. Nothing has changed.
     *
     * @param holder the present holder, if there is one
     */
    record NotHeld(Optional<Holder> holder) implements Conversion {}

    /**
     * Others share the lock, so it cannot become exclusive. Nothing has changed. The cluster does not wait for the
     * others, because two holders could then wait for each other.
     *
     * @param holders the number of present holders
     */
    record NotAlone(int holders) implements Conversion {}

    /** The lock is held as part of a set, and cannot be converted. Nothing has changed. */
    record PartOfSet() implements Conversion {}

    /**
     * The name is a semaphore, which has no such modes. Nothing has changed.
     *
     * @param capacity its capacity
     */
    record IsSemaphore(int capacity) implements Conversion {}
}
