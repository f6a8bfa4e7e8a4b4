package io.holdfast.server.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.holdfast.port.NodeMemory.Counted;
import io.holdfast.server.api.LocalCall;
import io.holdfast.server.net.ConnectionMemory;
import io.holdfast.v1.CallAnswers;
import io.holdfast.v1.CallServiceGrpc;
import io.holdfast.v1.Calls;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Serves streams that carry many calls, which is how Java clients send their calls. Each call runs through the same
 * interceptors and handler as a call of its own.
 */
final class CallStreams {
    /** Clients accept messages of 4 MiB by default, and a single answer can have 2 MiB. */
    private static final int MAX_MESSAGE_BYTES = 1 << 20;

    /**
     * {@link CallMemory} counts an answer only when it is sent, so few bytes may wait for further ones (invariant I8).
     */
    private static final int MAX_COLLECTED_BYTES = 32 << 10;

    /** A message can have tens of thousands of calls. One time slice starts this many. */
    static final int CALLS_PER_SLICE = 64;

    /** What a call that has not started needs besides its bytes. */
    private static final int UNSTARTED_CALL_BYTES = 128;

    private final Map<String, ServerMethodDefinition<?, ?>> methods = new HashMap<>();
    private final int maxCalls;
    private final Executor sender;
    private final Set<Stream> streams = ConcurrentHashMap.newKeySet();

    /**
     * Creates the service.
     *
     * @param services the services that clients can call, including their interceptors
     * @param maxCalls maximum number of calls under way on one stream; then the stream is not read
     * @param sender the thread on which the store gives its answers: a task that it runs later can send several of them
     *     together
     */
    CallStreams(List<ServerServiceDefinition> services, int maxCalls, Executor sender) {
        this.maxCalls = maxCalls;
        this.sender = sender;
        services.stream()
                .flatMap(service -> service.getMethods().stream())
                .filter(method -> method.getMethodDescriptor().getType() == MethodType.UNARY)
                .forEach(method -> methods.put(method.getMethodDescriptor().getFullMethodName(), method));
    }

    /** {@return the service, which gives the headers and the connection of a stream to each of its calls} */
    ServerServiceDefinition service() {
        ServerCallHandler<Calls, CallAnswers> handler = (call, headers) ->
                ServerCalls.<Calls, CallAnswers>asyncBidiStreamingCall(out -> open(out, headers, call.getAttributes()))
                        .startCall(call, headers);
        return ServerServiceDefinition.builder(CallServiceGrpc.getServiceDescriptor())
                .addMethod(CallServiceGrpc.getCarryCallsMethod(), handler)
                .build();
    }

    StreamObserver<Calls> open(StreamObserver<CallAnswers> out, Metadata headers, Attributes connection) {
        Stream stream = new Stream((ServerCallStreamObserver<CallAnswers>) out, headers, connection);
        streams.add(stream);
        return stream;
    }

    /** Ends each stream as soon as its calls are answered. */
    void close() {
        streams.forEach(Stream::onCompleted);
    }

    /**
     * One stream. This object guards all fields except {@code calls}, and the methods of {@code client}, which is not
     * thread safe.
     */
    private final class Stream implements StreamObserver<Calls> {
        private final ServerCallStreamObserver<CallAnswers> client;
        private final Context context = Context.current();
        private final Metadata headers;
        private final Attributes connection;
        private final Map<Long, LocalCall<?, ?>> calls = new ConcurrentHashMap<>();
        private final Queue<CallAnswers.Answer> answers = new ArrayDeque<>();
        private long answerBytes;
        private boolean isSendPlanned;
        private boolean isReading = true;
        private boolean isStarting;
        private boolean isClientDone;
        private boolean isOver;

        Stream(ServerCallStreamObserver<CallAnswers> client, Metadata headers, Attributes connection) {
            this.client = client;
            this.headers = headers;
            this.connection = connection;
            client.setOnCancelHandler(this::cancel);
            client.setOnReadyHandler(this::proceed);
            client.disableAutoRequest();
            client.request(1);
        }

        @Override
        public void onNext(Calls message) {
            for (long number : message.getCancelledList()) {
                LocalCall<?, ?> call = calls.remove(number);
                if (call != null) {
                    call.cancel();
                }
            }
            ConnectionMemory memory = connection.get(ConnectionMemory.KEY);
            Executor nextSlice = connection.get(GrpcConnections.NEXT_SLICE);
            if (message.getCallsCount() <= CALLS_PER_SLICE || memory == null || nextSlice == null) {
                message.getCallsList().forEach(this::start);
                endMessage();
                return;
            }
            synchronized (this) {
                isStarting = true;
            }
            long bytes = message.getSerializedSize() + (long) UNSTARTED_CALL_BYTES * message.getCallsCount();
            startInSlices(memory.buffers().hold(message.getCallsList(), bytes), 0, nextSlice);
        }

        private void startInSlices(Counted<List<Calls.Call>> message, int first, Executor nextSlice) {
            List<Calls.Call> all = message.get().orElse(null);
            if (all == null || hasEnded()) {
                message.free(); // the connection or the stream is closed
                return;
            }
            int end = Math.min(all.size(), first + CALLS_PER_SLICE);
            all.subList(first, end).forEach(this::start);
            if (end < all.size()) {
                nextSlice.execute(() -> startInSlices(message, end, nextSlice));
            } else {
                message.free();
                endMessage();
            }
        }

