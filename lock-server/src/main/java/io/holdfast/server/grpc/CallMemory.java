package io.holdfast.server.grpc;

import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.holdfast.internal.v1.PortCommands;
import io.holdfast.port.NodeMemory;
import io.holdfast.port.NodeMemory.Counted;
import io.holdfast.port.RequestClass;
import io.holdfast.server.access.AccessControl;
import io.holdfast.server.access.CallProperties;
import io.holdfast.server.access.EncodedEvents;
import io.holdfast.server.access.MethodPermissions;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.server.net.CallClassification;
import io.holdfast.server.net.ClientEntry;
import io.holdfast.server.net.ConnectionMemory;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.overload.RequestCost;
import io.holdfast.server.overload.RequestMemory;
import io.holdfast.server.overload.Reservation;
import io.holdfast.v1.Calls;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.KeepAliveRequest;
import io.holdfast.v1.KeepAliveResponse;
import io.holdfast.v1.WatchServiceGrpc;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Gives each gRPC and HTTP call its {@link Classification}, and counts its memory (invariant I8). Thread safe.
 *
 * <p>A request that the node executes has a {@link Reservation}, because the node finishes it by itself. Everything
 * else lasts as long as the client likes, so it counts for its connection, where it cannot keep others out: large
 * headers, a call before and after its execution, each stream, and a response until it has left.
 */
final class CallMemory implements ServerInterceptor {
    /** The objects of gRPC, the router and the proposer for one call. */
    private static final int CALL_BYTES = 1_536;

    /** A request exists as a message and as a command, and a text can need two bytes for each byte that was sent. */
    private static final int REQUEST_FACTOR = 3;

    /** What an item of a list, or the name or value of a header, needs besides its encoding. */
    private static final int ITEM_BYTES = 24;

    /** The items of a smaller request are not counted, to save time. */
    private static final int FEW_ITEMS_BYTES = 256;

    /** This much of the headers, and of a request that is only kept, belongs to the fixed cost of a call or watcher. */
    private static final int PREPAID_BYTES = 1 << 10;

    /** gRPC keeps each part of a request as a slice of the buffer that it has arrived in, however small the part is. */
    private static final int MIN_PART_BYTES = 16 << 10;

    private static final Context.Key<IncompleteRequest> INCOMPLETE = Context.key("holdfast-incomplete-request");

    private final RequestMemory memory;
    private final Predicate<Metadata> isForwarded;

    /**
     * Creates the interceptor.
     *
     * @param isForwarded tells whether a call comes from another node
     */
    CallMemory(RequestMemory memory, Predicate<Metadata> isForwarded) {
        this.memory = memory;
        this.isForwarded = isForwarded;
    }

