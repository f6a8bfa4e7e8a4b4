package io.holdfast.client.internal.connect;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * A call with one request and many responses. For one thread. The node sends only as many responses as this thread
 * takes, plus a few.
 */
public final class ResponseStream<Q, R> implements AutoCloseable {
    /** Responses that can be on their way while the thread handles one. */
    private static final int AHEAD = 2;

    private final ClientCall<Q, R> call;
    private final BlockingQueue<Arrival<R>> arrivals = new LinkedBlockingQueue<>();

    /** A response, or the end of the call. */
    private record Arrival<R>(Optional<R> response, Status status, Metadata trailers) {}

    public ResponseStream(Channel channel, MethodDescriptor<Q, R> method, Q request) {
        call = channel.newCall(method, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(R response) {
                        arrivals.add(new Arrival<>(Optional.of(response), Status.OK, new Metadata()));
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        arrivals.add(new Arrival<>(Optional.empty(), status, trailers));
                    }
                },
                new Metadata());
        call.request(AHEAD);
        call.sendMessage(request);
        call.halfClose();
    }

    /**
     * Waits for the next response.
     *
     * @return the response; empty if none arrived in time
     * @throws StatusRuntimeException if the call has ended; its status is OK if the node ended it
     */
    public Optional<R> next(Duration timeout) throws InterruptedException {
        Arrival<R> arrival = arrivals.poll(timeout.toNanos(), TimeUnit.NANOSECONDS);
        if (arrival == null) {
            return Optional.empty();
        }
        if (arrival.response.isEmpty()) {
            throw new StatusRuntimeException(arrival.status, arrival.trailers);
        }
        call.request(1);
        return arrival.response;
    }

    @Override
    public void close() {
        call.cancel("the client needs no more responses", null);
    }
}
