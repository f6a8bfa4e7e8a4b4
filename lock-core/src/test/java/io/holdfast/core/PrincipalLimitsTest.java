package io.holdfast.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.model.SessionId;
import io.holdfast.core.view.LimitView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The limits for all clients of one principal. */
class PrincipalLimitsTest {
    private static final Duration TTL = Duration.ofSeconds(10);
    private static final Outcome FULL = new Outcome.LimitReached("locks of one principal", 2);

    private final TestStore store = new TestStore(
            Limits.DEFAULT.with(Limit.LOCKS_PER_PRINCIPAL, 2).with(Limit.SESSIONS_PER_PRINCIPAL, 1),
            List.of(FakeKeyspace.TYPE));

    PrincipalLimitsTest() {
        store.run(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST));
    }

    private Command.Acquire acquiring(String principal, String name, String owner) {
        return acquiring(principal, name, new LeaseOwner.OneShot(owner));
    }

    private Command.Acquire acquiring(String principal, String name, LeaseOwner owner) {
        return new Command.Acquire(
                owner,
                new LockName(name),
                store.request(),
                TTL.toNanos(),
                TestStore.FOREVER.toNanos(),
                "",
                HoldTerms.PLAIN,
                false,
                principal);
    }

    private Outcome acquire(String principal, String name, String owner) {
        return store.run(acquiring(principal, name, owner));
    }

    private Outcome open(int id, String principal) {
        return store.run(new Command.OpenSession(new SessionId(0, id), 0, TTL.toNanos(), "", "", "", principal));
    }

    private static LeaseOwner session(int id) {
        return new LeaseOwner.OfSession(new SessionId(0, id));
    }

    @Test
    void held_and_awaited_locks_count_until_they_are_released_or_expire() {
        acquire("shop", "a", "A");
        assertThat(acquire("shop", "a", "B")).isInstanceOf(Outcome.Queued.class);
        assertThat(acquire("shop", "c", "C")).isEqualTo(FULL);
        assertThat(acquire("mail", "c", "C")).isInstanceOf(Outcome.Granted.class);
        assertThat(acquire("", "d", "C")).as("no credentials").isInstanceOf(Outcome.Granted.class);

        store.release("a", "A");
        assertThat(store.holder("a")).as("counts as before").contains("B");
        assertThat(acquire("shop", "e", "E")).isInstanceOf(Outcome.Granted.class);
        assertThat(acquire("shop", "f", "F")).isEqualTo(FULL);

        store.pass(TTL);
        assertThat(acquire("shop", "f", "F")).isInstanceOf(Outcome.Granted.class);
        assertThat(acquire("shop", "g", "G")).isInstanceOf(Outcome.Granted.class);
        assertThat(acquire("shop", "h", "H")).isEqualTo(FULL);
    }

    @Test
    void the_locks_of_a_session_count_for_the_principal_that_opened_it() {
        open(1, "shop");
        store.run(acquiring("mail", "a", session(1)));
        acquire("shop", "b", "B");
        assertThat(store.run(acquiring("mail", "c", session(1)))).isEqualTo(FULL);

        store.run(new Command.CloseSession(new SessionId(0, 1)));
        assertThat(acquire("shop", "c", "C")).isInstanceOf(Outcome.Granted.class);
    }

    @Test
    void a_set_counts_with_all_its_locks_while_it_waits_too() {
        store.tries("a", "other", TTL);
        assertThat(store.run(acquiringAll("a", "b", "c"))).isEqualTo(FULL);
        assertThat(store.run(acquiringAll("a", "b"))).isInstanceOf(Outcome.Queued.class);
        assertThat(acquire("shop", "c", "C")).isEqualTo(FULL);

        store.release("a", "other");
        assertThat(acquire("shop", "c", "C")).isEqualTo(FULL);
        store.run(store.releasingAll("set", "a", "b"));
        assertThat(acquire("shop", "c", "C")).isInstanceOf(Outcome.Granted.class);
    }

    private Command acquiringAll(String... names) {
        return new Command.AcquireAll(
                new LeaseOwner.OneShot("set"),
                Stream.of(names)
                        .map(name -> new RequestedLock(new LockName(name), HoldTerms.PLAIN))
                        .toList(),
                store.request(),
                TTL.toNanos(),
                TestStore.FOREVER.toNanos(),
                "",
                false,
                "shop");
    }

    @Test
    void a_session_above_the_limit_is_refused_until_another_ends() {
        Outcome full = new Outcome.LimitReached("sessions of one principal", 1);
        assertThat(open(1, "shop")).isInstanceOf(Outcome.SessionOpened.class);
        assertThat(open(1, "shop")).as("a retry").isInstanceOf(Outcome.SessionOpened.class);
        assertThat(open(2, "shop")).isEqualTo(full);
        assertThat(open(3, "mail")).isInstanceOf(Outcome.SessionOpened.class);
        assertThat(open(4, "")).isInstanceOf(Outcome.SessionOpened.class);
        assertThat(open(5, "")).as("no credentials").isInstanceOf(Outcome.SessionOpened.class);

        store.pass(TTL);
        assertThat(open(2, "shop")).isInstanceOf(Outcome.SessionOpened.class);
    }

    @Test
    void a_hand_off_counts_for_the_new_session_and_otherwise_changes_nothing() {
        open(1, "shop");
        open(2, "mail");
        acquire("shop", "a", "A");
        acquire("shop", "b", "B");

        store.run(store.handingOff("a", new LeaseOwner.OneShot("A"), session(1), TTL));
        assertThat(store.holder("a"))
                .as("within the principal")
                .contains(session(1).toString());
        store.run(store.handingOff("b", new LeaseOwner.OneShot("B"), new LeaseOwner.OneShot("B2"), TTL));
        assertThat(acquire("shop", "c", "C")).isEqualTo(FULL);

        store.run(store.handingOff("b", new LeaseOwner.OneShot("B2"), session(2), TTL));
        assertThat(acquire("shop", "c", "C")).isInstanceOf(Outcome.Granted.class);
        acquire("mail", "d", "D");
        assertThat(store.run(store.handingOff("c", new LeaseOwner.OneShot("C"), session(2), TTL)))
                .isEqualTo(FULL);
    }

    @Test
    void the_keys_of_a_keyspace_count_too() {
        acquire("shop", "a", "A");
        assertThat(set("b")).startsWith("token");
        assertThat(set("c")).isEqualTo("at most 2 locks of one principal");

        store.run(new Command.OnKeyspace("fake", new Bytes("delete b")));
        assertThat(set("c")).startsWith("token");
        assertThat(acquire("shop", "d", "D")).isEqualTo(FULL);
    }

    private String set(String name) {
        return ((Outcome.KeyspaceReply)
                        store.run(new Command.OnKeyspace("fake", new Bytes("set-as " + name + " redis shop"))))
                .reply()
                .latin1();
    }

    @Test
    void a_restored_store_has_the_same_counts() {
        open(1, "shop");
        store.run(acquiring("", "a", session(1)));
        acquire("shop", "a", "B");
        set("other");
        acquire("mail", "c", "C");

        TestStore restored = store.restored();
        assertThat(restored.table.digest()).isEqualTo(store.table.digest());
        assertThat(restored.table.limits())
                .isEqualTo(store.table.limits())
                .contains(
                        new LimitView(
                                Limit.LOCKS_PER_PRINCIPAL,
                                2,
                                Limit.LOCKS_PER_PRINCIPAL.usual(),
                                OptionalInt.of(2),
                                Optional.of("shop")),
                        new LimitView(
                                Limit.SESSIONS_PER_PRINCIPAL,
                                1,
                                Limit.SESSIONS_PER_PRINCIPAL.usual(),
                                OptionalInt.of(1),
                                Optional.of("shop")));
        assertThat(restored.run(acquiring("shop", "d", "D"))).isEqualTo(FULL);
    }

    @Test
    void below_their_feature_level_no_log_entry_has_a_principal() {
        TestStore old = new TestStore(Limits.DEFAULT);
        old.run(new Command.RaiseFeatureLevel(ReplayLevels.PRINCIPALS - 1));
        Outcome tooLow = new Outcome.FeatureLevelTooLow(ReplayLevels.PRINCIPALS, ReplayLevels.PRINCIPALS - 1);
        RequestIdentity.Identified request = new RequestIdentity.Identified(new RequestId(9, 1), 0);

        assertThat(old.run(acquiring("shop", "a", "A"))).isEqualTo(tooLow);
        assertThat(old.run(acquiringAll("a", "b"))).isEqualTo(tooLow);
        assertThat(old.run(new Command.SetLimit(Limit.LOCKS_PER_PRINCIPAL, 1, request)))
                .isEqualTo(tooLow);
        assertThat(old.run(acquiring("", "a", "A"))).isInstanceOf(Outcome.Granted.class);
    }
}
