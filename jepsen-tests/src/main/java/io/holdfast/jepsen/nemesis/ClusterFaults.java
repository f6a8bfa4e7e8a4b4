package io.holdfast.jepsen.nemesis;

import io.grpc.StatusRuntimeException;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.MemberInfo;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RepeatedAction;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.GetNodeStatusResponse;
import io.holdfast.v1.TakeSnapshotRequest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToIntFunction;
import org.awaitility.Awaitility;

/** Actions of operators at a bad time. */
final class ClusterFaults {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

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

    /** A node is stopped and returns with the present version. If all have it, one is restarted. */
    static Nemesis upgrade() {
        return (targets, random) -> {
            targets.heal();
            List<NodeProcess> running = targets.running(random);
            NodeProcess node = running.stream()
                    .filter(NodeProcess::hasOldVersion)
                    .findFirst()
                    .orElseGet(running::getFirst);
            int exit = node.terminate(TIMEOUT);
            String what = "stopped " + node.id() + (node.hasOldVersion() ? " to upgrade it" : "");
            node.upgrade();
            return new Fault(what, () -> {
                targets.heal();
                int level = node.status()
                        .map(GetNodeStatusResponse::getFeatureLevel)
                        .orElse(0);
                return exit != 0 || level == 0 ? "" : "it stopped normally and returned; the feature level is " + level;
            });
        };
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
        return (targets, random) -> {
            AtomicInteger count = new AtomicInteger();
            RepeatedAction repeated = new RepeatedAction(() -> count.addAndGet(action.applyAsInt(targets)));
            return new Fault(what + " again and again", () -> {
                repeated.stop();
                return count.get() == 0 ? "" : count + " " + unit;
            });
        };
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
