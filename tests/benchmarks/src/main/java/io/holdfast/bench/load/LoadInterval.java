package io.holdfast.bench.load;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.HdrHistogram.Histogram;

/**
 * The measurements of a load during some seconds.
 *
 * @param seconds the length of the measurement
 * @param latencies the latencies of all successful steps, in ns
 * @param byCaller the number of steps of each caller
 * @param errors the number of steps that failed
 * @param longestGapNanos the longest time in which no caller got an answer
 */
record LoadInterval(double seconds, Histogram latencies, List<Long> byCaller, long errors, long longestGapNanos) {
    /** {@return the figures that all loads have} */
    Map<String, Double> figures(String rateName) {
        Map<String, Double> figures = new LinkedHashMap<>();
        figures.put(rateName, latencies.getTotalCount() / seconds);
        figures.put("p50Ms", millis(50));
        figures.put("p99Ms", millis(99));
        figures.put("maxMs", latencies.getMaxValue() / 1e6);
        figures.put("errors", (double) errors);
        return figures;
    }

    double millis(double percentile) {
        return latencies.getValueAtPercentile(percentile) / 1e6;
    }

    /** {@return the highest number of steps of a caller divided by the lowest} */
    double unfairness() {
        return (double) Collections.max(byCaller) / Math.max(1, Collections.min(byCaller));
    }
}
