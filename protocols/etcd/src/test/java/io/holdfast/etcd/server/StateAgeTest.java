package io.holdfast.etcd.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.etcd.v1.Turn;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StateAgeTest {
    @ParameterizedTest
    @CsvSource({"0, 45, true", "0, 55, false", "80, 125, true", "80, 135, false", "9000, 440, true", "9000, 460, false"
    })
    void a_state_is_recent_if_it_is_hardly_older_than_an_answer_of_the_leader(
            long commandMillis, long ageMillis, boolean isRecent) {
        StateAge age = new StateAge(0, nanos(commandMillis), 0);
        long nowMillis = commandMillis + 500;
        Turn turn = Turn.newBuilder()
                .setLeaseTimeNanos(nanos(nowMillis) / 100 * 101 - nanos(ageMillis))
                .setDeadlineNanos(Long.MAX_VALUE)
                .build();

        assertThat(age.isRecent(turn, nanos(nowMillis))).isEqualTo(isRecent);
    }

    private static long nanos(long millis) {
        return TimeUnit.MILLISECONDS.toNanos(millis);
    }
}
