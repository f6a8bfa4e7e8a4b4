package io.holdfast.jepsen.process;

import io.holdfast.v1.GetNodeStatusResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.awaitility.core.ConditionTimeoutException;

/** Waits once until all nodes of a cluster follow one leader, and have caught up with it. */
final class CatchUpWait {
    private static final int MAX_PERIODS = 4;
    private static final long UNKNOWN = -1;

    private final RealCluster cluster;

    /**
     * The applied index of the leader at the first check. It stays fixed, because followers are always a little behind
     * while new entries arrive.
     */
    private final AtomicLong goal = new AtomicLong(UNKNOWN);

    CatchUpWait(RealCluster cluster) {
        this.cluster = cluster;
    }

    /** Throws a {@link ConditionTimeoutException} if a node is late. */
    void await(Duration timeout) {
        RealCluster.await("all nodes follow one leader and have caught up")
                .atMost(timeout)
                .until(this::isHealthy);
    }

    /**
     * Waits for one period, and for up to three more if the slowest node applies a quarter of its backlog in each. That
     * node shares the processors with clients that call without a pause, so its speed depends mostly on the machine.
     *
     * @return the progress of each node, if one is late
     */
    Optional<String> whileItProgresses(Duration period) {
        long first = lowestAppliedIndex();
        for (int periods = 1; ; periods++) {
            try {
                await(period);
                return Optional.empty();
            } catch (ConditionTimeoutException _) {
                if (!getsAnotherPeriod(periods, goal.get() - first, lowestAppliedIndex() - first)) {
                    return Optional.of(describeDelay(period.multipliedBy(periods)));
                }
            }
        }
    }

    /** {@return whether a node may continue that has applied these entries of its backlog in these periods} */
    static boolean getsAnotherPeriod(int periods, long backlog, long applied) {
        return periods < MAX_PERIODS && backlog > 0 && applied * MAX_PERIODS >= backlog * periods;
    }

    String describeDelay(Duration waited) {
        return "a node has not caught up " + waited.toSeconds() + " s after the last fault: "
                + cluster.nodes().stream().map(CatchUpWait::progress).collect(Collectors.joining(", "));
    }

    private static String progress(NodeProcess node) {
        return node.id()
                + node.status()
                        .map(status -> " has applied log index " + status.getAppliedIndex() + " and follows "
                                + (status.getLeaderId().isEmpty() ? "no leader" : status.getLeaderId()))
                        .orElse(" does not answer");
    }

    private long lowestAppliedIndex() {
        return cluster.nodes().stream()
                .flatMap(node -> node.status().stream())
                .mapToLong(GetNodeStatusResponse::getAppliedIndex)
                .min()
                .orElse(0);
    }

    private boolean isHealthy() {
        List<NodeProcess> nodes = cluster.nodes();
        nodes.forEach(node -> node.crash().ifPresent(exit -> {
            throw new IllegalStateException(node.id() + " ended by itself with exit code " + exit);
        }));
        List<GetNodeStatusResponse> all =
                nodes.stream().flatMap(node -> node.status().stream()).toList();
        int knownToAll = all.stream()
                .mapToInt(GetNodeStatusResponse::getFeatureLevelKnown)
                .min()
                .orElse(0);
        Optional<GetNodeStatusResponse> leader = cluster.presentLeader()
                .flatMap(NodeProcess::status)
                // A new or upgraded cluster writes one more entry, which raises the feature level.
                .filter(status -> status.getFeatureLevel() >= knownToAll);
        if (leader.isEmpty() || all.size() < nodes.size()) {
            return false;
        }
        goal.compareAndSet(UNKNOWN, leader.get().getAppliedIndex());
        return all.stream()
                .allMatch(status -> status.getLeaderId().equals(leader.get().getNodeId())
                        && status.getAppliedIndex() >= goal.get());
    }
}
