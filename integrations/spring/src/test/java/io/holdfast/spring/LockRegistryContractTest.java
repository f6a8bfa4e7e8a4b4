package io.holdfast.spring;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.RenewalTerms;
import io.holdfast.testing.InMemoryHoldfast;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.integration.util.CheckedCallable;
import org.springframework.integration.util.CheckedRunnable;

/**
 * What Spring Integration 7.2 promises of lock registries, in its Javadoc and on its page "Distributed Locks". The
 * comments quote it.
 */
@Timeout(30)
@SuppressWarnings("LockNotBeforeTry") // some locks are never released, as those of a process that has died
class LockRegistryContractTest {
    private static final String KEY = "orders/42";

    private final InMemoryHoldfast holdfast = InMemoryHoldfast.start();
    private final HoldfastClient client = holdfast.client();
    private final HoldfastLockRegistry registry = new HoldfastLockRegistry(client);
    private final HoldfastLockRegistry other = new HoldfastLockRegistry(holdfast.newClient());

    @AfterEach
    void close() {
        holdfast.close();
    }

    /** "Obtain the lock associated with the parameter object." */
    @Test
    void two_objects_with_the_same_key_are_one_lock() {
        registry.obtain(KEY).lock();

        assertThat(other.obtain(KEY).tryLock()).isFalse();
        registry.obtain(KEY).unlock();
        assertThat(other.obtain(KEY).tryLock()).isTrue();
    }

    /** "This way different locks can be used concurrently." */
    @Test
    void locks_with_different_keys_are_independent() {
        registry.obtain(KEY).lock();

        assertThat(other.obtain("orders/43").tryLock()).isTrue();
    }

    /** "The rest of the logic is the same as standard Java Concurrency algorithm." */
    @Test
    void a_thread_enters_its_lock_again_and_leaves_it_as_often() {
        HoldfastRegistryLock lock = registry.obtain(KEY);
        lock.lock();
        assertThat(lock.tryLock()).isTrue();

        lock.unlock();
        assertThat(other.obtain(KEY).tryLock()).isFalse();
        lock.unlock();
        assertThat(other.obtain(KEY).tryLock()).isTrue();
        assertThatExceptionOfType(IllegalMonitorStateException.class).isThrownBy(lock::unlock);
    }

    /** "Perform the provided task when the lock for the key is locked." */
    @Test
    void a_task_runs_while_the_lock_is_held() throws InterruptedException {
        registry.executeLocked(
                KEY, () -> assertThat(other.obtain(KEY).tryLock()).isFalse());

        assertThat(other.obtain(KEY).tryLock()).isTrue();
    }

    /** "@return the result of callable" */
    @Test
    void a_task_returns_its_result() throws InterruptedException {
        CheckedCallable<Long, RuntimeException> task =
                () -> registry.obtain(KEY).token();

        assertThat(registry.executeLocked(KEY, task)).isPositive();
    }

    /** "The method rethrows an exception from the task call". */
    @Test
    void an_exception_of_a_task_reaches_the_caller_and_the_lock_is_free() {
        CheckedRunnable<IOException> task = () -> {
            throw new IOException("disk full");
        };

        assertThatExceptionOfType(IOException.class).isThrownBy(() -> registry.executeLocked(KEY, task));
        assertThat(other.obtain(KEY).tryLock()).isTrue();
    }

    /** "Throws an InterruptedException if Lock is interrupted." */
    @Test
    void an_interrupted_thread_does_not_run_its_task() {
        Thread.currentThread().interrupt();

        assertThatExceptionOfType(InterruptedException.class)
                .isThrownBy(
                        () -> registry.executeLocked(KEY, () -> assertThat(true).isFalse()));
        assertThat(other.obtain(KEY).tryLock()).isTrue();
    }

    /** "A variant with Duration throws a TimeoutException when lock.tryLock() returns false." */
    @Test
    void a_task_with_a_time_limit_fails_if_the_lock_is_not_available_in_time() {
        other.obtain(KEY).lock();

        assertThatExceptionOfType(TimeoutException.class)
                .isThrownBy(() -> registry.executeLocked(
                        KEY, ofSeconds(1), () -> assertThat(true).isFalse()));
    }

    /** "Attempt to acquire a lock with a specific time-to-live". */
    @Test
    void a_lock_with_its_own_ttl_stays_locked_for_that_time_after_its_process_has_died() {
        registry.obtain(KEY).lock(ofMinutes(1));
        holdfast.freeze(client);

        holdfast.advance(ofSeconds(59));
        assertThat(other.obtain(KEY).tryLock()).isFalse();
        holdfast.advance(ofSeconds(3));
        assertThat(other.obtain(KEY).tryLock()).isTrue();
    }

