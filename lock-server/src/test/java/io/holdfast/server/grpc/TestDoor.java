package io.holdfast.server.grpc;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.BadRequest;
import com.google.rpc.ErrorInfo;
import io.grpc.BindableService;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.StatusProto;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.server.access.AccessControl;
import io.holdfast.server.access.AuditLog;
import io.holdfast.server.access.DoorSecurity;
import io.holdfast.server.api.ApiServices;
import io.holdfast.server.api.GrpcConfig;
import io.holdfast.server.api.Identity;
import io.holdfast.server.api.convert.WatchEncoder;
import io.holdfast.server.config.Doors;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.doors.DoorEndpoint;
import io.holdfast.server.doors.DoorMembers;
import io.holdfast.server.metrics.NodeMetrics;
import io.holdfast.server.net.ClientLimits;
import io.holdfast.server.routing.Cluster;
import io.holdfast.server.routing.LeaderPath;
import io.holdfast.server.tls.NodeCertificates;
import io.holdfast.server.watch.WatchConfig;
import io.holdfast.server.watch.WatchHub;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.SessionServiceGrpc;
import io.micrometer.core.instrument.binder.grpc.MetricCollectingServerInterceptor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.stream.Stream;

/** A real door on a free port, with a fake store, a fake cluster and a client. */
public final class TestDoor implements AutoCloseable {
    static final GrpcConfig CONFIG =
            new GrpcConfig(1 << 20, 100, 1_000, Duration.ofSeconds(2), Duration.ofSeconds(10), 1_000, 10_000);
    static final WatchConfig WATCH = new WatchConfig(5, 8, 64);

    public final FakeStore store = new FakeStore();
    public final FakeOperations operations = new FakeOperations();
    public final WatchHub hub = new WatchHub(WATCH, new WatchEncoder(), System::nanoTime);
    public final FakeCluster cluster;
    final String nodeId;
    public final LeaderPath path;
    public final List<DoorEndpoint> doorEndpoints;
    public final DoorMembers doorMembers;
    public final GuardedServices services;
    public final GrpcDoor door;
    private final ClientLimits limits;
    private final ApiServices api;
    public final ManagedChannel channel;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

    public TestDoor(String nodeId) {
        this(nodeId, CONFIG, 0);
    }

    public TestDoor(String nodeId, GrpcConfig config, int port) {
        this(nodeId, config, port, withMemory(64 << 20));
    }

    /** {@return no TLS and no permissions, with an account for memory of its own} */
    public static DoorSecurity withMemory(long bytes) {
        return DoorSecurity.plain(
                new AccessControl(Optional.empty(), AuditLog.NONE),
                new ClientLimits(Optional.empty(), Optional.empty(), bytes, System::nanoTime));
    }

    TestDoor(String nodeId, GrpcConfig config, int port, DoorSecurity security) {
        this.nodeId = nodeId;
        this.cluster = new FakeCluster(nodeId);
        this.limits = security.limits();
        this.path = new LeaderPath(nodeId, config.toLeader(), cluster, store, timer, security);
        Identity identity = new Identity("test", nodeId, "1.2.3", FeatureLevel.NEWEST);
        this.api = new ApiServices(
                config, identity, store, cluster, path.router(), path.reads(), path.peers(), operations, hub, limits);
        this.doorEndpoints = Doors.ALL.stream()
                .map(it -> new DoorEndpoint(it, store, path.router(), timer))
                .toList();
        this.doorMembers = new DoorMembers(nodeId, cluster, store, path.router());
        this.services = new GuardedServices(
                api.definitions(),
                Stream.<BindableService>concat(doorEndpoints.stream(), Stream.of(doorMembers))
                        .toList(),
                security.access(),
                limits,
                new MetricCollectingServerInterceptor(new NodeMetrics().registry()));
        this.door = new GrpcDoor(
                new HostPort("127.0.0.1", port),
                config,
                services,
                cluster::clusterId,
                path.peers().recognizer(),
                timer,
                limits,
                security.certificates().map(NodeCertificates::grpcServerContext));
        try {
            hub.outOfTouch(Optional.empty());
            hub.start();
            door.open();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        this.channel = NettyChannelBuilder.forAddress("127.0.0.1", door.port())
                .usePlaintext()
                .build();
    }

    /** A door of a node that leads. */
    public static TestDoor leading() {
        return leading(withMemory(64 << 20));
    }

    public static TestDoor leading(DoorSecurity security) {
        TestDoor door = new TestDoor("n1", CONFIG, 0, security);
        door.cluster.add(door.member());
        door.cluster.isLedBy("n1");
        return door;
    }

    /** A door of a node that follows the given one. */
    public static TestDoor following(TestDoor leader, DoorSecurity security) {
        TestDoor door = new TestDoor("n2", CONFIG, 0, security);
        door.cluster.add(leader.member());
        door.cluster.isLedBy(leader.nodeId);
        return door;
    }

    public long callBytes() {
        return limits.requestMemory().usedBytes();
    }

    public Cluster.Member member() {
        return new Cluster.Member(nodeId, "127.0.0.1:" + door.port(), "127.0.0.1:1");
    }

    public LockServiceGrpc.LockServiceBlockingStub locks() {
        return LockServiceGrpc.newBlockingStub(channel);
    }

    public SessionServiceGrpc.SessionServiceBlockingStub sessions() {
        return SessionServiceGrpc.newBlockingStub(channel);
    }

    public ClusterServiceGrpc.ClusterServiceBlockingStub status() {
        return ClusterServiceGrpc.newBlockingStub(channel);
    }

    public static ErrorInfo infoOf(StatusRuntimeException failure) {
        return detailOf(failure, ErrorInfo.class, ErrorInfo.getDefaultInstance());
    }

    public static BadRequest badRequestOf(StatusRuntimeException failure) {
        return detailOf(failure, BadRequest.class, BadRequest.getDefaultInstance());
    }

    private static <T extends com.google.protobuf.Message> T detailOf(
            StatusRuntimeException failure, Class<T> type, T none) {
        com.google.rpc.Status status = Objects.requireNonNull(StatusProto.fromThrowable(failure));
        return status.getDetailsList().stream()
                .filter(detail -> detail.is(type))
                .map(detail -> {
                    try {
                        return detail.unpack(type);
                    } catch (InvalidProtocolBufferException e) {
                        throw new UncheckedIOException(e);
                    }
                })
                .findFirst()
                .orElse(none);
    }

    void closePort(Duration timeout) throws InterruptedException {
        api.close();
        door.close(timeout);
    }

    @Override
    public void close() {
        channel.shutdownNow();
        hub.close();
        try {
            closePort(Duration.ZERO);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        path.close();
        timer.shutdownNow();
    }
}
