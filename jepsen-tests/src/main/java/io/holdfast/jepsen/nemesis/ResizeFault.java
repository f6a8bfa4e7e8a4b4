package io.holdfast.jepsen.nemesis;

import io.grpc.StatusRuntimeException;
import io.holdfast.jepsen.health.ReadyWatch;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.process.RepeatedAction;
import io.holdfast.v1.GetLockRequest;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Shrinks a cluster to one node and lets it grow beyond its first size, one member at a time, while clients read
 * without a pause. After each change, each member must grant a lock and answer a read. In the end the cluster has its
 * first members again. Three nodes pass through the sizes 3, 2, 1, 2, 1, 2, 3, 4, 5, 4, 3.
 */
final class ResizeFault {
    private static final int READERS = 4;
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration PAUSE = Duration.ofMillis(20);
    private static final Duration SERVICE_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(60);

    private final FaultTargets targets;
    private final RealCluster cluster;
    private final Random random;
    private final List<NodeProcess> first;
    private final Deque<NodeProcess> removed = new ArrayDeque<>();
    private final AtomicLong reads = new AtomicLong();
    private final List<String> violations = new ArrayList<>();
    private final StringBuilder sizes = new StringBuilder();

    private ResizeFault(FaultTargets targets, Random random) {
        this.targets = targets;
        this.cluster = targets.cluster();
        this.random = random;
        this.first = cluster.nodes();
    }

    /** Makes all changes before it returns, so other faults start only afterwards. */
    static Fault start(FaultTargets targets, Random random) {
        targets.heal();
        return new ResizeFault(targets, random).run();
    }

    private Fault run() {
        List<RepeatedAction> readers = Stream.generate(() -> new RepeatedAction(this::readAnywhere))
                .limit(READERS)
                .toList();
        sizes.append(first.size());
        try {
            for (int size : List.of(1, 2, 1, first.size() + 2, first.size())) {
                while (cluster.nodes().size() != size) {
                    change(cluster.nodes().size() < size);
                }
            }
        } finally {
            readers.forEach(RepeatedAction::stop);
        }
        return new Fault(
                "changed the number of members: " + sizes,
                () -> reads.get() == 0 ? "" : reads + " reads were answered meanwhile",
                violations);
    }

    private void change(boolean isGrowing) {
        int before = cluster.nodes().size();
        String what = isGrowing ? add() : remove();
        sizes.append(", ").append(cluster.nodes().size());
        for (NodeProcess node : cluster.nodes()) {
            Optional<String> failure = awaitService(node);
            if (failure.isPresent()) {
                violations.add(node.id() + " did not serve within " + SERVICE_TIMEOUT.toSeconds() + " s after " + what
                        + " (" + before + " to " + cluster.nodes().size() + " members): " + failure.get());
                node.kill(); // as its operator would, so that the run can continue
                targets.heal();
            }
        }
    }

    /** The first nodes return with empty disks, because the clients know only their addresses. */
    private String add() {
        NodeProcess node = removed.isEmpty() ? cluster.startNew() : cluster.startAgain(removed.pop());
        ClusterFaults.add(targets, node);
        return node.id() + " was added";
    }

    /** Removes a node that was added, or else a follower, or sometimes the leader. */
    private String remove() {
        NodeProcess node = cluster.nodes().stream()
                .filter(it -> !first.contains(it))
                .findFirst()
                .orElseGet(() -> random.nextInt(4) == 0
                        ? cluster.leader()
                        : cluster.followers().getFirst());
        ClusterFaults.remove(targets, node);
        int unused = node.awaitEnd(STOP_TIMEOUT);
        if (first.contains(node)) {
            cluster.setAside(node);
            removed.push(node);
        } else {
            cluster.forget(node);
        }
        return node.id() + " was removed";
    }

    /** {@return the last failure, if the node does not serve in time} */
    private static Optional<String> awaitService(NodeProcess node) {
        long deadline = System.nanoTime() + SERVICE_TIMEOUT.toNanos();
        while (true) {
            Optional<String> failure = ReadyWatch.acquire(node).or(() -> read(node));
            if (failure.isEmpty() || System.nanoTime() - deadline > 0) {
                return failure;
            }
            LockSupport.parkNanos(PAUSE.toNanos());
        }
    }

    private void readAnywhere() {
        List<NodeProcess> nodes = cluster.nodes();
        if (read(nodes.get(ThreadLocalRandom.current().nextInt(nodes.size()))).isEmpty()) {
            reads.incrementAndGet();
        } else {
            LockSupport.parkNanos(PAUSE.toNanos());
        }
    }

    /** {@return why a linearizable read has failed; empty if it was answered} */
    private static Optional<String> read(NodeProcess node) {
        try {
            var unused = node.wire()
                    .locks(READ_TIMEOUT)
                    .getLock(GetLockRequest.newBuilder().setName("resize").build());
            return Optional.empty();
        } catch (StatusRuntimeException e) {
            node.wire().channel().resetConnectBackoff();
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }
}
