package io.holdfast.bench.report;

import io.holdfast.bench.load.BenchResult;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The results of all rounds of one workload on one lock service.
 *
 * @param system the lock service
 * @param workload the workload
 * @param clients the number of callers or leases
 * @param rounds the number of rounds
 * @param figures the figures by name
 */
public record RoundSummary(String system, String workload, int clients, int rounds, Map<String, Spread> figures) {
    /**
     * One figure in all rounds.
     *
     * @param median the median
     * @param least the lowest value
     * @param most the highest value
     */
    record Spread(double median, double least, double most) {
        static Spread of(List<Double> values) {
            List<Double> sorted = values.stream().sorted().toList();
            int middle = sorted.size() / 2;
            double median =
                    sorted.size() % 2 == 1 ? sorted.get(middle) : (sorted.get(middle - 1) + sorted.get(middle)) / 2;
            return new Spread(median, sorted.get(0), sorted.get(sorted.size() - 1));
        }
    }

    private record Key(String workload, int clients, String system) {}

    /** {@return a summary for each workload, number of callers and lock service, in the order of the results} */
    public static List<RoundSummary> of(List<BenchResult> results) {
        Map<Key, List<BenchResult>> groups = new LinkedHashMap<>();
        for (BenchResult result : results) {
            groups.computeIfAbsent(
                            new Key(result.workload(), result.clients(), result.system()), key -> new ArrayList<>())
                    .add(result);
        }
        return groups.values().stream().map(RoundSummary::together).toList();
    }

    private static RoundSummary together(List<BenchResult> rounds) {
        BenchResult first = rounds.get(0);
        Map<String, Spread> figures = new LinkedHashMap<>();
        for (String figure : first.values().keySet()) {
            figures.put(
                    figure,
                    Spread.of(rounds.stream()
                            .filter(round -> round.values().containsKey(figure))
                            .map(round -> round.values().get(figure))
                            .toList()));
        }
        return new RoundSummary(first.system(), first.workload(), first.clients(), rounds.size(), figures);
    }
}
