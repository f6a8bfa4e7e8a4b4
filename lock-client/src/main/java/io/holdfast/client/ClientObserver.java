package io.holdfast.client;

import java.time.Duration;
import java.util.List;

/**
 * Observes what a client does, to measure or trace it; see the package {@code io.holdfast.client.observe}. The threads
 * of the client call these methods, so they must not block. Their exceptions are logged and have no other effect.
 */
public interface ClientObserver {
    /** Ignores everything. */
    ClientObserver NONE = new ClientObserver() {};

    /**
     * Called before a request for a lock or several locks.
     *
     * @param names the locks
     * @return receives the result, once, in the same thread
     */
    default Asked asked(List<String> names) {
        return Asked.UNSEEN;
    }

    /**
     * Called when the client starts to renew a lock.
     *
     * @param name the lock, or the first of several
     */
    default void held(String name) {}

    /**
     * Called when the client stops to renew a lock, because it was closed or lost.
     *
     * @param name the lock, or the first of several
     * @param held how long it was renewed
     */
    default void heldNoMore(String name, Duration held) {}

    /**
     * Called when a lock was lost.
     *
     * @param name the lock, or the first of several
     * @param reason the reason
     */
    default void lost(String name, Loss reason) {}

    /**
     * Called when one message has renewed leases.
     *
     * @param leases how many
     * @param took the time until the response
     */
    default void renewed(int leases, Duration took) {}

    /**
     * Called when a message with renewals has failed at all addresses, or is late. The client repeats them.
     *
     * @param leases how many
     */
    default void notRenewed(int leases) {}

    /** Receives the result of a request for a lock. */
    interface Asked {
        /** Ignores everything. */
        Asked UNSEEN = new Asked() {};

        /**
         * Called if the lock was granted.
         *
         * @param token the fencing token
         */
        default void granted(long token) {}

        /**
         * Called if the lock was not granted.
         *
         * @param reason the reason
         */
        default void refused(Acquisition.Reason reason) {}

        /**
         * Called if there is no result, for example after an interrupt.
         *
         * @param why the exception that the caller gets
         */
        default void failed(Exception why) {}
    }
}
