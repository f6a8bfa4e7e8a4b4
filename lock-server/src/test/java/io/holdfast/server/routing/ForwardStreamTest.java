package io.holdfast.server.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.v1.CallAnswers;
import io.holdfast.v1.Calls;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.GetLockRequest;
import io.holdfast.v1.GetLockResponse;
import io.holdfast.v1.Lock;
import io.holdfast.v1.LockServiceGrpc;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The stream of a follower, with a leader and a thread that the test controls. */
class ForwardStreamTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final EmbeddedChannel thread = new EmbeddedChannel();
    private final Leader leader = new Leader();
    private final ForwardStream stream = new ForwardStream(leader, thread.eventLoop(), "n1");

    ForwardStreamTest() {
        thread.freezeTime();
        stream.open();
    }

    @Test
    void it_takes_no_call_before_the_leader_has_answered_on_it() {
        assertThat(offer("a")).isNull();

        leader.answer(0, "");

        assertThat(offer("a")).isNotNull();
    }

    @Test
    void the_calls_of_many_clients_share_a_message_and_each_gets_its_own_answer() {
        leader.answer(0, "");
        CompletableFuture<GetLockResponse> first = send("a");
        CompletableFuture<GetLockResponse> second = send("b");
        thread.runPendingTasks();

        assertThat(leader.received).hasSize(2);
        leader.answer(leader.received.getLast().getCalls(1).getNumber(), "b");

        assertThat(first).isNotDone();
        assertThat(second.join().getLock().getName()).isEqualTo("b");
    }

    @Test
    void a_flood_needs_calls_of_its_own() {
        leader.answer(0, "");
        for (int i = 0; i < ForwardStream.MAX_CALLS; i++) {
            assertThat(offer("a")).isNotNull();
        }

        assertThat(offer("a")).isNull();
        leader.answer(1, "a");
        assertThat(offer("a")).isNotNull();
    }

    @Test
    void a_call_without_an_answer_has_an_unknown_outcome_after_its_time_or_the_end_of_the_stream() {
        leader.answer(0, "");
        CompletableFuture<GetLockResponse> early = send("a");
        thread.advanceTimeBy(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        CompletableFuture<GetLockResponse> late = send("b");
        thread.runPendingTasks();
        assertThat(StatusMapper.reason(early.exceptionNow())).contains(ErrorReason.OUTCOME_UNKNOWN);
        assertThat(late).isNotDone();

        stream.cancel("the leader changed");

        assertThat(StatusMapper.reason(late.exceptionNow())).contains(ErrorReason.OUTCOME_UNKNOWN);
        assertThat(offer("c")).isNull();
    }

    @Test
    void a_stream_with_outdated_permissions_ends_after_its_last_answer() {
        leader.answer(0, "");
        CompletableFuture<GetLockResponse> call = send("a");

        stream.retire();
        assertThat(offer("b")).isNull();
        assertThat(leader.isCancelled).isFalse();
        leader.answer(1, "a");

        assertThat(call.join().getLock().getName()).isEqualTo("a");
        assertThat(leader.isCancelled).isTrue();
    }

    private @Nullable CompletionStage<GetLockResponse> offer(String name) {
        return stream.send(
                LockServiceGrpc.getGetLockMethod(),
                GetLockRequest.newBuilder().setName(name).build(),
                TIMEOUT);
    }

    private CompletableFuture<GetLockResponse> send(String name) {
        return Objects.requireNonNull(offer(name)).toCompletableFuture();
    }

    private static final class Leader extends ClientCall<Calls, CallAnswers> {
        final List<Calls> received = new ArrayList<>();
        boolean isCancelled;
        private Listener<CallAnswers> follower = new Listener<>() {};

        void answer(long number, String name) {
            GetLockResponse response = GetLockResponse.newBuilder()
                    .setLock(Lock.newBuilder().setName(name))
                    .build();
            follower.onMessage(CallAnswers.newBuilder()
                    .addAnswers(
                            CallAnswers.Answer.newBuilder().setNumber(number).setResponse(response.toByteString()))
                    .build());
        }

        @Override
        public void start(Listener<CallAnswers> listener, Metadata headers) {
            follower = listener;
        }

        @Override
        public void sendMessage(Calls message) {
            received.add(message);
        }

        @Override
        public void cancel(@Nullable String message, @Nullable Throwable cause) {
            isCancelled = true;
            follower.onClose(Status.CANCELLED, new Metadata());
        }

        @Override
        public void request(int messages) {}

        @Override
        public void halfClose() {}
    }
}
