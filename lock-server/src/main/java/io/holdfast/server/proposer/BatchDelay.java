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
 * <p>The clients of other protocols get each answer and send each request on its own, so many of them need longer.
 *
 * <p>It is not used while entries overlap. Over a distance, no caller comes back in time.
 */
public final class BatchDelay {
    private static final long MAX_DELAY_NANOS = Duration.ofMillis(10).toNanos();

    /** This many callers of other protocols extend the delay by the time of one entry. */
    private static final int CALLERS_PER_EXTENSION = 10;

    private static final int MAX_EXTENSIONS = 4;
    private static final long MAX_EXTENDED_NANOS = Duration.ofMillis(40).toNanos();

    /** An entry with this many commands is worth its cost, and gets no extension. */
    private static final int ENOUGH = 128;

    /** Maximum number of entries without a delay before the next attempt. */
    private static final int MAX_PAUSE = 64;

    /** A delay was worth it if one in this many callers came back. */
    private static final int WORTHWHILE_SHARE = 4;

    // The number of operations that the last entry answered, the number that waited at that time, and the end of the
    // delay.
    private int answered;
    private int leftWaiting;
    private long untilNanos;
    private long extendedUntilNanos;

    // The number of entries until the next attempt, and the same number after the next attempt that fails.
    private int pause;
    private int nextPause = 1;

    /** Records the end of an entry whose callers are being answered. */
    public void entryEnded(long nowNanos, long tookNanos, int callers, int waiting) {
        entryEnded(nowNanos, tookNanos, callers, waiting, 0);
    }

    /** Records the end of an entry of whose callers {@code ofDoors} use other protocols. */
    void entryEnded(long nowNanos, long tookNanos, int callers, int waiting, int ofDoors) {
        answered = callers;
        leftWaiting = waiting;
        untilNanos = nowNanos + Math.min(MAX_DELAY_NANOS, tookNanos);
        int factor = 1 + Math.min(MAX_EXTENSIONS, ofDoors / CALLERS_PER_EXTENSION);
        extendedUntilNanos = factor == 1 ? untilNanos : nowNanos + Math.min(MAX_EXTENDED_NANOS, factor * tookNanos);
    }

    /** {@return how long to delay the next entry, in ns, if this many commands wait for it} */
    public long nanosToWait(long nowNanos, int waiting) {
        long endNanos = waiting < ENOUGH ? extendedUntilNanos : untilNanos;
        return pause > 0 || isComplete(waiting) ? 0 : Math.max(0, endNanos - nowNanos);
    }

    /** {@return whether no further commands are expected} */
    boolean isComplete(int waiting) {
        return waiting >= answered + leftWaiting;
    }

    /** Records the start of an entry when this many commands wait for it. */
    public void entryStarted(int commands) {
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
