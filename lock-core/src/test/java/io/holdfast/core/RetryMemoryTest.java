package io.holdfast.core;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A retry has one effect or is refused, whatever else the store has to remember (invariant I6). */
class RetryMemoryTest {
    private static final int MEMORY = 16;
    private static final Duration TTL = Duration.ofMinutes(10);
    private static final LeaseOwner OWNER = new LeaseOwner.OneShot("A");
    private static final Outcome OTHER = new Outcome.OtherRequest();

    private TestStore store =
            TestStore.raised(TestLimits.of(99, 99, 9, 9, MEMORY, 60_000_000_000L, 99, 1_000, 1 << 20));

    private static RequestIdentity undated(int id) {
        return new RequestIdentity.Identified(-1, id, RequestIdentity.Identified.UNDATED);
    }

    private static Command acquire(int id, String name, HoldMode mode, Duration ttl) {
        HoldTerms terms = HoldTerms.PLAIN.withMode(mode);
        return new Command.Acquire(
                OWNER, new LockName(name), undated(id), ttl.toNanos(), TTL.toNanos(), "", terms, false, "");
    }

    private static Command acquireAll(int id, String... names) {
        List<RequestedLock> locks = Stream.of(names)
                .map(name -> new RequestedLock(new LockName(name), HoldTerms.PLAIN))
                .toList();
        return new Command.AcquireAll(OWNER, locks, undated(id), TTL.toNanos(), 0, "", false, "");
    }

    private static Command release(int id, String name, int permits) {
        return new Command.Release(OWNER, new LockName(name), undated(id), Optional.empty(), permits);
    }

    @Test
    void requests_with_an_issue_time_do_not_shorten_the_memory_for_those_without() {
        store.run(acquire(1, "gpus", new HoldMode.Permits(2, 2), TTL));
        store.run(release(2, "gpus", 1));
        for (int i = 0; i < 3 * MEMORY; i++) {
            store.pass(Duration.ofMillis(1));
            assertThat(store.release("other", "B")).isInstanceOf(Outcome.NotHeld.class);
        }
        store = store.restored();

        assertThat(store.run(release(2, "gpus", 1))).isInstanceOf(Outcome.PermitsReleased.class);
        assertThat(store.holders("gpus")).containsExactly("A");
    }

    @Test
    void without_room_a_request_is_refused_but_holders_can_release() {
        store.run(acquire(1, "held", HoldMode.EXCLUSIVE, TTL));
        for (int i = 0; i < MEMORY - MEMORY / 8; i++) {
            assertThat(store.run(release(100 + i, "other", 0))).isInstanceOf(Outcome.NotHeld.class);
        }

        assertThat(store.run(acquire(2, "new", HoldMode.EXCLUSIVE, TTL))).isInstanceOf(Outcome.LimitReached.class);
        assertThat(store.asks("new", "B", TTL, ZERO).holds())
                .as("with an issue time")
                .isTrue();
        assertThat(store.run(release(3, "held", 0))).isInstanceOf(Outcome.Released.class);
        store.pass(ofSeconds(61));
        assertThat(store.run(acquire(4, "held", HoldMode.EXCLUSIVE, TTL))).isInstanceOf(Outcome.Granted.class);
        assertThat(store.restored().table.digest()).isEqualTo(store.table.digest());
    }

    @Test
    void after_an_answer_was_forgotten_early_only_a_release_with_a_token_is_accepted() {
        store.run(acquire(1, "held", HoldMode.EXCLUSIVE, TTL));
        FencingToken token =
                store.lock("held").orElseThrow().holders().getFirst().token();
        for (int i = 0; i <= MEMORY; i++) {
            store.run(acquire(100 + i, "short/" + i, HoldMode.EXCLUSIVE, ofSeconds(1)));
        }
        store.pass(ofSeconds(2));

        assertThat(store.run(acquire(100, "short/0", HoldMode.EXCLUSIVE, ofSeconds(1))))
                .isInstanceOf(Outcome.LimitReached.class);
        assertThat(store.run(release(2, "held", 0))).isInstanceOf(Outcome.LimitReached.class);
        assertThat(store.run(new Command.Release(OWNER, new LockName("held"), undated(3), Optional.of(token))))
                .isEqualTo(new Outcome.Released(token));
    }

    @Test
    void a_forgotten_release_of_one_permit_does_not_release_the_last_one() {
        store.run(acquire(1, "gpus", new HoldMode.Permits(2, 2), TTL));
        FencingToken token =
                store.lock("gpus").orElseThrow().holders().getFirst().token();
        Command releaseOne = new Command.Release(OWNER, new LockName("gpus"), undated(2), Optional.of(token), 1);
        assertThat(store.run(releaseOne)).isInstanceOf(Outcome.PermitsReleased.class);
        for (int i = 0; i <= MEMORY; i++) {
            store.run(acquire(100 + i, "short/" + i, HoldMode.EXCLUSIVE, ofSeconds(1)));
        }
        store.pass(ofSeconds(2));

        assertThat(store.run(releaseOne)).isInstanceOf(Outcome.LimitReached.class);
        assertThat(store.holders("gpus")).containsExactly("A");
    }

