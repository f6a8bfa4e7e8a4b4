package io.holdfast.core;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.OwnerImage;
import io.holdfast.core.image.StoreImage;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.FinishedRequest;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.SessionId;
import io.holdfast.core.view.HoldView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** A table is restored from a snapshot completely, or refused. */
class StateRestorerTest {
    private static final Duration TTL = ofSeconds(10);
    private static final StoreImage STORE = new StoreImage(
            20,
            100,
            9 * 65_536,
            9,
            1,
            new StoreImage.Memory(9, -1),
            new StoreImage.Memory(9, -1),
            StoreImage.Events.NONE,
            Map.of());
    private static final SessionId S = new SessionId(1, 1);
    private static final RequestIdentity ID = new RequestIdentity.Identified(new RequestId(0, 1), 0);

    private final TestStore store = new TestStore();

    @Test
    void a_new_store_has_a_snapshot_too() {
        assertThat(store.restored().table.digest()).isEqualTo(store.table.digest());
        assertThat(store.table.takeChanges().store()).isEqualTo(StoreImage.NEW);
    }

    @Test
    void the_queue_keeps_its_order() {
        store.tries("k", "A", TTL);
        for (String owner : List.of("D", "B", "C")) {
            store.waits("k", owner, ofSeconds(60));
        }
        TestStore restored = store.restored();
        assertThat(restored.queue("k")).containsExactly("D", "B", "C");
        restored.release("k", "A");
        restored.waits("k", "A", TTL);
        assertThat(restored.holder("k")).contains("D");
        assertThat(restored.queue("k")).containsExactly("B", "C", "A");
    }

    @Test
    void a_restored_lease_keeps_its_deadline() {
        store.tries("k", "A", TTL);
        store.pass(ofSeconds(4));
        TestStore restored = store.restored();
        restored.pass(ofSeconds(5));
        assertThat(restored.holder("k")).contains("A");
        restored.pass(ofSeconds(1));
        assertThat(restored.holder("k")).isEmpty();
    }

    @Test
    void a_restored_session_keeps_its_deadline() {
        store.session(TTL).tries("k");
        store.pass(ofSeconds(4));
        TestStore restored = store.restored();
        restored.pass(ofSeconds(5));
        assertThat(restored.lock("k")).isPresent();
        restored.pass(ofSeconds(1));
        assertThat(restored.lock("k")).isEmpty();
    }

    @Test
    void a_request_that_finished_before_the_snapshot_is_not_executed_again() {
        var ask = store.tries("k", "A", TTL);
        store.release("k", "A");
        var client = store.session(TTL);
        var numbered = client.tries("n");
        client.release("n");
        TestStore restored = store.restored();
        assertThat(restored.run(ask.command)).isEqualTo(ask.again());
        assertThat(restored.run(numbered.command)).isEqualTo(numbered.again());
        assertThat(restored.lock("k")).isEmpty();
        assertThat(restored.lock("n")).isEmpty();
    }

    @Test
    void the_feature_level_is_restored() {
        store.run(new Command.RaiseFeatureLevel(3));
        assertThat(store.run(new Command.RaiseFeatureLevel(2))).isEqualTo(new Outcome.FeatureLevel(3));
        assertThat(store.restored().table.featureLevel()).isEqualTo(3);
    }

    /** A cluster that lost its log starts a new one at an index that the old log cannot have reached. */
    @Test
    void a_restored_store_can_continue_at_a_higher_index_with_greater_tokens() {
        var before = store.tries("k", "A", TTL);
        var next = store.waits("k", "B", TTL);
        store.save();
        long begin = store.index() + (1L << 34);
        LockTable restored =
                LockTable.restore(Limits.DEFAULT, store.saved.store.at(begin), store.saved.records.values());
        assertThat(restored.appliedIndex()).isEqualTo(begin);
        assertThat(restored.digest()).isEqualTo(store.table.digest());
        assertThatThrownBy(() -> restored.apply(new Position(begin, 0), List.of()))
                .isInstanceOf(IllegalArgumentException.class);
        Command release = store.releasing("k", "A");
        assertThat(restored.apply(new Position(begin + 1, 0), List.of(release)).outcomes())
                .containsExactly(new Outcome.Released(new FencingToken(before.token())));
        HoldView hold = ((Outcome.Granted) restored.currentOutcome(next.command)).hold();
        assertThat(hold.token().value()).isEqualTo((begin + 1) * FencingToken.PER_ENTRY);
        assertThat(hold.logIndex()).isEqualTo(begin + 1);
        assertThatThrownBy(() -> store.saved.store.at(0)).isInstanceOf(IllegalArgumentException.class);
    }

