package io.holdfast.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(RealHoldfastExtension.class)
class RealHoldfastExtensionIT {
    @Test
    void a_real_node_grants_locks(RealHoldfast holdfast, HoldfastClient client) {
        HoldfastLock lock = client.lock("orders/42");
        lock.lock();
        try (HoldfastClient other = HoldfastClient.connect(holdfast.endpoint())) {
            assertThat(other.lock("orders/42").tryLock()).isFalse();
        } finally {
            lock.unlock();
        }
    }
}
