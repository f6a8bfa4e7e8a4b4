package io.holdfast.core;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.image.Changes;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.ImageKey;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Shared locks, and conversions between the modes. */
class SharedTest {
    private static final Duration TTL = ofSeconds(10);
    private static final Duration LONG = ofSeconds(100);

    private final TestStore store = TestStore.raised();

    @Test
    void any_number_of_owners_share_a_lock_with_different_tokens() {
        var a = store.shares("k", "A", TTL);
        var b = store.shares("k", "B", TTL);
        var c = store.shares("k", "C", TTL);
        assertThat(store.holders("k")).containsExactly("A", "B", "C");
        assertThat(a.token()).isLessThan(b.token());
        assertThat(b.token()).isLessThan(c.token());
        assertThat(a.again()).isInstanceOf(Outcome.Granted.class);
        assertThat(store.release("k", "B")).isEqualTo(new Outcome.Released(new FencingToken(b.grantedToken())));
        assertThat(store.holders("k")).containsExactly("A", "C");
    }

    @Test
    void shared_and_exclusive_holds_exclude_each_other() {
        store.shares("k", "A", TTL);
        assertThat(store.tries("k", "B", TTL).answer).isInstanceOf(Outcome.Held.class);
        store.tries("l", "A", TTL);
        assertThat(store.shares("l", "B", TTL).answer).isInstanceOf(Outcome.Held.class);
    }

    /** The plain lock and the read lock of Redisson with one name were both granted. */
    @Test
    void redisson_4023_the_release_of_a_refused_owner_ends_no_other_hold() {
        var a = store.tries("k", "A", TTL);
        assertThat(store.shares("k", "B", TTL).answer).isInstanceOf(Outcome.Held.class);
        assertThat(store.release("k", "B")).isInstanceOf(Outcome.NotHeld.class);
        assertThat(a.holds()).isTrue();
    }

    @Test
    void a_shared_request_never_overtakes_a_waiting_exclusive_one() {
        store.shares("k", "A", LONG);
        var writer = store.waits("k", "W", LONG);
        var late = store.waitsToShare("k", "B", LONG);
        assertThat(late.waits()).isTrue();
        assertThat(store.shares("k", "C", TTL).answer).isInstanceOf(Outcome.Held.class);
        store.release("k", "A");
        assertThat(store.holders("k")).containsExactly("W");
        assertThat(late.waits()).isTrue();
        store.release("k", "W");
        assertThat(late.holds()).isTrue();
        assertThat(late.token()).isGreaterThan(writer.grantedToken());
    }

    @Test
    void adjacent_shared_requests_in_the_queue_are_granted_together_in_queue_order() {
        store.tries("k", "A", LONG);
        for (String owner : List.of("R2", "R1", "R3")) {
            store.waitsToShare("k", owner, LONG);
        }
        store.waits("k", "W", LONG);
        var last = store.waitsToShare("k", "R4", LONG);
        store.release("k", "A");
        assertThat(store.holders("k")).containsExactly("R2", "R1", "R3");
        assertThat(store.queue("k")).containsExactly("W", "R4");
        assertThat(store.events())
                .filteredOn(Event.Acquired.class::isInstance)
                .extracting(event -> ((Event.Acquired) event).token().value() % FencingToken.PER_ENTRY)
                .containsExactly(0L, 1L, 2L);
        assertThat(last.waits()).isTrue();
    }

    @Test
    void shared_requests_are_granted_when_the_exclusive_waiter_ahead_gives_up() {
        store.shares("k", "A", LONG);
        var writer = store.waits("k", "W", LONG);
        var b = store.waitsToShare("k", "B", LONG);
        var c = store.waitsToShare("k", "C", LONG);
        writer.giveUp();
        assertThat(b.holds() && c.holds()).isTrue();
        assertThat(store.holders("k")).containsExactly("A", "B", "C");
    }

    @Test
    void shared_requests_are_granted_when_the_exclusive_waiter_ahead_times_out_or_expires() {
        store.shares("k", "A", LONG);
        store.asks("k", "W1", LONG, ofSeconds(5));
        store.waits("k", "W2", ofSeconds(7));
        var b = store.waitsToShare("k", "B", LONG);
        store.pass(ofSeconds(5));
        assertThat(b.waits()).isTrue();
        store.pass(ofSeconds(2));
        assertThat(b.holds()).isTrue();
    }

    @Test
    void shared_requests_are_granted_when_the_session_of_the_exclusive_waiter_ahead_is_closed() {
        store.shares("k", "A", LONG);
        var client = store.session(LONG);
        client.waits("k");
        var b = store.waitsToShare("k", "B", LONG);
        client.close();
        assertThat(b.holds()).isTrue();
    }

