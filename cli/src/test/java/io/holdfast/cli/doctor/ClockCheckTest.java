package io.holdfast.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.ClusterStatus;
import io.holdfast.client.ClusterStatus.Node;
import io.holdfast.client.NodeClock;
import io.holdfast.client.NodeHealth;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class ClockCheckTest {
    private static final long SECOND = 1_000_000_000L;

    @Test
    void clocks_that_agree_are_ok() {
        Finding finding = ClockCheck.check(at(40, 1, 0, 0), at(41, 1, SECOND, SECOND + 5_000_000));
        assertThat(finding)
                .isEqualTo(Finding.ok("clocks", "within 40 ms of the clock of this machine, at the same rate"));
    }

    @Test
    void a_wrong_wall_clock_affects_people_but_not_leases() {
        Finding finding = ClockCheck.check(at(-90_000, 1, 0, 0), at(-90_000, 1, SECOND, SECOND));
        assertThat(finding.state()).isEqualTo(Finding.State.PROBLEM);
        assertThat(finding.messages())
                .containsExactly(
                        "n1: its wall clock is 90 s behind this machine's. Leases are not affected; times in logs"
                                + " and certificates are.");
    }

    @Test
    void a_clock_that_runs_faster_than_leases_allow_is_a_problem() {
        Finding finding = ClockCheck.check(at(0, 1, 0, 0), at(0, 1, SECOND, SECOND + SECOND / 20));
        assertThat(finding.messages())
                .containsExactly("n1: its clock runs 5.0 % faster than this machine's; leases allow 1 %");
    }

    @Test
    void slow_answers_are_not_used_to_judge_a_clock() {
        assertThat(ClockCheck.check(at(5_000, 4_000, 0, 0), at(0, 30, SECOND, SECOND + SECOND / 20))
                        .state())
                .isEqualTo(Finding.State.OK);
    }

    private static ClusterStatus at(long aheadMillis, long uncertainMillis, long localNanos, long nodeNanos) {
        NodeClock clock = new NodeClock(
                Duration.ofMillis(aheadMillis), Duration.ofMillis(uncertainMillis), nodeNanos, localNanos);
        NodeHealth health =
                new NodeHealth(true, List.of(), "/data", OptionalLong.empty(), Optional.empty(), Optional.of(clock));
        Node node = new Node("n1", "h:7401", "LEADER", true, 9, "", 0, "1", 2, 2, "", health, Optional.empty());
        return new ClusterStatus("test", Optional.of("n1"), 3, List.of(node), "", 0);
    }
}
