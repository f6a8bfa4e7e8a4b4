package io.holdfast.jepsen.process;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/** A killed node is down until it listens again. Beside many clients, its JVM can need 15 s for that. */
public final class NodeStarts {
    private static final Duration POLL = Duration.ofMillis(100);

    private NodeStarts() {}

    /**
     * Waits on another thread, so that further faults can hit the nodes that are starting.
     *
     * @param nodes only the nodes that are starting now count
     * @param longest the longest time to wait
     * @return when the last of them listened or ended, in terms of {@link System#nanoTime()}
     */
    public static CompletableFuture<Long> endOf(List<NodeProcess> nodes, Duration longest) {
        long deadline = System.nanoTime() + longest.toNanos();
        List<NodeProcess> starting =
                new ArrayList<>(nodes.stream().filter(NodeProcess::isStarting).toList());
        return CompletableFuture.supplyAsync(
                () -> {
                    while (!starting.isEmpty() && System.nanoTime() - deadline < 0) {
                        LockSupport.parkNanos(POLL.toNanos());
                        starting.removeIf(node -> !node.isStarting());
                    }
                    return System.nanoTime();
                },
                Thread.ofPlatform().daemon().name("node-starts")::start);
    }
}
