package io.holdfast.bench.system;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Threads for callers that block. They are virtual, so that a thousand callers cost little. */
public final class CallerThreads {
    private static final int AT_ONCE = 256;

    private CallerThreads() {}

    /** {@return a factory for the threads} */
    public static ThreadFactory threads() {
        return Thread.ofVirtual().name("caller-", 0).factory();
    }

    /** A task with a number. */
    @FunctionalInterface
    interface Step {
        void run(int number) throws Exception;
    }

    /**
     * Runs a task for each number below a count, many at the same time. Returns when all have ended, or throws the
     * first failure.
     */
    static void each(int count, Step step) throws Exception {
        Semaphore places = new Semaphore(AT_ONCE);
        AtomicReference<@Nullable Exception> failure = new AtomicReference<>();
        try (ExecutorService callers = Executors.newThreadPerTaskExecutor(threads())) {
            for (int i = 0; i < count && failure.get() == null; i++) {
                int number = i;
                places.acquire();
                callers.execute(() -> {
                    try {
                        step.run(number);
                    } catch (Exception e) {
                        failure.compareAndSet(null, e);
                    } finally {
                        places.release();
                    }
                });
            }
        }
        Exception first = failure.get();
        if (first != null) {
            throw first;
        }
    }
}
