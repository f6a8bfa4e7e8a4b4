package io.holdfast.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Context;
import io.holdfast.client.spi.ClientClock;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The contract of {@link Lock}, and what only locks of a cluster do. */
@SuppressWarnings("LockNotBeforeTry") // what is tested is when a lock is held and when not
class HoldfastLockTest extends LockContract {
    private static final String NAME = "orders/42";

    private final FakeCluster cluster = new FakeCluster(UUID.randomUUID().toString());
    private final FakeStore store = new FakeStore(cluster);
    private final HoldfastClient client = FakeCluster.client(cluster, ClientClock.SYSTEM);

    @AfterEach
    void close() {
        client.close();
    }

    /** Returns a new object each time, because the name identifies the lock. */
    @Override
    HoldfastLock lock() {
        return client.lock(NAME);
    }

    @Override
    void awaitWaiters(int number) {
        soon(() -> store.waiters(NAME) == number);
    }

    @Test
    void each_hold_has_a_greater_token_and_reentry_keeps_it() {
        lock().lock();
        long first = lock().token();
        lock().lock();
        assertThat(lock().token()).isEqualTo(first);
        assertThat(lock().holdCount()).isEqualTo(2);
        lock().unlock();
        lock().unlock();
        lock().lock();

        assertThat(lock().token()).isGreaterThan(first);
        assertThat(lock().isHeldByCurrentThread()).isTrue();
        lock().unlock();
        assertThat(lock().isHeldByCurrentThread()).isFalse();
        assertThatThrownBy(() -> lock().token()).isInstanceOf(IllegalMonitorStateException.class);
    }

    @Test
    void conditions_are_not_supported() {
        assertThatThrownBy(() -> lock().newCondition())
                .isInstanceOf(UnsupportedOperationException.class)
                .hasMessageContaining("watch");
    }

    @Test
    void consuldotnet_4_a_lost_lock_reports_the_loss_when_it_is_unlocked_and_can_be_locked_again() {
        HoldfastLock lock = lock();
        lock.lock();
        long lost = lock.token();
        store.takeAll();

        assertThatThrownBy(lock::unlock)
                .isInstanceOfSatisfying(
                        HoldfastException.LeaseLost.class,
                        e -> assertThat(e.token()).isEqualTo(lost));
        assertThatThrownBy(lock::unlock).isInstanceOf(IllegalMonitorStateException.class);
        lock.lock();
        assertThat(lock.token()).isGreaterThan(lost);
        lock.unlock();
    }

    @Test
    void unlocking_a_lost_lock_never_releases_the_next_holders() throws Exception {
        lock().lock();
        store.takeAll();
        assertThat(inAnotherThread(() -> lock().tryLock()).get()).isTrue();

        assertThatThrownBy(() -> lock().unlock()).isInstanceOf(HoldfastException.LeaseLost.class);

        assertThat(store.holders(NAME)).isEqualTo(1);
        assertThat(lock().tryLock()).isFalse();
    }

    @Test
    void a_thread_that_gave_up_has_no_place_and_no_lock() throws Exception {
        lock().lock();
        CompletableFuture<Boolean> other = inAnotherThread(() -> lock().tryLock(50, TimeUnit.MILLISECONDS));
        assertThat(other.get()).isFalse();

        assertThat(store.waiters(NAME)).isZero();
        lock().unlock();
        assertThat(store.holders(NAME)).isZero();
    }

    @Test
    void jetcd_291_a_future_that_is_cancelled_gives_up_its_place_in_the_queue() {
        lock().lock();
        CompletableFuture<Acquisition> waiting =
                client.async().acquire(LockRequest.of(NAME).withMaxWait(LockRequest.FOREVER));
        awaitWaiters(1);

        waiting.cancel(true);

        awaitWaiters(0);
        lock().unlock();
        assertThat(store.holders(NAME)).isZero();
    }

    @Test
    void closing_the_client_ends_all_waits_with_an_exception() {
        lock().lock();
        List<CompletableFuture<Boolean>> waiting = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            waiting.add(inAnotherThread(() -> lock().tryLock(60, TimeUnit.SECONDS)));
        }
        awaitWaiters(5);

        client.close();

        assertThat(store.waiters(NAME)).isZero();
        assertThat(waiting)
                .allSatisfy(it -> assertThatThrownBy(() -> it.get(10, TimeUnit.SECONDS))
                        .hasCauseInstanceOf(HoldfastException.ClientClosed.class));
        assertThatThrownBy(() -> client.lock("another").lock()).isInstanceOf(HoldfastException.ClientClosed.class);
        assertThatThrownBy(() -> client.get(NAME, false)).isInstanceOf(HoldfastException.ClientClosed.class);
    }

    @Test
    void a_lock_is_released_even_if_the_grpc_context_of_the_caller_is_cancelled() {
        Context.CancellableContext call = Context.current().withCancellation();
        call.run(() -> {
            lock().lock();
            call.cancel(null);
            lock().unlock();
        });

        assertThat(store.holders(NAME)).isZero();
    }

    @Test
    void a_future_completes_when_the_lock_is_released() throws Exception {
        lock().lock();
        CompletableFuture<HeldLock> waiting = client.async()
                .hold(LockRequest.of(NAME).withMaxWait(LockRequest.FOREVER), RenewalTerms.PLAIN, (grant, reason) -> {});
        awaitWaiters(1);
        lock().unlock();

        try (HeldLock held = waiting.get(10, TimeUnit.SECONDS)) {
            assertThat(held.isHeld()).isTrue();
            held.check();
        }
        assertThat(store.holders(NAME)).isZero();
    }

    @Test
    void readers_share_a_lock_and_writers_do_not() throws Exception {
        ReadWriteLock lock = client.locks().readWriteLock(NAME);
        lock.readLock().lock();
        assertThat(inAnotherThread(() -> lock.readLock().tryLock()).get()).isTrue();
        assertThat(inAnotherThread(() -> lock.writeLock().tryLock()).get()).isFalse();
        assertThat(store.holders(NAME)).isEqualTo(2);
        lock.readLock().unlock();
        assertThat(store.holders(NAME)).isEqualTo(1);
    }

    @Test
    void a_writer_can_read_and_a_reader_cannot_write() {
        Lock read = client.locks().readWriteLock(NAME).readLock();
        Lock write = client.locks().readWriteLock(NAME).writeLock();
        write.lock();
        read.lock();
        write.unlock();
        assertThat(store.holders(NAME)).isEqualTo(1);
        assertThatThrownBy(write::unlock).isInstanceOf(IllegalMonitorStateException.class);
        read.unlock();
        assertThat(store.holders(NAME)).isZero();

        read.lock();
        assertThat(write.tryLock()).isFalse();
        assertThatThrownBy(write::lock)
                .isInstanceOfSatisfying(
                        HoldfastException.NotAcquired.class,
                        e -> assertThat(e.why().reason()).isEqualTo(Acquisition.Reason.DEADLOCK));
        read.unlock();
    }

    @Test
    void a_thread_cannot_lock_a_part_of_its_set_again() {
        HoldfastLock both = client.locks().multiLock("b", "a");
        both.lock();
        assertThat(both.token()).isPositive();
        assertThat(client.locks().multiLock("a", "b").tryLock()).isTrue();
        assertThat(client.lock("a").tryLock()).isFalse();
        both.unlock();
        both.unlock();

        assertThat(cluster.setReleases)
                .singleElement()
                .satisfies(it -> assertThat(it.getNamesList()).containsExactly("a", "b"));
    }
}
