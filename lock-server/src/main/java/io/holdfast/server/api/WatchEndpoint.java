package io.holdfast.server.api;

import io.grpc.BindableService;
import io.grpc.Drainable;
import io.grpc.Grpc;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.LockName;
import io.holdfast.port.NodeMemory.Counted;
import io.holdfast.server.access.CallProperties;
import io.holdfast.server.access.EncodedEvents;
import io.holdfast.server.api.convert.RequestValidator;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.server.net.ConnectionMemory;
import io.holdfast.server.watch.EventFilter;
import io.holdfast.server.watch.EventPosition;
import io.holdfast.server.watch.WatchEnd;
import io.holdfast.server.watch.WatchHub;
import io.holdfast.server.watch.WatchOutput;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.WatchRequest;
import io.holdfast.v1.WatchServiceGrpc;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Implements the gRPC service for watches. Each node serves them from its own state. */
final class WatchEndpoint implements BindableService {
    private static final int MIN_PROGRESS_MILLIS = 100;
    private static final int MAX_PROGRESS_MILLIS = 60_000;
    private static final int DEFAULT_PROGRESS_MILLIS = 5_000;

    /** A watcher is ready for the next message while fewer bytes than this wait in its connection. */
    private static final int READY_BYTES = 4 << 10;

    private static final String METHOD = WatchServiceGrpc.getWatchMethod().getFullMethodName();

    private final WatchHub hub;
    private final LongSupplier restoredIndex;

    // The number of watchers on each connection.
    private final Map<Object, Integer> connections = new ConcurrentHashMap<>();

    WatchEndpoint(WatchHub hub, LongSupplier restoredIndex) {
        this.restoredIndex = restoredIndex;
        this.hub = hub;
    }

