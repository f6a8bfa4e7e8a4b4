package io.holdfast.client.spi;

import java.util.concurrent.ThreadLocalRandom;

/** The clocks of a process. Thread safe. */
public interface ClientClock {
    /** The clocks of the JVM. */
    ClientClock SYSTEM = new SystemClock();

    /** {@return the monotonic clock, which is used for all deadlines, in ns} */
    long nanoTime();

    /** {@return the wall clock, in ms since 1970. The client uses it only to notice that the machine was suspended} */
    long wallMillis();

    /**
     * Sleeps.
     *
     * @param nanos how long, in ns of the monotonic clock
     * @throws InterruptedException if the thread is interrupted
     */
    void sleep(long nanos) throws InterruptedException;

    /**
     * Chooses the random part of a pause, so that clients do not all send at the same time. Test kits can return the
     * same numbers in each run.
     *
     * @param nanos greater than 0
     * @return at least 0 and less than {@code nanos}
     */
    default long jitter(long nanos) {
        return ThreadLocalRandom.current().nextLong(nanos);
    }

    /** {@return both clocks at the same time} */
    default Reading read() {
        return new Reading(nanoTime(), wallMillis());
    }

    /**
     * Tells whether the machine seems to have been suspended, so that the monotonic clock may have stood still. By
     * default, that is assumed if the wall clock has gained more than 1 s on it.
     *
     * @param earlier a result of {@link #read}
     * @return whether it was suspended after that
     */
    default boolean wasSuspendedSince(Reading earlier) {
        Reading now = read();
        long monotonicMillis = (now.nanos() - earlier.nanos()) / 1_000_000;
        return now.wallMillis() - earlier.wallMillis() - monotonicMillis > SystemClock.SUSPEND_MILLIS;
    }

    /**
     * The values of both clocks at the same time.
     *
     * @param nanos the monotonic clock, in ns
     * @param wallMillis the wall clock, in ms
     */
    record Reading(long nanos, long wallMillis) {}
}
