package io.holdfast.server.overload;

import io.holdfast.port.NodeMemory.Ceiling;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The memory for one request and its answer. It counts until the port and each queue that holds the request have
 * released it, so also after the client has left. Thread safe.
 */
public final class Reservation {
    /** For a request that has no client. */
    public static final Reservation NONE = new Reservation(0, true, bytes -> {});

    private final long bytes;
    private final boolean isSparse;
    private final Counter account;
    private final AtomicInteger holders = new AtomicInteger(1);
    private volatile boolean isAbandoned;
    private volatile Runnable onAbandoned = () -> {};

    /** Counts the bytes of a reservation. */
    interface Counter {
        /** Counts all its bytes, or frees them if the number is negative. */
        void add(long bytes);

        /** See {@link Reservation#makeLasting}. */
        default Optional<Ceiling> makeLasting(long bytes) {
            return Optional.empty();
        }
    }

    Reservation(long bytes, boolean isSparse, Counter account) {
        this.bytes = bytes;
        this.isSparse = isSparse;
        this.account = account;
    }

    public long bytes() {
        return bytes;
    }

    /** {@return whether the request is small, and the only one of its method that its client has under way} */
    public boolean isSparse() {
        return isSparse;
    }

    /**
     * Counts the request as lasting memory from now on, because it can wait for a lock.
     *
     * @return the ceiling that prevents it, if any
     */
    public Optional<Ceiling> makeLasting() {
        return account.makeLasting(bytes);
    }

    /** Keeps the memory reserved until a further {@link #release}. */
    public void retain() {
        if (holders.getAndIncrement() == 0) {
            account.add(bytes);
        }
    }

    public void release() {
        if (holders.decrementAndGet() == 0) {
            account.add(-bytes);
        }
    }

    /** Reports that the client no longer waits for the answer. */
    public void abandon() {
        if (bytes > 0) {
            isAbandoned = true;
            onAbandoned.run();
        }
    }

    /** Sets what ends a long wait of the request after {@link #abandon}. The action can run twice. */
    public void whenAbandoned(Runnable action) {
        if (bytes > 0) {
            onAbandoned = action;
            if (isAbandoned) {
                action.run();
            }
        }
    }
}
