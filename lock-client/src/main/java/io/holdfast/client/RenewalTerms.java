package io.holdfast.client;

import java.time.Duration;
import java.util.Optional;

/**
 * Until when the client renews a lock. Start with {@link #PLAIN}, and change it with the other methods, which return
 * copies.
 *
 * @param maxHold the longest time for which the lock is renewed; then it is lost. Empty for no limit
 * @param progressWithin the longest time between two calls of {@link KeepAlive#progress}; then the lock is lost, so
 *     that a worker that hangs does not keep it. Empty for no limit
 * @param holder the thread that uses the lock: renewal stops when the thread has ended. Empty if any thread may use it
 * @param interruptsHolder whether {@code holder} is interrupted when the lock is lost
 */
public record RenewalTerms(
        Optional<Duration> maxHold,
        Optional<Duration> progressWithin,
        Optional<Thread> holder,
        boolean interruptsHolder) {
    /** Renews the lock until it is closed. */
    public static final RenewalTerms PLAIN =
            new RenewalTerms(Optional.empty(), Optional.empty(), Optional.empty(), false);

    /** Checks that the times are positive. */
    public RenewalTerms {
        maxHold.ifPresent(it -> requirePositive("max_hold", it));
        progressWithin.ifPresent(it -> requirePositive("progress_within", it));
    }

    /**
     * {@return a copy with a limit for the total time}
     *
     * @param limit greater than zero
     */
    public RenewalTerms withMaxHold(Duration limit) {
        return new RenewalTerms(Optional.of(limit), progressWithin, holder, interruptsHolder);
    }

    /**
     * {@return a copy for a worker that reports its progress}
     *
     * @param limit greater than zero
     */
    public RenewalTerms withProgressWithin(Duration limit) {
        return new RenewalTerms(maxHold, Optional.of(limit), holder, interruptsHolder);
    }

    /**
     * {@return a copy that ends with a thread}
     *
     * @param thread the thread that uses the lock
     */
    public RenewalTerms withHolder(Thread thread) {
        return new RenewalTerms(maxHold, progressWithin, Optional.of(thread), interruptsHolder);
    }

    /**
     * {@return a copy that interrupts the holder when the lock is lost, but not after the lock was closed. The holder
     * is the thread that takes the lock, unless {@link #withHolder} names another one}
     */
    public RenewalTerms interruptingHolder() {
        return new RenewalTerms(maxHold, progressWithin, holder, true);
    }

    private static void requirePositive(String field, Duration given) {
        if (given.isZero() || given.isNegative()) {
            throw new HoldfastException.InvalidArgument(
                    field, field + " is " + given.toMillis() + " ms; it must be greater than 0");
        }
    }
}
