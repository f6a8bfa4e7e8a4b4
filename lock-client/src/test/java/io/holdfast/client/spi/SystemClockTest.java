package io.holdfast.client.spi;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class SystemClockTest {
    static {
        // Initializing ClientClock initializes SystemClock. The other order can deadlock with a parallel test.
        var unused = ClientClock.SYSTEM;
    }

    private long monotonic = 7_000;
    private long wall = 1_800_000_000_000L;
    private long uptime = 9_000;

    private final SystemClock clock =
            new SystemClock(() -> monotonic * 1_000_000, () -> wall, () -> OptionalLong.of(uptime));

    private void pass(long millis) {
        monotonic += millis;
        suspend(millis);
    }

    private void suspend(long millis) {
        wall += millis;
        uptime += millis;
    }

    @Test
    void a_step_of_the_wall_clock_is_no_suspension() {
        ClientClock.Reading sent = clock.read();
        pass(100);

        wall += 2_000;

        assertThat(clock.wasSuspendedSince(sent)).isFalse();
    }

    @Test
    void a_suspension_counts_only_for_earlier_readings() {
        ClientClock.Reading before = clock.read();
        pass(100);
        wall -= 60_000;
        assertThat(clock.wasSuspendedSince(before)).isFalse();

        suspend(2_000);
        ClientClock.Reading after = clock.read();
        pass(100);
        wall += 2_000;

        assertThat(clock.wasSuspendedSince(before)).isTrue();
        assertThat(clock.wasSuspendedSince(after)).isFalse();
    }

    @Test
    void without_an_uptime_each_gain_of_the_wall_clock_counts_as_a_suspension() {
        SystemClock other = new SystemClock(() -> monotonic * 1_000_000, () -> wall, OptionalLong::empty);
        ClientClock.Reading sent = other.read();
        pass(5_000);
        assertThat(other.wasSuspendedSince(sent)).isFalse();

        wall += 2_000;

        assertThat(other.wasSuspendedSince(sent)).isTrue();
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void linux_has_an_uptime() {
        assertThat(SystemClock.uptimeMillis().orElseThrow()).isPositive();
    }
}
