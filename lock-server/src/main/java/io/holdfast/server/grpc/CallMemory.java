package io.holdfast.server.grpc;

import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.InternalMetadata;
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
import io.holdfast.v1.Calls;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.WatchServiceGrpc;
import java.util.List;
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
 * <p>Only a unary call that the node is executing counts in a shared account, because the node finishes it by itself.
 * Calls that keep or return a lock have an account of their own, so that holders keep their leases under overload. Its
 * second half is for connections that use little of it. If the ordinary account is full, a reserve serves small calls
 * of connections that have few, also if a follower forwards them. Forwarded commands of doors have a second reserve.
 *
 * <p>Everything else lasts as long as the client likes, so it counts for its connection, where it cannot keep others
 * out: large headers, a call before and after its execution, each stream, and a response until it has left.
 */
final class CallMemory implements ServerInterceptor {
    /** The objects of gRPC, the router and the proposer for one call. */
    private static final int CALL_BYTES = 1_536;

    /** A request exists as a message and as a command, and a text can need two bytes for each byte that was sent. */
    private static final int REQUEST_FACTOR = 3;

    /**
     * A connection can have this fraction of what is free in the reserve. The shares shrink as more connections use it,
     * so room remains for a further one.
     */
    private static final int MODEST_DIVISOR = 128;

    /** The factor for a request that is only kept. */
    private static final int KEPT_FACTOR = 2;

    private static final int ITEM_BYTES = 64;

    /** The items of a smaller request are not counted, to save time. */
    private static final int FEW_ITEMS_BYTES = 256;

    /** The least share of a connection: one small call. */
    private static final int MIN_SHARE_BYTES = 2 * CALL_BYTES;

    /** This much of the headers, and of a request that is only kept, belongs to the fixed cost of a call or watcher. */
    private static final int SMALL_BYTES = 1 << 10;

    /** gRPC keeps each part of a request as a slice of the buffer that it has arrived in, however small the part is. */
    private static final int MIN_PART_BYTES = 16 << 10;

    /** An error can repeat the name of the method, with three characters for each. */
    private static final int METHOD_FACTOR = 8;

    /** The arrays for the name or the value of a header. */
    private static final int HEADER_PART_BYTES = 24;

    /** Like {@link #MODEST_DIVISOR}, for the second half of the account for renewals. */
    private static final int MODEST_KEEPING_DIVISOR = 16;

    private static final Context.Key<IncompleteRequest> INCOMPLETE = Context.key("holdfast-incomplete-request");

    private final Account ordinary;
    private final Account keeping;
    private final Account reserve;
    private final Account doorReserve;
    private final Predicate<Metadata> isForwarded;
    private final Map<String, Account> byMethod = new ConcurrentHashMap<>();

    private record Account(long maxBytes, AtomicLong used) {
        boolean isFull() {
            return used.get() >= maxBytes;
        }

        /** The last quarter is for connections that have no other call under way. */
        boolean isWithinShare(AtomicLong ofConnection, long added, int divisor) {
            long before = ofConnection.get();
            long free = maxBytes - used.get() - (before == 0 ? 0 : maxBytes / 4);
            return free > 0 && before + added <= Math.max(MIN_SHARE_BYTES, free / divisor);
        }
    }

    /**
     * Creates an account of this size for ordinary calls, and of half as much for calls that keep or return a lock.
     *
     * @param isForwarded tells whether a call comes from another node
     */
    CallMemory(long maxBytes, Predicate<Metadata> isForwarded) {
        this.isForwarded = isForwarded;
        ordinary = new Account(maxBytes, new AtomicLong());
        keeping = new Account(maxBytes / 2, new AtomicLong());
        reserve = new Account(maxBytes / 8, new AtomicLong());
        doorReserve = new Account(maxBytes / 8, new AtomicLong());
    }

    /** {@return the bytes of all requests under way} */
    long usedBytes() {
        return ordinary.used().get()
                + keeping.used().get()
                + reserve.used().get()
                + doorReserve.used().get();
    }

