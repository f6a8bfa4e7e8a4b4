package io.holdfast.server.routing;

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
import io.holdfast.server.access.DoorSecurity;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.server.net.ClientEntry;
import io.holdfast.v1.CallAnswers;
import io.holdfast.v1.CallServiceGrpc;
import io.holdfast.v1.Calls;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.GetNodeStatusRequest;
import io.holdfast.v1.GetNodeStatusResponse;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Forwards requests to other nodes and returns their responses. Thread safe. */
public final class PeerForwarder implements AutoCloseable {
    private static final Context.Key<Boolean> IS_FORWARDED = Context.keyWithDefault("holdfast-forwarded", false);

    /** The node for which a request is meant, and the id of the sender's cluster. Older versions send neither. */
    private static final Metadata.Key<String> TO_NODE =
            Metadata.Key.of("holdfast-to-node", Metadata.ASCII_STRING_MARSHALLER);

    private static final Metadata.Key<String> TO_CLUSTER =
            Metadata.Key.of("holdfast-to-cluster", Metadata.ASCII_STRING_MARSHALLER);

    /** Marks the refusal of such a request. Its sender reports it, because any client could send the two headers. */
    private static final Metadata.Key<String> WRONG_NODE =
            Metadata.Key.of("holdfast-wrong-node", Metadata.ASCII_STRING_MARSHALLER);

    /** Marks a request that a node sends for many clients together, such as the renewal of their sessions. */
    public static final Metadata.Key<String> OWN_REQUEST =
            Metadata.Key.of("holdfast-own-request", Metadata.ASCII_STRING_MARSHALLER);

    private static final CallOptions.Key<String> ORIGIN = CallOptions.Key.create("holdfast-origin");

    private static final long STATUS_TIMEOUT_MILLIS = 1_000;
    private static final long CLOSE_NANOS = 300_000_000;

    /** The shortest time between two attempts to open the stream to a node. */
    private static final long REOPEN_NANOS = 100_000_000;

    private final Duration timeout;
    private final int maxCallsPerConnection;
    private final EventLoopGroup ioThreads;

    /** Serves the streams and the node's own renewals, which must not wait for floods of calls or large responses. */
    private final EventLoop streamThread;

    private final DoorSecurity security;
    private final String nodeId;
    private final Cluster cluster;

    // By endpoint: a member with a new address gets a new connection.
    private final Map<String, Peer> peers = new ConcurrentHashMap<>();

