package io.holdfast.client.internal.connect;

import io.holdfast.client.spi.ClientClock;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Decides how long to wait for the response to a request, and when to send the same request again. For one request and
 * one thread.
 */
public final class RetrySchedule {
    /** Time limit of one attempt while responses are fast. */
    static final long ATTEMPT_NANOS = TimeUnit.MILLISECONDS.toNanos(1_000);

    /**
     * An attempt may take this many times as long as an average response. With less, busy nodes would get the same
     * requests again and again.
     */
    static final int ATTEMPT_FACTOR = 4;

    /**
     * No attempt starts with less time than this: it would probably fail, and leave it unknown whether the request had
     * an effect.
     */
    static final long MIN_ATTEMPT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** With a short timeout, the minimum is this part of the timeout. */
    private static final int MIN_ATTEMPT_PART = 5;

    /** The longest pause between two attempts, without its jitter. */
    static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final ClientClock clock;
    private final long blockNanos;
    private final long timeoutNanos;
    private final Backoff backoff;
    private final long startNanos;
    private final long maxWaitNanos;
    private long endNanos;
    private long limitNanos;
    private long sentNanos;
    private boolean mayHaveArrived;
    private boolean hasFailed;

    /**
     * Starts now.
     *
     * @param blockNanos how long the node may wait before it answers, for example for a lock
     * @param timeoutNanos how long to try, not counting {@code blockNanos}
     * @param maxWaitNanos how long the caller waits for its lock; the timeout is not extended beyond that
     */
    public RetrySchedule(ClientClock clock, long blockNanos, long timeoutNanos, long maxWaitNanos) {
        this.startNanos = clock.nanoTime();
        this.maxWaitNanos = maxWaitNanos;
        this.clock = clock;
        this.blockNanos = blockNanos;
        this.timeoutNanos = timeoutNanos;
        this.backoff = new Backoff(clock, MAX_PAUSE_NANOS);
        this.endNanos = startNanos + Math.max(timeoutNanos, blockNanos + ATTEMPT_NANOS);
    }

    /**
     * Begins an attempt.
     *
     * @param averageNanos the average time of a response
     * @return how long to wait for the response
     */
    public long begin(long averageNanos) {
        sentNanos = clock.nanoTime();
        // A short block comes from a short TTL: then a waiting client must send its next request soon.
        long fast = blockNanos == 0 ? ATTEMPT_NANOS : Math.max(ATTEMPT_NANOS / 2, Math.min(ATTEMPT_NANOS, blockNanos));
        // Also the last attempt needs its time to block, or it would fail at a healthy leader.
        long leftNanos = endNanos + withinWait(blockNanos) - sentNanos;
        limitNanos = Math.min(Math.max(fast, ATTEMPT_FACTOR * averageNanos) + blockNanos, Math.max(1, leftNanos));
        return limitNanos;
    }

    /**
     * Ends an attempt that failed.
     *
     * @param mayHaveArrived whether the request may have had an effect, or may still have one
     * @return the pause before the next attempt; empty if there is no time for one
     */
    public OptionalLong failed(boolean mayHaveArrived) {
        this.mayHaveArrived |= mayHaveArrived;
        long now = clock.nanoTime();
        // If this process was frozen, that time does not count.
        endNanos += Math.max(0, now - sentNanos - limitNanos);
        if (!hasFailed) {
            // The node can have been healthy for as long as it was asked to block.
            endNanos += withinWait(Math.min(blockNanos, now - sentNanos));
            hasFailed = true;
        }
        long pause = backoff.next();
        long minimum = Math.min(MIN_ATTEMPT_NANOS, timeoutNanos / MIN_ATTEMPT_PART);
        return endNanos - now <= pause + minimum ? OptionalLong.empty() : OptionalLong.of(pause);
    }

    /** {@return how long the call can wait for an address, and still have time for an attempt} */
    long spareNanos() {
        return endNanos - clock.nanoTime() - Math.min(MIN_ATTEMPT_NANOS, timeoutNanos / MIN_ATTEMPT_PART);
    }

    /** {@return an extension of the timeout, shortened so that it ends with the caller's wait at the latest} */
    private long withinWait(long nanos) {
        return Math.max(0, Math.min(nanos, maxWaitNanos - (endNanos - startNanos)));
    }

    /** {@return whether the request may have had an effect although no attempt was answered} */
    public boolean mayHaveArrived() {
        return mayHaveArrived;
    }
}
