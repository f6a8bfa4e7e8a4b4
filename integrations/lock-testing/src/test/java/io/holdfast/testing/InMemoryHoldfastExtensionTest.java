package io.holdfast.testing;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.guard.FencedResource;
import io.holdfast.guard.StaleTokenException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The example of docs/developers/java-client.md. */
@ExtendWith(InMemoryHoldfastExtension.class)
class InMemoryHoldfastExtensionTest {
    @Test
    void a_worker_that_was_frozen_sells_nothing(InMemoryHoldfast holdfast, HoldfastClient worker)
            throws InterruptedException {
        FencedResource<Integer> stock = new FencedResource<>("stock", 1);
        HeldLock late = worker.locks().hold(LockRequest.of("stock"));

        holdfast.freeze(worker);
        holdfast.clock().advance(ofSeconds(15));
        try (HeldLock next = holdfast.newClient().locks().hold(LockRequest.of("stock"))) {
            stock.write(next.token(), it -> it - 1);
        }
        holdfast.thaw(worker);

        assertThat(late.isHeld()).isFalse();
        assertThatThrownBy(() -> stock.write(late.token(), it -> it - 1)).isInstanceOf(StaleTokenException.class);
        assertThat(stock.read()).isZero();
    }

    @Test
    void each_test_has_a_store_of_its_own(HoldfastClient client) {
        assertThat(client.lock("stock").tryLock()).isTrue();
    }
}
