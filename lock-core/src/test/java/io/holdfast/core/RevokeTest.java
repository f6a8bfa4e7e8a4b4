package io.holdfast.core;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.view.RevocationNoticeView;
import io.holdfast.core.view.TokenStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Revocation of a hold: with a grace period, by its token, without an effect on other holds. */
class RevokeTest {
    private static final Duration TTL = ofSeconds(60);
    private static final Duration GRACE = ofSeconds(10);
    private static final LockName K = new LockName("k");
    private static final LeaseOwner A = new LeaseOwner.OneShot("A");

    private final TestStore store = TestStore.raised();

    @Test
    void a_revoked_holder_has_a_grace_period() {
        var a = store.tries("k", "A", TTL);
        var b = store.waits("k", "B", TTL);
        var token = new FencingToken(a.token());
        assertThat(store.run(store.revoking("k", a.token(), GRACE))).isEqualTo(new Outcome.Revoking(a.hold()));
        assertThat(store.events())
                .containsExactly(new Event.Revoking(K, A, "", token, GRACE.toNanos(), "to be rebooted", "alice"));
        assertThat(a.hold().notice()).contains(new RevocationNoticeView(GRACE.toNanos(), "to be rebooted", "alice"));
        assertThat(store.renew("k", "A")).isEqualTo(new Outcome.Renewed(a.hold()));

        store.pass(GRACE.minusNanos(1));
        assertThat(a.hold().notice().orElseThrow().remainingNanos()).isEqualTo(1);
        store.pass(Duration.ofNanos(1));
        assertThat(store.events()).first().isEqualTo(new Event.HoldEnded(K, A, "", token, EndReason.REVOKED));
        assertThat(a.currentOutcome()).isEqualTo(new Outcome.Ended(EndReason.REVOKED, Optional.of(token)));
        assertThat(b.holds()).isTrue();
        assertThat(b.hold().notice()).isEmpty();
    }

    @Test
    void without_a_grace_period_the_same_entry_grants_the_lock_to_the_next_waiter() {
        var a = store.tries("k", "A", TTL);
        var b = store.waits("k", "B", TTL);
        var revoking = store.revoking("k", a.token(), ZERO);
        var done = new Outcome.Revoked(new FencingToken(a.token()));
        assertThat(store.run(revoking)).isEqualTo(done);
        assertThat(b.holds()).isTrue();
        assertThat(store.run(revoking)).as("a retry").isEqualTo(done);
        assertThat(b.holds()).isTrue();
    }

    @Test
    void a_revocation_does_not_end_a_newer_hold_of_the_same_owner() {
        var first = store.tries("k", "A", TTL);
        var late = store.revoking("k", first.token(), ZERO);
        store.release("k", "A");
        var second = store.tries("k", "A", TTL);
        assertThat(store.run(late)).isEqualTo(new Outcome.NotHeld(Optional.of(second.hold())));
        assertThat(second.holds()).isTrue();
        assertThat(second.hold().notice()).isEmpty();
    }

    @Test
    void a_hold_acquired_again_during_the_grace_period_is_not_revoked() {
        var first = store.tries("k", "A", TTL);
        store.run(store.revoking("k", first.token(), GRACE));
        store.release("k", "A");
        var second = store.tries("k", "A", TTL);
        store.pass(GRACE);
        assertThat(second.holds()).isTrue();
    }

    @Test
    void a_second_revocation_can_shorten_the_grace_period_but_not_extend_it() {
        var a = store.tries("k", "A", TTL);
        store.run(store.revoking("k", a.token(), GRACE));
        store.run(store.revoking("k", a.token(), GRACE.multipliedBy(2)));
        assertThat(store.events()).isEmpty();
        assertThat(a.hold().notice().orElseThrow().remainingNanos()).isEqualTo(GRACE.toNanos());
        store.run(store.revoking("k", a.token(), ofSeconds(1)));
        assertThat(a.hold().notice().orElseThrow().remainingNanos())
                .isEqualTo(ofSeconds(1).toNanos());
        store.pass(ofSeconds(1));
        assertThat(store.lock("k")).isEmpty();
        store.release("k", "A");
        store.pass(ofSeconds(60));
        assertThat(store.isEmpty()).isTrue();
    }

