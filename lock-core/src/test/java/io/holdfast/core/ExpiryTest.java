package io.holdfast.core;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofNanos;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.model.SessionId;
import io.holdfast.core.view.HoldView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;

/** Leases in lease time: how they start, are renewed, and end. */
class ExpiryTest {
    private static final Duration TTL = ofSeconds(10);

    private final TestStore store = new TestStore();

    @Test
    void etcd_9395_a_lease_keeps_its_deadline_after_leader_changes_and_restarts() {
        var a = store.tries("k", "A", ofSeconds(60));
        var now = store;
        Duration left = ofSeconds(60);
        for (int leader = 1; leader <= 19; leader++) {
            now = now.restarted();
            now.pass(ofSeconds(3));
            now.tick(); // a new leader continues with the current lease time
            HoldView hold = now.lock("k").orElseThrow().holders().get(0);
            left = left.minusSeconds(3);
            assertThat(ofNanos(hold.remainingNanos())).isEqualTo(left);
            assertThat(hold.token().value()).isEqualTo(a.token());
        }
        now.pass(ofSeconds(3).minusNanos(1));
        assertThat(now.lock("k")).isPresent();
        now.pass(ofNanos(1));
        assertThat(now.isEmpty()).isTrue();
    }

    @Test
    void etcd_17642_the_remaining_time_of_a_lease_is_between_0_and_its_ttl() {
        TestStore slow = new TestStore(TestLimits.of(100, 100, 100, 100, 100, 60_000_000_000L, 1, 1_000, 1 << 20));
        slow.tries("first", "A", ofSeconds(1)); // expired before the others
        slow.tries("k", "B", ofSeconds(1));
        var client = slow.session(ofSeconds(1));
        var waiter = slow.asks("k", "C", ofSeconds(60), ofMillis(500));
        slow.pass(ofSeconds(30));
        assertThat(slow.lock("first")).isPresent(); // the batch contained only the waiter, which was due first
        assertThat(slow.lock("first").orElseThrow().holders().get(0).remainingNanos())
                .isZero();
        assertThat(slow.lock("k").orElseThrow().holders().get(0).remainingNanos())
                .isZero();
        assertThat(slow.table.session(client.id).orElseThrow().remainingNanos()).isZero();
        assertThat(waiter.currentOutcome()).isEqualTo(new Outcome.Ended(EndReason.TIMED_OUT, Optional.empty()));
        for (int i = 0; i < 3; i++) {
            slow.tick();
        }
        assertThat(slow.isEmpty()).isTrue();
    }

    @Test
    void etcd_9374_a_ttl_of_up_to_400_days_is_exact_and_a_longer_one_is_refused() {
        store.run(new Command.RaiseFeatureLevel(ReplayLevels.LONG_LEASES));
        store.tries("k", "A", Duration.ofDays(400));
        store.pass(Duration.ofDays(400).minusNanos(1));
        assertThat(store.restored().holder("k")).contains("A");
        assertThat(store.holder("k")).contains("A");
        store.pass(ofNanos(1));
        assertThat(store.isEmpty()).isTrue();

        for (long nanos : new long[] {Bounds.MAX_TTL_NANOS + 1, Bounds.MIN_TTL_NANOS - 1, 0, -1, Long.MAX_VALUE}) {
            Duration ttl = ofNanos(nanos);
            assertThatThrownBy(() -> store.tries("k", "A", ttl)).isInstanceOf(IllegalArgumentException.class);
            assertThatThrownBy(() -> store.session(ttl)).isInstanceOf(IllegalArgumentException.class);
        }
        assertThat(store.isEmpty()).isTrue();
    }

    @Test
    void each_command_with_a_ttl_above_a_day_needs_feature_level_9() {
        long day = ofHours(24).toNanos();
        LeaseOwner.OneShot owner = new LeaseOwner.OneShot("A");
        LockName name = new LockName("k");
        RequestIdentity request = new RequestIdentity.Identified(new RequestId(1, 2), 0);
        List<RequestedLock> set = List.of(
                new RequestedLock(name, HoldTerms.PLAIN), new RequestedLock(new LockName("l"), HoldTerms.PLAIN));
        LongFunction<List<Command>> commands = ttl -> List.of(
                new Command.OpenSession(new SessionId(0, 1), 0, ttl, ""),
                new Command.Acquire(owner, name, request, ttl, 0, ""),
                new Command.AcquireAll(owner, set, request, ttl, 0, "", false, ""),
                new Command.HandOff(owner, name, request, Optional.empty(), new LeaseOwner.OneShot("B"), ttl, ""),
                new Command.RenewHold(owner, name, Optional.empty(), ttl));
        store.run(new Command.RaiseFeatureLevel(ReplayLevels.ZOOKEEPER));

        assertThat(commands.apply(day)).allMatch(it -> it.featureLevel() <= 2);
        assertThat(commands.apply(day + 1))
                .extracting(store::run)
                .containsOnly(new Outcome.FeatureLevelTooLow(ReplayLevels.LONG_LEASES, ReplayLevels.ZOOKEEPER));
    }

    @Test
    void redisson_2172_a_wait_is_never_negative_and_the_longest_does_not_overflow() {
        store.tries("k", "A", ofHours(24));
        assertThatThrownBy(() -> store.asks("k", "B", TTL, ofMillis(-1))).isInstanceOf(IllegalArgumentException.class);
        store.pass(ofSeconds(5));
        var longest = store.asks("k", "C", TTL, ofNanos(Long.MAX_VALUE - 1)); // would end after the maximum lease time
        store.pass(ofSeconds(5));
        assertThat(longest.waits()).isTrue();
        assertThat(store.lock("k").orElseThrow().waiters().get(0).waitRemainingNanos())
                .isEqualTo(Bounds.WAIT_FOREVER);
    }

