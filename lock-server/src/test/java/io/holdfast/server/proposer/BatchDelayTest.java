package io.holdfast.server.proposer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class BatchDelayTest {
    private static final long COMMIT = TimeUnit.MILLISECONDS.toNanos(4);

    private final BatchDelay delay = new BatchDelay();
    private long now = 1;

    @Test
    void an_entry_waits_for_the_next_commands_of_the_clients_that_were_just_answered() {
        delay.entryEnded(now, COMMIT, 30, 34);

        assertThat(delay.nanosToWait(now + 1_000, 34)).isEqualTo(COMMIT - 1_000);
        assertThat(delay.nanosToWait(now + 1_000, 63)).isPositive();
        assertThat(delay.nanosToWait(now + 1_000, 64)).isZero();
    }

    @Test
    void the_delay_is_short_and_no_longer_than_the_last_entry_took() {
        delay.entryEnded(now, COMMIT, 30, 34);
        assertThat(delay.nanosToWait(now + COMMIT, 34)).isZero();

        delay.entryEnded(now, TimeUnit.SECONDS.toNanos(2), 30, 34);
        assertThat(delay.nanosToWait(now, 34)).isLessThanOrEqualTo(TimeUnit.MILLISECONDS.toNanos(10));
    }

    @Test
    void a_single_caller_never_waits() {
        delay.entryEnded(now, COMMIT, 1, 0);

        assertThat(delay.nanosToWait(now + 1, 1)).isZero();
    }

    @Test
    void the_delay_is_tried_less_and_less_often_if_no_client_sends_again() {
        int waits = 0;
        for (int entry = 0; entry < 1_000; entry++) {
            delay.entryEnded(now, COMMIT, 10, 5);
            waits += delay.nanosToWait(now, 5) > 0 ? 1 : 0;
            delay.entryStarted(5);
            now += 2 * COMMIT;
        }

        assertThat(waits).isBetween(2, 1_000 / 40);

        // Once a delay has helped again, it is used each time.
        while (delay.nanosToWait(now, 5) == 0) {
            delay.entryEnded(now, COMMIT, 10, 5);
            if (delay.nanosToWait(now, 5) == 0) {
                delay.entryStarted(5);
            }
        }
        delay.entryStarted(15);
        delay.entryEnded(now, COMMIT, 10, 5);
        assertThat(delay.nanosToWait(now, 5)).isPositive();
    }
}
