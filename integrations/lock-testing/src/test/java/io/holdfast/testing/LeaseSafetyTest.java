package io.holdfast.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * No two clients assume that they hold a lock at the same time, regardless of faults of clocks, networks and processes.
 */
class LeaseSafetyTest {
    private static final int SEED = Integer.getInteger("holdfast.seed", 1);

    /** Otherwise each loss logs a line, and there are hundreds of thousands. */
    @BeforeAll
    static void silence() {
        // While another test initializes logging, the logger is a substitute.
        await().until(() -> LoggerFactory.getILoggerFactory() instanceof LoggerContext);
        ((Logger) await("the start of logging")
                        .pollInSameThread()
                        .until(() -> LoggerFactory.getLogger("io.holdfast.client"), Logger.class::isInstance))
                .setLevel(Level.ERROR);
    }

    @Test
    void no_two_clients_assume_that_they_hold_a_lock_at_the_same_time() {
        run(30);
    }

    @Test
    @Tag("slow")
    @Tag("extended") // CI has the same with fewer schedules
    void no_two_clients_assume_that_they_hold_a_lock_in_many_more_schedules() {
        run(Integer.getInteger("holdfast.schedules", Boolean.getBoolean("holdfast.nightly") ? 20_000 : 1_000));
    }

    /** Each seed is a schedule that can be reproduced: {@code -Dholdfast.seed=N -Dholdfast.schedules=1}. */
    private static void run(int schedules) {
        long grants = 0;
        long losses = 0;
        for (int first = SEED; first < SEED + schedules; first += 100) {
            try (InMemoryHoldfast holdfast = InMemoryHoldfast.start()) {
                for (int seed = first; seed < Math.min(first + 100, SEED + schedules); seed++) {
                    Schedule schedule = new Schedule(holdfast, seed);
                    schedule.run();
                    grants += schedule.grants();
                    losses += schedule.losses();
                }
            }
        }
        // Otherwise the schedules would prove nothing.
        assertThat(grants).isGreaterThan(schedules);
        assertThat(losses).isGreaterThan(schedules / 10);
    }
}
