package io.holdfast.server.proposer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;
import org.junit.jupiter.api.Test;

class LeaseClockTest {
    private static final long GRACE = 1_000;
    private static final long STEP = 2_000;

    private long now = -500; // nanoTime may be negative

    private final LeaseClock clock = new LeaseClock(() -> now, 10_000, GRACE, STEP);

    @Test
    void lease_time_stops_during_the_grace_period_and_then_follows_the_monotonic_clock() {
        now += 999;
        assertThat(clock.stamp()).isEqualTo(10_000);
        now += 1;
        assertThat(clock.stamp()).isEqualTo(10_000);
        now += 700;
        assertThat(clock.stamp()).isEqualTo(10_700);
    }

    @Test
    void the_time_until_a_deadline_includes_the_grace_period() {
        assertThat(clock.nanosUntil(10_500)).isEqualTo(GRACE + 500);
        now += GRACE + 500;
        assertThat(clock.nanosUntil(10_500)).isZero();
        assertThat(clock.nanosUntil(Long.MAX_VALUE)).isGreaterThan(1L << 62);
    }

    @Test
    void a_deadline_that_is_already_due_does_not_wait_for_the_end_of_the_grace_period() {
        assertThat(clock.nanosUntil(10_000)).isZero();
        assertThat(clock.nanosUntil(9_000)).isZero();
        assertThat(clock.nanosUntil(10_001)).isEqualTo(GRACE + 1);
    }

    @Property
    void despite_stalls_lease_time_never_decreases_outruns_real_time_or_jumps_more_than_a_step(
            @ForAll List<@LongRange(min = 0, max = 5_000) Long> pauses) {
        now = Long.MAX_VALUE - 10_000; // and it may overflow
        LeaseClock running = new LeaseClock(() -> now, 0, 0, STEP);
        long last = running.stamp();
        long real = 0;
        for (long pause : pauses) {
            now += pause;
            real += pause;
            long stamp = running.stamp();
            assertThat(stamp - last).isBetween(0L, STEP);
            assertThat(stamp).isLessThanOrEqualTo(real);
            last = stamp;
        }
    }
}
