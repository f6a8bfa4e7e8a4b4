package io.holdfast.client.internal.connect;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.StreamObserver;
import io.holdfast.v1.CallAnswers;
import io.holdfast.v1.CallServiceGrpc;
import io.holdfast.v1.Calls;
import java.io.FilterInputStream;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Sends the calls of many threads to one node over one gRPC stream. Calls that start at the same time share a message,
 * and so do their responses. This saves more than half of the CPU time of each call
 * (docs/contributors/decisions/0003-shared-stream.md). Thread safe.
 */
final class SharedStream implements StreamObserver<CallAnswers> {
    /** A message contains no more calls when it reaches this size. Nodes accept much larger messages. */
    private static final int MAX_BYTES = 1 << 20;

    private final OpenCalls open = new OpenCalls();
    private final AtomicLong lastNumber = new AtomicLong();

    // What is to be sent. One thread at a time sends it, also for the others.
    private final Queue<Calls.Call> calls = new ConcurrentLinkedQueue<>();
    private final Queue<Long> cancelled = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean isSending = new AtomicBoolean();
    private final StreamObserver<Calls> requests;

    // Why the stream has ended. Set once, before the open calls fail.
    private volatile @Nullable Status end;

    private final String headers;
    private volatile boolean isReplaced;

    /**
     * Opens a stream.
     *
     * @param headers identifies the headers that the stream is opened with: the access token and the cluster
     */
    SharedStream(Channel node, String headers) {
        this.headers = headers;
        requests = CallServiceGrpc.newStub(node).carryCalls(this);
    }

    /** {@return whether calls with these headers can use this stream} */
    boolean isFor(String other) {
        return end == null && headers.equals(other);
    }

    /** Ends the stream after its last call, because another stream has replaced it. */
    void endWhenIdle() {
        isReplaced = true;
        boolean unused = endIfIdle();
    }

    /**
     * Ends the stream if it has no open calls, so that the connection can be closed.
     *
     * @return whether it has ended
     */
    boolean endIfIdle() {
        if (end == null && open.isEmpty()) {
            end = Status.CANCELLED;
            // A call that starts at this moment fails, and the caller repeats it.
            requests.onError(Status.CANCELLED.asRuntimeException());
        }
        return end != null;
    }

    /**
     * Sends a request and waits for the response.
     *
     * @return the response; null if the stream has ended and the request was certainly not sent
     * @throws StatusRuntimeException as for a call without this stream
     */
    <Q, R> @Nullable R call(MethodDescriptor<Q, R> method, Q request, Duration limit) {
        long number = lastNumber.incrementAndGet();
        CompletableFuture<ByteString> response = open.add(number, limit.toNanos());
        if (end != null && open.remove(number) != null) {
            return null;
        }
        Context context = Context.current();
        Context.CancellationListener cancellation =
                it -> response.completeExceptionally(cancelled("the client closes"));
        context.addListener(cancellation, Runnable::run);
        calls.add(Calls.Call.newBuilder()
                .setNumber(number)
                .setMethod(method.getFullMethodName())
                .setRequest(((MessageLite) request).toByteString())
                .setTimeoutMs(Math.max(1, limit.toMillis()))
                .build());
        sendAll();
        try {
            return method.parseResponse(new ResponseBytes(response.get()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw cancelled("the thread was interrupted");
        } catch (ExecutionException e) {
            if (e.getCause() instanceof StatusRuntimeException failure) {
                throw new StatusRuntimeException(failure.getStatus(), failure.getTrailers());
            }
            throw new IllegalStateException(e);
        } finally {
            context.removeListener(cancellation);
            if (open.remove(number) != null) {
                cancelled.add(number);
                sendAll();
            }
            if (isReplaced) {
                boolean unused = endIfIdle();
            }
        }
    }

    /** Tells gRPC the length of a response. Otherwise it allocates a buffer of 4 KiB to parse it. */
    private static final class ResponseBytes extends FilterInputStream implements KnownLength {
        ResponseBytes(ByteString bytes) {
            super(bytes.newInput());
        }
    }

    private static StatusRuntimeException cancelled(String why) {
        return Status.CANCELLED.withDescription(why).asRuntimeException();
    }

    @SuppressWarnings("ThreadPriorityCheck") // a hint only: threads that are about to call can join the message
    private void sendAll() {
        // If another thread sends at this moment, it also sends what this thread has added.
        while (!(calls.isEmpty() && cancelled.isEmpty()) && isSending.compareAndSet(false, true)) {
            try {
                Thread.yield();
                sendMessage();
            } finally {
                isSending.set(false);
            }
        }
    }

    private void sendMessage() {
        // In a message of their own, so that a message with renewals contains nothing else.
        Calls.Builder cancellations = Calls.newBuilder();
        for (Long number = cancelled.poll(); number != null; number = cancelled.poll()) {
            cancellations.addCancelled(number);
        }
        Calls.Builder message = Calls.newBuilder();
        int bytes = 0;
        for (Calls.Call call = calls.poll(); call != null; call = bytes < MAX_BYTES ? calls.poll() : null) {
            message.addCalls(call);
            bytes += call.getSerializedSize();
        }
        if (end == null && message.getCallsCount() > 0) {
            requests.onNext(message.build());
        }
        if (end == null && cancellations.getCancelledCount() > 0) {
            requests.onNext(cancellations.build());
        }
    }

    @Override
    public void onNext(CallAnswers answers) {
        for (CallAnswers.Answer answer : answers.getAnswersList()) {
            CompletableFuture<ByteString> response = open.remove(answer.getNumber());
            if (response == null) {
                continue; // the caller no longer waits
            }
            if (answer.hasError()) {
                response.completeExceptionally(error(answer.getError()));
            } else {
                response.complete(answer.getResponse());
            }
        }
    }

    private static StatusRuntimeException error(ByteString status) {
        try {
            return StatusProto.toStatusRuntimeException(com.google.rpc.Status.parseFrom(status));
        } catch (InvalidProtocolBufferException e) {
            return Status.INTERNAL
                    .withDescription("the node sent an error that cannot be read")
                    .withCause(e)
                    .asRuntimeException();
        }
    }

    @Override
    public void onError(Throwable failure) {
        Status why = Status.fromThrowable(failure);
        end = why;
        open.failAll(why);
    }

    @Override
    public void onCompleted() {
        onError(Status.UNAVAILABLE.withDescription("the node ended the stream").asRuntimeException());
    }
}
