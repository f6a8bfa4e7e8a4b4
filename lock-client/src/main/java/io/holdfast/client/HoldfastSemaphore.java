package io.holdfast.client;

import com.google.errorprone.annotations.CheckReturnValue;
import java.time.Duration;
import java.util.Optional;

/**
 * A semaphore: a limited number of permits, granted in the order of the requests. Thread safe.
 *
 * <p>Other than with {@link java.util.concurrent.Semaphore}, permits belong to the client that acquired them. They are
 * renewed until they are closed, and become free if the client dies.
 */
public final class HoldfastSemaphore {
    private final Locks locks;
    private final String name;
    private final int capacity;

    HoldfastSemaphore(Locks locks, String name, int capacity) {
        this.locks = locks;
        this.name = name;
        this.capacity = capacity;
    }

    /**
     * Waits for one permit.
     *
     * @return the permit, to be closed
     * @throws HoldfastException as {@link Locks#hold(LockRequest)}
     * @throws InterruptedException if the thread is interrupted; the place in the queue is given up
     */
    @CheckReturnValue
    public HeldLock acquire() throws InterruptedException {
        return acquire(1);
    }

    /**
     * Waits for several permits.
     *
     * @param permits how many, 1 to the capacity
     * @return the permits, to be closed together
     * @throws HoldfastException as {@link Locks#hold(LockRequest)}
     * @throws InterruptedException if the thread is interrupted; the place in the queue is given up
     */
    @CheckReturnValue
    public HeldLock acquire(int permits) throws InterruptedException {
        return locks.hold(request(permits, LockRequest.FOREVER));
    }

    /**
     * Waits for several permits for a limited time.
     *
     * @param permits how many, 1 to the capacity
     * @param maxWait how long to wait; zero does not wait
     * @return the permits, to be closed together; empty if they were not available in time
     * @throws HoldfastException as {@link Locks#hold(LockRequest)}
     * @throws InterruptedException if the thread is interrupted; the place in the queue is given up
     */
    @CheckReturnValue
    public Optional<HeldLock> tryAcquire(int permits, Duration maxWait) throws InterruptedException {
        return Optional.ofNullable(locks.tryHold(request(permits, maxWait), RenewalTerms.PLAIN, KeepAlive.NO_LISTENER));
    }

    private LockRequest request(int permits, Duration maxWait) {
        return LockRequest.of(name).withPermits(permits, capacity).withMaxWait(maxWait);
    }
}
