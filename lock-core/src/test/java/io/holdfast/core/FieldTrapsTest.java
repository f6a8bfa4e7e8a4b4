package io.holdfast.core;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.LoggedEvent;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.history.HeldAt;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.StoreImage;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.TokenStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Errors in the code of other lock stores that must not occur here. {@code jepsen-tests/cases.md} lists all. */
class FieldTrapsTest {
    private static final Duration TTL = ofSeconds(10);
    private static final LockName K = new LockName("k");

    private final TestStore store = TestStore.raised();

    /**
     * Hazelcast, etcd and ZooKeeper number the request. A client that asked early and got the lock late then has a low
     * number.
     */
    @Test
    void enqueue_index_a_set_that_is_granted_last_has_the_greatest_token() {
        store.tries("x", "X", TTL);
        store.tries("k", "A", TTL);
        var set = store.acquiringAll("S", TTL, TestStore.FOREVER, "x", "y");
        store.run(set);
        var b = store.waits("k", "B", TTL);
        store.release("k", "A");
        store.release("x", "X");
        assertThat(((Outcome.GrantedAll) store.table.currentOutcome(set))
                        .token()
                        .value())
                .isEqualTo(store.index() * FencingToken.PER_ENTRY)
                .isGreaterThan(b.token());
    }

    @Test
    void enqueue_index_a_shared_hold_has_a_lower_token_than_the_next_holder() {
        var first = store.shares("k", "R1", TTL);
        var writer = store.waits("k", "W", TTL);
        var behind = store.waitsToShare("k", "R2", TTL);
        long token = first.token();
        store.release("k", "R1");
        assertThat(writer.token()).isGreaterThan(token);
        token = writer.token();
        store.release("k", "W");
        assertThat(behind.token()).isGreaterThan(token).isEqualTo(store.index() * FencingToken.PER_ENTRY);
    }

    /** Atomix reports one number to the next holder and compares with another. */
    @Test
    void atomix_the_reported_token_is_always_the_one_that_is_compared() {
        var first = store.tries("k", "A", TTL);
        checkEverywhere("A", first.token(), store);

        var afterRelease = store.waits("k", "B", ofSeconds(5));
        store.release("k", "A");
        checkEverywhere("B", afterRelease.token(), store);

        var afterExpiry = store.waits("k", "C", TTL);
        store.pass(ofSeconds(5));
        checkEverywhere("C", afterExpiry.token(), store);

        var client = store.session(TTL);
        store.run(store.handingOff("k", owner("C"), client.owner, ZERO));
        checkEverywhere(client.id.toString(), client.tries("k").token(), store);

        var afterClosing = store.waits("k", "D", TTL);
        client.close();
        checkEverywhere("D", afterClosing.token(), store);

        var afterRevocation = store.waits("k", "E", TTL);
        store.run(store.revoking("k", afterClosing.token(), ZERO));
        checkEverywhere("E", afterRevocation.token(), store);

        var set = store.acquiringAll("F", TTL, TestStore.FOREVER, "k", "l");
        store.run(set);
        store.release("k", "E");
        checkEverywhere(
                "F",
                ((Outcome.GrantedAll) store.table.currentOutcome(set)).token().value(),
                store);
        TestStore restored = store.restored();
        checkEverywhere("F", ((Outcome.GrantedAll) restored.run(set)).token().value(), restored);
    }

    private static void checkEverywhere(String who, long token, TestStore store) {
        assertThat(store.holder("k")).contains(who);
        HoldView hold = store.lock("k").orElseThrow().holders().get(0);
        assertThat(hold.token().value()).isEqualTo(token);
        assertThat(store.check("k", token)).isEqualTo(new TokenStatus.Current(hold));
        assertThat(store.check("k", token - 1)).isEqualTo(new TokenStatus.Stale(hold.token()));
        assertThat(hold.logIndex()).isEqualTo(token / FencingToken.PER_ENTRY);
        HeldAt.Known now = (HeldAt.Known) store.table.heldAt(K, store.index());
        assertThat(now.holds()).extracting(HeldAt.PastHold::token).containsExactly(hold.token());
        assertThat(store.table.history(K, 99).events())
                .filteredOn(it -> it.logIndex() == hold.logIndex())
                .extracting(LoggedEvent::event)
                .anyMatch(it -> isGrantOf(it, hold.token()));
    }

    private static boolean isGrantOf(Event event, FencingToken token) {
        return switch (event) {
            case Event.Acquired it -> it.token().equals(token);
            case Event.HandedOff it -> it.token().equals(token);
            default -> false;
        };
    }

    /** Redisson increments the counter on a repeated acquire, so a holder makes its own token stale. */
    @Test
    void redisson_fenced_lock_a_second_acquire_and_a_renewal_keep_the_token() {
        var client = store.session(TTL);
        long token = client.tries("k").token();
        for (int i = 0; i < 3; i++) {
            assertThat(client.waits("k").token()).isEqualTo(token);
            client.renew();
        }
        assertThat(store.check("k", token)).isInstanceOf(TokenStatus.Current.class);
    }

    /** Redisson returns the current number to every caller, so a stale holder becomes valid again. */
    @Test
    void redisson_fenced_lock_no_request_of_a_previous_holder_returns_the_token_of_the_next() {
        var a = store.tries("k", "A", TTL);
        var old = a.hold().token();
        store.pass(TTL);
        var b = store.tries("k", "B", TTL);
        assertThat(a.again()).isEqualTo(new Outcome.Ended(EndReason.EXPIRED, Optional.of(old)));
        assertThat(store.renew("k", "A")).isInstanceOf(Outcome.NotHeld.class);
        assertThat(a.giveUp()).isEqualTo(new Outcome.Ended(EndReason.EXPIRED, Optional.of(old)));
        assertThat(store.convert("k", "A", HoldMode.SHARED)).isInstanceOf(Outcome.NotHeld.class);
        assertThat(store.run(store.proclaiming("k", "A", "me"))).isInstanceOf(Outcome.NotHeld.class);
        assertThat(store.run(store.handingOff("k", "A", "C", TTL))).isInstanceOf(Outcome.NotHeld.class);
        assertThat(store.check("k", old.value()))
                .isEqualTo(new TokenStatus.Stale(b.hold().token()));
    }

