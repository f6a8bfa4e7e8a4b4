package io.holdfast.core;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestedLock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** One of the transactions that wait for each other is refused. A wait that can succeed is not. */
class TransactionDeadlockTest {
    private static final Duration TTL = ofSeconds(60);
    private static final Duration FOREVER = Duration.ofNanos(Bounds.WAIT_FOREVER);

    private TestStore store = TestStore.raised();
    private int owners;

    @Test
    void the_transaction_that_closes_a_cycle_is_refused_and_the_other_one_continues() {
        Command.Acquire second = asking(2, "b");
        holds(asking(1, "a"), second);
        Command.Acquire waiting = asking(1, "b");
        waits(waiting);
        Command.Acquire refused = asking(2, "a");

        assertThat(cycleOf(refused)).containsExactly("a", "b");
        assertThat(store.queue("a")).isEmpty();
        assertThat(store.run(refused))
                .isInstanceOfSatisfying(
                        Outcome.Ended.class, it -> assertThat(it.how()).isEqualTo(EndReason.TIMED_OUT));
        waits(waiting);
        store.release("b", second.owner().toString());
        holds(waiting);
    }

    @Test
    void a_cycle_is_found_after_a_snapshot() {
        holds(asking(1, "a"), asking(2, "b"), asking(3, "c"));
        waits(asking(1, "b"), asking(2, "c"));

        store = store.restored();

        assertThat(cycleOf(asking(3, "a"))).containsExactly("a", "b", "c");
    }

    @Test
    void the_wait_that_would_time_out_first_is_refused_when_it_renews_its_place() {
        holds(asking(1, "a"), asking(2, "b"));
        Command.Acquire limited = asking(1, "b", HoldTerms.PLAIN, ofSeconds(30), "");
        Command.Acquire patient = asking(2, "a");

        waits(limited, patient, patient);

        assertThat(cycleOf(limited)).containsExactly("b", "a");
        waits(patient);
    }

    @Test
    void a_cycle_that_a_grant_has_closed_is_found_when_a_waiter_renews_its_place() {
        Command.Acquire other = asking(0, "a");
        holds(other, asking(2, "b"));
        Command.Acquire behind = asking(2, "a");
        waits(asking(1, "a"), behind, asking(1, "b"));

        store.release("a", other.owner().toString());

        assertThat(cycleOf(behind)).containsExactly("a", "b");
    }

    @Test
    void a_set_that_waits_between_two_locks_of_a_transaction_is_part_of_the_cycle() {
        holds(asking(1, "a"));
        waits(askingAll(0, "a", "b"));

        assertThat(cycleOf(asking(1, "b"))).containsExactly("b", "a");
    }

    @Test
    void a_transaction_that_asks_for_a_set_is_refused_too() {
        holds(asking(1, "a"), asking(2, "b"));
        waits(asking(1, "b"));

        assertThat(cycleOf(askingAll(2, "a", "c"))).containsExactly("a", "b");
        assertThat(store.lock("c")).isEmpty();
    }

    @Test
    void a_permit_that_another_holder_can_release_is_no_deadlock() {
        HoldTerms permit = new HoldTerms(new HoldMode.Permits(1, 2));
        holds(asking(1, "pool", permit, FOREVER, ""), asking(3, "pool", permit, FOREVER, ""), asking(2, "b"));

        waits(asking(1, "b"), asking(2, "pool", permit, FOREVER, ""));

        assertThat(cycleOf(asking(3, "b"))).containsExactly("b", "pool");
    }

    @Test
    void locks_without_a_transaction_or_of_another_principal_do_not_belong_together() {
        holds(asking(0, "a"), asking(0, "b"), asking(1, "c"), asking(2, "d"));

        waits(asking(0, "a"), asking(0, "b"), asking(1, "d"), asking(2, "c", HoldTerms.PLAIN, FOREVER, "other"));
    }

    @Test
    void a_transaction_waits_for_a_hold_that_it_has_abandoned() {
        holds(asking(1, "a"));

        waits(asking(1, "a"));
    }

