package io.holdfast.jepsen.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.client.HoldfastClient;
import io.holdfast.jepsen.network.NetworkPath;
import io.holdfast.jepsen.network.PathConditions;
import io.holdfast.jepsen.network.PortFilter;
import io.holdfast.jepsen.network.ProxyNetwork;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.process.TestPrincipals;
import io.holdfast.jepsen.wire.HarnessToken;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Where the leadership goes in a cluster with permissions, of which one node is far away. */
@Tag("faults")
@Tag("extended") // CI has LeaderReturnTest, and a transfer without a target in NarrowLinkIT
class PriorityIT {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final String SETTINGS =
            "raft: {election-timeout-min: 2s, election-timeout-max: 3s, priority-delay: 1s}\n";

    @Test
    void a_transfer_chooses_the_near_member_and_a_priority_comes_before_that(@TempDir Path folder) throws Exception {
        try (ProxyNetwork network = new ProxyNetwork();
                RealCluster cluster =
                        RealCluster.start(folder.resolve("cluster"), 3, ClassArchive.quickJava(), SETTINGS, network);
                HoldfastClient operator = HoldfastClient.builder()
                        .endpoints(List.of(cluster.endpoints().split(",", -1)))
                        .accessToken(HarnessToken.VALUE)
                        .timeout(PATIENCE)
                        .build()) {
            for (String near : List.of("n2", "n3")) {
                // A proxy delays one message after the other, so a much longer delay would queue the heartbeats.
                network.set(new NetworkPath(near, "n1"), PathConditions.delayed(Duration.ofMillis(40)));
            }
            TestPrincipals.requireCredentials(cluster);
            var unused = operator.admin().transferLeadership(Optional.of("n2"));
            for (String expected : List.of("n3", "n2", "n3", "n2")) {
                cluster.heal();
                assertThat(operator.admin().transferLeadership(Optional.empty()))
                        .isEqualTo(expected);
            }

            for (NodeProcess node : cluster.nodes()) {
                Files.writeString(
                        node.config(),
                        Files.readString(node.config()).replace("- id: n1\n", "- id: n1\n    priority: 1\n"));
            }
            NodeProcess preferred = cluster.nodes().getFirst();
            awaitLeadership(cluster, preferred);

            var unusedLeader = operator.admin().transferLeadership(Optional.of("n2"));
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(
                                    operator.admin().nodes().nodes().getFirst().priority())
                            .hasValueSatisfying(it -> {
                                assertThat(it.value()).isOne();
                                assertThat(it.nextAttempt()).isPresent();
                            }));
            awaitLeadership(cluster, preferred);

            preferred.kill();
            assertThat(cluster.leader()).isNotEqualTo(preferred);
            preferred.start();
            awaitLeadership(cluster, preferred);
            List<Integer> delays = Pattern.compile("has been healthy for (\\d+) s")
                    .matcher(preferred.logTail(200))
                    .results()
                    .map(it -> Integer.valueOf(it.group(1)))
                    .toList();
            assertThat(delays).hasSizeGreaterThan(1);
            assertThat(delays.getLast()).as("the delay after a crash").isGreaterThanOrEqualTo(4);

            NetworkPath fromPreferred = new NetworkPath("n1", "n2");
            network.filterClientPort(fromPreferred, PortFilter.REJECT);
            preferred.terminate(PATIENCE);
            assertThat(preferred.logTail(50)).contains("Leadership transferred");
            assertThat(cluster.leader().id())
                    .as("the only member that it reaches")
                    .isEqualTo("n3");
            assertThat(preferred.data().resolve("leader-returns")).doesNotExist();
        }
    }

    private static void awaitLeadership(RealCluster cluster, NodeProcess node) {
        await().atMost(PATIENCE)
                .untilAsserted(() ->
                        assertThat(cluster.leader()).as(() -> node.logTail(30)).isEqualTo(node));
    }
}
