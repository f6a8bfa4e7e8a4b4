package io.holdfast.server.routing;

import com.google.common.base.Throwables;
import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ClientStreamTracer;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.holdfast.server.access.AccessControl;
import io.holdfast.server.access.CallProperties;
import io.holdfast.server.access.PortSecurity;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.server.net.CallClassification;
import io.holdfast.server.net.ClientEntry;
import io.holdfast.server.overload.Classification;
import io.holdfast.v1.CallServiceGrpc;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.GetNodeStatusRequest;
import io.holdfast.v1.GetNodeStatusResponse;
import io.holdfast.v1.JobServiceGrpc;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Forwards requests to other nodes and returns their responses. Thread safe. */
public final class PeerForwarder implements AutoCloseable {
    /** The node for which a request is meant, and the id of the sender's cluster. */
    private static final Metadata.Key<String> TO_NODE =
            Metadata.Key.of("holdfast-to-node", Metadata.ASCII_STRING_MARSHALLER);

    private static final Metadata.Key<String> TO_CLUSTER =
            Metadata.Key.of("holdfast-to-cluster", Metadata.ASCII_STRING_MARSHALLER);

    /** Marks the refusal of such a request. Its sender reports it, because any client could send the two headers. */
    private static final Metadata.Key<String> WRONG_NODE =
            Metadata.Key.of("holdfast-wrong-node", Metadata.ASCII_STRING_MARSHALLER);

    /** Stands for the time of a client that has set no deadline. */
    static final Duration NO_DEADLINE = Duration.ofDays(1);

    private static final long STATUS_TIMEOUT_MILLIS = 1_000;
    private static final long CLOSE_NANOS = 300_000_000;

    /** The time between two calls that keep a connection open. */
    private static final long KEEP_NANOS = 5_000_000_000L;

    private final Duration timeout;
    private final int maxCallsPerConnection;
    private final Map<ForwardRoute, EventLoop> threads = new EnumMap<>(ForwardRoute.class);
    private final PortSecurity security;
    private final String nodeId;
    private final Cluster cluster;

    // By endpoint: a member with a new address gets a new connection.
    private final Map<String, ForwardPeer> peers = new ConcurrentHashMap<>();

    private final ForwardWindow renewalWindow;
    private final ForwardWindow bulkWindow;

    /** Only for the thread that calls {@link #keepConnections}. */
    private long keptNanos = System.nanoTime() - KEEP_NANOS;

    /**
     * Creates a forwarder without connections.
     *
     * @param nodeId this node
     * @param cluster has the id of the cluster, and is told if an address leads to another node
     * @param timeout how long a forwarded request can take, in addition to its wait time
     * @param maxCallsPerConnection how many calls a node accepts on one connection
     */
    public PeerForwarder(
            String nodeId,
            Cluster cluster,
            Duration timeout,
            int maxCallsPerConnection,
            EventLoopGroup ioThreads,
            PortSecurity security) {
        this.maxCallsPerConnection = maxCallsPerConnection;
        this.timeout = timeout;
        for (ForwardRoute route : ForwardRoute.values()) {
            threads.put(route, ioThreads.next());
        }
        this.renewalWindow = new ForwardWindow(thread(ForwardRoute.RENEWALS));
        this.bulkWindow = new ForwardWindow(thread(ForwardRoute.BULK));
        this.security = security;
        this.nodeId = nodeId;
        this.cluster = cluster;
    }

    private ClientInterceptor marker(Cluster.Member member, @Nullable String client, boolean isRenewal, String origin) {
        Metadata headers = new Metadata();
        if (!origin.isEmpty()) {
            headers.put(ClientEntry.FORWARDED_ORIGIN, origin.getBytes(StandardCharsets.ISO_8859_1));
        }
        if (client != null) {
            headers.put(CallClassification.CLIENT_HEADER, client);
        }
        if (isRenewal) {
            headers.put(CallClassification.RENEWAL_HEADER, nodeId);
        }
        headers.put(AccessControl.FORWARDED_BY, nodeId);
        headers.put(TO_NODE, member.id());
        headers.put(TO_CLUSTER, cluster.clusterId());
        return MetadataUtils.newAttachHeadersInterceptor(headers);
    }

