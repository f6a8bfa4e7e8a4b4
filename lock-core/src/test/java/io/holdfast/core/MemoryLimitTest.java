package io.holdfast.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.view.LimitView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The limit for the memory of the store (invariant I8). */
class MemoryLimitTest {
    private static final Duration TTL = Duration.ofHours(1);
    private static final long MIB = 1 << 20;
    private static final Outcome FULL = new Outcome.LimitReached("MiB of memory for the store", 1);
    private static final HoldTerms LARGE = HoldTerms.PLAIN.withValue("\u20ac" + "x".repeat(4_093));

    private final TestStore store = TestStore.raised(Limits.DEFAULT.with(Limit.STORE_MIB, 1));

    /** Takes large locks until one is refused, and then opens sessions, which are smaller. */
    private static void fillUp(TestStore store) {
        fill(store, 1_000);
        int count = 0;
        while (count < 1_000 && store.session(TTL).lives()) {
            count++;
        }
    }

    /** {@return the number of large locks that were granted} */
    private static int fill(TestStore store, int most) {
        int count = 0;
        while (count < most
                && store.triesOn(LARGE, "fill/" + count, "filler", TTL).holds()) {
            count++;
        }
        return count;
    }

    private static void setLimit(TestStore store, int mib) {
        assertThat(store.run(new Command.SetLimit(Limit.STORE_MIB, mib, (RequestIdentity.Identified) store.request())))
                .isEqualTo(new Outcome.LimitSet(Limit.STORE_MIB, mib));
    }

    @Test
    void a_full_store_refuses_new_locks_waiters_sets_and_sessions() {
        assertThat(fill(store, 1_000)).isBetween(100, 128);

        assertThat(store.triesOn(LARGE, "large", "A", TTL).answer).isEqualTo(FULL);
        assertThat(store.tries("small", "A", TTL).holds()).isTrue();

        fillUp(store);

        assertThat(store.table.bytes()).isBetween(MIB - 1_000, MIB);
        assertThat(store.tries("new", "A", TTL).answer).isEqualTo(FULL);
        assertThat(store.waits("fill/0", "A", TTL).answer).isEqualTo(FULL);
        assertThat(store.run(store.acquiringAll("A", TTL, Duration.ZERO, "a", "b")))
                .isEqualTo(FULL);
        assertThat(store.session(TTL).opened).isEqualTo(FULL);
    }

    @Test
    void a_full_store_renews_releases_and_grants_to_its_waiters() {
        TestStore.Client session = store.session(TTL);
        session.tries("job");
        TestStore.SentAcquire waiter = store.waits("job", "B", TTL);
        fillUp(store);

        assertThat(store.renew("fill/0", "filler")).isInstanceOf(Outcome.Renewed.class);
        assertThat(waiter.again()).isInstanceOf(Outcome.Queued.class);
        long before = store.table.bytes();
        assertThat(session.release("job")).isInstanceOf(Outcome.Released.class);
        assertThat(waiter.holds()).isTrue();
        assertThat(store.table.bytes()).isLessThan(before);

        store.release("fill/0", "filler");
        assertThat(store.tries("new", "A", TTL).holds()).isTrue();
    }

    @Test
    void a_published_value_cannot_grow_in_a_full_store() {
        store.triesOn(HoldTerms.PLAIN.withValue("host-1"), "leader", "A", TTL);
        fillUp(store);

        assertThat(store.run(store.proclaiming("leader", "A", "host-2"))).isInstanceOf(Outcome.Proclaimed.class);
        assertThat(store.run(store.proclaiming("leader", "A", "host-2".repeat(100))))
                .isEqualTo(FULL);
    }

    @Test
    @Tag("slow")
    void unconfirmed_answers_cannot_grow_without_end() {
        List<TestStore.Client> sessions =
                Stream.generate(() -> store.session(TTL)).limit(200).toList();
        TestStore.Client holder = sessions.getFirst();
        holder.tries("job");
        holder.release("other");

        Outcome last = FULL;
        for (TestStore.Client session : sessions.subList(1, sessions.size())) {
            for (int i = 0; i < 1_000; i++) {
                last = session.release("other");
            }
        }

        assertThat(last).isEqualTo(FULL);
        assertThat(store.table.bytes()).isBetween(17 * MIB, 17 * MIB + 20_000);
        assertThat(holder.release("job")).isInstanceOf(Outcome.Released.class);
    }

    @Test
    void data_above_the_limit_is_restored_completely_and_can_be_revoked() {
        setLimit(store, 20);
        int count = fill(store, 10_000);
        setLimit(store, 1);

        TestStore restored = store.restored();

        assertThat(restored.table.leaseCount()).isEqualTo(count);
        assertThat(restored.table.bytes()).isEqualTo(store.table.bytes());
        assertThat(restored.tries("new", "A", TTL).answer).isEqualTo(FULL);
        long token = restored.lock("fill/0")
                .orElseThrow()
                .holders()
                .getFirst()
                .token()
                .value();
        assertThat(restored.run(restored.revoking("fill/0", token, TTL))).isEqualTo(FULL);
        assertThat(restored.run(restored.revoking("fill/0", token, Duration.ZERO)))
                .isInstanceOf(Outcome.Revoked.class);
    }

    @Test
    void an_empty_store_needs_no_memory() {
        store.session(TTL).waits("fill/0");
        fill(store, 10);

        store.pass(TTL);

        assertThat(store.table.bytes()).isZero();
    }

    @Test
    void the_limit_starts_with_its_feature_level_and_the_value_of_that_entry() {
        TestStore old = new TestStore(Limits.DEFAULT.with(Limit.STORE_MIB, 1));
        old.run(new Command.RaiseFeatureLevel(ReplayLevels.STORE_BYTES - 1));
        assertThat(fill(old, 200)).isEqualTo(200);

        old.run(new Command.RaiseFeatureLevel(ReplayLevels.STORE_BYTES, 3));
        old.run(new Command.RaiseFeatureLevel(ReplayLevels.STORE_BYTES, 9));

        assertThat(old.restored().table.limits())
                .contains(new LimitView(
                        Limit.STORE_MIB, 3, Limit.STORE_MIB.usual(), OptionalInt.of(2), Optional.empty()));
    }

    @Test
    void keys_of_other_protocols_use_the_same_account() {
        TestStore mixed = new TestStore(Limits.DEFAULT.with(Limit.STORE_MIB, 1), List.of(FakeKeyspace.TYPE));
        mixed.run(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST));

        for (int i = 0; i < 500; i++) {
            mixed.run(new Command.OnKeyspace(FakeKeyspace.TYPE.id(), new Bytes("set key" + i + " A")));
        }

        assertThat(mixed.tries("new", "A", TTL).answer).isEqualTo(FULL);
    }
}
