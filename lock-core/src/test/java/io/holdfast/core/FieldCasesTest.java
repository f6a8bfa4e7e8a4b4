package io.holdfast.core;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofNanos;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.history.EventsAfter;
import io.holdfast.core.image.Image;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.LockView;
import io.holdfast.core.view.TokenStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * Failures of other lock systems that concern the lock table and have no better place among the tests.
 * {@code jepsen-tests/cases.md} lists all.
 */
class FieldCasesTest {
    private static final Duration TTL = ofSeconds(10);
    private static final LockName K = new LockName("k");

    private final TestStore store = TestStore.raised();

    @Test
    @Tag("slow")
    void spring_integration_11157_similar_names_do_not_block_each_other() {
        RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(11_157);
        var names = Stream.generate(() -> Long.toString(random.nextLong(), 36))
                .distinct()
                .limit(100_000)
                .toList();
        // Names with the same hash code in Java.
        List<String> alike = List.of("AaAa", "BBBB", "AaBB", "BBAa");
        Stream.concat(names.stream(), alike.stream())
                .forEach(name ->
                        assertThat(store.tries(name, "A", TTL).holds()).as(name).isTrue());
    }

    @Test
    void spring_integration_9398_a_holder_whose_lock_was_revoked_cannot_use_it_again() {
        var a = store.tries("k", "A", TTL);
        long old = a.token();
        var b = store.waits("k", "B", TTL);
        store.run(store.revoking("k", old, Duration.ZERO));
        // The previous holder is informed before the next one.
        assertThat(store.events())
                .endsWith(
                        new Event.HoldEnded(K, owner("A"), "", new FencingToken(old), EndReason.REVOKED),
                        new Event.Acquired(K, owner("B"), "", b.hold().token(), HoldMode.EXCLUSIVE, ""));
        assertThat(b.token()).isGreaterThan(old);
        assertThat(store.check("k", old))
                .isEqualTo(new TokenStatus.Stale(b.hold().token()));
        assertThat(store.renew("k", "A")).isInstanceOf(Outcome.NotHeld.class);
        assertThat(store.release("k", "A", old)).isInstanceOf(Outcome.NotHeld.class);
        assertThat(a.again()).isEqualTo(new Outcome.Ended(EndReason.REVOKED, Optional.of(new FencingToken(old))));
        assertThat(store.waits("k", "A", TTL).waits()).isTrue();
        assertThat(store.holder("k")).contains("B");
    }

    @Test
    void redisson_7272_a_renewal_after_the_last_release_has_no_effect() {
        var client = store.session(TTL);
        for (int i = 0; i < 3; i++) {
            assertThat(client.tries("k").holds()).isTrue();
        }
        var a = store.tries("other", "A", TTL);
        var renewal = new Command.RenewHold(
                new LeaseOwner.OneShot("A"),
                a.command.name(),
                Optional.of(a.hold().token()),
                TTL.toNanos());
        // The store does not count repeated acquires; the client does.
        client.release("k");
        store.release("other", "A");
        var b = store.waits("other", "B", TTL);
        store.pass(ofSeconds(1));
        assertThat(store.run(renewal)).isInstanceOf(Outcome.NotHeld.class);
        assertThat(ofNanos(b.hold().remainingNanos())).isEqualTo(ofSeconds(9));
        store.release("other", "B");
        assertThat(client.close()).isInstanceOf(Outcome.SessionClosed.class);
        assertThat(client.renew()).isEqualTo(new Outcome.SessionsRenewed(List.of(client.id)));
        assertThat(store.isEmpty()).as("nothing is due").isTrue();
    }

    @Test
    void spring_integration_1888_a_release_after_the_expiry_reports_it_and_the_next_acquire_succeeds() {
        var client = store.session(TTL);
        var first = client.tries("k");
        long token = first.token();
        store.run(store.revoking("k", token, Duration.ZERO));
        assertThat(client.release("k")).isEqualTo(new Outcome.NotHeld(Optional.empty()));
        assertThat(client.tries("k").token()).isGreaterThan(token);
    }

    @Test
    void curator_1193_a_release_whose_answer_was_lost_can_be_retried_any_number_of_times() {
        var client = store.session(ofMinutes(5));
        client.tries("k");
        var release = client.releasing("k");
        var lost = store.run(release);
        var next = store.waits("k", "B", ofMinutes(5));
        for (int i = 0; i < 5; i++) {
            store.pass(ofSeconds(30));
            assertThat(store.run(release)).isEqualTo(lost);
            client.renew();
        }
        assertThat(next.holds()).isTrue();
        client.waits("k");
        store.release("k", "B");
        assertThat(store.run(release)).isEqualTo(lost);
        assertThat(store.holder("k")).as("the next hold of the same owner").contains(client.id.toString());
    }

    @Test
    void consul_1006_the_entry_that_releases_a_lock_grants_it_to_the_next_waiter() {
        List<TestStore.SentAcquire> asks = new ArrayList<>();
        asks.add(store.tries("k", "c0", TTL));
        for (int i = 1; i < 8; i++) {
            asks.add(store.waits("k", "c" + i, TTL));
        }
        for (int i = 0; i < 7; i++) {
            store.release("k", "c" + i);
            assertThat(asks.get(i + 1).hold().logIndex()).isEqualTo(store.index());
        }
    }

