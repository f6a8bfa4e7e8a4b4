package io.holdfast.testing;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.client.ClientTls;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.HoldfastLock;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Loss;
import io.holdfast.client.RenewalTerms;
import io.holdfast.client.SessionInfo;
import io.holdfast.client.SessionKeepAlive;
import io.holdfast.client.TokenCheck;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class InMemoryHoldfastTest {
    private static final String NAME = "orders/42";

    private final InMemoryHoldfast holdfast = InMemoryHoldfast.start();
    private final HoldfastClient worker = holdfast.client();
    private final HoldfastClient other = holdfast.newClient();
    private final List<String> told = new ArrayList<>();

    @AfterEach
    void close() {
        holdfast.close();
    }

    @Test
    void a_client_in_memory_accepts_the_security_settings_of_production() throws InterruptedException {
        HoldfastClient secured =
                holdfast.newClient(it -> it.tls(ClientTls.SYSTEM).accessToken("0123456789abcdef"));

        assertThat(secured.get(NAME, false)).isEmpty();
    }

    @Test
    @Tag("slow")
    @Timeout(180) // computes each renewal of a day, which has taken over 30 s on a busy machine
    void a_lock_is_renewed_for_days_of_virtual_time() throws InterruptedException {
        try (HeldLock held = hold(worker)) {
            holdfast.clock().advance(ofDays(1));

            assertThat(held.isHeld()).isTrue();
            assertThat(other.lock(NAME).tryLock()).isFalse();
        }
        assertThat(other.lock(NAME).tryLock()).isTrue();
    }

    @Test
    void a_frozen_holder_loses_its_lock_to_the_next_and_its_token_is_stale_when_it_wakes() throws InterruptedException {
        HeldLock held = hold(worker);
        holdfast.freeze(worker);
        holdfast.clock().advance(ofSeconds(9));
        assertThat(other.lock(NAME).tryLock()).isFalse();
        holdfast.clock().advance(ofSeconds(6));

        HoldfastLock next = other.lock(NAME);
        assertThat(next.tryLock()).isTrue();
        assertThat(next.token()).isGreaterThan(held.token());
        assertThat(held.isHeld()).isFalse();
        assertThat(told).isEmpty();

        holdfast.thaw(worker);
        assertThat(told).containsExactly("lost");
        assertThat(worker.check(NAME, held.token())).isInstanceOf(TokenCheck.Stale.class);
        assertThatThrownBy(held::close).isInstanceOf(HoldfastException.LeaseLost.class);
    }

    @Test
    void a_disconnected_holder_is_notified_of_the_risk_and_then_the_loss_before_another_client_gets_the_lock()
            throws InterruptedException {
        HeldLock held = hold(worker);
        holdfast.cutOff(worker);
        CompletableFuture<HoldfastException.LeaseLost> lost = held.lostFuture();

        assertThat(other.lock(NAME).tryLock(60, TimeUnit.SECONDS)).isTrue();

        assertThat(told).containsExactly("at risk", "lost");
        assertThat(lost).isCompletedWithValueMatching(it -> it.reason() == Loss.NOT_RENEWED);
        holdfast.reconnect(worker);
        assertThat(worker.lock(NAME).tryLock()).isFalse();
    }

    @Test
    void a_short_disconnection_does_no_harm() throws InterruptedException {
        HeldLock held = hold(worker);
        for (int i = 0; i < 20; i++) {
            holdfast.clock().advance(ofMillis(7_777));
            holdfast.cutOff(worker);
            holdfast.clock().advance(ofSeconds(3));
            holdfast.reconnect(worker);
            holdfast.clock().advance(ofSeconds(1));
        }

        assertThat(held.isHeld()).isTrue();
        held.close();
    }

    @Test
    void the_test_waits_for_a_lock_by_letting_time_pass() throws InterruptedException {
        HeldLock held = hold(worker);
        long before = holdfast.clock().nanoTime();

        assertThat(other.lock(NAME).tryLock(30, TimeUnit.SECONDS)).isFalse();

        assertThat(holdfast.clock().nanoTime() - before).isGreaterThanOrEqualTo(30_000_000_000L);
        assertThat(held.isHeld()).isTrue();
    }

    @Test
    void a_thread_of_the_application_that_waits_keeps_its_place_however_fast_time_passes() throws Exception {
        HeldLock held = hold(worker);
        CompletableFuture<Long> waiting = CompletableFuture.supplyAsync(() -> {
            HoldfastLock lock = other.lock(NAME);
            lock.lock();
            return lock.token();
        });
        while (holdfast.client().get(NAME, false).orElseThrow().waiterCount() == 0) {
            Thread.onSpinWait();
        }
        holdfast.clock().advance(ofHours(1));
        assertThat(waiting).isNotDone();
        held.close();

        assertThat(waiting.get(20, TimeUnit.SECONDS)).isGreaterThan(held.token());
    }

    @Test
    void a_worker_that_hangs_frees_its_lock() throws InterruptedException {
        HeldLock held = worker.locks()
                .hold(
                        LockRequest.of(NAME),
                        RenewalTerms.PLAIN.withProgressWithin(ofSeconds(60)),
                        (grant, reason) -> told.add(reason));
        holdfast.clock().advance(ofSeconds(50));
        held.progress();
        holdfast.clock().advance(ofSeconds(59));
        assertThat(held.isHeld()).isTrue();

        holdfast.clock().advance(ofSeconds(12));

        assertThat(told).singleElement().asString().contains("progress");
        assertThat(other.lock(NAME).tryLock()).isTrue();
    }

    @Test
    void a_hold_ends_at_its_time_limit_and_reports_that_without_a_listener() throws InterruptedException {
        HeldLock held = worker.locks().hold(LockRequest.of(NAME), RenewalTerms.PLAIN.withMaxHold(ofSeconds(60)));

        holdfast.clock().advance(ofSeconds(72));

        assertThat(held.lostFuture()).isCompletedWithValueMatching(it -> it.reason() == Loss.MAX_HOLD);
        assertThat(other.lock(NAME).tryLock()).isTrue();
    }

    @Test
    void sessions_use_the_same_virtual_time() throws InterruptedException {
        SessionInfo session = worker.sessions().open(ofSeconds(10), "worker");
        SessionKeepAlive alive = worker.sessions().keepAlive(session, (id, reason) -> told.add("lost"));
        holdfast.clock().advance(ofMinutes(10));
        assertThat(alive.isAlive()).isTrue();

        holdfast.cutOff(worker);
        holdfast.clock().advance(ofSeconds(11));

        assertThat(told).containsExactly("lost");
        assertThat(other.sessions().list()).isEmpty();
    }

    private HeldLock hold(HoldfastClient client) throws InterruptedException {
        return client.locks().hold(LockRequest.of(NAME), RenewalTerms.PLAIN, new Heard(told));
    }
}