    @Test
    void a_retry_returns_the_current_state() {
        var a = store.tries("k", "A", TTL);
        var revoking = store.revoking("k", a.token(), GRACE);
        store.run(revoking);
        store.pass(ofSeconds(4));
        assertThat(store.run(revoking)).isEqualTo(new Outcome.Revoking(a.hold()));
        assertThat(a.hold().notice().orElseThrow().remainingNanos())
                .isEqualTo(ofSeconds(6).toNanos());
        store.pass(ofSeconds(6));
        assertThat(store.run(revoking)).isEqualTo(new Outcome.Revoked(new FencingToken(a.grantedToken())));
    }

    @Test
    void a_hold_whose_grace_period_has_ended_is_treated_as_ended_before_an_entry_expires_it() {
        var limits = TestLimits.of(100, 100, 100, 100, 100, TTL.toNanos(), 1, 1_000, 1 << 20);
        var tight = TestStore.raised(limits);
        tight.tries("first", "X", ofSeconds(5));
        var a = tight.tries("k", "A", TTL);
        tight.run(tight.revoking("k", a.token(), GRACE));
        tight.passWithoutTick(GRACE);
        tight.tick(); // expires only that one, because the batch size is 1
        assertThat(tight.check("k", a.token())).isEqualTo(new TokenStatus.Free());
        assertThat(tight.tries("k", "B", TTL).holds()).isTrue();
    }

    @Test
    void a_revocation_starts_the_lock_delay_of_the_holder() {
        var a = store.triesOn(new HoldTerms(HoldMode.EXCLUSIVE, "", GRACE.toNanos()), "k", "A", TTL);
        store.run(store.revoking("k", a.token(), ZERO));
        assertThat(store.tries("k", "B", TTL).holds()).isFalse();
        store.pass(GRACE);
        assertThat(store.tries("k", "B", TTL).holds()).isTrue();
    }

    @Test
    void a_holder_cannot_avoid_a_revocation_by_converting() {
        var a = store.tries("k", "A", TTL);
        store.run(store.revoking("k", a.token(), GRACE));
        var converted = (Outcome.Granted) store.convert("k", "A", HoldMode.SHARED);
        assertThat(converted.hold().notice()).isPresent();
        store.pass(GRACE);
        assertThat(store.lock("k")).isEmpty();
    }

    @Test
    void a_revocation_ends_only_the_shared_hold_with_the_given_token() {
        var a = store.shares("k", "A", TTL);
        store.shares("k", "B", TTL);
        store.run(store.revoking("k", a.token(), ZERO));
        assertThat(store.holders("k")).isEqualTo(List.of("B"));
    }

    @Test
    void the_lease_that_ends_first_decides() {
        var a = store.tries("k", "A", ofSeconds(5));
        store.run(store.revoking("k", a.token(), ofSeconds(5)));
        store.pass(ofSeconds(5));
        assertThat(a.currentOutcome())
                .isEqualTo(new Outcome.Ended(EndReason.EXPIRED, Optional.of(new FencingToken(a.grantedToken()))));
        assertThat(store.isEmpty()).isTrue();
    }

    @Test
    void the_other_locks_of_a_set_stay_held() {
        store.run(store.acquiringAll("A", TTL, ZERO, "k", "l"));
        var token = store.lock("k").orElseThrow().holders().get(0).token().value();
        store.run(store.revoking("k", token, ZERO));
        assertThat(store.lock("k")).isEmpty();
        assertThat(store.holder("l")).contains("A");
    }

    @Test
    void a_snapshot_contains_the_revocation_notice() {
        var a = store.tries("k", "A", TTL);
        store.save();
        store.run(store.revoking("k", a.token(), GRACE));
        var restored = store.restored();
        assertThat(restored.table.digest()).isEqualTo(store.table.digest());
        assertThat(restored.lock("k")).isEqualTo(store.lock("k"));
        restored.pass(GRACE);
        assertThat(restored.lock("k")).isEmpty();
    }

    @Test
    void a_revocation_needs_feature_level_2() {
        var old = new TestStore();
        var a = old.tries("k", "A", TTL);
        assertThat(old.run(old.revoking("k", a.token(), ZERO))).isEqualTo(new Outcome.FeatureLevelTooLow(2, 1));
        assertThat(a.holds()).isTrue();
    }
}
