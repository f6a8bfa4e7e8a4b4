package io.holdfast.server.grpc;

import io.grpc.BindableService;
import io.grpc.DecompressorRegistry;
import io.grpc.Server;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.holdfast.door.FrontDoor;
import io.holdfast.server.access.AccessControl;
import io.holdfast.server.access.DoorSecurity;
import io.holdfast.server.api.ApiServices;
import io.holdfast.server.api.GrpcConfig;
import io.holdfast.server.api.Identity;
import io.holdfast.server.api.LocalCall;
import io.holdfast.server.api.Operations;
import io.holdfast.server.api.StrictRequests;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.doors.DoorEndpoint;
import io.holdfast.server.doors.DoorMembers;
import io.holdfast.server.net.ClientLimits;
import io.holdfast.server.net.DeferringServerChannel;
import io.holdfast.server.net.LimitedServerChannel;
import io.holdfast.server.net.PortCounts;
import io.holdfast.server.overload.RequestMemory;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.routing.Cluster;
import io.holdfast.server.routing.ForwardConnections;
import io.holdfast.server.routing.ForwardRoute;
import io.holdfast.server.routing.LeaderPath;
import io.holdfast.server.routing.LeaderRouter;
import io.holdfast.server.routing.NodeSupport;
import io.holdfast.server.routing.PeerForwarder;
import io.holdfast.server.tls.NodeCertificates;
import io.holdfast.server.watch.WatchHub;
import io.holdfast.v1.CallServiceGrpc;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.InspectServiceGrpc;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.SessionServiceGrpc;
import io.holdfast.v1.WatchServiceGrpc;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.handler.ssl.SslContext;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.logging.Level;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The gRPC server of a node. Clients use it, and other nodes forward requests to it.
 *
 * <p>It handles requests on the threads of the connections. Nothing blocks there, except that reading the TTL of a
 * session can wait while a log entry is applied.
 */
public final class GrpcDoor {
    private static final Logger LOG = LoggerFactory.getLogger(GrpcDoor.class);

    /** Logs a stack trace for each message above the size limit. The error for the client is enough. */
    private static final java.util.logging.Logger TRANSPORT_LOG =
            java.util.logging.Logger.getLogger("io.grpc.netty.NettyServerStream");

    /** Logs each attempt to resolve the name of a member that is down. The health of the node reports that once. */
    private static final java.util.logging.Logger CHANNEL_LOG =
            java.util.logging.Logger.getLogger("io.grpc.internal.ManagedChannelImpl");

    /** gRPC logs at its first connection that Netty's native transport is missing, which a node does not use. */
    private static final java.util.logging.Logger TCP_METRICS_LOG =
            java.util.logging.Logger.getLogger("io.grpc.netty.TcpMetrics");

    private static final List<String> HEALTH_NAMES = List.of(
            HealthStatusManager.SERVICE_NAME_ALL_SERVICES,
            LockServiceGrpc.SERVICE_NAME,
            SessionServiceGrpc.SERVICE_NAME,
            InspectServiceGrpc.SERVICE_NAME,
            ClusterServiceGrpc.SERVICE_NAME,
            WatchServiceGrpc.SERVICE_NAME,
            CallServiceGrpc.SERVICE_NAME);

    /** gRPC itself refuses larger messages, with its own error. Smaller ones get our error, which names the limit. */
    private static final int MAX_TRANSPORT_BYTES = 8 << 20;

    /**
     * Maximum size of the commands that another node forwards for a door. One command can exceed the limit for clients.
     */
    private static final int MAX_FORWARDED_BYTES = 4 << 20;

    /** The requests of gRPC's services for health and reflection contain only a name. */
    private static final int MAX_STANDARD_BYTES = 4 << 10;

    private static final int MAX_HEADER_BYTES = 16 << 10;

    static final int READ_THREADS = 2;
    private static final int MAX_WAITING_READS = 1_024;

    /** One log entry can answer thousands of renewals at once. */
    private static final int MAX_WAITING_READS_AFTER_WRITES = 16_384;

    private final HealthStatusManager health = new HealthStatusManager();
    private final EventLoopGroup acceptThread = new NioEventLoopGroup(1, new DefaultThreadFactory("holdfast-accept"));

    /** With more threads than processors, busy clients would take processor time from Raft and the other ports. */
    private final EventLoopGroup ioThreads = new NioEventLoopGroup(
            Math.max(2, Runtime.getRuntime().availableProcessors()), new DefaultThreadFactory("holdfast-io"));

    /** All ports use the connections to the leader, so busy clients of this port must not delay these. */
    private final EventLoopGroup forwardThreads =
            new NioEventLoopGroup(ForwardRoute.values().length, new DefaultThreadFactory("holdfast-forward"));

