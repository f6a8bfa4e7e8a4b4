package io.holdfast.jepsen.nemesis;

import io.holdfast.jepsen.network.IdleConnections;
import io.holdfast.jepsen.network.Network;
import io.holdfast.jepsen.network.NetworkPath;
import io.holdfast.jepsen.network.PeerRequest;
import io.holdfast.jepsen.network.ReplyFault;
import io.holdfast.jepsen.network.ReplyFault.Kind;
import io.holdfast.jepsen.network.ReplyFaults;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.NodeStarts;
import io.holdfast.jepsen.process.RepeatedAction;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/** Faults of the connections between nodes. */
final class PeerFaults {
    /** One reply in so many is disturbed, except for pieces of a snapshot. */
    private static final int ONE_REPLY_IN = 10;

    /** After the death of the leader, its connections to the other nodes are replaced by idle ones, too. */
    private static final int FILLED_AFTERWARDS = 3;

    /** Longer than a node waits for most replies. */
    private static final int MAX_DELAY_MILLIS = 5_000;

    /** New connections work for at most this time while a fault silences connections. */
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** For a change of the leader and the snapshots, or for the transfer of a snapshot. */
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private static final List<Kind> KINDS = List.of(Kind.LOST, Kind.CUT_OFF, Kind.LATE, Kind.REPEATED);

    private PeerFaults() {}

    /** Some replies between nodes are disturbed, all in the same way. */
    static Nemesis disturbReplies() {
        return (targets, random) ->
                disturb(targets, NetworkFaults.allNodes(targets, random), "", random, ONE_REPLY_IN, ReplyFaults.NONE);
    }

    /**
     * A node is down until the others have removed the log that it needs. Then it is sent a snapshot, and every other
     * reply to a piece of it is disturbed. The first reply to the last piece never arrives, so the leader repeats a
     * piece of a snapshot that the node has installed.
     */
    static Nemesis disturbSnapshot() {
        return (targets, random) -> {
            targets.requireCaughtUp();
            String leader = targets.leaderFirst(random).getFirst();
            NodeProcess victim = targets.running(random).stream()
                    .filter(node -> !node.id().equals(leader))
                    .findFirst()
                    .orElseThrow();
            victim.kill();
            removeLog(targets);
            List<NetworkPath> paths = NetworkFaults.allNodes(targets, random).stream()
                    .filter(path -> path.from().equals(victim.id()))
                    .toList();
            AtomicBoolean isEndSent = new AtomicBoolean();
            ReplyFaults atEnd = request -> request == PeerRequest.SNAPSHOT_END && !isEndSent.getAndSet(true)
                    ? new ReplyFault(Kind.CUT_OFF, 0)
                    : ReplyFault.NONE;
            Fault fault = disturb(targets, paths, " to pieces of a snapshot", random, Integer.MAX_VALUE, atEnd);
            victim.start();
            // Otherwise the fault could be over before the first piece is sent.
            var unused =
                    NodeStarts.endOf(List.of(victim), FaultTargets.CATCH_UP).join();
            return new Fault(fault.what(), () -> {
                String effect = fault.end().get();
                // Lost and late replies can have delayed the last piece until now.
                paths.forEach(path -> targets.network().set(path, atEnd));
                long deadline = System.nanoTime() + TIMEOUT.toNanos();
                while (!isEndSent.get() && System.nanoTime() - deadline < 0) {
                    LockSupport.parkNanos(INTERVAL_NANOS);
                }
                paths.forEach(path -> targets.network().set(path, ReplyFaults.NONE));
                targets.requireCaughtUp();
                return effect;
            });
        };
    }

