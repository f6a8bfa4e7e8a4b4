package io.holdfast.client.internal.connect;

import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.internal.protocol.CallFailure;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.client.spi.Endpoints;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.GetNodeStatusRequest;
import io.holdfast.v1.GetNodeStatusResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** Sends one request to one node, and explains why an endpoint does not answer. Thread safe. */
final class NodeCalls {
    /** The first time limit for the status of a node. It is short, so that a frozen node costs little time. */
    static final long STATUS_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** A new connection with TLS needs three round trips, and a request through a follower three more. */
    private static final int ROUND_TRIPS_PER_ATTEMPT = 7;

    /** A slow first response must not let a frozen node keep an attempt for longer than this. */
    private static final long MAX_DISTANT_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final List<String> configured;
    private final Endpoints connections;
    private final ClientClock clock;

    // What was found at endpoints that do not use gRPC; an empty text if nothing was found.
    private final Map<String, String> diagnoses = new ConcurrentHashMap<>();

    // Whether a thread is probing TLS, and the last result for each endpoint, which the other threads use meanwhile.
    private final AtomicBoolean isProbingTls = new AtomicBoolean();
    private final Map<String, String> tlsHints = new ConcurrentHashMap<>();

    // Set once.
    private volatile boolean isClosed;

    NodeCalls(List<String> configured, Endpoints connections, ClientClock clock) {
        this.configured = configured;
        this.connections = connections;
        this.clock = clock;
    }

    /**
     * Sends a request outside of the caller's gRPC context: if the application cancels that one, a lock must still be
     * released.
     */
    <Q, R> R send(MethodDescriptor<Q, R> method, Q request, String endpoint, long limitNanos, Context context) {
        long sentNanos = clock.nanoTime();
        Context before = context.attach();
        try {
            return connections.call(endpoint, method, request, Duration.ofNanos(limitNanos));
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED) {
                connections.noAnswer(endpoint, clock.nanoTime() - sentNanos);
            }
            throw e;
        } finally {
            context.detach(before);
        }
    }

    /** {@return a time limit for one attempt, raised if the nodes are too far away to answer within it} */
    long allowForDistance(long limitNanos) {
        return Math.max(
                limitNanos, Math.min(ROUND_TRIPS_PER_ATTEMPT * connections.roundTripNanos(), MAX_DISTANT_NANOS));
    }

    /** Asks a node for its status, and waits for the response. */
    GetNodeStatusResponse status(String endpoint, boolean withDigest, long limitNanos) {
        long firstLimit = allowForDistance(limitNanos);
        try {
            return statusWithin(endpoint, withDigest, firstLimit);
        } catch (StatusRuntimeException e) {
            // A client learns the distance only while it opens its first connection.
            long rest = allowForDistance(limitNanos) - firstLimit;
            if (rest <= 0 || e.getStatus().getCode() != Status.Code.DEADLINE_EXCEEDED) {
                throw e;
            }
            return statusWithin(endpoint, withDigest, rest);
        }
    }

    private GetNodeStatusResponse statusWithin(String endpoint, boolean withDigest, long limitNanos) {
        return send(
                ClusterServiceGrpc.getGetNodeStatusMethod(),
                GetNodeStatusRequest.newBuilder().setDigest(withDigest).build(),
                endpoint,
                limitNanos,
                Context.ROOT);
    }

    /** Asks a node for its status without waiting. Cancelling the result cancels the request. */
    CompletableFuture<GetNodeStatusResponse> requestStatus(String address, long limitNanos) {
        CompletableFuture<GetNodeStatusResponse> response = new CompletableFuture<>();
        // Outside of the caller's gRPC context, which may be cancelled before the response arrives.
        Context.CancellableContext own = Context.ROOT.withCancellation();
        var _ = response.whenComplete((_, failure) -> {
            if (response.isCancelled()) {
                own.cancel(failure);
            }
        });
        try {
            requireOpen(own);
            own.run(() -> ClusterServiceGrpc.newStub(connections.to(address))
                    .withDeadlineAfter(allowForDistance(limitNanos), TimeUnit.NANOSECONDS)
                    .getNodeStatus(GetNodeStatusRequest.getDefaultInstance(), new StreamObserver<>() {
                        @Override
                        public void onNext(GetNodeStatusResponse status) {
                            response.complete(status);
                        }

                        @Override
                        public void onError(Throwable failure) {
                            response.completeExceptionally(failure);
                        }

                        @Override
                        public void onCompleted() {}
                    }));
        } catch (HoldfastException e) {
            response.completeExceptionally(
                    Status.UNAVAILABLE.withDescription(e.getMessage()).asRuntimeException());
        }
        return response;
    }

    /**
     * Finds out what is at an endpoint that does not use gRPC.
     *
     * @throws HoldfastException.InvalidArgument if that is true of all configured endpoints
     */
    CallFailure diagnosed(String address, StatusRuntimeException e) {
        String endpoint = AddressList.endpointOf(address);
        CallFailure failure = CallFailure.of(e);
        if (failure.isLate() && connections.awaitsName(endpoint)) {
            return failure.withMessage("no name server has answered for its name yet");
        }
        if (!failure.isOtherProtocol()) {
            return failure;
        }
        String diagnosis = diagnoses.computeIfAbsent(
                endpoint, it -> connections.diagnose(it).orElse(""));
        if (diagnosis.isEmpty()) {
            return failure;
        }
        if (configured.stream().allMatch(it -> !diagnoses.getOrDefault(it, "").isEmpty())) {
            throw new HoldfastException.InvalidArgument("endpoints", diagnosis);
        }
        return failure.withMessage(diagnosis);
    }

    /** {@return what is wrong with TLS, as the end of a message; empty if nothing is} */
    String tlsHint(String endpoint, CallFailure failure) {
        if (!failure.isBrokenConnection()) {
            return "";
        }
        if (isProbingTls.compareAndSet(false, true)) {
            try {
                tlsHints.put(
                        endpoint,
                        connections
                                .diagnoseTls(endpoint)
                                .map(it -> "; " + it.message())
                                .orElse(""));
            } finally {
                isProbingTls.set(false);
            }
        }
        return tlsHints.getOrDefault(endpoint, "");
    }

    static void requireNotInterrupted() throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException("interrupted while waiting for a response");
        }
    }

    /** Throws {@link HoldfastException.ClientClosed} if the client is closed, or the context is cancelled. */
    void requireOpen(Context context) {
        if (isClosed || context.isCancelled()) {
            throw new HoldfastException.ClientClosed();
        }
    }

    boolean isClosed() {
        return isClosed;
    }

    void close() {
        isClosed = true;
        connections.close();
    }
}
