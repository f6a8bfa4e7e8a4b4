package io.holdfast.core;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.view.WaitForEdge;
import io.holdfast.core.view.WaitForGraph;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A session that would wait for itself is refused with the cycle; other sessions are not. */
class DeadlockTest {
    private static final Duration TTL = ofSeconds(60);

    private final TestStore store = TestStore.raised();

    @Test
    void the_second_of_two_sessions_that_wait_for_each_other_is_refused_with_the_cycle() {
        var one = store.session(TTL);
        var two = store.session(TTL);
        one.tries("a");
        two.tries("b");
        assertThat(one.waits("b").waits()).isTrue();
        var refused = two.waits("a");
        assertThat(refused.answer)
                .isEqualTo(new Outcome.Deadlock(List.of(
                        new WaitForEdge(two.owner, "client 2", new LockName("a"), one.owner, "client 1", true),
                        new WaitForEdge(one.owner, "client 1", new LockName("b"), two.owner, "client 2", true))));
        assertThat(store.queue("a")).isEmpty();
        two.release("b");
        assertThat(one.tries("b").holds()).isTrue();
    }

    @Test
    void a_retry_is_refused_even_if_there_is_no_deadlock_any_more() {
        var one = store.session(TTL);
        var two = store.session(TTL);
        one.tries("a");
        two.tries("b");
        one.waits("b");
        var refused = two.waits("a");
        one.close();
        assertThat(refused.again()).isEqualTo(new Outcome.Deadlock(List.of()));
        assertThat(two.tries("a").holds()).isTrue();
    }