    @Test
    void etcd_9715_a_waiter_stays_in_the_queue_after_the_events_of_its_lock_were_removed() {
        TestStore small = TestStore.raised(TestLimits.of(99, 99, 99, 99, 999, 60_000_000_000L, 99, 10, 1 << 20));
        small.tries("k", "A", TTL);
        var b = small.waits("k", "B", TTL);
        var c = small.waits("k", "C", TTL);
        long queuedAt = small.index();
        for (int i = 0; i < 100; i++) {
            small.tries("n" + i, "N", TTL);
            small.release("n" + i, "N");
        }
        assertThat(small.table.eventsAfter(queuedAt, 9)).isInstanceOf(EventsAfter.TooOld.class);
        TestStore other = small.restored();
        other.release("k", "A");
        assertThat(other.table.currentOutcome(b.command)).isInstanceOf(Outcome.Granted.class);
        assertThat(other.table.currentOutcome(c.command)).isInstanceOf(Outcome.Queued.class);
        other.release("k", "B");
        assertThat(other.table.currentOutcome(c.command)).isInstanceOf(Outcome.Granted.class);
    }

    @Test
    void hazelcast_17709_repeated_acquires_of_a_holder_need_no_additional_memory() {
        var client = store.session(TTL);
        long token = client.tries("k").token();
        for (int i = 2; i <= 10_000; i++) {
            client.seenUpTo = i - 1L;
            assertThat(client.tries("k").token()).isEqualTo(token);
        }
        store.save();
        assertThat(store.saved.records.values())
                .filteredOn(Image.OfLock.class::isInstance)
                .singleElement()
                .satisfies(it -> assertThat(((Image.OfLock) it).requests()).hasSize(1));
        assertThat(store.saved.records.values())
                .filteredOn(Image.OfSession.class::isInstance)
                .singleElement()
                .satisfies(it -> assertThat(((Image.OfSession) it).answers()).isEmpty());
        client.release("k");
        assertThat(store.lock("k")).isEmpty();
    }

    @Test
    void etcd_14019_each_listed_lock_can_be_queried_and_acquired() {
        TestStore slow = TestStore.raised(TestLimits.of(99, 99, 99, 99, 99, 60_000_000_000L, 1, 1_000, 1 << 20));
        for (int i = 0; i < 20; i++) {
            slow.tries("k" + i, "A", ofSeconds(1 + i % 2));
        }
        slow.pass(ofSeconds(1));
        // More leases are due than one entry can expire: half of them are due, and one has ended.
        for (LockView lock : slow.table.locks("", "", 99, 0)) {
            HoldView hold = lock.holders().get(0);
            boolean isDue = hold.remainingNanos() == 0;
            assertThat(slow.check(lock.name().value(), hold.token().value()))
                    .isInstanceOf(isDue ? TokenStatus.Free.class : TokenStatus.Current.class);
            assertThat(slow.run(slow.revoking(lock.name().value(), hold.token().value(), Duration.ZERO)))
                    .isInstanceOf(isDue ? Outcome.NotHeld.class : Outcome.Revoked.class);
            assertThat(slow.lock(lock.name().value())).isEmpty();
        }
        assertThat(slow.isEmpty()).isTrue();
    }

    /** Commands before a restart. */
    @TestFactory
    Stream<DynamicTest> etcd_6102_a_restart_does_not_change_the_result() {
        Map<String, Consumer<TestStore>> beginnings = new LinkedHashMap<>();
        beginnings.put("held", it -> it.tries("k", "A", TTL));
        beginnings.put("released", it -> it.release("k", tried(it, "A")));
        beginnings.put("expired", it -> {
            it.tries("k", "A", ofSeconds(1));
            it.pass(ofSeconds(1));
        });
        beginnings.put("forced", it -> {
            long token = it.tries("k", "A", TTL).token();
            it.run(it.revoking("k", token, ofSeconds(2)));
        });
        beginnings.put("re-acquired by another", it -> {
            it.release("k", tried(it, "A"));
            it.tries("k", "B", TTL);
        });
        beginnings.put("queued", it -> {
            it.tries("k", "A", TTL);
            it.asks("k", "B", ofSeconds(4), ofSeconds(3));
            it.waits("k", "C", ofSeconds(30));
        });
        beginnings.put("cancelled", it -> {
            it.tries("k", "A", TTL);
            it.waits("k", "B", TTL).giveUp();
        });
        return beginnings.entrySet().stream()
                .map(it -> DynamicTest.dynamicTest(it.getKey(), () -> endsAlike(it.getValue())));
    }

    private static String tried(TestStore store, String owner) {
        store.tries("k", owner, TTL);
        return owner;
    }

    /** One store that continues, one that replays its log, and one that is restored from a snapshot. */
    private static void endsAlike(Consumer<TestStore> beginning) {
        TestStore one = TestStore.raised();
        beginning.accept(one);
        List<TestStore> worlds = List.of(one, one.restarted(), one.restored());
        for (Duration step : List.of(ofSeconds(1), ofSeconds(1), ofSeconds(1), ofSeconds(6), ofSeconds(1))) {
            worlds.forEach(it -> it.pass(step));
            assertThat(worlds).extracting(TestStore::events).containsOnly(one.events());
        }
        List<Outcome> outcomes = new ArrayList<>();
        for (TestStore it : worlds) {
            outcomes.add(it.release("k", "A"));
            outcomes.add(it.release("k", "B"));
            outcomes.add(it.release("k", "C"));
        }
        assertThat(outcomes.subList(3, 6)).isEqualTo(outcomes.subList(0, 3));
        assertThat(outcomes.subList(6, 9)).isEqualTo(outcomes.subList(0, 3));
        assertThat(worlds).extracting(it -> it.table.digest()).containsOnly(one.table.digest());
    }

    private static LeaseOwner owner(String id) {
        return new LeaseOwner.OneShot(id);
    }
}
