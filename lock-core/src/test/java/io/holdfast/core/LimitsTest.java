package io.holdfast.core;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.image.StoreImage;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FinishedRequest;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.SessionId;
import io.holdfast.core.view.LimitView;
import io.holdfast.core.view.SessionView;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

/** Each limit of a store: it can be reached, but not exceeded, and there is room again afterwards. */
class LimitsTest {
    private static final Limits WIDE = TestLimits.of(99, 99, 99, 99, 99, 60_000_000_000L, 99, 1_000, 1 << 20);
    private static final Duration TTL = ofSeconds(10);

    @Test
    void leases_of_the_store() {
        TestStore store = new TestStore(TestLimits.of(3, 9, 9, 9, 9, 60_000_000_000L, 9, 1_000, 1 << 20));
        var client = store.session(TTL);
        store.tries("k1", "A", TTL);
        store.waits("k1", "B", TTL);
        var refused = new Outcome.LimitReached("leases of the store", 3);
        var c = store.waits("k1", "C", TTL);
        assertThat(c.answer).isEqualTo(refused);
        assertThat(store.session(TTL).opened).isEqualTo(refused);
        assertThat(client.tries("k2").answer).isInstanceOf(Outcome.Granted.class); // needs no lease of its own
        assertThat(store.table.leaseCount()).isEqualTo(3);
        store.release("k1", "A");
        assertThat(c.again()).isInstanceOf(Outcome.Queued.class); // nothing was changed, so it may be sent again
    }

    @Test
    void waiters_of_one_lock() {
        TestStore store = new TestStore(TestLimits.of(9, 2, 9, 9, 9, 60_000_000_000L, 9, 1_000, 1 << 20));
        store.tries("k", "A", TTL);
        var b = store.waits("k", "B", TTL);
        store.waits("k", "C", TTL);
        var d = store.waits("k", "D", TTL);
        assertThat(d.answer).isEqualTo(new Outcome.LimitReached("waiters of one lock", 2));
        assertThat(store.table.leaseCount()).isEqualTo(3); // the refused request left no lease
        assertThat(store.tries("k", "E", TTL).answer).isInstanceOf(Outcome.Held.class);
        assertThat(b.again()).isInstanceOf(Outcome.Queued.class);
        b.giveUp();
        assertThat(d.again()).isInstanceOf(Outcome.Queued.class);
    }

    @Test
    void locks_of_one_session_held_or_waited_for() {
        TestStore store = new TestStore(TestLimits.of(9, 9, 2, 9, 9, 60_000_000_000L, 9, 1_000, 1 << 20));
        var client = store.session(TTL);
        store.tries("k2", "A", TTL);
        client.tries("k1");
        var wait = client.waits("k2");
        assertThat(client.tries("k3").answer).isEqualTo(new Outcome.LimitReached("locks of one session", 2));
        assertThat(client.tries("k1").answer).isInstanceOf(Outcome.Granted.class);
        wait.giveUp();
        assertThat(client.tries("k3").answer).isInstanceOf(Outcome.Granted.class);
        assertThat(store.session(TTL).tries("k4").answer).isInstanceOf(Outcome.Granted.class);
    }

    @Test
    void answers_that_a_client_has_not_confirmed() {
        TestStore store = new TestStore(TestLimits.of(9, 9, 9, 2, 9, 60_000_000_000L, 9, 1_000, 1 << 20));
        var client = store.session(TTL);
        var held = client.tries("k");
        client.release("nothing");
        client.release("nothing");
        var refused = new Outcome.LimitReached("unacknowledged responses per session", 2);
        assertThat(client.release("k")).isEqualTo(refused);
        assertThat(client.tries("other").answer).isEqualTo(refused);
        assertThat(held.again()).isInstanceOf(Outcome.Granted.class); // a retry is not a new request
        client.seenUpTo = 3;
        assertThat(client.release("k")).isInstanceOf(Outcome.Released.class);
        assertThat(client.tries("other").answer).isInstanceOf(Outcome.Granted.class);
    }

    @Test
    void requests_that_one_hold_or_waiter_answers() {
        TestStore store = new TestStore();
        var client = store.session(TTL);
        for (int i = 0; i < 64; i++) {
            assertThat(client.tries("k").answer).isInstanceOf(Outcome.Granted.class);
        }
        assertThat(client.tries("k").answer)
                .isEqualTo(new Outcome.LimitReached("open acquires of one session for one lock", 64));
        client.seenUpTo = 1;
        assertThat(client.tries("k").answer).isInstanceOf(Outcome.Granted.class);
    }

    @Test
    void leases_and_waits_that_one_entry_sweeps() {
        TestStore store = new TestStore(TestLimits.of(99, 99, 9, 9, 99, 60_000_000_000L, 4, 1_000, 1 << 20));
        for (int i = 0; i < 6; i++) {
            store.tries("k" + i, "A", ofSeconds(1));
            store.asks("k" + i, "B", ofSeconds(3), ofSeconds(1));
        }
        store.passWithoutTick(ofSeconds(1));
        for (int left = 8; left >= 0; left -= 4) {
            store.tick();
            assertThat(store.table.nextDeadlineNanos().isPresent()).isEqualTo(left > 0);
        }
        assertThat(store.events()).hasSize(4);
        assertThat(store.isEmpty()).isTrue();
    }

