package io.holdfast.testing;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException.LeaseLost;
import io.holdfast.client.HoldfastLock;
import io.holdfast.client.LockRequest;
import io.holdfast.client.RenewalTerms;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A thread that has lost its lock can take it again, whether or not it unlocks. */
@SuppressWarnings("LockNotBeforeTry") // the programs skip unlock on purpose
class LockAfterLossTest {
    private final InMemoryHoldfast holdfast = InMemoryHoldfast.start();
    private final HoldfastClient client = holdfast.client();

    enum Form {
        PLAIN,
        READ,
        WRITE,
        SEVERAL
    }

    @AfterEach
    void close() {
        holdfast.close();
    }

    private HoldfastLock lock(Form form) {
        return switch (form) {
            case PLAIN -> client.lock("a");
            case READ -> (HoldfastLock) client.locks().readWriteLock("a").readLock();
            case WRITE -> (HoldfastLock) client.locks().readWriteLock("a").writeLock();
            case SEVERAL -> client.locks().multiLock("a", "b");
        };
    }

    private HoldfastLock lost(Form form) {
        HoldfastLock lock = lock(form);
        lock.lock();
        holdfast.cutOff(client);
        holdfast.clock().advance(ofSeconds(12));
        holdfast.reconnect(client);
        return lock;
    }

    @ParameterizedTest
    @EnumSource
    void after_not_held_the_thread_can_take_each_form_of_the_lock(Form form) throws InterruptedException {
        assertThat(lost(form).isHeldByCurrentThread()).isFalse();

        for (Form next : Form.values()) {
            HoldfastLock lock = lock(next);
            assertThat(lock.tryLock()).as("%s", next).isTrue();
            assertThat(lock.isHeldByCurrentThread()).isTrue();
            lock.unlock();
            assertThat(lock.isHeldByCurrentThread()).isFalse();
            assertThat(lock.holdCount()).isZero();
            assertThat(client.get("a", false)).isEmpty();
        }
    }

    @Test
    void a_thread_that_does_not_know_of_its_loss_is_told_once() {
        HoldfastLock lock = lost(Form.PLAIN);

        assertThatThrownBy(lock::lock).isInstanceOf(LeaseLost.class);

        assertThat(lock.tryLock()).isTrue();
    }

    @Test
    void an_outer_block_still_learns_of_its_loss_after_an_inner_one_has_taken_the_lock_again() {
        HoldfastLock lock = lost(Form.PLAIN);
        assertThatThrownBy(lock::check).isInstanceOf(LeaseLost.class);

        lock.lock();
        lock.unlock();

        assertThatThrownBy(lock::unlock).isInstanceOf(LeaseLost.class);
        assertThat(lock.holdCount()).isZero();
    }

    @Test
    void a_lost_lock_that_the_cluster_still_has_is_not_in_the_way() {
        HoldfastLock lock = client.locks()
                .lock(
                        LockRequest.of("a").withTtl(ofSeconds(600)),
                        RenewalTerms.PLAIN.withMaxHold(ofSeconds(1)),
                        (grant, why) -> {});
        lock.lock();
        long first = lock.token();
        holdfast.clock().advance(ofSeconds(2));

        assertThat(lock.isHeldByCurrentThread()).isFalse();

        assertThat(lock.tryLock()).isTrue();
        assertThat(lock.token()).isGreaterThan(first);
    }
}
