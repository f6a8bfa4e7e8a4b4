package io.holdfast.core;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.SessionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Fencing tokens: unique, ascending, derived from the index of the grant (I2). */
class TokenTest {
    private static final Duration TTL = ofSeconds(10);

    private final TestStore store = new TestStore();

    @Test
    void a_token_is_derived_from_the_entry_that_granted_the_lock_not_from_the_request() {
        store.tries("k", "A", TTL);
        var b = store.waits("k", "B", TTL);
        var c = store.tries("other", "C", TTL);
        store.release("k", "A");
        assertThat(b.token()).isEqualTo(store.index() * FencingToken.PER_ENTRY).isGreaterThan(c.token());
        assertThat(b.hold().logIndex()).isEqualTo(store.index());
    }

    @Test
    void the_grants_of_one_entry_have_ascending_tokens() {
        var applied = store.runTogether(List.of(
                store.asking("k2", "A", TTL, TTL),
                store.asking("k1", "A", TTL, TTL),
                store.asking("k3", "A", TTL, TTL)));
        assertThat(applied.outcomes())
                .extracting(
                        outcome -> ((Outcome.Granted) outcome).hold().token().value())
                .containsExactly(65_536L, 65_537L, 65_538L);
    }

    @Test
    @Tag("slow")
    void tokens_grow_when_one_entry_grants_more_locks_than_it_has_reserved_tokens() {
        int many = 70_000;
        TestStore big = new TestStore(TestLimits.of(10, 10, many, many, 10, 60_000_000_000L, 10, 1_000, 1 << 20));
        var first = new LeaseOwner.OfSession(new SessionId(1, 1));
        var second = new LeaseOwner.OfSession(new SessionId(2, 2));
        List<Command> asks = new ArrayList<>();
        for (LeaseOwner.OfSession owner : List.of(first, second)) {
            asks.add(new Command.OpenSession(owner.session(), 0, TTL.toNanos(), ""));
            for (int i = 1; i <= many; i++) {
                asks.add(new Command.Acquire(
                        owner, new LockName("k" + i), new RequestIdentity.Numbered(i, 0), 0, Bounds.WAIT_FOREVER, ""));
            }
        }
        big.runTogether(asks);
        var passedOn = big.runTogether(List.of(new Command.CloseSession(first.session())));
        var after = big.tries("after", "A", TTL);

        List<Long> tokens = passedOn.events().stream()
                .filter(Event.Acquired.class::isInstance)
                .map(event -> ((Event.Acquired) event).token().value())
                .toList();
        assertThat(tokens).hasSize(many).isSorted().doesNotHaveDuplicates();
        assertThat(after.token()).isGreaterThan(tokens.get(many - 1));
        // The index of the grant is stored separately, so it is correct here too.
        assertThat(big.lock("k70000").orElseThrow().holders().get(0).logIndex()).isEqualTo(2);
    }

    @Test
    void a_second_acquire_of_a_holder_returns_the_same_token() {
        var client = store.session(TTL);
        var first = client.tries("k");
        var anew = client.tries("k");
        assertThat(((Outcome.Granted) anew.answer).hold().token())
                .isEqualTo(first.hold().token());
        assertThat(store.events()).isEmpty();
    }

    @Test
    void a_lock_that_was_removed_gets_a_greater_token_when_it_is_used_again() {
        var a = store.tries("k", "A", TTL);
        long before = a.token();
        store.release("k", "A");
        store.pass(ofSeconds(1_000));
        assertThat(store.tries("k", "A", TTL).token()).isGreaterThan(before);
    }

    @Test
    void dynamodb_lock_client_62_every_answer_about_a_grant_contains_its_token() {
        var a = store.tries("k", "A", TTL);
        FencingToken token = a.hold().token();
        var owner = a.command.owner();
        var k = a.command.name();
        assertThat(store.events()).containsExactly(new Event.Acquired(k, owner, "", token, HoldMode.EXCLUSIVE, ""));
        assertThat(store.lock("k").orElseThrow().holders().get(0).token()).isEqualTo(token);
        assertThat(((Outcome.Held) store.tries("k", "B", TTL).answer)
                        .holder()
                        .orElseThrow()
                        .token())
                .isEqualTo(token);
        assertThat(((Outcome.Queued) store.waits("k", "B", TTL).answer)
                        .holder()
                        .orElseThrow()
                        .token())
                .isEqualTo(token);
        assertThat(((Outcome.OwnerBusy) store.tries("k", "A", TTL).answer)
                        .holder()
                        .orElseThrow()
                        .token())
                .isEqualTo(token);
        assertThat(((Outcome.Renewed) store.renew("k", "A")).hold().token()).isEqualTo(token);
        assertThat(((Outcome.NotHeld) store.release("k", "B"))
                        .holder()
                        .orElseThrow()
                        .token())
                .isEqualTo(token);
        assertThat(((Outcome.Granted) a.giveUp()).hold().token()).isEqualTo(token);
        assertThat(store.release("k", "A", token.value())).isEqualTo(new Outcome.Released(token));
        assertThat(store.events()).contains(new Event.HoldEnded(k, owner, "", token, EndReason.RELEASED));
        assertThat(a.again()).isEqualTo(new Outcome.Ended(EndReason.RELEASED, Optional.of(token)));
    }

    @Test
    void a_release_with_another_token_changes_nothing() {
        var a = store.tries("k", "A", TTL);
        var other = store.tries("other", "A", TTL);
        for (long token : new long[] {a.token() + 1, a.token() - 1, other.token(), Long.MAX_VALUE}) {
            assertThat(((Outcome.NotHeld) store.release("k", "A", token))
                            .holder()
                            .orElseThrow()
                            .token()
                            .value())
                    .isEqualTo(a.token());
        }
        assertThat(a.holds()).isTrue();
        assertThat(store.release("k", "A", a.token())).isInstanceOf(Outcome.Released.class);
    }

    @Test
    void a_token_is_positive_and_a_log_index_too_large_for_tokens_is_an_error() {
        assertThatThrownBy(() -> new FencingToken(0)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> FencingToken.next(0, Long.MAX_VALUE / 2)).isInstanceOf(ArithmeticException.class);
        assertThat(FencingToken.next(7, 0)).isEqualTo(new FencingToken(8));
        assertThat(new FencingToken(1)).isLessThan(new FencingToken(2));
    }
}
