package io.holdfast.client.internal.connect;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * Guards state that any number of callers share with renewals, so that the callers cannot delay them (invariant I11).
 * The code under the lock must not block. Reentrant.
 *
 * <p>A monitor does not suffice. Its next owner can be a virtual thread that waits for a carrier behind thousands of
 * others, and all threads in its queue then wait too.
 */
public final class AdmissionLock {
    private static final long POLL_NANOS = 20_000;

    private final ReentrantLock entrance = new ReentrantLock();
    private final ReentrantLock state = new ReentrantLock();
    private final AtomicInteger urgent = new AtomicInteger();

    /** Who asks for the lock, from the last to be served to the first. */
    public enum Turn {
        /** A call that begins. These wait at an entrance, and only one of them competes with the others. */
        NEW_CALL,
        /** A call that has its response. Its lease is running, and the limit of open calls bounds their number. */
        OPEN_CALL,
        /** A renewal, or the report of a loss. It joins no queue, and waits only for the present owner. */
        RENEWAL
    }

    /** Runs a step under the lock, and returns its result. */
    public <T> T get(Turn turn, Supplier<T> step) {
        if (state.isHeldByCurrentThread()) {
            return step.get();
        }
        switch (turn) {
            case NEW_CALL -> lockAfterEntrance();
            case OPEN_CALL -> lockAfterRenewals();
            case RENEWAL -> lockFirst();
        }
        try {
            return step.get();
        } finally {
            state.unlock();
        }
    }

    /** Runs a step under the lock. */
    public void run(Turn turn, Runnable step) {
        var unused = get(turn, () -> {
            step.run();
            return true;
        });
    }

    private void lockAfterEntrance() {
        entrance.lock();
        try {
            lockAfterRenewals();
        } finally {
            entrance.unlock();
        }
    }

    @SuppressWarnings("LockNotBeforeTry") // get unlocks it
    private void lockAfterRenewals() {
        state.lock();
        while (urgent.get() > 0) {
            state.unlock();
            LockSupport.parkNanos(POLL_NANOS);
            state.lock();
        }
    }

    private void lockFirst() {
        if (state.tryLock()) {
            return;
        }
        urgent.incrementAndGet();
        while (!state.tryLock()) {
            LockSupport.parkNanos(POLL_NANOS);
        }
        urgent.decrementAndGet();
    }
}
