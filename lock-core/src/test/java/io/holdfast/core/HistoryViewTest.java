package io.holdfast.core;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.LoggedEvent;
import io.holdfast.core.history.EventsAfter;
import io.holdfast.core.history.HeldAt;
import io.holdfast.core.history.HistoryView;
import io.holdfast.core.image.Changes;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.ImageKey;
import io.holdfast.core.image.StoreImage;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.SessionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The stored history: past holders, ends of holds, and events for watchers. */
class HistoryViewTest {
    private static final Duration TTL = ofSeconds(10);
    private static final LockName K = new LockName("k");
    private static final LeaseOwner A = new LeaseOwner.OneShot("A");
    private static final LeaseOwner B = new LeaseOwner.OneShot("B");

    private final TestStore store = TestStore.raised();

    @Test
    void the_holders_at_a_log_index_and_the_ends_of_their_holds_are_known() {
        long before = store.index();
        var a = store.tries("k", "A", TTL);
        long granted = store.index();
        store.pass(ofSeconds(3));
        store.release("k", "A");
        long released = store.index();
        store.tries("k", "B", TTL);

        assertThat(heldAt(before)).isEmpty();
        var hold = new HeldAt.PastHold(
                A,
                "",
                new FencingToken(a.grantedToken()),
                0,
                Optional.of(new HeldAt.Ending(
                        EndReason.RELEASED, released, ofSeconds(3).toNanos(), 0)));
        assertThat(heldAt(granted)).containsExactly(hold);
        assertThat(heldAt(released - 1)).containsExactly(hold);
        assertThat(heldAt(released)).isEmpty();
        assertThat(heldAt(store.index())).extracting(HeldAt.PastHold::owner).containsExactly(B);
        assertThat(heldAt(store.index())).extracting(HeldAt.PastHold::ending).containsExactly(Optional.empty());
    }

    @Test
    void the_holders_at_a_lease_time_are_known() {
        store.pass(ofSeconds(1));
        store.tries("k", "A", TTL);
        store.pass(TTL);
        store.passWithoutTick(ofSeconds(4));
        store.tries("k", "B", TTL);

        assertThat(heldAtTime(ofSeconds(1).minusNanos(1))).isEmpty();
        assertThat(heldAtTime(ofSeconds(1))).extracting(HeldAt.PastHold::owner).containsExactly(A);
        assertThat(heldAtTime(ofSeconds(11).minusNanos(1)))
                .extracting(hold -> hold.ending().orElseThrow().how())
                .containsExactly(EndReason.EXPIRED);
        assertThat(heldAtTime(ofSeconds(11))).isEmpty();
        assertThat(heldAtTime(ofSeconds(15))).extracting(HeldAt.PastHold::owner).containsExactly(B);
        assertThat(store.table.heldAtTime(K, ofSeconds(16).toNanos())).isEqualTo(new HeldAt.NotYet());
    }

    /** Lease time does not advance without leases or without a leader, so it does not tell when something happened. */
    @Test
    void the_holders_at_a_wall_time_are_known() {
        store.wallTimeMillis = 1_000;
        store.tries("k", "A", TTL);
        store.wallTimeMillis = 19_000;
        store.release("k", "A");
        store.wallTimeMillis = 59_000;
        store.tries("k", "B", TTL);

        assertThat(heldAtWallTime(1_000)).extracting(HeldAt.PastHold::owner).containsExactly(A);
        assertThat(heldAtWallTime(18_999)).singleElement().satisfies(hold -> {
            assertThat(hold.owner()).isEqualTo(A);
            assertThat(hold.grantedWallTimeMillis()).isEqualTo(1_000);
            assertThat(hold.ending().orElseThrow().wallTimeMillis()).isEqualTo(19_000);
        });
        assertThat(heldAtWallTime(19_000)).isEmpty();
        assertThat(heldAtWallTime(58_999)).isEmpty();
        assertThat(heldAtWallTime(59_000)).extracting(HeldAt.PastHold::owner).containsExactly(B);
        assertThat(store.table.heldAtWallTime(K, 59_001)).isEqualTo(new HeldAt.NotYet());
    }

    @Test
    void a_wall_time_before_the_first_recorded_one_is_too_old() {
        store.tries("k", "A", TTL);
        assertThat(store.table.heldAtWallTime(K, 1)).isEqualTo(new HeldAt.TooOld(2, 0));
        store.wallTimeMillis = 5_000;
        store.tick();
        store.wallTimeMillis = 7_000;
        store.release("k", "A");

        assertThat(store.table.heldAtWallTime(K, 4_999)).isEqualTo(new HeldAt.TooOld(2, 5_000));
        assertThat(heldAtWallTime(5_000)).extracting(HeldAt.PastHold::owner).containsExactly(A);
        assertThat(heldAtWallTime(5_000))
                .extracting(HeldAt.PastHold::grantedWallTimeMillis)
                .containsExactly(0L);
    }