    @Test
    void the_id_of_a_hold_or_waiter_is_refused_with_other_terms() {
        store.tries("busy", "B", TTL);
        store.run(acquire(1, "free", HoldMode.SHARED, TTL));
        store.run(acquire(2, "busy", HoldMode.SHARED, TTL));

        for (int id : List.of(1, 2)) {
            String name = id == 1 ? "free" : "busy";
            assertThat(store.run(acquire(id, name, HoldMode.EXCLUSIVE, TTL))).isEqualTo(OTHER);
            assertThat(store.run(acquireAll(id, name, "more"))).isEqualTo(OTHER);
            assertThat(store.run(release(id, name, 0))).isEqualTo(OTHER);
            assertThat(store.run(acquire(id, name, HoldMode.SHARED, TTL)))
                    .isInstanceOf(id == 1 ? Outcome.Granted.class : Outcome.Queued.class);
        }
    }

    private Duration ttlOf(String name) {
        return Duration.ofNanos(
                store.lock(name).orElseThrow().holders().getFirst().ttlNanos());
    }

    @Test
    void a_copy_of_an_acquire_is_granted_for_at_least_its_ttl_after_a_renewal_with_another_one() {
        Command acquire = acquire(1, "job", HoldMode.EXCLUSIVE, TTL);
        store.run(acquire);

        store.renew("job", "A", TTL.multipliedBy(2));
        assertThat(store.run(acquire)).isInstanceOf(Outcome.Granted.class);
        assertThat(ttlOf("job")).isEqualTo(TTL.multipliedBy(2));

        store.renew("job", "A", ofSeconds(1));
        assertThat(store.run(acquire)).isInstanceOf(Outcome.Granted.class);
        store = store.restored();
        assertThat(ttlOf("job")).isEqualTo(TTL);
    }

    @Test
    void the_first_acquire_after_a_hand_off_sets_the_ttl_but_the_usual_ttl_does_not_shorten_it() {
        LeaseOwner giver = new LeaseOwner.OneShot("B");
        int id = 0;
        for (int seconds : List.of(10, 11)) {
            LockName name = new LockName("job/" + seconds);
            store.tries(name.value(), "B", TTL);
            store.run(new Command.HandOff(giver, name, undated(++id), Optional.empty(), OWNER, TTL.toNanos(), ""));
            store.run(acquire(++id, name.value(), HoldMode.EXCLUSIVE, ofSeconds(seconds)));
        }

        assertThat(List.of(ttlOf("job/10"), ttlOf("job/11"))).containsExactly(TTL, ofSeconds(11));
    }

    @Test
    void the_id_of_a_set_is_refused_with_other_locks() {
        store.run(acquireAll(1, "a", "b"));

        assertThat(store.run(acquireAll(1, "a", "c"))).isEqualTo(OTHER);
        assertThat(store.run(acquireAll(1, "a", "b", "c"))).isEqualTo(OTHER);
        assertThat(store.run(acquire(1, "a", HoldMode.EXCLUSIVE, TTL))).isEqualTo(OTHER);
        assertThat(store.run(acquireAll(1, "a", "b"))).isInstanceOf(Outcome.GrantedAll.class);
    }

    @Test
    void a_second_request_of_a_session_for_the_rest_of_its_set_is_compared_with_its_own_locks() {
        TestStore.Client client = store.session(TTL);
        BiFunction<RequestIdentity, String, Outcome> acquire = (request, names) -> store.run(new Command.AcquireAll(
                client.owner,
                ((Command.AcquireAll) acquireAll(0, names.split(""))).locks(),
                request,
                0,
                0,
                "",
                false,
                ""));
        assertThat(acquire.apply(client.request(), "xyz")).isInstanceOf(Outcome.GrantedAll.class);
        client.release("z");
        RequestIdentity second = client.request();
        assertThat(acquire.apply(second, "xy")).isInstanceOf(Outcome.GrantedAll.class);

        assertThat(acquire.apply(second, "xy")).isInstanceOf(Outcome.GrantedAll.class);
        assertThat(acquire.apply(second, "xyz")).isEqualTo(OTHER);
    }

    @Test
    void a_set_that_has_lost_a_lock_answers_only_its_own_request_with_the_rest() {
        store.run(acquireAll(1, "a", "b"));
        store.run(release(2, "b", 0));
        store = store.restored();

        assertThat(store.run(acquireAll(1, "a", "c"))).isEqualTo(OTHER);
        assertThat(((Outcome.GrantedAll) store.run(acquireAll(1, "a", "b"))).holds())
                .hasSize(1);
    }

    @Test
    void the_id_of_a_finished_release_is_refused_with_other_content() {
        store.run(acquire(1, "gpus", new HoldMode.Permits(3, 3), TTL));
        store.run(release(2, "gpus", 1));
        store = store.restored();

        assertThat(store.run(release(2, "gpus", 2))).isEqualTo(OTHER);
        assertThat(store.run(release(2, "cpus", 1))).isEqualTo(OTHER);
        assertThat(store.run(release(2, "gpus", 1))).isInstanceOf(Outcome.PermitsReleased.class);
    }
}
