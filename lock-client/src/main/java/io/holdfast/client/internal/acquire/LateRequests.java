package io.holdfast.client.internal.acquire;

import io.holdfast.client.spi.ClientClock;
import java.time.Duration;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Repeats the releases and give-ups that no node has answered in time. Otherwise the next leader would keep the lock,
 * or grant it to a caller that has left, and it would stay unused for a TTL. Thread safe.
 */
final class LateRequests {
    private static final int THREADS = 8;

    /** Outlasts an election, however short the timeout of the client is. */
    private static final Duration MIN_TIMEOUT = Duration.ofSeconds(30);

    private final ClientClock clock;
    private final Duration timeout;
    private final ThreadPoolExecutor threads =
            new ThreadPoolExecutor(THREADS, THREADS, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
                Thread thread = new Thread(task, "holdfast-late-requests");
                thread.setDaemon(true);
                return thread;
            });

    LateRequests(ClientClock clock, Duration timeout) {
        this.clock = clock;
        this.timeout = timeout.compareTo(MIN_TIMEOUT) > 0 ? timeout : MIN_TIMEOUT;
        threads.allowCoreThreadTimeOut(true);
    }

    /** Runs a task in the background, and passes it what is left of the timeout. */
    @SuppressWarnings("ReferenceEquality")
    void add(Consumer<Duration> request) {
        if (clock != ClientClock.SYSTEM) {
            return; // the pauses of a hidden thread would move the clock of a test
        }
        long start = clock.nanoTime();
        threads.execute(() -> {
            Duration left = timeout.minusNanos(clock.nanoTime() - start);
            if (!left.isNegative()) {
                request.accept(left);
            }
        });
    }
}
