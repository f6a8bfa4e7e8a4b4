package io.holdfast.testing;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.client.Grant;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.HoldfastLock;
import io.holdfast.client.LeaseListener;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Loss;
import io.holdfast.client.Owner;
import io.holdfast.client.ReleaseResult;
import io.holdfast.client.RenewalTerms;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What went wrong with the clients of other lock systems, named after the reports. */
@Timeout(60)
class ClientCasesTest {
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
    void curator_206_a_disconnected_holder_treats_its_lock_as_lost_before_another_client_can_get_it()
            throws InterruptedException {
        HeldLock held = hold(worker);
        holdfast.cutOff(worker);
        while (held.isHeld()) {
            assertThat(other.get(NAME, false).orElseThrow().holders().get(0).token())
                    .isEqualTo(held.token());
            holdfast.clock().advance(ofMillis(20));
        }

        assertThat(told).containsExactly("at risk", "lost");
        assertThat(other.get(NAME, false)).isPresent();
        assertThat(other.lock(NAME).tryLock(1, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void dynamodb_lock_client_6_an_unreachable_store_and_a_lost_lock_are_reported_differently()
            throws InterruptedException {
        HeldLock held = hold(worker);
        holdfast.cutOff(worker);
        holdfast.clock().advance(ofSeconds(6));
        assertThat(told).containsExactly("at risk");
        assertThat(held.isHeld()).isTrue();

        holdfast.reconnect(worker);
        holdfast.clock().advance(ofMinutes(1));
        assertThat(told).containsExactly("at risk");

        var unused = other.holds().revoke(NAME, held.token(), ofMillis(0), "maintenance", "ops");
        holdfast.clock().advance(ofSeconds(5));
        assertThat(told).containsExactly("at risk", "lost");
        assertThat(held.lostFuture()).isCompletedWithValueMatching(it -> it.reason() == Loss.NOT_HELD);
    }

    @Test
    void redisson_3194_after_a_loss_the_next_hold_is_renewed_like_the_first() throws InterruptedException {
        HeldLock lost = hold(worker);
        holdfast.cutOff(worker);
        holdfast.clock().advance(ofSeconds(30));
        holdfast.reconnect(worker);
        assertThat(told).containsExactly("at risk", "lost");

        HeldLock held = hold(worker);
        holdfast.clock().advance(ofMinutes(5));

        assertThat(held.token()).isGreaterThan(lost.token());
        assertThat(held.isHeld()).isTrue();
        assertThat(told).hasSize(2);
    }

    @Test
    void consuldotnet_4_and_spring_1888_a_lock_that_expired_while_held_can_be_unlocked_and_locked_again()
            throws InterruptedException {
        HoldfastLock lock = worker.lock(NAME);
        assertThat(lock.tryLock()).isTrue();
        holdfast.freeze(worker);
        holdfast.clock().advance(ofSeconds(11));
        holdfast.thaw(worker);

        assertThatThrownBy(lock::unlock).isInstanceOf(HoldfastException.LeaseLost.class);
        assertThat(lock.tryLock()).isTrue();
        assertThat(lock.isHeldByCurrentThread()).isTrue();
        lock.unlock();
        assertThat(other.get(NAME, false)).isEmpty();
    }

    @Test
    void curator_1193_after_a_lost_release_the_lease_frees_the_lock_and_no_other_hold_ends()
            throws InterruptedException {
        HeldLock held = hold(worker);
        holdfast.cutOff(worker);
        held.close(); // the work is done, so a missing answer is not an error
        holdfast.reconnect(worker);

        assertThat(other.lock(NAME).tryLock(12, TimeUnit.SECONDS)).isTrue();

        Grant grant = held.grants().get(0);
        assertThat(worker.release(grant)).isInstanceOf(ReleaseResult.NotHeld.class);
        assertThat(other.lock(NAME).isHeldByCurrentThread()).isTrue();
    }

    @Test
    void redisson_2714_nothing_is_renewed_for_a_try_that_was_interrupted() throws Exception {
        HeldLock held = hold(other);
        CompletableFuture<?> waiting =
                worker.async().acquire(LockRequest.of(NAME).withMaxWait(LockRequest.FOREVER));
        while (other.get(NAME, false).orElseThrow().waiterCount() == 0) {
            Thread.onSpinWait();
        }
        waiting.cancel(true);
        while (other.get(NAME, false).orElseThrow().waiterCount() > 0) {
            Thread.onSpinWait();
        }
        held.close();
        holdfast.clock().advance(ofMinutes(1));

        assertThat(other.get(NAME, false)).isEmpty();
    }

    @Test
    void jetcd_315_a_loss_listener_can_close_the_client() throws InterruptedException {
        HoldfastClient client = holdfast.newClient();
        AtomicBoolean isClosed = new AtomicBoolean();
        var unused = client.locks().hold(LockRequest.of(NAME), RenewalTerms.PLAIN, (grant, reason) -> {
            client.close();
            isClosed.set(true);
        });
        holdfast.cutOff(client);
        holdfast.clock().advance(ofSeconds(11));

        assertThat(isClosed).isTrue();
    }

    @Test
    void kubernetes_139504_closing_the_client_does_not_free_the_lock_while_the_work_continues()
            throws InterruptedException {
        HoldfastClient client = holdfast.newClient();
        HeldLock held = client.locks().hold(LockRequest.of(NAME));
        client.close();
        assertThat(held.lostFuture()).isCompleted();
        while (!held.remaining().isZero()) {
            assertThat(other.lock(NAME).tryLock()).isFalse();
            holdfast.clock().advance(ofMillis(100));
        }

        assertThat(other.lock(NAME).tryLock(1, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void hazelcast_17697_an_acquire_that_fails_leaves_nothing_that_is_renewed() throws InterruptedException {
        assertThatThrownBy(() -> worker.locks().hold(LockRequest.of("")))
                .isInstanceOf(HoldfastException.InvalidArgument.class);
        HeldLock held = hold(other);
        assertThatThrownBy(() -> worker.locks().hold(LockRequest.of(NAME)))
                .isInstanceOf(HoldfastException.NotAcquired.class);
        holdfast.cutOff(worker);
        assertThatThrownBy(() -> worker.locks().hold(LockRequest.of(NAME)))
                .isInstanceOf(HoldfastException.Unavailable.class);
        holdfast.reconnect(worker);
        held.close();
        holdfast.clock().advance(ofMinutes(1));

        assertThat(other.list("", false)).isEmpty();
    }

    @Test
    @Tag("slow")
    void spring_integration_11157_many_names_that_one_client_holds_at_once_do_not_block_each_other()
            throws InterruptedException {
        List<HeldLock> held = new ArrayList<>();
        for (int i = 0; i < 5_000; i++) {
            // Pairs with one hash code: "Aa" and "BB".
            held.add(worker.locks().hold(LockRequest.of((i % 2 == 0 ? "Aa" : "BB") + i / 2)));
        }
        holdfast.clock().advance(ofSeconds(30));

        assertThat(held).allMatch(HeldLock::isHeld);
        held.forEach(HeldLock::close);
        assertThat(other.list("", false)).isEmpty();
    }

    @Test
    void curator_608_on_an_unstable_network_at_most_one_client_considers_itself_the_leader()
            throws InterruptedException {
        List<HoldfastClient> candidates = new ArrayList<>(List.of(worker, other));
        List<HeldLock> terms = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            candidates.add(holdfast.newClient());
        }
        for (int round = 0; round < 300; round++) {
            HoldfastClient candidate = candidates.get((round * 7 + round / 12) % candidates.size());
            if (round % 3 == 0) {
                holdfast.cutOff(candidate);
            } else {
                holdfast.reconnect(candidate);
                candidate
                        .locks()
                        .election("leader")
                        .tryCampaign("me", ofSeconds(0))
                        .ifPresent(terms::add);
            }
            holdfast.clock().advance(ofMillis(1_700));

            assertThat(terms.stream().filter(HeldLock::isHeld).count()).isLessThanOrEqualTo(1);
        }
        assertThat(terms).hasSizeGreaterThan(5);
    }

    @Test
    void kubernetes_23731_a_deposed_leader_is_notified_before_the_next_one_leads() throws InterruptedException {
        List<String> order = new ArrayList<>();
        var unused = worker.locks()
                .hold(LockRequest.of("leader").withValue("first"), RenewalTerms.PLAIN, new LeaseListener() {
                    @Override
                    public void lost(Grant grant, String reason) {
                        order.add("first has lost");
                    }
                });
        holdfast.cutOff(worker);
        HeldLock next = other.locks().election("leader").campaign("second");
        order.add("second leads");

        assertThat(order).containsExactly("first has lost", "second leads");
        assertThat(next.isHeld()).isTrue();
    }

    @Test
    void spring_integration_3445_a_release_that_is_sent_again_is_one_release() throws InterruptedException {
        Owner.OneShot me = new Owner.OneShot("me");
        HeldLock first = worker.locks().hold(LockRequest.of(NAME).withOwner(me));
        holdfast.of(worker).spoil(1, new Slow()::next); // the first answers take longer than the client waits
        first.close();

        assertThat(other.get(NAME, false)).isEmpty();
        assertThat(other.lock(NAME).tryLock()).isTrue();
    }

    /** A network that is slow at first. */
    private static final class Slow {
        private int messages;

        long next() {
            return messages++ < 2 ? 1_500_000_000L : 0;
        }
    }

    private HeldLock hold(HoldfastClient client) throws InterruptedException {
        return client.locks().hold(LockRequest.of(NAME), RenewalTerms.PLAIN, new Heard(told));
    }
}
