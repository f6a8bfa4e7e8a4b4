package io.holdfast.examples.docs;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.guard.FencedResource;
import io.holdfast.guard.StaleTokenException;
import io.holdfast.testing.InMemoryHoldfast;
import io.holdfast.testing.InMemoryHoldfastExtension;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

// docs:begin test
@ExtendWith(InMemoryHoldfastExtension.class)
class StockTest {
    @Test
    void a_frozen_worker_sells_nothing(InMemoryHoldfast holdfast, HoldfastClient worker) throws Exception {
        FencedResource<Integer> stock = new FencedResource<>("stock", 1);
        HeldLock late = worker.locks().hold(LockRequest.of("stock"));

        holdfast.freeze(worker); // a GC pause
        holdfast.clock().advance(ofSeconds(15)); // longer than the lease
        try (HeldLock next = holdfast.newClient().locks().hold(LockRequest.of("stock"))) {
            stock.write(next.token(), it -> it - 1);
        }
        holdfast.thaw(worker);

        assertThat(late.isHeld()).isFalse();
        assertThatThrownBy(() -> stock.write(late.token(), it -> it - 1)).isInstanceOf(StaleTokenException.class);
    }
}
// docs:end
