package io.holdfast.jepsen.run;

import static java.util.stream.Collectors.groupingBy;

import io.holdfast.jepsen.evidence.FinalState.NodeState;
import io.holdfast.jepsen.evidence.FinalState.SeenMembers;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.process.RepeatedAction;
import io.holdfast.v1.GetNodeStatusResponse;
import io.holdfast.v1.Member;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * Reads the states of all nodes during a run. A later snapshot of the leader may correct a node with a wrong state, so
 * it is not enough to compare the states at the end.
 */
final class StateWatch implements AutoCloseable {
    private static final Duration INTERVAL = Duration.ofMillis(400);

    private final RealCluster cluster;
    private final Queue<NodeState> seen = new ConcurrentLinkedQueue<>();
    private final Queue<SeenMembers> members = new ConcurrentLinkedQueue<>();
    private final RepeatedAction loop;

    /** Starts to read. */
    StateWatch(RealCluster cluster) {
        this.cluster = cluster;
        AtomicInteger rounds = new AtomicInteger();
        this.loop = new RepeatedAction(() -> watch(rounds.getAndIncrement()));
    }

    private void watch(int round) {
        // All at the same time, because only states at the same log index can be compared.
        cluster.nodes().stream()
                .map(node -> CompletableFuture.runAsync(() -> read(node, round), Thread::startVirtualThread))
                .toList()
                .forEach(CompletableFuture::join);
        LockSupport.parkNanos(INTERVAL.toNanos());
    }

    private void read(NodeProcess node, int round) {
        node.wire().statusWithDigest().ifPresent(status -> {
            state(node, status).ifPresent(seen::add);
            // A node that is not a member yet, or is stopping, reports the members in its configuration.
            if (status.getWaiting().isEmpty() && status.getTerm() > 0) {
                List<String> ids = status.getMembersList().stream()
                        .map(Member::getNodeId)
                        .sorted()
                        .toList();
                members.add(new SeenMembers(round, node.id(), status.getAppliedIndex(), ids));
            }
        });
    }

    /** {@return the state of a node; empty if it does not answer} */
    static Optional<NodeState> replica(NodeProcess node) {
        return node.wire().statusWithDigest().flatMap(status -> state(node, status));
    }

    private static Optional<NodeState> state(NodeProcess node, GetNodeStatusResponse status) {
        return status.getDigest().isEmpty()
                ? Optional.empty()
                : Optional.of(new NodeState(node.id(), status.getAppliedIndex(), status.getDigest()));
    }

    /** {@return the members that the nodes have reported, in the order of time} */
    List<SeenMembers> members() {
        return List.copyOf(members);
    }

    /** {@return the states at all log indexes at which several nodes were seen} */
    List<NodeState> comparable() {
        return seen.stream().collect(groupingBy(NodeState::appliedIndex)).values().stream()
                .filter(same -> same.stream().map(NodeState::node).distinct().count() > 1)
                .flatMap(List::stream)
                .distinct()
                .toList();
    }

    /** Stops after the present check. */
    @Override
    public void close() {
        loop.finish();
    }
}
