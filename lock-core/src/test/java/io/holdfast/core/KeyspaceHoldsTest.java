package io.holdfast.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.image.ImageKey;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.view.TokenStatus;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Keys of another protocol and locks exclude each other. */
class KeyspaceHoldsTest {
    private static final Duration TTL = Duration.ofSeconds(10);

    private final TestStore store = raised(Limits.DEFAULT);

    private static TestStore raised(Limits limits) {
        TestStore store = new TestStore(limits, List.of(FakeKeyspace.TYPE));
        store.run(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST));
        return store;
    }

    private String run(String command) {
        return run(store, command);
    }

    private static String run(TestStore store, String command) {
        return ((Outcome.KeyspaceReply) store.run(new Command.OnKeyspace("fake", new Bytes(command))))
                .reply()
                .latin1();
    }

    private long set(String arguments) {
        String reply = run("set " + arguments);
        assertThat(reply).startsWith("token ");
        return Long.parseLong(reply.substring("token ".length()));
    }

    @Test
    void a_key_is_a_hold_of_the_lock_with_its_name() {
        long token = set("order redis-1 10000");

        assertThat(store.holder("order")).contains("redis-1");
        assertThat(store.check("order", token)).isInstanceOf(TokenStatus.Current.class);
        assertThat(store.tries("order", "java", TTL).holds()).isFalse();
        assertThat(run("delete order")).isEqualTo("deleted");
        assertThat(store.tries("order", "java", TTL).token()).isGreaterThan(token);
    }

    @Test
    void a_lock_of_another_client_prevents_the_key() {
        store.tries("order", "java", TTL);
        assertThat(run("set order redis-1")).isEqualTo("held by java");

        store.pass(TTL);
        set("order redis-1");
    }

    @Test
    void a_shared_lock_and_a_lock_delay_prevent_the_key() {
        store.shares("shared", "java", TTL);
        assertThat(run("set shared redis-1")).isEqualTo("held by java");

        store.triesOn(new HoldTerms(HoldMode.EXCLUSIVE, "", TTL.toNanos()), "delayed", "java", TTL);
        store.pass(TTL);
        assertThat(run("set delayed redis-1")).isEqualTo("held by lock-delay");
    }

    @Test
    void a_waiting_client_gets_the_lock_of_a_deleted_and_of_an_expired_key() {
        set("a redis-1");
        set("b redis-1 5000");
        TestStore.SentAcquire first = store.waits("a", "java", TTL);
        TestStore.SentAcquire second = store.waits("b", "java", TTL);
        assertThat(first.waits() && second.waits()).isTrue();

        run("delete a");
        store.pass(Duration.ofSeconds(5));

        assertThat(first.holds()).isTrue();
        assertThat(second.holds()).isTrue();
        assertThat(run("delete b")).isEqualTo("missing");
        assertThat(second.holds()).isTrue();
    }

    @Test
    void a_key_that_one_command_deletes_and_creates_again_is_never_free() {
        long before = set("order redis-1");
        TestStore.SentAcquire waiting = store.waits("order", "java", Duration.ofHours(1));

        assertThat(run("recreate order redis-2")).startsWith("token ");

        assertThat(waiting.waits()).isTrue();
        assertThat(store.holder("order")).contains("redis-2");
        assertThat(store.check("order", before)).isInstanceOf(TokenStatus.Stale.class);
        assertThat(store.events()).hasExactlyElementsOfTypes(Event.HoldEnded.class, Event.Acquired.class);
    }

    @Test
    void a_lock_client_with_the_same_owner_name_cannot_change_the_key() {
        set("order same 10000");

        assertThat(store.release("order", "same")).isInstanceOf(Outcome.NotHeld.class);
        assertThat(store.renew("order", "same")).isInstanceOf(Outcome.NotHeld.class);
        assertThat(store.tries("order", "same", TTL).answer).isInstanceOf(Outcome.Held.class);
        assertThat(store.run(store.handingOff("order", "same", "other", TTL))).isInstanceOf(Outcome.NotHeld.class);
        assertThat(run("delete order")).isEqualTo("deleted");
    }

    @Test
    void a_revoked_key_is_deleted_at_once_and_its_hold_stays_for_the_grace_period() {
        long token = set("order redis-1");
        store.run(store.revoking("order", token, Duration.ofSeconds(1)));
        assertThat(run("set order redis-2")).isEqualTo("held by redis-1");

        store.pass(Duration.ofSeconds(1));

        assertThat(store.lock("order")).isEmpty();
        set("order redis-2");
    }

    @Test
    void a_key_can_expire_earlier_or_never() {
        set("order redis-1");
        assertThat(store.table.nextDeadlineNanos()).isEmpty();
        store.pass(Duration.ofDays(1000));
        assertThat(store.holder("order")).contains("redis-1");

        run("expire order 50");
        assertThat(store.table.nextDeadlineNanos())
                .isEqualTo(OptionalLong.of(Duration.ofDays(1000).plusMillis(50).toNanos()));
        store.pass(Duration.ofMillis(50));
        assertThat(store.isEmpty()).isTrue();
    }

    @Test
    void keys_count_in_the_limits_of_the_store() {
        TestStore small = raised(Limits.DEFAULT.with(Limit.LOCKS, 1));
        run(small, "set a redis-1");
        assertThat(run(small, "set b redis-1")).isEqualTo("at most 1 locks of the store");
        run(small, "delete a");
        assertThat(run(small, "set b redis-1")).startsWith("token ");
        run(small, "delete b");
        assertThat(small.isEmpty()).isTrue();
    }

    @Test
    void a_store_below_the_feature_level_refuses_commands() {
        TestStore old = new TestStore(Limits.DEFAULT, List.of(FakeKeyspace.TYPE));
        old.run(new Command.RaiseFeatureLevel(ReplayLevels.KEYSPACES - 1));
        String before = old.table.digest();

        assertThat(old.run(new Command.OnKeyspace("fake", new Bytes("set a b"))))
                .isEqualTo(new Outcome.FeatureLevelTooLow(ReplayLevels.KEYSPACES, ReplayLevels.KEYSPACES - 1));
        assertThat(old.table.digest()).isEqualTo(before);
    }

    @Test
    void a_restored_store_continues_with_the_same_keys() {
        set("a redis-1 5000");
        set("b redis-1");
        set("c redis-1");
        store.save();
        run("delete c");
        store.waits("a", "java", TTL);
        run("expire b 7000");

        TestStore restored = store.restored();
        TestStore replayed = store.restarted();

        assertThat(store.saved.records).doesNotContainKey(new ImageKey.OfKeyspace("fake", "c"));
        assertThat(store.saved.records.values()).containsExactlyElementsOf(store.table.images());
        for (TestStore one : List.of(store, restored, replayed)) {
            one.pass(Duration.ofSeconds(6));
            assertThat(one.holder("a")).contains("java");
            assertThat(run(one, "delete b")).isEqualTo("deleted");
            assertThat(run(one, "set b redis-2 100")).startsWith("token ");
        }
        assertThat(restored.table.digest()).isEqualTo(store.table.digest());
        assertThat(replayed.table.digest()).isEqualTo(store.table.digest());
        assertThat(restored.lock("b")).isEqualTo(store.lock("b"));
    }

    @Test
    void a_snapshot_with_an_unknown_keyspace_is_refused() {
        set("a redis-1");
        store.save();
        assertThatThrownBy(() -> store.saved.restore(Limits.DEFAULT))
                .hasMessage("this program does not support keyspace fake");
        assertThat(store.table.lock(new LockName("a"), 0)).isPresent();
    }
}
