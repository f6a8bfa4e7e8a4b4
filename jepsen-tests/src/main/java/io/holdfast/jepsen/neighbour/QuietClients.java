package io.holdfast.jepsen.neighbour;

import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.process.TestPrincipals;
import io.holdfast.jepsen.wire.WireCredentials;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** One quiet client for each {@link QuietRole}, with a common principal. Used by one thread. */
final class QuietClients {
    private static final Duration START_TIMEOUT = Duration.ofSeconds(40);
    private static final Duration POLL = Duration.ofMillis(50);

    /** An acquire has no priority over the neighbour, unlike a renewal, so it may take several TTLs. */
    private static final int MAX_WAIT_TTLS = 3;

    private final NodeProcess leader;
    private final NodeProcess follower;
    private final WireCredentials credentials;
    private final List<QuietClient> clients = new ArrayList<>();

    /** Starts the clients, and waits until they are served. {@code random} chooses the follower and the names. */
    QuietClients(RealCluster cluster, Duration ttl, Random random) {
        String name = "quiet-" + Integer.toHexString(random.nextInt());
        credentials = TestPrincipals.forApplication(cluster, name);
        leader = cluster.leader();
        List<NodeProcess> others =
                cluster.nodes().stream().filter(node -> node != leader).toList();
        follower = others.isEmpty() ? leader : others.get(random.nextInt(others.size()));
        Duration maxWait =
                Duration.ofSeconds(Math.min(MAX_WAIT_TTLS * ttl.toSeconds(), NeighbourRound.MAX_TTL_SECONDS));
        for (NodeProcess node : nodes()) {
            for (QuietRole role : QuietRole.allAt(node == leader)) {
                clients.add(new QuietClient(role, node, credentials, role.isHolder() ? ttl : maxWait, name));
            }
        }
        // The first requests to a new node load classes. No neighbour causes that delay.
        for (int step = 0; step < 2; step++) {
            long now = System.nanoTime();
            poll(START_TIMEOUT, () -> areServedSince(now));
        }
        clients.forEach(QuietClient::forgetHarm);
    }

    NodeProcess node(boolean isLeader) {
        return isLeader ? leader : follower;
    }

    /** {@return the nodes that have quiet clients} */
    List<NodeProcess> nodes() {
        return leader == follower ? List.of(leader) : List.of(leader, follower);
    }

    WireCredentials credentials() {
        return credentials;
    }

    List<QuietClient> all() {
        return List.copyOf(clients);
    }

    List<QuietClient> holders() {
        return clients.stream().filter(client -> client.role().isHolder()).toList();
    }

    boolean areServedSince(long nanoTime) {
        return clients.stream().allMatch(client -> client.wasServedSince(nanoTime));
    }

    /** Stops the clients, and returns the harm that they have suffered. */
    List<String> stop() {
        List<String> harm =
                clients.stream().flatMap(client -> client.harm().stream()).toList();
        clients.forEach(QuietClient::stop);
        return harm;
    }

    /** Returns when a condition is true, or when the time is over. */
    static void poll(Duration timeout, BooleanSupplier condition) {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!condition.getAsBoolean() && System.nanoTime() - deadline < 0) {
            LockSupport.parkNanos(POLL.toNanos());
        }
    }
}
