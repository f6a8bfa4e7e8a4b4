package io.holdfast.core;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.image.Image;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestedLock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Several locks acquired together: all or none, in queue order. */
class SetTest {
    private static final Duration TTL = ofSeconds(10);
    private static final Duration LONG = ofSeconds(1_000);

    private final TestStore store = TestStore.raised();

    @Test
    void a_set_is_granted_by_one_entry_with_one_token() {
        Outcome.GrantedAll granted =
                (Outcome.GrantedAll) store.run(store.acquiringAll("A", TTL, Duration.ZERO, "c", "a", "b"));
        assertThat(granted.holds()).extracting(hold -> hold.name().value()).containsExactly("a", "b", "c");
        assertThat(granted.holds())
                .allMatch(hold -> hold.token().equals(granted.token()) && hold.logIndex() == store.index());
        var next = store.tries("d", "B", TTL);
        assertThat(next.token()).isGreaterThan(granted.token().value());
    }

    @Test
    void a_set_that_is_not_completely_available_holds_nothing() {
        store.tries("b", "A", TTL);
        Outcome refused = store.run(store.acquiringAll("S", TTL, Duration.ZERO, "a", "b", "c"));
        assertThat(((Outcome.Held) refused).holder().orElseThrow().owner()).isEqualTo(new LeaseOwner.OneShot("A"));
        assertThat(store.lock("a")).isEmpty();
        assertThat(store.lock("c")).isEmpty();
    }

    /** If the lease was shorter than the time to acquire all locks, several threads held the set. */
    @Test
    void redisson_624_the_locks_of_a_set_are_never_acquired_one_by_one() {
        store.tries("k3", "A", LONG);
        var set = store.acquiringAll("B", ofSeconds(20), LONG, "k1", "k2", "k3");
        assertThat(store.run(set)).isInstanceOf(Outcome.Queued.class);
        assertThat(store.holders("k1")).isEmpty();
        store.pass(ofSeconds(6));
        store.run(set);
        store.pass(ofSeconds(1));
        store.release("k3", "A");
        Outcome.GrantedAll granted = (Outcome.GrantedAll) store.table.currentOutcome(set);
        assertThat(granted.holds()).hasSize(3).allMatch(hold -> hold.logIndex() == store.index());
        assertThat(granted.holds())
                .allMatch(hold -> hold.remainingNanos() == ofSeconds(19).toNanos());
    }

    @Test
    void overlapping_sets_are_granted_in_queue_order_and_never_deadlock() {
        store.tries("b", "X", LONG);
        var one = store.acquiringAll("A", LONG, LONG, "a", "b");
        var two = store.acquiringAll("B", LONG, LONG, "b", "a");
        var three = store.acquiringAll("C", LONG, LONG, "a", "c");
        store.run(one);
        store.run(two);
        store.run(three);
        store.release("b", "X");
        assertThat(store.table.currentOutcome(one)).isInstanceOf(Outcome.GrantedAll.class);
        store.run(store.releasingAll("A", "a", "b"));
        assertThat(store.table.currentOutcome(two)).isInstanceOf(Outcome.GrantedAll.class);
        assertThat(store.table.currentOutcome(three)).isInstanceOf(Outcome.Queued.class);
        store.run(store.releasingAll("B", "a", "b"));
        assertThat(store.table.currentOutcome(three)).isInstanceOf(Outcome.GrantedAll.class);
    }

    @Test
    void a_set_does_not_overtake_another_that_is_first_in_the_queue_of_a_free_lock() {
        store.tries("c", "X", LONG);
        store.tries("a", "Y", LONG);
        var one = store.acquiringAll("A", LONG, LONG, "b", "c");
        var two = store.acquiringAll("B", LONG, LONG, "a", "b");
        store.run(one);
        store.run(two);
        store.release("a", "Y");
        assertThat(store.table.currentOutcome(two))
                .as("b is free, but reserved for A")
                .isInstanceOf(Outcome.Queued.class);
        store.release("c", "X");
        assertThat(store.table.currentOutcome(one)).isInstanceOf(Outcome.GrantedAll.class);
        store.release("b", "A");
        assertThat(store.table.currentOutcome(two)).isInstanceOf(Outcome.GrantedAll.class);
    }

