package io.holdfast.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.holdfast.core.command.Outcome;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.CallAnswers;
import io.holdfast.v1.CallServiceGrpc;
import io.holdfast.v1.Calls;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.LockServiceGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class CallStreamsTest {
    private static final MethodDescriptor<AcquireRequest, AcquireResponse> ACQUIRE = LockServiceGrpc.getAcquireMethod();

    private final TestPort port = TestPort.leading();
    private final Client client = new Client();
    private final StreamObserver<Calls> calls =
            CallServiceGrpc.newStub(port.channel).carryCalls(client);

    @AfterEach
    void close() {
        port.close();
    }

    /** Keeps all answers by their numbers. */
    private static final class Client implements StreamObserver<CallAnswers> {
        final Map<Long, CallAnswers.Answer> answers = new ConcurrentHashMap<>();
        final CompletableFuture<Status> end = new CompletableFuture<>();

        @Override
        public void onNext(CallAnswers message) {
            message.getAnswersList().forEach(answer -> answers.put(answer.getNumber(), answer));
        }

        @Override
        public void onError(Throwable failure) {
            end.complete(Status.fromThrowable(failure));
        }

        @Override
        public void onCompleted() {
            end.complete(Status.OK);
        }

        CallAnswers.Answer answerTo(long number) {
            return await().until(() -> Optional.ofNullable(answers.get(number)), Optional::isPresent)
                    .orElseThrow();
        }

        AcquireResponse acquired(long number) throws InvalidProtocolBufferException {
            return AcquireResponse.parseFrom(answerTo(number).getResponse());
        }

        StatusRuntimeException errorOf(long number) throws InvalidProtocolBufferException {
            return StatusProto.toStatusRuntimeException(
                    com.google.rpc.Status.parseFrom(answerTo(number).getError()));
        }
    }

    private static Calls.Call acquire(long number, AcquireRequest request) {
        return Calls.Call.newBuilder()
                .setNumber(number)
                .setMethod(ACQUIRE.getFullMethodName())
                .setRequest(request.toByteString())
                .build();
    }

    private static AcquireRequest asking(String name) {
        return Requests.acquire(name, "of " + name).build();
    }

    @Test
    void concurrent_calls_are_each_answered() throws InvalidProtocolBufferException {
        calls.onNext(Calls.newBuilder()
                .addCalls(acquire(1, asking("a")))
                .addCalls(acquire(2, asking("b")))
                .build());
        assertThat(client.acquired(1).getGranted().getName()).isEqualTo("a");
        assertThat(client.acquired(2).getGranted().getName()).isEqualTo("b");
    }

    @Test
    void a_refusal_is_the_same_as_for_a_single_call() throws InvalidProtocolBufferException {
        AcquireRequest nameless = asking("");
        StatusRuntimeException alone = catchThrowableOfType(
                StatusRuntimeException.class, () -> port.locks().acquire(nameless));
        calls.onNext(Calls.newBuilder().addCalls(acquire(7, nameless)).build());
        StatusRuntimeException carried = client.errorOf(7);
        assertThat(TestPort.infoOf(alone).getReason()).isEqualTo(ErrorReason.INVALID_FIELD.name());
        assertThat(StatusProto.fromThrowable(carried)).isEqualTo(StatusProto.fromThrowable(alone));
    }

    @Test
    void a_waiting_call_does_not_block_later_calls() throws InvalidProtocolBufferException {
        CompletableFuture<Answer<Outcome>> first = port.store.answerNextLater();
        calls.onNext(Calls.newBuilder().addCalls(acquire(1, asking("a"))).build());
        calls.onNext(Calls.newBuilder().addCalls(acquire(2, asking("b"))).build());
        assertThat(client.acquired(2).hasGranted()).isTrue();
        assertThat(client.answers).doesNotContainKey(1L);
        first.complete(new Answer<>(new Outcome.Held(Optional.empty()), 1, 0));
        assertThat(client.acquired(1).hasNotGranted()).isTrue();
    }

    @Test
    void a_cancelled_call_is_not_answered() throws InvalidProtocolBufferException {
        CompletableFuture<Answer<Outcome>> first = port.store.answerNextLater();
        calls.onNext(Calls.newBuilder().addCalls(acquire(1, asking("a"))).build());
        await().until(() -> port.store.commandCount() == 1);
        calls.onNext(Calls.newBuilder()
                .addCancelled(1)
                .addCalls(acquire(2, asking("b")))
                .build());
        assertThat(client.acquired(2).hasGranted()).isTrue();
        first.complete(new Answer<>(new Outcome.Held(Optional.empty()), 1, 0));
        calls.onNext(Calls.newBuilder().addCalls(acquire(3, asking("c"))).build());
        assertThat(client.acquired(3).hasGranted()).isTrue();
        assertThat(client.answers).doesNotContainKey(1L);
    }

    @Test
    void an_unknown_call_gets_an_error() throws InvalidProtocolBufferException {
        calls.onNext(Calls.newBuilder()
                .addCalls(Calls.Call.newBuilder().setNumber(5).setMethod("holdfast.v9.Later/Call"))
                .build());
        assertThat(client.errorOf(5).getStatus().getCode()).isEqualTo(Status.Code.UNIMPLEMENTED);
    }

    @Test
    void a_stream_ends_once_all_its_calls_are_answered() {
        CompletableFuture<Answer<Outcome>> only = port.store.answerNextLater();
        calls.onNext(Calls.newBuilder().addCalls(acquire(1, asking("a"))).build());
        calls.onCompleted();
        await().until(() -> port.store.commandCount() == 1);
        assertThat(client.end).isNotDone();
        only.complete(new Answer<>(new Outcome.Held(Optional.empty()), 1, 0));
        assertThat(client.end).succeedsWithin(java.time.Duration.ofSeconds(10)).isEqualTo(Status.OK);
        assertThat(client.answers).containsKey(1L);
    }

    @Test
    void a_stream_does_not_end_between_the_turns_of_a_message_with_many_calls() {
        int count = 10 * CallStreams.CALLS_PER_SLICE + 1;
        Calls.Builder message = Calls.newBuilder();
        for (int number = 1; number <= count; number++) {
            message.addCalls(acquire(number, asking("lock-" + number)));
        }
        calls.onNext(message.build());
        calls.onCompleted();

        assertThat(client.end).succeedsWithin(java.time.Duration.ofMinutes(1)).isEqualTo(Status.OK);
        assertThat(client.answers).hasSize(count);
    }

    @Test
    void two_calls_with_the_same_number_end_the_stream() {
        CompletableFuture<Answer<Outcome>> unused = port.store.answerNextLater();
        calls.onNext(Calls.newBuilder()
                .addCalls(acquire(1, asking("a")))
                .addCalls(acquire(1, asking("b")))
                .build());
        assertThat(client.end)
                .succeedsWithin(java.time.Duration.ofSeconds(10))
                .extracting(Status::getCode)
                .isEqualTo(Status.Code.INVALID_ARGUMENT);
    }

    /** gRPC delivers a message that has already arrived during the request for it. */
    @Test
    void a_stream_holds_no_lock_while_it_requests_the_next_message() {
        List<Boolean> heldLock = new ArrayList<>();
        List<StreamObserver<Calls>> opened = new ArrayList<>();
        var connection = new ServerCallStreamObserver<CallAnswers>() {
            @Override
            public void request(int count) {
                opened.forEach(stream -> heldLock.add(Thread.holdsLock(stream)));
            }

            @Override
            public boolean isReady() {
                return true;
            }

            @Override
            public boolean isCancelled() {
                return false;
            }

            @Override
            public void setOnCancelHandler(Runnable handler) {}

            @Override
            public void setOnReadyHandler(Runnable handler) {}

            @Override
            public void setCompression(String name) {}

            @Override
            public void setMessageCompression(boolean isOn) {}

            @Override
            public void disableAutoInboundFlowControl() {}

            @Override
            public void disableAutoRequest() {}

            @Override
            public void onNext(CallAnswers answers) {}

            @Override
            public void onError(Throwable failure) {}

            @Override
            public void onCompleted() {}
        };
        opened.add(new CallStreams(List.of(), 10, Runnable::run).open(connection, new Metadata(), Attributes.EMPTY));

        opened.getFirst().onNext(Calls.newBuilder().addCancelled(1).build());

        assertThat(heldLock).containsExactly(false);
    }
}
