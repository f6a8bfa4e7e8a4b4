package io.holdfast.server.proposer;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.LockTable;
import io.holdfast.core.model.LockName;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.proposer.NoAnswerException.Why;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Reads are barriers: a read sees all changes that were acknowledged before it started, and many reads share one log
 * entry or one round of heartbeats.
 */
class ReadTest {
    private static final Duration TTL = Duration.ofSeconds(10);

    private final Bench bench = new Bench(new ProposerConfig(
            Duration.ofSeconds(1),
            Duration.ofSeconds(2),
            Duration.ofSeconds(1),
            Duration.ofMillis(600),
            2_048,
            1 << 18,
            65_536));

    ReadTest() {
        bench.lead();
        bench.pass(Duration.ofSeconds(1));
    }

    @Test
    void a_hundred_reads_cost_one_round_of_heartbeats_and_no_entry() {
        bench.send(bench.acquire("a", "A", TTL, Duration.ZERO));
        bench.settle();
        List<CompletableFuture<Answer<Long>>> reads = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            reads.add(read());
        }
        bench.commit();
        assertThat(reads).noneMatch(CompletableFuture::isDone);
        bench.confirm();

        assertThat(bench.log).hasSize(1);
        assertThat(bench.rounds).hasSize(1);
        assertThat(reads).allSatisfy(read -> assertThat(read.join().value()).isEqualTo(bench.table.appliedIndex()));
    }

    @Test
    void reads_share_the_entry_of_commands_and_add_nothing_to_it() {
        bench.send(bench.acquire("a", "A", TTL, Duration.ZERO));
        var read = read();
        bench.settle();
        bench.commit();

        assertThat(bench.log).hasSize(1);
        assertThat(bench.lastEntry().commands()).hasSize(1);
        assertThat(read).isDone();
    }

    @Test
    void a_read_without_an_entry_shows_the_time_that_is_left_now() {
        bench.hold("a", "A", TTL);
        bench.pass(Duration.ofMillis(700));

        var read = bench.proposer
                .read(table -> table.lock(new LockName("a"), 0).orElseThrow(), Classification.NODE)
                .toCompletableFuture();
        bench.settle();
        bench.confirm();

        assertThat(bench.log).hasSize(1);
        assertThat(read.join().value().holders().getFirst().remainingNanos())
                .isEqualTo(TTL.minusMillis(700).toNanos());
    }

    @Test
    void a_read_after_the_deadline_of_a_lease_waits_for_the_entry_that_ends_it() {
        bench.hold("a", "A", Duration.ofMillis(500));
        bench.work(Duration.ofMillis(500));

        var read =
                bench.proposer.read(LockTable::lockCount, Classification.NODE).toCompletableFuture();
        bench.settle();
        bench.commit();

        assertThat(bench.rounds).isEmpty();
        assertThat(read.join().value()).isZero();
    }

    @Test
    void one_read_after_the_other_does_not_keep_ticks_out() {
        bench.hold("a", "A", TTL);
        bench.work(Duration.ofSeconds(1));

        var unused = read();
        bench.settle();

        assertThat(bench.log).hasSize(2);
    }

    @Test
    void a_read_of_the_history_gets_an_entry() {
        var read = bench.proposer
                .readAfterTick(LockTable::appliedIndex, Classification.NODE)
                .toCompletableFuture();
        bench.settle();
        bench.commit();

        assertThat(read.join().value()).isPositive();
    }

    @Test
    void a_round_that_never_ends_fails_its_reads_and_keeps_no_command_out() {
        var read = read();
        bench.settle();

        bench.pass(Duration.ofSeconds(1));

        assertThat(Bench.failureOf(read).why()).isEqualTo(Why.OUTCOME_UNKNOWN);
        assertThat(bench.proposer.isLeading()).isTrue();
        bench.hold("a", "A", TTL);
    }

    @Test
    void the_late_end_of_a_dropped_round_answers_no_later_read() {
        var unused = read();
        bench.settle();
        bench.pass(Duration.ofSeconds(1));
        var later = read();
        bench.settle();

        bench.rounds.getFirst().complete(true);
        bench.settle();
        assertThat(later).isNotDone();

        bench.confirm();
        assertThat(later).isCompleted();
    }

    @Test
    void a_read_that_starts_while_an_entry_is_in_flight_is_not_answered_by_that_entry() {
        bench.send(bench.acquire("a", "A", TTL, Duration.ZERO));
        bench.settle();
        var read = bench.proposer
                .read(table -> table.lock(new LockName("a"), 0).isPresent(), Classification.NODE)
                .toCompletableFuture();

        bench.apply(bench.lastEntry());

        assertThat(read)
                .as("the entry in flight may have been made before what the read must see")
                .isNotDone();
        bench.settle();
        bench.confirm();
        assertThat(read.join().value()).isTrue();
    }

    @Test
    void a_leader_that_was_deposed_answers_no_read_from_its_own_state() {
        bench.hold("a", "A", TTL);
        var inFlight = read();
        bench.settle();
        var waiting = read();

        bench.proposer.onNotLeader();

        assertThat(Bench.failureOf(inFlight).why()).isEqualTo(Why.OUTCOME_UNKNOWN);
        assertThat(Bench.failureOf(waiting).why()).isEqualTo(Why.NOT_LEADER);
        assertThat(Bench.failureOf(read()).why()).isEqualTo(Why.NOT_LEADER);
    }

    @Test
    void a_leader_that_does_not_know_yet_that_it_was_deposed_answers_no_read() {
        bench.hold("a", "A", TTL);
        var read = read();
        bench.settle();

        // The leader is frozen while another node leads. When it resumes, the others refuse its heartbeats.
        bench.work(Duration.ofMinutes(1));
        bench.rounds.getLast().complete(false);

        assertThat(Bench.failureOf(read).why()).isEqualTo(Why.NOT_LEADER);
    }

    private CompletableFuture<Answer<Long>> read() {
        return bench.proposer.read(LockTable::appliedIndex, Classification.NODE).toCompletableFuture();
    }
}