    @Test
    void deadlocks_of_three_and_ten_sessions_are_found() {
        for (int count : new int[] {3, 10}) {
            TestStore fresh = TestStore.raised();
            List<TestStore.Client> clients = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                clients.add(fresh.session(TTL));
                clients.get(i).tries("k" + i);
            }
            for (int i = 0; i < count - 1; i++) {
                assertThat(clients.get(i).waits("k" + (i + 1)).waits()).isTrue();
            }
            var cycle = ((Outcome.Deadlock) clients.get(count - 1).waits("k0").answer).cycle();
            assertThat(cycle).hasSize(count);
            assertThat(cycle).extracting(WaitForEdge::name).doesNotHaveDuplicates();
        }
    }

    @Test
    void cycles_of_2_3_and_10_sessions_with_shared_locks_semaphores_and_sets_are_found() {
        for (int count : new int[] {2, 3, 10}) {
            for (HoldTerms held : List.of(HoldTerms.SHARED, permits(2))) {
                HoldTerms wanted = held.equals(HoldTerms.SHARED) ? HoldTerms.PLAIN : held;
                for (boolean asSet : new boolean[] {false, true}) {
                    assertThat(circle(count, held, wanted, asSet))
                            .as(count + " " + held + " " + asSet)
                            .hasSize(count);
                }
            }
        }
    }

    /**
     * Each session holds a lock, which another owner may share and will release, and waits for the lock of the next
     * session. The last waits for the first.
     */
    private static List<WaitForEdge> circle(int count, HoldTerms held, HoldTerms wanted, boolean asSet) {
        TestStore fresh = TestStore.raised();
        List<TestStore.Client> clients = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            clients.add(fresh.session(TTL));
            clients.get(i).asks("k" + i, ZERO, held);
            fresh.triesOn(held.equals(HoldTerms.SHARED) ? held : permits(1), "k" + i, "other", TTL);
        }
        Outcome outcome = new Outcome.Deadlock(List.of());
        for (int i = 0; i < count; i++) {
            TestStore.Client client = clients.get(i);
            RequestedLock requestedLock = new RequestedLock(new LockName("k" + (i + 1) % count), wanted);
            RequestedLock free = new RequestedLock(new LockName("free" + i), HoldTerms.PLAIN);
            outcome = asSet
                    ? fresh.run(new Command.AcquireAll(
                            client.owner,
                            List.of(requestedLock, free),
                            client.request(),
                            0,
                            Bounds.WAIT_FOREVER,
                            "",
                            false,
                            ""))
                    : client.asks(requestedLock.name().value(), TestStore.FOREVER, wanted).answer;
            if (i < count - 1) {
                assertThat(outcome).isInstanceOf(Outcome.Queued.class);
            }
        }
        return ((Outcome.Deadlock) outcome).cycle();
    }

    @Test
    void shared_holders_and_an_exclusive_waiter_can_cause_a_deadlock() {
        var one = store.session(TTL);
        var two = store.session(TTL);
        one.asks("a", ZERO, HoldTerms.SHARED);
        two.asks("a", ZERO, HoldTerms.SHARED);
        two.tries("b");
        assertThat(one.waits("b").waits()).isTrue();
        var three = store.session(TTL);
        three.waits("a");
        three.tries("c");
        // Two and one share a, and one waits for b. Three waits until both have released a.
        var cycle = ((Outcome.Deadlock) two.waits("c").answer).cycle();
        assertThat(cycle).extracting(WaitForEdge::name).containsExactly(new LockName("c"), new LockName("a"));
    }

    @Test
    void a_waiter_ahead_in_the_queue_can_cause_a_deadlock() {
        var one = store.session(TTL);
        var two = store.session(TTL);
        store.shares("a", "R", TTL);
        two.tries("b");
        one.waits("a");
        assertThat(two.asks("a", TestStore.FOREVER, HoldTerms.SHARED).waits())
                .as("behind an exclusive waiter")
                .isTrue();
        // One waits for b, which two holds. Two is behind one in the queue of a.
        var cycle = ((Outcome.Deadlock) one.waits("b").answer).cycle();
        assertThat(cycle.get(1))
                .isEqualTo(new WaitForEdge(two.owner, "client 2", new LockName("a"), one.owner, "client 1", false));
    }

    @Test
    void a_one_shot_waiter_can_be_part_of_a_deadlock() {
        var one = store.session(TTL);
        var two = store.session(TTL);
        one.asks("a", ZERO, HoldTerms.SHARED);
        two.tries("b");
        store.waits("a", "W", TTL);
        assertThat(two.asks("a", TestStore.FOREVER, HoldTerms.SHARED).waits())
                .as("behind an exclusive waiter that waits for one")
                .isTrue();
        assertThat(one.waits("b").answer).isInstanceOf(Outcome.Deadlock.class);
    }

    @Test
    void permits_that_other_owners_can_release_cause_no_deadlock() {
        var one = store.session(TTL);
        var two = store.session(TTL);
        one.asks("s", ZERO, permits(2));
        store.takes("s", "free", 1, 3, TTL);
        two.tries("b");
        assertThat(one.waits("b").waits()).isTrue();
        assertThat(two.asks("s", TestStore.FOREVER, permits(1)).waits())
                .as("the third permit is available again")
                .isTrue();
    }

    @Test
    void permits_that_only_a_waiting_session_could_release_cause_a_deadlock() {
        var one = store.session(TTL);
        var two = store.session(TTL);
        one.asks("s", ZERO, permits(2));
        store.takes("s", "free", 1, 3, TTL);
        two.tries("b");
        one.waits("b");
        assertThat(two.asks("s", TestStore.FOREVER, permits(2)).answer).isInstanceOf(Outcome.Deadlock.class);
    }

    @Test
    void permits_of_two_sessions_that_wait_for_each_other_cause_a_deadlock() {
        var one = store.session(TTL);
        var two = store.session(TTL);
        one.asks("s", ZERO, permits(2));
        two.asks("s", ZERO, permits(1));
        two.tries("b");
        one.waits("b");
        assertThat(two.asks("t", TestStore.FOREVER, permits(1)).holds()).isTrue();
        assertThat(two.waits("b").holds()).as("its own hold").isTrue();
        var three = store.session(TTL);
        three.tries("c");
        three.asks("s", TestStore.FOREVER, permits(3));
        assertThat(two.waits("c").answer).isInstanceOf(Outcome.Deadlock.class);
    }

    @Test
    void a_set_is_refused_if_one_of_its_locks_causes_a_deadlock() {
        var one = store.session(TTL);
        var two = store.session(TTL);
        one.tries("a");
        two.tries("b");
        one.waits("b");
        var all = new Command.AcquireAll(
                two.owner,
                List.of(
                        new RequestedLock(new LockName("a"), HoldTerms.PLAIN),
                        new RequestedLock(new LockName("z"), HoldTerms.PLAIN)),
                two.request(),
                0,
                Bounds.WAIT_FOREVER,
                "",
                false,
                "");
        assertThat(store.run(all)).isInstanceOf(Outcome.Deadlock.class);
        assertThat(store.lock("z")).isEmpty();
    }

    @Test
    void two_processes_with_one_owner_name_are_not_treated_as_one_owner() {
        var one = store.session(TTL);
        store.tries("b", "host-7", TTL);
        one.tries("a");
        store.waits("a", "host-7", TTL);
        assertThat(one.waits("b").waits()).isTrue();
    }

    @Test
    void an_acquire_without_waiting_reports_the_current_holder() {
        var one = store.session(TTL);
        var two = store.session(TTL);
        one.tries("a");
        two.tries("b");
        one.waits("b");
        assertThat(two.tries("a").answer).isInstanceOf(Outcome.Held.class);
    }

    @Test
    void a_session_that_allows_deadlocks_waits() {
        var one = store.session(TTL);
        var two = store.session(TTL);
        one.tries("a");
        two.tries("b");
        one.waits("b");
        assertThat(store.run(allowing(two, "a"))).isInstanceOf(Outcome.Queued.class);
        var three = store.session(TTL);
        three.tries("c");
        store.waits("c", "W", TTL);
        assertThat(three.waits("a").waits())
                .as("behind the two, not one of them")
                .isTrue();
        assertThat(one.waits("c").answer).as("one of the two").isInstanceOf(Outcome.Deadlock.class);
    }

    @Test
    void a_restore_from_a_snapshot_changes_nothing() {
        var one = store.session(TTL);
        var two = store.session(TTL);
        store.shares("a", "R", TTL);
        two.tries("b");
        one.waits("a");
        two.asks("a", TestStore.FOREVER, HoldTerms.SHARED);
        one.waits("x");
        one.tries("y");
        TestStore restored = store.restored();
        var asked = new Command.Acquire(one.owner, new LockName("b"), one.request(), 0, Bounds.WAIT_FOREVER, "");
        assertThat(restored.run(asked)).isInstanceOf(Outcome.Deadlock.class);
    }

    @Test
    void the_wait_for_graph_contains_the_current_waiters() {
        var one = store.session(TTL);
        one.tries("a");
        store.waits("a", "B", TTL);
        store.waits("a", "C", TTL);
        LeaseOwner b = new LeaseOwner.OneShot("B");
        var first = new WaitForEdge(b, "", new LockName("a"), one.owner, "client 1", true);
        var second = new WaitForEdge(new LeaseOwner.OneShot("C"), "", new LockName("a"), b, "", false);
        assertThat(store.table.waitForGraph(9)).isEqualTo(new WaitForGraph(List.of(first, second), false));
        assertThat(store.table.waitForGraph(1)).isEqualTo(new WaitForGraph(List.of(first), true));
    }

    @Test
    void at_feature_level_1_deadlocks_are_not_detected() {
        TestStore old = new TestStore();
        var one = old.session(TTL);
        var two = old.session(TTL);
        one.tries("a");
        two.tries("b");
        one.waits("b");
        assertThat(two.waits("a").waits()).isTrue();
        assertThat(old.run(allowing(two, "c"))).isEqualTo(new Outcome.FeatureLevelTooLow(2, 1));
    }

    @Test
    void a_session_may_wait_if_the_search_exceeds_its_step_limit() {
        int count = DeadlockDetector.MAX_STEPS + 2;
        TestStore.Client first = store.session(TTL);
        TestStore.Client last = first;
        first.tries("k0");
        for (int i = 1; i < count; i++) {
            TestStore.Client next = store.session(TTL);
            next.tries("k" + i);
            last.waits("k" + i);
            last = next;
        }
        assertThat(last.waits("k0").waits()).isTrue();
    }

    private static HoldTerms permits(int some) {
        return new HoldTerms(new HoldMode.Permits(some, 3));
    }

    private static Command allowing(TestStore.Client client, String name) {
        return new Command.Acquire(
                client.owner,
                new LockName(name),
                client.request(),
                0,
                Bounds.WAIT_FOREVER,
                "",
                HoldTerms.PLAIN,
                true,
                "");
    }
}
