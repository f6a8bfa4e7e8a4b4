package io.holdfast.jepsen.nemesis;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.process.RepeatedAction;
import io.holdfast.jepsen.process.TestPrincipals;
import io.holdfast.jepsen.wire.WireConnection;
import io.holdfast.support.client.RespClient;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.ListLocksRequest;
import io.holdfast.v1.Owner;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** Restarts of a cluster with permissions, while clients that have none try all the time. */
final class PermissionFaults {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration PAUSE = Duration.ofMillis(20);
    private static final String FORMER = "former";
    private static final String ABSENT = "absent";

    private PermissionFaults() {}

    /**
     * An access token is in the snapshots, and its removal only in the log. All nodes are killed. One starts alone, and
     * the others follow at the end.
     */
    static Nemesis restartAll() {
        return (targets, random) -> {
            RealCluster cluster = targets.cluster();
            String removed = "removed-token-" + Long.toHexString(random.nextLong());
            targets.heal();
            TestPrincipals.createAdministrator(cluster, FORMER, removed);
            targets.heal();
            cluster.nodes().forEach(ClusterFaults::takeSnapshot);
            var unused = TestPrincipals.delete(cluster, FORMER);
            targets.heal();

            Set<String> served = new ConcurrentSkipListSet<>();
            AtomicInteger refused = new AtomicInteger();
            List<Intruder> intruders = cluster.nodes().stream()
                    .flatMap(node -> Stream.of(Optional.<String>empty(), Optional.of(removed))
                            .map(token -> new Intruder(node, token, served, refused)))
                    .toList();
            List<NodeProcess> all = targets.running(random);
            all.forEach(NodeProcess::kill);
            NodeProcess first = all.getFirst();
            first.start();
            Awaitility.await(first.id() + " answers")
                    .atMost(TIMEOUT)
                    .until(() -> !first.isRunning() || first.status().isPresent());
            return new Fault(
                    "killed all nodes, and started " + first.id() + " alone",
                    () -> {
                        try {
                            targets.heal();
                        } finally {
                            intruders.forEach(Intruder::stop);
                        }
                        return refused.get() == 0 ? "" : refused + " requests without permission were refused";
                    },
                    served);
        };
    }

    /**
     * A principal is deleted while a follower is down. The follower returns behind 16 Mbit/s, and needs seconds to
     * learn that. It must not serve the principal meanwhile, and must not be ready.
     */
    static Nemesis deleteBehindFollower() {
        return (targets, random) -> {
            RealCluster cluster = targets.cluster();
            if (cluster.nodes().size() < 3) {
                return Fault.none("the cluster needs each of its nodes");
            }
            String removed = "removed-token-" + Long.toHexString(random.nextLong());
            targets.heal();
            TestPrincipals.createAdministrator(cluster, ABSENT, removed);
            NarrowLink link = new NarrowLink(targets, random);
            long deletion = TestPrincipals.delete(cluster, ABSENT);

            Set<String> served = new ConcurrentSkipListSet<>();
            AtomicInteger refused = new AtomicInteger();
            Intruder intruder = new Intruder(link.follower(), Optional.of(removed), served, refused);
            link.startFollower(16);
            boolean unused = link.awaitCatchUp(status -> {
                // A status shows an index from before its health, so the index is read again.
                if (status.getServing()
                        && link.follower()
                                .status()
                                .filter(it -> it.getAppliedIndex() < deletion)
                                .isPresent()) {
                    served.add(status.getNodeId() + " was ready without the permissions from before its start");
                }
            });
            return new Fault(
                    "deleted a principal while " + link.follower().id() + " was down, which returned behind 16 Mbit/s",
                    () -> {
                        try {
                            return link.end();
                        } finally {
                            intruder.stop();
                        }
                    },
                    served);
        };
    }

    /** A client of one node without valid credentials. It reads and acquires, at the client port and the Redis port. */
    private static final class Intruder {
        private final NodeProcess node;
        private final Optional<String> token;
        private final Set<String> served;
        private final AtomicInteger refused;
        private final WireConnection wire;
        private final RepeatedAction attempts;

        Intruder(NodeProcess node, Optional<String> token, Set<String> served, AtomicInteger refused) {
            this.node = node;
            this.token = token;
            this.served = served;
            this.refused = refused;
            this.wire = new WireConnection(node.listens().endpoint(), token);
            this.attempts = new RepeatedAction(this::attempt);
        }

        private void attempt() {
            wire.channel().resetConnectBackoff();
            call(
                    "a stale read",
                    () -> wire.locks(CALL_TIMEOUT)
                            .listLocks(
                                    ListLocksRequest.newBuilder().setStale(true).build()));
            call(
                    "an acquire",
                    () -> wire.locks(CALL_TIMEOUT)
                            .acquire(AcquireRequest.newBuilder()
                                    .setName("intruder")
                                    .setOwner(Owner.newBuilder().setId("intruder"))
                                    .setTag(node.wire().newTag().orElseGet(() -> WireConnection.newTag(0)))
                                    .setTtlMs(1_000)
                                    .build()));
            List<List<String>> commands = Stream.concat(
                            token.stream().map(it -> List.of("AUTH", it)), Stream.of(List.of("EXISTS", "intruder")))
                    .toList();
            if (RespClient.lastReply(node.listens().portAddress("redis"), commands)
                    .startsWith(":")) {
                wasServed("a Redis command");
            }
            LockSupport.parkNanos(PAUSE.toNanos());
        }

        private void call(String what, Supplier<?> call) {
            try {
                var unused = call.get();
                wasServed(what);
            } catch (StatusRuntimeException e) {
                if (e.getStatus().getCode() == Status.Code.UNAUTHENTICATED) {
                    refused.incrementAndGet();
                }
            }
        }

        private void wasServed(String what) {
            served.add(node.id() + " served " + what
                    + (token.isEmpty() ? " without credentials" : " with a removed token"));
        }

        void stop() {
            attempts.stop();
            wire.close();
        }
    }
}
