package io.holdfast.server.routing;

import static io.holdfast.server.routing.PeerForwarder.NO_DEADLINE;

import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import io.holdfast.server.access.RequestProperties;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.server.routing.LeaderRouter.Operation;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** A request in the {@link LeaderRouter} until it is answered. Only the first response counts. */
final class RoutedCall<Q, A> {
    final ForwardedRequest<Q, A> request;
    final Operation<A> operation;
    final Retries.Attempts attempts;

    /** Ends when the client cancels the call. A forwarded call ends with the context in which it is created. */
    final Context context;

    /**
     * Refers to this call, and is cleared when the client cancels it. An operation that continues must not keep the
     * call, because its request and headers count in no account from then on (invariant I8).
     */
    final AtomicReference<@Nullable RoutedCall<Q, A>> awaited = new AtomicReference<>(this);

    private final StreamObserver<A> out;
    private final AtomicBoolean isAnswered = new AtomicBoolean();

    RoutedCall(
            ForwardedRequest<Q, A> request,
            Operation<A> operation,
            Retries retries,
            Context context,
            StreamObserver<A> out) {
        this.request = request;
        this.operation = operation;
        this.attempts = retries.begin(operation.repetition());
        this.context = context;
        this.out = out;
    }

    RequestProperties properties() {
        return request.properties();
    }

    /**
     * {@return whether a follower limits how many such calls it has under way} An acquire that waits for a lock would
     * keep its place for too long.
     */
    boolean needsWindow() {
        return !properties().isForwarded()
                && !request.isOnStream()
                && !request.isSparse()
                && operation.maxWait().isZero();
    }

    /** {@return whether the client no longer waits} */
    boolean isOver() {
        return isAnswered.get()
                || context.isCancelled()
                || properties().timeLeft(NO_DEADLINE).isZero();
    }

    /** {@return whether a fifth of the client's time is left after a pause} The client then still learns the reason. */
    boolean hasTimeForPause() {
        return properties()
                        .timeLeft(NO_DEADLINE)
                        .compareTo(attempts.age().dividedBy(4).plus(Retries.PAUSE))
                > 0;
    }

    void answer(A response) {
        if (isAnswered.compareAndSet(false, true) && !context.isCancelled()) {
            out.onNext(response);
            out.onCompleted();
        }
    }

    void fail(Throwable failure) {
        if (isAnswered.compareAndSet(false, true) && !context.isCancelled()) {
            out.onError(StatusMapper.of(failure, request.method().getFullMethodName()));
        }
    }
}
