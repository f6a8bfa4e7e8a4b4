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
import io.holdfast.server.access.MethodPermissions;
import io.holdfast.server.doors.DoorEndpoint;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.v1.CallServiceGrpc;
import io.holdfast.v1.ErrorReason;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory of all calls under way on this node: their requests, also incomplete ones, and the responses that
 * clients have not read yet (invariant I8). Thread safe.
 *
 * <p>Calls that keep or return a lock have an account of their own, so that holders keep their leases under overload.
 * Open streams have a third one. Forwarded commands of doors can be renewals too, so they have a reserve for the time
 * in which the ordinary account is full. Watches and backups limit their number and their responses themselves.
 */
final class CallMemory implements ServerInterceptor {
    /** The objects of gRPC, the router and the proposer for one call. */
    private static final int CALL_BYTES = 1_536;

    /** A request exists as a message and as a command, and a text can need two bytes for each byte that was sent. */
    private static final int REQUEST_FACTOR = 3;

    /** A response up to this size is always sent, because an error would need as much memory. */
    private static final int SMALL_RESPONSE_BYTES = 1_024;

    private static final Context.Key<IncompleteRequest> INCOMPLETE = Context.key("holdfast-incomplete-request");

    private final Account ordinary;
    private final Account keeping;
    private final Account streams;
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
        doorReserve = new Account(maxBytes / 8, new AtomicLong());
    }

    /** {@return the bytes of all calls under way} */
    long usedBytes() {
        return ordinary.used().get()
                + keeping.used().get()
                + streams.used().get()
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
        CountedCall<Q, A> counted = new CountedCall<>(call, accountOf(call.getMethodDescriptor()));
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

    /**
     * Responses on a stream of calls count as ordinary ones, also those to calls that keep a lock. These calls can
     * therefore exceed the ordinary account, but only by the size of their own.
     */
    private boolean hasNoReserve() {
        return ordinary.used().get() >= ordinary.maxBytes() + keeping.maxBytes();
    }

    private Account accountOf(MethodDescriptor<?, ?> method) {
        if (ordinary.isFull() && method.getFullMethodName().startsWith(DoorEndpoint.SERVICE_PREFIX)) {
            return doorReserve;
        }
        return byMethod.computeIfAbsent(
                method.getFullMethodName(),
                name -> MethodPermissions.isLimited(method) && !MethodPermissions.explainsOutage(method)
                        ? ordinary
                        : keeping);
    }

    /** A call and its share of an account. This object guards its fields, and the messages and the end of the call. */
    private final class CountedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private final MethodType type;
        private final boolean carriesCalls;
        private final Account account;
        final Account ofCall;
        volatile boolean isRefused;

        private long callBytes = CALL_BYTES;
        private long ofRequest;
        private long ofIncompleteRequest;
        private long ofResponses;
        private boolean isCounting;
        private boolean isClosed;

        CountedCall(ServerCall<Q, A> call, Account account) {
            super(call);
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
            add(ofCall, callBytes);
        }

        private void add(Account to, long bytes) {
            if (isCounting) {
                to.used().addAndGet(bytes);
            }
        }

        synchronized void receiving(long bytes) {
            ofIncompleteRequest += bytes;
            add(account, bytes);
            if (ofIncompleteRequest > CALL_BYTES && account.isFull()) {
                refuse(type.clientSendsOneMessage() ? ErrorReason.OVERLOADED : ErrorReason.OUTCOME_UNKNOWN);
            }
        }

        /** {@return whether the request may be handled} */
        synchronized boolean received(int bytes) {
            add(account, -ofIncompleteRequest);
            ofIncompleteRequest = 0;
            if (type == MethodType.SERVER_STREAMING) {
                add(ofCall, -callBytes);
                callBytes = 0;
            } else if (!carriesCalls) { // each of its calls is counted by itself
                setRequestBytes((long) REQUEST_FACTOR * bytes);
            }
            return !isClosed;
        }

        private void setRequestBytes(long bytes) {
            add(account, bytes - ofRequest);
            ofRequest = bytes;
        }

        @Override
        public synchronized void sendMessage(A response) {
            if (isClosed) {
                return;
            }
            setRequestBytes(0);
            int bytes = type == MethodType.SERVER_STREAMING ? 0 : ((MessageLite) response).getSerializedSize();
            if (type == MethodType.UNARY && bytes > SMALL_RESPONSE_BYTES && (account.isFull() || hasNoReserve())) {
                refuse(ErrorReason.OUTCOME_UNKNOWN);
                return;
            }
            super.sendMessage(response);
            if (type == MethodType.UNARY || !isReady()) {
                ofResponses += bytes;
                add(ofResponses(), bytes);
            }
        }

        /** A stream of calls carries responses of all kinds, and must not use up the account for renewals with them. */
        private Account ofResponses() {
            return carriesCalls ? ordinary : account;
        }

        synchronized void drained() {
            add(ofResponses(), -ofResponses);
            ofResponses = 0;
        }

        synchronized void ended() {
            drained();
            add(ofCall, -callBytes);
            add(account, -ofRequest - ofIncompleteRequest);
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
