package io.holdfast.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.bench.load.BenchResult;
import io.holdfast.bench.report.RoundSummary.Spread;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RoundSummaryTest {
    private static final List<RoundSummary> SUMMARIES = RoundSummary.of(
            List.of(pairs("etcd", 1, 190), pairs("holdfast", 1, 300), pairs("etcd", 1, 250), pairs("etcd", 1, 200)));

    private static BenchResult pairs(String system, int clients, double pairsPerSecond) {
        return new BenchResult(system, "W1", clients, Map.of("pairsPerSecond", pairsPerSecond));
    }

    @Test
    void rounds_become_a_median_with_its_extremes() {
        RoundSummary etcd = SUMMARIES.get(0);
        assertThat(etcd.rounds()).isEqualTo(3);
        assertThat(etcd.figures()).containsEntry("pairsPerSecond", new Spread(200, 190, 250));
    }

    @Test
    void scripts_read_the_median_under_the_name_of_the_figure() {
        assertThat(JsonLines.summary(SUMMARIES.get(0)))
                .isEqualTo("{\"system\":\"etcd\",\"workload\":\"W1\",\"clients\":1,\"rounds\":3,"
                        + "\"pairsPerSecond\":200.0,\"pairsPerSecondLeast\":190.0,\"pairsPerSecondMost\":250.0}");
    }

    @Test
    void a_table_has_a_line_for_each_system() {
        assertThat(Tables.of(SUMMARIES).lines().toList())
                .contains(
                        "| system   | clients | pairsPerSecond  |",
                        "| etcd     | 1       | 200 (190 – 250) |",
                        "| holdfast | 1       | 300             |");
    }
}
