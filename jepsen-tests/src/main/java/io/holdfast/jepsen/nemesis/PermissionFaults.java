package io.holdfast.jepsen.nemesis;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.process.RepeatedAction;
import io.holdfast.jepsen.wire.HarnessToken;
import io.holdfast.jepsen.wire.RedisLine;
import io.holdfast.jepsen.wire.WireConnection;
import io.holdfast.server.backup.Sha256;
import io.holdfast.v1.AccessRule;
import io.holdfast.v1.AccessServiceGrpc;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.ChangeAccessRequest;
import io.holdfast.v1.ListLocksRequest;
import io.holdfast.v1.Owner;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** Restarts of a cluster with permissions, while clients that have none try all the time. */
public final class PermissionFaults {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration PAUSE = Duration.ofMillis(20);
    private static final String FORMER = "former";

    private PermissionFaults() {}

    /** Makes the clients of the harness administrators, and refuses requests without credentials from then on. */
    public static void requireCredentials(RealCluster cluster) {
        // From its first principal on, the cluster refuses tokens that it does not know.
        try (WireConnection anonymous =
                new WireConnection(cluster.leader().listens().endpoint(), Optional.empty())) {
            createAdministrator(() -> anonymous, "harness", HarnessToken.VALUE);
        }
        change(() -> cluster.leader().wire(), ChangeAccessRequest.newBuilder().setIsRequired(true));
        cluster.heal();
    }

    /**
     * An access token is in the snapshots, and its removal only in the log. All nodes are killed. One starts alone, and
     * the others follow at the end.
     */
    static Nemesis restartAll() {
        return (targets, random) -> {
            RealCluster cluster = targets.cluster();
            Supplier<WireConnection> leader = () -> cluster.leader().wire();
            String removed = "removed-token-" + Long.toHexString(random.nextLong());
            targets.heal();
            createAdministrator(leader, FORMER, removed);
            targets.heal();
            cluster.nodes().forEach(ClusterFaults::takeSnapshot);
            change(leader, ChangeAccessRequest.newBuilder().setDeletePrincipal(FORMER));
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

    private static void createAdministrator(Supplier<WireConnection> node, String name, String token) {
        change(
                node,
                ChangeAccessRequest.newBuilder()
                        .setSetPermissions(ChangeAccessRequest.SetPermissions.newBuilder()
                                .setName(name)
                                .addPermissions(AccessRule.newBuilder().setPermission(AccessRule.Permission.ADMIN))));
        change(
                node,
                ChangeAccessRequest.newBuilder()
                        .setAddToken(ChangeAccessRequest.TokenChange.newBuilder()
                                .setName(name)
                                .setSha256(ByteString.copyFrom(Sha256.start().digest(token.getBytes(UTF_8))))));
    }

    /** Retries, because other faults can be present. */
    private static void change(Supplier<WireConnection> node, ChangeAccessRequest.Builder change) {
        Awaitility.await("a change of permissions")
                .atMost(TIMEOUT)
                .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
                .until(() -> AccessServiceGrpc.newBlockingStub(node.get().channel())
                        .withDeadlineAfter(CALL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                        .changeAccess(change.build())
                        .hasHeader());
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
            if (RedisLine.send(node.listens().doorAddress("redis"), commands).startsWith(":")) {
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
