package io.holdfast.server.doors;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.holdfast.core.model.Bytes;
import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import io.holdfast.redis.value.RedisReply;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.proposer.NoAnswerException;
import io.holdfast.v1.ErrorReason;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class OrderedCommandsTest {
    private final List<List<Bytes>> sent = new ArrayList<>();
    private CompletableFuture<List<Bytes>> answer = new CompletableFuture<>();

    // The commands that this node got while it was the leader.
    private final List<Bytes> executed = new ArrayList<>();
    private final List<CompletableFuture<Bytes>> answersHere = new ArrayList<>();
    private boolean isLeader;

    private final OrderedCommands commands = new OrderedCommands(this::executeHere, this::send, new Bytes("-LOADING"));

    private static NoAnswerException notLeader() {
        return new NoAnswerException(NoAnswerException.Why.NOT_LEADER, "test");
    }

    private CompletableFuture<Bytes> executeHere(Bytes command) {
        if (!isLeader) {
            return CompletableFuture.failedFuture(notLeader());
        }
        executed.add(command);
        answersHere.add(new CompletableFuture<>());
        return answersHere.getLast();
    }

    private CompletableFuture<List<Bytes>> send(List<Bytes> batch) {
        sent.add(batch);
        answer = new CompletableFuture<>();
        return answer;
    }

    private CompletableFuture<RedisReply> submit(String... command) {
        return commands.submit(encoded(command), Context.ROOT)
                .thenApply(ReplicatedKeyspace::decodeReply)
                .toCompletableFuture();
    }

    private static Bytes encoded(String... command) {
        return ReplicatedKeyspace.encode(List.of(command));
    }

    @Test
    void later_commands_wait_and_are_sent_together() {
        CompletableFuture<RedisReply> first = submit("GET", "a");
        CompletableFuture<RedisReply> second = submit("GET", "b");
        CompletableFuture<RedisReply> third = submit("GET", "c");
        assertThat(sent).containsExactly(List.of(encoded("GET", "a")));

        answer.complete(List.of(new Bytes("$1")));

        assertThat(first).isCompletedWithValue(new RedisReply.Bulk("1"));
        assertThat(sent).hasSize(2);
        assertThat(sent.get(1)).containsExactly(encoded("GET", "b"), encoded("GET", "c"));
        answer.complete(List.of(new Bytes("$2"), new Bytes("$3")));
        assertThat(second).isCompletedWithValue(new RedisReply.Bulk("2"));
        assertThat(third).isCompletedWithValue(new RedisReply.Bulk("3"));
        var unused = submit("GET", "d");
        assertThat(sent).hasSize(3);
    }

    @Test
    void a_leader_gets_each_command_at_once() {
        isLeader = true;
        CompletableFuture<RedisReply> first = submit("GET", "a");
        CompletableFuture<RedisReply> second = submit("GET", "b");
        assertThat(executed).containsExactly(encoded("GET", "a"), encoded("GET", "b"));

        answersHere.get(0).complete(new Bytes("$1"));
        answersHere.get(1).complete(new Bytes("$2"));

        assertThat(first).isCompletedWithValue(new RedisReply.Bulk("1"));
        assertThat(second).isCompletedWithValue(new RedisReply.Bulk("2"));
        assertThat(sent).isEmpty();
    }

    @Test
    void commands_that_a_former_leader_did_not_execute_are_sent_in_their_order() {
        isLeader = true;
        List<CompletableFuture<RedisReply>> replies =
                List.of(submit("INCR", "a"), submit("INCR", "b"), submit("INCR", "c"));
        isLeader = false;
        answersHere.get(2).completeExceptionally(notLeader());
        answersHere.get(1).completeExceptionally(notLeader());
        assertThat(sent).isEmpty();
        answersHere.get(0).complete(new Bytes(":1"));

        assertThat(sent).containsExactly(List.of(encoded("INCR", "b"), encoded("INCR", "c")));
        answer.complete(List.of(new Bytes(":2"), new Bytes(":3")));
        assertThat(replies.stream().map(CompletableFuture::join))
                .containsExactly(new RedisReply.Int(1), new RedisReply.Int(2), new RedisReply.Int(3));
    }

    @Test
    void a_command_is_not_executed_after_a_later_one() {
        isLeader = true;
        CompletableFuture<RedisReply> first = submit("INCR", "a");
        CompletableFuture<RedisReply> second = submit("INCR", "a");

        answersHere.get(1).complete(new Bytes(":1"));
        answersHere.get(0).completeExceptionally(notLeader());

        assertThat(second).isCompletedWithValue(new RedisReply.Int(1));
        assertThat(first.join().toString()).contains("LOADING");
        assertThat(sent).isEmpty();
    }

    @Test
    void a_leader_gets_nothing_after_a_command_with_an_unknown_outcome() {
        isLeader = true;
        CompletableFuture<RedisReply> first = submit("INCR", "a");
        CompletableFuture<RedisReply> second = submit("INCR", "a");

        answersHere.get(1).completeExceptionally(notLeader());
        answersHere.get(0).completeExceptionally(ApiException.because(ErrorReason.OUTCOME_UNKNOWN, "test"));

        assertThat(first).isCompletedExceptionally();
        assertThat(second).isCompletedExceptionally();
        assertThat(submit("INCR", "a")).isCompletedExceptionally();
        assertThat(executed).hasSize(2);
        assertThat(sent).isEmpty();
    }

    @Test
    void nothing_is_executed_after_a_command_with_an_unknown_outcome() {
        CompletableFuture<RedisReply> first = submit("INCR", "a");
        CompletableFuture<RedisReply> second = submit("INCR", "a");

        answer.completeExceptionally(ApiException.because(ErrorReason.OUTCOME_UNKNOWN, "test"));

        assertThat(first).isCompletedExceptionally();
        assertThat(second).isCompletedExceptionally();
        assertThat(submit("INCR", "a")).isCompletedExceptionally();
        assertThat(sent).hasSize(1);
    }

    @Test
    void a_command_without_effect_gets_an_error_that_clients_retry() {
        CompletableFuture<RedisReply> first = submit("GET", "a");

        answer.completeExceptionally(ApiException.because(ErrorReason.NO_LEADER, "test"));

        assertThat(first.join().toString()).contains("LOADING");
        var unused = submit("GET", "a");
        assertThat(sent).hasSize(2);
    }
}
