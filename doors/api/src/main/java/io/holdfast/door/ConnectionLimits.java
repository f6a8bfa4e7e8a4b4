package io.holdfast.door;

/** Counts the memory of one connection, and how often its client reaches a limit (invariant I8). Thread safe. */
@FunctionalInterface
public interface ConnectionLimits {
    /** {@return the memory of the connection} */
    NodeMemory.Account buffers();

    /**
     * Changes the count of memory. If all connections together hold too much, the one that holds most is closed.
     *
     * @param bytes the bytes that were added; negative if they were freed
     */
    default void add(long bytes) {
        buffers().add(bytes);
    }

    /** {@return whether this connection should stop reading until its commands are answered} */
    default boolean exceedsFairShare() {
        return buffers().exceedsFairShare();
    }

    /** {@return what counts the requests of the connection} */
    default ClientActivity activity() {
        return ClientActivity.NONE;
    }

    /** Reports that a request was refused because of its size. */
    default void tooLarge() {}

    /** Reports that the client did not complete a request, or did not authenticate, in time. */
    default void tooSlow() {}
}
