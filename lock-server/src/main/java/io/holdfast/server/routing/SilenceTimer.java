package io.holdfast.server.routing;

import io.holdfast.port.UnlessStopped;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.LongSupplier;

/** Ends a forwarded call whose response has made no progress for some time. Thread safe. */
final class SilenceTimer {
    /** gRPC does not show how much of a request has left. Each one gets the time that 256 kbit/s would need. */
    private static final long NANOS_PER_REQUEST_BYTE = 31_250;

    private final ScheduledExecutorService thread;
    private final long maxSilenceNanos;
    private final LongSupplier receivedNanos;
    private final Runnable onSilence;

    // This object's lock guards the two.
    private Runnable cancelTimer = () -> {};
    private boolean isStopped;

    private SilenceTimer(
            ScheduledExecutorService thread, Duration maxSilence, LongSupplier receivedNanos, Runnable onSilence) {
        this.thread = thread;
        this.maxSilenceNanos = maxSilence.toNanos();
        this.receivedNanos = receivedNanos;
        this.onSilence = onSilence;
    }

    /**
     * Starts a timer for a request that has just been sent.
     *
     * @param receivedNanos returns when the last bytes of the response arrived, or else when the call began
     * @return an action that stops the timer
     */
    static Runnable start(
            ScheduledExecutorService thread,
            Duration maxSilence,
            int requestBytes,
            LongSupplier receivedNanos,
            Runnable onSilence) {
        SilenceTimer timer = new SilenceTimer(thread, maxSilence, receivedNanos, onSilence);
        timer.checkAfter(maxSilence.toNanos() + requestBytes * NANOS_PER_REQUEST_BYTE);
        return timer::stop;
    }

    private synchronized void checkAfter(long nanos) {
        if (!isStopped) {
            cancelTimer = UnlessStopped.schedule(thread, Duration.ofNanos(nanos), this::check);
        }
    }

    private void check() {
        long leftNanos = maxSilenceNanos - (System.nanoTime() - receivedNanos.getAsLong());
        if (leftNanos > 0) {
            checkAfter(leftNanos);
        } else {
            onSilence.run();
        }
    }

    private synchronized void stop() {
        isStopped = true;
        cancelTimer.run();
    }
}
