package io.holdfast.statemachine.ratis.flow;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RequestSizeTest {
    private final RequestSize size = new RequestSize();

    @ParameterizedTest
    @CsvSource({"1, 0", "8, 0", "100, 0", "8, 150"})
    void a_request_passes_a_narrow_link_within_a_fifth_of_a_second_and_one_round_trip(
            int megabits, int roundTripMillis) {
        long bytesPerSecond = megabits * 125_000L;
        for (int i = 0; i < 40; i++) {
            send(bytesPerSecond, Duration.ofMillis(roundTripMillis), Duration.ZERO);

            if (i > 10) {
                assertThat(1_000L * size.bytes() / bytesPerSecond).isBetween(40L, 2 * (100L + roundTripMillis));
            }
        }
    }

    @Test
    void a_slow_disk_gets_the_largest_requests() {
        for (int i = 0; i < 10; i++) {
            send(1L << 30, Duration.ZERO, Duration.ofMillis(400));
        }

        assertThat(size.bytes()).isEqualTo(RequestSize.MAX_BYTES);
        size.reset();
        assertThat(size.bytes()).isEqualTo(RequestSize.FIRST_BYTES);
    }

    @Test
    void requests_that_were_not_full_prove_nothing() {
        size.answered(new Transfer(100, 0, 1_000, false), 0);

        assertThat(size.bytes()).isEqualTo(RequestSize.FIRST_BYTES);
    }

    @Test
    void the_requests_to_an_older_follower_stay_below_the_timeout_of_three_seconds() {
        for (int i = 0; i < 20; i++) {
            size.answered(new Transfer(size.bytes(), size.bytes(), size.bytes() * 1_000L, false), 0);
        }

        assertThat(size.bytes()).isLessThanOrEqualTo(2_000_000);
    }

    private void send(long bytesPerSecond, Duration roundTrip, Duration disk) {
        int bytes = size.bytes();
        Duration arrival = Duration.ofSeconds(bytes).dividedBy(bytesPerSecond);
        size.answered(
                new Transfer(
                        bytes,
                        bytes,
                        arrival.plus(roundTrip).plus(disk).toNanos(),
                        arrival.compareTo(RequestSize.SLOW_ARRIVAL) >= 0),
                roundTrip.toNanos());
    }
}
