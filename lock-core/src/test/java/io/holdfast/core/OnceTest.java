package io.holdfast.core;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofNanos;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.SessionId;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A request has one effect, even if it arrives several times or late (I6). */
class OnceTest {
    private static final Duration TTL = ofSeconds(10);

    private final TestStore store = new TestStore();

    @Test
    void hazelcast_7343_a_retry_gets_the_same_grant_while_the_hold_lasts_and_its_end_afterwards() {
        var a = store.tries("k", "A", TTL);
        FencingToken token = a.hold().token();
        assertThat(((Outcome.Granted) a.again()).hold().token()).isEqualTo(token);
        TestStore other = store.restarted();
        assertThat(((Outcome.Granted) other.run(a.command)).hold().token()).isEqualTo(token);
        other.pass(TTL);
        assertThat(other.run(a.command)).isEqualTo(new Outcome.Ended(EndReason.EXPIRED, Optional.of(token)));
        other.pass(ofMinutes(10));
        assertThat(other.run(a.command)).isEqualTo(new Outcome.TooLate());
        assertThat(other.isEmpty()).isTrue();
    }

    @Test
    void a_release_that_arrives_twice_ends_one_hold_and_gets_the_same_answer() {
        var a = store.tries("k", "A", TTL);
        var released = new Outcome.Released(a.hold().token());
        var release = store.releasing("k", "A");
        assertThat(store.run(release)).isEqualTo(released);
        var next = store.tries("k", "A", TTL);
        assertThat(store.run(release)).isEqualTo(released);
        assertThat(next.holds()).isTrue();
    }

    @Test
    void a_retry_of_a_release_without_a_hold_has_no_effect() {
        var release = store.releasing("k", "A");
        assertThat(store.run(release)).isEqualTo(new Outcome.NotHeld(Optional.empty()));
        var later = store.tries("k", "A", TTL);
        assertThat(store.run(release)).isInstanceOf(Outcome.NotHeld.class);
        assertThat(later.holds()).isTrue();
    }

    @Test
    void a_late_duplicate_of_a_refused_acquire_is_not_granted() {
        store.tries("k", "A", TTL);
        var b = store.tries("k", "B", TTL);
        assertThat(b.answer).isInstanceOf(Outcome.Held.class);
        store.release("k", "A");
        assertThat(b.again()).isEqualTo(new Outcome.Held(Optional.empty()));
        assertThat(store.isEmpty()).isTrue();
    }

    @Test
    void a_late_give_up_never_ends_a_hold() {
        store.tries("k", "A", TTL);
        var b = store.waits("k", "B", TTL);
        store.release("k", "A");
        assertThat(b.giveUp()).isInstanceOf(Outcome.Granted.class);
        assertThat(b.holds()).isTrue();
        FencingToken token = b.hold().token();
        store.release("k", "B");
        assertThat(b.giveUp()).isEqualTo(new Outcome.Ended(EndReason.RELEASED, Optional.of(token)));
    }

    @Test
    void a_request_older_than_the_time_window_is_refused() {
        var early = store.asking("k", "A", TTL, TTL);
        var next = store.asking("k", "B", TTL, TTL);
        store.passWithoutTick(ofSeconds(60).plusNanos(1));
        assertThat(store.run(early)).isEqualTo(new Outcome.TooLate());
        assertThat(store.run(new Command.GiveUp(early.owner(), early.name(), early.request())))
                .isEqualTo(new Outcome.TooLate());
        assertThat(store.run(next)).isEqualTo(new Outcome.TooLate());
        var just = store.asking("k", "C", TTL, TTL);
        store.passWithoutTick(ofSeconds(60));
        assertThat(store.run(just)).isInstanceOf(Outcome.Granted.class);
    }

    @Test
    void a_request_with_an_issue_time_in_the_future_is_refused() {
        var template = store.asking("k", "A", TTL, TTL);
        var ahead = new RequestIdentity.Identified(new RequestId(5, 5), 1);
        assertThat(store.run(new Command.Acquire(template.owner(), template.name(), ahead, template.ttlNanos(), 0, "")))
                .isEqualTo(new Outcome.TooLate());
        assertThat(store.run(new Command.OpenSession(new SessionId(5, 5), 1, TTL.toNanos(), "")))
                .isEqualTo(new Outcome.TooLate());
        assertThat(store.isEmpty()).isTrue();
    }