    /** Redisson deletes the counter with the lock. */
    @Test
    void redisson_fenced_lock_tokens_continue_to_grow_when_a_lock_is_removed_and_acquired_again_in_one_entry() {
        var a = store.tries("k", "A", TTL);
        var applied = store.runTogether(List.of(
                store.releasing("k", "A"),
                store.asking("k", "B", TTL, ZERO),
                store.releasing("k", "B"),
                store.asking("k", "C", TTL, ZERO)));
        long b = ((Outcome.Granted) applied.outcomes().get(1)).hold().token().value();
        long c = ((Outcome.Granted) applied.outcomes().get(3)).hold().token().value();
        assertThat(b).isGreaterThan(a.grantedToken());
        assertThat(c).isGreaterThan(b);
    }

    /** Redisson ignores the lease time in one of its methods. */
    @Test
    void redisson_fenced_lock_each_kind_of_acquire_has_the_requested_lease() {
        store.tries("one", "A", ofSeconds(1));
        store.waits("one", "B", ofSeconds(3));
        store.run(store.acquiringAll("C", ofSeconds(2), ZERO, "s1", "s2"));
        store.tries("passed", "D", TTL);
        store.run(store.handingOff("passed", "D", "E", ofSeconds(2)));
        store.pass(ofSeconds(2).minusNanos(1));
        assertThat(store.holder("one")).contains("B");
        assertThat(store.holder("s1")).contains("C");
        assertThat(store.holder("passed")).contains("E");
        store.pass(Duration.ofNanos(1));
        assertThat(store.lock("s1")).isEmpty();
        assertThat(store.lock("passed")).isEmpty();
        store.pass(ofSeconds(1));
        assertThat(store.isEmpty()).isTrue();
    }

    /**
     * A grant after a wait contains the remaining time of the lease. Otherwise the holder would rely on it for too
     * long.
     */
    @Test
    void etcd_11456_a_grant_contains_the_remaining_time_of_its_lease() {
        store.tries("k", "A", TTL);
        var b = store.waits("k", "B", TTL);
        store.pass(ofSeconds(4));
        store.release("k", "A");
        assertThat(b.hold().remainingNanos()).isEqualTo(ofSeconds(6).toNanos());
        assertThat(((Outcome.Granted) b.giveUp()).hold().remainingNanos())
                .isEqualTo(ofSeconds(6).toNanos());
        assertThat(b.hold().ttlNanos()).isEqualTo(TTL.toNanos());
    }

    /** The sequence numbers of ZooKeeper and the transition counts of Kubernetes have 32 bits. */
    @Test
    void kazoo_730_tokens_and_indexes_continue_beyond_32_bits() {
        store.tries("k", "A", TTL);
        for (long index : new long[] {1L << 15, 1L << 31, 1L << 32, 1L << 46}) {
            StoreImage later = store.table.takeChanges().store().at(index);
            LockTable table = LockTable.restore(Limits.DEFAULT, later, store.table.images());
            Command ask = store.asking("l", "B", TTL, ZERO);
            var outcome = table.apply(new Position(index + 1, 0), List.of(ask)).outcomes();
            HoldView hold = ((Outcome.Granted) outcome.get(0)).hold();
            assertThat(hold.token().value()).isEqualTo((index + 1) * 65_536);
            assertThat(hold.logIndex()).isEqualTo(index + 1);
        }
    }

    /** The revisions of etcd go back when an old backup is restored, and its tokens with them. */
    @Test
    void etcd_16028_a_store_restored_from_a_backup_gives_greater_tokens_than_the_lost_one() {
        store.tries("k", "A", TTL);
        StoreImage backup = store.table.takeChanges().store();
        List<Image> images = new ArrayList<>();
        store.table.images().forEach(images::add);
        store.release("k", "A");
        long lost = store.tries("k", "B", TTL).token();
        LockTable table = LockTable.restore(Limits.DEFAULT, backup.at(store.index() + 1_000), images);
        Command ask = store.asking("l", "C", TTL, ZERO);
        var outcome = table.apply(new Position(table.appliedIndex() + 1, 0), List.of(ask))
                .outcomes();
        assertThat(((Outcome.Granted) outcome.get(0)).hold().token().value()).isGreaterThan(lost);
    }

    /** The extension of Redis clients acquired an expired lock again, and hid that the lock had been free. */
    @Test
    void redis_semaphore_175_a_renewal_never_revives_an_expired_hold() {
        var a = store.takes("s", "A", 1, 3, TTL);
        long old = a.token();
        store.pass(TTL);
        assertThat(store.renew("s", "A")).isEqualTo(new Outcome.NotHeld(Optional.empty()));
        assertThat(store.isEmpty()).isTrue();
        assertThat(store.takes("s", "A", 1, 3, TTL).token()).isGreaterThan(old);

        var client = store.session(TTL);
        client.tries("k");
        store.pass(TTL);
        assertThat(client.renew()).isEqualTo(new Outcome.SessionsRenewed(List.of(client.id)));
        assertThat(client.tries("k").answer).isEqualTo(new Outcome.NoSuchSession());
    }

    private static LeaseOwner owner(String id) {
        return new LeaseOwner.OneShot(id);
    }
}
