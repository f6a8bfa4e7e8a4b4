package io.holdfast.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.Origin;
import io.holdfast.client.WaitEdge;
import io.holdfast.client.WaitGraph;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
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
    @CsvSource({"CERTAIN, false", "PROBABLE, true", "NONE,"})
    void a_cycle_is_as_certain_as_its_weakest_edge(WaitEdge.Blocking blocking, @Nullable Boolean isProbable) {
        WaitGraph graph = new WaitGraph(
                List.of(edge("a", "b", WaitEdge.Blocking.CERTAIN), edge("b", "a", blocking)), false, List.of(), true);

        assertThat(WaitCycle.of(graph).map(WaitCycle::isProbable)).isEqualTo(Optional.ofNullable(isProbable));
    }

    @Test
    void the_deadlock_of_a_lock_is_found_beside_another_one() {
        List<WaitEdge> edges = List.of(edge("a", "b"), edge("b", "a"), edge("c", "d"), edge("d", "c"), edge("e", "f"));
        WaitGraph graph = new WaitGraph(edges, false, List.of(), true);

        assertThat(WaitCycle.through("lock of c", graph).map(WaitCycle::edges))
                .hasValue(List.of(edge("d", "c"), edge("c", "d")));
        assertThat(WaitCycle.through("lock of f", graph)).isEmpty();
    }

    private static WaitEdge edge(String waiter, String blocker, WaitEdge.Blocking blocking) {
        Optional<Origin> none = Optional.empty();
        return new WaitEdge(
                waiter, false, "", "lock of " + blocker, blocker, false, "", true, "", "", none, none, blocking);
    }

    private static WaitEdge edge(String waiter, String blocker) {
        return edge(waiter, blocker, WaitEdge.Blocking.CERTAIN);
    }
}
