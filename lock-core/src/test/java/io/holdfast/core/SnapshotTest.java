package io.holdfast.core;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.image.Changes;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.ImageKey;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Test;

/** The records that the next snapshot must write or delete. */
class SnapshotTest {
    private static final Duration TTL = ofSeconds(10);

    private final TestStore store = new TestStore();

    @Test
    void an_entry_without_record_changes_writes_only_the_store_record() {
        store.tries("k", "A", TTL);
        store.save();
        store.pass(ofSeconds(1));
        assertThat(store.table.changeCount()).isZero();
        Changes changes = store.save();
        assertThat(changes.present()).isEmpty();
        assertThat(changes.gone()).isEmpty();
        assertThat(changes.store().appliedIndex()).isEqualTo(store.index());
        assertThat(changes.store().clockNanos()).isEqualTo(ofSeconds(1).toNanos());
    }

    @Test
    void an_object_that_was_created_and_removed_between_two_snapshots_has_no_record() {
        store.tries("k", "A", TTL);
        store.waits("k", "B", TTL).giveUp();
        store.release("k", "A");
        var client = store.session(TTL);
        client.tries("k");
        client.close();
        Changes changes = store.save();
        assertThat(changes.gone()).isEmpty();
        assertThat(changes.present())
                .hasSize(4)
                .allSatisfy(it -> assertThat(it).isInstanceOfAny(Image.OfFinished.class, Image.OfEnded.class));
    }

    /** Another thread writes the changes while entries are applied. */
    @Test
    void changes_that_were_taken_stay_the_same_when_the_history_is_overwritten() {
        TestStore busy = TestStore.raised();
        busy.tries("first", "A", TTL);
        busy.release("first", "A");
        Changes changes = busy.save();
        List<Image> taken = List.copyOf(changes.present());

        busy.pass(Duration.ofMinutes(2));
        for (int i = 0; i < Limits.DEFAULT.events() / 2; i++) {
            busy.tries("later", "A", TTL);
            busy.release("later", "A");
        }

        assertThat(changes.present())
                .hasAtLeastOneElementOfType(Image.OfEvent.class)
                .hasAtLeastOneElementOfType(Image.OfFinished.class)
                .isEqualTo(taken);
    }

    @Test
    void the_record_of_a_removed_object_is_deleted() {
        var client = store.session(TTL);
        var hold = client.tries("of a session");
        store.tries("released", "A", TTL);
        store.tries("expiring", "A", TTL);
        var waiter = store.waits("expiring", "B", TTL);
        assertThat(hold.holds() && waiter.waits()).isTrue();
        List<ImageKey> all = keys(store.save().present());
        store.release("released", "A");
        store.pass(TTL);
        assertThat(store.isEmpty()).isTrue();
        assertThat(all).hasSize(5);
        assertThat(store.save().gone()).containsExactlyElementsOf(all);
        assertThat(store.saved.records.keySet())
                .allSatisfy(it -> assertThat(it).isInstanceOfAny(ImageKey.OfFinished.class, ImageKey.OfEnded.class));
    }

    @Test
    void a_grant_to_a_waiter_writes_one_record_and_deletes_that_of_the_waiter() {
        store.tries("k", "A", TTL);
        var next = store.waits("k", "B", TTL);
        store.save();
        store.release("k", "A");
        Changes changes = store.save();
        assertThat(changes.gone())
                .singleElement()
                .isInstanceOfSatisfying(
                        ImageKey.OfWaiter.class, it -> assertThat(it.name()).isEqualTo(name("k")));
        assertThat(changes.present().get(0))
                .isInstanceOfSatisfying(
                        Image.OfLock.class, it -> assertThat(it.token().value()).isEqualTo(next.token()));
    }

    @Test
    void a_lock_that_is_acquired_again_replaces_its_record() {
        store.tries("k", "A", TTL);
        store.save();
        store.release("k", "A");
        store.tries("k", "B", TTL);
        assertThat(keys(store.save().present())).contains(new ImageKey.OfLock(name("k")));
        store.release("k", "B");
        store.tries("k", "C", TTL);
        store.release("k", "C");
        assertThat(store.save().gone()).containsExactly(new ImageKey.OfLock(name("k")));
    }

    @Test
    void a_renewal_writes_only_the_record_that_contains_the_lease() {
        var client = store.session(TTL);
        client.tries("a");
        client.tries("b");
        store.tries("c", "A", TTL);
        var waiter = store.waits("c", "B", TTL);
        store.save();
        store.pass(ofSeconds(1));
        client.renew();
        assertThat(keys(store.save().present())).containsExactly(new ImageKey.OfSession(client.id));
        store.renew("c", "A");
        assertThat(keys(store.save().present())).containsExactly(new ImageKey.OfLock(name("c")));
        waiter.again();
        assertThat(keys(store.save().present())).singleElement().isInstanceOf(ImageKey.OfWaiter.class);
        store.renew("c", "A", ofMillis(500));
        assertThat(store.save().present())
                .as("a shorter TTL does not change the deadline")
                .singleElement()
                .isEqualTo(store.saved.records.get(new ImageKey.OfLock(name("c"))));
        assertThat(store.restored().lock("c")).isEqualTo(store.lock("c"));
    }

