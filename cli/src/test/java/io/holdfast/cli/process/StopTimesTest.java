package io.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class StopTimesTest {
    @ParameterizedTest
    @ValueSource(longs = {100, 150, 1_000, 2_000, 10_000, 60_000, 86_400_000})
    void all_steps_happen_in_order_and_before_the_deadline_for_every_ttl(long ttlMillis) {
        Duration ttl = Duration.ofMillis(ttlMillis);
        long sent = 5_000_000_000L;
        long deadline = sent + (long) (ttl.toNanos() * 0.99);

        StopTimes times = StopTimes.before(deadline, ttl, StopTimes.usualGrace(ttl));

        assertThat(times.termAt()).isGreaterThan(sent + ttl.toNanos() / 2);
        assertThat(times.watchdogTermAt()).isGreaterThan(times.termAt());
        assertThat(times.killAt()).isGreaterThan(times.watchdogTermAt());
        assertThat(times.watchdogKillAt()).isGreaterThan(times.killAt());
        assertThat(times.watchdogKillAt()).isLessThanOrEqualTo(deadline - 10_000_000);
    }

    @Test
    void the_longest_grace_leaves_time_for_a_second_try_to_renew() {
        Duration ttl = Duration.ofSeconds(3);

        StopTimes times = StopTimes.before(ttl.toNanos(), ttl, StopTimes.longestGrace(ttl));

        assertThat(times.termAt())
                .isGreaterThan(ttl.toNanos() / 3 + Duration.ofMillis(500).toNanos());
    }
}
