package io.holdfast.core;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.image.Image;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Semaphores: never more permits in use than the capacity, and no permit lost. */
class SemaphoreTest {
    private static final Duration TTL = ofSeconds(10);
    private static final Duration LONG = ofSeconds(100);

    private static final LockName S = new LockName("s");
    private static final LockName L = new LockName("l");

    private final TestStore store = TestStore.raised();

    @Test
    void a_semaphore_never_grants_more_permits_than_its_capacity() {
        var a = store.takes("s", "A", 2, 3, TTL);
        assertThat(store.takes("s", "B", 2, 3, TTL).answer).isInstanceOf(Outcome.Held.class);
        var c = store.takes("s", "C", 1, 3, TTL);
        assertThat(c.token()).isGreaterThan(a.token());
        assertThat(store.takes("s", "D", 1, 3, TTL).answer).isInstanceOf(Outcome.Held.class);
        assertThat(store.holders("s")).containsExactly("A", "C");
    }

    @Test
    void permits_are_granted_in_queue_order_even_if_a_smaller_request_would_fit() {
        store.takes("s", "A", 2, 3, LONG);
        var big = store.waitsToTake("s", "B", 3, 3, LONG);
        var small = store.waitsToTake("s", "C", 1, 3, LONG);
        assertThat(small.waits()).isTrue();
        store.release("s", "A");
        assertThat(big.holds()).isTrue();
        assertThat(small.waits()).isTrue();
        store.release("s", "B");
        assertThat(small.holds()).isTrue();
    }

    @Test
    void one_release_grants_permits_to_all_waiters_that_fit() {
        store.takes("s", "A", 3, 3, LONG);
        var b = store.waitsToTake("s", "B", 1, 3, LONG);
        var c = store.waitsToTake("s", "C", 2, 3, LONG);
        var d = store.waitsToTake("s", "D", 1, 3, LONG);
        store.release("s", "A");
        assertThat(b.holds() && c.holds() && d.waits()).isTrue();
    }

    @Test
    void a_release_of_some_permits_keeps_the_token() {
        var a = store.takes("s", "A", 3, 3, TTL);
        var b = store.waitsToTake("s", "B", 2, 3, TTL);
        var giveOne = store.returning("s", "A", 1);
        Outcome.PermitsReleased released = (Outcome.PermitsReleased) store.run(giveOne);
        assertThat(released.token().value()).isEqualTo(a.token());
        assertThat(released.hold().orElseThrow().terms().mode()).isEqualTo(new HoldMode.Permits(2, 3));
        assertThat(b.waits()).isTrue();
        assertThat(store.run(giveOne)).as("a retry releases no more permits").isEqualTo(released);
        store.run(store.returning("s", "A", 1));
        assertThat(store.events().get(0))
                .isEqualTo(new Event.PermitsReleased(
                        new LockName("s"), new LeaseOwner.OneShot("A"), "", new FencingToken(a.token()), 1, 1));
        assertThat(b.holds()).isTrue();
        assertThat(store.run(store.returning("s", "A", 2))).isEqualTo(new Outcome.FewerPermits(1));
        assertThat(store.run(store.returning("s", "A", 1)))
                .isEqualTo(new Outcome.Released(new FencingToken(a.grantedToken())));
        assertThat(store.run(giveOne)).isEqualTo(new Outcome.PermitsReleased(released.token(), Optional.empty()));
        assertThat(store.holders("s")).containsExactly("B");
        store.takes("s", "A", 1, 3, TTL);
        assertThat(store.run(giveOne))
                .as("the answer does not contain another hold")
                .isEqualTo(new Outcome.PermitsReleased(released.token(), Optional.empty()));
    }

    @Test
    void the_first_holder_of_a_free_semaphore_decides_its_capacity() {
        store.takes("s", "A", 1, 3, TTL);
        var other = store.takes("s", "B", 1, 4, TTL);
        assertThat(other.answer).isEqualTo(new Outcome.OtherKind(S, 3));
        assertThat(store.waitsToTake("s", "C", 1, 2, TTL).answer).isEqualTo(new Outcome.OtherKind(S, 3));
        store.release("s", "A");
        assertThat(other.again()).as("a retry of what was refused").isEqualTo(new Outcome.OtherKind(S, 0));
        assertThat(store.takes("s", "B", 4, 4, TTL).holds()).isTrue();
    }

    /** A name is either a lock or a semaphore. */
    @Test
    void redisson_4023_a_name_is_never_a_lock_and_a_semaphore_at_the_same_time() {
        var a = store.takes("s", "A", 1, 3, TTL);
        assertThat(store.tries("s", "B", TTL).answer).isEqualTo(new Outcome.OtherKind(S, 3));
        assertThat(store.waitsToShare("s", "C", TTL).answer).isEqualTo(new Outcome.OtherKind(S, 3));
        assertThat(store.convert("s", "A", HoldMode.EXCLUSIVE)).isEqualTo(new Outcome.OtherKind(S, 3));
        assertThat(store.release("s", "B")).isInstanceOf(Outcome.NotHeld.class);
        assertThat(a.holds()).isTrue();
        store.tries("l", "A", TTL);
        assertThat(store.takes("l", "B", 1, 1, TTL).answer).isEqualTo(new Outcome.OtherKind(L, 0));
        assertThat(store.run(store.returning("l", "A", 1))).isEqualTo(new Outcome.OtherKind(L, 0));
        assertThat(store.holders("l")).containsExactly("A");
    }

