package io.holdfast.server.proposer;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.proposer.EntryLog.Fate;
import io.holdfast.server.proposer.NoAnswerException.Why;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import io.holdfast.statemachine.codec.Entry;
import io.holdfast.statemachine.ratis.flow.Pace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The proposer with a round trip to its followers, so that several entries and barriers are in flight. */
class EntryPipelineTest {
    private static final Duration TTL = Duration.ofSeconds(10);
    private static final Duration ROUND_TRIP = Duration.ofMillis(40);
    private static final Duration WATCHDOG = Duration.ofSeconds(1);

    /** Longer than the gap between two entries. */
    private static final Duration MOMENT = Duration.ofMillis(5);

    /** Its reply uses up the budget of an entry. */
    private static final String[] EXPENSIVE = {"MGET", "big", "big", "big", "big", "big"};

    private final Bench bench = new Bench(new ProposerConfig(
            Duration.ofSeconds(1), Duration.ofSeconds(2), Duration.ZERO, WATCHDOG, 64, 1 << 20, 999));
    private int committed;
    private long lastRequest;

    EntryPipelineTest() {
        bench.roundTripNanos = ROUND_TRIP.toNanos();
        bench.lead();
        bench.send(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST));
        commitAll();
    }

    private void commitAll() {
        bench.settle();
        while (committed < bench.log.size()) {
            bench.commit(committed++);
        }
    }

    private int inFlight() {
        return bench.log.size() - committed;
    }

    private CompletableFuture<Answer<Outcome>> acquire(String name, Duration ttl) {
        var answer = bench.submit(bench.acquire(name, "A", ttl, Duration.ZERO));
        bench.pass(MOMENT);
        return answer;
    }

    private CompletableFuture<Answer<Integer>> countLocks() {
        var answer =
                bench.proposer.read(LockTable::lockCount, Classification.NODE).toCompletableFuture();
        bench.pass(MOMENT);
        return answer;
    }

    @Test
    void commands_do_not_wait_for_entries_in_flight_until_these_reach_their_limit() {
        List<CompletableFuture<Answer<Outcome>>> answers = new ArrayList<>();
        for (int i = 0; i < Pace.MAX_IN_FLIGHT + 3; i++) {
            answers.add(acquire("lock" + i, TTL));
        }
        assertThat(inFlight()).isEqualTo(Pace.MAX_IN_FLIGHT);

        bench.commit(committed++);

        assertThat(answers).filteredOn(CompletableFuture::isDone).containsExactly(answers.getFirst());
        assertThat(bench.lastEntry().commands()).hasSize(3);
        assertThat(bench.log).extracting(Entry::leaseTimeNanos).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void an_entry_does_not_wait_for_the_callers_that_were_just_answered() {
        for (String name : List.of("a", "b", "c")) {
            bench.send(bench.acquire(name, "A", TTL, Duration.ZERO));
        }
        bench.settle();
        bench.pass(ROUND_TRIP);
        commitAll();

        bench.send(bench.acquire("d", "A", TTL, Duration.ZERO));
        bench.settle();

        assertThat(inFlight()).isOne();
    }

    @Test
    void a_lease_ends_with_one_tick_that_does_not_wait_for_the_entry_in_flight() {
        var unused = acquire("short", Duration.ofMillis(100));
        commitAll();
        unused = acquire("other", TTL);

        for (int i = 0; i < 40; i++) {
            bench.pass(MOMENT);
        }

        assertThat(inFlight()).isEqualTo(2);
        commitAll();
        assertThat(bench.table.lock(new LockName("short"), 0)).isEmpty();
    }

    @Test
    void reads_and_entries_start_beside_each_other() {
        var first = countLocks();
        var second = countLocks();
        var unused = acquire("a", TTL);
        assertThat(bench.rounds).hasSize(2);
        assertThat(inFlight()).isOne();

        bench.rounds.forEach(round -> round.complete(true));
        bench.settle();

        assertThat(List.of(first, second)).allMatch(CompletableFuture::isDone);
    }

    /** A follower can have applied the entry, and answered its client, before the read arrived. */
    @Test
    void a_read_sees_the_entries_that_were_in_flight_when_it_arrived() {
        var unused = acquire("a", TTL);
        var read = countLocks();

        bench.confirm();
        commitAll();

        assertThat(read.join().value()).isOne();
    }

    @Test
    void a_read_fails_with_an_earlier_entry_whose_outcome_is_unknown() {
        var unused = acquire("a", TTL);
        var read = countLocks();
        bench.confirm();

        bench.fates.getLast().complete(Fate.UNKNOWN);
        bench.settle();

        assertThat(read).isCompletedExceptionally();
    }

    @Test
    void a_read_shows_time_left_for_a_lease_that_no_entry_has_ended_yet() {
        var unused = acquire("a", Duration.ofMillis(100));
        bench.pass(Duration.ofMillis(200));
        var read = bench.proposer
                .read(table -> table.lock(new LockName("a"), 0).orElseThrow(), Classification.NODE)
                .toCompletableFuture();
        bench.settle();

        bench.confirm();
        bench.commit(committed++);

        assertThat(read.join().value().holders().getFirst().remainingNanos()).isPositive();
    }

    @Test
    void without_a_majority_all_callers_fail_and_nothing_is_appended_until_all_entries_are_decided() {
        var unused = acquire("ticking", TTL);
        commitAll();
        List<CompletableFuture<?>> waiting = List.of(acquire("a", TTL), countLocks(), acquire("b", TTL));
        bench.work(WATCHDOG);

        bench.pass(TTL);

        assertThat(waiting).extracting(it -> Bench.failureOf(it).why()).containsOnly(Why.OUTCOME_UNKNOWN);
        assertThat(inFlight()).isEqualTo(2);
        bench.commit(committed++);
        assertThat(bench.proposer.isLeading()).isFalse();
        bench.commit(committed++);
        assertThat(bench.proposer.isLeading()).isTrue();
    }

    @Test
    void entries_that_take_long_together_are_not_overdue_while_each_ends_in_time() {
        var answers = List.of(acquire("a", TTL), acquire("b", TTL), acquire("c", TTL));

        for (int i = 0; i < answers.size(); i++) {
            bench.pass(WATCHDOG.dividedBy(2));
            bench.commit(committed++);
        }

        assertThat(answers).allMatch(it -> it.join().value() instanceof Outcome.Granted);
    }

    /** Sends a command of one connection, which needs the one before it. */
    private CompletableFuture<Answer<Outcome>> send(String... words) {
        lastRequest++;
        var request = new RequestIdentity.Identified(new RequestId(1, lastRequest), bench.table.clockNanos());
        Command command = new Command.OnKeyspace(
                "redis", ReplicatedKeyspace.encode(List.of(words)), Optional.of(request), lastRequest > 1);
        return bench.proposer.submit(command, Bench.from("client", false)).toCompletableFuture();
    }

    @Test
    @Tag("slow")
    void commands_that_move_to_later_entries_run_once_and_in_their_order() {
        var unused = send("SET", "big", "x".repeat(900_000));
        commitAll();
        Random random = new Random(1);
        List<CompletableFuture<Answer<Outcome>>> counts = new ArrayList<>();
        for (int step = 0; step < 600; step++) {
            // The commands of other lengths keep the proposer from knowing that they are expensive.
            switch (random.nextInt(8)) {
                case 0 -> unused = send("MGET", "big", "big", "big", "big", "big", "x".repeat(step));
                case 1, 2 -> counts.add(send("INCR", "count"));
                case 3, 4, 5 -> bench.pass(MOMENT);
                default -> {
                    if (inFlight() > 0) {
                        bench.commit(committed++);
                    }
                }
            }
        }
        commitAll();

        for (int i = 0; i < counts.size(); i++) {
            assertThat(counts.get(i).getNow(null).value())
                    .isInstanceOf(Outcome.KeyspaceReply.class)
                    .extracting(it -> ((Outcome.KeyspaceReply) it).reply().latin1())
                    .isEqualTo(":" + (i + 1));
        }
    }

    @Test
    void only_renewals_start_further_entries_while_a_whole_budget_is_in_flight() {
        var unused = send("SET", "big", "x".repeat(900_000));
        unused = send(EXPENSIVE);
        unused = acquire("held", TTL);
        commitAll();
        unused = send(EXPENSIVE);
        bench.pass(MOMENT);

        unused = send(EXPENSIVE);
        bench.send(bench.renew("held", "A"));
        bench.pass(MOMENT);

        assertThat(inFlight()).isEqualTo(2);
        assertThat(bench.lastEntry().commands()).singleElement().isInstanceOf(Command.RenewHold.class);
    }
}
