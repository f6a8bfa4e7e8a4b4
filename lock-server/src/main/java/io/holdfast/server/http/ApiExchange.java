package io.holdfast.server.http;

import com.google.protobuf.Message;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.holdfast.port.NodeMemory.Counted;
import io.holdfast.server.api.LocalCall;
import io.holdfast.server.net.ClientEntry;
import io.holdfast.server.net.ConnectionMemory;
import io.holdfast.server.overload.FairExecutor;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** A request of the API and its response. Passes the responses of the gRPC method to the thread of the connection. */
abstract class ApiExchange implements LocalCall.Receiver<Object> {
    /** More responses than this wait only if the client reads slowly. */
    private static final int MAX_UNSENT = 4;

    final HttpConnection connection;
    private final Channel client;
    private final LocalCall<?, ?> call;
    private final Executor callThread;
    private final AtomicInteger unsent = new AtomicInteger();

    private volatile UnaryOperator<String> fieldNames = UnaryOperator.identity();

    /** Only the thread of the connection uses it. */
    private boolean isOver;

    ApiExchange(HttpConnection connection, Channel client, ServerMethodDefinition<?, ?> method) {
        this(connection, client, method, CallOrigin.onThreadOf(connection, client));
    }

    ApiExchange(HttpConnection connection, Channel client, ServerMethodDefinition<?, ?> method, CallOrigin origin) {
        this.connection = connection;
        this.client = client;
        this.callThread = origin.thread();
        this.call = new LocalCall<>(method, Context.ROOT, origin.attributes(), this, callThread);
    }

    /**
     * Who makes a call, and where it runs.
     *
     * @param attributes the address and the TLS session of the client, from the time when its request arrived
     * @param thread runs a task later on the thread that starts the call, which also ends it
     */
    record CallOrigin(Attributes attributes, Executor thread) {
        static CallOrigin onThreadOf(HttpConnection connection, Channel client) {
            return new CallOrigin(HttpConnection.attributes(client), connection::run);
        }
    }

    /**
     * Starts the call.
     *
     * @param names returns the client's name of a field, for errors
     */
    final void start(Metadata headers, Message request, UnaryOperator<String> names) {
        fieldNames = names;
        call.start(headers, null, request.toByteString().newInput());
    }

    /** Ends the exchange, because the client has gone. */
    final void cancel() {
        isOver = true;
        callThread.execute(call::cancel);
    }

    /** Reports that the client has read what was sent. */
    final void ready() {
        call.ready();
    }

    @Override
    public final boolean isReady() {
        return client.isWritable() && unsent.get() < MAX_UNSENT;
    }

    @Override
    public final void onResponse(Object response) {
        unsent.incrementAndGet();
        connection.run(() -> {
            if (!isOver) {
                received(response);
            }
            if (unsent.decrementAndGet() == 0 && client.isWritable()) {
                ready();
            }
        });
    }

    @Override
    public final void onEnd(Status status, Metadata trailers) {
        connection.run(() -> {
            if (!isOver) {
                isOver = true;
                ended(
                        status.isOk()
                                ? Optional.empty()
                                : Optional.of(
                                        ProblemDetails.of(status, trailers).withFieldNames(fieldNames)));
            }
        });
    }

    /** Receives a response of the method. */
    abstract void received(Object response);

    /** Receives the end of the method, with its error if there was one. */
    abstract void ended(Optional<ProblemDetails> error);

    /** A request with one response. */
    static final class Single extends ApiExchange {
        private final Optional<String> idempotencyKey;
        private final Function<Message, Optional<ProblemDetails>> refusal;
        private final FairExecutor largeBodies;
        private final String clientKey;
        private final ConnectionMemory memory;
        private Optional<Message> response = Optional.empty();

        Single(
                HttpConnection connection,
                Channel client,
                ServerMethodDefinition<?, ?> method,
                Optional<String> idempotencyKey,
                Function<Message, Optional<ProblemDetails>> refusal,
                FairExecutor largeBodies,
                CallOrigin origin) {
            super(connection, client, method, origin);
            this.idempotencyKey = idempotencyKey;
            this.refusal = refusal;
            this.largeBodies = largeBodies;
            this.clientKey = ClientEntry.of(client).key();
            this.memory = client.attr(HttpConnection.MEMORY).get();
        }

        @Override
        void received(Object message) {
            response = Optional.of((Message) message);
        }

        @Override
        void ended(Optional<ProblemDetails> error) {
            if (error.isPresent()) {
                respond(HttpConnection.response(error.get()));
                return;
            }
            Message message = response.orElseThrow();
            if (message.getSerializedSize() <= MessageJson.MAX_QUICK_BYTES) {
                respond(response(message));
            } else {
                // It counts while it waits in a queue. If it is dropped, the connection is closed.
                Counted<Message> waiting = memory.buffers().hold(message, message.getSerializedSize());
                response = Optional.empty();
                largeBodies.execute(
                        clientKey,
                        Integer.highestOneBit(message.getSerializedSize()),
                        () -> waiting.take().map(this::response).ifPresent(this::respondInSlice));
            }
        }

        private void respondInSlice(FullHttpResponse converted) {
            Counted<FullHttpResponse> waiting =
                    memory.buffers().hold(converted, converted.content().readableBytes());
            memory.inSlices().execute(() -> waiting.take().ifPresent(this::respond));
        }

        private FullHttpResponse response(Message message) {
            String json = MessageJson.write(message);
            return refusal.apply(message)
                    .map(it -> HttpConnection.response(it.status(), ProblemDetails.CONTENT_TYPE, it.json(json) + "\n"))
                    .orElseGet(() -> HttpConnection.response(HttpResponseStatus.OK, "application/json", json + "\n"));
        }

        private void respond(FullHttpResponse converted) {
            idempotencyKey.ifPresent(key -> converted.headers().set(IdempotencyKey.HEADER, key));
            connection.respond(converted);
        }
    }
}
