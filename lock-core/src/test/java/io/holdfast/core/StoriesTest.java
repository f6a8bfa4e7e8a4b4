package io.holdfast.core;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.SessionId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Complete scenarios for a lock service. The names of systems and issue numbers tell where they happened. */
class StoriesTest {
    private static final Duration TTL = ofSeconds(10);

    private final TestStore store = new TestStore();

    @Test
    void waiters_get_the_lock_in_queue_order_with_ascending_tokens() {
        var a = store.tries("k", "A", TTL);
        var b = store.waits("k", "B", TTL);
        var c = store.waits("k", "C", TTL);
        var d = store.waits("k", "D", TTL);
        long tokenOfA = a.token();

        store.release("k", "A");
        assertThat(b.holds()).isTrue();
        assertThat(b.token()).isGreaterThan(tokenOfA);
        assertThat(b.token() / FencingToken.PER_ENTRY).isEqualTo(store.index());
        long tokenOfB = b.token();
        store.release("k", "B");
        assertThat(c.token()).isGreaterThan(tokenOfB);
        assertThat(d.waits()).isTrue();
    }

    @Test
    void after_an_expiry_the_next_waiter_gets_a_greater_token_and_the_old_one_is_stale() {
        var a = store.tries("k", "A", TTL);
        long stale = a.token();
        store.passWithoutTick(ofSeconds(5));
        var b = store.waits("k", "B", TTL);

        store.pass(ofSeconds(5));

        assertThat(b.token()).isGreaterThan(stale);
        assertThat(store.release("k", "A")).isInstanceOf(Outcome.NotHeld.class);
        assertThat(store.release("k", "A", stale)).isInstanceOf(Outcome.NotHeld.class);
        assertThat(store.renew("k", "A")).isInstanceOf(Outcome.NotHeld.class);
        assertThat(a.again()).isEqualTo(new Outcome.Ended(EndReason.EXPIRED, Optional.of(new FencingToken(stale))));
        assertThat(b.holds()).isTrue();
    }

    @Test
    void a_lease_ends_exactly_when_its_ttl_has_passed_since_it_was_last_renewed() {
        store.tries("k", "A", TTL);
        store.pass(ofSeconds(6));
        assertThat(store.renew("k", "A")).isInstanceOf(Outcome.Renewed.class);
        store.pass(TTL.minusNanos(1));
        assertThat(store.lock("k")).isPresent();
        store.pass(Duration.ofNanos(1));
        assertThat(store.isEmpty()).isTrue();
    }

    @Test
    void etcd_11456_a_waiter_whose_lease_has_expired_is_not_granted_the_lock() {
        store.tries("k", "A", ofSeconds(20));
        var b = store.waits("k", "B", ofSeconds(2));
        store.pass(ofSeconds(2));
        assertThat(b.currentOutcome()).isEqualTo(new Outcome.Ended(EndReason.EXPIRED, Optional.empty()));
        store.release("k", "A");
        assertThat(store.isEmpty()).isTrue();
    }

    @Test
    void etcd_11456_a_waiter_whose_lease_expires_in_the_entry_that_releases_the_lock_is_not_granted_it() {
        store.tries("k", "A", ofSeconds(20));
        var b = store.waits("k", "B", ofSeconds(2));
        var c = store.waits("k", "C", ofSeconds(20));
        store.passWithoutTick(ofSeconds(2));
        store.release("k", "A");
        assertThat(b.holds()).isFalse();
        assertThat(c.holds()).isTrue();
    }

    @Test
    void etcd_9921_a_waiter_that_retries_can_wait_longer_than_its_ttl_and_is_granted_a_renewed_lease() {
        store.tries("k", "A", ofSeconds(31));
        var b = store.waits("k", "B", ofSeconds(3));
        for (int i = 0; i < 30; i++) {
            store.pass(ofSeconds(1));
            assertThat(b.again()).isInstanceOf(Outcome.Queued.class);
        }
        store.pass(ofSeconds(1));
        var hold = ((Outcome.Granted) b.currentOutcome()).hold();
        assertThat(Duration.ofNanos(hold.remainingNanos())).isEqualTo(ofSeconds(2));
    }

    @Test
    void jetcd_291_a_waiter_that_timed_out_is_not_granted_later() {
        store.tries("k", "A", ofSeconds(60));
        var b = store.asks("k", "B", ofSeconds(60), ofSeconds(2));
        var c = store.waits("k", "C", ofSeconds(60));
        store.pass(ofSeconds(2));
        assertThat(b.currentOutcome()).isEqualTo(new Outcome.Ended(EndReason.TIMED_OUT, Optional.empty()));
        assertThat(store.lock("k").orElseThrow().waiterCount()).isEqualTo(1);
        store.release("k", "A");
        assertThat(c.holds()).isTrue();
    }

