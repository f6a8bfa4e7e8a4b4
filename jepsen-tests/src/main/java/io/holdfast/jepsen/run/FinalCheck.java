package io.holdfast.jepsen.run;

import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.jepsen.evidence.FinalState;
import io.holdfast.jepsen.evidence.FinalState.NodeState;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** Waits at the end of a run until nothing changes any more, and reads the state of the cluster. */
final class FinalCheck {
    /** All leases and waits of the clients are over long before. What is left then is a leak. */
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private static final long POLL_MILLIS = 100;

    private FinalCheck() {}

    private interface Reading<T> {
        T read() throws InterruptedException;
    }

    static FinalState run(
            RealCluster cluster, HoldfastClient operator, StateWatch states, String prefix, List<String> late)
            throws InterruptedException {
        List<String> leaks = await(() -> leaks(operator, prefix), List::isEmpty);
        // Otherwise each read of the state would add an entry to the log.
        states.close();
        List<NodeState> replicas = await(
                () -> cluster.nodes().stream()
                        .map(node -> StateWatch.replica(node).orElse(new NodeState(node.id(), -1, "")))
                        .toList(),
                all -> all.stream()
                                .mapToLong(NodeState::appliedIndex)
                                .distinct()
                                .count()
                        == 1);
        List<String> complaints = new ArrayList<>(cluster.complaints());
        for (NodeProcess node : cluster.nodes()) {
            node.crashes().forEach(exit -> complaints.add(node.id() + " had ended by itself with exit code " + exit));
        }
        return new FinalState(leaks, replicas, states.comparable(), complaints, late, states.members());
    }

    /** Returns the first result that is as expected, or the last one before the timeout. */
    private static <T> T await(Reading<T> reading, Predicate<T> isExpected) throws InterruptedException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        T seen = reading.read();
        while (!isExpected.test(seen) && System.nanoTime() - deadline < 0) {
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            seen = reading.read();
        }
        return seen;
    }

    private static List<String> leaks(HoldfastClient operator, String prefix) throws InterruptedException {
        try {
            return operator.list(prefix, false).stream()
                    .map(lock -> lock.name() + " held by " + lock.holders() + ", with these clients waiting: "
                            + lock.waiters())
                    .toList();
        } catch (HoldfastException e) {
            return List.of("no node answers: " + e);
        }
    }
}
