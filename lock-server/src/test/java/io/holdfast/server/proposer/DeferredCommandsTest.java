package io.holdfast.server.proposer;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the proposer does with commands for which the budget of their entry did not suffice. */
class DeferredCommandsTest {
    /** Its reply uses up the budget of an entry. */
    private static final String[] EXPENSIVE = {"MGET", "v", "v", "v", "v", "v"};

    private final Bench bench = new Bench(new ProposerConfig(
            Duration.ofSeconds(1), Duration.ofSeconds(2), Duration.ZERO, Duration.ofSeconds(1), 64, 1 << 20, 10_000));

    @BeforeEach
    void lead() {
        bench.lead();
        commitUntil(bench.submit(new Command.RaiseFeatureLevel(ReplayLevels.BUDGETS)));
        commitUntil(send("setup", "SET", "v", "x".repeat(900_000)));
    }

    private CompletableFuture<Answer<Outcome>> send(Object client, String... words) {
        return bench.proposer
                .submit(
                        new Command.OnKeyspace("redis", ReplicatedKeyspace.encode(List.of(words))),
                        Bench.from(client.toString(), words[0].equals("PEXPIRE")))
                .toCompletableFuture();
    }

    private void flood(Object client, int commands) {
        for (int i = 0; i < commands; i++) {
            var unused = send(client, EXPENSIVE);
        }
    }

    /** {@return the number of entries until an answer} */
    private int commitUntil(CompletableFuture<?> answer) {
        int entries = 0;
        for (; !answer.isDone(); entries++) {
            assertThat(entries).isLessThan(100);
            bench.pass(Duration.ofMillis(10));
            bench.commit();
        }
        return entries;
    }

    private static String reply(CompletableFuture<Answer<Outcome>> answer) {
        return ((Outcome.KeyspaceReply) answer.join().value()).reply().latin1();
    }

    @Test
    void deferred_commands_run_once_and_in_the_order_of_their_client() {
        List<CompletableFuture<Answer<Outcome>>> counts = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            flood("A", 1);
            counts.add(send("A", "INCR", "count"));
        }

        assertThat(commitUntil(counts.getLast())).isEqualTo(6);
        assertThat(counts.stream().map(DeferredCommandsTest::reply)).containsExactly(":1", ":2", ":3", ":4", ":5");
    }

    @Test
    void a_client_with_many_expensive_commands_does_not_hold_up_the_others() {
        flood("A", 1_000);
        var innocent = send("B", "SET", "job", "B", "NX");
        var nativeClient = bench.submit(bench.acquire("a", "C", Duration.ofSeconds(10), Duration.ZERO));

        assertThat(commitUntil(nativeClient)).isOne();
        assertThat(commitUntil(innocent)).isLessThanOrEqualTo(1);
        assertThat(reply(innocent)).isEqualTo("+OK");
        assertThat(bench.lastEntry().commands())
                .as("commands that would only be deferred again")
                .hasSizeLessThanOrEqualTo(16);
    }

    @Test
    void a_release_overtakes_many_clients_with_expensive_commands() {
        commitUntil(send("holder", "SET", "job", "me"));
        for (int client = 0; client < 200; client++) {
            flood(client, 1);
        }
        var release = send("holder", "EVAL", "return redis.call('del', KEYS[1])", "1", "job", "me");

        assertThat(commitUntil(release)).isLessThanOrEqualTo(3);
        assertThat(reply(release)).isEqualTo(":1");
    }

    @Test
    void a_deferred_command_had_no_effect_when_the_leader_changes() {
        flood("A", 1);
        var deferred = send("A", "INCR", "count");
        bench.pass(Duration.ofMillis(10));
        bench.apply(bench.lastEntry());

        bench.proposer.onNotLeader();

        assertThat(Bench.failureOf(deferred).why()).isEqualTo(NoAnswerException.Why.NOT_LEADER);
    }

    @Test
    void a_client_that_fills_the_queue_does_not_keep_another_one_out() {
        flood("A", 10_000);

        assertThat(Bench.failureOf(send("A", "PING")).why()).isEqualTo(NoAnswerException.Why.OVERLOADED);
        var release = send("B", "DEL", "v");
        commitUntil(release);
        assertThat(reply(release)).isEqualTo(":1");
    }

    @Test
    void a_renewal_runs_in_the_next_entry_beside_many_clients_with_expensive_commands() {
        commitUntil(send("holder", "SET", "job", "me"));
        for (int client = 0; client < 200; client++) {
            flood(client, 1);
        }
        bench.pass(Duration.ofMillis(10));

        for (int i = 0; i < 20; i++) {
            var renewal = send("new " + i, "PEXPIRE", "job", "100000");

            assertThat(commitUntil(renewal))
                    .as("the entry in flight, and its own")
                    .isEqualTo(2);
            assertThat(reply(renewal)).isEqualTo(":1");
            bench.pass(Duration.ofMillis(40));
        }
    }

    /** After a change of leader, the work of all clients is unknown. */
    @Test
    void the_cheap_script_of_an_unknown_client_passes_expensive_commands_of_other_unknown_ones() {
        for (int client = 0; client < 200; client++) {
            flood(client, 1);
        }

        var script = send("holder", "EVAL", "return redis.call('pexpire', KEYS[1], 30000)", "1", "job");

        assertThat(commitUntil(script)).isLessThanOrEqualTo(3);
    }
}
