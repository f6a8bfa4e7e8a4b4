package io.holdfast.bench.load;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The result of one round of a workload on one lock service.
 *
 * @param system the lock service
 * @param workload the {@link BenchWorkload#id id} of the workload
 * @param clients the number of callers, or of leases for a workload without callers
 * @param values the figures by name, in the order in which they are shown; the name contains the unit
 */
public record BenchResult(String system, String workload, int clients, Map<String, Double> values) {
    /** Copies the values. */
    public BenchResult {
        values = Collections.unmodifiableMap(new LinkedHashMap<>(values));
    }

    /**
     * {@return this result of a network with a round trip} The name of the lock service shows it, so that other results
     * are not taken for further rounds. Each time is also given as a multiple of the round trip.
     */
    public BenchResult withRoundTrip(int millis) {
        Map<String, Double> all = new LinkedHashMap<>();
        values.forEach((figure, value) -> {
            all.put(figure, value);
            if (figure.endsWith("Ms")) {
                all.put(figure.substring(0, figure.length() - "Ms".length()) + "Trips", value / millis);
            }
        });
        return new BenchResult(system + " at " + millis + " ms", workload, clients, all);
    }
}
