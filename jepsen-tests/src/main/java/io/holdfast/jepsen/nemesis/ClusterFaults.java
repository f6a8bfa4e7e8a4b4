package io.holdfast.jepsen.nemesis;

import io.grpc.StatusRuntimeException;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.MemberInfo;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RepeatedAction;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.TakeSnapshotRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.function.ToIntFunction;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/** Actions of operators at a bad time. */
final class ClusterFaults {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration FIRST_SUCCESS_TIMEOUT = Duration.ofSeconds(5);

    private ClusterFaults() {}

    private interface MemberChange {
        void run() throws InterruptedException;
    }

    /** A node is added as a member and removed again, even if it has become the leader. */
    static Nemesis members() {
        return (targets, random) -> {
            targets.heal();
            NodeProcess added = targets.cluster().startNew();
            add(targets, added);
            return new Fault("added " + added.id(), () -> {
                targets.heal(); // no other repair runs while this one waits for a majority
                remove(targets, added);
                int exit = added.awaitEnd(TIMEOUT);
                targets.cluster().forget(added);
                return added.id() + " was a member, was removed, and ended with exit code " + exit;
            });
        };
    }

    /** Makes a node that has just been started a member. */
    static void add(FaultTargets targets, NodeProcess added) {
        Awaitility.await(added.id() + " waits until it is added")
                .atMost(TIMEOUT)
                .until(() ->
                        added.status().filter(it -> !it.getWaiting().isEmpty()).isPresent());
        MemberInfo member = new MemberInfo(
                added.id(), added.address().endpoint(), added.address().raftAddress());
        change(() -> {
            var unused = targets.operator().admin().addMember(member, TIMEOUT);
        });
    }

    static void remove(FaultTargets targets, NodeProcess member) {
        change(() -> {
            var unused = targets.operator().admin().removeMember(member.id());
        });
    }

    /** Retries: the effects of other faults may prevent a change for a while. */
    private static void change(MemberChange change) {
        Awaitility.await("a change of members")
                .atMost(TIMEOUT)
                .ignoreExceptionsInstanceOf(HoldfastException.class)
                .until(() -> {
                    try {
                        change.run();
                        return true;
                    } catch (HoldfastException.OperationRefused e) {
                        // An earlier try without an answer may have succeeded.
                        if (e.reason().equals("ALREADY_MEMBER") || e.reason().equals("NO_SUCH_MEMBER")) {
                            return true;
                        }
                        throw e;
                    }
                });
    }

    /**
     * The nodes are restarted one by one with the present version. The first fault upgrades all nodes, because a short
     * run has only one fault, and some workloads need the newest feature level. Each later fault restarts one node.
     */
    static Nemesis upgrade() {
        return (targets, random) -> {
            targets.heal();
            Optional<NodeProcess> old = oldNode(targets, random);
            NodeProcess first = old.orElseGet(() -> targets.running(random).getFirst());
            boolean hasFirstStopped = stopAndUpgrade(first);
            String what = "stopped " + first.id() + (old.isPresent() ? " to upgrade it, and then each other node" : "");
            return new Fault(what, () -> {
                boolean haveStopped = hasFirstStopped;
                targets.heal();
                for (var next = oldNode(targets, random); next.isPresent(); next = oldNode(targets, random)) {
                    haveStopped &= stopAndUpgrade(next.get());
                    targets.heal();
                }
                return haveStopped && awaitNewestLevel(targets)
                        ? "each node stopped normally and returned, and the cluster has the newest feature level"
                        : "";
            });
        };
    }

    private static Optional<NodeProcess> oldNode(FaultTargets targets, Random random) {
        return targets.running(random).stream()
                .filter(NodeProcess::hasOldVersion)
                .findFirst();
    }

    /** {@return whether the node has stopped normally} */
    private static boolean stopAndUpgrade(NodeProcess node) {
        int exit = node.terminate(TIMEOUT);
        node.upgrade();
        return exit == 0;
    }

    /** {@return whether a node has reported a feature level above 1 before the timeout} */
    private static boolean awaitNewestLevel(FaultTargets targets) {
        try {
            Awaitility.await()
                    .atMost(TIMEOUT)
                    .until(() -> targets.cluster().nodes().stream()
                            .flatMap(node -> node.status().stream())
                            .anyMatch(status -> status.getFeatureLevel() == FeatureLevel.NEWEST));
            return true;
        } catch (ConditionTimeoutException e) {
            return false;
        }
    }

    /** Leadership is transferred again and again. */
    static Nemesis transfer() {
        return repeat("transferring leadership", "transfers", targets -> transferLeadership(targets) ? 1 : 0);
    }

    /** All nodes take snapshots again and again, and remove the log before them. */
    static Nemesis snapshots() {
        return repeat("taking snapshots on all nodes", "snapshots", targets -> (int) targets.cluster().nodes().stream()
                .filter(ClusterFaults::takeSnapshot)
                .count());
    }

    private static Nemesis repeat(String what, String unit, ToIntFunction<FaultTargets> action) {
        return (targets, random) -> startRepeating(what, unit, () -> action.applyAsInt(targets));
    }

    static Fault startRepeating(String what, String unit, IntSupplier action) {
        AtomicInteger count = new AtomicInteger();
        RepeatedAction repeated = new RepeatedAction(() -> count.addAndGet(action.getAsInt()));
        return new Fault(what + " again and again", () -> {
            awaitFirstSuccess(count);
            repeated.stop();
            return count.get() == 0 ? "" : count + " " + unit;
        });
    }

    /** Over a slow network, a short fault can end before the answer that shows its effect has arrived. */
    private static void awaitFirstSuccess(AtomicInteger count) {
        try {
            Awaitility.await()
                    .pollDelay(Duration.ZERO)
                    .atMost(FIRST_SUCCESS_TIMEOUT)
                    .until(() -> count.get() > 0);
        } catch (ConditionTimeoutException e) {
            // The rule faults-took-effect reports this, unless another fault explains it.
        }
    }

    static boolean transferLeadership(FaultTargets targets) {
        try {
            var unused = targets.operator().admin().transferLeadership(Optional.empty());
            return true;
        } catch (HoldfastException e) {
            return false; // no other node was ready to lead
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    static boolean takeSnapshot(NodeProcess node) {
        try {
            var unused = ClusterServiceGrpc.newBlockingStub(node.wire().channel())
                    .withDeadlineAfter(5, TimeUnit.SECONDS)
                    .takeSnapshot(TakeSnapshotRequest.getDefaultInstance());
            return true;
        } catch (StatusRuntimeException e) {
            return false; // the node is down, or the thread was interrupted
        }
    }
}
