package io.holdfast.server.api;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Context.CancellableContext;
import io.grpc.Contexts;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.holdfast.server.access.CallProperties;
import io.holdfast.server.error.StatusMapper;
import java.io.InputStream;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A call with one request that did not arrive as a gRPC stream of its own. It runs through the same interceptors and
 * handler as such a call.
 *
 * @param <Q> type of the request
 * @param <A> type of the responses
 */
public final class LocalCall<Q, A> extends ServerCall<Q, A> {
    private final ServerMethodDefinition<Q, A> method;
    private final CancellableContext context;
    private final Attributes attributes;
    private final Receiver<? super A> receiver;
    private final Executor closer;
    private volatile @Nullable Listener<Q> listener;

    /**
     * Receives the responses, from one thread at a time.
     *
     * @param <A> type of the responses
     */
    public interface Receiver<A> {
        /**
         * {@return whether the client reads fast enough; a stream of responses pauses otherwise, until
         * {@link LocalCall#ready()}}
         */
        default boolean isReady() {
            return true;
        }

        /** Receives a response. */
        void onResponse(A response);

        /** Receives the end of the call. */
        void onEnd(Status status, Metadata trailers);
    }

    /**
     * Creates a call. {@link #start} must follow.
     *
     * @param method the method, including its interceptors
     * @param parent the context in which it runs
     * @param connection the attributes of the client's connection: its address and its TLS session
     * @param receiver receives the responses
     * @param closer tells the handler that the call is over. The handler of a stream expects this only after
     *     {@link #start} has returned.
     */
    public LocalCall(
            ServerMethodDefinition<Q, A> method,
            Context parent,
            Attributes connection,
            Receiver<? super A> receiver,
            Executor closer) {
        this.method = method;
        this.context = parent.withCancellation();
        this.attributes = connection;
        this.receiver = receiver;
        this.closer = closer;
    }

    /**
     * Starts the call.
     *
     * @param headers headers of the request
     * @param deadline when the client stops waiting; null for the deadline of the parent context
     * @param request the encoded request message
     */
    public void start(Metadata headers, @Nullable Deadline deadline, InputStream request) {
        try {
            Listener<Q> started = Contexts.interceptCall(
                    CallProperties.begin(context, headers, deadline), this, headers, method.getServerCallHandler());
            listener = started;
            started.onMessage(method.getMethodDescriptor().parseRequest(request));
            started.onHalfClose();
        } catch (RuntimeException e) {
            StatusRuntimeException status =
                    StatusMapper.of(e, method.getMethodDescriptor().getFullMethodName());
            close(status.getStatus(), Objects.requireNonNullElseGet(status.getTrailers(), Metadata::new));
        }
    }

    /** Cancels the call, because the client no longer waits for it. */
    public void cancel() {
        context.cancel(null);
        Listener<Q> started = listener;
        if (started != null) {
            started.onCancel();
        }
    }

    /** Reports that the client accepts further responses. */
    public void ready() {
        Listener<Q> started = listener;
        if (started != null) {
            started.onReady();
        }
    }

    @Override
    public void sendMessage(A message) {
        receiver.onResponse(message);
    }

    @Override
    public void close(Status status, Metadata trailers) {
        receiver.onEnd(status, trailers);
        closer.execute(() -> {
            Listener<Q> started = listener;
            if (started != null) {
                started.onComplete();
            }
        });
    }

    @Override
    public boolean isReady() {
        return receiver.isReady();
    }

    @Override
    public boolean isCancelled() {
        return context.isCancelled();
    }

    @Override
    public Attributes getAttributes() {
        return attributes;
    }

    /** Does nothing: the only request is already there. */
    @Override
    public void request(int messages) {}

    /** Does nothing: responses of such calls have no headers. */
    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public MethodDescriptor<Q, A> getMethodDescriptor() {
        return method.getMethodDescriptor();
    }
}
