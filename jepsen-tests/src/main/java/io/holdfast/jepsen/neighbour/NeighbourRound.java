package io.holdfast.jepsen.neighbour;

import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * One neighbour beside quiet clients at each port of the leader and of a follower. No node may end, each quiet client
 * must be served in time, and a node with a port that does not serve must not be ready. Used by one thread.
 */
public final class NeighbourRound {
    /** Nodes know after five seconds that they do not serve. This is the time beyond the TTL that they get for it. */
    private static final Duration READY_MARGIN = Duration.ofSeconds(3);

    /** For the script of a neighbour that the node slows down, and for the start of the quiet clients. */
    private static final Duration TIMEOUT = Duration.ofSeconds(40);

    /** An acquire has no priority over the neighbour, unlike a renewal, so it may take several TTLs. */
    private static final int MAX_WAIT_TTLS = 3;

    /** The longest session that the ZooKeeper port grants. */
    public static final int MAX_TTL_SECONDS = 40;

    private static final Duration POLL = Duration.ofMillis(50);

    private final RealCluster cluster;
    private final Noise noise;
    private final Duration grace;
    private final long term;
    private final int earlierCrashes;
    private final List<QuietClient> quiet = new ArrayList<>();
    private final List<ReadinessWatch> readiness = new ArrayList<>();
    private final List<HeapLog> heaps;
    private final Neighbour neighbour;

    /**
     * What happened in a round.
     *
     * @param noise what the neighbour did
     * @param longestPause the longest time that a quiet client needed for a renewal, or to acquire and release a lock
     * @param victim that client
     * @param longestRenewal the longest time that a quiet client needed for a renewal
     * @param peakHeapMib the most heap of a node after a garbage collection; 0 if unknown
     * @param effect what the nodes did for the neighbour; empty if they sent it nothing
     * @param violations the broken rules
     * @param isClean whether the cluster can be used for another round
     */
    public record Result(
            Noise noise,
            Duration longestPause,
            String victim,
            Duration longestRenewal,
            int peakHeapMib,
            String effect,
            List<String> violations,
            boolean isClean) {}

    /** {@return three nodes with default settings, all ports, and a log of their heap} */
    public static RealCluster startCluster(Path folder, JavaCommand java) {
        return RealCluster.start(folder, 3, java.with(HeapLog.OPTION), RealCluster.WITH_HTTP_PORT);
    }

    /**
     * Starts the quiet clients, and then the neighbour.
     *
     * @param cluster its nodes need {@link RealCluster#WITH_HTTP_PORT}
     * @param ttl of the quiet clients: whole seconds, from 4 to 40
     * @param random chooses the follower and the names
     */
    public NeighbourRound(RealCluster cluster, Noise noise, Duration ttl, Random random) {
        this.cluster = cluster;
        this.noise = noise;
        grace = ttl.plus(READY_MARGIN);
        earlierCrashes = crashes();
        NodeProcess leader = cluster.leader();
        List<NodeProcess> others =
                cluster.nodes().stream().filter(node -> node != leader).toList();
        NodeProcess follower = others.isEmpty() ? leader : others.get(random.nextInt(others.size()));
        String id = Integer.toHexString(random.nextInt());
        List<NodeProcess> used = Stream.of(leader, follower).distinct().toList();
        Duration maxWait = Duration.ofSeconds(Math.min(MAX_WAIT_TTLS * ttl.toSeconds(), MAX_TTL_SECONDS));
        for (NodeProcess node : used) {
            for (ClientPort port : ClientPort.values()) {
                quiet.add(new QuietClient(port, node, true, ttl, "quiet-" + id));
                quiet.add(new QuietClient(port, node, false, maxWait, "quiet-" + id));
            }
        }
        // The first requests to a new node load classes. No neighbour causes that delay.
        for (int step = 0; step < 2; step++) {
            long now = System.nanoTime();
            poll(TIMEOUT, () -> areServedSince(now));
        }
        quiet.forEach(QuietClient::forgetHarm);
        for (NodeProcess node : used) {
            readiness.add(new ReadinessWatch(
                    node, quiet.stream().filter(it -> it.isHolderAt(node)).toList(), grace));
        }
        term = term();
        heaps = cluster.nodes().stream().map(HeapLog::new).toList();
        neighbour = new Neighbour(noise, noise.port().address(noise.isAtLeader() ? leader : follower), "noisy-" + id);
    }

