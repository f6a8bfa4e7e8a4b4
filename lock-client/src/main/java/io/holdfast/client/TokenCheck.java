package io.holdfast.client;

/** Whether a fencing token was valid at the time of the response. It can be stale when the response arrives. */
public sealed interface TokenCheck {
    /**
     * The token belongs to a present hold.
     *
     * @param holder the holder
     */
    record Current(Holder holder) implements TokenCheck {}

    /**
     * Other clients hold the lock, or the hold with this token is {@linkplain Holder#isFromBackup from a backup}.
     *
     * @param newestToken the greatest token of the present holders
     */
    record Stale(long newestToken) implements TokenCheck {}

    /** The lock is free. */
    record Free() implements TokenCheck {}
}