    @Test
    void node_redlock_296_a_grant_after_a_long_wait_has_the_lease_of_the_last_retry() {
        store.tries("k", "A", ofSeconds(60));
        var b = store.waits("k", "B", TTL);
        store.pass(ofSeconds(6));
        b.again();
        store.pass(ofSeconds(5));
        store.release("k", "A");
        // The lease is not longer, because a grant does not show that the client is alive (I4), and not shorter,
        // because the client counts from its last request (I3).
        assertThat(ofNanos(b.hold().remainingNanos())).isEqualTo(ofSeconds(5));
        store.pass(ofSeconds(5));
        assertThat(store.isEmpty()).isTrue();
    }

    @Test
    void python_etcd_181_a_waiter_with_a_short_lease_ends_once_and_leaves_no_deadline() {
        store.tries("k", "A", TTL);
        var b = store.waits("k", "B", ofSeconds(5));
        store.pass(ofSeconds(5));
        assertThat(store.events())
                .containsExactly(new Event.LeftQueue(new LockName("k"), owner("B"), "", EndReason.EXPIRED));
        assertThat(store.table.nextDeadlineNanos()).hasValue(TTL.toNanos()); // no tick is needed before
        store.tick();
        assertThat(store.events()).isEmpty();
        store.pass(ofSeconds(5));
        assertThat(b.again()).isEqualTo(new Outcome.Ended(EndReason.EXPIRED, Optional.empty()));
        assertThat(store.tries("k", "C", TTL).holds()).isTrue();
    }

    @Test
    void hazelcast_1348_the_next_live_waiter_gets_the_lock_after_owners_expire() {
        store.tries("k", "dead holder", ofSeconds(2));
        store.waits("k", "dead waiter", ofSeconds(2));
        var alive = store.waits("k", "alive", ofSeconds(20));
        store.waits("k", "dead waiter behind", ofSeconds(2));
        store.pass(ofSeconds(2));
        assertThat(alive.holds()).isTrue();
        assertThat(store.queue("k")).isEmpty();
    }

    @Test
    void curator_595_the_locks_of_an_expired_session_are_granted_to_the_next_waiters() {
        var client = store.session(ofSeconds(2));
        client.tries("k1");
        client.tries("k2");
        var one = store.waits("k1", "A", TTL);
        var two = store.waits("k2", "B", TTL);
        store.pass(ofSeconds(2));
        assertThat(one.holds()).isTrue();
        assertThat(two.holds()).isTrue();
    }

    @Test
    void tristanls_1_a_late_renewal_revives_no_hold_and_extends_no_other_lease() {
        var a = store.tries("k", "A", TTL);
        long token = a.token();
        var b = store.waits("k", "B", ofSeconds(30));
        store.release("k", "A");
        store.pass(ofSeconds(1));
        assertThat(store.renew("k", "A", ofHours(1))).isInstanceOf(Outcome.NotHeld.class);
        assertThat(ofNanos(b.hold().remainingNanos())).isEqualTo(ofSeconds(29));

        // A release with the token of an earlier hold of the same owner does not end the current one.
        store.release("k", "B");
        var again = store.tries("k", "A", TTL);
        var late = new Command.RenewHold(
                new LeaseOwner.OneShot("A"),
                new LockName("k"),
                Optional.of(new FencingToken(token)),
                ofHours(1).toNanos());
        assertThat(store.run(late)).isInstanceOf(Outcome.NotHeld.class);
        assertThat(ofNanos(again.hold().remainingNanos())).isEqualTo(TTL);
    }

    @Test
    void a_renewal_never_shortens_a_lease_even_with_a_shorter_ttl() {
        var a = store.tries("k", "A", TTL);
        assertThat(store.renew("k", "A", ofSeconds(1))).isInstanceOf(Outcome.Renewed.class);
        assertThat(ofNanos(a.hold().remainingNanos())).isEqualTo(TTL);
        assertThat(ofNanos(a.hold().ttlNanos())).isEqualTo(ofSeconds(1));
        store.pass(TTL.minusMillis(1));
        store.renew("k", "A");
        assertThat(ofNanos(a.hold().remainingNanos())).isEqualTo(ofSeconds(1));
        store.renew("k", "A", ofMinutes(1));
        assertThat(ofNanos(a.hold().remainingNanos())).isEqualTo(ofMinutes(1));
    }

    @Test
    void an_object_that_is_due_has_ended_for_every_command() {
        TestStore slow = new TestStore(TestLimits.of(100, 100, 100, 100, 100, 60_000_000_000L, 1, 1_000, 1 << 20));
        for (String name : List.of("first", "k1", "k2", "k3", "k4")) {
            slow.tries(name, "A", ofSeconds(1));
        }
        var waiter = slow.waits("k4", "W", ofSeconds(1));
        var client = slow.session(ofSeconds(1));
        var behind = slow.waits("k4", "B", ofSeconds(9));
        slow.passWithoutTick(ofSeconds(1));
        // Each of these entries expires one other lease first.
        assertThat(slow.renew("k4", "A")).isInstanceOf(Outcome.NotHeld.class);
        assertThat(waiter.currentOutcome()).isEqualTo(new Outcome.Ended(EndReason.EXPIRED, Optional.empty()));
        assertThat(behind.holds()).isTrue();
        assertThat(slow.release("k3", "A")).isEqualTo(new Outcome.NotHeld(Optional.empty()));
        assertThat(client.renew()).isEqualTo(new Outcome.SessionsRenewed(List.of(client.id)));
        assertThat(slow.lock("k2")).isEmpty(); // expired by now
    }

    private static LeaseOwner owner(String id) {
        return new LeaseOwner.OneShot(id);
    }
}
