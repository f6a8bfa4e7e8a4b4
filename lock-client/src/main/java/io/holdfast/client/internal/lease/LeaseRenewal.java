package io.holdfast.client.internal.lease;

import io.holdfast.client.Loss;
import io.holdfast.client.spi.ClientClock;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews one lease after a third of its TTL, and retries as long as there is time. Reports the loss at the deadline,
 * whatever the network does.
 *
 * <p>Runs on the thread of the watchdog, except {@link #stop}.
 */
public final class LeaseRenewal implements RenewalSender.Result {
    private static final Logger LOG = LoggerFactory.getLogger(LeaseRenewal.class);
    private static final long FIRST_PAUSE_NANOS = 5_000_000;
    static final int LIMITS_PER_TTL = 4;

    private final Watchdog watchdog;
    private final ClientClock clock;
    private final RenewalSender.Subject subject;
    private final LocalLease lease;
    private final Callback callback;

    private boolean isSent;
    private boolean hasWarned;
    private long dueNanos;
    private long pauseNanos = FIRST_PAUSE_NANOS;

    // Cancels the next planned check.
    private volatile Runnable cancelCheck = () -> {};

    /** Receives what happens to the lease, and can end the renewal. */
    public interface Callback {
        /** {@return whether the renewal should stop} */
        boolean isEnded();

        /**
         * Ends the renewal if a limit other than the lease is reached.
         *
         * @return ns until the next such limit
         */
        default long nanosToLimit(long nowNanos) {
            return Long.MAX_VALUE;
        }

        default void renewed() {}

        default void atRisk(Duration remaining, String why) {}

        void lost(Loss reason, String why);
    }

    public LeaseRenewal(Watchdog watchdog, RenewalSender.Subject subject, LocalLease lease, Callback callback) {
        this.watchdog = watchdog;
        this.clock = watchdog.clock();
        this.subject = subject;
        this.lease = lease;
        this.callback = callback;
        this.dueNanos = nextRenewalNanos();
    }

    /** Starts the renewal, or checks it again because a limit has changed. Any thread. */
    public void checkSoon() {
        watchdog.scheduler().soon(this::check);
    }

    /** Cancels the planned check, so that nothing refers to an ended lease. Any thread. */
    public void stop() {
        cancelCheck.run();
    }

    /** Sends a renewal or reports the loss if it is time to, and plans the next check. */
    private void check() {
        if (callback.isEnded()) {
            return;
        }
        long now = clock.nanoTime();
        long deadline = lease.deadlineNanos();
        if (deadline - now <= 0) {
            callback.lost(Loss.NOT_RENEWED, "it could not be renewed before its deadline");
            return;
        }
        long toLimit = callback.nanosToLimit(now);
        if (callback.isEnded()) {
            return;
        }
        if (!isSent && dueNanos - now <= 0) {
            isSent = true;
            send();
        }
        long toNext = isSent ? deadline - now : Math.min(deadline - now, dueNanos - now);
        cancelCheck.run();
        cancelCheck = watchdog.scheduler().after(Math.max(0, Math.min(toNext, toLimit)), this::check);
        if (callback.isEnded()) {
            stop(); // the thread that ended it may have cancelled the check before this one
        }
    }

    private void send() {
        // A renewal counts as late after a quarter of the TTL. With the usual TTL, that is enough time to elect a new
        // leader.
        long limitNanos = Math.max(1_000_000, lease.ttl().toNanos() / LIMITS_PER_TTL);
        try {
            watchdog.renewals().renew(new RenewalSender.Due(subject, lease, lease.deadlineNanos(), limitNanos, this));
        } catch (RuntimeException e) {
            watchdog.reports().record(() -> LOG.error("Sending a renewal failed; it is repeated", e));
            failed(String.valueOf(e.getMessage()));
        }
    }

    @Override
    public void renewed() {
        isSent = false;
        hasWarned = false;
        pauseNanos = FIRST_PAUSE_NANOS;
        dueNanos = nextRenewalNanos();
        if (!callback.isEnded()) {
            callback.renewed();
            check();
        }
    }

    @Override
    public void refused(Loss loss, String why) {
        isSent = false;
        if (!callback.isEnded()) {
            callback.lost(loss, why);
        }
    }

    @Override
    public void failed(String why) {
        isSent = false;
        dueNanos = clock.nanoTime() + pauseNanos + clock.jitter(pauseNanos);
        pauseNanos =
                Math.min(2 * pauseNanos, Math.max(FIRST_PAUSE_NANOS, lease.ttl().toNanos() / 40));
        delayed(why);
        check();
    }

    @Override
    public void delayed(String why) {
        Duration remaining = lease.remaining();
        if (!callback.isEnded() && !hasWarned && !remaining.isZero()) {
            hasWarned = true;
            callback.atRisk(remaining, why);
        }
    }

    /**
     * A third of the TTL after the last answered request, minus a random part, so that the clients do not all renew at
     * the same time.
     */
    private long nextRenewalNanos() {
        long third = lease.ttl().toNanos() / 3;
        return lease.sentNanos() + third - clock.jitter(third / 10 + 1);
    }
}
