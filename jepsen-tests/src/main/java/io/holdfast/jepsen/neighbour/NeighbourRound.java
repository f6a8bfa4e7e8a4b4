package io.holdfast.jepsen.neighbour;

import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.NodeUsage;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.process.TestPrincipals;
import io.holdfast.jepsen.wire.WireCredentials;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.BinaryOperator;
import java.util.function.BooleanSupplier;

/**
 * One neighbour beside quiet clients at each port of the leader and of a follower. No node may end or report that its
 * overload protection has failed, each quiet client must be served in time, and a node with a port that does not serve
 * must not be ready. Used by one thread.
 */
public final class NeighbourRound {
    /** Nodes know after five seconds that they do not serve. This is the time beyond the TTL that they get for it. */
    private static final Duration READY_MARGIN = Duration.ofSeconds(3);

    /** For the script of a neighbour that the node slows down. */
    private static final Duration TIMEOUT = Duration.ofSeconds(40);

    /** The longest session that the ZooKeeper port grants. */
    public static final int MAX_TTL_SECONDS = 40;

    private final RealCluster cluster;
    private final Noise noise;
    private final Duration grace;
    private final long term;
    private final int earlierCrashes;
    private final QuietClients quiet;
    private final List<ReadinessWatch> readiness = new ArrayList<>();
    private final List<HeapLog> heaps;
    private final Map<NodeProcess, OverloadCounters> earlierCounters = new LinkedHashMap<>();
    private final Map<QuietRole, Duration> pauses = new LinkedHashMap<>();
    private final Neighbour neighbour;

    /**
     * What happened in a round.
     *
     * @param noise what the neighbour did
     * @param pauses the longest time that each quiet client needed for a renewal, or to acquire and release a lock
     * @param liveHeapPercent the most heap of a node after a full garbage collection; 0 if there was none
     * @param peakHeapPercent the most heap of a node after any collection, which includes old garbage; 0 if unknown
     * @param countedRenewals the renewals that the nodes have counted; 0 if their version has no metrics for renewals
     * @param effect what the nodes did for the neighbour; empty if they sent it nothing
     * @param violations the broken rules
     * @param isClean whether the cluster can be used for another round
     */
    public record Result(
            Noise noise,
            Map<QuietRole, Duration> pauses,
            int liveHeapPercent,
            int peakHeapPercent,
            long countedRenewals,
            String effect,
            List<String> violations,
            boolean isClean) {}

    /**
     * {@return three nodes with all ports, and a log of their heap}
     *
     * @param isSecure whether all ports use TLS, and all requests need credentials
     * @param settings further lines of the configuration
     */
    public static RealCluster startCluster(Path folder, JavaCommand java, boolean isSecure, String settings) {
        String all = settings + RealCluster.WITH_HTTP_PORT + RealCluster.WITH_METRICS_PORT;
        RealCluster cluster =
                RealCluster.start(folder, 3, java.with(HeapLog.OPTION), all + (isSecure ? RealCluster.WITH_TLS : ""));
        try {
            if (isSecure) {
                TestPrincipals.requireCredentials(cluster);
            }
            return cluster;
        } catch (RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    /**
     * Starts the quiet clients, and then the neighbour.
     *
     * @param cluster its nodes need {@link RealCluster#WITH_HTTP_PORT} and {@link RealCluster#WITH_METRICS_PORT}
     * @param ttl of the quiet clients: whole seconds, from 4 to 40
     * @param random chooses the follower and the names
     */
    public NeighbourRound(RealCluster cluster, Noise noise, Duration ttl, Random random) {
        this.cluster = cluster;
        this.noise = noise;
        grace = ttl.plus(READY_MARGIN);
        earlierCrashes = crashes();
        String name = "noisy-" + Integer.toHexString(random.nextInt());
        WireCredentials credentials = TestPrincipals.forApplication(cluster, name);
        cluster.nodes().forEach(node -> earlierCounters.put(node, OverloadCounters.of(node)));
        quiet = new QuietClients(cluster, ttl, random);
        for (NodeProcess node : quiet.nodes()) {
            List<QuietClient> holders =
                    quiet.holders().stream().filter(it -> it.isAt(node)).toList();
            readiness.add(new ReadinessWatch(node, quiet.credentials(), holders, grace));
        }
        term = cluster.term();
        heaps = cluster.nodes().stream().map(HeapLog::new).toList();
        neighbour = new Neighbour(noise, noise.port().address(quiet.node(noise.isAtLeader())), credentials, name);
    }

    /** Returns some time after the neighbour has done each part of its script once, or when the verdict is certain. */
    public void run(Duration time) {
        await(TIMEOUT, neighbour::hasPeaked);
        await(time, () -> false);
    }

    /**
     * Measures the live heap with a full garbage collection in each node, while the neighbour continues. The harness
     * causes the pauses of these collections, so they do not count. Does nothing if a client was harmed already.
     */
    public void measureLiveHeap() {
        awaitService();
        if (isDecided() || quiet.all().stream().anyMatch(client -> client.harm().isPresent())) {
            return;
        }
        recordPauses();
        cluster.nodes().forEach(NodeUsage::collectGarbage);
        awaitService();
        if (!isDecided()) {
            quiet.all().forEach(QuietClient::forgetHarm);
        }
    }

    private void recordPauses() {
        for (QuietClient client : quiet.all()) {
            pauses.merge(client.role(), client.longestPause(), BinaryOperator.maxBy(Duration::compareTo));
        }
    }

    /** Stops the neighbour, removes its data, waits until each quiet client is served again, and stops them too. */
    public Result finish() {
        String effect = neighbour.traffic().answers().sum() == 0 ? "" : neighbour.effect();
        List<String> findings = isDecided() ? examineNodes() : List.of();
        neighbour.stop();
        awaitService();
        boolean isClean = !isDecided() && neighbour.cleanUp();
        awaitService();
        recordPauses();
        List<String> violations = new ArrayList<>();
        if (crashes() > earlierCrashes) {
            cluster.nodes().stream()
                    .filter(node -> !node.crashes().isEmpty())
                    .forEach(node -> violations.add(node.id() + " ended by itself: " + node.logTail(1)));
        }
        readiness.forEach(watch -> watch.stop().ifPresent(violations::add));
        violations.addAll(quiet.stop());
        long countedRenewals = 0;
        for (var earlier : earlierCounters.entrySet()) {
            OverloadCounters counters = OverloadCounters.of(earlier.getKey());
            violations.addAll(counters.violationsSince(earlier.getValue()));
            countedRenewals += counters.renewalsSince(earlier.getValue());
        }
        if (!violations.isEmpty()) {
            violations.addAll(findings);
        }
        long elections = effect.isEmpty() ? 0 : cluster.term() - term;
        return new Result(
                noise,
                Collections.unmodifiableMap(pauses),
                heaps.stream().mapToInt(HeapLog::livePercent).max().orElse(0),
                heaps.stream().mapToInt(HeapLog::peakPercent).max().orElse(0),
                countedRenewals,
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
        await(TIMEOUT.plus(grace), () -> quiet.areServedSince(now));
    }

    /** {@return whether a node has ended, or a client has waited so long that readiness was checked, too} */
    private boolean isDecided() {
        return crashes() > earlierCrashes
                || quiet.all().stream().anyMatch(client -> client.wasLateBy(READY_MARGIN.plusSeconds(1)));
    }

    private void await(Duration timeout, BooleanSupplier condition) {
        QuietClients.poll(timeout, () -> condition.getAsBoolean() || isDecided());
    }

    private int crashes() {
        return cluster.nodes().stream().mapToInt(node -> node.crashes().size()).sum();
    }
}