    /** Replaces the generated method, which would encode each message again for each watcher. */
    @Override
    public ServerServiceDefinition bindService() {
        MethodDescriptor<WatchRequest, EncodedEvents> watch = WatchServiceGrpc.getWatchMethod().toBuilder(
                        WatchServiceGrpc.getWatchMethod().getRequestMarshaller(), new EncodedMessages())
                .build();
        ServerCallHandler<WatchRequest, EncodedEvents> handler = (call, headers) -> {
            Object connection =
                    Objects.requireNonNullElse(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR), "unknown");
            ConnectionMemory memory = ConnectionMemory.of(call.getAttributes());
            return ServerCalls.<WatchRequest, EncodedEvents>asyncServerStreamingCall((request, out) ->
                            watch(connection, memory, request, (ServerCallStreamObserver<EncodedEvents>) out))
                    .startCall(call, headers);
        };
        return ServerServiceDefinition.builder(ServiceDescriptor.newBuilder(WatchServiceGrpc.SERVICE_NAME)
                        .setSchemaDescriptor(
                                WatchServiceGrpc.getServiceDescriptor().getSchemaDescriptor())
                        .addMethod(watch)
                        .build())
                .addMethod(watch, handler)
                .build();
    }

    private void watch(
            Object connection,
            ConnectionMemory memory,
            WatchRequest request,
            ServerCallStreamObserver<EncodedEvents> out) {
        try {
            check(request);
            requireAfterRestore(request.getFromIndex());
            int limit = hub.config().maxPerConnection();
            if (connections.merge(connection, 1, Integer::sum) > limit) {
                leave(connection);
                throw ApiException.limit("watchers of one connection", limit);
            }
            new Stream(connection, memory, out).open(request);
        } catch (RuntimeException e) {
            out.onError(StatusMapper.of(e, METHOD));
        }
    }

    /** The events between a backup and its restore are lost, so a watch cannot continue across a restore. */
    private void requireAfterRestore(long fromIndex) {
        long restored = restoredIndex.getAsLong();
        if (fromIndex != 0 && fromIndex <= restored) {
            throw ApiException.because(
                    ErrorReason.TOO_OLD,
                    "the cluster was restored from a backup; its events are complete only from log index "
                            + (restored + 1),
                    Map.of("first_index", Long.toString(restored + 1)));
        }
    }

    private void leave(Object connection) {
        connections.computeIfPresent(connection, (key, count) -> count == 1 ? null : count - 1);
    }

    private static void check(WatchRequest request) {
        RequestValidator fields = new RequestValidator();
        switch (request.getTargetCase()) {
            case NAME -> fields.bound("name", Bounds.name(request.getName()));
            case PREFIX -> fields.optionalName("prefix", request.getPrefix());
            case TARGET_NOT_SET -> fields.require(false, "target", "missing", "a name or a prefix");
        }
        fields.inRange("from_index", request.getFromIndex(), 0, Long.MAX_VALUE, "");
        fields.inRange(
                "from_number", request.getFromNumber(), 0, request.getFromIndex() == 0 ? 0 : Integer.MAX_VALUE, "");
        int progress = request.getProgressMs();
        if (progress != 0) {
            fields.inRange("progress_ms", progress, MIN_PROGRESS_MILLIS, MAX_PROGRESS_MILLIS, " ms");
        }
        fields.done();
    }

    private static EventFilter filter(WatchRequest request) {
        return request.hasName()
                ? new EventFilter.OfName(new LockName(request.getName()))
                : new EventFilter.OfPrefix(request.getPrefix());
    }

    private static Optional<EventPosition> start(WatchRequest request) {
        return request.getFromIndex() == 0
                ? Optional.empty()
                : Optional.of(new EventPosition(request.getFromIndex(), request.getFromNumber()));
    }

    /** The stream of one watcher. */
    private final class Stream implements WatchOutput {
        private final Object connection;
        private final ConnectionMemory memory;
        private final ServerCallStreamObserver<EncodedEvents> out;
        private final boolean showsIds;

        // Set when the hub has accepted the watcher. The connection's thread can call ready() before that.
        private final AtomicReference<WatchHub.@Nullable Watch> watch = new AtomicReference<>();
        private final AtomicBoolean isClosed = new AtomicBoolean();

        /** The messages that wait for a time slice. */
        private final AtomicInteger unsent = new AtomicInteger();

        Stream(Object connection, ConnectionMemory memory, ServerCallStreamObserver<EncodedEvents> out) {
            this.memory = memory;
            this.connection = connection;
            this.out = out;
            this.showsIds = CallProperties.ofRequest().caller().isAdministrator();
        }

        void open(WatchRequest request) {
            // gRPC accepts handlers only until this method returns.
            out.setOnReadyThreshold(READY_BYTES);
            out.setOnReadyHandler(this::ready);
            out.setOnCancelHandler(this::close);
            out.setOnCloseHandler(this::close);
            int progress = request.getProgressMs() == 0 ? DEFAULT_PROGRESS_MILLIS : request.getProgressMs();
            Optional<WatchHub.Watch> accepted =
                    hub.watch(filter(request), start(request), Duration.ofMillis(progress), this);
            if (accepted.isEmpty()) {
                leave(connection);
                isClosed.set(true);
                throw ApiException.limit("watchers of the node", hub.config().maxWatchers());
            }
            watch.set(accepted.get());
            ready(); // the first message can have left already
        }

        private void ready() {
            WatchHub.Watch accepted = watch.get();
            if (accepted != null) {
                accepted.ready();
            }
        }

        /** Runs once, after the stream has ended and its last bytes have left the connection. */
        private void close() {
            if (isClosed.compareAndSet(false, true)) {
                leave(connection);
                Objects.requireNonNull(watch.get()).close();
            }
        }

        @Override
        public boolean showsIds() {
            return showsIds;
        }

        @Override
        public boolean isReady() {
            return unsent.get() == 0 && out.isReady();
        }

        @Override
        public int room() {
            return memory.buffers().roomForEvents();
        }

        @Override
        public void send(byte[] message) {
            Counted<byte[]> waiting = memory.buffers().hold(message, message.length);
            unsent.incrementAndGet();
            memory.inSlices().execute(() -> {
                // If the limit has dropped the message, it has closed the connection, and drops the later ones too.
                waiting.take()
                        .filter(it -> !isClosed.get())
                        .ifPresent(it -> out.onNext(new EncodedEvents(it, showsIds)));
                if (unsent.decrementAndGet() == 0 && out.isReady()) {
                    ready();
                }
            });
        }

        @Override
        public void end(WatchEnd why) {
            memory.inSlices().execute(() -> {
                if (!isClosed.get()) {
                    out.onError(StatusMapper.of(error(why), METHOD));
                }
            });
        }
    }

    private static ApiException error(WatchEnd why) {
        return switch (why) {
            case WatchEnd.TooOld it ->
                ApiException.because(
                        ErrorReason.TOO_OLD,
                        "this node no longer has the events before log index " + it.firstIndex(),
                        Map.of("first_index", Long.toString(it.firstIndex())));
            case WatchEnd.TooSlow it ->
                ApiException.because(
                        ErrorReason.WATCH_TOO_SLOW,
                        "the client reads too slowly: it is more than " + it.kept() + " events behind",
                        Map.of("limit", "events kept for slow watchers", "value", Integer.toString(it.kept())));
            case WatchEnd.Interrupted it ->
                ApiException.because(ErrorReason.WATCH_INTERRUPTED, it.reason() + "; resume the watch at another node");
            case WatchEnd.Stopping it ->
                ApiException.because(
                        ErrorReason.SHUTTING_DOWN, "this node is stopping; resume the watch at another node");
        };
    }

    /** Sends messages that are encoded already. */
    private static final class EncodedMessages implements Marshaller<EncodedEvents> {
        @Override
        public InputStream stream(EncodedEvents events) {
            return new Message(events.bytes());
        }

        @Override
        public EncodedEvents parse(InputStream in) {
            throw new UnsupportedOperationException("a server receives no responses");
        }

        /** Lets gRPC copy the message in one step. */
        private static final class Message extends ByteArrayInputStream implements KnownLength, Drainable {
            Message(byte[] bytes) {
                super(bytes);
            }

            @Override
            public int drainTo(OutputStream target) throws IOException {
                int length = available();
                target.write(buf, pos, length);
                pos = count;
                return length;
            }
        }
    }
}