    /** A holder that is due has ended for every command. */
    @Test
    void an_exclusive_hold_that_is_due_does_not_prevent_shared_grants() {
        TestStore small = TestStore.raised(TestLimits.of(99, 99, 99, 99, 99, 60_000_000_000L, 1, 1_000, 1 << 20));
        small.shares("k", "A", LONG);
        small.tries("other", "X", ofSeconds(4)); // takes the only place in the batch
        small.asks("k", "W", LONG, ofSeconds(5));
        small.passWithoutTick(ofSeconds(5));
        assertThat(small.shares("k", "B", TTL).answer).isInstanceOf(Outcome.Granted.class);
        assertThat(small.holders("k")).containsExactly("A", "B");
    }

    /** The short lease of one reader ended those of all others, or only that of the first reader was renewed. */
    @Test
    void redisson_1604_and_2144_each_shared_hold_has_its_own_lease() {
        var first = store.shares("k", "R1", ofSeconds(50));
        store.shares("k", "R2", ofSeconds(10));
        store.shares("k", "R3", ofSeconds(10));
        var writer = store.waits("k", "W", ofSeconds(1_000));
        for (int i = 0; i < 12; i++) {
            store.pass(ofSeconds(5));
            if (i < 10) {
                store.renew("k", "R3");
            }
            List<String> expected = i == 0
                    ? List.of("R1", "R2", "R3")
                    : i < 9 ? List.of("R1", "R3") : i < 11 ? List.of("R3") : List.of("W");
            assertThat(store.holders("k")).as("after %s s", 5 * (i + 1)).isEqualTo(expected);
        }
        assertThat(writer.token()).isGreaterThan(first.grantedToken());
        assertThat(first.currentOutcome())
                .isEqualTo(new Outcome.Ended(EndReason.EXPIRED, Optional.of(new FencingToken(first.grantedToken()))));
    }

    @Test
    void a_hold_is_converted_to_shared_without_a_gap_and_other_shared_requests_are_granted() {
        var a = store.tries("k", "A", TTL);
        var reader = store.waitsToShare("k", "R", TTL);
        var writer = store.waits("k", "W", TTL);
        Outcome.Granted shared = (Outcome.Granted) store.convert("k", "A", HoldMode.SHARED);
        assertThat(shared.hold().token().value()).isGreaterThan(a.grantedToken());
        assertThat(shared.hold().logIndex()).isEqualTo(store.index());
        assertThat(store.holders("k")).containsExactly("A", "R");
        assertThat(reader.token()).isGreaterThan(shared.hold().token().value());
        assertThat(store.events())
                .containsExactly(
                        new Event.Converted(
                                new LockName("k"),
                                new LeaseOwner.OneShot("A"),
                                "",
                                new FencingToken(a.grantedToken()),
                                shared.hold().token(),
                                HoldMode.SHARED),
                        new Event.Acquired(
                                new LockName("k"),
                                new LeaseOwner.OneShot("R"),
                                "",
                                new FencingToken(reader.token()),
                                HoldMode.SHARED,
                                ""));
        assertThat(writer.waits()).isTrue();
    }

    @Test
    void a_conversion_ends_the_old_token_and_the_old_request() {
        var a = store.tries("k", "A", TTL);
        var convert = store.converting("k", "A", HoldMode.SHARED);
        FencingToken now = ((Outcome.Granted) store.run(convert)).hold().token();
        assertThat(store.release("k", "A", a.grantedToken())).isInstanceOf(Outcome.NotHeld.class);
        assertThat(a.again())
                .isEqualTo(new Outcome.Ended(EndReason.CONVERTED, Optional.of(new FencingToken(a.grantedToken()))));
        assertThat(((Outcome.Granted) store.run(convert)).hold().token()).isEqualTo(now);
        assertThat(store.release("k", "A", now.value())).isEqualTo(new Outcome.Released(now));
        assertThat(store.run(convert)).isEqualTo(new Outcome.Ended(EndReason.RELEASED, Optional.of(now)));
    }

    @Test
    void a_conversion_to_exclusive_needs_a_single_holder_and_ignores_the_queue() {
        var a = store.shares("k", "A", TTL);
        store.shares("k", "B", TTL);
        var writer = store.waits("k", "W", TTL);
        var refused = store.converting("k", "A", HoldMode.EXCLUSIVE);
        assertThat(store.run(refused)).isEqualTo(new Outcome.NotAlone(2));
        assertThat(a.holds()).isTrue();
        store.release("k", "B");
        assertThat(store.run(refused)).as("a retry of what was refused").isEqualTo(new Outcome.NotAlone(1));
        Outcome.Granted alone = (Outcome.Granted) store.convert("k", "A", HoldMode.EXCLUSIVE);
        assertThat(alone.hold().terms().mode()).isEqualTo(HoldMode.EXCLUSIVE);
        assertThat(alone.hold().token().value()).isGreaterThan(a.grantedToken());
        assertThat(writer.waits()).isTrue();
    }

