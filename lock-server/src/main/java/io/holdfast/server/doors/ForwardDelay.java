package io.holdfast.server.doors;

import io.holdfast.server.proposer.BatchDelay;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Lets the next commands of a connection that many threads share go to the leader together. Otherwise the first thread
 * that got its reply would send alone, and the others would miss a log entry. It delays nothing while calls overlap.
 * Only {@link #replied} is thread safe.
 */
final class ForwardDelay {
    /** With fewer commands under way, a delay gains too little. */
    private static final int MIN_CALLERS = 4;

    private final CommandPath path;
    private final Runnable sendNext;
    private final BatchDelay delay = new BatchDelay();
    private final AtomicInteger unanswered = new AtomicInteger();

    /** The most commands without a reply since the last batch was sent. Replies can arrive before it has ended. */
    private int callers;

    private long sentNanos;
    private @Nullable Runnable cancelTimer;

    ForwardDelay(CommandPath path, Runnable sendNext) {
        this.path = path;
        this.sendNext = sendNext;
    }

    void submitted() {
        callers = Math.max(callers, unanswered.incrementAndGet());
    }

    void replied() {
        unanswered.decrementAndGet();
    }

    /** {@return whether these waiting commands must be sent now} If not, {@code sendNext} runs in time. */
    boolean startsBatch(int waiting) {
        long now = path.nanoTime();
        long nanos = path.overlapsCalls() ? 0 : delay.nanosToWait(now, waiting);
        if (nanos > 0) {
            if (cancelTimer == null) {
                cancelTimer = path.after(Duration.ofNanos(nanos), sendNext);
            }
            return false;
        }
        if (cancelTimer != null) {
            cancelTimer.run();
            cancelTimer = null;
        }
        delay.entryStarted(waiting);
        callers = unanswered.get();
        sentNanos = now;
        return true;
    }

    /** Reports that the leader has answered a batch. */
    void batchEnded() {
        if (callers >= MIN_CALLERS) {
            long now = path.nanoTime();
            delay.entryEnded(now, now - sentNanos, callers, 0);
        }
    }
}
