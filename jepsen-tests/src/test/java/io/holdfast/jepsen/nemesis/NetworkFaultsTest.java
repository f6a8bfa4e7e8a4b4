package io.holdfast.jepsen.nemesis;

import static io.holdfast.jepsen.network.Network.between;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.network.NetworkPath;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests which nodes a partition takes away from the majority. */
class NetworkFaultsTest {
    private static final List<String> NODES = List.of("n1", "n2", "n3");

    @Test
    void a_node_is_cut_off_if_it_exchanges_data_with_no_majority() {
        assertThat(NetworkFaults.cutOff(NODES, between(List.of("n2"), List.of("n1", "n3"))))
                .containsExactly("n2");
        assertThat(NetworkFaults.cutOff(NODES, List.of(new NetworkPath("n2", "n1"), new NetworkPath("n3", "n1"))))
                .containsExactly("n1");
        assertThat(NetworkFaults.cutOff(NODES, between(List.of("n1"), List.of("n2"))))
                .isEmpty();
    }
}
