package io.holdfast.client.internal.connect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.StreamObserver;
import io.holdfast.v1.CallAnswers;
import io.holdfast.v1.CallServiceGrpc;
import io.holdfast.v1.Calls;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.ReleaseRequest;
import io.holdfast.v1.ReleaseResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SharedStreamTest {
    private static final Duration PATIENCE = Duration.ofSeconds(20);

    private final String name = UUID.randomUUID().toString();
    private final Node node = new Node();
    private final ExecutorService callers = Executors.newCachedThreadPool();
    private final ManagedChannel connection =
            InProcessChannelBuilder.forName(name).directExecutor().build();
    private final Server server = start();
    private final SharedStream stream = new SharedStream(connection, "");

    private Server start() {
        try {
            return InProcessServerBuilder.forName(name).addService(node).build().start();
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    @AfterEach
    void close() {
        connection.shutdownNow();
        server.shutdownNow();
        callers.shutdownNow();
    }

    /** A node that answers calls when the test says so. */
    private static final class Node extends CallServiceGrpc.CallServiceImplBase {
        final Map<String, Calls.Call> calls = new ConcurrentHashMap<>();
        final List<Long> cancelled = new ArrayList<>();
        volatile StreamObserver<CallAnswers> client = new Silent().cast();

        @Override
        public StreamObserver<Calls> carryCalls(StreamObserver<CallAnswers> out) {
            client = out;
            return new Silent() {
                @Override
                public void onNext(Object message) {
                    Calls some = (Calls) message;
                    synchronized (cancelled) {
                        cancelled.addAll(some.getCancelledList());
                    }
                    some.getCallsList().forEach(call -> calls.put(nameIn(call), call));
                }
            }.cast();
        }

        private static String nameIn(Calls.Call call) {
            try {
                return ReleaseRequest.parseFrom(call.getRequest()).getName();
            } catch (InvalidProtocolBufferException e) {
                throw new IllegalStateException(e);
            }
        }

        long numberOf(String lock) {
            return await().until(() -> Optional.ofNullable(calls.get(lock)), Optional::isPresent)
                    .orElseThrow()
                    .getNumber();
        }

        void answer(String lock, long token) {
            ReleaseResponse response = ReleaseResponse.newBuilder()
                    .setReleased(ReleaseResponse.Released.newBuilder().setToken(token))
                    .build();
            send(CallAnswers.Answer.newBuilder().setNumber(numberOf(lock)).setResponse(response.toByteString()));
        }

        void send(CallAnswers.Answer.Builder answer) {
            client.onNext(CallAnswers.newBuilder().addAnswers(answer).build());
        }
    }

    private @Nullable ReleaseResponse release(String lock) {
        return release(lock, PATIENCE);
    }

    private @Nullable ReleaseResponse release(String lock, Duration limit) {
        return stream.call(
                LockServiceGrpc.getReleaseMethod(),
                ReleaseRequest.newBuilder().setName(lock).build(),
                limit);
    }

    private Future<ReleaseResponse> releasing(String lock) {
        return callers.submit(() -> release(lock));
    }

    private static long token(Future<ReleaseResponse> release) throws Exception {
        return release.get(PATIENCE.toSeconds(), TimeUnit.SECONDS).getReleased().getToken();
    }

    @Test
    void each_caller_gets_its_own_response_in_any_order() throws Exception {
        Future<ReleaseResponse> a = releasing("a");
        Future<ReleaseResponse> b = releasing("b");
        node.numberOf("a");
        node.answer("b", 2);
        assertThat(token(b)).isEqualTo(2);
        node.answer("a", 1);
        assertThat(token(a)).isEqualTo(1);
    }

    @Test
    void an_error_arrives_with_its_details() {
        com.google.rpc.Status error = com.google.rpc.Status.newBuilder()
                .setCode(Status.Code.NOT_FOUND.value())
                .setMessage("no such session")
                .build();
        CompletableFuture<Void> answered = CompletableFuture.runAsync(
                () -> node.send(CallAnswers.Answer.newBuilder()
                        .setNumber(node.numberOf("a"))
                        .setError(error.toByteString())),
                callers);
        StatusRuntimeException failure = catchThrowableOfType(StatusRuntimeException.class, () -> release("a"));
        assertThat(StatusProto.fromThrowable(failure)).isEqualTo(error);
        answered.join();
    }

    @Test
    void a_call_ends_at_its_time_limit_and_the_node_is_told() {
        StatusRuntimeException failure =
                catchThrowableOfType(StatusRuntimeException.class, () -> release("a", Duration.ofMillis(50)));
        assertThat(failure.getStatus().getCode()).isEqualTo(Status.Code.DEADLINE_EXCEEDED);
        awaitCancelled("a");
    }

    @Test
    void a_call_ends_when_its_thread_is_interrupted_or_the_client_closes() throws Exception {
        Thread interrupted = new Thread(() -> {
            assertThatThrownBy(() -> release("a")).isInstanceOf(StatusRuntimeException.class);
            assertThat(Thread.currentThread().isInterrupted()).isTrue();
        });
        interrupted.start();
        node.numberOf("a");
        interrupted.interrupt();
        awaitCancelled("a");
        interrupted.join();

        Context.CancellableContext context = Context.ROOT.withCancellation();
        Future<ReleaseResponse> cancelled = callers.submit(context.wrap(() -> release("b")));
        node.numberOf("b");
        context.cancel(null);
        assertThatThrownBy(() -> token(cancelled)).hasCauseInstanceOf(StatusRuntimeException.class);
        awaitCancelled("b");
    }

    private void awaitCancelled(String lock) {
        long number = node.numberOf(lock);
        await().until(() -> {
            synchronized (node.cancelled) {
                return node.cancelled.contains(number);
            }
        });
    }

    @Test
    void when_the_stream_fails_its_calls_fail_and_it_accepts_no_more() {
        Future<ReleaseResponse> a = releasing("a");
        node.numberOf("a");
        node.client.onError(Status.UNAVAILABLE.asRuntimeException());
        assertThatThrownBy(() -> token(a)).hasCauseInstanceOf(StatusRuntimeException.class);
        assertThat(stream.isFor("")).isFalse();
        assertThat(release("b")).isNull();
    }

    @Test
    void a_stream_ends_only_without_open_calls() throws Exception {
        Future<ReleaseResponse> a = releasing("a");
        node.numberOf("a");
        assertThat(stream.endIfIdle()).isFalse();
        node.answer("a", 1);
        assertThat(token(a)).isEqualTo(1);
        assertThat(stream.endIfIdle()).isTrue();
    }

    /** Ignores everything. */
    private static class Silent implements StreamObserver<Object> {
        @Override
        public void onNext(Object message) {}

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}

        @SuppressWarnings("unchecked")
        <T> StreamObserver<T> cast() {
            return (StreamObserver<T>) (StreamObserver<?>) this;
        }
    }
}
