package io.holdfast.testing;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Counts requests of application threads that have not arrived at the cluster yet. Virtual time must not pass until
 * then; otherwise a waiting client could lose its place only because the test runs fast. Thread safe.
 */
final class PendingRequests {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    // Guards the number of pending requests of each thread.
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final Map<Thread, Integer> pending = new HashMap<>();

    /** Adds a request that a thread will send. */
    void expect(Thread thread) {
        lock.lock();
        try {
            pending.merge(thread, 1, Integer::sum);
        } finally {
            lock.unlock();
        }
    }

    /** Adds a request that a thread sends now, unless it was expected. */
    void begin(Thread thread) {
        lock.lock();
        try {
            pending.putIfAbsent(thread, 1);
        } finally {
            lock.unlock();
        }
    }

    /** Removes a request that has arrived, or that was given up. */
    void end(Thread thread) {
        lock.lock();
        try {
            pending.computeIfPresent(thread, (key, count) -> count == 1 ? null : count - 1);
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Waits until all requests have arrived. */
    void await() {
        lock.lock();
        try {
            long left = TIMEOUT_NANOS;
            while (pending.keySet().stream().anyMatch(Thread::isAlive)) {
                if (left <= 0) {
                    throw new IllegalStateException(
                            "time cannot pass, because these threads have not sent their requests: "
                                    + pending.keySet());
                }
                left = changed.awaitNanos(left);
            }
            pending.clear();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while time should pass", e);
        } finally {
            lock.unlock();
        }
    }
}
