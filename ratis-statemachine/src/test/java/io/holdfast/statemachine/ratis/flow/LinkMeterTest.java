package io.holdfast.statemachine.ratis.flow;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LinkMeterTest {
    private static final long SECOND = 1_000_000_000L;

    private final LinkMeter meter = new LinkMeter();

    @Test
    void repeated_timeouts_are_reported_with_the_rate_until_the_follower_has_caught_up() {
        meter.answered(new Transfer(1_250_000, 0, SECOND, false), SECOND);
        meter.timedOut(3 * SECOND, 4 * SECOND);
        meter.timedOut(3 * SECOND, 7 * SECOND);
        assertThat(meter.problem()).isEmpty();

        meter.timedOut(3 * SECOND, 10 * SECOND);

        assertThat(meter.problem())
                .hasValue("its link has carried 1.00 Mbit/s in 10 s, and 3 transfers have timed out");
        meter.caughtUp();
        assertThat(meter.problem()).isEmpty();
    }

    @Test
    void a_minute_of_slow_requests_is_reported_and_requests_that_overlap_count_once() {
        for (int second = 2; second <= 59; second++) {
            meter.answered(new Transfer(25_000, 0, 2 * SECOND, true), second * SECOND);
        }
        assertThat(meter.problem()).isEmpty();

        meter.answered(new Transfer(25_000, 0, 2 * SECOND, true), 60 * SECOND);

        assertThat(meter.problem()).hasValue("its link has carried 0.20 Mbit/s in 60 s");
    }
}