    /** {@return what a server needs to count requests while their bytes arrive} */
    static ServerStreamTracer.Factory incompleteRequests() {
        return new ServerStreamTracer.Factory() {
            @Override
            public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
                long bytes = (long) METHOD_FACTOR * method.length();
                for (byte[] part : InternalMetadata.serialize(headers)) {
                    bytes += HEADER_PART_BYTES + part.length;
                }
                return new IncompleteRequest(
                        bytes <= SMALL_BYTES
                                ? null
                                : GrpcConnections.accountOfPresentRead().hold(method, bytes - SMALL_BYTES));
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
        if (counted.isUnlikelyToFit()) {
            counted.refuse(ErrorReason.OVERLOADED);
            return new ServerCall.Listener<>() {};
        }
        IncompleteRequest incomplete = INCOMPLETE.get();
        if (incomplete != null) {
            incomplete.call.compareAndSet(null, counted);
        }
        Context context = Context.current()
                .withValues(
                        ClientConnectionMemory.CLIENT_USES_MUCH,
                        counted::usesMuch,
                        ClientConnectionMemory.OF_CALL,
                        counted.connection);
        ServerCall.Listener<Q> handler = Contexts.interceptCall(context, counted, headers, next);
        counted.started();
        return new SimpleForwardingServerCallListener<>(handler) {
            @Override
            public void onMessage(Q request) {
                if (counted.received(memoryOf((Message) request))) {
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
        return bytes <= FEW_ITEMS_BYTES ? bytes : bytes + itemsOf(request) * ITEM_BYTES / KEPT_FACTOR;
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

    private Account usualAccountOf(MethodDescriptor<?, ?> method) {
        return byMethod.computeIfAbsent(
                method.getFullMethodName(),
                name -> MethodPermissions.isLimited(method) && !MethodPermissions.explainsOutage(method)
                        ? ordinary
                        : keeping);
    }

    /**
     * A call and its share of the accounts. This object guards its fields, and the messages and the end of the call.
     */
    private final class CountedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private final MethodType type;
        private final Metadata headers;
        private final ClientConnectionMemory connection;
        volatile boolean isRefused;

        // What counts in a shared account, while a unary call is executed.
        private Account account;
        private long ofExecution;

        // What counts for the connection.
        private long ofIncompleteRequest;
        private long ofKeptCall;
        private @Nullable Counted<?> response;
        private long ofStreamedResponses;

        private long arrivedBytes;
        private long lastRequestBytes;
        private boolean isCounting;
        private boolean isClosed;
        private boolean hasEnded;

        CountedCall(ServerCall<Q, A> call, Metadata headers) {
            super(call);
            this.headers = headers;
            this.connection = ClientConnectionMemory.of(call.getAttributes());
            this.type = call.getMethodDescriptor().getType();
            this.account = accountFor(0);
            if (!type.clientSendsOneMessage()) {
                call.setOnReadyThreshold(SMALL_BYTES); // responses count only while the stream is not ready
            }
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
            boolean isModest = reserve.isWithinShare(connection.requestBytes(), bytes, MODEST_DIVISOR);
            boolean getsReserve = isForwarded.test(headers) ? isModestAtFollower() : isModest;
            return usual.equals(ordinary) && getsReserve ? reserve : usual;
        }

        boolean usesMuch() {
            return connection.usesMuch(usualAccountOf(getMethodDescriptor()).equals(ordinary));
        }

        /** The connection of a follower carries the calls of many clients, so the follower judges each. */
        private boolean isModestAtFollower() {
            return isForwarded.test(headers) && !headers.containsKey(ClientConnectionMemory.USES_MUCH);
        }

        /** {@return whether its account is full already, so that its request need not be read} */
        synchronized boolean isUnlikelyToFit() {
            return type == MethodType.UNARY && account.isFull();
        }

        /**
         * A call that is refused at once is not counted: nobody reports its end to a listener that did not exist yet.
         */
        synchronized void started() {
            isCounting = !isClosed;
            setKeptBytes(CALL_BYTES);
        }

        synchronized void receiving(long bytes) {
            arrivedBytes += bytes;
            if (arrivedBytes > CALL_BYTES && account.used().get() + arrivedBytes >= account.maxBytes()) {
                refuse(type.clientSendsOneMessage() ? ErrorReason.OVERLOADED : ErrorReason.OUTCOME_UNKNOWN);
            } else {
                setIncompleteBytes(ofIncompleteRequest + (bytes == 0 ? 0 : Math.max(bytes, MIN_PART_BYTES)));
            }
        }

        /** {@return whether the request may be handled} */
        synchronized boolean received(long bytes) {
            setIncompleteBytes(0);
            arrivedBytes = 0;
            lastRequestBytes = bytes;
            setKeptBytes(CALL_BYTES + (type.clientSendsOneMessage() ? REQUEST_FACTOR * bytes : ofLastRequest()));
            return !isClosed;
        }

        /** {@return whether the call may be executed, now that its client has sent everything} */
        synchronized boolean completed() {
            if (type == MethodType.SERVER_STREAMING) {
                // The number of watchers has a limit of its own.
                boolean isWatcher = WatchServiceGrpc.SERVICE_NAME.equals(
                        getMethodDescriptor().getServiceName());
                setKeptBytes(ofLastRequest() + (isWatcher ? 0 : CALL_BYTES));
            } else if (type == MethodType.UNARY && !isClosed) {
                long bytes = ofKeptCall;
                account = accountFor(bytes);
                if (account.isFull() || exceedsShare(bytes)) {
                    refuse(ErrorReason.OVERLOADED);
                } else {
                    setKeptBytes(0);
                    setExecutionBytes(bytes);
                }
            }
            return !isRefused;
        }

        private boolean exceedsShare(long bytes) {
            return account.equals(keeping)
                    && keeping.used().get() >= keeping.maxBytes() / 2
                    && !keeping.isWithinShare(connection.keepingBytes(), bytes, MODEST_KEEPING_DIVISOR)
                    && !isModestAtFollower();
        }

        /** The check of permissions keeps the last request until the call has ended. */
        private long ofLastRequest() {
            return KEPT_FACTOR * Math.max(0, lastRequestBytes - SMALL_BYTES);
        }

        private void setIncompleteBytes(long bytes) {
            connection.answers().add(isCounting ? bytes - ofIncompleteRequest : 0);
            ofIncompleteRequest = bytes;
        }

        private void setKeptBytes(long bytes) {
            connection.answers().add(isCounting ? bytes - ofKeptCall : 0);
            ofKeptCall = bytes;
        }

        private void setExecutionBytes(long bytes) {
            long added = isCounting ? bytes - ofExecution : 0;
            ofExecution = bytes;
            account.used().addAndGet(added);
            if (account.equals(ordinary) || account.equals(reserve)) {
                connection.requestBytes().addAndGet(added);
            } else if (account.equals(keeping)) {
                connection.keepingBytes().addAndGet(added);
            }
        }

        @Override
        public synchronized void sendMessage(A message) {
            if (isClosed) {
                return;
            }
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
            setExecutionBytes(0);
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
                if (ofExecution > 0) {
                    setExecutionBytes(0);
                    setKeptBytes(CALL_BYTES + ofLastRequest());
                }
                super.close(status, trailers);
            }
        }
    }
}