    @Test
    void finished_requests_and_ended_sessions_that_are_remembered() {
        State state = new State(TestLimits.of(99, 99, 9, 9, 3, 60_000_000_000L, 4, 1_000, 1 << 20), StoreImage.NEW);
        var finished = state.finished.of(new RequestIdentity.Identified(0, 0, 0), 1);
        for (int i = 0; i < 10; i++) {
            finished.remember(new RequestId(0, i), FinishedRequest.of(FinishedRequest.Answer.HELD), i);
            state.endedSessions.remember(new SessionId(0, i), EndReason.EXPIRED, i);
        }
        assertThat(finished.size()).isEqualTo(3);
        assertThat(state.endedSessions.size()).isEqualTo(3);
        assertThat(finished.find(new RequestId(0, 6))).isEqualTo(Optional.empty());
        assertThat(finished.covers(6, 9)).isFalse();
        assertThat(finished.covers(7, 9)).isTrue();
        finished.forgetOld(60_000_000_009L);
        assertThat(finished.size()).isEqualTo(1);
    }

    @Test
    void a_session_above_the_limit_is_refused_until_another_ends() {
        TestStore store = TestStore.raised(WIDE.with(Limit.SESSIONS, 2));
        var one = store.session(TTL);
        store.session(TTL);
        assertThat(store.session(TTL).opened).isEqualTo(new Outcome.LimitReached("sessions of the store", 2));
        assertThat(store.run(new Command.OpenSession(one.id, 0, TTL.toNanos(), "")))
                .as("an open request")
                .isInstanceOf(Outcome.SessionOpened.class);
        one.close();
        assertThat(store.session(TTL).opened).isInstanceOf(Outcome.SessionOpened.class);
    }

    @Test
    void a_lock_above_the_limit_is_refused_until_another_is_free() {
        TestStore store = TestStore.raised(WIDE.with(Limit.LOCKS, 2));
        store.tries("a", "A", TTL);
        store.tries("b", "A", TTL);
        assertThat(store.tries("c", "A", TTL).answer).isEqualTo(new Outcome.LimitReached("locks of the store", 2));
        assertThat(store.run(store.acquiringAll("S", TTL, TestStore.FOREVER, "a", "c")))
                .isEqualTo(new Outcome.LimitReached("locks of the store", 2));
        assertThat(store.waits("a", "B", TTL).waits()).as("an existing name").isTrue();
        store.release("b", "A");
        assertThat(store.tries("c", "A", TTL).holds()).isTrue();
    }

    @Test
    void a_full_namespace_does_not_affect_other_namespaces() {
        TestStore store = TestStore.raised(WIDE.with(Limit.LOCKS_PER_NAMESPACE, 2));
        store.tries("orders/1", "A", TTL);
        store.tries("orders/2", "A", TTL);
        var full = new Outcome.LimitReached("locks of one namespace", 2);
        assertThat(store.tries("orders/3", "A", TTL).answer).isEqualTo(full);
        assertThat(store.tries("orders/3/4", "A", TTL).answer).isEqualTo(full);
        assertThat(store.tries("orders", "A", TTL).holds())
                .as("a different name")
                .isTrue();
        assertThat(store.tries("orders-2/1", "A", TTL).holds()).isTrue();
        assertThat(store.run(store.acquiringAll("S", TTL, TestStore.FOREVER, "x/1", "x/2", "x/3")))
                .isEqualTo(full);
        store.release("orders/1", "A");
        assertThat(store.restored().tries("orders/3", "A", TTL).holds()).isTrue();
        assertThat(store.tries("orders/3", "A", TTL).holds()).isTrue();
        assertThat(store.tries("orders/4", "A", TTL).answer).isEqualTo(full);
    }

    @Test
    void a_set_that_exceeds_the_limit_is_refused_completely() {
        TestStore store = TestStore.raised(WIDE.with(Limit.LOCKS_PER_SET, 2));
        assertThat(store.run(store.acquiringAll("S", TTL, TestStore.FOREVER, "a", "b", "c")))
                .isEqualTo(new Outcome.LimitReached("locks of one set", 2));
        assertThat(store.lock("a")).isEmpty();
        assertThat(store.run(store.acquiringAll("S", TTL, TestStore.FOREVER, "a", "b")))
                .isInstanceOf(Outcome.GrantedAll.class);
    }

