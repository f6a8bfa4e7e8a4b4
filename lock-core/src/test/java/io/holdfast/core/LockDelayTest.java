package io.holdfast.core;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.core.command.Outcome;
import io.holdfast.core.image.ImageKey;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LockName;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The lock-delay between an expiry and the next grant. */
class LockDelayTest {
    private static final Duration TTL = ofSeconds(10);
    private static final Duration LONG = ofSeconds(1_000);
    private static final HoldTerms DELAYED =
            new HoldTerms(HoldMode.EXCLUSIVE, "", ofSeconds(5).toNanos());

    private final TestStore store = TestStore.raised();

    @Test
    void after_an_expiry_the_next_waiter_gets_the_lock_after_the_lock_delay() {
        store.triesOn(DELAYED, "k", "A", TTL);
        var next = store.waits("k", "B", LONG);
        store.pass(TTL);
        assertThat(store.holders("k")).isEmpty();
        assertThat(next.again()).isEqualTo(new Outcome.Queued(Optional.empty()));
        assertThat(store.tries("k", "C", TTL).answer).isEqualTo(new Outcome.Held(Optional.empty()));
        assertThat(store.lock("k").orElseThrow().delayRemainingNanos())
                .isEqualTo(ofSeconds(5).toNanos());
        assertThat(store.table.nextDeadlineNanos()).hasValue(ofSeconds(15).toNanos());
        store.pass(ofSeconds(5));
        assertThat(next.holds()).isTrue();
        assertThat(next.hold().logIndex()).isEqualTo(store.index());
        assertThat(store.lock("k").orElseThrow().delayRemainingNanos()).isZero();
    }

    @Test
    void no_lock_delay_starts_after_a_release_or_after_a_session_was_closed() {
        store.triesOn(DELAYED, "k", "A", TTL);
        var next = store.waits("k", "B", LONG);
        store.release("k", "A");
        assertThat(next.holds()).isTrue();
        var client = store.session(TTL);
        client.asks("l", Duration.ZERO, DELAYED);
        client.close();
        assertThat(store.lock("l")).isEmpty();
    }

    @Test
    void a_lock_that_has_only_a_lock_delay_is_removed_when_it_ends() {
        store.triesOn(DELAYED, "k", "A", TTL);
        store.pass(TTL);
        assertThat(store.lock("k")).isPresent();
        assertThat(store.table.leaseCount()).isZero();
        store.pass(ofSeconds(5));
        assertThat(store.isEmpty()).isTrue();
    }

    @Test
    void a_hold_granted_after_a_wait_has_the_requested_lock_delay() {
        store.tries("k", "A", LONG);
        store.waitsOn(DELAYED, "k", "B", TTL);
        store.release("k", "A");
        store.pass(TTL);
        assertThat(store.lock("k").orElseThrow().delayRemainingNanos()).isPositive();
    }

    @Test
    void a_conversion_keeps_the_lock_delay() {
        store.triesOn(DELAYED, "k", "A", TTL);
        store.convert("k", "A", HoldMode.SHARED);
        store.pass(TTL);
        assertThat(store.lock("k").orElseThrow().delayRemainingNanos()).isPositive();
    }

    @Test
    void the_longest_of_several_lock_delays_applies() {
        store.triesOn(new HoldTerms(HoldMode.SHARED, "", ofSeconds(9).toNanos()), "k", "A", ofSeconds(10));
        store.triesOn(new HoldTerms(HoldMode.SHARED, "", ofSeconds(2).toNanos()), "k", "B", ofSeconds(11));
        store.triesOn(new HoldTerms(HoldMode.SHARED, "", ofSeconds(9).toNanos()), "k", "C", ofSeconds(12));
        store.pass(ofSeconds(10));
        store.pass(ofSeconds(1));
        assertThat(store.lock("k").orElseThrow().delayRemainingNanos())
                .isEqualTo(ofSeconds(8).toNanos());
        store.save();
        store.pass(ofSeconds(1));
        assertThat(store.lock("k").orElseThrow().delayRemainingNanos())
                .isEqualTo(ofSeconds(9).toNanos());
        assertThat(store.restored().lock("k")).isEqualTo(store.lock("k"));
        assertThat(store.holders("k")).isEmpty();
    }

    @Test
    void a_lock_delay_also_prevents_further_shared_grants() {
        store.triesOn(new HoldTerms(HoldMode.SHARED, "", ofSeconds(5).toNanos()), "k", "A", TTL);
        store.shares("k", "B", LONG);
        store.pass(TTL);
        assertThat(store.shares("k", "C", TTL).answer).isInstanceOf(Outcome.Held.class);
        var waits = store.waitsToShare("k", "D", LONG);
        store.pass(ofSeconds(5));
        assertThat(waits.holds()).isTrue();
    }

    @Test
    void a_lock_delay_that_is_due_prevents_no_grant_before_an_entry_ends_it() {
        TestStore small = TestStore.raised(TestLimits.of(99, 99, 99, 99, 99, 60_000_000_000L, 1, 1_000, 1 << 20));
        small.triesOn(DELAYED, "k", "A", TTL);
        small.tries("other", "X", ofSeconds(14));
        small.pass(TTL);
        small.passWithoutTick(ofSeconds(5));
        assertThat(small.tries("k", "B", TTL).answer).isInstanceOf(Outcome.Granted.class);
    }

    @Test
    void a_set_waits_for_the_lock_delay_of_each_of_its_locks() {
        store.triesOn(DELAYED, "b", "A", TTL);
        var set = store.acquiringAll("S", LONG, LONG, "a", "b");
        store.run(set);
        store.pass(TTL);
        assertThat(store.table.currentOutcome(set)).isEqualTo(new Outcome.Queued(Optional.empty()));
        store.pass(ofSeconds(5));
        assertThat(store.table.currentOutcome(set)).isInstanceOf(Outcome.GrantedAll.class);
    }

    @Test
    void a_semaphore_keeps_its_capacity_during_a_lock_delay() {
        store.triesOn(new HoldTerms(new HoldMode.Permits(1, 3), "", ofSeconds(5).toNanos()), "s", "A", TTL);
        store.pass(TTL);
        assertThat(store.tries("s", "B", TTL).answer).isEqualTo(new Outcome.OtherKind(new LockName("s"), 3));
        assertThat(store.takes("s", "B", 1, 3, TTL).answer).isInstanceOf(Outcome.Held.class);
    }

    @Test
    void a_lock_delay_continues_after_a_restart() {
        store.triesOn(DELAYED, "k", "A", TTL);
        var next = store.waits("k", "B", LONG);
        store.pass(TTL);
        TestStore other = store.restored();
        assertThat(other.lock("k")).isEqualTo(store.lock("k"));
        assertThat(other.save().present()).isEmpty();
        other.pass(ofSeconds(5));
        assertThat(other.save().gone()).contains(new ImageKey.OfDelay(new LockName("k")));
        assertThat(other.holders("k")).containsExactly(next.command.owner().toString());
    }

    @Test
    void a_delay_is_0_to_1_h() {
        assertThat(Bounds.lockDelayMillis(3_600_000)).isEmpty();
        assertThat(Bounds.lockDelayMillis(3_600_001).orElseThrow().message()).contains("lock_delay", "0 to 1 h");
        assertThat(Bounds.lockDelayMillis(-1)).isPresent();
        assertThatThrownBy(() -> new HoldTerms(HoldMode.SHARED, "", -1)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> new HoldTerms(HoldMode.SHARED, "", Bounds.MAX_LOCK_DELAY_NANOS + 1))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
