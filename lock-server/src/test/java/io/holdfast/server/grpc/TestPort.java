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
import io.holdfast.server.access.PortSecurity;
import io.holdfast.server.api.ApiServices;
import io.holdfast.server.api.GrpcConfig;
import io.holdfast.server.api.Identity;
import io.holdfast.server.api.convert.WatchEncoder;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.ProtocolPorts;
import io.holdfast.server.metrics.NodeMetrics;
import io.holdfast.server.net.ClientLimits;
import io.holdfast.server.ports.PortEndpoint;
import io.holdfast.server.ports.PortMembers;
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

/** A real port at a free address, with a fake store, a fake cluster and a client. */
public final class TestPort implements AutoCloseable {
    static final GrpcConfig CONFIG =
            new GrpcConfig(1 << 20, 100, 1_000, Duration.ofSeconds(2), Duration.ofSeconds(10), 1_000, 10_000);
    static final WatchConfig WATCH = new WatchConfig(5, 8, 64);

    public final FakeStore store = new FakeStore();
    public final FakeOperations operations = new FakeOperations();
    public final WatchHub hub = new WatchHub(WATCH, new WatchEncoder(), System::nanoTime);
    public final FakeCluster cluster;
    final String nodeId;
    public final LeaderPath path;
    public final List<PortEndpoint> portEndpoints;
    public final PortMembers portMembers;
    public final GuardedServices services;
    public final GrpcPort server;
    private final ClientLimits limits;
    private final ApiServices api;
    public final ManagedChannel channel;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

    public TestPort(String nodeId) {
        this(nodeId, CONFIG, 0);
    }

    public TestPort(String nodeId, GrpcConfig config, int port) {
        this(nodeId, config, port, withMemory(64 << 20));
    }

    /** {@return no TLS and no permissions, with an account for memory of its own} */
    public static PortSecurity withMemory(long bytes) {
        return PortSecurity.plain(
                new AccessControl(Optional.empty(), AuditLog.NONE),
                new ClientLimits(Optional.empty(), Optional.empty(), bytes, System::nanoTime));
    }

    TestPort(String nodeId, GrpcConfig config, int port, PortSecurity security) {
        this.nodeId = nodeId;
        this.cluster = new FakeCluster(nodeId);
        this.limits = security.limits();
        this.path = new LeaderPath(nodeId, config.toLeader(), cluster, store, timer, security);
        Identity identity = new Identity("test", nodeId, "1.2.3", FeatureLevel.NEWEST);
        this.api = new ApiServices(
                config, identity, store, cluster, path.router(), path.reads(), path.peers(), operations, hub, limits);
        this.portEndpoints = ProtocolPorts.ALL.stream()
                .map(it -> new PortEndpoint(it, store, path.router(), timer))
                .toList();
        this.portMembers = new PortMembers(nodeId, cluster, store, path.router());
        this.services = new GuardedServices(
                api.definitions(),
                Stream.<BindableService>concat(portEndpoints.stream(), Stream.of(portMembers))
                        .toList(),
                security.access(),
                limits,
                new MetricCollectingServerInterceptor(new NodeMetrics().registry()));
        this.server = new GrpcPort(
                new HostPort("127.0.0.1", port),
                config,
                services,
                path.peers().recognizer(),
                timer,
                limits,
                security.certificates().map(NodeCertificates::grpcServerContext));
        try {
            hub.outOfTouch(Optional.empty());
            hub.start();
            server.open();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        this.channel = NettyChannelBuilder.forAddress("127.0.0.1", server.port())
                .usePlaintext()
                .build();
    }

    /** A port of a node that leads. */
    public static TestPort leading() {
        return leading(withMemory(64 << 20));
    }

    public static TestPort leading(PortSecurity security) {
        TestPort port = new TestPort("n1", CONFIG, 0, security);
        port.cluster.add(port.member());
        port.cluster.isLedBy("n1");
        return port;
    }

    /** A port of a node that follows the given one. */
    public static TestPort following(TestPort leader, PortSecurity security) {
        TestPort port = new TestPort("n2", CONFIG, 0, security);
        port.cluster.add(leader.member());
        port.cluster.isLedBy(leader.nodeId);
        return port;
    }

    public long callBytes() {
        return limits.requestMemory().usedBytes();
    }

    public Cluster.Member member() {
        return new Cluster.Member(nodeId, "127.0.0.1:" + server.port(), "127.0.0.1:1");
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
        server.close(timeout);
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