    @Test
    void a_full_history_removes_its_oldest_request_and_refuses_requests_of_the_same_age() {
        TestStore small = new TestStore(TestLimits.of(100, 100, 100, 100, 2, 60_000_000_000L, 100, 1_000, 1 << 20));
        var one = small.tries("k1", "A", TTL);
        small.release("k1", "A"); // remembers two requests: the acquire and its release
        var stuck = small.asking("k2", "A", TTL, TTL);
        small.passWithoutTick(ofNanos(1));
        var stuckLess = small.asking("k3", "A", TTL, TTL);
        small.tries("k4", "A", TTL);
        small.release("k4", "A"); // removes both requests of the first owner
        assertThat(one.again()).isEqualTo(new Outcome.TooLate());
        assertThat(small.run(stuck)).isEqualTo(new Outcome.TooLate());
        assertThat(small.run(stuckLess)).isInstanceOf(Outcome.Granted.class);
    }

    @Test
    void retries_of_current_holds_and_waiters_are_recognized_even_if_the_history_is_full() {
        TestStore small = new TestStore(TestLimits.of(100, 100, 100, 100, 1, 1_000_000_000L, 100, 1_000, 1 << 20));
        var holder = small.tries("k", "A", ofMinutes(10));
        var waiter = small.waits("k", "B", ofMinutes(10));
        small.pass(ofMinutes(5));
        for (int i = 0; i < 5; i++) {
            small.tries("other", "C", TTL);
            small.release("other", "C");
        }
        assertThat(holder.again()).isInstanceOf(Outcome.Granted.class);
        assertThat(waiter.again()).isInstanceOf(Outcome.Queued.class);
        assertThat(waiter.giveUp()).isEqualTo(new Outcome.Ended(EndReason.GAVE_UP, Optional.empty()));
    }

    @Test
    void ratis_915_a_session_remembers_unconfirmed_answers_until_it_ends() {
        var client = store.session(ofMinutes(30));
        var acquire = client.tries("k");
        FencingToken token = acquire.hold().token();
        var release = client.releasing("k");
        store.run(release);
        store.pass(ofMinutes(20)); // longer than requests are remembered by id
        assertThat(acquire.again()).isEqualTo(new Outcome.Ended(EndReason.RELEASED, Optional.of(token)));
        assertThat(store.run(release)).isEqualTo(new Outcome.Released(token));
        client.seenUpTo = 1;
        client.release("k");
        assertThat(acquire.again()).isEqualTo(new Outcome.AlreadyAnswered());
        assertThat(acquire.currentOutcome()).isEqualTo(new Outcome.AlreadyAnswered());
        assertThat(store.run(release)).isEqualTo(new Outcome.Released(token)); // the client has not confirmed that one
        assertThat(store.lock("k")).isEmpty();
    }

    @Test
    void an_older_copy_of_a_request_does_not_lower_the_confirmed_number() {
        var client = store.session(TTL);
        var first = client.tries("k"); // confirms nothing
        client.seenUpTo = 1;
        client.release("k");
        client.seenUpTo = 0;
        client.release("other"); // an older copy that arrives later
        assertThat(first.again()).isEqualTo(new Outcome.AlreadyAnswered());
    }

    @Test
    void the_end_of_a_hold_ends_all_requests_that_it_answers() {
        var client = store.session(TTL);
        var first = client.tries("k");
        var anew = client.waits("k");
        assertThat(anew.token()).isEqualTo(first.token());
        FencingToken token = anew.hold().token();
        client.release("k");
        var ended = new Outcome.Ended(EndReason.RELEASED, Optional.of(token));
        assertThat(first.again()).isEqualTo(ended);
        assertThat(anew.again()).isEqualTo(ended);
        assertThat(store.lock("k")).isEmpty();
    }

    @Test
    void a_request_number_without_a_session_and_the_id_of_another_request_do_no_harm() {
        var noSession = new LeaseOwner.OneShot("A");
        var number = new RequestIdentity.Numbered(1, 0);
        var k = new LockName("k");
        assertThat(store.run(new Command.Acquire(noSession, k, number, TTL.toNanos(), 0, "")))
                .isEqualTo(new Outcome.NoSuchSession());
        assertThat(store.run(new Command.GiveUp(noSession, k, number))).isEqualTo(new Outcome.NoSuchSession());
        assertThat(store.run(new Command.Release(noSession, k, number, Optional.empty())))
                .isEqualTo(new Outcome.NoSuchSession());
        assertThat(store.isEmpty()).isTrue();

        var a = store.tries("k", "A", TTL);
        FencingToken token = a.hold().token();
        var withSameTag = new Command.Release(noSession, k, a.command.request(), Optional.empty());
        assertThat(store.run(withSameTag)).isEqualTo(new Outcome.Released(token));
        assertThat(store.run(withSameTag)).isEqualTo(new Outcome.Ended(EndReason.RELEASED, Optional.of(token)));
        assertThat(a.again()).isEqualTo(new Outcome.Ended(EndReason.RELEASED, Optional.of(token)));
    }
}