    /** Returns some time after the neighbour has done each part of its script once, or when the verdict is certain. */
    public void run(Duration time) {
        await(TIMEOUT, neighbour::hasPeaked);
        await(time, () -> false);
    }

    /** Stops the neighbour, removes its data, waits until each quiet client is served again, and stops them too. */
    public Result finish() {
        String effect = neighbour.traffic().bytes().sum() == 0 ? "" : neighbour.effect();
        List<String> findings = isDecided() ? examineNodes() : List.of();
        neighbour.stop();
        awaitService();
        boolean isClean = !isDecided() && neighbour.cleanUp();
        awaitService();
        QuietClient victim = quiet.stream()
                .max(Comparator.comparing(QuietClient::longestPause))
                .orElseThrow();
        Duration pause = victim.longestPause();
        Duration renewal = quiet.stream()
                .filter(QuietClient::isHolder)
                .map(QuietClient::longestPause)
                .max(Duration::compareTo)
                .orElseThrow();
        List<String> violations = new ArrayList<>();
        if (crashes() > earlierCrashes) {
            cluster.nodes().stream()
                    .filter(node -> !node.crashes().isEmpty())
                    .forEach(node -> violations.add(node.id() + " ended by itself: " + node.logTail(1)));
        }
        readiness.forEach(watch -> watch.stop().ifPresent(violations::add));
        quiet.forEach(client -> client.harm().ifPresent(violations::add));
        quiet.forEach(QuietClient::stop);
        if (!violations.isEmpty()) {
            violations.addAll(findings);
        }
        long elections = effect.isEmpty() ? 0 : term() - term;
        return new Result(
                noise,
                pause,
                victim.toString(),
                renewal,
                heaps.stream().mapToInt(HeapLog::peakMib).max().orElse(0),
                effect + (elections > 0 ? ", " + elections + " elections" : ""),
                List.copyOf(violations),
                isClean && violations.isEmpty());
    }

    /** A stall is seldom repeated, so its cause must be recorded while it lasts. */
    private List<String> examineNodes() {
        List<String> findings = new ArrayList<>();
        for (NodeProcess node : cluster.nodes()) {
            node.status().ifPresent(status -> {
                node.dumpThreads();
                findings.add(node.id() + " had applied log index " + status.getAppliedIndex()
                        + "; its log has the stacks of its threads");
            });
        }
        return findings;
    }

    private void awaitService() {
        long now = System.nanoTime();
        await(TIMEOUT.plus(grace), () -> areServedSince(now));
    }

    private boolean areServedSince(long nanoTime) {
        return quiet.stream().allMatch(client -> client.wasServedSince(nanoTime));
    }

    /** {@return whether a node has ended, or a client has waited so long that readiness was checked, too} */
    private boolean isDecided() {
        return crashes() > earlierCrashes
                || quiet.stream().anyMatch(client -> client.wasLateBy(READY_MARGIN.plusSeconds(1)));
    }

    private void await(Duration timeout, BooleanSupplier condition) {
        poll(timeout, () -> condition.getAsBoolean() || isDecided());
    }

    private static void poll(Duration timeout, BooleanSupplier condition) {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!condition.getAsBoolean() && System.nanoTime() - deadline < 0) {
            LockSupport.parkNanos(POLL.toNanos());
        }
    }

    private int crashes() {
        return cluster.nodes().stream().mapToInt(node -> node.crashes().size()).sum();
    }

    private long term() {
        return cluster.nodes().stream()
                .flatMap(node -> node.status().stream())
                .mapToLong(status -> status.getTerm())
                .max()
                .orElse(0);
    }
}
