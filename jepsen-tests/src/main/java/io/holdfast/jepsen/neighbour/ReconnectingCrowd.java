package io.holdfast.jepsen.neighbour;

import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.process.RepeatedAction;
import io.holdfast.jepsen.process.TestPrincipals;
import io.holdfast.jepsen.wire.WireCredentials;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/**
 * Thousands of clients with one connection each, at all ports, which reconnect when their node restarts. One thread
 * calls the public methods, and the clients call the others.
 */
public final class ReconnectingCrowd implements AutoCloseable {
    /** So many clients connect at a time before the first restart. */
    private static final int START_WINDOW = 50;

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final Duration LEADER_POLL = Duration.ofMillis(500);

    private final RealCluster cluster;
    private final Duration ttl;
    private final WireCredentials credentials;
    private final Map<NodeProcess, AtomicInteger> handshakes = new HashMap<>();
    private final List<CrowdClient> clients = new ArrayList<>();
    private final RepeatedAction leaderPoll;
    private volatile NodeProcess leader;
    private volatile Map<ClientPort, CrowdFigures> figures = newFigures();

    /**
     * What happened during the restart of one node.
     *
     * @param duration the time from the stop of the node until it had caught up, and all clients were connected
     * @param ports the figures of each port
     * @param violations the broken rules; a holder may lose its lock only after SIGKILL, if it had no connection in
     *     time
     */
    public record Restart(Duration duration, Map<ClientPort, CrowdFigures> ports, List<String> violations) {}

    /**
     * Starts no client yet.
     *
     * @param cluster a secure cluster of {@link NeighbourRound#startCluster}
     * @param ttl of the holders: whole seconds, from 4 to 40
     */
    public ReconnectingCrowd(RealCluster cluster, Duration ttl) {
        this.cluster = cluster;
        this.ttl = ttl;
        credentials = TestPrincipals.forApplication(cluster, "crowd");
        cluster.nodes().forEach(node -> handshakes.put(node, new AtomicInteger()));
        leader = cluster.leader();
        leaderPoll = new RepeatedAction(() -> {
            cluster.presentLeader().ifPresent(found -> leader = found);
            LockSupport.parkNanos(LEADER_POLL.toNanos());
        });
    }

    /** Connects clients, evenly over all ports and nodes. The last of them are the holders. Throws if that fails. */
    public void connect(int connections, int holders) {
        List<ClientPort> ports = List.of(ClientPort.values());
        for (int i = 0; i < connections; i++) {
            ClientPort port = ports.get(i % ports.size());
            boolean isHolder = i >= connections - holders;
            NodeProcess node =
                    port == ClientPort.GRPC && !isHolder ? leader : nodes().get(i / ports.size() % nodes().size());
            clients.add(new CrowdClient(this, port, node, isHolder, i));
            if (clients.size() % START_WINDOW == 0) {
                requireNone(awaitConnections());
            }
        }
        requireNone(awaitConnections());
        requireNone(awaitRenewals());
    }

    private static void requireNone(List<String> problems) {
        if (!problems.isEmpty()) {
            throw new IllegalStateException("the crowd cannot connect: " + problems.getFirst());
        }
    }

    /**
     * Restarts a node, and returns when each client is connected again and each holder knows whether it has its lock.
     *
     * @param isKill whether the node gets SIGKILL; with SIGTERM, a leader first hands over
     */
    public Restart restart(NodeProcess node, boolean isKill) {
        Map<NodeProcess, OverloadCounters> counters = new HashMap<>();
        nodes().forEach(each -> counters.put(each, OverloadCounters.of(each)));
        Map<ClientPort, CrowdFigures> seen = newFigures();
        figures = seen;
        long began = System.nanoTime();
        if (isKill) {
            node.kill();
        } else {
            int unused = node.terminate(TIMEOUT);
        }
        cluster.heal();
        List<String> violations = new ArrayList<>(awaitConnections());
        Duration duration = Duration.ofNanos(System.nanoTime() - began);
        violations.addAll(awaitRenewals());
        figures = newFigures();
        for (NodeProcess each : nodes()) {
            if (!each.isAlive()) {
                violations.add(each.id() + " ended by itself: " + each.logTail(1));
            }
            violations.addAll(OverloadCounters.of(each).violationsSince(Objects.requireNonNull(counters.get(each))));
        }
        seen.values().stream()
                .flatMap(port -> port.losses().stream())
                .filter(loss -> !isKill || loss.connection() != CrowdFigures.Connection.REPLACED_LATE)
                .forEach(loss -> violations.add(loss.description()));
        return new Restart(duration, seen, List.copyOf(violations));
    }

    /** {@return the clients that are not connected in time} */
    private List<String> awaitConnections() {
        return awaitAll(CrowdClient::isConnected, " is not connected");
    }

    /** {@return the holders that get no answer to a new renewal in time} */
    private List<String> awaitRenewals() {
        long now = System.nanoTime();
        return awaitAll(client -> !client.isHolder() || client.wasServedSince(now), " cannot renew its lock");
    }

    private List<String> awaitAll(Predicate<CrowdClient> condition, String problem) {
        List<CrowdClient> waiting = new ArrayList<>(clients);
        QuietClients.poll(TIMEOUT, () -> {
            waiting.removeIf(condition);
            return waiting.isEmpty();
        });
        return waiting.stream()
                .map(client -> client + problem + " after " + TIMEOUT.toSeconds() + " s (" + client.lastError() + ")")
                .toList();
    }

    private static Map<ClientPort, CrowdFigures> newFigures() {
        Map<ClientPort, CrowdFigures> all = new EnumMap<>(ClientPort.class);
        for (ClientPort port : ClientPort.values()) {
            all.put(port, new CrowdFigures());
        }
        return Collections.unmodifiableMap(all);
    }

    Duration ttl() {
        return ttl;
    }

    WireCredentials credentials() {
        return credentials;
    }

    List<NodeProcess> nodes() {
        return cluster.nodes();
    }

    /** {@return the last known leader} */
    NodeProcess leader() {
        return leader;
    }

    /** {@return the number of connections that clients have set up at a node} */
    AtomicInteger handshakesAt(NodeProcess node) {
        return Objects.requireNonNull(handshakes.get(node));
    }

    /** {@return the figures of the present restart} */
    CrowdFigures figures(ClientPort port) {
        return Objects.requireNonNull(figures.get(port));
    }

    @Override
    public void close() {
        leaderPoll.stop();
        clients.forEach(CrowdClient::stop);
    }
}
