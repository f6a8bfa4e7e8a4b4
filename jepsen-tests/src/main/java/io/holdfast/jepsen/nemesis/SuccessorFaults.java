package io.holdfast.jepsen.nemesis;

import io.holdfast.client.HoldfastException;
import io.holdfast.jepsen.load.Ballast;
import io.holdfast.jepsen.load.NodeProbes;
import io.holdfast.jepsen.network.Network;
import io.holdfast.jepsen.network.PathConditions;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.process.RepeatedAction;
import io.holdfast.v1.GetNodeStatusResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.awaitility.Awaitility;

/** A member that could not serve the cluster is about to become its leader. All other nodes must continue to serve. */
final class SuccessorFaults {
    /** The member needs about as long to apply what it has missed. */
    private static final Duration MISSED_WORK = Duration.ofSeconds(30);

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final Duration POLL = Duration.ofMillis(50);
    private static final String ASKS = "It asks for the leadership";

    private SuccessorFaults() {}

    /** A follower gets the highest priority, and reaches only the leader. */
    static Nemesis preferBehindPartition() {
        return (targets, random) -> {
            if (targets.cluster().nodes().size() < 3) {
                return Fault.none("the cluster has no second follower");
            }
            NodeProcess preferred = anyFollower(targets, random);
            RealCluster cluster = targets.cluster();
            List<String> otherFollowers = cluster.followers().stream()
                    .map(NodeProcess::id)
                    .filter(id -> !id.equals(preferred.id()))
                    .toList();
            List<String> violations = new CopyOnWriteArrayList<>();
            NodeProbes probes = new NodeProbes(cluster, preferred, violations::add);
            Fault cut = NetworkFaults.disturb(
                    targets,
                    "cut",
                    Network.between(List.of(preferred.id()), otherFollowers),
                    path -> targets.network().set(path, PathConditions.CUT),
                    path -> targets.network().set(path, PathConditions.CLEAR));
            long requestsBefore = requestsOf(preferred);
            String entry = "- id: " + preferred.id() + "\n";
            String withPriority = entry + "    priority: 1\n";
            replaceInFile(preferred, entry, withPriority);
            return new Fault(
                    preferred.id() + " got a priority, and " + cut.what(),
                    () -> {
                        replaceInFile(preferred, withPriority, entry);
                        probes.close();
                        long requests = requestsOf(preferred) - requestsBefore;
                        return cut.end().get().isEmpty() || requests == 0
                                ? ""
                                : "it asked " + requests + " times for the leadership";
                    },
                    violations);
        };
    }

    private static long requestsOf(NodeProcess node) {
        return node.logTail(Integer.MAX_VALUE)
                .lines()
                .filter(line -> line.contains(ASKS))
                .count();
    }

    /** A node asks for the leadership by its own file, which it reads while it runs. */
    private static void replaceInFile(NodeProcess node, String old, String replacement) {
        try {
            Path draft = node.config().resolveSibling(node.id() + ".draft");
            Files.writeString(draft, Files.readString(node.config()).replace(old, replacement));
            Files.move(draft, node.config(), StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A follower misses a short log that is slow to apply. From its restart on, an operator makes it the leader. */
    static Nemesis transferToRestarted() {
        return (targets, random) -> {
            if (targets.cluster().nodes().size() < 3) {
                return Fault.none("the cluster needs each of its nodes");
            }
            NodeProcess restarted = anyFollower(targets, random);
            RealCluster cluster = targets.cluster();
            restarted.kill();
            Ballast.compute(cluster, MISSED_WORK);
            long goal = appliedIndex(cluster.leader()).orElse(0L);
            restarted.start();
            Awaitility.await(restarted.id() + " answers")
                    .pollInterval(POLL)
                    .atMost(TIMEOUT)
                    .until(() -> !restarted.isRunning() || restarted.hasLeader());
            List<String> violations = new CopyOnWriteArrayList<>();
            NodeProbes probes = new NodeProbes(cluster, restarted, violations::add);
            boolean wasBehind = appliedIndex(restarted).filter(it -> it < goal).isPresent();
            AtomicBoolean hasLed = new AtomicBoolean();
            RepeatedAction operator = new RepeatedAction(() -> {
                hasLed.set(hasLed.get() || transferTo(targets, restarted));
                LockSupport.parkNanos(POLL.toNanos());
            });
            return new Fault(
                    "transferring leadership to " + restarted.id() + ", which has just restarted",
                    () -> {
                        long deadline = System.nanoTime() + TIMEOUT.toNanos();
                        while (restarted.isRunning()
                                && !(hasLed.get() && isServing(restarted))
                                && System.nanoTime() - deadline < 0) {
                            LockSupport.parkNanos(POLL.toNanos());
                        }
                        operator.stop();
                        probes.close();
                        if (!hasLed.get()) {
                            violations.add(restarted.id() + " did not become the leader after it had caught up");
                        }
                        return wasBehind ? "it had not applied its log at the first attempt" : "";
                    },
                    violations);
        };
    }

    private static NodeProcess anyFollower(FaultTargets targets, Random random) {
        targets.heal();
        List<NodeProcess> followers = targets.cluster().followers();
        return followers.get(random.nextInt(followers.size()));
    }

    private static Optional<Long> appliedIndex(NodeProcess node) {
        return node.status().map(GetNodeStatusResponse::getAppliedIndex);
    }

    private static boolean isServing(NodeProcess node) {
        return node.status().filter(GetNodeStatusResponse::getServing).isPresent();
    }

    private static boolean transferTo(FaultTargets targets, NodeProcess node) {
        try {
            return targets.operator()
                    .admin()
                    .transferLeadership(Optional.of(node.id()))
                    .equals(node.id());
        } catch (HoldfastException e) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
