package io.holdfast.client.internal.connect;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Repeats a read whose response is too large for the time of an attempt, and waits while its bytes arrive. */
final class LargeRead extends ClientStreamTracer {
    private volatile long receivedNanos = System.nanoTime();

    private LargeRead() {}

    /**
     * Sends a request without a deadline, because the node would stop sending at a deadline.
     *
     * @param maxSilence the longest time without a byte of the response
     * @throws io.grpc.StatusRuntimeException as {@link io.holdfast.client.spi.Endpoints#call} does
     */
    static <Q, R> R call(Channel node, MethodDescriptor<Q, R> method, Q request, Duration maxSilence) {
        LargeRead read = new LargeRead();
        ClientCall<Q, R> call = node.newCall(method, CallOptions.DEFAULT.withStreamTracerFactory(new Factory() {
            @Override
            public ClientStreamTracer newClientStreamTracer(StreamInfo info, Metadata headers) {
                return read;
            }
        }));
        Future<R> response = ClientCalls.futureUnaryCall(call, request);
        try {
            return read.await(response, maxSilence.toNanos());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Status.CANCELLED.withDescription("the thread was interrupted").asRuntimeException();
        } catch (ExecutionException e) {
            throw Status.fromThrowable(e).asRuntimeException(Status.trailersFromThrowable(e));
        } finally {
            response.cancel(true);
        }
    }

    private <R> R await(Future<R> response, long maxSilenceNanos) throws InterruptedException, ExecutionException {
        while (true) {
            long since = receivedNanos;
            try {
                return response.get(maxSilenceNanos - (System.nanoTime() - since), TimeUnit.NANOSECONDS);
            } catch (TimeoutException e) {
                if (receivedNanos == since) {
                    throw Status.DEADLINE_EXCEEDED
                            .withDescription("the response has stopped")
                            .asRuntimeException();
                }
            }
        }
    }

    /** gRPC reports each part of a message as it arrives. */
    @Override
    public void inboundWireSize(long bytes) {
        if (bytes > 0) {
            receivedNanos = System.nanoTime();
        }
    }
}