        private synchronized boolean hasEnded() {
            return isOver;
        }

        private void endMessage() {
            synchronized (this) {
                isStarting = false;
                isReading = false;
            }
            proceed();
        }

        private void start(Calls.Call request) {
            ServerMethodDefinition<?, ?> method = methods.get(request.getMethod());
            if (method == null) {
                Status unknown = Status.UNIMPLEMENTED.withDescription("unknown method " + request.getMethod());
                send(StreamedAnswer.error(request.getNumber(), unknown, new Metadata()));
                return;
            }
            LocalCall<?, ?> call = new LocalCall<>(
                    method, context, connection, new StreamedAnswer(request.getNumber(), this::answer), Runnable::run);
            if (calls.putIfAbsent(request.getNumber(), call) == null) {
                long millis = request.getTimeoutMs();
                Deadline deadline = millis == 0 ? null : Deadline.after(millis, TimeUnit.MILLISECONDS);
                call.start(headers, deadline, request.getRequest().newInput());
            } else {
                fail(Status.INVALID_ARGUMENT.withDescription("two calls have the number " + request.getNumber()));
            }
        }

        /** Takes the answer to a call, unless the client has cancelled the call. */
        private synchronized void answer(CallAnswers.Answer answer) {
            if (calls.remove(answer.getNumber()) != null) {
                send(answer);
            }
        }

        private synchronized void send(CallAnswers.Answer answer) {
            answers.add(answer);
            answerBytes += answer.getSerializedSize();
            if (answerBytes > MAX_COLLECTED_BYTES) {
                flush();
            }
            if (!isSendPlanned) {
                isSendPlanned = true;
                sender.execute(this::sendAll);
            }
        }

        private void sendAll() {
            synchronized (this) {
                isSendPlanned = false;
                flush();
            }
            proceed();
        }

        private void flush() {
            answerBytes = 0;
            CallAnswers.Builder message = CallAnswers.newBuilder();
            int bytes = 0;
            for (CallAnswers.Answer answer = answers.poll(); answer != null; answer = answers.poll()) {
                int size = answer.getSerializedSize();
                if (bytes > 0 && bytes + size > MAX_MESSAGE_BYTES) {
                    send(message);
                    bytes = 0;
                }
                message.addAnswers(answer);
                bytes += size;
            }
            send(message);
        }

        private void send(CallAnswers.Builder message) {
            if (message.getAnswersCount() > 0 && !isOver && !client.isCancelled()) {
                client.onNext(message.build());
            }
            message.clear();
        }

        /**
         * Reads the next message if there are not too many calls and the client reads its answers, or ends the stream
         * if there is nothing left to do.
         */
        private void proceed() {
            // Without the lock: gRPC can deliver the message at once, and a call holds its own lock while it answers.
            if (endOrStartReading()) {
                client.request(1);
            }
        }

        /** {@return whether the next message must be requested} */
        private synchronized boolean endOrStartReading() {
            if (isOver || client.isCancelled()) {
                return false;
            }
            if (isClientDone) {
                if (!isStarting && calls.isEmpty() && answers.isEmpty()) {
                    end();
                    client.onCompleted();
                }
            } else if (!isReading && calls.size() < maxCalls && client.isReady()) {
                isReading = true;
                return true;
            }
            return false;
        }

        @Override
        public void onCompleted() {
            synchronized (this) {
                isClientDone = true;
            }
            proceed();
        }

        @Override
        public void onError(Throwable failure) {
            cancel();
        }

        private void fail(Status reason) {
            synchronized (this) {
                if (!isOver && !client.isCancelled()) {
                    client.onError(reason.asRuntimeException());
                }
                end();
            }
            cancel(); // without the lock, because a call holds its own lock while it answers
        }

        private void cancel() {
            end();
            calls.values().forEach(LocalCall::cancel);
            calls.clear();
        }

        private synchronized void end() {
            isOver = true;
            streams.remove(this);
        }
    }

    /** Converts the response of one call to an answer on the stream. */
    private static final class StreamedAnswer implements LocalCall.Receiver<Object> {
        private final long number;
        private final Consumer<CallAnswers.Answer> out;
        private ByteString response = ByteString.EMPTY;

        StreamedAnswer(long number, Consumer<CallAnswers.Answer> out) {
            this.number = number;
            this.out = out;
        }

        @Override
        public void onResponse(Object message) {
            response = ((MessageLite) message).toByteString();
        }

        @Override
        public void onEnd(Status status, Metadata trailers) {
            out.accept(
                    status.isOk()
                            ? CallAnswers.Answer.newBuilder()
                                    .setNumber(number)
                                    .setResponse(response)
                                    .build()
                            : error(number, status, trailers));
        }

        static CallAnswers.Answer error(long number, Status status, Metadata trailers) {
            return CallAnswers.Answer.newBuilder()
                    .setNumber(number)
                    .setError(
                            StatusProto.fromStatusAndTrailers(status, trailers).toByteString())
                    .build();
        }
    }
}