    /** "@return true if the lock was acquired and false if the waiting time elapsed before the lock was acquired" */
    @Test
    void waiting_for_a_lock_with_its_own_ttl_ends_after_the_given_time() throws InterruptedException {
        DistributedLock waiting = other.obtain(KEY);
        registry.obtain(KEY).lock();
        assertThat(waiting.tryLock(ofMillis(500), ofMinutes(1))).isFalse();

        registry.obtain(KEY).unlock();
        assertThat(waiting.tryLock(ofMillis(500), ofMinutes(1))).isTrue();
    }

    /** "@throws InterruptedException if the current thread is interrupted while acquiring the lock" */
    @Test
    void an_interrupted_thread_does_not_wait_for_a_lock() {
        Thread.currentThread().interrupt();

        assertThatExceptionOfType(InterruptedException.class)
                .isThrownBy(() -> registry.obtain(KEY).tryLock(ofSeconds(1), ofMinutes(1)));
    }

    /** "Renew the time to live of the lock is associated with the parameter object." */
    @Test
    void a_renewed_lock_lasts_for_its_whole_ttl_again() {
        HoldfastLockRegistry tenMinutes = new HoldfastLockRegistry(client, ofMinutes(10), RenewalTerms.PLAIN);
        tenMinutes.obtain(KEY).lock();
        holdfast.advance(ofMinutes(2)); // before the client renews the lock by itself
        tenMinutes.renewLock(KEY);
        holdfast.freeze(client);

        holdfast.advance(ofMinutes(9));
        assertThat(other.obtain(KEY).tryLock()).isFalse();
    }

    /** "Renew the time to live … with a specific value." */
    @Test
    void a_lock_renewed_with_another_ttl_lasts_for_that_time() {
        registry.obtain(KEY).lock();
        registry.renewLock(KEY, ofMinutes(1));
        holdfast.freeze(client);

        holdfast.advance(ofSeconds(59));
        assertThat(other.obtain(KEY).tryLock()).isFalse();
        holdfast.advance(ofSeconds(3));
        assertThat(other.obtain(KEY).tryLock()).isTrue();
    }

    /** "The lock must be held by the current thread". */
    @Test
    void only_the_thread_that_holds_a_lock_renews_it() {
        assertThatExceptionOfType(IllegalMonitorStateException.class).isThrownBy(() -> registry.renewLock(KEY));

        registry.obtain(KEY).lock();
        CompletableFuture<Void> elsewhere = CompletableFuture.runAsync(() -> registry.renewLock(KEY));

        assertThat(elsewhere)
                .failsWithin(10, TimeUnit.SECONDS)
                .withThrowableThat()
                .withCauseInstanceOf(IllegalMonitorStateException.class);
    }

    /**
     * "It will be used to periodically renew the lock to ensure that the lock does not expire while the thread is
     * working."
     */
    @Test
    void a_lock_does_not_expire_while_the_thread_works_without_a_renewal_task() {
        registry.obtain(KEY).lock();

        holdfast.advance(ofMinutes(60));

        assertThat(other.obtain(KEY).tryLock()).isFalse();
    }

    /**
     * Not promised by the interface, but by the registries of Redis and JDBC: a thread notices that its lock has
     * expired.
     */
    @Test
    void a_thread_notices_that_it_has_lost_its_lock() {
        HoldfastRegistryLock lock = registry.obtain(KEY);
        lock.lock();
        long token = lock.token();
        CompletableFuture<HoldfastException.LeaseLost> lost = lock.lostFuture();
        holdfast.freeze(client);
        holdfast.advance(ofSeconds(15));
        HoldfastRegistryLock next = other.obtain(KEY);
        next.lock();
        holdfast.thaw(client);

        assertThat(lost).isCompleted();
        assertThat(next.token()).isGreaterThan(token);
        assertThatExceptionOfType(HoldfastException.LeaseLost.class).isThrownBy(lock::check);
        assertThatIllegalStateException().isThrownBy(() -> registry.renewLock(KEY));
        assertThatExceptionOfType(HoldfastException.LeaseLost.class).isThrownBy(lock::unlock);
        assertThat(registry.obtain(KEY).tryLock()).isFalse();
    }

    /** The registries of Redis and JDBC have the same limit. Other processes might write another object differently. */
    @Test
    void a_key_is_a_string() {
        LockRegistry<?> any = registry;

        assertThatIllegalArgumentException().isThrownBy(() -> any.obtain(42L));
    }
}
