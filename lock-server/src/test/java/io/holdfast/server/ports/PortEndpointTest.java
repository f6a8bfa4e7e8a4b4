package io.holdfast.server.ports;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import io.holdfast.redis.value.RedisReply;
import io.holdfast.server.access.RequestProperties;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.server.grpc.TestPort;
import io.holdfast.server.proposer.NoAnswerException;
import io.holdfast.server.routing.Destination;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.GetLockRequest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PortEndpointTest {
    private final TestPort leader = TestPort.leading();
    private final TestPort follower = new TestPort("n2");
    private long lastId;

    @BeforeEach
    void connect() {
        follower.cluster.add(leader.member());
        follower.cluster.isLedBy("n1");
    }

    @AfterEach
    void close() {
        follower.close();
        leader.close();
    }

    private static List<RedisReply> execute(TestPort node, List<List<String>> commands) {
        return node
                .portEndpoints
                .getFirst()
                .attempt(
                        node.path.router().destination(),
                        commands.stream()
                                .map(it -> new Command.OnKeyspace("redis", ReplicatedKeyspace.encode(it)))
                                .toList(),
                        RequestProperties.OF_NODE)
                .toCompletableFuture()
                .join()
                .stream()
                .map(it -> ReplicatedKeyspace.decodeReply(((Outcome.KeyspaceReply) it).reply()))
                .toList();
    }

    @Test
    void a_follower_forwards_commands_to_the_leader_in_their_order() {
        String bytes = "\u0000\u0080\u00ff\r\n";

        assertThat(execute(follower, List.of(List.of("SET", "a", bytes), List.of("GET", "a"))))
                .containsExactly(RedisReply.OK, new RedisReply.Bulk(bytes));
        assertThat(execute(leader, List.of(List.of("GET", "a")))).containsExactly(new RedisReply.Bulk(bytes));
        assertThat(follower.store.commandCount()).isZero();
    }

    /** {@return the outcome of a command that the follower sends with a request id} */
    private CompletableFuture<List<Outcome>> sendTyped(String... command) {
        RequestIdentity.Identified id = new RequestIdentity.Identified(new RequestId(1, ++lastId), 0);
        return follower.portEndpoints
                .getFirst()
                .attempt(
                        Destination.FORWARD,
                        List.of(new Command.OnKeyspace(
                                "redis", ReplicatedKeyspace.encode(List.of(command)), Optional.of(id), false)),
                        RequestProperties.OF_NODE)
                .toCompletableFuture();
    }

    @Test
    void the_typed_form_keeps_all_bytes_and_leaves_a_large_reply_to_the_follower() {
        String bytes = "\u0000\u0080\u00ff\r\n";
        sendTyped("SET", "a", bytes).join();
        sendTyped("SET", "b", "x".repeat(PortEndpoint.MAX_REPLY_BYTES)).join();

        Outcome small = sendTyped("GET", "a").join().getFirst();

        assertThat(ReplicatedKeyspace.decodeReply(((Outcome.KeyspaceReply) small).reply()))
                .isEqualTo(new RedisReply.Bulk(bytes));
        assertThat(sendTyped("GET", "b").join()).containsExactly(new Outcome.AlreadyAnswered());
    }

    @Test
    void a_distant_follower_overlaps_its_calls() {
        PortEndpoint endpoint = follower.portEndpoints.getFirst();
        follower.cluster.forwardTrip = Duration.ofMillis(80);

        assertThat(endpoint.overlapsCalls()).isTrue();
    }

    @Test
    void a_follower_gets_the_index_for_a_read_without_a_command() {
        sendTyped("SET", "a", "1").join();
        int commands = leader.store.commandCount();

        assertThat(follower.portEndpoints
                        .getFirst()
                        .readIndex(RequestProperties.OF_NODE)
                        .toCompletableFuture()
                        .join())
                .isEqualTo(leader.store.readStale(LockTable::appliedIndex).value());
        assertThat(leader.store.commandCount()).isEqualTo(commands);
    }

    /** {@return whether the leader's store has confirmed a read of the follower, if Raft names this commit index} */
    private boolean needsRound(long commitsBeyondApplied) {
        long applied = leader.store.readStale(LockTable::appliedIndex).value();
        leader.cluster.readIndexes.put("n2@" + follower.cluster.view().term(), applied + commitsBeyondApplied);
        AtomicBoolean hasAskedStore = new AtomicBoolean();
        leader.store.failNext(new NoAnswerException(NoAnswerException.Why.OUTCOME_UNKNOWN, "test"));
        leader.store.beforeFailure = () -> hasAskedStore.set(true);

        assertThat(follower.portEndpoints.getFirst().readIndex(RequestProperties.OF_NODE))
                .succeedsWithin(Duration.ofSeconds(30))
                .isEqualTo(applied);
        return hasAskedStore.get();
    }

    @Test
    void a_follower_that_is_a_majority_with_the_leader_reads_without_a_round() {
        assertThat(needsRound(0)).isFalse();
    }

    @Test
    void a_leader_that_has_not_applied_its_commits_takes_no_shortcut_for_a_read() {
        assertThat(needsRound(1)).isTrue();
    }

    @Test
    void a_read_that_the_old_leader_did_not_answer_outlasts_a_slow_election() {
        leader.store.failNext(new NoAnswerException(NoAnswerException.Why.OUTCOME_UNKNOWN, "test"));
        leader.store.beforeFailure = leader.cluster::hasNoLeader;

        CompletableFuture<Long> index = follower.portEndpoints
                .getFirst()
                .readIndex(RequestProperties.OF_NODE)
                .toCompletableFuture();
        // A call that arrives during the election gives up meanwhile.
        await().until(() -> !leader.cluster.isLeading());
        assertThatThrownBy(() -> follower.locks()
                        .getLock(GetLockRequest.newBuilder().setName("a").build()))
                .hasMessageContaining("not the leader");
        leader.cluster.isLedBy("n1");

        assertThat(index.join())
                .isEqualTo(leader.store.readStale(LockTable::appliedIndex).value());
    }

    @Test
    void a_call_has_no_effect_only_if_none_of_its_commands_had_one() {
        List<List<String>> commands = List.of(List.of("INCR", "a"), List.of("INCR", "a"));

        leader.store.failNext(new NoAnswerException(NoAnswerException.Why.NOT_LEADER, "test"));
        assertThatThrownBy(() -> execute(leader, commands))
                .isInstanceOf(CompletionException.class)
                .matches(failure -> StatusMapper.reason(failure).orElseThrow() == ErrorReason.OUTCOME_UNKNOWN);

        leader.store.failNext(new NoAnswerException(NoAnswerException.Why.NOT_LEADER, "test"));
        assertThatThrownBy(() -> execute(leader, commands.subList(0, 1)))
                .matches(failure -> StatusMapper.reason(failure).orElseThrow() == ErrorReason.NO_LEADER);
    }
}
