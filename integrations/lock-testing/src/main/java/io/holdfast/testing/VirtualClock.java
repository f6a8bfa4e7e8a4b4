package io.holdfast.testing;

import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The virtual time of an {@link InMemoryHoldfast}. It passes only when the test moves it. Events that are due run in
 * their order, on the thread that moves the clock. Thread safe.
 */
public final class VirtualClock {
    static final long START_NANOS = 1_000_000_000_000L;

    /** A planned event. */
    private static final class Event {
        final long atNanos;
        final long number;
        final Runnable action;
        boolean isCancelled;

        Event(long atNanos, long number, Runnable action) {
            this.atNanos = atNanos;
            this.number = number;
            this.action = action;
        }
    }

    private final PendingRequests pendingRequests;

    // Only one thread at a time can move the clock.
    private final ReentrantLock moving = new ReentrantLock();

    // Guards the events, the time and the number.
    private final ReentrantLock lock = new ReentrantLock();
    private final PriorityQueue<Event> events = new PriorityQueue<>(
            Comparator.<Event>comparingLong(event -> event.atNanos).thenComparingLong(event -> event.number));
    private long nanos = START_NANOS;
    private long number;

    // Set before time passes.
    private Runnable afterEach = () -> {};

    VirtualClock(PendingRequests pendingRequests) {
        this.pendingRequests = pendingRequests;
    }

    /**
     * Returns the time of the monotonic clock, which the deadlines of grants use.
     *
     * @return the time in ns since a fixed moment in the past
     */
    public long nanoTime() {
        lock.lock();
        try {
            return nanos;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Lets time pass. When this returns, everything that was due has happened: leases were renewed or have expired,
     * waiting clients got their locks, and listeners were called. This takes almost no real time.
     *
     * @param duration the time that passes
     * @throws IllegalStateException if another thread of the application does not finish a request
     */
    public void advance(Duration duration) {
        moving.lock();
        try {
            long end = nanoTime() + duration.toNanos();
            while (next(end)) {
                // Until no more events are due.
            }
            pendingRequests.await();
            moveTo(end);
        } finally {
            moving.unlock();
        }
    }

    /** Moves the clock to the next event and runs it. Returns false if there is no event until the given time. */
    boolean next(long endNanos) {
        moving.lock();
        try {
            pendingRequests.await();
            Event next;
            lock.lock();
            try {
                next = events.peek();
                while (next != null && next.isCancelled) {
                    events.remove(); // cheaper than to remove it from the queue when it is cancelled
                    next = events.peek();
                }
                if (next == null || next.atNanos - endNanos > 0) {
                    return false;
                }
                events.remove();
                nanos = Math.max(nanos, next.atNanos);
            } finally {
                lock.unlock();
            }
            next.action.run();
            afterEach.run();
            return true;
        } finally {
            moving.unlock();
        }
    }

    private void moveTo(long atNanos) {
        lock.lock();
        try {
            nanos = Math.max(nanos, atNanos);
        } finally {
            lock.unlock();
        }
    }

    /** Calls an observer after each event. */
    void watch(Runnable observer) {
        afterEach = observer;
    }

    /** Plans an event. Returns an action that cancels it. */
    Runnable after(long delayNanos, Runnable action) {
        lock.lock();
        try {
            Event event = new Event(nanos + Math.max(0, delayNanos), ++number, action);
            events.add(event);
            return () -> cancel(event);
        } finally {
            lock.unlock();
        }
    }

    private void cancel(Event event) {
        lock.lock();
        try {
            event.isCancelled = true;
        } finally {
            lock.unlock();
        }
    }
}