    /** In the order of RocksDB: by UTF-8 bytes, which is not the order of names in the table. */
    @Test
    void a_restore_accepts_records_in_the_order_of_their_bytes() {
        store.waits("\uFFFD", "A", TTL);
        store.waits("\uFFFD", "B", TTL);
        store.waits("\uD83D\uDD12", "A", TTL);
        store.waits("\uD83D\uDD12", "B", TTL);
        store.save();
        List<Image> byBytes = new ArrayList<>(store.saved.records.values());
        Comparator<Image> byType = Comparator.comparing(it -> it instanceof Image.OfLock ? 1 : 2);
        byBytes.sort(byType.thenComparing(it -> it.toString().contains("\uFFFD") ? 1 : 2));
        assertThat(byBytes).isNotEqualTo(List.copyOf(store.saved.records.values()));
        assertThat(LockTable.restore(Limits.DEFAULT, store.saved.store, byBytes).digest())
                .isEqualTo(store.table.digest());
    }

    @TestFactory
    Stream<DynamicTest> a_snapshot_is_refused_if_it_contains() {
        return Stream.of(
                refused("a session twice", "occurs twice", session(1), session(2)),
                refused("a lock twice", "conflicts", hold("k", 1, "A", 1), hold("k", 2, "B", 2)),
                refused("a hold of a missing session", "is missing", holdOfSession("k", 1)),
                refused("a waiter of a missing session", "is missing", hold("k", 1, "A", 1), waiterOfSession()),
                refused("a waiter for a free lock", "nobody holds", waiter("k", 2, "B", 1)),
                refused("a waiter of a lock that nobody holds", "nobody holds", waiter("k", 2, "B", 1)),
                refused(
                        "a waiter that also holds the lock",
                        "already holds the lock",
                        hold("k", 1, "A", 1),
                        waiter("k", 3, "A", 2)),
                refused(
                        "a waiter twice",
                        "already waits",
                        hold("k", 1, "A", 1),
                        waiter("k", 3, "B", 2),
                        waiter("k", 5, "B", 4)),
                refused(
                        "a shared hold beside an exclusive one",
                        "conflicts",
                        hold("k", 1, "A", 1),
                        share("k", 2, "B", 2)),
                refused(
                        "an exclusive hold beside a shared one",
                        "conflicts",
                        share("k", 1, "A", 1),
                        hold("k", 2, "B", 2)),
                refused(
                        "two shared holds of one owner",
                        "already holds the lock",
                        share("k", 1, "A", 1),
                        share("k", 2, "A", 2)),
                refused("two leases with one sequence", "sequence 1 ", session(1), hold("k", 1, "A", 1)),
                refused("two holds with one token", "token 1 ", hold("k", 1, "A", 1), hold("l", 1, "B", 2)),
                refused("a future sequence", "sequence is 10", session(10)),
                refused("a future token", "token is 589825", hold("k", 9 * 65_536 + 1, "A", 1)),
                refused("a hold with a future log index", "log index is 21", hold("k", 21, 100)),
                refused("a hold with a grant time in the future", "grant time is 101", hold("k", 20, 101)),
                refused(
                        "a waiter with a queue time in the future",
                        "queue time is 101",
                        hold("k", 1, "A", 1),
                        waiterAt(20, 101)),
                refused("a waiter with a future log index", "log index is 21", hold("k", 1, "A", 1), waiterAt(21, 100)),
                refused("a future ordinal", "last ordinal is 9", finished(10, 1, 0)),
                refused("a revocation with a future sequence", "sequence is 10", revoked("k", 5, "A", 1, 10)),
                refused("a revocation with the sequence of a lease", "occurs twice", revoked("k", 5, "A", 1, 1)),
                refused("a finished request with a time in the future", "finish time is 101", finished(1, 1, 101)),
                refused("an ordinal twice", "finished later", finished(1, 1, 0), finished(1, 2, 0)),
                refused("ordinals out of order", "finished later", finished(2, 1, 0), finished(1, 2, 0)),
                refused("finish times out of order", "finished later", finished(1, 1, 5), finished(2, 2, 4)),
                refused("a finished request twice", "twice", finished(1, 1, 0), finished(2, 1, 0)),
                refused("a session that ended twice", "twice", ended(1, S, 0), ended(2, S, 0)),
                refused("a session with an end time in the future", "end time is 101", ended(1, S, 101)),
                refused("a session that has ended and exists", "still exists", session(1), ended(1, S, 0)));
    }

    @TestFactory
    Stream<DynamicTest> a_snapshot_of_level_2_is_refused_if_it_contains() {
        return Stream.of(
                refused(
                        "a set with two owners",
                        "differ from those of k",
                        part("k", 1, "A", 1, List.of()),
                        part("l", 1, "B", 2, List.of())),
                refused(
                        "a set with two leases",
                        "differ from those of k",
                        part("k", 1, "A", 1, List.of()),
                        part("l", 1, "A", 2, List.of())),
                refused("two sets with one token", "token 1 ", part("k", 1, "A", 1, List.of()), hold("l", 1, "B", 2)),
                refused(
                        "a waiter with another capacity",
                        "capacity",
                        hold("k", 1, "A", 1),
                        waiterFor("k", 3, "B", 2, new HoldTerms(new HoldMode.Permits(1, 1)))));
    }

