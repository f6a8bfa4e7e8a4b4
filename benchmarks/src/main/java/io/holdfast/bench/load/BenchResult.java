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
}
