package io.holdfast.core;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.SessionId;
import io.holdfast.core.view.TokenStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Hand-off of a lock: no other owner gets it in between, and the old token ends. */
class HandOffTest {
    private static final Duration TTL = ofSeconds(10);
    private static final LockName K = new LockName("k");
    private static final LeaseOwner A = new LeaseOwner.OneShot("A");
    private static final LeaseOwner B = new LeaseOwner.OneShot("B");

    private final TestStore store = TestStore.raised();

    @Test
    void a_hand_off_gives_a_new_token_and_ends_the_old_one() {
        var a = store.tries("k", "A", TTL);
        var before = new FencingToken(a.token());
        store.waits("k", "C", TTL);
        var answer = (Outcome.HandedOff) store.run(store.handingOff("k", "A", "B", TTL));
        assertThat(answer.token().value()).isGreaterThan(before.value());
        assertThat(store.events())
                .containsExactly(new Event.HandedOff(K, A, "", before, B, "", answer.token(), HoldMode.EXCLUSIVE, ""));
        assertThat(store.holder("k")).contains("B");
        assertThat(store.queue("k")).containsExactly("C");
        assertThat(store.check("k", before.value())).isEqualTo(new TokenStatus.Stale(answer.token()));
        assertThat(a.again()).isEqualTo(new Outcome.Ended(EndReason.HANDED_OFF, Optional.of(before)));
        assertThat(store.release("k", "A")).isInstanceOf(Outcome.NotHeld.class);
    }

    @Test
    void a_waiting_owner_can_get_the_lock_by_a_hand_off_ahead_of_the_queue() {
        store.tries("k", "A", TTL);
        var c = store.waits("k", "C", TTL);
        var b = store.waits("k", "B", TTL);
        store.run(store.handingOff("k", "A", "B", TTL));
        assertThat(b.again()).isInstanceOf(Outcome.Granted.class);
        assertThat(store.queue("k")).containsExactly("C");
        store.release("k", "B");
        assertThat(c.holds()).isTrue();
    }

    @Test
    void the_first_acquire_of_the_new_holder_succeeds_and_a_second_is_refused() {
        store.tries("k", "A", TTL);
        var answer = (Outcome.HandedOff) store.run(store.handingOff("k", "A", "B", TTL));
        var first = store.tries("k", "B", TTL);
        assertThat(first.hold().token()).isEqualTo(answer.token());
        assertThat(first.again()).isEqualTo(new Outcome.Granted(first.hold()));
        assertThat(store.tries("k", "B", TTL).answer).isEqualTo(new Outcome.OwnerBusy(Optional.of(first.hold())));
    }

    @Test
    void the_new_holder_is_refused_if_it_acquires_the_lock_in_another_mode() {
        store.tries("k", "A", TTL);
        store.run(store.handingOff("k", "A", "B", TTL));
        assertThat(store.shares("k", "B", TTL).answer).isInstanceOf(Outcome.OtherMode.class);
        assertThat(store.tries("k", "B", TTL).holds()).isTrue();
    }

    @Test
    void the_lock_expires_if_the_new_holder_never_uses_it() {
        store.tries("k", "A", TTL);
        store.run(store.handingOff("k", "A", "B", ofSeconds(3)));
        store.pass(ofSeconds(3));
        assertThat(store.isEmpty()).isTrue();
    }

    @Test
    void a_grant_does_not_renew_the_lease_of_a_waiter() {
        store.tries("k", "A", TTL);
        store.waits("k", "B", TTL);
        store.pass(ofSeconds(9));
        store.run(store.handingOff("k", "A", "B", TTL));
        assertThat(store.lock("k").orElseThrow().holders().get(0).remainingNanos())
                .isEqualTo(ofSeconds(1).toNanos());
    }

    @Test
    void a_retry_has_no_second_effect_even_if_the_owner_holds_the_lock_again() {
        store.tries("k", "A", TTL);
        var handingOff = store.handingOff("k", "A", "B", TTL);
        var answer = store.run(handingOff);
        assertThat(store.run(handingOff)).isEqualTo(answer);
        store.run(store.handingOff("k", "B", "A", TTL));
        assertThat(store.run(handingOff)).isEqualTo(answer);
        assertThat(store.holder("k")).contains("A");
    }