    /** The limit: for each lock, as many grants as there were waiters ahead in its queue. */
    @Test
    void a_big_set_is_granted_in_queue_order_despite_many_single_acquires() {
        String[] names = IntStream.range(0, 50).mapToObj(i -> "k" + i).toArray(String[]::new);
        for (String name : names) {
            store.tries(name, "first", LONG);
            store.waits(name, "second", LONG);
        }
        var set = store.acquiringAll("S", LONG, LONG, names);
        store.run(set);
        for (int round = 0; round < 2; round++) {
            for (String name : names) {
                store.waits(name, "late " + round, LONG);
                assertThat(store.tries(name, "barges", TTL).answer).isInstanceOf(Outcome.Held.class);
                store.release(name, round == 0 ? "first" : "second");
            }
        }
        assertThat(store.table.currentOutcome(set)).isInstanceOf(Outcome.GrantedAll.class);
        store.run(store.releasingAll("S", names));
        assertThat(store.holders("k7")).containsExactly("late 0");
    }

    @Test
    void a_free_lock_is_reserved_for_a_set_that_is_first_in_its_queue() {
        store.tries("b", "A", LONG);
        var set = store.acquiringAll("S", LONG, ofSeconds(5), "a", "b");
        store.run(set);
        assertThat(store.tries("a", "B", TTL).answer).isEqualTo(new Outcome.Held(Optional.empty()));
        var behind = store.waits("a", "C", LONG);
        assertThat(behind.answer).isEqualTo(new Outcome.Queued(Optional.empty()));
        assertThat(store.lock("a").orElseThrow().holders()).isEmpty();
        store.pass(ofSeconds(5));
        assertThat(store.table.currentOutcome(set)).isEqualTo(new Outcome.Ended(EndReason.TIMED_OUT, Optional.empty()));
        assertThat(behind.holds()).isTrue();
        assertThat(store.queue("b")).isEmpty();
    }

    /** Parts of a set remained when a client gave up or failed while it acquired them. */
    @Test
    void redisson_4456_and_1606_nothing_remains_of_a_set_whose_owner_gives_up_or_expires() {
        store.tries("k2", "A", LONG);
        var given = store.acquiringAll("B", LONG, LONG, "k1", "k2", "k3");
        store.run(given);
        var names = List.of(new LockName("k1"), new LockName("k2"), new LockName("k3"));
        assertThat(store.run(new Command.GiveUpAll(given.owner(), names, given.request())))
                .isEqualTo(new Outcome.Ended(EndReason.GAVE_UP, Optional.empty()));
        assertThat(store.run(given)).isEqualTo(new Outcome.Ended(EndReason.GAVE_UP, Optional.empty()));
        store.run(store.acquiringAll("C", TTL, LONG, "k1", "k2", "k3"));
        store.pass(TTL);
        assertThat(store.lock("k1")).isEmpty();
        assertThat(store.lock("k3")).isEmpty();
        assertThat(store.queue("k2")).isEmpty();
    }

    @Test
    void the_acquire_of_a_set_that_arrives_after_its_give_up_is_not_granted() {
        var set = store.acquiringAll("A", TTL, LONG, "a", "b");
        store.run(new Command.GiveUpAll(set.owner(), List.of(new LockName("a"), new LockName("b")), set.request()));
        assertThat(store.run(set)).isEqualTo(new Outcome.Ended(EndReason.GAVE_UP, Optional.empty()));
        assertThat(store.isEmpty()).isTrue();
    }

    @Test
    void a_set_can_be_released_lock_by_lock_and_its_request_ends_with_the_last() {
        var set = store.acquiringAll("A", TTL, Duration.ZERO, "a", "b", "c");
        FencingToken token = ((Outcome.GrantedAll) store.run(set)).token();
        assertThat(store.release("a", "A")).isEqualTo(new Outcome.Released(token));
        assertThat(((Outcome.GrantedAll) store.run(set)).holds())
                .extracting(hold -> hold.name().value())
                .containsExactly("b", "c");
        var rest = store.releasingAll("A", "a", "b", "c");
        assertThat(store.run(rest)).isEqualTo(new Outcome.Released(token));
        assertThat(store.run(rest)).isEqualTo(new Outcome.Released(token));
        assertThat(store.run(set)).isEqualTo(new Outcome.Ended(EndReason.RELEASED, Optional.of(token)));
        assertThat(store.run(store.releasingAll("A", "a", "b"))).isEqualTo(new Outcome.NotHeld(Optional.empty()));
        assertThat(store.isEmpty()).isTrue();
    }