    @Test
    void curator_595_the_permits_of_an_expired_holder_are_granted_to_the_next_waiter() {
        var client = store.session(TTL);
        client.asks("s", Duration.ZERO, new HoldTerms(new HoldMode.Permits(1, 1)));
        var waiter = store.waitsToTake("s", "B", 1, 1, LONG);
        store.pass(TTL);
        assertThat(waiter.holds()).isTrue();
    }

    @Test
    void the_permits_of_one_of_several_expired_holders_are_granted_to_the_next_waiter() {
        store.takes("s", "A", 2, 4, TTL);
        store.takes("s", "B", 1, 4, LONG);
        store.takes("s", "C", 1, 4, LONG);
        var waiter = store.waitsToTake("s", "D", 2, 4, LONG);
        store.pass(TTL);
        assertThat(waiter.holds()).isTrue();
        assertThat(store.holders("s")).containsExactly("B", "C", "D");
    }

    @Test
    void a_second_acquire_of_a_session_for_another_number_of_permits_is_refused() {
        var client = store.session(TTL);
        var two = client.asks("s", Duration.ZERO, new HoldTerms(new HoldMode.Permits(2, 3)));
        assertThat(client.asks("s", Duration.ZERO, new HoldTerms(new HoldMode.Permits(1, 3))).answer)
                .isInstanceOf(Outcome.OtherMode.class);
        assertThat(client.asks("s", Duration.ZERO, new HoldTerms(new HoldMode.Permits(2, 3)))
                        .token())
                .isEqualTo(two.token());
    }

    @Test
    void permits_out_of_range_are_refused_with_the_limit() {
        assertThat(Bounds.permits(1, 0).orElseThrow().message()).contains("capacity", "1 to 1000000");
        assertThat(Bounds.permits(1, 1_000_001)).isPresent();
        assertThat(Bounds.permits(0, 3).orElseThrow().message()).contains("permits", "1 to the capacity, 3");
        assertThat(Bounds.permits(4, 3)).isPresent();
        assertThat(Bounds.permits(3, 3)).isEmpty();
        assertThat(Bounds.permits(1_000_000, 1_000_000)).isEmpty();
        assertThatThrownBy(() -> new HoldMode.Permits(4, 3)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> store.converting("s", "A", new HoldMode.Permits(1, 1)))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> store.returning("s", "A", -1)).isInstanceOf(IllegalArgumentException.class);
    }

    /**
     * In other systems, permits were lost by interrupts, reconnects and network failures, until no client got one any
     * more.
     */
    @Test
    void curator_462_315_335_no_permit_is_lost_when_owners_expire_or_give_up() {
        Random random = new Random(4);
        List<TestStore.SentAcquire> asks = new ArrayList<>();
        for (int i = 0; i < 5_000; i++) {
            int permits = 1 + random.nextInt(3);
            TestStore.SentAcquire ask =
                    store.waitsToTake("s", "C" + i, permits, 3, ofMillis(100 + random.nextInt(400)));
            asks.add(ask);
            TestStore.SentAcquire some = asks.get(random.nextInt(asks.size()));
            String owner = some.command.owner().toString();
            switch (random.nextInt(5)) {
                case 0 -> some.giveUp();
                case 1 -> store.release("s", owner);
                case 2 -> store.run(store.returning("s", owner, 1));
                case 3 -> some.again();
                default -> store.pass(ofMillis(random.nextInt(100)));
            }
            assertThat(permitsOut()).isBetween(1, 3);
        }
        store.pass(ofSeconds(1));
        store.pass(ofSeconds(1));
        assertThat(store.isEmpty()).isTrue();
        assertThat(store.takes("s", "all", 3, 3, TTL).holds()).isTrue();
    }

    private int permitsOut() {
        return store.lock("s").orElseThrow().holders().stream()
                .mapToInt(hold -> ((HoldMode.Permits) hold.terms().mode()).permits())
                .sum();
    }

    @Test
    void a_restored_semaphore_has_the_correct_number_of_permits_in_use() {
        store.takes("s", "A", 2, 3, TTL);
        store.takes("s", "B", 1, 3, TTL);
        store.save();
        store.run(store.returning("s", "A", 1));
        assertThat(store.save().present())
                .filteredOn(Image.OfLock.class::isInstance)
                .singleElement()
                .extracting(image -> ((Image.OfLock) image).terms().mode())
                .isEqualTo(new HoldMode.Permits(1, 3));
        TestStore other = store.restored();
        assertThat(other.takes("s", "C", 2, 3, TTL).answer).isInstanceOf(Outcome.Held.class);
        assertThat(other.takes("s", "C", 1, 3, TTL).holds()).isTrue();
        assertThat(other.takes("s", "D", 1, 3, TTL).answer).isInstanceOf(Outcome.Held.class);
    }

    @Test
    void before_the_feature_level_is_raised_there_are_no_semaphores() {
        TestStore first = new TestStore();
        assertThat(first.takes("s", "A", 1, 1, TTL).answer).isEqualTo(new Outcome.FeatureLevelTooLow(2, 1));
        assertThat(first.run(first.returning("s", "A", 1))).isEqualTo(new Outcome.FeatureLevelTooLow(2, 1));
    }
}