    @Test
    void other_requests_in_the_same_entry_cannot_get_the_lock_in_between() {
        store.tries("k", "A", TTL);
        store.runTogether(List.of(
                store.asking("k", "C", TTL, ZERO),
                store.handingOff("k", "A", "B", TTL),
                store.asking("k", "D", TTL, TestStore.FOREVER),
                store.releasing("k", "A"),
                store.asking("k", "E", TTL, ZERO)));
        assertThat(store.holder("k")).contains("B");
        assertThat(store.queue("k")).containsExactly("D");
    }

    @Test
    void a_session_can_hand_off_only_to_an_existing_session() {
        var one = store.session(TTL);
        var two = store.session(TTL);
        one.tries("k");
        var gone = new LeaseOwner.OfSession(new SessionId(8, 8));
        assertThat(store.run(store.handingOff("k", one.owner, gone, ZERO))).isEqualTo(new Outcome.NoSuchTarget());
        assertThat(store.run(store.handingOff("k", one.owner, two.owner, ZERO))).isInstanceOf(Outcome.HandedOff.class);
        assertThat(two.tries("k").holds()).isTrue();
        one.close();
        assertThat(store.holders("k")).containsExactly(two.owner.toString());
    }

    @Test
    void a_lock_cannot_be_handed_off_to_a_session_that_is_due() {
        var tight = TestStore.raised(TestLimits.of(100, 100, 100, 100, 100, TTL.toNanos(), 1, 1_000, 1 << 20));
        var first = tight.session(ofSeconds(1));
        var two = tight.session(ofSeconds(1));
        tight.tries("k", "A", TTL);
        tight.passWithoutTick(ofSeconds(1));
        assertThat(tight.run(tight.handingOff("k", A, two.owner, ZERO))).isEqualTo(new Outcome.NoSuchTarget());
        assertThat(first.lives()).isFalse();
    }

    @Test
    void a_lock_cannot_be_handed_off_to_an_owner_that_already_shares_it() {
        store.shares("k", "A", TTL);
        store.shares("k", "B", TTL);
        assertThat(store.run(store.handingOff("k", "A", "B", TTL))).isEqualTo(new Outcome.TargetBusy());
        assertThat(store.run(store.handingOff("k", "A", "A", TTL))).isEqualTo(new Outcome.TargetBusy());
        store.waits("k", "C", TTL);
        assertThat(store.run(store.handingOff("k", "A", "C", TTL)))
                .as("it waits for exclusive mode")
                .isEqualTo(new Outcome.TargetBusy());
        assertThat(store.holders("k")).containsExactly("A", "B");
    }

    @Test
    void a_hand_off_does_not_transfer_a_revocation() {
        var a = store.tries("k", "A", TTL);
        store.run(store.revoking("k", a.token(), ofSeconds(5)));
        store.run(store.handingOff("k", "A", "B", TTL));
        store.pass(ofSeconds(5));
        assertThat(store.holder("k")).contains("B");
    }

    @Test
    void one_lock_of_a_set_can_be_handed_off() {
        store.run(store.acquiringAll("A", TTL, ZERO, "k", "l"));
        store.run(store.handingOff("k", "A", "B", TTL));
        store.pass(ofSeconds(5));
        store.renew("l", "A");
        store.pass(ofSeconds(5));
        assertThat(store.lock("k")).isEmpty();
        assertThat(store.holder("l")).contains("A");
    }

    @Test
    void a_snapshot_contains_a_hold_that_was_handed_off_and_not_claimed_yet() {
        store.tries("k", "A", TTL);
        store.run(store.handingOff("k", "A", "B", TTL));
        var restored = store.restored();
        assertThat(restored.table.digest()).isEqualTo(store.table.digest());
        assertThat(restored.tries("k", "B", TTL).holds()).isTrue();
    }

    @Test
    void a_hand_off_keeps_the_number_of_permits() {
        store.takes("k", "A", 2, 3, TTL);
        store.takes("k", "B", 1, 3, TTL);
        var d = store.waitsToTake("k", "D", 1, 3, TTL);
        store.run(store.handingOff("k", "A", "C", TTL));
        assertThat(store.holders("k")).containsExactly("B", "C");
        assertThat(d.waits()).isTrue();
        store.release("k", "C");
        assertThat(d.holds()).isTrue();
    }
}