    /** A leader removes only complete log files, and a new leader starts a new file. */
    static void removeLog(FaultTargets targets) {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (!ClusterFaults.transferLeadership(targets) && System.nanoTime() - deadline < 0) {
            LockSupport.parkNanos(INTERVAL_NANOS);
        }
        // The snapshot must be later than the last entry of the complete file.
        targets.holds().request();
        targets.holds().awaitMore(0, TIMEOUT);
        for (NodeProcess node : targets.cluster().nodes()) {
            while (node.isRunning() && !ClusterFaults.takeSnapshot(node) && System.nanoTime() - deadline < 0) {
                LockSupport.parkNanos(INTERVAL_NANOS);
            }
        }
        int unused = targets.holds().readAndRelease();
    }

    /** Disturbs the replies that {@code fixed} chooses, and some of the others. */
    private static Fault disturb(
            FaultTargets targets, List<NetworkPath> paths, String to, Random random, int oneIn, ReplyFaults fixed) {
        Kind kind = KINDS.get(random.nextInt(KINDS.size()));
        Random choices = new Random(random.nextLong());
        AtomicInteger pieces = new AtomicInteger();
        ReplyFaults faults = request -> {
            ReplyFault chosen = fixed.next(request);
            if (chosen.kind() != Kind.NONE) {
                return chosen;
            }
            boolean isPiece = request == PeerRequest.SNAPSHOT || request == PeerRequest.SNAPSHOT_END;
            return (isPiece ? pieces.getAndIncrement() % 2 == 0 : choices.nextInt(oneIn) == 0)
                    ? new ReplyFault(kind, choices.nextInt(MAX_DELAY_MILLIS))
                    : ReplyFault.NONE;
        };
        String what = switch (kind) {
            case NONE -> "changed no replies";
            case LOST -> "lost replies";
            case CUT_OFF -> "broke connections before replies";
            case LATE -> "delayed replies";
            case REPEATED -> "repeated requests and their replies";
        };
        return NetworkFaults.disturb(
                targets,
                what + to + ":",
                paths,
                path -> targets.network().set(path, faults),
                path -> targets.network().set(path, ReplyFaults.NONE));
    }

    /** Connections stay open, but what nodes send on them is discarded. That includes new connections. */
    static Nemesis silence(NetworkFaults.Paths choice) {
        return (targets, random) -> {
            List<NetworkPath> paths = choice.apply(targets, random);
            Fault fault = NetworkFaults.disturb(
                    targets, "silenced connections", paths, targets.network()::silence, path -> {});
            RepeatedAction silencing = new RepeatedAction(() -> {
                paths.forEach(targets.network()::silence);
                LockSupport.parkNanos(INTERVAL_NANOS);
            });
            return new Fault(fault.what(), () -> {
                String effect = fault.end().get();
                silencing.stop();
                return effect;
            });
        };
    }

    /**
     * All ports of the followers have many idle connections when the leader is killed. They must elect a leader all the
     * same.
     */
    static Nemesis idleConnectionsThenKillLeader() {
        return (targets, random) -> {
            targets.requireCaughtUp();
            List<NodeProcess> victims = Victims.LEADER.among(targets, random);
            List<IdleConnections> ports = targets.cluster().nodes().stream()
                    .filter(node -> !victims.contains(node))
                    .flatMap(node -> Stream.of(
                            node.listens().clientPort(), node.listens().raftPort()))
                    .map(IdleConnections::new)
                    .toList();
            // Followers may still have the connections of an earlier election. After an upgrade they have none.
            List<String> followers =
                    targets.leaderFirst(random).stream().skip(1).toList();
            Network.between(followers, followers).forEach(targets.network()::reset);
            ports.forEach(IdleConnections::fill);
            victims.forEach(NodeProcess::kill);
            for (int i = 0; i < FILLED_AFTERWARDS; i++) {
                ports.forEach(IdleConnections::fill);
            }
            int count = ports.stream().mapToInt(IdleConnections::count).sum();
            return new Fault("opened " + count + " idle connections and killed " + ProcessFaults.names(victims), () -> {
                ports.forEach(IdleConnections::close);
                victims.stream().filter(node -> !node.isAlive()).forEach(NodeProcess::start);
                return count == 0 ? "" : count + " connections were open";
            });
        };
    }
}
