package io.holdfast.jepsen.support;

import static org.awaitility.Awaitility.await;

import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The processor use of an idle cluster.
 *
 * @param percentOfOneCore processor time of each node during the measurement; the leader is marked
 */
public record IdleCost(Map<String, Double> percentOfOneCore) {
    /** Measures for the given time. */
    public static IdleCost of(RealCluster cluster, Duration span) {
        String leader = cluster.leader().id();
        Map<String, Duration> before = new TreeMap<>();
        cluster.nodes().forEach(node -> before.put(node.id(), NodeUsage.cpuTime(node)));
        // The test measures this idle time.
        await().pollDelay(span).atMost(span.plusSeconds(10)).until(() -> true);
        Map<String, Double> percent = new TreeMap<>();
        for (NodeProcess node : cluster.nodes()) {
            double used = NodeUsage.cpuTime(node).minus(before.get(node.id())).toNanos();
            percent.put(node.id() + (node.id().equals(leader) ? " (leader)" : ""), 100 * used / span.toNanos());
        }
        return new IdleCost(percent);
    }

    double worst() {
        return percentOfOneCore.values().stream()
                .mapToDouble(Double::doubleValue)
                .max()
                .orElseThrow();
    }

    @Override
    public String toString() {
        return "idle, % of one core: "
                + percentOfOneCore.entrySet().stream()
                        .map(e -> String.format(Locale.ROOT, "%s %.1f", e.getKey(), e.getValue()))
                        .collect(Collectors.joining(", "));
    }
}
