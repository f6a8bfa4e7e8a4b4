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
import io.holdfast.server.access.EncodedEvents;
import io.holdfast.server.access.MethodPermissions;
import io.holdfast.server.doors.DoorEndpoint;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.server.net.ClientConnectionMemory;
import io.holdfast.server.routing.PeerForwarder;
import io.holdfast.v1.CallServiceGrpc;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.WatchServiceGrpc;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory of all calls under way on this node (invariant I8). Thread safe.
 *
 * <p>Whatever a client can leave unfinished counts for its connection, where it cannot keep others out: a request until
 * the client has ended its side of the call, the last request of a stream, and a response until it has left.
 *
 * <p>A call that the node finishes by itself counts in a shared account. Calls that keep or return a lock have one of
 * their own, so that holders keep their leases under overload. Its second half is for connections that use little of
 * it. Streams of requests have a third account. If the ordinary one is full, a reserve serves small calls of
 * connections that have few, and calls that another node has already admitted. Forwarded commands of doors have a
 * second reserve.
 */
final class CallMemory implements ServerInterceptor {
    /** The objects of gRPC, the router and the proposer for one call. */
    private static final int CALL_BYTES = 1_536;

    /** A request exists as a message and as a command, and a text can need two bytes for each byte that was sent. */
    private static final int REQUEST_FACTOR = 3;

    /** A connection can use the reserve while its calls have less than this fraction of the ordinary account. */
    private static final int MODEST_DIVISOR = 2_048;

    /** A larger call is not modest, whatever else its connection does. */
    private static final int MODEST_CALL_BYTES = 32 << 10;

    /** This much of the request of a stream belongs to the fixed cost of the stream or watcher. */
    private static final int SMALL_REQUEST_BYTES = 1 << 10;

    /** A connection can use the second half of the account for renewals while it has less than this fraction of it. */
    private static final int MODEST_KEEPING_DIVISOR = 64;

    private static final Context.Key<IncompleteRequest> INCOMPLETE = Context.key("holdfast-incomplete-request");

    private final Account ordinary;
    private final Account keeping;
    private final Account streams;
    private final Account reserve;
    private final Account doorReserve;
    private final Predicate<Metadata> isForwarded;
    private final Map<String, Account> byMethod = new ConcurrentHashMap<>();

    private record Account(long maxBytes, AtomicLong used) {
        boolean isFull() {
            return used.get() >= maxBytes;
        }
    }

