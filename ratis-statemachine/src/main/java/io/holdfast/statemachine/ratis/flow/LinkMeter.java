package io.holdfast.statemachine.ratis.flow;

import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/** Measures the link to a follower that is behind, and describes it if it is too slow. Thread safe. */
public final class LinkMeter {
    static final int REPORTED_TIMEOUTS = 3;
    static final Duration REPORTED_SLOWNESS = Duration.ofMinutes(1);

    // Each counts since the follower last had the whole log.
    private long bytes;
    private long busyNanos;
    private long slowNanos;
    private int timeouts;

    private long lastEndNanos;

    /** Records a request that the follower has answered. */
    public synchronized void answered(Transfer request, long nowNanos) {
        long nanos = count(request.tookNanos(), nowNanos);
        bytes += request.bytes();
        slowNanos += request.arrivedSlowly() ? nanos : 0;
    }

    /** Records a request that was given up after this time, because it made no progress. */
    public synchronized void timedOut(long tookNanos, long nowNanos) {
        var unused = count(tookNanos, nowNanos);
        timeouts++;
    }

    /** {@return the time of a request without the part in which an earlier one was under way too} */
    private long count(long tookNanos, long nowNanos) {
        long nanos = busyNanos == 0 ? tookNanos : Math.min(tookNanos, nowNanos - lastEndNanos);
        busyNanos += nanos;
        lastEndNanos = nowNanos;
        return nanos;
    }

    /** Forgets everything, because the follower has all committed entries. */
    public synchronized void caughtUp() {
        bytes = 0;
        busyNanos = 0;
        slowNanos = 0;
        timeouts = 0;
    }

    /** {@return what is wrong with the link, as a clause with its rate; empty if nothing is} */
    public synchronized Optional<String> problem() {
        if (timeouts < REPORTED_TIMEOUTS && slowNanos < REPORTED_SLOWNESS.toNanos()) {
            return Optional.empty();
        }
        return Optional.of(String.format(
                Locale.ROOT,
                "its link has carried %.2f Mbit/s in %d s%s",
                8_000.0 * bytes / Math.max(1, busyNanos),
                Duration.ofNanos(busyNanos).toSeconds(),
                timeouts == 0
                        ? ""
                        : ", and " + timeouts + (timeouts == 1 ? " transfer has" : " transfers have") + " timed out"));
    }
}
