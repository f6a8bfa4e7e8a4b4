package io.holdfast.jepsen.nemesis;

import io.holdfast.jepsen.network.Network;
import io.holdfast.jepsen.network.NetworkPath;
import io.holdfast.jepsen.network.NodeAddress;
import io.holdfast.jepsen.network.PathConditions;
import io.holdfast.jepsen.network.RequestCopies;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.process.RepeatedAction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Raft messages that arrive late, or at another node than their recipient. */
final class MessageFaults {
    /** Long enough that the nodes are compared several times before the next delivery. */
    private static final Duration BETWEEN_DELIVERIES = Duration.ofSeconds(3);

    private MessageFaults() {}

    /**
     * Requests of every type are copied while leader and members change. Then the copies are delivered in random order,
     * again and again. A node that loses its disk causes most types: probes, changes of the members, and a snapshot.
     */
    static Nemesis deliverLate() {
        return (targets, random) -> {
            targets.requireCaughtUp();
            RequestCopies copies = new RequestCopies();
            targets.network().copyRequests(Optional.of(copies));
            NodeProcess victim =
                    node(targets.cluster(), targets.leaderFirst(random).getLast());
            // Two other nodes must be able to elect a leader.
            if (targets.cluster().nodes().size() > 2) {
                victim.kill();
                PeerFaults.removeLog(targets);
                victim.wipe();
                targets.requireCaughtUp();
            }
            // The copies then come from the present leader, or from a former one.
            if (random.nextBoolean()) {
                boolean unused = ClusterFaults.transferLeadership(targets);
            }
            Random order = new Random(random.nextLong());
            Map<String, Integer> delivered = new ConcurrentSkipListMap<>();
            RepeatedAction delivering = new RepeatedAction(() -> {
                deliver(targets.cluster(), copies, order, delivered);
                LockSupport.parkNanos(BETWEEN_DELIVERIES.toNanos());
                boolean unused = ClusterFaults.transferLeadership(targets);
            });
            return new Fault("delivering old Raft requests, after " + victim.id() + " has joined again", () -> {
                delivering.stop();
                targets.network().copyRequests(Optional.empty());
                return delivered.isEmpty() ? "" : "nodes answered late requests: " + delivered;
            });
        };
    }

    private static void deliver(
            RealCluster cluster, RequestCopies copies, Random order, Map<String, Integer> delivered) {
        List<RequestCopies.Copy> late = new ArrayList<>(copies.all());
        Collections.shuffle(late, order);
        for (RequestCopies.Copy copy : late) {
            for (NodeProcess node : cluster.nodes()) {
                if (node.id().equals(copy.recipient()) && node.isRunning() && copy.deliver(node.listens())) {
                    delivered.merge(copy.type(), 1, Integer::sum);
                }
            }
        }
    }

    /**
     * The leader and a minority are cut off. For the leader, the addresses of the other nodes lead to a node of its
     * minority. If it is alone, they lead to each other.
     */
    static Nemesis crossNodes() {
        return (targets, random) -> {
            targets.requireCaughtUp();
            List<String> nodes = targets.leaderFirst(random);
            List<String> majority = majority(nodes);
            boolean isAlone = nodes.size() - majority.size() == 1;
            return cross(targets, nodes, "another node", id -> {
                String other = isAlone ? majority.get((majority.indexOf(id) + 1) % majority.size()) : nodes.get(1);
                return node(targets.cluster(), other).listens();
            });
        };
    }

    /**
     * The leader and a minority are cut off. For the leader, the addresses of the other nodes lead to the nodes with
     * the same ids in a second cluster with the same name.
     */
    static Nemesis crossClusters() {
        return (targets, random) -> {
            targets.requireCaughtUp();
            RealCluster twin = targets.cluster().startTwin();
            try {
                // A node with a greater term would only make the leader step down.
                for (long terms = term(twin) + 1 - term(targets.cluster()); terms > 0; terms--) {
                    boolean unused = ClusterFaults.transferLeadership(targets);
                }
                // The twin refuses entries if its log has other terms, but it accepts a snapshot.
                PeerFaults.removeLog(targets);
                Fault fault = cross(
                        targets,
                        targets.leaderFirst(random),
                        "another cluster",
                        id -> twin.nodes().stream()
                                .filter(node -> node.id().equals(id))
                                .findFirst()
                                .orElse(twin.nodes().getLast())
                                .listens());
                return new Fault(fault.what(), () -> {
                    try (twin) {
                        return fault.end().get();
                    }
                });
            } catch (RuntimeException e) {
                twin.close();
                throw e;
            }
        };
    }

    private static long term(RealCluster cluster) {
        return cluster.leader().status().map(it -> it.getTerm()).orElse(0L);
    }

    /** {@return the smallest majority without the leader, which is the first node} */
    private static List<String> majority(List<String> nodes) {
        return nodes.subList(Math.max(1, (nodes.size() - 1) / 2), nodes.size());
    }

    private static Fault cross(
            FaultTargets targets, List<String> nodes, String where, Function<String, NodeAddress> wrongNode) {
        String leader = nodes.getFirst();
        List<String> majority = majority(nodes);
        Map<NetworkPath, NodeAddress> crossed =
                majority.stream().collect(Collectors.toMap(id -> new NetworkPath(leader, id), wrongNode));
        Network network = targets.network();
        return NetworkFaults.disturb(
                targets,
                "led the connections of " + leader + " to " + where + ", and cut",
                Network.between(nodes.subList(0, nodes.size() - majority.size()), majority),
                path -> {
                    network.set(path, PathConditions.CUT);
                    network.cross(path, Optional.ofNullable(crossed.get(path)));
                },
                path -> {
                    network.cross(path, Optional.empty());
                    network.set(path, PathConditions.CLEAR);
                });
    }

    private static NodeProcess node(RealCluster cluster, String id) {
        return cluster.nodes().stream()
                .filter(node -> node.id().equals(id))
                .findFirst()
                .orElseThrow();
    }
}
