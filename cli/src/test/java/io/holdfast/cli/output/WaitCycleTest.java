package io.holdfast.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.Origin;
import io.holdfast.client.WaitEdge;
import io.holdfast.client.WaitGraph;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

    @ParameterizedTest
    @CsvSource({"grpc, false", "etcd, true"})
    void a_cycle_of_etcd_leases_is_only_probable(String protocol, boolean isProbable) {
        WaitGraph graph = new WaitGraph(List.of(edge("a", "b", protocol), edge("b", "a", protocol)), false);

        assertThat(WaitCycle.of(graph).orElseThrow().isProbable()).isEqualTo(isProbable);
    }

    private static WaitEdge edge(String waiter, String blocker, String protocol) {
        Optional<Origin> origin = Optional.of(new Origin(protocol, "10.0.0.1:1", "", ""));
        return new WaitEdge(waiter, false, "", "lock of " + blocker, blocker, false, "", true, "", "", origin, origin);
    }

    private static WaitEdge edge(String waiter, String blocker) {
        return new WaitEdge(waiter, true, "", "lock of " + blocker, blocker, true, "", true);
    }
}