    @Test
    void a_conversion_needs_a_hold_and_its_token() {
        assertThat(store.convert("k", "A", HoldMode.SHARED)).isEqualTo(new Outcome.NotHeld(Optional.empty()));
        var a = store.tries("k", "A", TTL);
        var wrong = new Command.Convert(
                new LeaseOwner.OneShot("A"),
                new LockName("k"),
                store.request(),
                Optional.of(new FencingToken(a.token() + 1)),
                HoldMode.SHARED);
        assertThat(store.run(wrong)).isInstanceOf(Outcome.NotHeld.class);
        assertThat(a.holds()).isTrue();
    }

    @Test
    void a_conversion_to_the_current_mode_only_renews_the_lease() {
        var a = store.shares("k", "A", TTL);
        store.pass(ofSeconds(4));
        Outcome.Granted same = (Outcome.Granted) store.convert("k", "A", HoldMode.SHARED);
        assertThat(same.hold().token().value()).isEqualTo(a.token());
        assertThat(same.hold().remainingNanos()).isEqualTo(TTL.toNanos());
        assertThat(a.holds()).isTrue();
    }

    @Test
    void a_conversion_renews_the_lease() {
        store.tries("k", "A", TTL);
        store.pass(ofSeconds(4));
        Outcome.Granted shared = (Outcome.Granted) store.convert("k", "A", HoldMode.SHARED);
        assertThat(shared.hold().remainingNanos()).isEqualTo(TTL.toNanos());
    }

    @Test
    void a_second_acquire_of_a_session_in_another_mode_is_refused() {
        var client = store.session(TTL);
        var reads = client.asks("k", Duration.ZERO, HoldTerms.SHARED);
        assertThat(client.waits("k").answer).isInstanceOf(Outcome.OtherMode.class);
        assertThat(reads.holds()).isTrue();
        store.tries("l", "A", TTL);
        var waits = client.waits("l");
        var other = client.asks("l", LONG, HoldTerms.SHARED);
        assertThat(other.answer).isInstanceOf(Outcome.OtherMode.class);
        store.release("l", "A");
        assertThat(waits.holds()).isTrue();
        assertThat(other.again()).isInstanceOf(Outcome.OtherMode.class);
    }

    @Test
    void before_the_feature_level_is_raised_the_commands_are_refused_and_change_nothing() {
        TestStore first = new TestStore();
        assertThat(first.shares("k", "A", TTL).answer).isEqualTo(new Outcome.FeatureLevelTooLow(2, 1));
        first.tries("k", "A", TTL);
        String before = first.table.digest();
        assertThat(first.convert("k", "A", HoldMode.SHARED)).isEqualTo(new Outcome.FeatureLevelTooLow(2, 1));
        assertThat(first.table.digest()).isEqualTo(before);
    }

    @Test
    void a_snapshot_has_one_record_for_each_shared_hold_and_replaces_that_of_a_converted_hold() {
        store.tries("k", "A", TTL);
        store.save();
        store.convert("k", "A", HoldMode.SHARED);
        store.shares("k", "B", TTL);
        Changes changes = store.save();
        assertThat(changes.gone()).containsExactly(new ImageKey.OfLock(new LockName("k")));
        assertThat(changes.present())
                .filteredOn(Image.OfLock.class::isInstance)
                .extracting(Image::key)
                .hasOnlyElementsOfType(ImageKey.OfHold.class)
                .hasSize(2);
        TestStore other = store.restored();
        assertThat(other.holders("k")).containsExactly("A", "B");
        other.release("k", "B");
        assertThat(other.convert("k", "A", HoldMode.EXCLUSIVE)).isInstanceOf(Outcome.Granted.class);
    }

    @Test
    void a_thousand_shared_requests_wait_and_are_granted_together() {
        store.tries("k", "A", LONG);
        for (int i = 0; i < 1_000; i++) {
            store.waitsToShare("k", "R" + i, LONG);
        }
        store.release("k", "A");
        assertThat(store.lock("k").orElseThrow().holders())
                .hasSize(1_000)
                .isSortedAccordingTo((one, other) -> one.token().compareTo(other.token()));
    }
}
