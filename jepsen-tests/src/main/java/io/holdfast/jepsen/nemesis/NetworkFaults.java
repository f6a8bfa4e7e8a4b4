package io.holdfast.jepsen.nemesis;

import static io.holdfast.jepsen.network.Network.between;

import io.holdfast.jepsen.network.NetworkPath;
import io.holdfast.jepsen.network.PathConditions;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RepeatedAction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Connections that break, stop, or become slow. */
final class NetworkFaults {
    private static final int DELAY_MILLIS = 50;
    private static final double LOSS_PERCENT = 2;
    private static final int BYTES_PER_SECOND = 64 * 1024;
    private static final long FLAP_NANOS = TimeUnit.MILLISECONDS.toNanos(700);
    private static final long EFFECT_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private NetworkFaults() {}

    /** Chooses the paths that a fault disturbs. */
    interface Paths extends BiFunction<FaultTargets, Random, List<NetworkPath>> {}

    /** Between any minority and the other nodes. */
    static List<NetworkPath> minority(FaultTargets targets, Random random) {
        List<String> nodes = new ArrayList<>(targets.leaderFirst(random));
        Collections.shuffle(nodes, random);
        int minority = nodes.size() / 2;
        return between(nodes.subList(0, minority), nodes.subList(minority, nodes.size()));
    }

    /** Between the leader and the other nodes; clients reach both. */
    static List<NetworkPath> aroundLeader(FaultTargets targets, Random random) {
        List<String> nodes = targets.leaderFirst(random);
        return between(nodes.subList(0, 1), nodes.subList(1, nodes.size()));
    }

    /** From the leader to the other nodes, or from them to the leader. */
    static List<NetworkPath> oneWay(FaultTargets targets, Random random) {
        boolean isToLeader = random.nextBoolean();
        List<String> nodes = targets.leaderFirst(random);
        return nodes.stream()
                .skip(1)
                .map(other -> new NetworkPath(nodes.getFirst(), other))
                .map(path -> isToLeader ? path.back() : path)
                .toList();
    }

    /**
     * Between two halves of the nodes, both of which one more node reaches. That node is not the leader: followers send
     * each other nothing.
     */
    static List<NetworkPath> bridge(FaultTargets targets, Random random) {
        List<String> nodes = new ArrayList<>(targets.leaderFirst(random));
        String leader = nodes.getFirst();
        Collections.shuffle(nodes, random);
        Collections.swap(nodes, nodes.indexOf(leader), nodes.size() - 1);
        int middle = (nodes.size() + 1) / 2;
        return between(nodes.subList(1, middle), nodes.subList(middle, nodes.size()));
    }

    /** Between all nodes that are not neighbours in a ring. Each node reaches a majority, and each another one. */
    static List<NetworkPath> ring(FaultTargets targets, Random random) {
        List<String> nodes = new ArrayList<>(targets.leaderFirst(random));
        Collections.shuffle(nodes, random);
        List<NetworkPath> paths = new ArrayList<>();
        int size = nodes.size();
        int reach = Math.max(1, size / 4);
        for (int i = 0; i < size; i++) {
            for (int j = 0; j < size; j++) {
                if (Math.min(Math.floorMod(i - j, size), Math.floorMod(j - i, size)) > reach) {
                    paths.add(new NetworkPath(nodes.get(i), nodes.get(j)));
                }
            }
        }
        // In a ring of three nodes, all are neighbours.
        return paths.isEmpty() ? bridge(targets, random) : paths;
    }

    /** Between the clients of one host and all nodes. */
    static List<NetworkPath> oneClientHost(FaultTargets targets, Random random) {
        List<String> clients = targets.clientNames();
        return between(List.of(clients.get(random.nextInt(clients.size()))), targets.leaderFirst(random));
    }

    /** From the clients to the leader. */
    static List<NetworkPath> clientsToLeader(FaultTargets targets, Random random) {
        String leader = targets.leaderFirst(random).getFirst();
        return targets.clientNames().stream()
                .map(client -> new NetworkPath(client, leader))
                .toList();
    }

    /** Between all nodes. */
    static List<NetworkPath> allNodes(FaultTargets targets, Random random) {
        List<String> nodes = targets.leaderFirst(random);
        return nodes.stream()
                .flatMap(from -> nodes.stream().filter(to -> !to.equals(from)).map(to -> new NetworkPath(from, to)))
                .toList();
    }

    /** Between all hosts. */
    static List<NetworkPath> everywhere(FaultTargets targets, Random random) {
        return Stream.concat(
                        between(targets.clientNames(), targets.leaderFirst(random)).stream(),
                        allNodes(targets, random).stream())
                .toList();
    }