    private final ThreadPoolExecutor readThreads = threads("holdfast-read", READ_THREADS, MAX_WAITING_READS);
    private final ThreadPoolExecutor afterWriteThread =
            threads("holdfast-after-write", 1, MAX_WAITING_READS_AFTER_WRITES);
    private final PeerForwarder peers;
    private final LeaderPath leaderPath;
    private final ApiServices services;
    private final List<DoorEndpoint> doorEndpoints;
    private final DoorMembers doorMembers;
    private final List<ServerServiceDefinition> localServices;
    private final CallStreams callStreams;
    private final RequestMemory requestMemory;
    private final Server server;

    /**
     * Creates a server that does not listen yet.
     *
     * @param listen the address on which it will listen
     * @param config its limits
     * @param identity what the node says about itself
     * @param store executes the requests
     * @param cluster the state of the cluster
     * @param operations executes operations on the cluster
     * @param watchers sends events to watchers; not closed by this server
     * @param timer repeats requests during an election; not closed by this server
     * @param answerThread the thread on which the store gives its answers; not closed by this server
     * @param metrics measures all calls
     * @param security TLS and permissions
     * @param doors the doors whose commands it accepts from other nodes
     */
    public GrpcDoor(
            HostPort listen,
            GrpcConfig config,
            Identity identity,
            ReplicatedStore store,
            Cluster cluster,
            Operations operations,
            WatchHub watchers,
            ScheduledExecutorService timer,
            Executor answerThread,
            ServerInterceptor metrics,
            DoorSecurity security,
            List<FrontDoor> doors) {
        TRANSPORT_LOG.setLevel(Level.OFF);
        TCP_METRICS_LOG.setLevel(Level.WARNING);
        CHANNEL_LOG.setLevel(Level.SEVERE);
        peers = new PeerForwarder(
                identity.nodeId(),
                cluster,
                config.forwardTimeout(),
                config.maxCallsPerConnection(),
                forwardThreads,
                security);
        LeaderRouter router = new LeaderRouter(
                identity.nodeId(), cluster, store, peers, config.leaderWait(), timer, readThreads, afterWriteThread);
        leaderPath = new LeaderPath(router, cluster, () -> operations.commits().count());
        AccessControl access = security.access();
        PortCounts counts = access.limits().counts(ClientLimits.Port.CLIENT);
        Runnable onTooLarge = counts.tooLarge()::increment;
        services = new ApiServices(
                config,
                identity,
                store,
                cluster,
                router,
                peers,
                operations,
                watchers,
                access.limits().registry(),
                onTooLarge);
        requestMemory = access.limits().requestMemory();
        CallMemory callMemory = new CallMemory(requestMemory, access::isForwarded);
        GrpcConnections connections = new GrpcConnections(access.limits().memory(), counts);
        Optional<SslContext> tls = security.certificates().map(NodeCertificates::grpcServerContext);
        UnaryOperator<ServerServiceDefinition> guard = service -> ServerInterceptors.intercept(
                access.secure(ServerInterceptors.intercept(service, CallRecords.identifying(access))),
                callMemory,
                CallRecords.counting(access));
        doorEndpoints = doors.stream()
                .map(it -> new DoorEndpoint(
                        it, store, router, timer, access.limits().memory()))
                .toList();
        doorMembers = new DoorMembers(identity.nodeId(), cluster, store, router);
        List<ServerServiceDefinition> secured = Stream.concat(
                        services.definitions().stream(),
                        Stream.<BindableService>concat(doorEndpoints.stream(), Stream.of(doorMembers))
                                .map(it -> StrictRequests.parse(it.bindService(), MAX_FORWARDED_BYTES, onTooLarge)))
                .map(guard)
                .toList();
        localServices = secured.stream()
                .map(service -> ServerInterceptors.intercept(service, metrics))
                .toList();
        callStreams = new CallStreams(localServices, config.maxCallsPerConnection(), answerThread);

        NettyServerBuilder builder = NettyServerBuilder.forAddress(new InetSocketAddress(listen.host(), listen.port()))
                .channelFactory(() -> connections.acceptFrom(LimitedServerChannel.create(
                        config.maxConnections(), ClientLimits.Port.CLIENT, access.limits(), tls)))
                .bossEventLoopGroup(acceptThread)
                .workerEventLoopGroup(ioThreads)
                .directExecutor()
                .decompressorRegistry(DecompressorRegistry.getDefaultInstance().with(new BoundedGzip(), true))
                .addStreamTracerFactory(CallMemory.incompleteRequests())
                .maxInboundMessageSize(MAX_TRANSPORT_BYTES)
                .maxInboundMetadataSize(MAX_HEADER_BYTES)
                .maxConcurrentCallsPerConnection(config.maxCallsPerConnection())
                // Close connections whose client is gone or never finishes the handshake.
                .handshakeTimeout(DeferringServerChannel.HANDSHAKE_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .addTransportFilter(connections)
                .keepAliveTime(access.limits().deadPeers().probeAfter().toMillis(), TimeUnit.MILLISECONDS)
                .keepAliveTimeout(access.limits().deadPeers().probeTimeout().toMillis(), TimeUnit.MILLISECONDS)
                .permitKeepAliveTime(1, TimeUnit.SECONDS)
                .permitKeepAliveWithoutCalls(true)
                // A client that opens and cancels calls in a loop costs the server more than itself (CVE-2023-44487).
                .maxRstFramesPerWindow(ForwardConnections.MAX_CANCELS, ForwardConnections.CANCEL_WINDOW_SECONDS);
        // Health checks need no permission, but their memory counts like that of all calls.
        builder.addService(StrictRequests.forServer(ServerInterceptors.intercept(
                StrictRequests.parse(health.getHealthService().bindService(), MAX_STANDARD_BYTES, onTooLarge),
                callMemory)));
        builder.addService(StrictRequests.forServer(guard.apply(StrictRequests.parse(
                ProtoReflectionServiceV1.newInstance().bindService(), MAX_STANDARD_BYTES, onTooLarge))));
        secured.forEach(service -> builder.addService(StrictRequests.forServer(service)));
        builder.addService(StrictRequests.forServer(
                guard.apply(StrictRequests.parse(callStreams.service(), MAX_TRANSPORT_BYTES, onTooLarge))));
        // The last interceptor is the outermost one, so the metrics include refused calls.
        builder.intercept(peers.recognizer());
        builder.intercept(new StrictRequests());
        builder.intercept(metrics);
        server = builder.build();
        setServing(false);
    }

    /**
     * Starts to listen.
     *
     * @throws IOException if the address cannot be used
     */
    public void open() throws IOException {
        server.start();
    }

    /** {@return the way that requests take from this node to the leader} */
    public LeaderPath leaderPath() {
        return leaderPath;
    }

    /** {@return what knows the doors of all members} */
    public DoorMembers doorMembers() {
        return doorMembers;
    }

    /** {@return what executes the commands of each door} */
    public List<DoorEndpoint> doorEndpoints() {
        return doorEndpoints;
    }

    /** {@return the services with permission checks and metrics, for each {@link LocalCall}} */
    public List<ServerServiceDefinition> localServices() {
        return localServices;
    }

    /** {@return the memory of the requests and responses under way} */
    public long callBytes() {
        return requestMemory.usedBytes();
    }

    /** {@return the port on which it listens} */
    public int port() {
        return server.getPort();
    }

    /**
     * Sets the result of gRPC health checks.
     *
     * @param isServing whether the node can answer clients correctly
     */
    public void setServing(boolean isServing) {
        ServingStatus status = isServing ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
        HEALTH_NAMES.forEach(name -> health.setStatus(name, status));
    }

    /** {@return the threads that serve the connections, also those to the leader} */
    public Iterable<EventExecutor> threads() {
        return Stream.of(ioThreads, forwardThreads)
                .flatMap(group -> StreamSupport.stream(group.spliterator(), false))
                .toList();
    }

    /**
     * Cancels the requests that were forwarded to an earlier leader, because they might hang there.
     *
     * @param leader the new leader
     */
    public void followLeader(Cluster.Member leader) {
        peers.followLeader(leader);
    }

    /** Keeps connections to all members open. Must be called regularly, by one thread at a time. */
    public void keepConnections(List<Cluster.Member> members) {
        peers.keepConnections(members);
    }

    /**
     * Asks another node what it can do.
     *
     * @param member the node
     * @return the answer; fails if the node does not answer within a second
     */
    public CompletionStage<NodeSupport> supportOf(Cluster.Member member) {
        // Versions without the field know only the first level.
        return peers.status(member)
                .thenApply(it -> new NodeSupport(Math.max(1, it.getFeatureLevelKnown()), it.getHeapMib()));
    }

    /**
     * Refuses new requests, waits until the present ones are answered, and closes all connections.
     *
     * @param timeout how long to wait for the answers
     * @throws InterruptedException if interrupted while waiting; the connections are closed in this case too
     */
    public void close(Duration timeout) throws InterruptedException {
        services.close();
        callStreams.close();
        try {
            server.shutdown();
            if (!server.awaitTermination(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
                LOG.info("Closing connections that are still open after {} ms", timeout.toMillis());
            }
        } finally {
            server.shutdownNow();
            peers.close();
            readThreads.shutdownNow();
            afterWriteThread.shutdownNow();
            for (EventLoopGroup threads : List.of(acceptThread, ioThreads, forwardThreads)) {
                var unused = threads.shutdownGracefully(0, 1, TimeUnit.SECONDS);
            }
        }
    }

    private static ThreadPoolExecutor threads(String name, int count, int maxWaiting) {
        ThreadPoolExecutor threads = new ThreadPoolExecutor(
                count,
                count,
                10,
                TimeUnit.SECONDS,
                new ArrayBlockingQueue<>(maxWaiting),
                new DefaultThreadFactory(name));
        threads.allowCoreThreadTimeOut(true);
        return threads;
    }
}
