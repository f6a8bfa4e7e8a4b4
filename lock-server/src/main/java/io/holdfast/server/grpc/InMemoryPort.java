package io.holdfast.server.grpc;

import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.server.access.PortSecurity;
import io.holdfast.server.api.ApiServices;
import io.holdfast.server.api.GrpcConfig;
import io.holdfast.server.api.Identity;
import io.holdfast.server.api.Operations;
import io.holdfast.server.api.Operations.PinnedSnapshot;
import io.holdfast.server.api.StrictRequests;
import io.holdfast.server.error.OperationRefusedException;
import io.holdfast.server.health.Health;
import io.holdfast.server.net.ClientLimits;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.routing.Cluster;
import io.holdfast.server.routing.LeaderRouter;
import io.holdfast.server.routing.LocalReads;
import io.holdfast.server.routing.PeerForwarder;
import io.holdfast.server.watch.WatchHub;
import io.holdfast.statemachine.ratis.snapshot.SnapshotTaken;
import io.holdfast.v1.Member;
import io.netty.channel.DefaultEventLoop;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;

/**
 * The gRPC services of a node without a port, for tests of applications with a store in memory. They use the same code
 * as a real node.
 */
public final class InMemoryPort {
    private static final String NODE = "memory";
    private static final GrpcConfig GRPC =
            new GrpcConfig(1 << 20, 1_000, 1_000, Duration.ZERO, Duration.ofSeconds(10), 1_000, 10_000);

    private InMemoryPort() {}

    /**
     * Creates the services of a cluster with one node.
     *
     * @param endpoint the address that the node reports as its own, host:port
     * @param clusterId the id of the cluster
     * @param restoredIndex the log index of the restored state; 0 for a new cluster
     * @param store executes the requests
     * @param watchers sends events to watchers
     * @return the services, for any kind of gRPC server
     */
    public static List<ServerServiceDefinition> services(
            String endpoint, String clusterId, long restoredIndex, ReplicatedStore store, WatchHub watchers) {
        Cluster cluster = new SingleNode(new Cluster.Member(NODE, endpoint, endpoint), clusterId, restoredIndex);
        // Neither the forwarder nor the timer starts a thread, because this node always leads.
        PeerForwarder peers = new PeerForwarder(
                NODE,
                cluster,
                GRPC.forwardTimeout(),
                GRPC.maxCallsPerConnection(),
                new DefaultEventLoop(),
                PortSecurity.NONE);
        LeaderRouter router = new LeaderRouter(
                NODE,
                cluster,
                store,
                peers,
                PortSecurity.NONE.access(),
                GRPC.leaderWait(),
                Executors.newSingleThreadScheduledExecutor());
        LocalReads reads = new LocalReads(PortSecurity.NONE.access(), Runnable::run, Runnable::run);
        Identity identity = new Identity("memory", NODE, "in memory", FeatureLevel.NEWEST);
        return new ApiServices(
                        GRPC,
                        identity,
                        store,
                        cluster,
                        router,
                        reads,
                        peers,
                        new NoOperations(),
                        watchers,
                        ClientLimits.NONE)
                .definitions().stream()
                        .map(service ->
                                ServerInterceptors.intercept(StrictRequests.forServer(service), new StrictRequests()))
                        .toList();
    }

    /** A cluster of one node, which leads. */
    private record SingleNode(Member member, String clusterId, long restoredIndex) implements Cluster {
        @Override
        public boolean isLeading() {
            return true;
        }

        @Override
        public View view() {
            return new View(Role.LEADER, 1, Optional.of(member.id()), true, List.of(member), Optional.empty());
        }
    }

    /** Refuses all operations. */
    private static final class NoOperations implements Operations {
        private static <T> CompletionStage<T> refused() {
            return CompletableFuture.failedFuture(refusal());
        }

        private static OperationRefusedException refusal() {
            return new OperationRefusedException(
                    OperationRefusedException.Why.NOT_READY, "an in-memory store has no such operations");
        }

        @Override
        public Health health() {
            return new Health(NODE, true, Optional.of(NODE), List.of());
        }

        @Override
        public CompletionStage<List<Cluster.Member>> addMember(Cluster.Member member, Duration catchUp) {
            return refused();
        }

        @Override
        public CompletionStage<List<Cluster.Member>> removeMember(String nodeId) {
            return refused();
        }

        @Override
        public CompletionStage<String> transferLeadership(Optional<String> nodeId) {
            return refused();
        }

        @Override
        public CompletionStage<SnapshotTaken> takeSnapshot() {
            return refused();
        }

        @Override
        public PinnedSnapshot openBackup() {
            throw refusal();
        }
    }
}