    @Test
    void a_further_request_that_a_hold_or_waiter_answers_is_saved() {
        var client = store.session(TTL);
        client.tries("held");
        store.tries("waited for", "A", TTL);
        client.asks("waited for", ofSeconds(1));
        store.save();
        var again = client.tries("held");
        assertThat(keys(store.save().present())).containsExactly(new ImageKey.OfLock(name("held")));
        var longer = client.asks("waited for", ofSeconds(2));
        assertThat(keys(store.save().present())).singleElement().isInstanceOf(ImageKey.OfWaiter.class);
        longer.giveUp();
        assertThat(keys(store.save().present()))
                .hasSize(2)
                .contains(new ImageKey.OfSession(client.id))
                .anySatisfy(it -> assertThat(it).isInstanceOf(ImageKey.OfWaiter.class));
        assertThat(again.holds()).isTrue();
    }

    @Test
    void a_snapshot_contains_the_confirmed_number_and_the_unconfirmed_answers_of_a_session() {
        var client = store.session(TTL);
        client.tries("k");
        client.release("k");
        store.save();
        assertThat(session(client).answers()).hasSize(2);
        client.seenUpTo = 2;
        client.tries("k");
        store.save();
        assertThat(session(client).seenUpTo()).isEqualTo(2);
        assertThat(session(client).answers()).isEmpty();
    }

    @Test
    void histories_are_saved_and_removed_by_ordinal() {
        for (int i = 0; i < 3; i++) {
            store.tries("k", "A", TTL);
            store.release("k", "A");
            store.pass(ofSeconds(25));
        }
        assertThat(store.save().forgotten())
                .as("the first request, 75 s ago, was removed")
                .contains(new Changes.Range(new ImageKey.OfFinished(1), new ImageKey.OfFinished(3)));
        store.tries("k", "A", TTL);
        TestStore restored = store.restored();
        restored.release("k", "A");
        Changes changes = restored.save();
        assertThat(changes.present())
                .extracting(Image::key)
                .containsExactly(new ImageKey.OfFinished(7), new ImageKey.OfFinished(8));
        assertThat(changes.gone()).containsExactly(new ImageKey.OfLock(name("k")));
    }

    @Test
    void a_request_that_finishes_again_has_one_record() {
        store.tries("another", "B", TTL);
        store.release("another", "B");
        var ask = store.tries("k", "A", TTL);
        // A client that uses the id of its acquire for a release with a wrong token.
        store.run(new Command.Release(ask.command.owner(), name("k"), ask.command.request(), token(ask.token() + 1)));
        store.save();
        assertThat(store.saved.records).containsKey(new ImageKey.OfFinished(3));
        store.release("k", "A");
        assertThat(store.save().gone()).contains(new ImageKey.OfFinished(3));
        assertThat(store.saved.records.values()).containsExactlyElementsOf(store.table.images());
    }

    @Test
    void after_a_failed_write_the_complete_state_is_written_again() {
        store.tries("stays", "A", TTL);
        store.tries("goes", "B", TTL);
        store.save();
        store.release("goes", "B");
        store.tries("comes", "C", TTL);
        store.table.takeChanges(); // and the write fails because the disk is full
        store.tries("comes later", "D", TTL);
        store.saved.rewrite(store.table);
        store.release("comes", "C");
        store.release("comes later", "D");
        store.save();
        assertThat(store.saved.records.values()).containsExactlyElementsOf(store.table.images());
        assertThat(store.restored().table.digest()).isEqualTo(store.table.digest());
    }

    @Test
    void a_session_id_that_is_used_again_after_a_long_time_has_one_record() {
        var client = store.session(TTL);
        store.save();
        client.close();
        store.pass(ofSeconds(61));
        store.run(new Command.OpenSession(client.id, ofSeconds(61).toNanos(), TTL.toNanos(), "another"));
        Changes changes = store.save();
        assertThat(changes.gone()).isEmpty();
        assertThat(changes.present()).singleElement().isEqualTo(session(client));
    }

    @Test
    void changes_are_sorted_by_key() {
        store.waits("b", "A", TTL);
        store.waits("b", "B", TTL);
        store.session(TTL).close();
        store.session(TTL).tries("a");
        store.waits("a", "C", TTL);
        store.release("b", "A");
        List<ImageKey> keys = keys(store.save().present());
        assertThat(keys).isSorted().doesNotHaveDuplicates().hasSize(7);
        assertThat(keys.stream().map(Object::getClass).distinct()).hasSize(5);
        assertThat(keys(StreamSupport.stream(store.table.images().spliterator(), false)
                        .toList()))
                .isEqualTo(keys);
    }

    private Image.OfSession session(TestStore.Client client) {
        return (Image.OfSession) Objects.requireNonNull(store.saved.records.get(new ImageKey.OfSession(client.id)));
    }

    private static List<ImageKey> keys(List<Image> images) {
        return images.stream().map(Image::key).toList();
    }

    private static LockName name(String name) {
        return new LockName(name);
    }

    private static Optional<FencingToken> token(long value) {
        return Optional.of(new FencingToken(value));
    }
}