    /** No data passes. */
    static Nemesis cut(Paths paths) {
        return (targets, random) -> {
            List<NetworkPath> cut = paths.apply(targets, random);
            List<String> nodes =
                    targets.cluster().nodes().stream().map(NodeProcess::id).toList();
            return conditions("cut", PathConditions.CUT, (unusedTargets, unusedRandom) -> cut)
                    .start(targets, random)
                    .withAbsentNodes(cutOff(nodes, cut));
        };
    }

    /** {@return the nodes that cannot exchange data with a majority} */
    static List<String> cutOff(List<String> nodes, List<NetworkPath> cut) {
        return nodes.stream()
                .filter(node -> nodes.stream()
                                .map(other -> new NetworkPath(node, other))
                                .filter(path -> !cut.contains(path) && !cut.contains(path.back()))
                                .count()
                        <= nodes.size() / 2)
                .toList();
    }

    /** All data is delayed. */
    static Nemesis slow() {
        return conditions("slowed", PathConditions.delayed(Duration.ofMillis(DELAY_MILLIS)), NetworkFaults::everywhere);
    }

    /** The bandwidth is low. */
    static Nemesis throttle() {
        return conditions("throttled", PathConditions.throttled(BYTES_PER_SECOND), NetworkFaults::everywhere);
    }

    /** Packets are lost. */
    static Nemesis losePackets() {
        return conditions("lost packets on", PathConditions.lossy(LOSS_PERCENT), NetworkFaults::everywhere);
    }

    private static Nemesis conditions(String what, PathConditions conditions, Paths paths) {
        return (targets, random) -> disturb(
                targets,
                what,
                paths.apply(targets, random),
                path -> targets.network().set(path, conditions),
                path -> targets.network().set(path, PathConditions.CLEAR));
    }

    /** Paths are cut and restored again and again. */
    static Nemesis flap(Paths choice) {
        return (targets, random) -> {
            List<NetworkPath> paths = choice.apply(targets, random);
            RepeatedAction flapping = new RepeatedAction(() -> {
                for (PathConditions next : List.of(PathConditions.CUT, PathConditions.CLEAR)) {
                    paths.forEach(path -> targets.network().set(path, next));
                    LockSupport.parkNanos(FLAP_NANOS);
                }
            });
            Fault fault = disturb(targets, "flapping:", paths, path -> {}, path -> {});
            return new Fault(fault.what(), () -> {
                String effect = fault.end().get();
                flapping.stop();
                paths.forEach(path -> targets.network().set(path, PathConditions.CLEAR));
                return effect;
            });
        };
    }

    /** All connections break at once. */
    static Nemesis reset() {
        return (targets, random) ->
                disturb(targets, "reset", everywhere(targets, random), targets.network()::reset, path -> {});
    }

    /** The leader no longer has the connections of clients, which stay open for the clients. */
    static Nemesis halfOpen() {
        return (targets, random) ->
                disturb(targets, "half-open:", clientsToLeader(targets, random), targets.network()::lose, path -> {});
    }

    /** Requests arrive at the leader, but its answers are lost. */
    static Nemesis loseAnswers() {
        return (targets, random) -> disturb(
                targets,
                "lost the answers",
                clientsToLeader(targets, random).stream().map(NetworkPath::back).toList(),
                path -> targets.network().set(path, PathConditions.CUT),
                path -> {
                    targets.network().reset(path);
                    targets.network().set(path, PathConditions.CLEAR);
                });
    }

    /**
     * Starts a fault on some paths. Its end waits for a while until the fault has disturbed something: clients may
     * rarely use a node.
     *
     * @param what describes the fault, before the paths
     * @param start disturbs a path
     * @param end repairs a path
     */
    static Fault disturb(
            FaultTargets targets,
            String what,
            List<NetworkPath> paths,
            Consumer<NetworkPath> start,
            Consumer<NetworkPath> end) {
        LongSupplier count =
                () -> paths.stream().mapToLong(targets.network()::disturbed).sum();
        long before = count.getAsLong();
        paths.forEach(start);
        String text = paths.size() > 8
                ? paths.size() + " paths"
                : paths.stream().map(NetworkPath::toString).collect(Collectors.joining(" "));
        return new Fault(what + " " + text, () -> {
            long deadline = System.nanoTime() + EFFECT_TIMEOUT_NANOS;
            while (count.getAsLong() == before && System.nanoTime() - deadline < 0) {
                LockSupport.parkNanos(POLL_NANOS);
            }
            long disturbed = count.getAsLong() - before;
            paths.forEach(end);
            return disturbed == 0 ? "" : "disturbed " + disturbed + " pieces of data or connections";
        });
    }
}
