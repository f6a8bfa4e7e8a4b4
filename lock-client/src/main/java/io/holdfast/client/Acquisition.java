package io.holdfast.client;

import java.util.List;
import java.util.Optional;

/** The result of an acquire. */
public sealed interface Acquisition {
    /**
     * The lock was granted.
     *
     * @param grant its token and deadline
     */
    record Granted(Grant grant) implements Acquisition {}

    /**
     * The lock was not granted. The caller holds nothing, and does not wait in the queue.
     *
     * @param reason why
     * @param holder the present holder, if there is one
     * @param name with {@link Reason#OTHER_KIND} and {@link Reason#PART_OF_SET} the lock that is the reason, which can
     *     be any lock of a set; otherwise empty
     * @param capacity with {@link Reason#OTHER_KIND} the capacity of the semaphore, or 0 if it is a lock; otherwise 0
     * @param cycle with {@link Reason#DEADLOCK} who waits for whom, starting and ending with the session; empty in the
     *     response to a repeated request
     */
    record NotGranted(Reason reason, Optional<Holder> holder, String name, int capacity, List<WaitEdge> cycle)
            implements Acquisition {
        /** Copies the list. */
        public NotGranted {
            cycle = List.copyOf(cycle);
        }

        /**
         * Creates a result without details.
         *
         * @param reason why
         * @param holder the present holder, if there is one
         */
        public NotGranted(Reason reason, Optional<Holder> holder) {
            this(reason, holder, "", 0, List.of());
        }
    }

    /** Why a lock was not granted. */
    enum Reason {
        /**
         * Another client holds the lock, and the request does not wait. Also if the lock is reserved for a set that is
         * first in the queue, or a lock delay is not over.
         */
        HELD,
        /** The same one-shot owner already holds the lock, or waits for it, with another request. */
        OWNER_BUSY,
        /**
         * The same session already holds the lock, or waits for it, in another mode. Convert the hold, or give up the
         * wait first.
         */
        OTHER_MODE,
        /**
         * The name is in use as a lock and the request is for a semaphore, or the reverse, or the semaphore has another
         * capacity.
         */
        OTHER_KIND,
        /** The same session already holds a part of the requested locks in another combination. */
        PART_OF_SET,
        /** The session would wait for itself. It can release its locks and try again. */
        DEADLOCK,
        /** The lock was not available in time. */
        TIMED_OUT,
        /** The lease of the place in the queue has expired, or the lease of the grant that this request got earlier. */
        EXPIRED,
        /** This request was granted earlier, and the lock was released since. */
        RELEASED,
        /** This request was granted earlier, and the hold was converted since. It has another token now. */
        CONVERTED,
        /** This request was granted earlier, and the lock was handed over to another owner since. */
        HANDED_OFF,
        /** This request was granted earlier, and the lock was revoked since. */
        REVOKED,
        /** The request was given up. */
        GAVE_UP
    }
}
