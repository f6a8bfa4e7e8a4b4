package io.holdfast.jepsen.nemesis;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The schedule of a run. */
class FaultTimingTest {
    private static final Duration TIME = Duration.ofMinutes(5);
    private static final List<String> NAMES = List.of("leader-kill", "partition-halves");

    @Test
    void the_same_seed_gives_the_same_plan_and_another_seed_a_different_one() {
        assertThat(FaultTiming.plan(NAMES, TIME, 1)).isEqualTo(FaultTiming.plan(NAMES, TIME, 1));
        assertThat(FaultTiming.plan(NAMES, TIME, 1)).isNotEqualTo(FaultTiming.plan(NAMES, TIME, 2));
    }

    @Test
    void every_nemesis_causes_faults_repeatedly_until_the_end_and_not_afterwards() {
        List<FaultTiming> plan = FaultTiming.plan(NAMES, TIME, 3);

        assertThat(plan).extracting(FaultTiming::nemesis).containsAll(NAMES);
        assertThat(plan).hasSizeGreaterThan(40);
        assertThat(plan).allMatch(it -> it.atMillis() + it.lastsMillis() <= TIME.toMillis());
    }

    @Test
    void a_disk_stall_lasts_1_to_30_seconds() {
        List<FaultTiming> stalls = FaultTiming.plan(List.of("disk-stall"), Duration.ofHours(1), 5);

        assertThat(stalls).allMatch(it -> it.lastsMillis() < 30_000);
        assertThat(stalls).anyMatch(it -> it.lastsMillis() < 5_000);
        assertThat(stalls).anyMatch(it -> it.lastsMillis() > 25_000);
    }

    @Test
    void two_faults_of_one_nemesis_leave_time_for_an_election_in_between() {
        List<FaultTiming> kills = FaultTiming.plan(List.of("leader-kill"), TIME, 4);

        for (int i = 1; i < kills.size(); i++) {
            assertThat(kills.get(i).atMillis())
                    .isGreaterThanOrEqualTo(
                            kills.get(i - 1).atMillis() + kills.get(i - 1).lastsMillis() + 2_000);
        }
    }
}
