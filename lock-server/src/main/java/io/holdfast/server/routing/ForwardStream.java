package io.holdfast.server.routing;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.rpc.Status;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.StatusProto;
import io.holdfast.server.error.ApiException;
import io.holdfast.v1.CallAnswers;
import io.holdfast.v1.Calls;
import io.holdfast.v1.ErrorReason;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One stream to the leader that carries the calls of many clients, several in each message. The leader treats each like
 * a call of its own, with the same permissions and limits. Thread safe.
 *
 * <p>A stream delivers in order. So it gets only small calls, and takes only a limited number. It takes none before the
 * leader has answered on it: a failure to open it then concerns no client.
 */
final class ForwardStream {
    static final int MAX_CALLS = 512;

    private final ClientCall<Calls, CallAnswers> call;
    private final ScheduledExecutorService thread;
    private final String leaderId;

    // This object's lock guards the fields below.
    private final Map<Long, Waiting> waiting = new HashMap<>();
    private Calls.Builder unsent = Calls.newBuilder();
    private long lastNumber;
    private boolean isOpen;
    private boolean isRetired;

    private record Waiting(Future<?> timeout, CompletableFuture<CallAnswers.Answer> answer) {}

    /**
     * Creates a stream that is not open yet.
     *
     * @param thread the thread of the call's connection. Calls that arrive while it works share the next message
     */
    ForwardStream(ClientCall<Calls, CallAnswers> call, ScheduledExecutorService thread, String leaderId) {
        this.call = call;
        this.thread = thread;
        this.leaderId = leaderId;
    }

    /** Starts the stream with a call of no method, whose refusal shows that the leader reads it. */
    void open() {
        call.start(new Answers(), new Metadata());
        call.request(Integer.MAX_VALUE);
        call.sendMessage(
                Calls.newBuilder().addCalls(Calls.Call.getDefaultInstance()).build());
    }

    /** {@return whether it will never take a call again} */
    synchronized boolean isRetired() {
        return isRetired;
    }

    /** {@return the response; null if the stream does not take the call, which then needs a call of its own} */
    <Q, A> @Nullable CompletionStage<A> send(MethodDescriptor<Q, A> method, Q request, Duration timeLeft) {
        MessageLite message = (MessageLite) request;
        CompletableFuture<CallAnswers.Answer> answer = new CompletableFuture<>();
        synchronized (this) {
            if (!isOpen || isRetired || waiting.size() >= MAX_CALLS || !call.isReady()) {
                return null;
            }
            long number = ++lastNumber;
            try {
                Future<?> timeout = thread.schedule(() -> expire(number), timeLeft.toNanos(), TimeUnit.NANOSECONDS);
                if (unsent.getCallsCount() == 0) {
                    thread.execute(this::flush);
                }
                waiting.put(number, new Waiting(timeout, answer));
            } catch (RejectedExecutionException e) {
                return null; // the node stops
            }
            unsent.addCalls(Calls.Call.newBuilder()
                    .setNumber(number)
                    .setMethod(method.getFullMethodName())
                    .setRequest(message.toByteString())
                    .setTimeoutMs(Math.max(1, timeLeft.toMillis())));
        }
        return answer.thenApply(it -> response(method, it));
    }

    private static <A> A response(MethodDescriptor<?, A> method, CallAnswers.Answer answer) {
        if (answer.hasResponse()) {
            return method.parseResponse(answer.getResponse().newInput());
        }
        try {
            throw StatusProto.toStatusRuntimeException(Status.parseFrom(answer.getError()));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("the leader has sent an error that cannot be read", e);
        }
    }

    private void flush() {
        Calls message;
        synchronized (this) {
            message = unsent.build();
            unsent = Calls.newBuilder();
        }
        try {
            call.sendMessage(message);
        } catch (IllegalStateException e) {
            // The stream was cancelled, which fails its calls.
        }
    }

    private void expire(long number) {
        Waiting expired = take(number);
        if (expired != null) {
            expired.answer.completeExceptionally(unanswered("DEADLINE_EXCEEDED"));
        }
    }

    private @Nullable Waiting take(long number) {
        Waiting taken;
        boolean isDone;
        synchronized (this) {
            taken = waiting.remove(number);
            isDone = isRetired && waiting.isEmpty();
        }
        if (taken != null) {
            taken.timeout.cancel(false);
        }
        if (isDone) {
            cancel("it is no longer needed");
        }
        return taken;
    }

    private ApiException unanswered(String cause) {
        return ApiException.because(
                ErrorReason.OUTCOME_UNKNOWN,
                "the leader " + leaderId + " did not answer (" + cause + "); repeat the request");
    }

    /** Takes no further calls, and ends when the present ones are answered. */
    void retire() {
        synchronized (this) {
            isRetired = true;
        }
        var unused = take(0);
    }

    /** Ends the stream. The outcome of its calls is unknown. */
    void cancel(String reason) {
        synchronized (this) {
            isRetired = true;
        }
        call.cancel(reason, null);
    }

    private final class Answers extends ClientCall.Listener<CallAnswers> {
        @Override
        public void onMessage(CallAnswers message) {
            synchronized (ForwardStream.this) {
                isOpen = true;
            }
            for (CallAnswers.Answer answer : message.getAnswersList()) {
                Waiting answered = take(answer.getNumber());
                if (answered != null) {
                    answered.answer.complete(answer);
                }
            }
        }

        @Override
        public void onClose(io.grpc.Status status, Metadata trailers) {
            List<Waiting> unanswered;
            synchronized (ForwardStream.this) {
                isRetired = true;
                unanswered = List.copyOf(waiting.values());
                waiting.clear();
            }
            for (Waiting it : unanswered) {
                it.timeout.cancel(false);
                it.answer.completeExceptionally(unanswered(status.getCode().name()));
            }
        }
    }
}
