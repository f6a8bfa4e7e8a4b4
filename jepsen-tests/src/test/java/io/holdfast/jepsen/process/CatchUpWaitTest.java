package io.holdfast.jepsen.process;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CatchUpWaitTest {
    @ParameterizedTest
    @CsvSource({
        "1, 400, 0, false",
        "1, 400, 99, false",
        "1, 400, 100, true",
        "2, 400, 199, false",
        "3, 400, 300, true",
        "4, 400, 400, false",
        // Without a backlog, the node is late for another reason, such as a missing leader.
        "1, 0, 0, false",
        "1, -401, 0, false"
    })
    void only_a_node_that_applies_a_quarter_of_its_backlog_in_each_period_gets_another_one(
            int periods, long backlog, long applied, boolean continues) {
        assertThat(CatchUpWait.getsAnotherPeriod(periods, backlog, applied)).isEqualTo(continues);
    }
}
