package io.holdfast.core;

import static java.time.Duration.ofNanos;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.SessionId;
import io.holdfast.core.view.SessionView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Sessions: one lease for everything that a client holds and waits for. */
class SessionTest {
    private static final Duration TTL = ofSeconds(10);

    private final TestStore store = new TestStore();

    @Test
    void closing_a_session_ends_its_waits_first_and_then_its_holds() {
        var client = store.session(TTL);
        store.tries("k3", "A", TTL);
        FencingToken one = client.tries("k1").hold().token();
        FencingToken two = client.tries("k2").hold().token();
        var wait = client.waits("k3");
        var next = store.waits("k2", "B", TTL);
        assertThat(client.close()).isEqualTo(new Outcome.SessionClosed());
        assertThat(store.events())
                .containsExactly(
                        new Event.LeftQueue(new LockName("k3"), client.owner, "client 1", EndReason.GAVE_UP),
                        new Event.HoldEnded(new LockName("k1"), client.owner, "client 1", one, EndReason.RELEASED),
                        new Event.HoldEnded(new LockName("k2"), client.owner, "client 1", two, EndReason.RELEASED),
                        new Event.Acquired(
                                new LockName("k2"),
                                new LeaseOwner.OneShot("B"),
                                "",
                                next.hold().token(),
                                HoldMode.EXCLUSIVE,
                                ""),
                        new Event.SessionEnded(client.id, "client 1", EndReason.RELEASED));
        assertThat(client.close()).isEqualTo(new Outcome.NoSuchSession());
        assertThat(wait.again()).isEqualTo(new Outcome.NoSuchSession());
        assertThat(wait.currentOutcome()).isEqualTo(new Outcome.NoSuchSession());
    }

    @Test
    void grants_and_queue_answers_renew_the_lease_and_refusals_do_not() {
        var client = store.session(TTL);
        store.tries("held", "A", ofSeconds(100));
        store.pass(ofSeconds(3));
        client.tries("free");
        assertThat(remaining(client)).isEqualTo(TTL);
        store.pass(ofSeconds(3));
        var wait = client.waits("held");
        assertThat(remaining(client)).isEqualTo(TTL);
        store.pass(ofSeconds(3));
        wait.again();
        assertThat(remaining(client)).isEqualTo(TTL);
        store.pass(ofSeconds(3));
        client.tries("held");
        client.release("nothing");
        assertThat(remaining(client)).isEqualTo(ofSeconds(7));
        client.renew();
        assertThat(remaining(client)).isEqualTo(TTL);
    }

    @Test
    void a_second_opening_of_a_session_keeps_the_first_ttl() {
        var client = store.session(TTL);
        client.tries("k");
        store.pass(ofSeconds(4));
        var again =
                store.run(new Command.OpenSession(client.id, 0, ofSeconds(99).toNanos(), "other"));
        assertThat(again)
                .isEqualTo(new Outcome.SessionOpened(
                        new SessionView(client.id, "client 1", TTL.toNanos(), TTL.toNanos(), 1, 0, "", "")));
        assertThat(store.events()).isEmpty();
    }

    @Test
    void a_renewal_reports_missing_sessions_and_renews_the_others() {
        var one = store.session(TTL);
        var gone = store.session(ofSeconds(1));
        var two = store.session(TTL);
        var never = new SessionId(0, 0);
        store.pass(ofSeconds(1));
        assertThat(store.run(new Command.RenewSessions(List.of(gone.id, one.id, never, two.id, one.id))))
                .isEqualTo(new Outcome.SessionsRenewed(List.of(gone.id, never)));
        assertThat(remaining(one)).isEqualTo(TTL);
        assertThat(remaining(two)).isEqualTo(TTL);
    }

    @Test
    void a_session_and_a_one_shot_owner_are_never_the_same_owner() {
        var client = store.session(TTL);
        var held = client.tries("k");
        var namesake = store.tries("k", client.id.toString(), TTL);
        assertThat(namesake.answer).isInstanceOf(Outcome.Held.class);
        assertThat(store.release("k", client.id.toString())).isInstanceOf(Outcome.NotHeld.class);
        assertThat(store.renew("k", client.id.toString())).isInstanceOf(Outcome.NotHeld.class);
        assertThat(held.holds()).isTrue();
    }

    @Test
    void kubernetes_61151_a_session_does_not_get_a_lock_that_another_session_holds() {
        var one = store.session(TTL);
        var two = store.session(TTL);
        one.tries("k");
        assertThat(two.tries("k").answer).isInstanceOf(Outcome.Held.class);
        assertThat(two.release("k")).isInstanceOf(Outcome.NotHeld.class);
        assertThat(store.holder("k")).contains(one.id.toString());
    }

    @Test
    void an_expired_session_gets_no_lock_and_leaves_nothing_behind() {
        var client = store.session(TTL);
        store.pass(TTL);
        assertThat(client.tries("k").answer).isEqualTo(new Outcome.NoSuchSession());
        assertThat(client.release("k")).isEqualTo(new Outcome.NoSuchSession());
        assertThat(client.waits("k").giveUp()).isEqualTo(new Outcome.NoSuchSession());
        assertThat(store.isEmpty()).isTrue();
    }

    @Test
    void a_session_that_expires_in_the_entry_that_releases_the_lock_is_not_granted_it() {
        var client = store.session(ofSeconds(2));
        store.tries("k", "A", TTL);
        client.waits("k");
        var behind = store.waits("k", "B", TTL);
        store.passWithoutTick(ofSeconds(2));
        store.release("k", "A");
        assertThat(behind.holds()).isTrue();
        assertThat(client.lives()).isFalse();
    }

    @Test
    void the_id_of_an_ended_session_is_refused_while_it_is_remembered() {
        var client = store.session(ofSeconds(1));
        store.pass(ofSeconds(1));
        var anew = new Command.OpenSession(client.id, ofSeconds(1).toNanos(), TTL.toNanos(), "");
        assertThat(store.run(anew)).isEqualTo(new Outcome.NoSuchSession());
        assertThat(client.release("k")).isEqualTo(new Outcome.NoSuchSession());
        assertThat(store.table.session(client.id)).isEqualTo(Optional.empty());
    }

    private Duration remaining(TestStore.Client client) {
        return ofNanos(store.table.session(client.id).orElseThrow().remainingNanos());
    }
}