    @Test
    void giving_up_a_granted_set_ends_no_hold() {
        var set = store.acquiringAll("A", TTL, Duration.ZERO, "a", "b");
        store.run(set);
        store.release("a", "A");
        var giveUp = new Command.GiveUpAll(set.owner(), List.of(new LockName("a"), new LockName("b")), set.request());
        assertThat(store.run(giveUp)).isInstanceOf(Outcome.GrantedAll.class);
        assertThat(store.holders("b")).containsExactly("A");
    }

    @Test
    void one_lease_covers_the_whole_set() {
        var set = store.acquiringAll("A", TTL, Duration.ZERO, "a", "b");
        store.run(set);
        assertThat(store.table.leaseCount()).isEqualTo(1);
        store.pass(ofSeconds(6));
        store.renew("b", "A");
        store.pass(ofSeconds(6));
        assertThat(store.holders("a")).containsExactly("A");
        store.pass(ofSeconds(4));
        assertThat(store.isEmpty()).isTrue();
        assertThat(store.run(set)).isInstanceOf(Outcome.Ended.class);
    }

    @Test
    void each_lock_of_a_set_can_have_its_own_terms() {
        store.shares("config", "R", LONG);
        store.takes("slots", "P", 2, 3, LONG);
        var set = new Command.AcquireAll(
                new LeaseOwner.OneShot("A"),
                List.of(
                        new RequestedLock(new LockName("config"), HoldTerms.SHARED),
                        new RequestedLock(new LockName("slots"), new HoldTerms(new HoldMode.Permits(1, 3))),
                        new RequestedLock(new LockName("job"), HoldTerms.PLAIN)),
                store.request(),
                TTL.toNanos(),
                0,
                "",
                false,
                "");
        assertThat(((Outcome.GrantedAll) store.run(set)).holds())
                .extracting(hold -> hold.terms().mode())
                .containsExactly(HoldMode.SHARED, HoldMode.EXCLUSIVE, new HoldMode.Permits(1, 3));
    }

    @Test
    void shared_requests_behind_a_set_are_granted_with_it_if_the_set_shares_the_lock() {
        store.tries("b", "X", LONG);
        store.tries("a", "Y", LONG);
        var set = new Command.AcquireAll(
                new LeaseOwner.OneShot("S"),
                List.of(
                        new RequestedLock(new LockName("a"), HoldTerms.SHARED),
                        new RequestedLock(new LockName("b"), HoldTerms.PLAIN)),
                store.request(),
                LONG.toNanos(),
                LONG.toNanos(),
                "",
                false,
                "");
        store.run(set);
        var reader = store.waitsToShare("a", "R", LONG);
        store.release("a", "Y");
        assertThat(reader.waits()).as("it does not overtake the set").isTrue();
        store.release("b", "X");
        assertThat(store.holders("a")).containsExactly("S", "R");
    }

    @Test
    void a_session_can_request_its_set_again_but_not_an_overlapping_one() {
        var client = store.session(LONG);
        var requestedLock = List.of(
                new RequestedLock(new LockName("a"), HoldTerms.PLAIN),
                new RequestedLock(new LockName("b"), HoldTerms.PLAIN));
        var first = new Command.AcquireAll(client.owner, requestedLock, client.request(), 0, 0, "", false, "");
        var again = new Command.AcquireAll(client.owner, requestedLock, client.request(), 0, 0, "", false, "");
        FencingToken token = ((Outcome.GrantedAll) store.run(first)).token();
        store.save();
        assertThat(((Outcome.GrantedAll) store.run(again)).token()).isEqualTo(token);
        var more = List.of(
                new RequestedLock(new LockName("b"), HoldTerms.PLAIN),
                new RequestedLock(new LockName("c"), HoldTerms.PLAIN));
        assertThat(store.run(new Command.AcquireAll(client.owner, more, client.request(), 0, 0, "", false, "")))
                .isEqualTo(new Outcome.PartOfSet(new LockName("b")));
        TestStore other = store.restored();
        other.run(new Command.Release(client.owner, new LockName("a"), client.request(), Optional.empty()));
        other.run(new Command.Release(client.owner, new LockName("b"), client.request(), Optional.empty()));
        assertThat(other.run(again)).isEqualTo(new Outcome.Ended(EndReason.RELEASED, Optional.of(token)));
        assertThat(client.tries("a").token()).as("one of them alone").isEqualTo(token.value());
        assertThat(store.run(new Command.Convert(
                        client.owner, new LockName("a"), client.request(), Optional.empty(), HoldMode.SHARED)))
                .isEqualTo(new Outcome.PartOfSet(new LockName("a")));
        assertThat(client.release("a")).isEqualTo(new Outcome.Released(token));
        assertThat(((Outcome.GrantedAll) store.run(again)).holds()).hasSize(1);
    }