    @Test
    void jetcd_291_a_waiter_that_gives_up_has_left_the_queue_or_learns_that_it_holds_the_lock() {
        store.tries("k", "A", TTL);
        var b = store.waits("k", "B", TTL);
        var c = store.waits("k", "C", TTL);
        assertThat(b.giveUp()).isEqualTo(new Outcome.Ended(EndReason.GAVE_UP, Optional.empty()));
        store.release("k", "A");
        assertThat(c.giveUp()).isInstanceOf(Outcome.Granted.class);
    }

    @Test
    void an_acquire_that_arrives_after_it_was_given_up_is_not_granted() {
        var template = store.tries("other", "B", TTL).command;
        var late = new Command.Acquire(
                template.owner(),
                new LockName("k"),
                new RequestIdentity.Identified(new RequestId(9, 9), 0),
                TTL.toNanos(),
                0,
                "");
        store.run(new Command.GiveUp(late.owner(), late.name(), late.request()));
        assertThat(store.run(late)).isEqualTo(new Outcome.Ended(EndReason.GAVE_UP, Optional.empty()));
        assertThat(store.lock("k")).isEmpty();
    }

    @Test
    void ratis_915_a_late_duplicate_never_acquires_the_lock_again() {
        var a = store.tries("k", "A", TTL);
        long token = a.token();
        var release = store.releasing("k", "A");
        store.run(release);
        var ended = new Outcome.Ended(EndReason.RELEASED, Optional.of(new FencingToken(token)));
        assertThat(a.again()).isEqualTo(ended);
        store.pass(ofSeconds(60));
        assertThat(a.again()).isEqualTo(ended);
        store.pass(Duration.ofNanos(1)); // removed from here on, and refused for that reason
        assertThat(a.again()).isEqualTo(new Outcome.TooLate());
        assertThat(store.isEmpty()).isTrue();

        var next = store.tries("k", "A", TTL);
        assertThat(store.run(release)).isEqualTo(new Outcome.TooLate());
        assertThat(next.holds()).isTrue();
    }

    @Test
    void a_retry_gets_the_same_grant_and_counts_as_a_renewal() {
        var a = store.tries("k", "A", TTL);
        long token = a.token();
        store.pass(ofSeconds(6));
        assertThat(a.again()).isInstanceOf(Outcome.Granted.class);
        store.pass(ofSeconds(6));
        assertThat(a.token()).isEqualTo(token);
    }

    @Test
    void kubernetes_22775_two_processes_with_one_owner_name_do_not_both_hold_the_lock() {
        var one = store.tries("k", "host", TTL);
        var other = store.tries("k", "host", TTL);
        assertThat(one.holds()).isTrue();
        assertThat(other.answer).isInstanceOf(Outcome.OwnerBusy.class);
        assertThat(other.again()).isInstanceOf(Outcome.OwnerBusy.class);
    }

    @Test
    void shedlock_132_two_delayed_requests_are_not_both_granted() {
        var a = store.tries("k", "A", ofSeconds(5));
        store.passWithoutTick(ofSeconds(4));
        var b = store.tries("k", "B", ofSeconds(5));
        assertThat(a.holds()).isTrue();
        assertThat(b.holds()).isFalse();
    }

    @Test
    void kubernetes_114872_the_ttl_of_a_waiter_does_not_shorten_that_of_the_holder() {
        store.tries("k", "A", ofSeconds(30));
        var b = store.tries("k", "B", ofSeconds(3));
        store.pass(ofSeconds(29));
        assertThat(b.holds()).isFalse();
        assertThat(store.lock("k").orElseThrow().holders().get(0).owner()).isEqualTo(new LeaseOwner.OneShot("A"));
    }

    @Test
    void etcd_6278_names_are_compared_byte_by_byte_and_a_prefix_lists_exactly_the_matching_names() {
        List<String> names = List.of("xy", "xy/", "xy/1", "x", "a-b/c", "a/b-c", "é", "e\u0301");
        names.forEach(name -> assertThat(store.tries(name, "A", TTL).holds()).isTrue());
        assertThat(store.table.locks("xy/", "", 10, 0))
                .extracting(lock -> lock.name().value())
                .containsExactly("xy/", "xy/1");
        assertThat(store.table.locks("", "a/b-c", 2, 0))
                .extracting(lock -> lock.name().value())
                .containsExactly("e\u0301", "x");
    }

