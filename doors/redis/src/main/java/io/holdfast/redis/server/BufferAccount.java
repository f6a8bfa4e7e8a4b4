package io.holdfast.redis.server;

/** Counts the memory that the server holds for one connection. Thread safe. */
@FunctionalInterface
public interface BufferAccount {
    /**
     * Changes the count. If all connections together hold too much, the one that holds most is closed.
     *
     * @param bytes the bytes that were added; negative if they were freed
     */
    void add(long bytes);

    /** {@return whether connections that have work should stop reading, because all together hold much memory} */
    default boolean isScarce() {
        return false;
    }
}
