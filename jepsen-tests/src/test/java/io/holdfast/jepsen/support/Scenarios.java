package io.holdfast.jepsen.support;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static org.awaitility.Awaitility.await;

import io.holdfast.client.HoldfastClient;
import io.holdfast.jepsen.load.ClientCaller;
import io.holdfast.jepsen.load.ServiceProbe;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.wire.WireClient;
import io.holdfast.jepsen.wire.WireConnection;
import io.holdfast.jepsen.wire.WireGrant;
import io.holdfast.v1.AcquireRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Scenarios and clients that several tests use. */
public final class Scenarios {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private Scenarios() {}

    /** {@return the grant of a waiter with the given TTL, if the lock is released after the given wait} */
    public static WireGrant longWait(RealCluster cluster, Duration ttl, Duration wait) throws Exception {
        WireConnection leader = cluster.leader().wire();
        var client = new WireClient(() -> leader);
        String name = Names.fresh("long-wait");
        WireGrant holder = client.mustAcquire(client.request(name, wait.multipliedBy(2), Duration.ZERO));
        AcquireRequest request = client.request(name, ttl, wait.multipliedBy(2));
        CompletableFuture<WireGrant> waiter = Background.run(() -> client.mustAcquire(request));
        // This wait is part of the scenario.
        await().pollDelay(wait)
                .atMost(wait.plusSeconds(10))
                .until(() -> client.look(name).orElseThrow().getWaiterCount() == 1);
        client.send(client.releaseOf(holder));
        WireGrant grant = waiter.get(PATIENCE.toNanos(), NANOSECONDS);
        client.send(client.releaseOf(grant));
        return grant;
    }

    /** {@return how long after the TTL of a dead holder, counted from its request, a waiter got the lock} */
    public static Figures expiryLag(RealCluster cluster, Duration ttl, int tries) throws Exception {
        List<Long> lags = new ArrayList<>();
        for (int i = 0; i < tries; i++) {
            WireConnection leader = cluster.leader().wire();
            var client = new WireClient(() -> leader);
            String name = Names.fresh("expiry");
            AcquireRequest next = client.request(name, ttl.multipliedBy(5), ttl.multipliedBy(5));
            // For the store, a holder that never calls again is dead.
            WireGrant dead = client.mustAcquire(client.request(name, ttl, Duration.ZERO));
            WireGrant waiter = client.mustAcquire(next);
            lags.add(waiter.answeredNanos() - dead.sentNanos() - ttl.toNanos());
            client.send(client.releaseOf(waiter));
        }
        return new Figures("expiry, later than the TTL by", lags);
    }

    /** {@return for how long after the death of the leader a client found no service, each time} */
    public static Figures failover(RealCluster cluster, int kills) {
        List<Long> gaps = new ArrayList<>();
        try (HoldfastClient library = library(cluster);
                ServiceProbe probe = new ServiceProbe(Names.fresh("probe"), new ClientCaller(library), Duration.ZERO)) {
            for (int i = 0; i < kills; i++) {
                serviceAfter(probe, System.nanoTime());
                NodeProcess leader = cluster.leader();
                long killed = System.nanoTime();
                leader.kill();
                gaps.add(serviceAfter(probe, killed) - killed);
                cluster.heal();
            }
        }
        return new Figures("no service after kill -9 of the leader for", gaps);
    }

    /** {@return a client of the library, as an application would make it} */
    public static HoldfastClient library(RealCluster cluster) {
        return impatientLibrary(cluster, Duration.ofSeconds(10));
    }

    /** {@return a client of the library that searches for a leader for the given time} */
    public static HoldfastClient impatientLibrary(RealCluster cluster, Duration timeout) {
        return HoldfastClient.builder()
                .endpoints(cluster.nodes().stream()
                        .map(node -> node.address().endpoint())
                        .toList())
                .timeout(timeout)
                .build();
    }

    public static List<WireConnection> wires(RealCluster cluster) {
        return cluster.nodes().stream().map(NodeProcess::wire).toList();
    }

    /** {@return when the first acquire that was sent after this time was granted}. Waits for it. */
    public static long serviceAfter(ServiceProbe probe, long nanoTime) {
        await("service")
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(5))
                .atMost(PATIENCE)
                .until(() -> probe.servedSince(nanoTime) > 0);
        return probe.served().tailMap(nanoTime).firstEntry().getValue();
    }

    /** {@return the longest time between two grants so far} */
    public static Duration longestPause(ServiceProbe probe) {
        List<Long> grants = List.copyOf(probe.served().values());
        return Duration.ofNanos(IntStream.range(1, grants.size())
                .mapToLong(i -> grants.get(i) - grants.get(i - 1))
                .max()
                .orElse(0));
    }
}
