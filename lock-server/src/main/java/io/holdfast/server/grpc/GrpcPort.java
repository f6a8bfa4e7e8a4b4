package io.holdfast.server.grpc;

import io.grpc.DecompressorRegistry;
import io.grpc.Server;
import io.grpc.ServerInterceptor;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.holdfast.server.api.GrpcConfig;
import io.holdfast.server.api.StrictRequests;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.net.ClientLimits;
import io.holdfast.server.net.DeferringServerChannel;
import io.holdfast.server.net.EventLoops;
import io.holdfast.server.net.LimitedServerChannel;
import io.holdfast.server.net.PortCounts;
import io.holdfast.server.routing.ForwardConnections;
import io.holdfast.v1.CallServiceGrpc;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.InspectServiceGrpc;
import io.holdfast.v1.JobServiceGrpc;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.SessionServiceGrpc;
import io.holdfast.v1.WatchServiceGrpc;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.ssl.SslContext;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The gRPC server of a node. Clients use it, and other nodes forward requests to it.
 *
 * <p>It handles requests on the threads of the connections. Nothing blocks there, except that reading the TTL of a
 * session can wait while a log entry is applied.
 */
public final class GrpcPort {
    private static final Logger LOG = LoggerFactory.getLogger(GrpcPort.class);

    /** Logs a stack trace for each message above the size limit. The error for the client is enough. */
    private static final java.util.logging.Logger TRANSPORT_LOG =
            java.util.logging.Logger.getLogger("io.grpc.netty.NettyServerStream");

    /** gRPC logs at its first connection that Netty's native transport is missing, which a node does not use. */
    private static final java.util.logging.Logger TCP_METRICS_LOG =
            java.util.logging.Logger.getLogger("io.grpc.netty.TcpMetrics");

    private static final List<String> HEALTH_NAMES = List.of(
            HealthStatusManager.SERVICE_NAME_ALL_SERVICES,
            LockServiceGrpc.SERVICE_NAME,
            SessionServiceGrpc.SERVICE_NAME,
            InspectServiceGrpc.SERVICE_NAME,
            JobServiceGrpc.SERVICE_NAME,
            ClusterServiceGrpc.SERVICE_NAME,
            WatchServiceGrpc.SERVICE_NAME,
            CallServiceGrpc.SERVICE_NAME);

    /** gRPC itself refuses larger messages, with its own error. Smaller ones get our error, which names the limit. */
    private static final int MAX_TRANSPORT_BYTES = 8 << 20;

    /** The requests of gRPC's services for health and reflection contain only a name. */
    private static final int MAX_STANDARD_BYTES = 4 << 10;

    private static final int MAX_HEADER_BYTES = 16 << 10;

    private final HealthStatusManager health = new HealthStatusManager();
    private final EventLoopGroup acceptThread = EventLoops.create(1, new DefaultThreadFactory("holdfast-accept"));

    /** With more threads than processors, busy clients would take processor time from Raft and the other ports. */
    private final EventLoopGroup ioThreads = EventLoops.create(
            Math.max(2, Runtime.getRuntime().availableProcessors()), new DefaultThreadFactory("holdfast-io"));

    private final CallStreams callStreams;
    private final Server server;

    /**
     * Creates a server that does not listen yet.
     *
     * @param listen the address on which it will listen
     * @param config its limits
     * @param services what it serves
     * @param recognizer recognizes the requests that other nodes forward
     * @param answerThread the thread on which the store gives its answers; not closed by this server
     * @param limits the limits and the memory that all ports share
     * @param tls encrypts the connections, if it is present
     */
    public GrpcPort(
            HostPort listen,
            GrpcConfig config,
            GuardedServices services,
            ServerInterceptor recognizer,
            Executor answerThread,
            ClientLimits limits,
            Optional<SslContext> tls) {
        TRANSPORT_LOG.setLevel(Level.OFF);
        TCP_METRICS_LOG.setLevel(Level.WARNING);
        PortCounts counts = limits.counts(ClientLimits.Port.CLIENT);
        Runnable onTooLarge = counts.tooLarge()::increment;
        GrpcConnections connections = new GrpcConnections(limits.memory(), counts);
        callStreams = new CallStreams(services.local(), config.maxCallsPerConnection(), answerThread);

        NettyServerBuilder builder = NettyServerBuilder.forAddress(new InetSocketAddress(listen.host(), listen.port()))
                .channelFactory(() -> connections.acceptFrom(
                        LimitedServerChannel.create(config.maxConnections(), ClientLimits.Port.CLIENT, limits, tls)))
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
                .keepAliveTime(limits.deadPeers().probeAfter().toMillis(), TimeUnit.MILLISECONDS)
                .keepAliveTimeout(limits.deadPeers().probeTimeout().toMillis(), TimeUnit.MILLISECONDS)
                .permitKeepAliveTime(1, TimeUnit.SECONDS)
                .permitKeepAliveWithoutCalls(true)
                // A client that opens and cancels calls in a loop costs the server more than itself (CVE-2023-44487).
                .maxRstFramesPerWindow(ForwardConnections.MAX_CANCELS, ForwardConnections.CANCEL_WINDOW_SECONDS);
        builder.addService(StrictRequests.forServer(services.forEverybody(
                StrictRequests.parse(health.getHealthService().bindService(), MAX_STANDARD_BYTES, onTooLarge))));
        builder.addService(StrictRequests.forServer(services.guard(StrictRequests.parse(
                ProtoReflectionServiceV1.newInstance().bindService(), MAX_STANDARD_BYTES, onTooLarge))));
        services.withoutMetrics().forEach(service -> builder.addService(StrictRequests.forServer(service)));
        builder.addService(StrictRequests.forServer(
                services.guard(StrictRequests.parse(callStreams.service(), MAX_TRANSPORT_BYTES, onTooLarge))));
        // The last interceptor is the outermost one, so the metrics include refused calls.
        builder.intercept(recognizer);
        builder.intercept(new StrictRequests());
        builder.intercept(services.metrics());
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

    /** {@return the threads that serve the connections} */
    public Iterable<EventExecutor> threads() {
        return ioThreads;
    }

    /**
     * Refuses new requests, waits until the present ones are answered, and closes all connections.
     *
     * @param timeout how long to wait for the answers
     * @throws InterruptedException if interrupted while waiting; the connections are closed in this case too
     */
    public void close(Duration timeout) throws InterruptedException {
        callStreams.close();
        try {
            server.shutdown();
            if (!server.awaitTermination(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
                LOG.info("Closing connections that are still open after {} ms", timeout.toMillis());
            }
        } finally {
            server.shutdownNow();
            for (EventLoopGroup threads : List.of(acceptThread, ioThreads)) {
                var unused = threads.shutdownGracefully(0, 1, TimeUnit.SECONDS);
            }
        }
    }
}