    @Test
    void at_feature_level_1_only_the_limits_of_the_first_version_apply() {
        TestStore old =
                new TestStore(WIDE.with(Limit.SESSIONS, 1).with(Limit.LOCKS, 1).with(Limit.LOCKS_PER_NAMESPACE, 1));
        old.session(TTL);
        assertThat(old.session(TTL).opened).isInstanceOf(Outcome.SessionOpened.class);
        old.tries("a", "A", TTL);
        assertThat(old.tries("b", "A", TTL).holds()).isTrue();
    }

    @Test
    void the_metadata_of_a_session_is_stored_returned_and_limited() {
        TestStore store = TestStore.raised();
        var id = new SessionId(3, 3);
        assertThat(store.run(new Command.OpenSession(id, 0, TTL.toNanos(), "host-3", "{\"pod\": 7}", "orders", "")))
                .isEqualTo(new Outcome.SessionOpened(
                        new SessionView(id, "host-3", TTL.toNanos(), TTL.toNanos(), 0, 0, "{\"pod\": 7}", "orders")));
        assertThat(store.restored().table.session(id)).isEqualTo(store.table.session(id));
        assertThat(Bounds.metadata("x".repeat(Bounds.MAX_METADATA_BYTES))).isEmpty();
        assertThat(Bounds.metadata("x".repeat(Bounds.MAX_METADATA_BYTES + 1))
                        .orElseThrow()
                        .message())
                .contains("metadata", "0 to 1024 bytes");
        assertThat(new TestStore().run(new Command.OpenSession(id, 0, TTL.toNanos(), "", "m", "", "")))
                .isEqualTo(new Outcome.FeatureLevelTooLow(2, 1));
    }

    @Test
    void the_sessions_of_one_namespace_do_not_affect_those_of_others() {
        TestStore store = TestStore.raised(WIDE.with(Limit.SESSIONS_PER_NAMESPACE, 1));
        assertThat(store.run(opening(1, "orders"))).isInstanceOf(Outcome.SessionOpened.class);
        var full = new Outcome.LimitReached("sessions of one namespace", 1);
        assertThat(store.run(opening(2, "orders"))).isEqualTo(full);
        assertThat(store.restored().run(opening(2, "orders"))).isEqualTo(full);
        assertThat(store.run(opening(3, "mail"))).isInstanceOf(Outcome.SessionOpened.class);
        assertThat(store.run(opening(4, ""))).isInstanceOf(Outcome.SessionOpened.class);
        assertThat(store.run(opening(5, ""))).as("no lock").isInstanceOf(Outcome.SessionOpened.class);
        store.run(new Command.CloseSession(new SessionId(0, 1)));
        assertThat(store.run(opening(2, "orders"))).isInstanceOf(Outcome.SessionOpened.class);
    }

    private static Command opening(int id, String namespace) {
        return new Command.OpenSession(new SessionId(0, id), 0, TTL.toNanos(), "", "", namespace, "");
    }

    @Test
    void a_lowered_limit_does_not_remove_existing_objects() {
        TestStore store = TestStore.raised();
        store.tries("a", "A", TTL);
        store.tries("b", "A", TTL);
        var lower = new Command.SetLimit(Limit.LOCKS, 1, new RequestIdentity.Identified(new RequestId(9, 1), 0));
        assertThat(store.run(lower)).isEqualTo(new Outcome.LimitSet(Limit.LOCKS, 1));
        assertThat(store.lock("b")).isPresent();
        var full = new Outcome.LimitReached("locks of the store", 1);
        assertThat(store.tries("c", "A", TTL).answer).isEqualTo(full);
        assertThat(store.restored().tries("c", "A", TTL).answer)
                .as("after a snapshot")
                .isEqualTo(full);
        store.run(new Command.SetLimit(Limit.LOCKS, 3, new RequestIdentity.Identified(new RequestId(9, 2), 0)));
        assertThat(store.run(lower)).as("a late duplicate").isEqualTo(new Outcome.LimitSet(Limit.LOCKS, 3));
        assertThat(store.tries("c", "A", TTL).holds()).isTrue();
    }

    @Test
    void limits_are_returned_with_their_current_use() {
        TestStore store = TestStore.raised();
        store.tries("orders/1", "A", TTL);
        store.tries("mail/1", "A", TTL);
        store.tries("orders/2", "A", TTL);
        assertThat(store.table.limits())
                .hasSize(Limit.values().length)
                .contains(
                        new LimitView(
                                Limit.LEASES,
                                Limit.LEASES.usual(),
                                Limit.LEASES.usual(),
                                OptionalInt.of(3),
                                Optional.empty()),
                        new LimitView(
                                Limit.LOCKS_PER_NAMESPACE,
                                Limit.LOCKS_PER_NAMESPACE.usual(),
                                Limit.LOCKS_PER_NAMESPACE.usual(),
                                OptionalInt.of(2),
                                Optional.of("orders")),
                        new LimitView(
                                Limit.WAITERS_PER_LOCK,
                                Limit.WAITERS_PER_LOCK.usual(),
                                Limit.WAITERS_PER_LOCK.usual(),
                                OptionalInt.empty(),
                                Optional.empty()));
    }
}
