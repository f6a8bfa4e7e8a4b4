package io.holdfast.etcd.server;

import io.holdfast.core.model.Bytes;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the replies that wait for the threads of a port (invariant I8). The store can produce large replies faster
 * than these threads encode them, and closing a connection does not remove its replies from their queues. Thread safe.
 */
final class WaitingReplies {
    private static final long MAX_BYTES = 16L << 20;

    /** A reply of this size is never dropped. The number of calls limits these. */
    private static final int SMALL_BYTES = 2 << 10;

    private final AtomicLong bytes = new AtomicLong();

    /** {@return the reply, for which {@link #remove} must follow; empty if it is dropped} */
    Optional<Bytes> add(Bytes reply) {
        if (bytes.getAndAdd(reply.length()) < MAX_BYTES || reply.length() <= SMALL_BYTES) {
            return Optional.of(reply);
        }
        remove(reply);
        return Optional.empty();
    }

    void remove(Bytes reply) {
        bytes.addAndGet(-reply.length());
    }
}