    @Test
    void the_end_of_a_session_ends_its_holds_and_waits() {
        var session = new SessionId(1, 1);
        var owner = new LeaseOwner.OfSession(session);
        store.run(new Command.OpenSession(session, 0, TTL.toNanos(), "worker"));
        acquire(owner, "k1", 1);
        acquire(owner, "k2", 2);
        store.tries("k3", "A", ofSeconds(60));
        acquire(owner, "k3", 3);
        var next = store.waits("k1", "B", ofSeconds(60));

        store.pass(TTL);

        assertThat(next.holds()).isTrue();
        assertThat(store.lock("k2")).isEmpty();
        assertThat(store.lock("k3").orElseThrow().waiterCount()).isZero();
        assertThat(store.run(new Command.RenewSessions(List.of(session))))
                .isEqualTo(new Outcome.SessionsRenewed(List.of(session)));
    }

    @Test
    void a_closed_session_is_not_opened_again_by_a_late_duplicate() {
        var session = new SessionId(1, 1);
        var open = new Command.OpenSession(session, 0, TTL.toNanos(), "");
        store.run(open);
        store.run(new Command.CloseSession(session));
        assertThat(store.run(open)).isEqualTo(new Outcome.NoSuchSession());
        store.pass(ofSeconds(61));
        assertThat(store.run(open)).isEqualTo(new Outcome.TooLate());
        assertThat(store.isEmpty()).isTrue();
    }

    @Test
    void a_numbered_request_that_the_client_has_confirmed_is_not_executed_again() {
        var session = new SessionId(1, 1);
        var owner = new LeaseOwner.OfSession(session);
        store.run(new Command.OpenSession(session, 0, Duration.ofMinutes(10).toNanos(), ""));
        acquire(owner, "k", 1);
        store.run(new Command.Release(owner, new LockName("k"), new RequestIdentity.Numbered(2, 1), Optional.empty()));
        assertThat(acquire(owner, "k", 1)).isEqualTo(new Outcome.AlreadyAnswered());
        assertThat(store.lock("k")).isEmpty();
    }

    @Test
    void etcd_9360_a_mass_expiry_is_spread_over_entries_and_no_expired_owner_is_granted_a_lock() {
        TestStore small = new TestStore(TestLimits.of(1_000, 100, 100, 10, 1_000, 60_000_000_000L, 10, 1_000, 1 << 20));
        IntStream.range(0, 95).forEach(i -> small.tries("k" + i, "A", ofSeconds(1)));
        var waiter = small.waits("k94", "B", ofSeconds(5));
        small.pass(ofSeconds(1));
        assertThat(small.table.leaseCount()).isEqualTo(86);
        assertThat(small.renew("k93", "A")).isInstanceOf(Outcome.NotHeld.class); // an object that is due has ended
        for (int i = 0; i < 9; i++) {
            small.tick();
        }
        assertThat(waiter.holds()).isTrue();
        assertThat(small.table.leaseCount()).isEqualTo(1);
    }

    @Test
    void hazelcast_26526_unused_locks_need_no_memory() {
        TestStore small = new TestStore(TestLimits.of(1_000, 100, 100, 10, 50, 1_000_000_000L, 1_000, 1_000, 1 << 20));
        for (int i = 0; i < 10_000; i++) {
            small.tries("k" + i, "A", TTL);
            small.release("k" + i, "A");
        }
        assertThat(small.isEmpty()).isTrue();
        assertThat(small.table.nextDeadlineNanos()).isEmpty();
    }

    @Test
    void an_entry_with_an_old_index_is_refused_and_changes_nothing() {
        store.tries("k", "A", TTL);
        String before = store.table.digest();
        assertThatThrownBy(() -> store.table.apply(new Position(store.index(), 99), List.of()))
                .isInstanceOf(IllegalArgumentException.class);
        assertThat(store.table.digest()).isEqualTo(before);
    }

    @Test
    void lease_time_never_goes_back() {
        store.pass(ofMillis(500));
        store.table.apply(new Position(store.index() + 1, 1), List.of());
        assertThat(store.table.clockNanos()).isEqualTo(ofMillis(500).toNanos());
    }

    private Outcome acquire(LeaseOwner owner, String name, long number) {
        return store.run(new Command.Acquire(
                owner,
                new LockName(name),
                new RequestIdentity.Numbered(number, number - 1),
                0,
                Bounds.WAIT_FOREVER,
                ""));
    }
}
