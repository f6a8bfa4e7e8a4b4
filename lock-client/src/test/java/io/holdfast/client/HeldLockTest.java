package io.holdfast.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.Ended;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.NotHeld;
import io.holdfast.v1.ReleaseResponse;
import java.time.Duration;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The usual way to take a lock, and what closing it does in each case. */
class HeldLockTest {
    private static final LockRequest A = LockRequest.of("a");

    private final FakeClock clock = new FakeClock();
    private final FakeCluster cluster = new FakeCluster(UUID.randomUUID().toString());
    private final HoldfastClient client = FakeCluster.client(cluster, clock);

    @AfterEach
    void close() {
        client.close();
    }

    private HeldLock taken() throws InterruptedException {
        return Objects.requireNonNull(client.tryLock("a", Duration.ZERO));
    }

    private void refuse(AcquireResponse.NotGranted.Reason reason) {
        cluster.onAcquire = request -> AcquireResponse.newBuilder()
                .setNotGranted(AcquireResponse.NotGranted.newBuilder().setReason(reason))
                .build();
    }

    private void loseAll() {
        cluster.onRelease = request -> ReleaseResponse.newBuilder()
                .setNotHeld(NotHeld.getDefaultInstance())
                .build();
    }

    @Test
    void a_lock_that_another_client_holds_is_null_and_not_an_exception() throws InterruptedException {
        refuse(AcquireResponse.NotGranted.Reason.HELD);
        try (HeldLock lock = client.tryLock("a", Duration.ZERO)) {
            assertThat(lock).isNull();
        }
        assertThatThrownBy(() -> client.locks().hold(A)).isInstanceOf(HoldfastException.NotAcquired.class);
    }

    @Test
    void a_name_that_is_a_semaphore_is_an_exception_because_waiting_does_not_help() {
        refuse(AcquireResponse.NotGranted.Reason.OTHER_KIND);
        assertThatThrownBy(() -> client.tryLock("a", Duration.ofSeconds(5)))
                .isInstanceOf(HoldfastException.NotAcquired.class);
    }

    @Test
    void a_client_whose_place_in_the_queue_has_expired_waits_again() throws InterruptedException {
        cluster.onAcquire = request -> cluster.acquires.size() == 1
                ? AcquireResponse.newBuilder()
                        .setEnded(Ended.newBuilder().setHow(Ended.How.EXPIRED))
                        .build()
                : cluster.granted(request, 65_536);
        try (HeldLock lock = client.tryLock("a", Duration.ofSeconds(5))) {
            assertThat(lock).isNotNull();
        }
        assertThat(cluster.acquires.get(1).getTag())
                .isNotEqualTo(cluster.acquires.get(0).getTag());
    }

    @Test
    void close_releases_the_lock_once() throws InterruptedException {
        HeldLock lock = taken();
        lock.check();
        lock.close();
        lock.close();
        assertThat(cluster.releases).hasSize(1);
        assertThat(lock.isHeld()).isFalse();
        assertThatThrownBy(lock::check).isInstanceOf(HoldfastException.LeaseLost.class);
    }

    @Test
    void close_throws_after_a_loss_whichever_call_has_taken_the_lock() throws InterruptedException {
        HeldLock lock = taken();
        HeldLock strict = client.locks().hold(A);
        loseAll();
        assertThatThrownBy(lock::close).isInstanceOf(HoldfastException.LeaseLost.class);
        assertThatThrownBy(strict::close)
                .isInstanceOfSatisfying(
                        HoldfastException.LeaseLost.class,
                        it -> assertThat(it.reason()).isEqualTo(Loss.NOT_HELD));
    }

    @Test
    void a_block_whose_check_finds_the_loss_ends_with_that_loss() {
        assertThatThrownBy(() -> {
                    try (HeldLock lock = client.locks().hold(A)) {
                        client.release("a", lock.grants().get(0).owner(), OptionalLong.of(lock.token()));
                        lock.check();
                    }
                })
                .isInstanceOf(HoldfastException.LeaseLost.class)
                .hasMessageContaining("this client has released it");
    }

    @Test
    void after_the_deadline_check_and_close_throw() throws InterruptedException {
        HeldLock lock = taken();
        HeldLock strict = client.locks().hold(A);
        loseAll();
        clock.passMillis(10_000);
        assertThat(lock.isHeld()).isFalse();
        assertThatThrownBy(lock::check).isInstanceOf(HoldfastException.LeaseLost.class);
        assertThatThrownBy(lock::close).isInstanceOf(HoldfastException.LeaseLost.class);
        assertThatThrownBy(strict::close)
                .isInstanceOfSatisfying(
                        HoldfastException.LeaseLost.class,
                        it -> assertThat(it.reason()).isEqualTo(Loss.NOT_RENEWED));
    }

    @Test
    void close_does_not_throw_if_no_node_answers() throws InterruptedException {
        HeldLock lock = taken();
        HeldLock strict = client.locks().hold(A);
        cluster.onRelease = request -> {
            throw FakeCluster.error(Status.Code.UNAVAILABLE.value(), ErrorReason.NO_LEADER, "");
        };
        lock.close();
        strict.close();
        assertThat(cluster.releases).hasSizeGreaterThan(2);
    }
}