    /** {@return why a node is not the one that was meant; empty if it is, or if an id is unknown on one side} */
    private static Optional<String> mismatch(String meantNode, String meantCluster, String node, String cluster) {
        if (!meantNode.isEmpty() && !meantNode.equals(node)) {
            return Optional.of("the client address of " + meantNode + " leads to node " + node);
        }
        return meantCluster.isEmpty() || cluster.isEmpty() || meantCluster.equals(cluster)
                ? Optional.empty()
                : Optional.of("the client address of " + node + " leads to a node of the cluster " + cluster
                        + " instead of " + meantCluster);
    }

    /**
     * Returns an interceptor for the API server, which begins the {@link CallProperties} of each call. It refuses
     * forwarded requests that are meant for another node or cluster.
     */
    public ServerInterceptor recognizer() {
        return new ServerInterceptor() {
            @Override
            public <Q, A> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
                Optional<String> wrong = mismatch(
                        Objects.requireNonNullElse(headers.get(TO_NODE), ""),
                        Objects.requireNonNullElse(headers.get(TO_CLUSTER), ""),
                        nodeId,
                        cluster.clusterId());
                if (wrong.isPresent()) {
                    StatusRuntimeException refusal = StatusMapper.of(
                            ApiException.because(ErrorReason.NO_LEADER, wrong.get()),
                            call.getMethodDescriptor().getFullMethodName());
                    Metadata trailers = Objects.requireNonNullElseGet(refusal.getTrailers(), Metadata::new);
                    trailers.put(WRONG_NODE, nodeId);
                    call.close(refusal.getStatus(), trailers);
                    return new ServerCall.Listener<>() {};
                }
                return Contexts.interceptCall(
                        CallProperties.begin(Context.current(), headers, null), call, headers, next);
            }
        };
    }

    private EventLoop thread(ForwardRoute route) {
        return Objects.requireNonNull(threads.get(route));
    }

    ForwardWindow windowFor(Classification classification) {
        return classification.isRenewal() ? renewalWindow : bulkWindow;
    }

    Duration timeout() {
        return timeout;
    }

    /**
     * Forwards a request.
     *
     * @param timeLeft how long the client still waits; {@link #NO_DEADLINE} if it has not said that
     * @param maxSilence the longest time without a byte of the response. A large request gets more time at first
     * @param options the call options that identify the client of the request; see
     *     {@link io.holdfast.server.access.ForwardingCredentials#confirm}
     * @return the response; or a failure: the error of the other node, {@link ErrorReason#NO_LEADER} if the request was
     *     certainly not sent, or {@link ErrorReason#OUTCOME_UNKNOWN}
     */
    <Q, A> CompletionStage<A> forward(
            Cluster.Member member,
            ForwardedRequest<Q, A> request,
            Duration timeLeft,
            Duration maxSilence,
            CallOptions options) {
        Classification classification = request.properties().classification();
        ForwardRoute route = request.route();
        ForwardPeer peer = peer(member);
        ForwardConnections.Connection connection = peer.connections(route).enter();
        Forwarded<A> forwarded = new Forwarded<>("the leader", member, request.method());
        ClientCall<Q, A> call = newCall(
                marker(
                        member,
                        classification.client(),
                        classification.isRenewal(),
                        request.properties().origin()),
                connection.channel(),
                request.method(),
                timeLeft,
                options.withStreamTracerFactory(forwarded));
        peer.start(call, () -> ClientCalls.asyncUnaryCall(call, request.message(), forwarded));
        Runnable stopTimer = timeLeft.compareTo(maxSilence) <= 0
                ? () -> {}
                : SilenceTimer.start(
                        thread(route),
                        maxSilence,
                        ((MessageLite) request.message()).getSerializedSize(),
                        () -> forwarded.receivedNanos,
                        () -> call.cancel("no bytes for " + maxSilence.toMillis() + " ms", null));
        return forwarded.response.whenComplete((response, failure) -> {
            stopTimer.run();
            peer.ended(call);
            connection.leave(forwarded.wasCancelled);
            if (failure instanceof StatusRuntimeException refusal
                    && refusal.getTrailers() != null
                    && refusal.getTrailers().containsKey(WRONG_NODE)) {
                cluster.reportWrongPeer(String.valueOf(refusal.getStatus().getDescription()));
            }
        });
    }

    /**
     * Like {@link #forward}, on the one stream of the route. A request that the stream does not take gets a call of its
     * own.
     */
    <Q, A> CompletionStage<A> forwardOnStream(
            Cluster.Member member, ForwardedRequest<Q, A> request, Duration timeLeft, CallOptions options) {
        ForwardPeer peer = peer(member);
        // The headers of a stream count for all its calls.
        Object headers = List.of(
                member.id(), cluster.clusterId(), security.access().forwarding().credentialsOf(options));
        ForwardStream stream = peer.streamFor(
                request.route(),
                headers,
                channel -> ClientInterceptors.intercept(
                                channel,
                                marker(
                                        member,
                                        null,
                                        request.properties().classification().isRenewal(),
                                        ""))
                        .newCall(CallServiceGrpc.getCarryCallsMethod(), options),
                member.id());
        CompletionStage<A> response =
                stream == null ? null : stream.send(request.method(), request.message(), timeLeft);
        return response != null ? response : forward(member, request, timeLeft, timeLeft, options);
    }

    /** Like {@link #forward}, for a request to this very member. A change of leader does not cancel it. */
    <Q, A> CompletionStage<A> ask(
            Cluster.Member member, MethodDescriptor<Q, A> method, Q request, Duration timeLeft, CallOptions options) {
        Forwarded<A> asked = new Forwarded<>("node", member, method);
        ClientCalls.asyncUnaryCall(
                newCall(
                        marker(member, null, false, ""),
                        peer(member).connections(ForwardRoute.SPARSE).first(),
                        method,
                        timeLeft,
                        options.withStreamTracerFactory(asked)),
                request,
                asked);
        return asked.response;
    }

    private <Q, A> ClientCall<Q, A> newCall(
            ClientInterceptor marker,
            Channel channel,
            MethodDescriptor<Q, A> method,
            Duration timeLeft,
            CallOptions options) {
        return ClientInterceptors.intercept(channel, marker)
                .newCall(
                        method,
                        timeLeft.equals(NO_DEADLINE)
                                ? options
                                : options.withDeadlineAfter(timeLeft.toNanos(), TimeUnit.NANOSECONDS));
    }

    /**
     * Asks a node for its state.
     *
     * @return the state; fails if the node does not answer within a second, or another node answers
     */
    public CompletionStage<GetNodeStatusResponse> status(Cluster.Member member) {
        return askForStatus(member, ForwardRoute.SPARSE).thenApply(answer -> {
            mismatch(member.id(), cluster.clusterId(), answer.getNodeId(), answer.getClusterId())
                    .ifPresent(wrong -> {
                        cluster.reportWrongPeer(wrong);
                        throw ApiException.because(ErrorReason.MEMBER_NOT_READY, wrong);
                    });
            return answer;
        });
    }

    private CompletionStage<GetNodeStatusResponse> askForStatus(Cluster.Member member, ForwardRoute route) {
        Forwarded<GetNodeStatusResponse> status =
                new Forwarded<>("node", member, ClusterServiceGrpc.getGetNodeStatusMethod());
        Metadata fromNode = new Metadata(); // so that the member does not list this connection as a client
        fromNode.put(AccessControl.FORWARDED_BY, nodeId);
        ClientCalls.asyncUnaryCall(
                ClientInterceptors.intercept(
                                peer(member).connections(route).first(),
                                MetadataUtils.newAttachHeadersInterceptor(fromNode))
                        .newCall(
                                ClusterServiceGrpc.getGetNodeStatusMethod(),
                                CallOptions.DEFAULT.withDeadlineAfter(STATUS_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)),
                GetNodeStatusRequest.getDefaultInstance(),
                status);
        return status.response;
    }

    /**
     * Keeps connections to the other members open. After a change of leader, a new one would wait for the handshakes of
     * all clients that move too (invariant I11). Must be called regularly, by one thread at a time.
     */
    public void keepConnections(List<Cluster.Member> members) {
        if (System.nanoTime() - keptNanos < KEEP_NANOS || !security.access().knowsPermissions()) {
            return;
        }
        keptNanos = System.nanoTime();
        for (Cluster.Member member : members) {
            if (!member.id().equals(nodeId)) {
                for (ForwardRoute route : ForwardRoute.values()) {
                    var unused = askForStatus(member, route);
                }
            }
        }
    }

    /**
     * Cancels the requests that are under way to other nodes than the new leader, because they might hang there.
     *
     * @param leader the new leader
     */
    public void followLeader(Cluster.Member leader) {
        peers.forEach((endpoint, peer) -> {
            if (!endpoint.equals(leader.endpoint())) {
                peer.cancelCalls("the leader changed to " + leader.id());
            }
        });
    }

    private ForwardPeer peer(Cluster.Member member) {
        return peers.computeIfAbsent(
                member.endpoint(),
                endpoint -> new ForwardPeer(route ->
                        new ForwardConnections(endpoint, route, thread(route), security, maxCallsPerConnection)));
    }

    @Override
    public void close() {
        List<ManagedChannel> channels = peers.values().stream()
                .flatMap(peer -> peer.shutDown().stream())
                .toList();
        long deadline = System.nanoTime() + CLOSE_NANOS;
        // gRPC logs errors if its threads end while it still resolves the name of a node.
        for (ManagedChannel channel : channels) {
            try {
                boolean unused = channel.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }

    /** A forwarded request. Remembers whether it was sent at all. */
    private static final class Forwarded<A> extends ClientStreamTracer.Factory implements StreamObserver<A> {
        final CompletableFuture<A> response = new CompletableFuture<>();
        private final String role;
        private final Cluster.Member member;
        private final MethodDescriptor<?, A> method;
        private @Nullable A value;

        // Written by the thread of the connection, read by the one that ends the call.
        private volatile boolean wasSent;

        volatile boolean wasCancelled;
        volatile long receivedNanos = System.nanoTime();

        /** Creates it for a member whose role in messages is "the leader" or "node". */
        Forwarded(String role, Cluster.Member member, MethodDescriptor<?, A> method) {
            this.role = role;
            this.member = member;
            this.method = method;
        }

        @Override
        public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
            return new ClientStreamTracer() {
                @Override
                public void outboundHeaders() {
                    wasSent = true;
                }

                /** gRPC reports each part of a message as it arrives. */
                @Override
                public void inboundWireSize(long bytes) {
                    if (bytes > 0) {
                        receivedNanos = System.nanoTime();
                    }
                }
            };
        }

        @Override
        public void onNext(A received) {
            value = received;
        }

        @Override
        public void onCompleted() {
            response.complete(value);
        }

        @Override
        public void onError(Throwable failure) {
            Status.Code code = Status.fromThrowable(failure).getCode();
            wasCancelled = code == Status.Code.CANCELLED || code == Status.Code.DEADLINE_EXCEEDED;
            response.completeExceptionally(
                    StatusMapper.reason(failure).isPresent() ? failure : connectionFailure(failure));
        }

        private Throwable connectionFailure(Throwable failure) {
            // During an upgrade, the leader keeps the old version longest. A retry would get the same answer.
            if (Status.fromThrowable(failure).getCode() == Status.Code.UNIMPLEMENTED
                    && JobServiceGrpc.SERVICE_NAME.equals(method.getServiceName())) {
                return ApiException.because(
                        ErrorReason.FEATURE_LEVEL_TOO_LOW,
                        role + " " + member.id() + " runs a version without this operation on jobs; upgrade all nodes");
            }
            if (!wasSent) {
                return ApiException.because(
                        ErrorReason.NO_LEADER,
                        role + " " + member.id() + " at " + member.endpoint() + " cannot be reached (" + cause(failure)
                                + ")");
            }
            return ApiException.because(
                    ErrorReason.OUTCOME_UNKNOWN,
                    role + " " + member.id() + " did not answer (" + cause(failure) + "); repeat the request");
        }

        /** {@return the error of the socket or of TLS, or else the status of gRPC} */
        private static String cause(Throwable failure) {
            Throwable root = Throwables.getRootCause(failure);
            return root instanceof IOException && root.getMessage() != null
                    ? root.getMessage()
                    : Status.fromThrowable(failure).getCode().name()
                            + (root instanceof GeneralSecurityException ? ": " + root.getMessage() : "");
        }
    }
}