    /** {@return what a server needs to count requests while their bytes arrive} */
    static ServerStreamTracer.Factory incompleteRequests() {
        return new ServerStreamTracer.Factory() {
            @Override
            public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
                // An error can repeat the name of the method, with three characters for each.
                long bytes = 3L * REQUEST_FACTOR * method.length();
                for (byte[] part : InternalMetadata.serialize(headers)) {
                    bytes += ITEM_BYTES + part.length;
                }
                return new IncompleteRequest(
                        bytes <= PREPAID_BYTES
                                ? null
                                : GrpcConnections.accountOfPresentRead().hold(method, bytes - PREPAID_BYTES));
            }
        };
    }

    /** Tells a call about the bytes that gRPC collects for its next request. */
    private static final class IncompleteRequest extends ServerStreamTracer {
        // The first call in the context is that of the stream. Calls on a stream of calls come later.
        final AtomicReference<@Nullable CountedCall<?, ?>> call = new AtomicReference<>();

        /** They count until the end of the stream has left, also if the call is refused or its method is unknown. */
        private final @Nullable Counted<?> largeHeaders;

        IncompleteRequest(@Nullable Counted<?> largeHeaders) {
            this.largeHeaders = largeHeaders;
        }

        @Override
        public void streamClosed(Status status) {
            if (largeHeaders != null) {
                largeHeaders.free();
            }
        }

        @Override
        public Context filterContext(Context context) {
            return context.withValue(INCOMPLETE, this);
        }

        @Override
        public void inboundWireSize(long bytes) {
            CountedCall<?, ?> counted = call.get();
            if (counted != null) {
                counted.receiving(bytes);
            }
        }
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        CountedCall<Q, A> counted = new CountedCall<>(call, headers);
        IncompleteRequest incomplete = INCOMPLETE.get();
        if (incomplete != null) {
            incomplete.call.compareAndSet(null, counted);
        }
        CallProperties.current().setClassification(() -> counted.classification);
        ServerCall.Listener<Q> handler = next.startCall(counted, headers);
        counted.started();
        return new SimpleForwardingServerCallListener<>(handler) {
            @Override
            public void onMessage(Q request) {
                if (counted.received((Message) request)) {
                    super.onMessage(request);
                }
            }

            @Override
            public void onHalfClose() {
                if (counted.completed()) {
                    super.onHalfClose();
                }
            }

            @Override
            public void onReady() {
                counted.drained();
                super.onReady();
            }

            @Override
            public void onCancel() {
                counted.ended();
                super.onCancel();
            }

            @Override
            public void onComplete() {
                counted.ended();
                if (counted.isRefused) {
                    super.onCancel(); // the handler has not ended the call, and must stop its work
                } else {
                    super.onComplete();
                }
            }
        };
    }

    /** {@return the size by which a request counts} An item of a list needs far more than its encoding. */
    private static long memoryOf(Message request) {
        int bytes = request.getSerializedSize();
        return bytes <= FEW_ITEMS_BYTES ? bytes : bytes + itemsOf(request) * ITEM_BYTES;
    }

    private static long itemsOf(Message message) {
        if (message instanceof Calls calls) {
            return (long) calls.getCallsCount() + calls.getCancelledCount(); // too frequent for reflection
        }
        long items = 0;
        for (Object value : message.getAllFields().values()) {
            for (Object item : value instanceof List<?> list ? list : List.of(value)) {
                items += item instanceof Message nested ? 1 + itemsOf(nested) : value instanceof List ? 1 : 0;
            }
        }
        return items;
    }

    /**
     * A call and its share of the accounts. This object guards its fields, and the messages and the end of the call.
     */
    private final class CountedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private final MethodType type;
        private final ConnectionMemory connection;

        /** The node that has forwarded the call; null if it comes from a client. */
        private final @Nullable String follower;

        /** The classification of the call. It has a reservation while a request is executed. */
        volatile Classification classification;

        volatile boolean isRefused;

        // What counts for the connection.
        private long ofIncompleteRequest;
        private long idleCallBytes;
        private @Nullable Counted<?> response;
        private long ofStreamedResponses;

        private long arrivedBytes;
        private long lastRequestBytes;
        private boolean isReserved;
        private boolean isCounting;
        private boolean isClosed;
        private boolean hasEnded;

        CountedCall(ServerCall<Q, A> call, Metadata headers) {
            super(call);
            this.connection = ConnectionMemory.of(call.getAttributes());
            this.type = call.getMethodDescriptor().getType();
            this.follower = isForwarded.test(headers) ? headers.get(AccessControl.FORWARDED_BY) : null;
            ClientEntry entry = call.getAttributes().get(ClientEntry.OF_CALL);
            this.classification = new Classification(
                    entry == null ? "" : entry.key(),
                    MethodPermissions.classOf(call.getMethodDescriptor()) == RequestClass.RENEWAL
                            || (follower != null && headers.containsKey(CallClassification.RENEWAL_HEADER)),
                    Reservation.NONE);
            if (entry != null && classification.isRenewal()) {
                entry.recordRenewal();
            }
            setForwardedClient(headers.get(CallClassification.CLIENT_HEADER));
            if (!type.clientSendsOneMessage()) {
                call.setOnReadyThreshold(PREPAID_BYTES); // responses count only while the stream is not ready
            }
        }

        /** The connection of a follower carries the calls of many clients. */
        private void setForwardedClient(@Nullable String client) {
            if (follower != null && client != null && !client.isEmpty()) {
                // Only a hash, because fair queues remember the result, and the sender chooses the length.
                classification = new Classification(
                        follower.hashCode() + "/" + client.hashCode(),
                        classification.isRenewal(),
                        classification.memory());
            }
        }

        /**
         * A call that is refused at once is not counted: nobody reports its end to a listener that did not exist yet.
         */
        synchronized void started() {
            isCounting = !isClosed;
            setIdleCallBytes(CALL_BYTES);
        }

        synchronized void receiving(long bytes) {
            arrivedBytes += bytes;
            if (arrivedBytes > RequestMemory.SMALL_REQUEST_BYTES
                    && type.clientSendsOneMessage()
                    && !classification.isRenewal()
                    && connection.buffers().exceedsFairShare()) {
                refuse(ErrorReason.OVERLOADED);
            } else {
                setIncompleteBytes(ofIncompleteRequest + (bytes == 0 ? 0 : Math.max(bytes, MIN_PART_BYTES)));
            }
        }

        /** {@return whether the request may be handled} */
        synchronized boolean received(Message request) {
            long bytes = memoryOf(request);
            if (request instanceof PortCommands commands) {
                setForwardedClient(commands.getClient()); // the calls on a stream share its headers
            }
            setIncompleteBytes(0);
            arrivedBytes = 0;
            lastRequestBytes = bytes;
            setIdleCallBytes(CALL_BYTES + (type.clientSendsOneMessage() ? REQUEST_FACTOR * bytes : ofLastRequest()));
            if (request instanceof KeepAliveRequest && !isClosed) {
                reserve(CALL_BYTES + REQUEST_FACTOR * bytes);
            }
            return !isClosed;
        }

        /** {@return whether the call may be executed, now that its client has sent everything} */
        synchronized boolean completed() {
            if (type == MethodType.SERVER_STREAMING) {
                // The number of watchers has a limit of its own.
                boolean isWatcher = WatchServiceGrpc.SERVICE_NAME.equals(
                        getMethodDescriptor().getServiceName());
                setIdleCallBytes(ofLastRequest() + (isWatcher ? 0 : CALL_BYTES));
            } else if (type == MethodType.UNARY && !isClosed) {
                reserve(idleCallBytes + connection.expectedAnswerBytes().getOrDefault(methodName(), 0L));
                if (!isRefused) {
                    setIdleCallBytes(0);
                }
            }
            return !isRefused;
        }

        private String methodName() {
            return getMethodDescriptor().getFullMethodName();
        }

        private void reserve(long bytes) {
            release();
            Reservation reserved = hasEnded
                    ? null
                    : memory.reserve(classification.client(), methodName(), classification.isRenewal(), bytes);
            if (reserved == null) {
                refuse(ErrorReason.OVERLOADED);
            } else {
                classification = new Classification(classification.client(), classification.isRenewal(), reserved);
                isReserved = true;
            }
        }

        private void release() {
            if (isReserved) {
                isReserved = false;
                classification.memory().release();
            }
        }

        /** A follower estimates the responses for each of its clients itself. */
        private void learnAnswerSize(long bytes) {
            if (follower == null) {
                connection.expectedAnswerBytes().compute(methodName(), (method, before) -> {
                    long next = RequestCost.nextEstimate(before == null ? 0 : before, bytes);
                    return next > NodeMemory.SMALL_OUTPUT_BYTES ? next : null;
                });
            }
        }

        /** The check of permissions keeps the last request until the call has ended. */
        private long ofLastRequest() {
            return REQUEST_FACTOR * Math.max(0, lastRequestBytes - PREPAID_BYTES);
        }

        private void setIncompleteBytes(long bytes) {
            connection.buffers().add(isCounting ? bytes - ofIncompleteRequest : 0);
            ofIncompleteRequest = bytes;
        }

        private void setIdleCallBytes(long bytes) {
            long added = isCounting ? bytes - idleCallBytes : 0;
            if (type == MethodType.UNARY) {
                connection.buffers().add(added);
            } else {
                connection.buffers().addLasting(added); // a stream stays open as long as its client likes
            }
            idleCallBytes = bytes;
        }

        @Override
        public synchronized void sendMessage(A message) {
            if (isClosed) {
                return;
            }
            int bytes = message instanceof EncodedEvents events
                    ? events.bytes().length
                    : ((MessageLite) message).getSerializedSize();
            if (message instanceof KeepAliveResponse) {
                release();
            } else if (type == MethodType.UNARY && !hasEnded) {
                learnAnswerSize(bytes);
                // gRPC keeps the encoded bytes, so only their number is counted.
                response = connection.buffers().offer(bytes, bytes);
                if (response.get().isEmpty()) {
                    refuse(ErrorReason.OUTCOME_UNKNOWN);
                    return;
                }
            }
            super.sendMessage(message);
            if (type != MethodType.UNARY && !hasEnded && !isReady()) {
                ofStreamedResponses += bytes;
                connection.buffers().add(bytes);
            }
        }

        synchronized void drained() {
            connection.buffers().add(-ofStreamedResponses);
            ofStreamedResponses = 0;
        }

        synchronized void ended() {
            hasEnded = true;
            drained();
            if (response != null) {
                response.free();
            }
            setIncompleteBytes(0);
            setIdleCallBytes(0);
            if (isReserved) {
                classification.memory().abandon();
                release();
            }
            isCounting = false;
        }

        void refuse(ErrorReason reason) {
            isRefused = true;
            StatusRuntimeException error = StatusMapper.of(
                    ApiException.because(
                            reason,
                            "requests and responses under way fill the memory that this node has for them; repeat the request later"),
                    getMethodDescriptor().getFullMethodName());
            close(error.getStatus(), Objects.requireNonNullElseGet(error.getTrailers(), Metadata::new));
        }

        @Override
        public synchronized void close(Status status, Metadata trailers) {
            if (!isClosed) {
                isClosed = true;
                if (isReserved) {
                    release();
                    setIdleCallBytes(CALL_BYTES + ofLastRequest());
                }
                super.close(status, trailers);
            }
        }
    }
}
