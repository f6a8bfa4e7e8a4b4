package io.holdfast.port;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Passes tasks to the threads of a node, and drops them once these have stopped. The node has closed its connections by
 * then, so nobody waits for the result. Not for executors with a bounded queue, which also refuse tasks when it is
 * full.
 */
public final class UnlessStopped {
    private UnlessStopped() {}

    /** Runs a task soon. */
    public static void execute(Executor threads, Runnable task) {
        try {
            threads.execute(task);
        } catch (RejectedExecutionException e) {
            // The node stops.
        }
    }

    /**
     * Runs a task after a delay.
     *
     * @return cancels the task
     */
    public static Runnable schedule(ScheduledExecutorService timer, Duration delay, Runnable task) {
        try {
            Future<?> scheduled = timer.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
            return () -> scheduled.cancel(false);
        } catch (RejectedExecutionException e) {
            return () -> {};
        }
    }
}
