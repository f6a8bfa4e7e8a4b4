package io.holdfast.server.proposer;

import java.time.Duration;

/**
 * Decides how long to delay the next log entry so that more commands can join it. Not thread safe.
 *
 * <p>The cost of an entry hardly depends on its size, and callers that were just answered often send their next request
 * at once. Without a delay, the callers would split into two halves that take turns, and each entry would be half full.
 * So an entry waits until as many commands are there as the previous entry answered and left waiting, but not longer
 * than the previous entry took. A single caller never waits. If a delay brings no further commands, the next attempts
 * become rarer.
 *
 * <p>It is not used while entries overlap. Over a distance, no caller comes back in time.
 */
final class BatchDelay {
    private static final long MAX_DELAY_NANOS = Duration.ofMillis(10).toNanos();

    /** Maximum number of entries without a delay before the next attempt. */
    private static final int MAX_PAUSE = 64;

    /** A delay was worth it if one in this many callers came back. */
    private static final int WORTHWHILE_SHARE = 4;

    // The number of operations that the last entry answered, the number that waited at that time, and the end of the
    // delay.
    private int answered;
    private int leftWaiting;
    private long untilNanos;

    // The number of entries until the next attempt, and the same number after the next attempt that fails.
    private int pause;
    private int nextPause = 1;

    /** Records the end of an entry whose callers are being answered. */
    void entryEnded(long nowNanos, long tookNanos, int callers, int waiting) {
        answered = callers;
        leftWaiting = waiting;
        untilNanos = nowNanos + Math.min(MAX_DELAY_NANOS, tookNanos);
    }

    /** {@return how long to delay the next entry, in ns, if this many commands wait for it} */
    long nanosToWait(long nowNanos, int waiting) {
        return pause > 0 || isComplete(waiting) ? 0 : Math.max(0, untilNanos - nowNanos);
    }

    /** {@return whether no further commands are expected} */
    boolean isComplete(int waiting) {
        return waiting >= answered + leftWaiting;
    }

    /** Records the start of an entry when this many commands wait for it. */
    void entryStarted(int commands) {
        if (pause > 0) {
            pause--;
        } else if ((commands - leftWaiting) * WORTHWHILE_SHARE >= answered) {
            nextPause = 1;
        } else {
            pause = nextPause;
            nextPause = Math.min(MAX_PAUSE, nextPause * 2);
        }
        answered = 0;
        leftWaiting = 0;
    }
}