    @Test
    void a_wall_time_whose_events_were_removed_is_too_old() {
        TestStore small = TestStore.raised(TestLimits.of(99, 99, 99, 99, 999, 60_000_000_000L, 99, 2, 1 << 20));
        for (long second = 1; second <= 4; second++) {
            small.wallTimeMillis = 1_000 * second;
            small.tries("n" + second, "A", TTL);
        }
        assertThat(small.table.heldAtWallTime(K, 1_999)).isEqualTo(new HeldAt.TooOld(small.index() - 1, 2_000));
        assertThat(small.table.heldAtWallTime(K, 2_000)).isEqualTo(new HeldAt.Known(List.of(), false));
    }

    @Test
    void a_wall_time_that_occurred_twice_is_ambiguous_if_the_holders_differed() {
        store.wallTimeMillis = 1_000;
        store.tries("k", "A", TTL);
        store.wallTimeMillis = 9_000;
        store.tries("other", "A", TTL);
        store.wallTimeMillis = 4_000; // another leader with a slow clock
        store.tries("other", "B", TTL);
        store.release("other", "A");
        assertThat(store.table.heldAtWallTime(K, 3_000)).isEqualTo(store.table.heldAtWallTime(K, 4_000));
        assertThat(heldAtWallTime(4_000)).extracting(HeldAt.PastHold::owner).containsExactly(A);

        store.release("k", "A");
        store.tries("k", "B", TTL);
        store.wallTimeMillis = 10_000;
        store.tick();

        HeldAt.Known twice = (HeldAt.Known) store.table.heldAtWallTime(K, 5_000);
        assertThat(twice.isAmbiguous()).isTrue();
        assertThat(twice.holds()).extracting(HeldAt.PastHold::owner).containsExactly(A, B);
        assertThat(heldAtWallTime(3_999)).extracting(HeldAt.PastHold::owner).containsExactly(A);
        assertThat(heldAtWallTime(9_000)).extracting(HeldAt.PastHold::owner).containsExactly(B);
    }

    @Test
    void wall_times_are_stored_from_feature_level_3_on() {
        TestStore old = new TestStore();
        old.run(new Command.RaiseFeatureLevel(2));
        old.wallTimeMillis = 1_000;
        old.tries("k", "A", TTL);
        old.save();
        assertThat(old.saved.store.events()).isEqualTo(new StoreImage.Events(1, 1, 0));
        assertThat(old.table.history(K, 9).events())
                .extracting(LoggedEvent::wallTimeMillis)
                .containsExactly(0L);

        old.run(new Command.RaiseFeatureLevel(3));
        old.wallTimeMillis = 2_000;
        old.release("k", "A");
        assertThat(old.table.history(K, 9).events())
                .extracting(LoggedEvent::wallTimeMillis)
                .containsExactly(0L, 2_000L);
        TestStore restored = old.restored();
        assertThat(restored.table.heldAtWallTime(K, 2_000)).isEqualTo(old.table.heldAtWallTime(K, 2_000));
        assertThat(restored.table.history(K, 9)).isEqualTo(old.table.history(K, 9));
        assertThat(restored.table.digest()).isEqualTo(old.table.digest());
    }

    @Test
    void each_reason_for_an_end_is_reported() {
        List<EndReason> ends = new ArrayList<>();
        List<Long> held = new ArrayList<>();
        store.tries("k", "A", TTL);
        held.add(store.index());
        store.convert("k", "A", HoldMode.SHARED);
        held.add(store.index());
        store.run(store.handingOff("k", "A", "B", TTL));
        held.add(store.index());
        store.run(store.revoking(
                "k", store.lock("k").orElseThrow().holders().get(0).token().value(), ZERO));
        for (long index : held) {
            heldAt(index).forEach(hold -> ends.add(hold.ending().orElseThrow().how()));
        }
        assertThat(ends).containsExactly(EndReason.CONVERTED, EndReason.HANDED_OFF, EndReason.REVOKED);
    }

    @Test
    void the_history_of_a_lock_contains_only_its_latest_events() {
        store.tries("k", "A", TTL);
        store.tries("other", "A", TTL);
        store.waits("k", "B", TTL);
        store.release("k", "A");
        HistoryView history = store.table.history(K, 3);
        assertThat(history.events())
                .extracting(it -> it.event().getClass().getSimpleName())
                .containsExactly("Queued", "HoldEnded", "Acquired");
        assertThat(history.firstIndex()).isEqualTo(2);
    }

    @Test
    void the_events_are_limited_in_number_and_the_first_complete_index_is_reported() {
        TestStore small = TestStore.raised(TestLimits.of(99, 99, 99, 99, 999, 60_000_000_000L, 99, 10, 1 << 20));
        for (int i = 0; i < 10; i++) {
            small.tries("k", "A", TTL);
            small.release("k", "A");
        }
        long first = small.index() - 9;
        assertThat(small.table.eventsAfter(first - 2, 99)).isEqualTo(new EventsAfter.TooOld(first));
        assertThat(small.table.heldAt(K, first - 2)).isEqualTo(new HeldAt.TooOld(first, 0));
        EventsAfter.Some all = (EventsAfter.Some) small.table.eventsAfter(first - 1, 99);
        assertThat(all.events())
                .hasSize(10)
                .first()
                .extracting(LoggedEvent::logIndex)
                .isEqualTo(first);
    }

