package io.holdfast.core;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.view.TokenStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A lock with a published value, and the check of tokens. */
class ElectionTest {
    private static final Duration TTL = ofSeconds(10);
    private static final LockName K = new LockName("k");
    private static final LeaseOwner A = new LeaseOwner.OneShot("A");

    private final TestStore store = TestStore.raised();

    @Test
    void a_holder_publishes_the_value_of_its_acquire_and_can_change_it_later() {
        var a = store.triesOn(HoldTerms.PLAIN.withValue("host-a:80"), "k", "A", TTL);
        assertThat(a.hold().terms().value()).isEqualTo("host-a:80");
        assertThat(store.events())
                .containsExactly(new Event.Acquired(K, A, "", a.hold().token(), HoldMode.EXCLUSIVE, "host-a:80"));
        assertThat(store.run(store.proclaiming("k", "A", "host-a:81")))
                .isEqualTo(new Outcome.Proclaimed(a.hold().token(), Optional.of(a.hold())));
        assertThat(a.hold().terms().value()).isEqualTo("host-a:81");
        assertThat(store.events())
                .containsExactly(new Event.ValueChanged(K, A, "", a.hold().token(), "host-a:81"));
    }

    @Test
    void the_next_leader_publishes_its_own_value() {
        store.triesOn(HoldTerms.PLAIN.withValue("a"), "k", "A", TTL);
        var b = store.waitsOn(HoldTerms.PLAIN.withValue("b"), "k", "B", ofSeconds(60));
        store.pass(TTL);
        assertThat(b.hold().terms().value()).isEqualTo("b");
    }

    @Test
    void a_late_duplicate_of_a_proclaim_does_not_restore_the_old_value() {
        var a = store.tries("k", "A", TTL);
        var old = store.proclaiming("k", "A", "old");
        store.run(old);
        store.run(store.proclaiming("k", "A", "new"));
        assertThat(((Outcome.Proclaimed) store.run(old))
                        .hold()
                        .orElseThrow()
                        .terms()
                        .value())
                .isEqualTo("new");
        store.release("k", "A");
        assertThat(store.run(old))
                .isEqualTo(new Outcome.Proclaimed(new FencingToken(a.grantedToken()), Optional.empty()));
    }

    @Test
    void only_the_holder_can_proclaim_and_only_with_its_token() {
        var a = store.tries("k", "A", TTL);
        assertThat(store.run(store.proclaiming("k", "B", "b"))).isInstanceOf(Outcome.NotHeld.class);
        var wrong = new Command.Proclaim(A, K, store.request(), Optional.of(new FencingToken(a.token() + 1)), "x");
        assertThat(store.run(wrong)).isInstanceOf(Outcome.NotHeld.class);
        assertThat(a.hold().terms().value()).isEmpty();
    }

    @Test
    void a_proclaim_does_not_renew_the_lease() {
        var a = store.tries("k", "A", TTL);
        store.pass(ofSeconds(4));
        store.run(store.proclaiming("k", "A", "v"));
        assertThat(a.hold().remainingNanos()).isEqualTo(ofSeconds(6).toNanos());
    }

    @Test
    void a_snapshot_contains_the_values() {
        store.tries("k", "A", TTL);
        store.save();
        store.run(store.proclaiming("k", "A", "v"));
        TestStore other = store.restored();
        assertThat(other.lock("k").orElseThrow().holders().get(0).terms().value())
                .isEqualTo("v");
    }

    @Test
    void a_value_is_up_to_4096_bytes_of_text_and_may_have_several_lines() {
        assertThat(Bounds.value("a\nb\u0000")).isEmpty();
        assertThat(Bounds.value("é".repeat(2_048))).isEmpty();
        assertThat(Bounds.value("é".repeat(2_048) + "x").orElseThrow().message())
                .contains("4097 bytes", "0 to 4096");
        assertThat(Bounds.value("\uD83D").orElseThrow().message()).contains("unpaired surrogate");
        assertThatThrownBy(() -> HoldTerms.PLAIN.withValue("x".repeat(4_097)))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void a_token_is_valid_exactly_as_long_as_its_hold() {
        assertThat(store.check("k", 1)).isEqualTo(new TokenStatus.Free());
        var a = store.tries("k", "A", TTL);
        assertThat(store.check("k", a.token())).isEqualTo(new TokenStatus.Current(a.hold()));
        assertThat(store.check("k", a.token() - 1))
                .isEqualTo(new TokenStatus.Stale(a.hold().token()));
        var b = store.waits("k", "B", ofSeconds(60));
        store.pass(TTL);
        assertThat(store.check("k", a.grantedToken()))
                .isEqualTo(new TokenStatus.Stale(b.hold().token()));
        store.release("k", "B");
        assertThat(store.check("k", b.grantedToken())).isEqualTo(new TokenStatus.Free());
    }

    @Test
    void each_token_of_a_shared_lock_is_valid_and_a_stale_check_returns_the_newest() {
        var a = store.shares("k", "A", TTL);
        var b = store.shares("k", "B", ofSeconds(60));
        var c = store.shares("k", "C", ofSeconds(60));
        for (var one : List.of(a, b, c)) {
            assertThat(store.check("k", one.token())).isEqualTo(new TokenStatus.Current(one.hold()));
        }
        assertThat(store.check("k", a.token() - 1))
                .isEqualTo(new TokenStatus.Stale(c.hold().token()));
        store.release("k", "C");
        assertThat(store.check("k", c.grantedToken()))
                .isEqualTo(new TokenStatus.Stale(b.hold().token()));
    }

    @Test
    void the_token_of_a_hold_that_is_due_is_not_valid() {
        TestStore small = TestStore.raised(TestLimits.of(99, 99, 99, 99, 99, 60_000_000_000L, 1, 1_000, 1 << 20));
        small.tries("other", "X", ofSeconds(5));
        var a = small.shares("k", "A", TTL);
        var b = small.shares("k", "B", ofSeconds(11));
        small.pass(ofSeconds(60));
        assertThat(small.holders("k")).containsExactly("A", "B");
        assertThat(small.check("k", a.grantedToken())).isEqualTo(new TokenStatus.Free());
        assertThat(small.check("k", b.grantedToken())).isEqualTo(new TokenStatus.Free());
    }

    @Test
    void the_token_of_an_expired_shared_hold_is_stale_while_others_share_the_lock() {
        TestStore small = TestStore.raised(TestLimits.of(99, 99, 99, 99, 99, 60_000_000_000L, 1, 1_000, 1 << 20));
        small.tries("other", "X", ofSeconds(5));
        var a = small.shares("k", "A", TTL);
        var b = small.shares("k", "B", ofSeconds(60));
        small.pass(TTL);
        assertThat(small.holders("k")).containsExactly("A", "B");
        assertThat(small.check("k", a.grantedToken()))
                .isEqualTo(new TokenStatus.Stale(b.hold().token()));
    }
}
