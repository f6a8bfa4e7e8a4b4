package io.holdfast.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.model.Limit;
import io.holdfast.server.health.Trouble;
import org.junit.jupiter.api.Test;

class StoreMemoryTest {
    private static final long MIB = 1 << 20;

    @Test
    void the_default_heap_carries_the_default_limit() {
        assertThat(StoreMemory.limitFor(512)).isEqualTo(Limit.STORE_MIB.usual());
        assertThat(new StoreMemory(100 * MIB, 160, true).troubles(512)).isEmpty();
    }

    @Test
    void a_heap_below_the_limit_names_the_option() {
        assertThat(new StoreMemory(0, 400, true).troubles(512))
                .containsExactly(new Trouble(
                        Trouble.Kind.HEAP_TOO_SMALL,
                        "the heap of 512 MiB is too small for the limit store-mib of 400: start the node with"
                                + " HOLDFAST_SERVER_OPTS=-Xmx992m, or lower the limit"));
    }

    @Test
    void data_above_the_limit_counts_also_before_the_cluster_has_the_limit() {
        assertThat(new StoreMemory(300 * MIB, 160, false).troubles(512))
                .singleElement()
                .extracting(Trouble::message)
                .asString()
                .endsWith("the 300 MiB in the store: start the node with HOLDFAST_SERVER_OPTS=-Xmx792m");
    }

    @Test
    void a_store_is_reported_before_it_is_full() {
        assertThat(new StoreMemory(150 * MIB, 160, true)
                        .troubles(512)
                        .getFirst()
                        .message())
                .contains("will soon be refused");
        assertThat(new StoreMemory(161 * MIB, 160, true).troubles(512))
                .singleElement()
                .extracting(Trouble::message)
                .asString()
                .contains("161 of 160 MiB, so new locks are refused");
    }
}
