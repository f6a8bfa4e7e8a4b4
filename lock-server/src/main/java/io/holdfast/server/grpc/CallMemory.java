package io.holdfast.server.grpc;

import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.holdfast.door.ConnectionBuffers.Counted;
import io.holdfast.server.access.AccessControl;
import io.holdfast.server.access.EncodedEvents;
import io.holdfast.server.access.MethodPermissions;
import io.holdfast.server.doors.DoorEndpoint;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.server.net.ClientConnectionMemory;
import io.holdfast.server.routing.PeerForwarder;
import io.holdfast.v1.CallServiceGrpc;
import io.holdfast.v1.ErrorReason;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory of all calls under way on this node (invariant I8). Thread safe.
 *
 * <p>Complete requests count here. Calls that keep or return a lock have an account of their own, so that holders keep
 * their leases under overload. Its second half is for connections that use little of it. Open streams have a third
 * account. If the ordinary one is full, a reserve serves connections that have few calls, and calls that another node
 * has already admitted. Forwarded commands of doors have a second reserve.
 *
 * <p>What a client can leave unfinished counts for its connection, where it cannot keep others out: a request until it
 * is complete, and a response from before it is encoded until it has left.
 */
final class CallMemory implements ServerInterceptor {
    /** The objects of gRPC, the router and the proposer for one call. */
    private static final int CALL_BYTES = 1_536;

    /** A request exists as a message and as a command, and a text can need two bytes for each byte that was sent. */
    private static final int REQUEST_FACTOR = 3;

    /** A connection can use the reserve while its calls have less than this fraction of the ordinary account. */
    private static final int MODEST_DIVISOR = 2_048;

    /** A connection can use the second half of the account for renewals while it has less than this fraction of it. */
    private static final int MODEST_KEEPING_DIVISOR = 64;

    private static final Context.Key<IncompleteRequest> INCOMPLETE = Context.key("holdfast-incomplete-request");

    private final Account ordinary;
    private final Account keeping;
    private final Account streams;
    private final Account reserve;
    private final Account doorReserve;
    private final Map<String, Account> byMethod = new ConcurrentHashMap<>();

    private record Account(long maxBytes, AtomicLong used) {
        boolean isFull() {
            return used.get() >= maxBytes;
        }
    }

    /**
     * Creates accounts of this size for ordinary calls and for streams, and of half as much for calls that keep or
     * return a lock.
     */
    CallMemory(long maxBytes) {
        ordinary = new Account(maxBytes, new AtomicLong());
        keeping = new Account(maxBytes / 2, new AtomicLong());
        streams = new Account(maxBytes, new AtomicLong());
        reserve = new Account(maxBytes / 8, new AtomicLong());
        doorReserve = new Account(maxBytes / 8, new AtomicLong());
    }

    /** {@return the bytes of all requests under way} */
    long usedBytes() {
        return ordinary.used().get()
                + keeping.used().get()
                + streams.used().get()
                + reserve.used().get()
                + doorReserve.used().get();
    }

