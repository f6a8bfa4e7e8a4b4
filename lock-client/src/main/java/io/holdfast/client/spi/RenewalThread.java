package io.holdfast.client.spi;

import java.util.NavigableSet;
import java.util.Queue;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * A scheduler whose thread shares no lock with other threads. Each acquire and release plans or cancels a step, so a
 * crowd of callers would block the one lock of a {@code ScheduledThreadPoolExecutor}, and with it all renewals.
 */
final class RenewalThread implements RenewalScheduler {
    /** The thread ends after this time without a step. It also removes cancelled steps at least this often. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Keeps the difference of two times from overflowing. */
    private static final long MAX_DELAY_NANOS = Long.MAX_VALUE / 4;

    // New and cancelled steps, from any thread.
    private final Queue<Step> changes = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean hasThread = new AtomicBoolean();
    private volatile @Nullable Thread sleeper;
    private volatile boolean isClosed;
    // Only for the thread of the scheduler.
    private final NavigableSet<Step> planned = new TreeSet<>((one, two) -> one.dueNanos == two.dueNanos
            ? Long.compare(one.number, two.number)
            : Long.signum(one.dueNanos - two.dueNanos));
    private long lastNumber;

    private static final class Step {
        final long dueNanos;
        // Null after the step has run or was cancelled.
        volatile @Nullable Runnable action;
        long number;

        Step(long dueNanos, Runnable action) {
            this.dueNanos = dueNanos;
            this.action = action;
        }
    }

    @Override
    public Runnable after(long nanos, Runnable action) {
        if (isClosed) {
            return () -> {};
        }
        Step step = new Step(System.nanoTime() + Math.max(0, Math.min(nanos, MAX_DELAY_NANOS)), action);
        changes.add(step);
        if (!hasThread.get() && hasThread.compareAndSet(false, true)) {
            start();
        }
        LockSupport.unpark(sleeper);
        return () -> {
            if (step.action != null) {
                step.action = null;
                changes.add(step);
            }
        };
    }

    private void start() {
        Thread thread = new Thread(this::serve, "holdfast-watchdog");
        thread.setDaemon(true);
        try {
            thread.start();
        } catch (OutOfMemoryError e) {
            hasThread.set(false); // the next step tries again
            throw e;
        }
    }

    private void serve() {
        do {
            runUntilIdle();
            hasThread.set(false);
        } while (!isClosed && !changes.isEmpty() && hasThread.compareAndSet(false, true));
    }

    private void runUntilIdle() {
        long activeNanos = System.nanoTime();
        while (!isClosed) {
            applyChanges();
            long now = System.nanoTime();
            activeNanos = planned.isEmpty() ? activeNanos : now;
            long pause = (planned.isEmpty() ? activeNanos + IDLE_NANOS : planned.first().dueNanos) - now;
            if (pause > 0) {
                sleep(Math.min(pause, IDLE_NANOS));
            } else if (planned.isEmpty()) {
                return;
            } else {
                runFirst();
            }
        }
    }

    private void applyChanges() {
        for (Step step = changes.poll(); step != null; step = changes.poll()) {
            if (step.action == null) {
                planned.remove(step);
            } else {
                step.number = ++lastNumber;
                planned.add(step);
            }
        }
    }

    private void sleep(long nanos) {
        sleeper = Thread.currentThread();
        if (changes.isEmpty() && !isClosed) {
            boolean unused = Thread.interrupted(); // otherwise the thread would not sleep
            LockSupport.parkNanos(nanos);
        }
        sleeper = null;
    }

    private void runFirst() {
        Step step = planned.first();
        planned.remove(step);
        Runnable action = step.action;
        step.action = null;
        try {
            if (action != null) {
                action.run();
            }
        } catch (RuntimeException | Error e) {
            LoggerFactory.getLogger(RenewalScheduler.class)
                    .error("A step of the renewal failed; other leases continue", e);
        }
    }

    @Override
    public void close() {
        isClosed = true;
        LockSupport.unpark(sleeper);
    }
}
