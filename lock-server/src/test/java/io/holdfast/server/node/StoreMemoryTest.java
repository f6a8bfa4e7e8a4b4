package io.holdfast.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.model.Limit;
import io.holdfast.core.view.LimitView;
import io.holdfast.server.health.Trouble;
import io.holdfast.server.routing.HeapRule;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

class StoreMemoryTest {
    private static final long MIB = 1 << 20;

    @Test
    void the_default_heap_carries_the_default_limit() {
        assertThat(HeapRule.limitFor(512)).isEqualTo(Limit.STORE_MIB.usual());
        assertThat(new StoreMemory(100 * MIB, 160, List.of()).troubles(512)).isEmpty();
    }

    @Test
    void a_heap_below_the_limit_names_the_option() {
        assertThat(new StoreMemory(0, 400, List.of()).troubles(512))
                .containsExactly(new Trouble(
                        Trouble.Kind.HEAP_TOO_SMALL,
                        "the heap of 512 MiB is too small for the limit store-mib of 400: start the node with"
                                + " HOLDFAST_SERVER_OPTS=-Xmx992m, or lower the limit"));
    }

    @Test
    void data_above_the_limit_counts() {
        assertThat(new StoreMemory(200 * MIB, 160, List.of()).heapTooSmall(512))
                .map(Trouble::message)
                .contains("the heap of 512 MiB is too small for the 200 MiB in the store: start the node with"
                        + " HOLDFAST_SERVER_OPTS=-Xmx592m");
    }

    @Test
    void the_first_limit_leaves_room_above_what_is_stored() {
        assertThat(new StoreMemory(174 * MIB, 160, List.of()).firstLimit(512)).isEqualTo(218);
        assertThat(new StoreMemory(174 * MIB, 160, List.of()).firstLimit(2_048)).isEqualTo(928);
    }

    @Test
    void the_limits_for_data_and_principals_are_reported_before_they_are_reached() {
        LimitView data = new LimitView(
                Limit.STORE_PERCENT_FOR_DATA,
                75,
                Limit.STORE_PERCENT_FOR_DATA.usual(),
                OptionalInt.of(70),
                Optional.empty());
        LimitView shop = new LimitView(
                Limit.STORE_PERCENT_PER_PRINCIPAL,
                50,
                Limit.STORE_PERCENT_PER_PRINCIPAL.usual(),
                OptionalInt.of(46),
                Optional.of("shop"));
        StoreMemory memory = new StoreMemory(112 * MIB, 160, List.of(data, shop));

        assertThat(memory.troubles(512))
                .extracting(Trouble::message)
                .containsExactly(
                        "the store uses 70 % of store-mib, and new keys that are no locks are refused at 75 %: delete"
                                + " keys, or raise the limit store-percent-for-data or store-mib",
                        "a principal uses 46 % of store-mib, and its new locks and keys are refused at 50 %:"
                                + " delete keys, or raise the limit store-percent-per-principal or store-mib;"
                                + " 'holdfast cluster limits' names the principal");
        assertThat(memory.usedPartOf(Limit.STORE_PERCENT_PER_PRINCIPAL)).isEqualTo(0.92);
    }

    @Test
    void a_store_is_reported_before_it_is_full() {
        assertThat(new StoreMemory(150 * MIB, 160, List.of())
                        .troubles(512)
                        .getFirst()
                        .message())
                .contains("will soon be refused");
        assertThat(new StoreMemory(161 * MIB, 160, List.of()).troubles(512))
                .singleElement()
                .extracting(Trouble::message)
                .asString()
                .contains("161 of 160 MiB, so new locks are refused");
    }
}
