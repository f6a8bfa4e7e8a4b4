package io.holdfast.client.internal.connect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.holdfast.client.FakeClock;
import io.holdfast.client.HoldfastException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Waiting threads read the fake clock again after their timeout in real time, which is therefore short. */
@Timeout(60)
class CallLimitTest {
    private static final long MILLISECOND = 1_000_000;
    private static final long TIMEOUT = 10 * MILLISECOND;

    private final FakeClock clock = new FakeClock();
    private final CallLimit limit = new CallLimit(clock);
    private final List<CallLimit.Permit> taken = new ArrayList<>();
    private final List<Thread> callers = new ArrayList<>();

    @BeforeEach
    void takeAllPermits() throws InterruptedException {
        take(CallLimit.MIN);
        assertFull();
    }

    @AfterEach
    void stopCallers() {
        callers.forEach(Thread::interrupt);
    }

    private void take(int count) throws InterruptedException {
        for (int i = 0; i < count; i++) {
            taken.add(limit.acquire(0, 0));
        }
    }

    private void assertFull() {
        assertThatThrownBy(() -> limit.acquire(0, 0)).isInstanceOf(HoldfastException.Unavailable.class);
    }

    private Future<CallLimit.Permit> enqueue(long maxWaitNanos) {
        FutureTask<CallLimit.Permit> call = new FutureTask<>(() -> limit.acquire(TIMEOUT, maxWaitNanos));
        Thread caller = new Thread(call);
        callers.add(caller);
        caller.start();
        await().pollInterval(Duration.ofMillis(1)).until(() -> caller.getState() == Thread.State.TIMED_WAITING);
        return call;
    }

    private void answerAfter(long millis) {
        long sent = clock.nanoTime();
        clock.passMillis(millis);
        limit.answered("n1", sent, false);
    }

    private void growTo(int size) {
        for (int i = CallLimit.MIN; i < size; i++) {
            answerAfter(0);
        }
    }

    /** Answers calls that have waited for a lock, which changes no limit. */
    private void makeProgressFor(long millis) {
        for (int i = 0; i < millis; i++) {
            clock.passMillis(1);
            limit.answered("n1", clock.nanoTime() - 1_000 * MILLISECOND, true);
        }
    }

    @Test
    void callers_wait_in_order_beyond_their_timeout_while_other_calls_are_answered() throws Exception {
        Future<CallLimit.Permit> first = enqueue(Long.MAX_VALUE);
        Future<CallLimit.Permit> second = enqueue(Long.MAX_VALUE);
        Future<CallLimit.Permit> limited = enqueue(100 * MILLISECOND);

        makeProgressFor(100);

        assertThatThrownBy(limited::get)
                .cause()
                .hasMessageStartingWith("too many requests: this call was not sent within 100 ms");
        taken.get(0).close();
        assertThat(first.get().leftNanos()).isEqualTo(TIMEOUT);
        assertThat(second).isNotDone();
        taken.get(1).close();
        assertThat(second.get().leftNanos()).isEqualTo(TIMEOUT);
    }

    @Test
    void a_caller_fails_without_an_effect_if_no_call_is_answered_within_its_timeout() throws Exception {
        Future<CallLimit.Permit> call = enqueue(Long.MAX_VALUE);

        clock.pass(TIMEOUT);

        assertThatThrownBy(call::get)
                .cause()
                .isInstanceOfSatisfying(
                        HoldfastException.Unavailable.class,
                        e -> assertThat(e.mayHaveTakenEffect()).isFalse())
                .hasMessageStartingWith("no leader answered the earlier calls");
        taken.get(0).close();
        take(1);
    }

    @Test
    void a_wait_without_any_response_is_deducted_from_the_timeout() throws Exception {
        Future<CallLimit.Permit> call = enqueue(Long.MAX_VALUE);

        clock.passMillis(7);
        taken.get(0).close();

        assertThat(call.get().leftNanos()).isEqualTo(3 * MILLISECOND);
    }

    @Test
    void a_permit_that_is_closed_twice_admits_one_call() throws InterruptedException {
        taken.get(0).close();
        taken.get(0).close();

        take(1);

        assertFull();
    }

    @Test
    void a_release_does_not_wait_but_counts() throws Exception {
        CallLimit.Permit release = limit.acquireNow(TIMEOUT);

        taken.get(0).close();
        assertFull();
        release.close();
        take(1);
    }

    @Test
    void while_responses_are_fast_the_limit_grows_up_to_a_maximum() throws InterruptedException {
        answerAfter(1);
        take(1);
        assertFull();

        for (int i = 0; i < CallLimit.MAX; i++) {
            answerAfter(1);
        }
        assertThat(limit.limit()).isEqualTo(CallLimit.MAX);
    }

    @Test
    void three_round_trips_to_another_region_are_not_slow() {
        answerAfter(150);
        answerAfter(450);

        assertThat(limit.limit()).isEqualTo(CallLimit.MIN + 2);
    }

    @Test
    void a_node_that_does_not_answer_halves_the_limit_once_per_round_trip_and_gets_no_more_time() {
        growTo(256);
        long sent = clock.nanoTime();
        clock.passMillis(1_000);

        assertThat(limit.overloaded("n1", sent)).isFalse();
        assertThat(limit.overloaded("n1", sent)).isFalse();

        assertThat(limit.limit()).isEqualTo(128);
        assertThat(limit.averageNanos()).isZero();
    }

    @Test
    void a_node_that_answers_other_calls_is_busy_and_not_dead() {
        answerAfter(1);
        long now = clock.nanoTime();

        assertThat(limit.overloaded("n1", now - 1)).isTrue();
        assertThat(limit.overloaded("n1", now + 1)).isFalse();
        assertThat(limit.overloaded("n2", now - 1)).isFalse();
    }

    @Test
    void while_responses_are_slow_the_limit_shrinks_to_a_minimum() throws InterruptedException {
        growTo(256);
        take(256 - CallLimit.MIN);
        for (int i = 0; i < 10; i++) {
            answerAfter(400);
        }
        assertThat(limit.limit()).isEqualTo(CallLimit.MIN);

        taken.subList(0, 256 - CallLimit.MIN).forEach(CallLimit.Permit::close);
        assertFull();
        taken.get(taken.size() - 1).close();
        take(1);
    }
}