    /**
     * Creates accounts of this size for ordinary calls and for streams, and of half as much for calls that keep or
     * return a lock.
     *
     * @param isForwarded tells whether a call comes from another node
     */
    CallMemory(long maxBytes, Predicate<Metadata> isForwarded) {
        this.isForwarded = isForwarded;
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
        CountedCall<Q, A> counted = new CountedCall<>(call, headers);
        if (counted.isUnlikelyToFit()) {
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

    private Account usualAccountOf(MethodDescriptor<?, ?> method) {
        return byMethod.computeIfAbsent(
                method.getFullMethodName(),
                name -> MethodPermissions.isLimited(method) && !MethodPermissions.explainsOutage(method)
                        ? ordinary
                        : keeping);
    }

    /** A call and its share of the accounts. This object guards its fields, and the messages and the end of the call. */
    private final class CountedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private final MethodType type;
        private final Metadata headers;
        private final boolean carriesCalls;
        private final ClientConnectionMemory connection;
        volatile boolean isRefused;

        // What counts in shared accounts. That of a unary call is final when the call is complete.
        private Account account;
        private long callBytes;
        private long ofRequest;

        // What counts for the connection.
        private long ofIncompleteRequest;
        private long ofKeptRequest;
        private @Nullable Counted<?> response;
        private long ofStreamedResponses;

        private int lastRequestBytes;
        private boolean isCounting;
        private boolean isClosed;
        private boolean hasEnded;

        CountedCall(ServerCall<Q, A> call, Metadata headers) {
            super(call);
            this.headers = headers;
            this.connection = ClientConnectionMemory.of(call.getAttributes());
            this.type = call.getMethodDescriptor().getType();
            this.carriesCalls = CallServiceGrpc.SERVICE_NAME.equals(
                    call.getMethodDescriptor().getServiceName());
            this.account = accountFor(0);
        }

        private Account accountFor(long bytes) {
            Account usual = usualAccountOf(getMethodDescriptor());
            if (!ordinary.isFull() || type != MethodType.UNARY) {
                return usual;
            }
            if (getMethodDescriptor().getFullMethodName().startsWith(DoorEndpoint.SERVICE_PREFIX)) {
                // A node's own commands renew many sessions. Those of its clients can be renewals too.
                return headers.containsKey(PeerForwarder.OWN_REQUEST) ? keeping : doorReserve;
            }
            boolean isModest = bytes <= MODEST_CALL_BYTES
                    && connection.requestBytes().get() < ordinary.maxBytes() / MODEST_DIVISOR;
            return usual.equals(ordinary) && (isModest || isForwarded.test(headers)) ? reserve : usual;
        }

        private Account accountOfCall() {
            return type == MethodType.UNARY ? account : streams;
        }

        /** {@return whether its account is full already, so that its request need not be read} */
        synchronized boolean isUnlikelyToFit() {
            return accountOfCall().isFull();
        }

        /**
         * A call that is refused at once is not counted: nobody reports its end to a listener that did not exist yet.
         */
        synchronized void started() {
            isCounting = !isClosed;
            if (type.clientSendsOneMessage()) {
                setKeptBytes(CALL_BYTES);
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
            if (total > CALL_BYTES && account.used().get() + total >= account.maxBytes()) {
                refuse(type.clientSendsOneMessage() ? ErrorReason.OVERLOADED : ErrorReason.OUTCOME_UNKNOWN);
            } else {
                setIncompleteBytes(total);
            }
        }

        /** {@return whether the request may be handled} */
        synchronized boolean received(int bytes) {
            setIncompleteBytes(0);
            lastRequestBytes = bytes;
            if (type.clientSendsOneMessage()) {
                setKeptBytes(CALL_BYTES + (long) REQUEST_FACTOR * bytes);
            } else {
                keepLastRequest();
                if (!carriesCalls) { // each of its calls is counted by itself
                    setRequestBytes((long) REQUEST_FACTOR * bytes);
                }
            }
            return !isClosed;
        }

        /** {@return whether the call may be executed, now that its client has sent everything} */
        synchronized boolean completed() {
            if (type == MethodType.SERVER_STREAMING) {
                keepLastRequest();
            } else if (type == MethodType.UNARY && !isClosed) {
                long bytes = ofKeptRequest;
                setKeptBytes(0);
                account = accountFor(bytes);
                if (account.isFull() || exceedsShare(bytes)) {
                    refuse(ErrorReason.OVERLOADED);
                } else {
                    setCallBytes(CALL_BYTES);
                    setRequestBytes(bytes - CALL_BYTES);
                }
            }
            return !isRefused;
        }

        private boolean exceedsShare(long bytes) {
            long modest = Math.max(keeping.maxBytes() / MODEST_KEEPING_DIVISOR, 2 * CALL_BYTES);
            return account.equals(keeping)
                    && keeping.used().get() >= keeping.maxBytes() / 2
                    && connection.keepingBytes().get() + bytes > modest
                    && !isForwarded.test(headers);
        }

        /** The check of permissions keeps it until the next one arrives. */
        private void keepLastRequest() {
            // Streams of requests count in an account, and the number of watchers has a limit.
            boolean isCountedElsewhere = type != MethodType.SERVER_STREAMING
                    || WatchServiceGrpc.SERVICE_NAME.equals(
                            getMethodDescriptor().getServiceName());
            long ofLargeRequest = 2L * Math.max(0, lastRequestBytes - SMALL_REQUEST_BYTES);
            setKeptBytes(ofLargeRequest + (isCountedElsewhere ? 0 : CALL_BYTES + SMALL_REQUEST_BYTES));
        }

        private void setIncompleteBytes(long bytes) {
            connection.answers().add(isCounting ? bytes - ofIncompleteRequest : 0);
            ofIncompleteRequest = bytes;
        }

        private void setKeptBytes(long bytes) {
            connection.answers().add(isCounting ? bytes - ofKeptRequest : 0);
            ofKeptRequest = bytes;
        }

        private void setCallBytes(long bytes) {
            add(accountOfCall(), bytes - callBytes);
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
            setKeptBytes(0);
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
