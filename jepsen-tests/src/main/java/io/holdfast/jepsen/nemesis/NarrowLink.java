package io.holdfast.jepsen.nemesis;

import io.holdfast.jepsen.load.Ballast;
import io.holdfast.jepsen.network.NetworkPath;
import io.holdfast.jepsen.network.NodeAddress;
import io.holdfast.jepsen.network.PathConditions;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.statemachine.port.Ports;
import io.holdfast.v1.GetNodeStatusResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.awaitility.Awaitility;

/** A follower that has missed 6 MiB of log, and returns behind a link with little bandwidth. */
final class NarrowLink {
    private static final int MISSED_BYTES = 6 << 20;

    /** Many times what 8 Mbit/s need for the missed log and for what the clients add meanwhile. */
    private static final Duration CATCH_UP = Duration.ofSeconds(60);

    private static final Duration START_TIMEOUT = Duration.ofMinutes(3);
    private static final Duration POLL = Duration.ofMillis(50);

    private final FaultTargets targets;
    private final NodeProcess follower;
    private final List<NetworkPath> paths;
    private final Ballast ballast;

    /** What the leader had applied before the follower started. */
    private long goal;

    /** Kills a follower, and writes the log that it misses. */
    NarrowLink(FaultTargets targets, Random random) {
        targets.heal();
        RealCluster cluster = targets.cluster();
        List<NodeProcess> followers = cluster.followers();
        this.targets = targets;
        this.follower = followers.get(random.nextInt(followers.size()));
        this.paths = cluster.nodes().stream()
                .filter(node -> !node.equals(follower))
                .map(node -> new NetworkPath(node.id(), follower.id()))
                .toList();
        follower.kill();
        this.ballast = Ballast.write(cluster, MISSED_BYTES);
    }

    /** The follower must catch up behind 8 Mbit/s. */
    static Nemesis catchUp() {
        return (targets, random) -> {
            if (targets.cluster().nodes().size() < 3) {
                return Fault.none("the cluster needs each of its nodes");
            }
            NarrowLink link = new NarrowLink(targets, random);
            link.startFollower(8);
            List<String> violations = new CopyOnWriteArrayList<>();
            return new Fault(
                    link.follower.id() + " missed 6 MiB, and returned behind 8 Mbit/s",
                    () -> {
                        if (!link.awaitCatchUp(status -> {})) {
                            violations.add(link.follower.id() + " has not caught up behind 8 Mbit/s within "
                                    + CATCH_UP.toSeconds() + " s: it has applied log index "
                                    + link.follower
                                            .status()
                                            .map(GetNodeStatusResponse::getAppliedIndex)
                                            .orElse(-1L)
                                    + " of " + link.goal);
                        }
                        return link.end();
                    },
                    violations);
        };
    }

    NodeProcess follower() {
        return follower;
    }

    /** Starts the follower. The leader reaches it only when its start is complete, as is usual at a distance. */
    void startFollower(int megabits) {
        goal = targets.cluster()
                .leader()
                .status()
                .map(GetNodeStatusResponse::getAppliedIndex)
                .orElse(0L);
        NodeAddress nowhere = NodeAddress.of("nowhere", "127.0.0.1", Ports.free(), Ports.free(), port -> Ports.free());
        for (NetworkPath path : paths) {
            targets.network().cross(path, Optional.of(nowhere));
            targets.network().set(path, PathConditions.throttled(megabits * 125_000L));
        }
        follower.start();
        Awaitility.await(follower.id() + " answers")
                .atMost(START_TIMEOUT)
                .until(() -> !follower.isRunning() || follower.status().isPresent());
        paths.forEach(path -> targets.network().cross(path, Optional.empty()));
    }

    /**
     * Waits until the follower has what it has missed.
     *
     * @param whileBehind gets each status before that
     * @return false if it takes too long
     */
    boolean awaitCatchUp(Consumer<GetNodeStatusResponse> whileBehind) {
        long deadline = System.nanoTime() + CATCH_UP.toNanos();
        while (System.nanoTime() - deadline < 0 && follower.isRunning()) {
            Optional<GetNodeStatusResponse> status = follower.status();
            if (status.filter(it -> it.getAppliedIndex() >= goal).isPresent()) {
                return true;
            }
            status.ifPresent(whileBehind);
            LockSupport.parkNanos(POLL.toNanos());
        }
        return false;
    }

    /** {@return what shows that the link was narrow, after it is repaired} */
    String end() {
        long pieces = paths.stream().mapToLong(targets.network()::disturbed).sum();
        paths.forEach(path -> targets.network().set(path, PathConditions.CLEAR));
        targets.heal();
        ballast.delete();
        return pieces == 0 ? "" : pieces + " pieces of data have waited for the link";
    }
}
