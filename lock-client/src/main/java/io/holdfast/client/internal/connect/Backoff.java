package io.holdfast.client.internal.connect;

import io.holdfast.client.spi.ClientClock;
import java.util.concurrent.TimeUnit;

/** Computes the pauses between retries: exponential backoff with jitter. For one thread. */
public final class Backoff {
    private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final ClientClock clock;
    private final long maxNanos;
    private long pauseNanos = FIRST_PAUSE_NANOS;

    /**
     * Starts with the shortest pause.
     *
     * @param maxNanos the longest pause without its jitter, which can double it
     */
    public Backoff(ClientClock clock, long maxNanos) {
        this.clock = clock;
        this.maxNanos = maxNanos;
    }

    /** Returns the next pause in ns, and doubles the one after it. */
    public long next() {
        long pause = pauseNanos + clock.jitter(pauseNanos);
        pauseNanos = Math.min(maxNanos, 2 * pauseNanos);
        return pause;
    }

    /** Starts again with the shortest pause. */
    public void reset() {
        pauseNanos = FIRST_PAUSE_NANOS;
    }
}