    @Test
    void a_one_shot_owner_that_has_one_of_the_locks_is_refused() {
        store.tries("b", "A", TTL);
        assertThat(store.run(store.acquiringAll("A", TTL, LONG, "a", "b"))).isInstanceOf(Outcome.OwnerBusy.class);
        assertThat(store.lock("a")).isEmpty();
    }

    @Test
    void each_lock_of_a_set_counts_in_the_limit() {
        TestStore small = TestStore.raised(TestLimits.of(99, 2, 3, 99, 99, 60_000_000_000L, 99, 1_000, 1 << 20));
        var client = small.session(TTL);
        client.tries("x");
        client.tries("y");
        var requestedLock = List.of(
                new RequestedLock(new LockName("a"), HoldTerms.PLAIN),
                new RequestedLock(new LockName("b"), HoldTerms.PLAIN));
        assertThat(small.run(
                        new Command.AcquireAll(client.owner, requestedLock, client.request(), 0, 0, "", false, "")))
                .isEqualTo(new Outcome.LimitReached("locks of one session", 3));
        small.tries("b", "A", LONG);
        small.waits("b", "B", LONG);
        small.waits("b", "C", LONG);
        assertThat(small.run(small.acquiringAll("S", TTL, LONG, "a", "b")))
                .isEqualTo(new Outcome.LimitReached("waiters of one lock", 2));
        assertThat(small.lock("a")).isEmpty();
    }

    @Test
    void a_set_has_2_to_128_different_locks() {
        assertThatThrownBy(() -> store.acquiringAll("A", TTL, TTL, "a")).hasMessageContaining("request is 1;");
        assertThatThrownBy(() -> store.acquiringAll("A", TTL, TTL, "a", "b", "a"))
                .hasMessageContaining("lock a occurs twice");
        String[] many = IntStream.range(0, 129).mapToObj(i -> "k" + i).toArray(String[]::new);
        assertThatThrownBy(() -> store.acquiringAll("A", TTL, TTL, many)).hasMessageContaining("2 to 128");
        assertThatThrownBy(() -> store.releasingAll("A")).hasMessageContaining("1 to 128");
    }

    @Test
    void a_snapshot_has_one_record_for_a_waiting_set_and_one_for_each_hold() {
        store.tries("b", "X", LONG);
        var waiting = store.acquiringAll("W", LONG, LONG, "a", "b");
        var held = store.acquiringAll("H", TTL, Duration.ZERO, "c", "d");
        store.run(waiting);
        FencingToken token = ((Outcome.GrantedAll) store.run(held)).token();
        assertThat(store.save().present())
                .filteredOn(Image.OfWaiter.class::isInstance)
                .hasSize(1);
        TestStore other = store.restored();
        assertThat(other.table.leaseCount()).isEqualTo(store.table.leaseCount());
        other.pass(ofSeconds(5));
        other.renew("d", "H");
        assertThat(other.save().present())
                .as("one lease, written with both")
                .filteredOn(Image.OfLock.class::isInstance)
                .hasSize(2);
        other.release("c", "H");
        assertThat(((Outcome.GrantedAll) other.run(held)).token()).isEqualTo(token);
        other.release("b", "X");
        assertThat(other.table.currentOutcome(waiting)).isInstanceOf(Outcome.GrantedAll.class);
    }
}
