package io.holdfast.bench.profile;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Test;

class NodeMessagesTest {
    private static final Set<Long> NODES = Set.of(11L, 12L);

    private static String socket(int port, int peer, int pid, String counters) {
        return "0      0      [::ffff:127.0.0.1]:" + port + " [::ffff:127.0.0.1]:" + peer + " users:((\"java\",pid="
                + pid + ",fd=40)) cubic rto:204 segs_out:900 " + counters + " data_segs_in:5\n";
    }

    @Test
    void only_the_messages_between_two_nodes_count() {
        NodeMessages before =
                NodeMessages.parse(socket(7410, 50001, 11, "data_segs_out:10") + socket(50001, 7410, 12, ""), NODES);
        NodeMessages after = NodeMessages.parse(
                socket(7410, 50001, 11, "data_segs_out:30")
                        + socket(50001, 7410, 12, "data_segs_out:7")
                        + socket(7400, 50002, 11, "data_segs_out:1000")
                        + socket(50002, 7400, 99, "data_segs_out:1000"),
                NODES);

        assertThat(after.since(before)).isEqualTo(27);
    }
}