    /** {@return what a server needs to count requests while their bytes arrive} */
    static ServerStreamTracer.Factory incompleteRequests() {
        return new ServerStreamTracer.Factory() {
            @Override
            public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
                return new IncompleteRequest();
            }
        };
    }

    /** Tells a call about the bytes that gRPC collects for its next request. */
    private static final class IncompleteRequest extends ServerStreamTracer {
        // The first call in the context is that of the stream. Calls on a stream of calls come later.
        final AtomicReference<@Nullable CountedCall<?, ?>> call = new AtomicReference<>();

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
        ClientConnectionMemory connection = ClientConnectionMemory.of(call.getAttributes());
        CountedCall<Q, A> counted = new CountedCall<>(
                call,
                accountOf(call.getMethodDescriptor(), headers, connection),
                connection,
                headers.containsKey(AccessControl.FORWARDED_BY));
        if (counted.ofCall.isFull()) {
            counted.refuse(ErrorReason.OVERLOADED);
            return new ServerCall.Listener<>() {};
        }
        IncompleteRequest incomplete = INCOMPLETE.get();
        if (incomplete != null) {
            incomplete.call.compareAndSet(null, counted);
        }
        ServerCall.Listener<Q> handler = next.startCall(counted, headers);
        counted.started();
        return new SimpleForwardingServerCallListener<>(handler) {
            @Override
            public void onMessage(Q request) {
                if (counted.received(((MessageLite) request).getSerializedSize())) {
                    super.onMessage(request);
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

    private Account accountOf(MethodDescriptor<?, ?> method, Metadata headers, ClientConnectionMemory connection) {
        Account usual = byMethod.computeIfAbsent(
                method.getFullMethodName(),
                name -> MethodPermissions.isLimited(method) && !MethodPermissions.explainsOutage(method)
                        ? ordinary
                        : keeping);
        if (!ordinary.isFull() || method.getType() != MethodType.UNARY) {
            return usual;
        }
        if (method.getFullMethodName().startsWith(DoorEndpoint.SERVICE_PREFIX)) {
            // A node's own commands renew many sessions. Those of its clients can be renewals too.
            return headers.containsKey(PeerForwarder.OWN_REQUEST) ? keeping : doorReserve;
        }
        boolean isModest = headers.containsKey(AccessControl.FORWARDED_BY)
                || connection.requestBytes().get() < ordinary.maxBytes() / MODEST_DIVISOR;
        return usual.equals(ordinary) && isModest ? reserve : usual;
    }

    /** A call and its share of an account. This object guards its fields, and the messages and the end of the call. */
    private final class CountedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private final MethodType type;
        private final boolean carriesCalls;
        private final Account account;
        private final ClientConnectionMemory connection;
        private final boolean isForwarded;
        final Account ofCall;
        volatile boolean isRefused;

        private long callBytes;
        private long ofRequest;
        private long ofIncompleteRequest;
        private @Nullable Counted<?> response;
        private long ofStreamedResponses;
        private boolean isCounting;
        private boolean isClosed;
        private boolean hasEnded;

        CountedCall(ServerCall<Q, A> call, Account account, ClientConnectionMemory connection, boolean isForwarded) {
            super(call);
            this.isForwarded = isForwarded;
            this.connection = connection;
            this.type = call.getMethodDescriptor().getType();
            this.carriesCalls = CallServiceGrpc.SERVICE_NAME.equals(
                    call.getMethodDescriptor().getServiceName());
            this.account = account;
            this.ofCall = type == MethodType.UNARY ? account : streams;
        }

        /**
         * A call that is refused at once is not counted: nobody reports its end to a listener that did not exist yet.
         */
        synchronized void started() {
            isCounting = !isClosed;
            if (type == MethodType.UNARY) {
                setIncompleteBytes(CALL_BYTES);
            } else {
                setCallBytes(CALL_BYTES);
            }
        }

        private void add(Account to, long bytes) {
            if (isCounting) {
                to.used().addAndGet(bytes);
                if (to.equals(ordinary) || to.equals(reserve)) {
                    connection.requestBytes().addAndGet(bytes);
                } else if (to.equals(keeping)) {
                    connection.keepingBytes().addAndGet(bytes);
                }
            }
        }

        synchronized void receiving(long bytes) {
            long total = ofIncompleteRequest + bytes;
            if (total > 2 * CALL_BYTES && account.used().get() + total >= account.maxBytes()) {
                refuse(type.clientSendsOneMessage() ? ErrorReason.OVERLOADED : ErrorReason.OUTCOME_UNKNOWN);
            } else {
                setIncompleteBytes(total);
            }
        }

        /** {@return whether the request may be handled} */
        synchronized boolean received(int bytes) {
            setIncompleteBytes(0);
            if (type == MethodType.UNARY && hasNoRoom()) {
                refuse(ErrorReason.OVERLOADED);
            } else if (type == MethodType.SERVER_STREAMING) {
                setCallBytes(0);
            } else if (!carriesCalls) { // each of its calls is counted by itself
                setCallBytes(CALL_BYTES);
                setRequestBytes((long) REQUEST_FACTOR * bytes);
            }
            return !isClosed;
        }

        /** The account had room when the call began, but many calls can begin before their requests arrive. */
        private boolean hasNoRoom() {
            long used = account.used().get();
            long max = account.maxBytes();
            boolean exceedsShare = account.equals(keeping)
                    && !isForwarded
                    && used >= max / 2
                    && connection.keepingBytes().get() >= max / MODEST_KEEPING_DIVISOR;
            return exceedsShare || used >= max + max / 4;
        }

        private void setIncompleteBytes(long bytes) {
            if (isCounting) {
                connection.answers().add(bytes - ofIncompleteRequest);
            }
            ofIncompleteRequest = bytes;
        }

        private void setCallBytes(long bytes) {
            add(ofCall, bytes - callBytes);
            callBytes = bytes;
        }

        private void setRequestBytes(long bytes) {
            add(account, bytes - ofRequest);
            ofRequest = bytes;
        }

        @Override
        public synchronized void sendMessage(A message) {
            if (isClosed) {
                return;
            }
            setRequestBytes(0);
            int bytes = message instanceof EncodedEvents events
                    ? events.bytes().length
                    : ((MessageLite) message).getSerializedSize();
            if (type == MethodType.UNARY && !hasEnded) {
                // gRPC keeps the encoded bytes, so only their number is counted.
                response = connection.answers().offer(bytes, bytes);
                if (response.get().isEmpty()) {
                    refuse(ErrorReason.OUTCOME_UNKNOWN);
                    return;
                }
            }
            super.sendMessage(message);
            if (type != MethodType.UNARY && !hasEnded && !isReady()) {
                ofStreamedResponses += bytes;
                connection.answers().add(bytes);
            }
        }

        synchronized void drained() {
            connection.answers().add(-ofStreamedResponses);
            ofStreamedResponses = 0;
        }

        synchronized void ended() {
            hasEnded = true;
            drained();
            if (response != null) {
                response.free();
            }
            setIncompleteBytes(0);
            setCallBytes(0);
            setRequestBytes(0);
            isCounting = false;
        }

        void refuse(ErrorReason reason) {
            isRefused = true;
            StatusRuntimeException error = StatusMapper.of(
                    ApiException.because(
                            reason,
                            "requests and responses under way fill the memory that this node has for them, an eighth of its heap; repeat the request later"),
                    getMethodDescriptor().getFullMethodName());
            close(error.getStatus(), Objects.requireNonNullElseGet(error.getTrailers(), Metadata::new));
        }

        @Override
        public synchronized void close(Status status, Metadata trailers) {
            if (!isClosed) {
                isClosed = true;
                super.close(status, trailers);
            }
        }
    }
}
