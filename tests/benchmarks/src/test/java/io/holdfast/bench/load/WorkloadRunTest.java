package io.holdfast.bench.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class WorkloadRunTest {
    private static final Sizes SMALL = new Sizes(List.of(1, 8), 0, false, 1, 10, List.of(10), 1, 5, 200);

    private final List<BenchResult> results = new ArrayList<>();

    private BenchResult run(FakeLocks locks, BenchWorkload workload) throws Exception {
        new WorkloadRun("fake", locks, SMALL, results::add, () -> {}).run(workload);
        return results.get(results.size() - 1);
    }

    @Test
    void each_number_of_callers_has_its_own_result() throws Exception {
        run(new FakeLocks(0), BenchWorkload.DISTINCT_NAMES);
        assertThat(results).extracting(BenchResult::clients).containsExactly(1, 8);
        assertThat(results).allSatisfy(result -> {
            assertThat(result.values().get("pairsPerSecond")).isPositive();
            assertThat(result.values().get("errors")).isZero();
        });
    }

    @Test
    void a_handover_before_the_lease_has_ended_counts_as_early() throws Exception {
        assertThat(run(new FakeLocks(500), BenchWorkload.EXPIRY).values()).containsEntry("early", 5.0);
        assertThat(run(new FakeLocks(0), BenchWorkload.EXPIRY).values()).containsEntry("early", 0.0);
    }

    @Test
    void a_pause_of_the_service_counts_for_all_requests_that_were_due_meanwhile() throws Exception {
        FakeLocks locks = new FakeLocks(0);
        locks.stopFor(500);
        BenchResult result = run(locks, BenchWorkload.FIXED_RATE);
        // Half of the second's pairs were due then, and waited for a quarter of a second on average.
        assertThat(result.values().get("pairsPerSecond")).isEqualTo(200);
        assertThat(result.values().get("p99Ms")).isGreaterThan(400);
        assertThat(result.values().get("maxMs")).isGreaterThan(450);
    }

    @Test
    void random_arrivals_have_the_rate_on_average_and_gaps_of_many_lengths() throws Exception {
        Arrivals arrivals = Arrivals.random(100);
        long[] times =
                LongStream.generate(() -> arrivals.next().nanos()).limit(10_001).toArray();
        long shortGaps = IntStream.range(1, times.length)
                .filter(i -> times[i] - times[i - 1] < 1_000_000)
                .count();

        assertThat(times[10_000] / 1e9).isBetween(95.0, 105.0);
        assertThat(shortGaps).as("1 - e^-0.1 of them").isBetween(850L, 1_050L);
        assertThat(run(new FakeLocks(0), BenchWorkload.RANDOM_ARRIVALS).values().get("pairsPerSecond"))
                .isBetween(150.0, 250.0);
    }

    @Test
    void times_are_also_given_as_multiples_of_a_round_trip() {
        BenchResult result = new BenchResult("etcd", "W14", 30, Map.of("p50Ms", 100.0, "errors", 0.0));

        assertThat(result.withRoundTrip(40))
                .isEqualTo(new BenchResult(
                        "etcd at 40 ms", "W14", 30, Map.of("p50Ms", 100.0, "p50Trips", 2.5, "errors", 0.0)));
    }

    @Test
    void a_service_without_a_leader_is_not_asked_to_kill_its_leader() {
        assertThat(BenchWorkload.LEADER_KILL.suits(new FakeLocks(0))).isFalse();
        assertThat(BenchWorkload.RENEWALS.suits(new FakeLocks(0))).isTrue();
    }
}
