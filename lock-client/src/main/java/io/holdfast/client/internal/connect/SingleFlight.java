package io.holdfast.client.internal.connect;

import io.holdfast.client.HoldfastException;
import io.holdfast.client.spi.ClientClock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs a task once for all threads that need it at the same time. The first thread runs it, and the others wait for its
 * result. If that thread is interrupted or its timeout ends, a waiting thread takes over. Thread safe.
 */
final class SingleFlight {
    private final ClientClock clock;
    private final Function<Duration, RuntimeException> timedOut;

    // The result of the running task: true if it has succeeded, false if its thread has given up. Null if none runs.
    private final AtomicReference<@Nullable CompletableFuture<Boolean>> running = new AtomicReference<>();

    // The thread that runs the task, or null.
    private volatile @Nullable Thread runner;

    /** A task that throws {@link HoldfastException.Unavailable} when its timeout ends. */
    interface Task {
        void run(Duration timeout) throws InterruptedException;
    }

    /**
     * Creates an object without a running task.
     *
     * @param timedOut creates the exception for a thread that has waited for its whole timeout
     */
    SingleFlight(ClientClock clock, Function<Duration, RuntimeException> timedOut) {
        this.clock = clock;
        this.timedOut = timedOut;
    }

    /** Runs the task, or waits for the thread that is running it. All waiting threads get its exception. */
    void run(Duration timeout, Task task) throws InterruptedException {
        if (runner == Thread.currentThread()) {
            // With a virtual clock, a waiting thread runs the steps that are due, and these can call the client again.
            task.run(timeout);
            return;
        }
        long start = clock.nanoTime();
        // However short the timeout is, the thread that runs the task would wait this long for a node.
        long minimum = NodeCalls.STATUS_NANOS;
        long left = timeout.toNanos();
        do {
            CompletableFuture<Boolean> own = new CompletableFuture<>();
            CompletableFuture<Boolean> other = running.compareAndExchange(null, own);
            if (other == null) {
                runForAll(task, Duration.ofNanos(left), own);
                return;
            }
            try {
                if (other.get(Math.max(left, minimum), TimeUnit.NANOSECONDS)) {
                    return;
                }
            } catch (ExecutionException e) {
                throw e.getCause() instanceof RuntimeException failure ? failure : new IllegalStateException(e);
            } catch (TimeoutException e) {
                break;
            }
            minimum = 0;
            left = timeout.toNanos() - (clock.nanoTime() - start);
        } while (left > 0);
        throw timedOut.apply(timeout);
    }

    private void runForAll(Task task, Duration timeout, CompletableFuture<Boolean> result) throws InterruptedException {
        boolean hasSucceeded = false;
        RuntimeException failure = null;
        runner = Thread.currentThread();
        try {
            task.run(timeout);
            hasSucceeded = true;
        } catch (RuntimeException e) {
            failure = e instanceof HoldfastException.Unavailable ? null : e;
            throw e;
        } finally {
            runner = null;
            running.set(null);
            if (failure == null) {
                result.complete(hasSucceeded);
            } else {
                result.completeExceptionally(failure);
            }
        }
    }
}