    private final Map<String, ForwardTurns> turns = new ConcurrentHashMap<>();
    private final ExecutorService backlogThread =
            Executors.newSingleThreadExecutor(new DefaultThreadFactory("holdfast-backlog"));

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
            DoorSecurity security) {
        this.maxCallsPerConnection = maxCallsPerConnection;
        this.timeout = timeout;
        this.ioThreads = ioThreads;
        this.streamThread = ioThreads.next();
        this.security = security;
        this.nodeId = nodeId;
        this.cluster = cluster;
    }

    /** {@return the options for forwarding a request, with the origin of its client if the leader needs that} */
    static CallOptions withOrigin(CallOptions options, Context request) {
        String origin = ClientEntry.ORIGIN.get(request);
        return origin.isEmpty() ? options : options.withOption(ORIGIN, origin);
    }

    private ClientInterceptor marker(Cluster.Member member, boolean isOwn, CallOptions options) {
        Metadata headers = new Metadata();
        String origin = options.getOption(ORIGIN);
        if (origin != null) {
            headers.put(ClientEntry.FORWARDED_ORIGIN, origin.getBytes(StandardCharsets.ISO_8859_1));
        }
        if (isOwn) {
            headers.put(OWN_REQUEST, nodeId);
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
     * Returns an interceptor for the API server, which recognizes forwarded requests. It refuses those that are meant
     * for another node or cluster.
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
                return headers.containsKey(AccessControl.FORWARDED_BY)
                        ? Contexts.interceptCall(Context.current().withValue(IS_FORWARDED, true), call, headers, next)
                        : next.startCall(call, headers);
            }
        };
    }

    /** {@return whether another node forwarded the present request} */
    static boolean isForwarded() {
        return IS_FORWARDED.get();
    }

    ForwardTurns turnsOf(MethodDescriptor<?, ?> method) {
        return turns.computeIfAbsent(method.getFullMethodName(), it -> new ForwardTurns(backlogThread));
    }

    AccessControl access() {
        return security.access();
    }

    Duration timeout() {
        return timeout;
    }

    /**
     * Forwards a request.
     *
     * @param isOwn see {@link #OWN_REQUEST}
     * @param canWait whether the request can wait for a lock
     * @param options name the client of the request, see {@link io.holdfast.server.access.AccessControl#confirm}
     * @return the response; or a failure: the error of the other node, {@link ErrorReason#NO_LEADER} if the request was
     *     certainly not sent, or {@link ErrorReason#OUTCOME_UNKNOWN}
     */
    <Q, A> CompletionStage<A> forward(
            Cluster.Member member,
            MethodDescriptor<Q, A> method,
            Q request,
            boolean isOwn,
            boolean canWait,
            Duration timeLeft,
            CallOptions options) {
        Peer peer = peer(member);
        String kind = isOwn ? OWN_REQUEST.name() : method.getFullMethodName();
        ForwardConnections.Connection connection = peer.connectionsFor(kind).enter(canWait);
        Forwarded<A> forwarded = new Forwarded<>("the leader", member);
        ClientCall<Q, A> call = newCall(
                marker(member, isOwn, options),
                connection.channel(),
                method,
                timeLeft,
                options.withStreamTracerFactory(forwarded));
        peer.start(call, () -> ClientCalls.asyncUnaryCall(call, request, forwarded));
        return forwarded.response.whenComplete((response, failure) -> {
            peer.calls.remove(call);
            connection.leave(forwarded.wasCancelled);
            if (failure instanceof StatusRuntimeException refusal
                    && refusal.getTrailers() != null
                    && refusal.getTrailers().containsKey(WRONG_NODE)) {
                cluster.reportWrongPeer(String.valueOf(refusal.getStatus().getDescription()));
            }
        });
    }

    /**
     * Like {@link #forward}, on the one stream to that node. A request that the stream does not take gets a call of its
     * own. The method must not wait for a lock, and must have a small response.
     */
    <Q, A> CompletionStage<A> forwardOnStream(
            Cluster.Member member, MethodDescriptor<Q, A> method, Q request, Duration timeLeft, CallOptions options) {
        Peer peer = peer(member);
        // The headers of a stream count for all its calls.
        Object headers = List.of(member.id(), cluster.clusterId(), access().credentialsOf(options));
        ForwardStream stream = peer.streamFor(
                headers,
                channel -> ClientInterceptors.intercept(channel, marker(member, false, options))
                        .newCall(CallServiceGrpc.getCarryCallsMethod(), options),
                member.id());
        CompletionStage<A> response = stream == null ? null : stream.send(method, request, timeLeft);
        return response != null ? response : forward(member, method, request, false, false, timeLeft, options);
    }

    /** Like {@link #forward}, for a request to this very member. A change of leader does not cancel it. */
    <Q, A> CompletionStage<A> ask(
            Cluster.Member member, MethodDescriptor<Q, A> method, Q request, Duration timeLeft, CallOptions options) {
        Forwarded<A> asked = new Forwarded<>("node", member);
        ClientCalls.asyncUnaryCall(
                newCall(
                        marker(member, false, options),
                        peer(member).connections.first(),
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
                .newCall(method, options.withDeadlineAfter(timeLeft.toNanos(), TimeUnit.NANOSECONDS));
    }

    /**
     * Asks a node for its state.
     *
     * @return the state; fails if the node does not answer within a second, or another node answers
     */
    public CompletionStage<GetNodeStatusResponse> status(Cluster.Member member) {
        Forwarded<GetNodeStatusResponse> status = new Forwarded<>("node", member);
        Metadata fromNode = new Metadata(); // so that the member does not list this connection as a client
        fromNode.put(AccessControl.FORWARDED_BY, nodeId);
        ClientCalls.asyncUnaryCall(
                ClientInterceptors.intercept(
                                peer(member).connections.first(), MetadataUtils.newAttachHeadersInterceptor(fromNode))
                        .newCall(
                                ClusterServiceGrpc.getGetNodeStatusMethod(),
                                CallOptions.DEFAULT.withDeadlineAfter(STATUS_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)),
                GetNodeStatusRequest.getDefaultInstance(),
                status);
        return status.response.thenApply(answer -> {
            mismatch(member.id(), cluster.clusterId(), answer.getNodeId(), answer.getClusterId())
                    .ifPresent(wrong -> {
                        cluster.reportWrongPeer(wrong);
                        throw ApiException.because(ErrorReason.MEMBER_NOT_READY, wrong);
                    });
            return answer;
        });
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

    private Peer peer(Cluster.Member member) {
        return peers.computeIfAbsent(
                member.endpoint(),
                endpoint -> new Peer(
                        streamThread,
                        this::otherThread,
                        threads -> new ForwardConnections(endpoint, threads, security, maxCallsPerConnection)));
    }

    private synchronized EventLoop otherThread() {
        EventLoop next = ioThreads.next();
        return next.equals(streamThread) ? ioThreads.next() : next;
    }

    @Override
    public void close() {
        backlogThread.shutdownNow();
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

    /** The requests that are under way to one node. */
    private static final class Peer {
        final ForwardConnections connections;
        final Set<ClientCall<?, ?>> calls = ConcurrentHashMap.newKeySet();
        private final Supplier<ForwardConnections> open;
        private final AtomicInteger cancellations = new AtomicInteger();

        private final EventLoop streamThread;
        private final ForwardConnections ofStream;
        private final ForwardConnections ofOwnRequests;

        // This object's lock guards the fields below.
        private final Map<String, ForwardConnections> byKind = new HashMap<>();
        private boolean isShutDown;

        private @Nullable ForwardStream stream;
        private Object streamHeaders = "";
        private long streamOpenedNanos = System.nanoTime() - REOPEN_NANOS;

        Peer(EventLoop streamThread, Supplier<EventLoop> others, Function<EventLoop, ForwardConnections> open) {
            this.open = () -> open.apply(others.get());
            this.connections = open.apply(others.get());
            this.streamThread = streamThread;
            this.ofStream = open.apply(streamThread);
            this.ofOwnRequests = open.apply(streamThread);
        }

        /** {@return the stream with these headers; null if there is none now. A new one is then being opened} */
        @Nullable
        ForwardStream streamFor(Object headers, Function<Channel, ClientCall<Calls, CallAnswers>> newCall, String id) {
            ForwardStream replaced;
            ForwardStream opened;
            synchronized (this) {
                replaced = stream;
                if (replaced != null && streamHeaders.equals(headers) && !replaced.isRetired()) {
                    return replaced;
                }
                if (isShutDown || System.nanoTime() - streamOpenedNanos < REOPEN_NANOS) {
                    return null;
                }
                // A call would end with the context in which it is created.
                Context before = Context.ROOT.attach();
                try {
                    opened = new ForwardStream(newCall.apply(ofStream.first()), streamThread, id);
                    opened.open();
                } finally {
                    Context.ROOT.detach(before);
                }
                stream = opened;
                streamHeaders = headers;
                streamOpenedNanos = System.nanoTime();
            }
            if (replaced != null) {
                replaced.retire();
            }
            return null;
        }

        /** A connection sends its calls in their order, so a renewal must not share it with a flood (invariant I8). */
        ForwardConnections connectionsFor(String kind) {
            if (kind.equals(OWN_REQUEST.name())) {
                return ofOwnRequests;
            }
            if (!connections.isBusy()) {
                return connections;
            }
            synchronized (this) {
                return isShutDown ? connections : byKind.computeIfAbsent(kind, it -> open.get());
            }
        }

        synchronized List<ManagedChannel> shutDown() {
            isShutDown = true;
            return Stream.concat(Stream.of(connections, ofStream, ofOwnRequests), byKind.values().stream())
                    .flatMap(it -> it.shutDown().stream())
                    .toList();
        }

        void start(ClientCall<?, ?> call, Runnable start) {
            int before = cancellations.get();
            start.run();
            calls.add(call);
            if (cancellations.get() != before) {
                call.cancel("the leader changed", null); // cancelCalls may have missed it
            }
        }

        void cancelCalls(String reason) {
            cancellations.incrementAndGet();
            calls.forEach(call -> call.cancel(reason, null));
            ForwardStream open;
            synchronized (this) {
                open = stream;
            }
            if (open != null) {
                open.cancel(reason);
            }
        }
    }

    /** A forwarded request. Remembers whether it was sent at all. */
    private static final class Forwarded<A> extends ClientStreamTracer.Factory implements StreamObserver<A> {
        final CompletableFuture<A> response = new CompletableFuture<>();
        private final String role;
        private final Cluster.Member member;
        private @Nullable A value;

        // Written by the thread of the connection, read by the one that ends the call.
        private volatile boolean wasSent;

        volatile boolean wasCancelled;

        /** Creates it for a member whose role in messages is "the leader" or "node". */
        Forwarded(String role, Cluster.Member member) {
            this.role = role;
            this.member = member;
        }

        @Override
        public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
            return new ClientStreamTracer() {
                @Override
                public void outboundHeaders() {
                    wasSent = true;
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
            Throwable root = failure;
            while (root.getCause() != null) {
                root = root.getCause();
            }
            return root instanceof IOException && root.getMessage() != null
                    ? root.getMessage()
                    : Status.fromThrowable(failure).getCode().name()
                            + (root instanceof GeneralSecurityException ? ": " + root.getMessage() : "");
        }
    }
}
