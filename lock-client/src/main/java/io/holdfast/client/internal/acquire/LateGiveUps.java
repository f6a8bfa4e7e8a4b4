package io.holdfast.client.internal.acquire;

import io.holdfast.client.spi.ClientClock;
import java.time.Duration;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Gives up the requests whose callers have left during an outage. Otherwise the next leader would grant the lock to one
 * of them, and it would stay unused for a TTL. Thread safe.
 */
final class LateGiveUps {
    private static final int THREADS = 8;

    private final ClientClock clock;
    private final Duration timeout;
    private final ThreadPoolExecutor threads =
            new ThreadPoolExecutor(THREADS, THREADS, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
                Thread thread = new Thread(task, "holdfast-give-ups");
                thread.setDaemon(true);
                return thread;
            });

    LateGiveUps(ClientClock clock, Duration timeout) {
        this.clock = clock;
        this.timeout = timeout;
        threads.allowCoreThreadTimeOut(true);
    }

    /** Runs a task in the background, and passes it what is left of the timeout. */
    @SuppressWarnings("ReferenceEquality")
    void add(Consumer<Duration> giveUp) {
        if (clock != ClientClock.SYSTEM) {
            return; // the pauses of a hidden thread would move the clock of a test
        }
        long start = clock.nanoTime();
        threads.execute(() -> {
            Duration left = timeout.minusNanos(clock.nanoTime() - start);
            if (!left.isNegative()) {
                giveUp.accept(left);
            }
        });
    }
}
