package io.holdfast.cli.process;

import java.time.Duration;

/**
 * When a command is stopped and killed if its lease cannot be renewed. All times are before the deadline, so that the
 * command has ended before another client can get the lock.
 *
 * <p>Times are in ns of the {@link BootClock}. The watchdog acts a little later than the holdfast process, in case that
 * process is frozen.
 *
 * @param termAt when the command gets SIGTERM
 * @param watchdogTermAt when the watchdog sends SIGTERM
 * @param killAt when the command gets SIGKILL
 * @param watchdogKillAt when the watchdog sends SIGKILL
 * @param deadline when the lease can expire
 */
record StopTimes(long termAt, long watchdogTermAt, long killAt, long watchdogKillAt, long deadline) {
    // A killed process ends within a few ms. The rest is for a busy machine.
    private static final Duration MARGIN_MIN = Duration.ofMillis(30);
    private static final Duration MARGIN_MAX = Duration.ofSeconds(1);
    private static final Duration GRACE_MIN = Duration.ofMillis(10);
    private static final Duration GRACE_MAX = Duration.ofSeconds(5);

    /** {@return the times for the present deadline of a lease} */
    static StopTimes of(Supervisor.Lease lease, Duration grace, BootClock clock) {
        long deadline = lease.deadlineNanos();
        Duration ttl = lease.ttl();
        // The deadline is a TTL after the request was sent.
        return before(clock.at(deadline, deadline - ttl.toNanos()), ttl, grace);
    }

    static StopTimes before(long deadline, Duration ttl, Duration grace) {
        long margin = clamp(ttl.dividedBy(10), MARGIN_MIN, MARGIN_MAX);
        long killAt = deadline - margin;
        long termAt = killAt - grace.toNanos();
        return new StopTimes(termAt, termAt + grace.toNanos() / 2, killAt, killAt + margin / 3, deadline);
    }

    /** {@return the default time between SIGTERM and SIGKILL} */
    static Duration usualGrace(Duration ttl) {
        return Duration.ofNanos(clamp(ttl.dividedBy(10), GRACE_MIN, GRACE_MAX));
    }

    /**
     * {@return the longest grace; it leaves time for two renewals, the first of which is sent after a third of the TTL}
     */
    static Duration longestGrace(Duration ttl) {
        return ttl.dividedBy(3);
    }

    private static long clamp(Duration value, Duration least, Duration most) {
        return Math.clamp(value.toNanos(), least.toNanos(), most.toNanos());
    }
}
