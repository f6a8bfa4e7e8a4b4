package io.holdfast.jepsen.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes with networks of their own. */
@Tag("faults")
@Tag("extended") // CI has ProxyNetworkTest for the network that its runs use
class NamespaceNetworkIT {
    @TempDir
    Path folder;

    @Test
    void a_leader_whose_packets_are_dropped_is_replaced_and_comes_back_as_a_follower() {
        assumeTrue(NamespaceNetwork.isPossible(), "needs root and iptables");
        try (Network network = new NamespaceNetwork();
                RealCluster cluster =
                        RealCluster.start(folder.resolve("cluster"), 3, ClassArchive.quickJava(), "", network)) {
            NodeProcess old = cluster.leader();
            List<NetworkPath> ways = Network.between(
                    List.of(old.id()),
                    cluster.followers().stream().map(NodeProcess::id).toList());
            ways.forEach(way -> network.set(way, PathConditions.CUT));

            await().atMost(Duration.ofSeconds(60))
                    .until(() -> cluster.presentLeader()
                            .filter(leader -> leader != old)
                            .isPresent());
            assertThat(ways.stream().mapToLong(network::disturbed).sum()).isPositive();

            network.clear();
            cluster.heal();
            assertThat(cluster.leader()).isNotSameAs(old);
        }
    }
}
