package io.holdfast.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.WaitEdge;
import java.util.List;
import org.junit.jupiter.api.Test;

class WaitCycleTest {
    @Test
    void a_queue_is_no_deadlock() {
        assertThat(WaitCycle.in(List.of(edge("c", "b"), edge("b", "a"), edge("c", "a"))))
                .isEmpty();
    }

    @Test
    void a_cycle_is_found_without_the_clients_that_only_wait_for_it() {
        assertThat(WaitCycle.in(
                        List.of(edge("d", "a"), edge("a", "z"), edge("a", "b"), edge("b", "c"), edge("c", "a"))))
                .containsExactly(edge("a", "b"), edge("b", "c"), edge("c", "a"));
    }

    private static WaitEdge edge(String waiter, String blocker) {
        return new WaitEdge(waiter, true, "", "lock of " + blocker, blocker, true, "", true);
    }
}
