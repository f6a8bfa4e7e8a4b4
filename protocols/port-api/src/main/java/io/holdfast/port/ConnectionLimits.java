package io.holdfast.port;

import java.util.concurrent.Executor;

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

    /**
     * Runs a task later on the thread of the connection, in a fair queue with those of other connections. Events and
     * large answers must be sent in this way, so that they delay no renewal (invariant I11). Tasks keep their order.
     *
     * @param thread the thread of the connection. A connection outside a node has no queue, and uses it directly
     * @param task works for a few milliseconds at most
     */
    default void inTimeSlice(Executor thread, Runnable task) {
        thread.execute(task);
    }

    /**
     * Runs a task that sends answers: {@linkplain #inTimeSlice in a time slice} if they are large, and otherwise as the
     * next task of the thread. So a task can pass earlier ones. Small answers do not wait, because their tasks would
     * need more memory than they count for.
     */
    default void send(Executor thread, long bytes, Runnable task) {
        if (bytes > NodeMemory.LARGE_BYTES) {
            inTimeSlice(thread, task);
        } else {
            thread.execute(task);
        }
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
