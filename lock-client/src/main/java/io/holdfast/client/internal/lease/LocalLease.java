package io.holdfast.client.internal.lease;

import io.holdfast.client.spi.ClientClock;
import java.time.Duration;

/**
 * How long this process may rely on a lease, by its own clock. All grants that have one lease share it. Thread safe.
 *
 * <p>The deadline is {@code sent + TTL × (1 − drift)}, where {@code sent} is the time at which the last answered
 * request was <em>sent</em>. So the deadline passes before the lease expires in the cluster.
 */
public final class LocalLease {
    /** The time of the last answered request, and the TTL that it gave. */
    private record Term(ClientClock.Reading sent, Duration ttl) {
        long deadlineNanos(double drift) {
            return sent.nanos() + (long) (ttl.toNanos() * (1 - drift));
        }
    }

    private final ClientClock clock;
    private final double drift;

    // Replaced by renewals, only by a term with a later deadline.
    private volatile Term term;

    /**
     * Creates a lease.
     *
     * @param drift how far the rates of two clocks may differ; 0.01 is 1 %
     * @param sent when the request was sent that obtained the lease
     */
    public LocalLease(ClientClock clock, double drift, ClientClock.Reading sent, Duration ttl) {
        this.clock = clock;
        this.drift = drift;
        this.term = new Term(sent, ttl);
    }

    /** Extends the lease after a renewal was answered. The response to an earlier request changes nothing. */
    public synchronized void extend(ClientClock.Reading renewalSent) {
        Term next = new Term(renewalSent, term.ttl);
        if (next.deadlineNanos(drift) - term.deadlineNanos(drift) >= 0) {
            term = next;
        }
    }

    /** {@return a lease with the same deadline, which is extended independently} */
    LocalLease copy() {
        Term present = term;
        return new LocalLease(clock, drift, present.sent, present.ttl);
    }

    /** {@return the local end of a lease time that the cluster has reported in its response to a request} */
    long deadlineNanos(ClientClock.Reading sent, Duration leaseTime) {
        return new Term(sent, leaseTime).deadlineNanos(drift);
    }

    ClientClock.Reading sent() {
        return term.sent;
    }

    public Duration ttl() {
        return term.ttl;
    }

    public long deadlineNanos() {
        return term.deadlineNanos(drift);
    }

    public Duration remaining() {
        return Duration.ofNanos(Math.max(0, deadlineNanos() - clock.nanoTime()));
    }

    /** {@return false after the deadline, and if this machine seems to have been suspended since the last renewal} */
    public boolean isValid() {
        Term present = term;
        return !clock.wasSuspendedSince(present.sent) && present.deadlineNanos(drift) - clock.nanoTime() > 0;
    }

    /** When the last answered request was sent, in ns of the monotonic clock. */
    public long sentNanos() {
        return term.sent.nanos();
    }
}
