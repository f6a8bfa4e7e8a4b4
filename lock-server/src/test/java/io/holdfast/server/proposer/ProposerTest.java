package io.holdfast.server.proposer;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.LoggedEvent;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.port.NodeMemory;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.overload.RequestMemory;
import io.holdfast.server.overload.Reservation;
import io.holdfast.server.proposer.EntryLog.Fate;
import io.holdfast.server.proposer.NoAnswerException.Why;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import io.holdfast.statemachine.codec.Entry;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ProposerTest {
    private static final Duration TTL = Duration.ofSeconds(10);
    private static final Duration NO_WAIT = Duration.ZERO;
    private static final Duration LONG = Duration.ofMinutes(5);

    private final Bench bench = Bench.leading();

    @Test
    void commands_that_arrive_while_an_entry_is_in_flight_share_the_next_one() {
        var first = bench.submit(bench.acquire("a", "A", TTL, NO_WAIT));
        bench.settle();
        bench.send(bench.acquire("b", "B", TTL, NO_WAIT));
        bench.send(bench.acquire("c", "C", TTL, NO_WAIT));
        bench.settle();
        assertThat(bench.log).hasSize(1);

        bench.commit();

        assertThat(first.join().value()).isInstanceOf(Outcome.Granted.class);
        assertThat(bench.log).hasSize(2);
        assertThat(bench.lastEntry().commands()).hasSize(2);
    }

    @Test
    void an_entry_never_exceeds_its_limits_for_commands_and_bytes() {
        bench.send(bench.acquire("a", "A", TTL, NO_WAIT));
        bench.settle();
        for (int i = 0; i < Bench.CONFIG.maxEntryCommands() + 1; i++) {
            bench.send(bench.acquire("b" + i, "B", TTL, NO_WAIT));
        }
        bench.commit();
        assertThat(bench.lastEntry().commands()).hasSize(Bench.CONFIG.maxEntryCommands());
        bench.commit();
        assertThat(bench.lastEntry().commands()).hasSize(1);

        String name = "n".repeat(512); // two of these are more than an entry's bytes
        bench.send(bench.acquire(name, "B".repeat(250), TTL, NO_WAIT));
        bench.send(bench.acquire(name, "C".repeat(250), TTL, NO_WAIT));
        bench.commit();
        assertThat(bench.lastEntry().commands()).hasSize(1);
    }

    @Test
    void renewals_have_priority_and_are_accepted_when_all_other_commands_are_refused() {
        bench.hold("a", "A", TTL);
        bench.send(bench.acquire("b", "B", TTL, NO_WAIT));
        bench.settle();
        for (int i = 0; i < Bench.CONFIG.maxQueuedCommands(); i++) {
            bench.send(bench.acquire("c" + i, "C", TTL, NO_WAIT));
        }
        var excess = bench.submit(bench.acquire("d", "D", TTL, NO_WAIT));
        assertThat(Bench.failureOf(excess).why()).isEqualTo(Why.OVERLOADED);

        var renewal = bench.submit(bench.renew("a", "A"));
        bench.commit();

        assertThat(bench.lastEntry().commands().get(0)).isInstanceOf(Command.RenewHold.class);
        bench.commit();
        assertThat(renewal.join().value()).isInstanceOf(Outcome.Renewed.class);
    }

    @Test
    void expensive_reads_are_spread_over_several_barriers() {
        List<CompletableFuture<Answer<Long>>> reads = Stream.generate(() -> bench.proposer
                        .read(
                                table -> {
                                    bench.work(Duration.ofMillis(15));
                                    return table.appliedIndex();
                                },
                                Classification.NODE)
                        .toCompletableFuture())
                .limit(3)
                .toList();

        bench.settle();
        bench.confirm();
        assertThat(reads).extracting(CompletableFuture::isDone).containsExactly(true, true, false);

        bench.pass(Duration.ofMillis(100));
        bench.confirm();
        assertThat(reads.getLast()).isDone();
    }

    @Test
    void commands_stay_in_the_inbox_while_many_answers_wait_and_a_renewal_passes_both() {
        Bench roomy = new Bench(new ProposerConfig(TTL, TTL, Duration.ZERO, TTL, 100, 1 << 20, 65_536));
        roomy.lead();
        roomy.hold("held", "A", TTL);
        Deque<Runnable> answerThread = new ArrayDeque<>();
        roomy.answers = answerThread::add;
        var answers = Stream.generate(() -> roomy.submit(roomy.acquire("a", "A", TTL, NO_WAIT)))
                .limit(1_000)
                .toList();

        roomy.settle();
        for (int i = 0; i < 6; i++) {
            roomy.commit();
            answerThread.removeLast().run(); // the answers enter the fair queue, which does not run
        }
        assertThat(roomy.log.stream().mapToInt(it -> it.commands().size()).sum())
                .isLessThan(420);

        var renewal = roomy.submit(roomy.renew("held", "A"));
        roomy.commit();
        roomy.pass(Duration.ofMillis(100));
        roomy.commit();
        answerThread.removeLast().run();
        assertThat(renewal).isDone();
        assertThat(answers).noneMatch(CompletableFuture::isDone);
    }

    @Test
    void a_waiting_acquire_keeps_its_memory_until_its_caller_has_left() {
        RequestMemory memory = new RequestMemory(new NodeMemory(1 << 20));
        Reservation reserved = Objects.requireNonNull(memory.reserve("B", "acquire", false, 100));
        bench.hold("a", "A", TTL);
        var answer = bench.proposer
                .acquire(bench.acquire("a", "B", TTL, LONG), LONG, new Classification("B", false, reserved))
                .toCompletableFuture();

        reserved.abandon();
        reserved.release();
        bench.settle();
        assertThat(memory.usedBytes()).as("while the command is under way").isEqualTo(100);

        bench.commit();
        bench.pass(Duration.ZERO);
        assertThat(answer.getNow(null).value()).isInstanceOf(Outcome.Queued.class);
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void a_command_of_a_higher_feature_level_is_not_proposed_before_the_level_is_raised() {
        Bench bench = new Bench(Bench.CONFIG, new LockTable(Limits.DEFAULT));
        bench.lead();
        Command.Acquire plain = bench.acquire("a", "A", TTL, NO_WAIT);
        Command shared = new Command.Acquire(
                plain.owner(), plain.name(), plain.request(), plain.ttlNanos(), 0, "", HoldTerms.SHARED, false, "");
        assertThat(bench.submit(shared).join().value()).isEqualTo(new Outcome.FeatureLevelTooLow(2, 1));
        bench.settle();
        assertThat(bench.log).isEmpty();

        bench.send(new Command.RaiseFeatureLevel(2));
        bench.settle();
        bench.commit();
        var granted = bench.submit(shared);
        bench.settle();
        bench.commit();
        assertThat(granted.join().value()).isInstanceOf(Outcome.Granted.class);
    }

    @Test
    void no_lease_expires_below_the_oldest_level_that_is_served() {
        Bench old = new Bench(Bench.CONFIG, new LockTable(Limits.DEFAULT));
        old.lead();
        old.hold("a", "A", TTL);

        old.pass(Duration.ofHours(1));
        assertThat(old.log).hasSize(1);

        old.send(new Command.RaiseFeatureLevel(FeatureLevel.OLDEST_SERVED));
        old.settle();
        old.commit();
        assertThat(old.table.lock(new LockName("a"), 0)).isPresent();
        assertThat(old.settle()).as("time until the next tick").isLessThan(Long.MAX_VALUE);
    }

    @Test
    void an_entry_has_the_wall_time_of_the_leader() {
        bench.wallTimeMillis = 12_345;

        bench.hold("b", "B", TTL);

        assertThat(bench.table.history(new LockName("b"), 1).events())
                .extracting(LoggedEvent::wallTimeMillis)
                .containsExactly(12_345L);
    }

    @Test
    void without_leases_nothing_ticks() {
        assertThat(bench.settle()).isEqualTo(Long.MAX_VALUE);
        bench.pass(Duration.ofHours(1));
        assertThat(bench.log).isEmpty();
    }

    @Test
    void a_lease_is_expired_by_a_tick_when_it_is_due_and_not_before() {
        bench.hold("a", "A", Duration.ofMillis(900));

        bench.pass(Duration.ofMillis(899));
        assertThat(bench.log).hasSize(1);
        assertThat(bench.settle()).isEqualTo(TimeUnit.MILLISECONDS.toNanos(1));

        bench.pass(Duration.ofMillis(1));
        assertThat(bench.lastEntry().commands()).isEmpty();
        bench.commit();
        assertThat(bench.table.lock(new LockName("a"), 0)).isEmpty();
        assertThat(bench.settle()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void a_lock_delay_ends_even_without_holders_and_waiters() {
        Command.Acquire plain = bench.acquire("a", "A", Duration.ofMillis(900), NO_WAIT);
        bench.send(new Command.Acquire(
                plain.owner(),
                plain.name(),
                plain.request(),
                plain.ttlNanos(),
                0,
                "",
                new HoldTerms(HoldMode.EXCLUSIVE, "", TTL.toNanos()),
                false,
                ""));
        bench.settle();
        bench.commit();
        bench.pass(Duration.ofMillis(900));
        bench.commit();
        assertThat(bench.table.leaseCount()).isZero();
        assertThat(bench.table.lock(plain.name(), 0)).isPresent();

        for (int i = 0; i < 10; i++) {
            bench.pass(Duration.ofSeconds(1));
            bench.commit();
        }

        assertThat(bench.table.lock(plain.name(), 0)).isEmpty();
        assertThat(bench.settle()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void a_tick_that_the_log_refuses_is_not_tried_again_without_end() {
        bench.hold("a", "A", Duration.ofMillis(900));
        bench.pass(Duration.ofMillis(900));
        int before = bench.log.size();

        for (int i = 0; i < 100; i++) {
            bench.fates.getLast().complete(Fate.REFUSED);
            bench.pass(Duration.ofMillis(1));
        }

        assertThat(bench.log.size() - before).isBetween(20, 50);
        bench.commit();
        assertThat(bench.table.lock(new LockName("a"), 0)).isEmpty();
    }

    @Test
    void while_a_lease_lives_a_tick_is_committed_every_interval() {
        bench.hold("a", "A", TTL);
        for (int i = 1; i <= 5; i++) {
            bench.pass(Bench.CONFIG.tickMaxInterval());
            assertThat(bench.log).hasSize(1 + i);
            bench.commit();
        }
    }

    @Test
    void a_leader_that_was_frozen_moves_lease_time_by_one_step_only() {
        bench.hold("a", "A", TTL);
        long before = bench.table.clockNanos();

        bench.pass(Duration.ofSeconds(60));
        bench.commit();

        assertThat(bench.table.clockNanos() - before)
                .isEqualTo(Bench.CONFIG.tickMaxStep().toNanos());
        assertThat(bench.table.lock(new LockName("a"), 0)).isPresent();
    }

    @Test
    void lease_time_stops_until_the_grace_period_after_a_leader_change_ends() {
        bench.hold("a", "A", Duration.ofMillis(500));
        bench.proposer.onNotLeader();
        bench.pass(Duration.ofSeconds(30));
        long before = bench.table.clockNanos();

        bench.lead();
        bench.pass(Bench.CONFIG.failoverGrace());
        bench.send(bench.renew("a", "A"));
        bench.settle();
        bench.commit();

        assertThat(bench.table.clockNanos()).isEqualTo(before);
        assertThat(bench.table.lock(new LockName("a"), 0)).isPresent();
    }

    @Test
    void a_read_waits_for_the_next_entry_and_sees_what_it_did() {
        bench.send(bench.acquire("a", "A", TTL, NO_WAIT));
        bench.settle();
        var read = bench.proposer
                .read(table -> table.lock(new LockName("b"), 0).isPresent(), Classification.NODE)
                .toCompletableFuture();
        bench.send(bench.acquire("b", "B", TTL, NO_WAIT));
        bench.commit();
        assertThat(read).isNotDone();

        bench.commit();
        assertThat(read.join().value()).isTrue();
    }

    @Test
    void a_waiting_acquire_is_answered_when_it_is_granted_the_lock() {
        bench.hold("a", "A", TTL);
        var ask = bench.ask(bench.acquire("a", "B", TTL, LONG), Duration.ofSeconds(3));
        bench.settle();
        bench.commit();
        assertThat(ask).isNotDone();

        bench.send(bench.release("a", "A"));
        bench.settle();
        bench.commit();

        assertThat(ask.join().value()).isInstanceOf(Outcome.Granted.class);
        assertThat(bench.timersPlanned()).isZero();
    }

    @Test
    void the_commands_of_both_clients_share_an_entry_after_a_handover() {
        bench.hold("a", "A", TTL);
        bench.pass(Duration.ofMillis(100));
        var unused = bench.ask(bench.acquire("a", "B", TTL, LONG), Duration.ofSeconds(3));
        bench.settle();
        bench.commit();
        bench.pass(Duration.ofMillis(100));
        bench.send(bench.release("a", "A"));
        bench.settle();
        bench.pass(Duration.ofMillis(4));
        bench.commit();

        bench.send(bench.acquire("a", "A", TTL, LONG));
        bench.settle();
        bench.send(bench.release("a", "B"));
        bench.settle();

        assertThat(bench.lastEntry().commands()).hasSize(2);
    }

    @Test
    void an_acquire_that_is_still_queued_after_its_block_time_is_answered_as_waiting() {
        bench.hold("a", "A", TTL);
        var ask = bench.ask(bench.acquire("a", "B", TTL, LONG), Duration.ofSeconds(3));
        bench.settle();
        bench.commit();

        bench.pass(Duration.ofSeconds(3));

        assertThat(ask.join().value()).isInstanceOf(Outcome.Queued.class);
    }

    @Test
    void an_acquire_of_several_locks_is_answered_when_it_has_them_all() {
        bench.hold("a", "A", TTL);
        bench.hold("b", "B", TTL);
        var ask = bench.ask(bench.acquireAll("C", TTL, LONG, "a", "b"), Duration.ofSeconds(3));
        bench.settle();
        bench.commit();

        bench.send(bench.release("a", "A"));
        bench.settle();
        bench.commit();
        assertThat(ask).isNotDone();
        bench.send(bench.release("b", "B"));
        bench.settle();
        bench.commit();

        assertThat(ask.join().value())
                .isInstanceOfSatisfying(
                        Outcome.GrantedAll.class, it -> assertThat(it.holds()).hasSize(2));
        assertThat(bench.timersPlanned()).isZero();
    }

    @Test
    void an_acquire_is_answered_when_its_wait_deadline_or_lease_ends() {
        bench.hold("a", "A", TTL);
        var timesOut = bench.ask(bench.acquire("a", "B", TTL, Duration.ofMillis(200)), Duration.ofSeconds(3));
        var expires = bench.ask(bench.acquire("a", "C", Duration.ofMillis(300), LONG), Duration.ofSeconds(3));
        bench.settle();
        bench.commit();

        bench.pass(Duration.ofMillis(200));
        bench.commit();
        assertThat(timesOut.join().value()).hasToString("Ended[how=TIMED_OUT, token=Optional.empty]");

        bench.pass(Duration.ofMillis(100));
        bench.commit();
        assertThat(expires.join().value()).hasToString("Ended[how=EXPIRED, token=Optional.empty]");
    }

    @Test
    void when_leadership_is_lost_each_caller_learns_whether_its_command_may_have_had_its_effect() {
        bench.hold("a", "A", TTL);
        var parked = bench.ask(bench.acquire("a", "B", TTL, LONG), Duration.ofSeconds(3));
        bench.settle();
        bench.commit();
        var inFlight = bench.submit(bench.acquire("b", "B", TTL, NO_WAIT));
        bench.settle();
        var notSent = bench.submit(bench.acquire("c", "C", TTL, NO_WAIT));

        bench.proposer.onNotLeader();

        assertThat(Bench.failureOf(parked).why()).isEqualTo(Why.OUTCOME_UNKNOWN);
        assertThat(Bench.failureOf(inFlight).why()).isEqualTo(Why.OUTCOME_UNKNOWN);
        assertThat(Bench.failureOf(notSent).why()).isEqualTo(Why.NOT_LEADER);
        var late = bench.submit(bench.acquire("d", "D", TTL, NO_WAIT));
        assertThat(Bench.failureOf(late).why()).isEqualTo(Why.NOT_LEADER);
    }

    @Test
    void a_retried_acquire_keeps_its_place_at_the_next_leader() {
        bench.hold("a", "A", TTL);
        Command.Acquire first = bench.acquire("a", "B", TTL, LONG);
        var unused = bench.ask(first, Duration.ofSeconds(3));
        var unusedToo = bench.ask(bench.acquire("a", "C", TTL, LONG), Duration.ofSeconds(3));
        bench.settle();
        bench.commit();
        bench.proposer.onNotLeader();
        bench.lead();

        var again = bench.ask(first, Duration.ofSeconds(3));
        bench.settle();
        bench.commit();
        bench.send(bench.release("a", "A"));
        bench.settle();
        bench.commit();

        assertThat(again.join().value()).isInstanceOf(Outcome.Granted.class);
    }

    @Test
    void an_entry_without_a_majority_fails_its_callers_and_blocks_new_commands_until_it_is_decided() {
        var stuck = bench.submit(bench.acquire("a", "A", TTL, NO_WAIT));
        bench.settle();
        var queued = bench.submit(bench.acquire("b", "B", TTL, NO_WAIT));

        bench.pass(Bench.CONFIG.watchdog());

        assertThat(Bench.failureOf(stuck).why()).isEqualTo(Why.OUTCOME_UNKNOWN);
        assertThat(Bench.failureOf(queued).why()).isEqualTo(Why.NOT_LEADER);
        assertThat(bench.proposer.isLeading()).isFalse();
        assertThat(Bench.failureOf(bench.submit(bench.acquire("c", "C", TTL, NO_WAIT)))
                        .why())
                .isEqualTo(Why.NOT_LEADER);

        bench.commit(); // the majority is back

        assertThat(bench.proposer.isLeading()).isTrue();
        bench.hold("c", "C", TTL);
    }

    @Test
    void an_entry_that_the_log_refused_certainly_had_no_effect() {
        var refused = bench.submit(bench.acquire("a", "A", TTL, NO_WAIT));
        bench.settle();
        bench.fates.get(0).complete(Fate.REFUSED);
        assertThat(Bench.failureOf(refused).why()).isEqualTo(Why.NOT_LEADER);

        var lost = bench.submit(bench.acquire("a", "A", TTL, NO_WAIT));
        bench.settle();
        bench.fates.get(1).completeExceptionally(new IllegalStateException("log closed"));
        assertThat(Bench.failureOf(lost).why()).isEqualTo(Why.OUTCOME_UNKNOWN);
    }

    @Test
    void an_entry_of_another_leader_answers_nobody_here() {
        var mine = bench.submit(bench.acquire("a", "A", TTL, NO_WAIT));
        bench.settle();

        bench.apply(new Entry(1, 0, List.of(bench.acquire("z", "Z", TTL, NO_WAIT))));

        assertThat(mine).isNotDone();
        bench.commit();
        assertThat(mine.join().value()).isInstanceOf(Outcome.Granted.class);
    }

    @Test
    void a_read_that_throws_fails_alone() {
        var broken = bench.proposer
                .read(
                        table -> {
                            throw new IllegalStateException("bug in a query");
                        },
                        Classification.NODE)
                .toCompletableFuture();
        var good = bench.submit(bench.acquire("a", "A", TTL, NO_WAIT));
        bench.settle();
        bench.commit();

        assertThat(broken).isCompletedExceptionally();
        assertThat(good.join().value()).isInstanceOf(Outcome.Granted.class);
    }

    @Test
    void a_draining_proposer_answers_accepted_commands_and_accepts_no_more() throws InterruptedException {
        assertThat(bench.proposer.drain(Duration.ofSeconds(1))).isTrue();
        assertThat(Bench.failureOf(bench.submit(bench.acquire("a", "A", TTL, NO_WAIT)))
                        .why())
                .isEqualTo(Why.STOPPING);
    }

    @Test
    void a_request_that_a_draining_proposer_refuses_does_not_keep_accepted_commands_from_the_log()
            throws InterruptedException {
        bench.proposer.start(() -> {});
        bench.send(bench.acquire("a", "A", TTL, NO_WAIT));
        bench.settle();
        var accepted = bench.submit(bench.acquire("b", "B", TTL, NO_WAIT));
        bench.apply(bench.lastEntry());
        assertThat(bench.proposer.drain(Duration.ZERO)).isFalse();

        var refused = bench.submit(bench.acquire("c", "C", TTL, NO_WAIT));
        bench.settle();

        assertThat(Bench.failureOf(refused).why()).isEqualTo(Why.STOPPING);
        assertThat(bench.log).hasSize(2);
        bench.commit();
        assertThat(accepted).isCompleted();
    }

    @Test
    void an_entry_that_takes_long_to_apply_is_no_sign_of_a_lost_majority() {
        var answer = bench.submit(bench.acquire("a", "A", TTL, NO_WAIT));
        bench.settle();

        bench.proposer.beforeApply();
        bench.pass(Bench.CONFIG.watchdog().multipliedBy(2));
        assertThat(answer).isNotDone();
        assertThat(bench.proposer.isLeading()).isTrue();

        bench.pass(Bench.CONFIG.watchdog().multipliedBy(2));
        assertThat(Bench.failureOf(answer).why()).as("if it never ends").isEqualTo(Why.OUTCOME_UNKNOWN);
    }
}
