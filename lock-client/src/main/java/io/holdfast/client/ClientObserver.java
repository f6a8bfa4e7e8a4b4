package io.holdfast.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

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
     * Called together with {@link #held}, for an observer that follows each hold to its end.
     *
     * @param names the locks
     * @param token the fencing token
     * @return receives the end, once, in any thread
     */
    default Holding holding(List<String> names, long token) {
        return Holding.UNSEEN;
    }

    /**
     * Called when a storage guard refuses a stale token. A guard does not belong to a client, so the observers of all
     * open clients receive each refusal in this process, once per observer.
     *
     * @param resource the name of the resource, as the guard uses it
     * @param token the token that was refused
     * @param newest the newest token that the resource has seen
     */
    default void writeRefused(String resource, long token, long newest) {}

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

    /** Receives the end of a hold. */
    interface Holding {
        /** Ignores the end of the hold. */
        Holding UNSEEN = loss -> {};

        /**
         * Called when the client stops renewing the lock.
         *
         * @param loss the reason if the lock was lost
         */
        void ended(Optional<Loss> loss);
    }

    /** Receives the result of a request for a lock. */
    interface Asked {
        /** Ignores everything. */
        Asked UNSEEN = new Asked() {};

        /** {@return the span of this request as a W3C {@code traceparent}, for later waiters; empty if it has none} */
        default String traceparent() {
            return "";
        }

        /**
         * Called when this request finds the lock held, if both the request and the holder have a span. Can be called
         * several times for one request.
         *
         * @param traceparent the span with which that holder has asked for the lock
         */
        default void metHolder(String traceparent) {}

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
