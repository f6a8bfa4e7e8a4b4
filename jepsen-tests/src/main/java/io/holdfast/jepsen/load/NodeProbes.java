package io.holdfast.jepsen.load;

import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Acquires locks at each node alone. The usual probe can change its node, and misses one that stops serving. */
public final class NodeProbes implements AutoCloseable {
    /** A transfer to a member that can serve takes less than a second, and more on a busy machine. */
    private static final Duration LONGEST = Duration.ofSeconds(6);

    private static final Duration PAUSE = Duration.ofMillis(100);

    private final Map<String, ServiceProbe> probes = new TreeMap<>();
    private final Consumer<String> violations;
    private final long beganNanos = System.nanoTime();

    /**
     * Starts to probe all nodes but one.
     *
     * @param violations gets a line for each node that has granted nothing for too long, when this object is closed
     */
    public NodeProbes(RealCluster cluster, NodeProcess excepted, Consumer<String> violations) {
        this.violations = violations;
        for (NodeProcess node : cluster.nodes()) {
            if (!node.equals(excepted)) {
                WireCaller caller = new WireCaller(List.of(node.wire()), 0, Duplicates.NONE);
                probes.put(node.id(), new ServiceProbe("probe-at-" + node.id(), caller, PAUSE));
            }
        }
    }

    @Override
    public void close() {
        long endNanos = System.nanoTime();
        probes.forEach((nodeId, probe) -> {
            probe.close();
            List<Long> times = new ArrayList<>(probe.served().values());
            times.add(endNanos);
            long last = beganNanos;
            long longest = 0;
            for (long time : times) {
                longest = Math.max(longest, time - last);
                last = time;
            }
            if (longest > LONGEST.toNanos()) {
                violations.accept(nodeId + " granted no lock for " + longest / 1_000_000
                        + " ms, although it reached a leader that could have continued");
            }
        });
    }
}