    @Test
    void a_session_and_a_transaction_do_not_refuse_each_other() {
        var session = store.session(TTL);
        session.tries("b");
        holds(asking(1, "a"));
        Command.Acquire waiting = asking(1, "b");
        waits(waiting);

        assertThat(session.waits("a").waits()).isTrue();
        waits(waiting);
    }

    @Test
    void random_transactions_all_end_and_none_is_refused_if_they_take_their_locks_in_one_order() {
        int refusals = 0;
        for (int seed = 0; seed < 200; seed++) {
            assertThat(refusalsOfRandomTransactions(new Random(seed), true))
                    .as("seed %d", seed)
                    .isZero();
            refusals += refusalsOfRandomTransactions(new Random(seed), false);
        }
        assertThat(refusals).isGreaterThan(100);
    }

    /** Each transaction takes its locks one after the other, and releases them at its end or after a refusal. */
    private int refusalsOfRandomTransactions(Random random, boolean isInOrder) {
        store = TestStore.raised();
        List<List<Command.Acquire>> open = new ArrayList<>();
        for (int id = 1; id <= 6; id++) {
            List<Command.Acquire> requests = new ArrayList<>();
            var names = random.ints(0, 5).distinct().limit(3);
            for (int name : (isInOrder ? names.sorted() : names).toArray()) {
                requests.add(asking(
                        id, "k" + name, random.nextInt(3) == 0 ? HoldTerms.SHARED : HoldTerms.PLAIN, FOREVER, ""));
            }
            open.add(requests);
        }
        int refusals = 0;
        for (int step = 0; step < 1_000 && !open.isEmpty(); step++) {
            List<Command.Acquire> requests = open.get(random.nextInt(open.size()));
            Outcome last = store.run(requests.get(0));
            int asked = 1;
            for (; last instanceof Outcome.Granted && asked < requests.size() && random.nextBoolean(); asked++) {
                last = store.run(requests.get(asked));
            }
            boolean isRefused = last instanceof Outcome.Deadlock;
            if (isRefused || (last instanceof Outcome.Granted && asked == requests.size())) {
                refusals += isRefused ? 1 : 0;
                requests.forEach(
                        it -> store.release(it.name().value(), it.owner().toString()));
                open.remove(requests);
            }
        }
        assertThat(open).isEmpty();
        return refusals;
    }

    private void holds(Command... requests) {
        for (Command it : requests) {
            assertThat(store.run(it)).isInstanceOf(Outcome.Granted.class);
        }
    }

    private void waits(Command... requests) {
        for (Command it : requests) {
            assertThat(store.run(it)).isInstanceOf(Outcome.Queued.class);
        }
    }

    private List<String> cycleOf(Command request) {
        Outcome outcome = store.run(request);
        assertThat(outcome).isInstanceOf(Outcome.Deadlock.class);
        return ((Outcome.Deadlock) outcome)
                .cycle().stream().map(it -> it.name().value()).toList();
    }

    private Command.Acquire asking(long transaction, String name) {
        return asking(transaction, name, HoldTerms.PLAIN, FOREVER, "");
    }

    private Command.Acquire asking(long transaction, String name, HoldTerms terms, Duration wait, String principal) {
        return new Command.Acquire(
                newOwner(),
                new LockName(name),
                store.request(),
                TTL.toNanos(),
                wait.toNanos(),
                "",
                terms,
                false,
                principal,
                transaction);
    }

    private Command.AcquireAll askingAll(long transaction, String... names) {
        List<RequestedLock> locks = Stream.of(names)
                .map(it -> new RequestedLock(new LockName(it), HoldTerms.PLAIN))
                .toList();
        return new Command.AcquireAll(
                newOwner(), locks, store.request(), TTL.toNanos(), Bounds.WAIT_FOREVER, "", false, "", transaction);
    }

    private LeaseOwner newOwner() {
        return new LeaseOwner.OneShot("owner-" + ++owners);
    }
}