    @Test
    void the_events_are_limited_in_bytes() {
        TestStore small = TestStore.raised(TestLimits.of(99, 99, 99, 99, 999, 60_000_000_000L, 99, 1_000, 20_000));
        var terms = HoldTerms.PLAIN.withValue("x".repeat(Bounds.MAX_VALUE_BYTES));
        for (int i = 0; i < 10; i++) {
            small.triesOn(terms, "k", "A", TTL);
            small.release("k", "A");
        }
        assertThat(small.table.history(K, 999).events()).hasSize(5);
    }

    @Test
    void unused_locks_finally_need_no_memory() {
        TestStore small = TestStore.raised(TestLimits.of(99, 99, 99, 99, 9, 60_000_000_000L, 99, 10, 1 << 20));
        for (int i = 0; i < 1_000; i++) {
            small.tries("n" + i, "A", TTL);
            small.release("n" + i, "A");
        }
        assertThat(small.isEmpty()).isTrue();
        small.save();
        assertThat(small.saved.records.keySet())
                .filteredOn(ImageKey.OfEvent.class::isInstance)
                .hasSize(10);
    }

    @Test
    void a_watcher_reads_all_events_page_by_page() {
        for (int i = 0; i < 7; i++) {
            store.tries("n" + i, "A", TTL);
        }
        List<Long> ordinals = new ArrayList<>();
        long next = 1;
        for (int pages = 0; pages < 3; pages++) {
            EventsAfter.Some page = (EventsAfter.Some) store.table.eventsFrom(next, 3);
            page.events().forEach(it -> ordinals.add(it.ordinal()));
            next = page.nextOrdinal();
        }
        assertThat(ordinals)
                .containsExactlyElementsOf(
                        IntStream.rangeClosed(1, 7).mapToObj(i -> (long) i).toList());
        assertThat(store.table.eventsFrom(next, 3)).isEqualTo(new EventsAfter.Some(List.of(), next));
    }

    @Test
    void a_future_index_has_no_events_and_is_not_too_old() {
        assertThat(store.table.eventsAfter(1_000, 9)).isEqualTo(new EventsAfter.Some(List.of(), 1));
    }

    @Test
    void a_store_of_feature_level_1_stores_no_events_and_reports_it_after_the_level_is_raised() {
        TestStore old = new TestStore();
        old.tries("k", "A", TTL);
        old.save();
        assertThat(old.saved.store.events()).isEqualTo(StoreImage.Events.NONE);
        old.run(new Command.RaiseFeatureLevel(2));
        assertThat(old.table.eventsAfter(old.index() - 1, 9)).isEqualTo(new EventsAfter.TooOld(old.index() + 1));
        old.release("k", "A");
        assertThat(((HeldAt.Known) old.table.heldAt(K, old.index() - 1)).holds())
                .as("granted earlier and ended")
                .extracting(HeldAt.PastHold::owner)
                .containsExactly(A);
    }

    @Test
    void a_snapshot_writes_only_the_events_since_the_last_one() {
        store.tries("k", "A", TTL);
        store.save();
        store.release("k", "A");
        Changes changes = store.save();
        assertThat(changes.present())
                .filteredOn(Image.OfEvent.class::isInstance)
                .hasSize(1);
        var restored = store.restored();
        assertThat(restored.table.history(K, 9)).isEqualTo(store.table.history(K, 9));
        assertThat(restored.table.digest()).isEqualTo(store.table.digest());
    }

    @Test
    void an_event_matches_each_prefix_of_its_lock_name() {
        Event event = new Event.Queued(new LockName("orders/42"), A, "", HoldMode.EXCLUSIVE);
        assertThat(event.lock()).contains(new LockName("orders/42"));
        assertThat(event.isAbout("orders/")).isTrue();
        assertThat(event.isAbout("")).isTrue();
        assertThat(event.isAbout("orders/43")).isFalse();
        Event session = new Event.SessionOpened(new SessionId(1, 1), "");
        assertThat(session.isAbout("")).isTrue();
        assertThat(session.isAbout("o")).isFalse();
    }

    private List<HeldAt.PastHold> heldAt(long index) {
        return ((HeldAt.Known) store.table.heldAt(K, index)).holds();
    }

    private List<HeldAt.PastHold> heldAtWallTime(long millis) {
        HeldAt.Known known = (HeldAt.Known) store.table.heldAtWallTime(K, millis);
        assertThat(known.isAmbiguous()).isFalse();
        return known.holds();
    }

    private List<HeldAt.PastHold> heldAtTime(Duration time) {
        return ((HeldAt.Known) store.table.heldAtTime(K, time.toNanos())).holds();
    }
}
