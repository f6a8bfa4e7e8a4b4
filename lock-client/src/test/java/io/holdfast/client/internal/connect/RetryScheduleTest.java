package io.holdfast.client.internal.connect;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.FakeClock;
import org.junit.jupiter.api.Test;

class RetryScheduleTest {
    private static final long SECOND = 1_000_000_000L;
    private static final long BLOCK = 3 * SECOND;
    private static final long TIMEOUT = 10 * SECOND;

    private final FakeClock clock = new FakeClock();

    /** {@return whether another attempt follows one that fails after this time} */
    private boolean failsAfter(RetrySchedule schedule, long nanos) {
        assertThat(schedule.begin(0)).isGreaterThanOrEqualTo(nanos);
        clock.pass(nanos);
        return schedule.failed(true).isPresent();
    }

    @Test
    void a_waiting_caller_outlasts_an_outage_that_is_shorter_than_its_timeout() {
        RetrySchedule schedule = new RetrySchedule(clock, BLOCK, TIMEOUT, Long.MAX_VALUE);
        assertThat(failsAfter(schedule, BLOCK)).isTrue();
        for (int seconds = 1; seconds <= 9; seconds++) {
            assertThat(failsAfter(schedule, SECOND)).as("after %d s", seconds).isTrue();
        }

        assertThat(schedule.begin(0)).isGreaterThan(BLOCK);
        assertThat(failsAfter(schedule, SECOND)).isFalse();
    }

    @Test
    void the_time_to_block_does_not_lengthen_a_call_beyond_its_wait() {
        RetrySchedule schedule = new RetrySchedule(clock, BLOCK, TIMEOUT, TIMEOUT + SECOND);
        for (int i = 0; i < 3; i++) {
            assertThat(failsAfter(schedule, BLOCK)).isTrue();
        }

        assertThat(schedule.begin(0)).isEqualTo(2 * SECOND);
    }
}