    @Test
    void a_store_record_with_an_eviction_time_in_the_future_is_refused() {
        StoreImage.Memory good = new StoreImage.Memory(9, 100);
        StoreImage.Memory bad = new StoreImage.Memory(9, 101);
        LockTable.restore(
                Limits.DEFAULT,
                new StoreImage(20, 100, 1, 1, 1, good, good, StoreImage.Events.NONE, Map.of()),
                List.of());
        for (StoreImage store : List.of(
                new StoreImage(20, 100, 1, 1, 1, bad, good, StoreImage.Events.NONE, Map.of()),
                new StoreImage(20, 100, 1, 1, 1, good, bad, StoreImage.Events.NONE, Map.of()))) {
            assertThatThrownBy(() -> LockTable.restore(Limits.DEFAULT, store, List.of()))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("evicted up to is 101");
        }
    }

    private static DynamicTest refused(String what, String why, Image... images) {
        return DynamicTest.dynamicTest(
                what,
                () -> assertThatThrownBy(() -> LockTable.restore(Limits.DEFAULT, STORE, List.of(images)))
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessageContaining(why));
    }

    private static Image session(long sequence) {
        return new Image.OfSession(S, sequence, 200, TTL.toNanos(), "", 0, List.of(), "", "", "");
    }

    private static Image hold(String name, long token, String owner, long sequence) {
        return new Image.OfLock(
                new LockName(name),
                oneShot(owner, sequence),
                new FencingToken(token),
                1,
                0,
                List.of(ID),
                HoldTerms.PLAIN,
                List.of(),
                Optional.empty());
    }

    private static Image share(String name, long token, String owner, long sequence) {
        OwnerImage image = oneShot(owner, sequence);
        return new Image.OfLock(
                new LockName(name),
                image,
                new FencingToken(token),
                1,
                0,
                List.of(ID),
                HoldTerms.SHARED,
                List.of(),
                Optional.empty());
    }

    private static Image revoked(String name, long token, String owner, long leaseSequence, long sequence) {
        return new Image.OfLock(
                new LockName(name),
                oneShot(owner, leaseSequence),
                new FencingToken(token),
                1,
                0,
                List.of(ID),
                HoldTerms.PLAIN,
                List.of(),
                Optional.of(new Image.Revocation(sequence, 150, "why", "")));
    }

    private static Image part(String name, long token, String owner, long sequence, List<RequestIdentity> requests) {
        OwnerImage image = oneShot(owner, sequence);
        return new Image.OfLock(
                new LockName(name),
                image,
                new FencingToken(token),
                1,
                0,
                requests,
                HoldTerms.PLAIN,
                List.of(ID),
                Optional.empty());
    }

    private static Image waiterFor(String name, long sequence, String owner, long leaseSequence, HoldTerms terms) {
        OwnerImage image = oneShot(owner, leaseSequence);
        return new Image.OfWaiter(new LockName(name), sequence, image, 1, 0, 300, List.of(ID), terms, List.of());
    }

    private static Image hold(String name, long logIndex, long atNanos) {
        return new Image.OfLock(
                new LockName(name),
                oneShot("A", 1),
                new FencingToken(1),
                logIndex,
                atNanos,
                List.of(ID),
                HoldTerms.PLAIN,
                List.of(),
                Optional.empty());
    }

    private static Image holdOfSession(String name, long token) {
        return new Image.OfLock(
                new LockName(name),
                new OwnerImage.OfSession(S),
                new FencingToken(token),
                1,
                0,
                List.of(ID),
                HoldTerms.PLAIN,
                List.of(),
                Optional.empty());
    }

    private static Image waiter(String name, long sequence, String owner, long leaseSequence) {
        return new Image.OfWaiter(
                new LockName(name),
                sequence,
                oneShot(owner, leaseSequence),
                1,
                0,
                300,
                List.of(ID),
                HoldTerms.PLAIN,
                List.of());
    }

    private static Image waiterOfSession() {
        return new Image.OfWaiter(
                new LockName("k"), 2, new OwnerImage.OfSession(S), 1, 0, 300, List.of(ID), HoldTerms.PLAIN, List.of());
    }

    private static Image waiterAt(long logIndex, long queuedAtNanos) {
        return new Image.OfWaiter(
                new LockName("k"),
                3,
                oneShot("B", 2),
                logIndex,
                queuedAtNanos,
                300,
                List.of(ID),
                HoldTerms.PLAIN,
                List.of());
    }

    private static OwnerImage oneShot(String owner, long sequence) {
        return new OwnerImage.OneShot(new LeaseOwner.OneShot(owner), sequence, 200, TTL.toNanos(), "", "");
    }

    private static Image finished(long ordinal, long id, long atNanos) {
        return new Image.OfFinished(
                ordinal, new RequestId(0, id), FinishedRequest.of(FinishedRequest.Answer.HELD), atNanos);
    }

    private static Image ended(long ordinal, SessionId session, long atNanos) {
        return new Image.OfEnded(ordinal, session, EndReason.EXPIRED, atNanos);
    }
}
