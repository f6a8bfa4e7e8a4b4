package io.holdfast.shedlock;

import static io.holdfast.shedlock.HoldfastLockProvider.excludesRevocation;
import static java.time.Duration.ZERO;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.client.History;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.JobInfo;
import io.holdfast.client.JobResult;
import io.holdfast.client.LockEvent;
import io.holdfast.testing.InMemoryHoldfast;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockExtender;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.KeepAliveLockProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class HoldfastLockProviderTest {
    private final InMemoryHoldfast holdfast = InMemoryHoldfast.start();
    private final HoldfastClient worker = holdfast.client();
    private final LockProvider provider = new HoldfastLockProvider(worker);
    private final LockProvider other = new HoldfastLockProvider(holdfast.newClient());
    private final List<SimpleLock> taken = new ArrayList<>();

    @AfterEach
    void close() {
        holdfast.close();
        // The thread runs other tests, and must not keep the tokens of jobs that never ended.
        for (SimpleLock lock : taken) {
            try {
                lock.unlock();
            } catch (IllegalStateException e) {
                // The test has unlocked it.
            }
        }
    }

    @Test
    void a_job_whose_lock_is_being_revoked_is_interrupted() throws InterruptedException {
        SimpleLock lock = take(provider, ofSeconds(3), Duration.ZERO);
        holdfast.newClient().holds().revoke("job", HoldfastLockProvider.currentToken(), ofSeconds(2), "repair", "");

        assertThatThrownBy(() -> new CountDownLatch(1).await(20, TimeUnit.SECONDS))
                .isInstanceOf(InterruptedException.class);

        assertThat(isFree(other)).isFalse();
        lock.unlock();
        assertThat(isFree(other)).isTrue();
    }

    @Test
    void the_cluster_records_runs_skipped_starts_and_a_process_that_has_died() throws InterruptedException {
        SimpleLock shortened = take(provider, ofMinutes(10), ofSeconds(30))
                .extend(ofMinutes(1), ofSeconds(30))
                .orElseThrow();
        long token = HoldfastLockProvider.currentToken();
        shortened.unlock();
        assertThat(isFree(other)).isFalse();
        holdfast.advance(ofSeconds(32));
        take(provider, ofMinutes(1), ZERO);
        worker.close();
        holdfast.advance(ofSeconds(62));

        JobInfo job = holdfast.newClient().jobs().get("job").orElseThrow();

        assertThat(job.runs()).extracting(JobInfo.Run::result).containsExactly(JobResult.VANISHED, JobResult.FINISHED);
        assertThat(job.runs().getLast().token()).isEqualTo(token);
        assertThat(job.lastSuccess()).isEmpty();
        assertThat(job.skipped()).isEqualTo(1);
    }

    @Test
    void a_job_stays_locked_for_lockAtLeastFor_although_the_process_has_ended() {
        take(provider, ofMinutes(10), ofSeconds(30)).unlock();
        worker.close();

        holdfast.advance(ofSeconds(29));
        assertThat(isFree(other)).isFalse();
        holdfast.advance(ofSeconds(2));
        assertThat(isFree(other)).isTrue();
    }

    @Test
    void the_time_for_which_the_job_ran_is_part_of_lockAtLeastFor() {
        SimpleLock lock = take(provider, ofMinutes(10), ofSeconds(30));
        holdfast.advance(ofSeconds(25));
        lock.unlock();

        holdfast.advance(ofSeconds(4));
        assertThat(isFree(other)).isFalse();
        holdfast.advance(ofSeconds(2));
        assertThat(isFree(other)).isTrue();
    }

    @Test
    void a_job_that_ran_for_longer_than_lockAtLeastFor_is_free_at_once() {
        SimpleLock lock = take(provider, ofMinutes(10), ofSeconds(30));
        holdfast.advance(ofSeconds(31));
        lock.unlock();

        assertThat(isFree(other)).isTrue();
    }

    @Test
    void the_lock_of_a_process_that_has_died_is_free_after_lockAtMostFor() {
        take(provider, ofMinutes(10), ZERO);
        worker.close();

        holdfast.advance(ofMinutes(10).minusSeconds(1));
        assertThat(isFree(other)).isFalse();
        holdfast.advance(ofSeconds(3));
        assertThat(isFree(other)).isTrue();
    }

    @Test
    void a_job_that_runs_for_too_long_does_not_release_the_lock_of_the_next_run() {
        SimpleLock late = take(provider, ofMinutes(1), ofSeconds(30));
        holdfast.advance(ofSeconds(62));
        take(other, ofMinutes(1), ZERO);

        late.unlock();

        assertThat(isFree(other)).isFalse();
    }

    @Test
    void the_wall_clock_of_the_host_has_no_influence() {
        LockConfiguration fromThePast = new LockConfiguration(Instant.EPOCH, "job", ofMinutes(10), ofSeconds(30));

        provider.lock(fromThePast).orElseThrow().unlock();

        assertThat(isFree(other)).isFalse();
    }

    @Test
    void a_job_is_skipped_while_no_node_answers() {
        holdfast.cutOff(worker);
        assertThat(isFree(provider)).isFalse();

        holdfast.reconnect(worker);
        assertThat(isFree(provider)).isTrue();
    }

    @Test
    void a_job_is_skipped_if_its_thread_is_interrupted() {
        Thread.currentThread().interrupt();

        assertThat(isFree(provider)).isFalse();

        assertThat(Thread.interrupted()).isTrue();
        assertThat(isFree(other)).isTrue();
    }

    @Test
    void an_interrupted_job_releases_its_lock() {
        SimpleLock lock = take(provider, ofMinutes(10), ZERO);
        Thread.currentThread().interrupt();

        lock.unlock();

        assertThat(Thread.interrupted()).isTrue();
        assertThat(isFree(other)).isTrue();
    }

    @Test
    void a_monthly_job_keeps_its_lock_without_renewals_while_it_runs_and_afterwards() throws InterruptedException {
        HoldfastClient observer = holdfast.newClient();
        SimpleLock lock = take(provider, ofDays(36), ofDays(35));
        assertThat(observer.get("job", false).orElseThrow().holders().get(0).remaining())
                .isEqualTo(ofDays(35));
        holdfast.advance(ofHours(1));

        lock.unlock();
        worker.close();

        assertThat(observer.get("job", false).orElseThrow().holders().get(0).remaining())
                .isEqualTo(ofDays(35).minusHours(1));
    }

    @Test
    void a_daily_job_runs_once_a_day() {
        take(provider, ofHours(25), ofHours(23)).unlock();
        worker.close();

        holdfast.advance(ofHours(23).minusMinutes(1));
        assertThat(isFree(other)).isFalse();
        holdfast.advance(ofMinutes(2));
        assertThat(isFree(other)).isTrue();
    }

    @Test
    @Tag("slow")
    void a_job_keeps_its_lock_for_a_lockAtMostFor_above_the_longest_lease() throws InterruptedException {
        take(provider, ofHours(40), ZERO);

        assertLockedFor40Hours();
    }

    @Test
    @Tag("slow")
    void a_long_extension_is_renewed_after_the_thread_that_took_the_lock_has_ended() throws InterruptedException {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        Thread first = new Thread(() -> take(provider, ofMillis(300), ZERO));
        first.start();
        first.join();
        for (Thread thread : Thread.getAllStackTraces().keySet()) {
            if (!before.contains(thread) && thread.getName().equals("holdfast-job job")) {
                thread.join(5000); // it can also belong to a test of another class
            }
        }

        taken.add(taken.get(0).extend(ofHours(40), ZERO).orElseThrow());

        assertLockedFor40Hours();
    }

    private void assertLockedFor40Hours() throws InterruptedException {
        holdfast.advance(ofHours(20));
        while (worker.get("job", false)
                        .orElseThrow()
                        .holders()
                        .get(0)
                        .remaining()
                        .toHours()
                < 19) {
            Thread.sleep(20);
        }

        holdfast.advance(ofHours(20).minusMinutes(1));
        assertThat(isFree(other)).isFalse();
        holdfast.advance(ofMinutes(2));
        assertThat(isFree(other)).isTrue();
    }

    @Test
    @Tag("slow")
    void a_job_whose_long_lock_cannot_be_renewed_is_interrupted_while_it_still_has_the_lock() {
        take(provider, ofHours(40), ZERO);
        holdfast.cutOff(worker);
        holdfast.advance(ofHours(23).plusMinutes(40));

        assertThatThrownBy(() -> {
                    // The calls of the provider time out only if the clock moves.
                    for (int i = 0; i < 80; i++) {
                        holdfast.advance(ofSeconds(11));
                        Thread.sleep(250);
                    }
                })
                .isInstanceOf(InterruptedException.class);

        assertThat(isFree(other)).isFalse();
    }

    @Test
    void a_lockAtLeastFor_above_the_longest_lease_is_refused_before_the_job_runs() {
        assertThatThrownBy(() -> take(provider, ofDays(402), ofDays(401)))
                .isInstanceOf(HoldfastException.InvalidArgument.class)
                .hasMessageContainingAll("lockAtLeastFor", "PT9624H", "400 days");
        assertThat(isFree(other)).isTrue();

        SimpleLock lock = take(provider, ofHours(1), ZERO);
        assertThatThrownBy(() -> lock.extend(ofDays(402), ofDays(401))).hasMessageContaining("lockAtLeastFor");
        assertThat(isFree(other)).isFalse();
    }

    @Test
    void an_extension_can_shorten_the_lock_and_then_gives_a_greater_token() {
        SimpleLock lock = take(provider, ofMinutes(10), ZERO);
        long token = HoldfastLockProvider.currentToken();

        taken.add(lock.extend(ofSeconds(20), ZERO).orElseThrow());

        assertThat(HoldfastLockProvider.currentToken()).isGreaterThan(token);
        worker.close();
        holdfast.advance(ofSeconds(19));
        assertThat(isFree(other)).isFalse();
        holdfast.advance(ofSeconds(3));
        assertThat(isFree(other)).isTrue();
    }

    @Test
    void a_shortened_lock_is_extended_and_released() {
        SimpleLock lock =
                take(provider, ofMinutes(10), ZERO).extend(ofMillis(300), ZERO).orElseThrow();
        long token = HoldfastLockProvider.currentToken();

        lock = lock.extend(ofMinutes(1), ZERO).orElseThrow();
        holdfast.advance(ofSeconds(50));

        assertThat(HoldfastLockProvider.currentToken()).isEqualTo(token);
        assertThat(isFree(other)).isFalse();
        lock.unlock();
        assertThat(isFree(other)).isTrue();
    }

    @Test
    void a_shorter_extension_does_not_cancel_a_revocation() throws InterruptedException {
        SimpleLock lock = take(provider, ofMinutes(10), ZERO);
        holdfast.newClient().holds().revoke("job", HoldfastLockProvider.currentToken(), ofMinutes(5), "repair", "");

        SimpleLock extended = lock.extend(ofMinutes(1), ZERO).orElseThrow();

        assertThat(worker.get("job", false).orElseThrow().holders().get(0).notice())
                .isPresent();
        extended = extended.extend(ofHours(1), ZERO).orElseThrow();
        holdfast.advance(ofMinutes(6));
        assertThat(extended.extend(ofMinutes(1), ZERO)).isEmpty();
        assertThat(isFree(other)).isTrue();
    }

    @Test
    void only_a_complete_history_excludes_a_revocation() throws InterruptedException {
        take(provider, ofMinutes(10), ZERO);
        LockEvent event = worker.inspect().history("job", 1).events().get(0);
        long index = event.logIndex();
        List<LockEvent> many = Collections.nCopies(HoldfastLockProvider.MAX_EVENTS, event);

        assertThat(excludesRevocation(new History(many, index + 1), event.token(), index))
                .isTrue();
        assertThat(excludesRevocation(new History(List.of(), index + 2), event.token(), index))
                .as("the cluster has forgotten events")
                .isFalse();
        assertThat(excludesRevocation(new History(many, 1), event.token(), index - 1))
                .as("the response omits events")
                .isFalse();
    }

    @Test
    void a_job_reads_its_fencing_token() {
        DefaultLockingTaskExecutor executor = new DefaultLockingTaskExecutor(provider);
        List<Long> tokens = new ArrayList<>();
        executor.executeWithLock(
                (Runnable) () -> {
                    tokens.add(HoldfastLockProvider.currentToken());
                    executor.executeWithLock(
                            (Runnable) () -> tokens.add(HoldfastLockProvider.currentToken()), configuration("inner"));
                    LockExtender.extendActiveLock(ofMinutes(1), ZERO);
                    tokens.add(HoldfastLockProvider.currentToken());
                },
                configuration("outer"));

        assertThat(tokens.get(1)).isGreaterThan(tokens.get(0));
        assertThat(tokens.get(2)).isEqualTo(tokens.get(0));
        assertThatThrownBy(HoldfastLockProvider::currentToken).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void a_KeepAliveLockProvider_keeps_the_lock_for_longer_than_lockAtMostFor() {
        List<Runnable> extensions = new ArrayList<>();
        try (ScheduledThreadPoolExecutor byHand = new ScheduledThreadPoolExecutor(1) {
            @Override
            public ScheduledFuture<?> schedule(Runnable step, long delay, TimeUnit unit) {
                extensions.add(step);
                return super.schedule(() -> {}, 0, unit);
            }
        }) {
            SimpleLock lock =
                    take(new KeepAliveLockProvider(new HoldfastLockProvider(worker), byHand), ofSeconds(30), ZERO);
            for (int i = 0; i < 10; i++) {
                holdfast.advance(ofSeconds(15));
                extensions.get(i).run();
            }
            assertThat(isFree(other)).isFalse();

            lock.unlock();
            assertThat(isFree(other)).isTrue();
        }
    }

    private static LockConfiguration configuration(String name) {
        return new LockConfiguration(Instant.now(), name, ofMinutes(1), ZERO);
    }

    private SimpleLock take(LockProvider from, Duration lockAtMostFor, Duration lockAtLeastFor) {
        SimpleLock lock = from.lock(new LockConfiguration(Instant.now(), "job", lockAtMostFor, lockAtLeastFor))
                .orElseThrow();
        taken.add(lock);
        return lock;
    }

    /** Whether the job can run now. Leaves its lock free. */
    private static boolean isFree(LockProvider seenBy) {
        Optional<SimpleLock> lock = seenBy.lock(configuration("job"));
        lock.ifPresent(SimpleLock::unlock);
        return lock.isPresent();
    }
}
