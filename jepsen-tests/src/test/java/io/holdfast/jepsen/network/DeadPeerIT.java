package io.holdfast.jepsen.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.support.client.RespClient;
import io.holdfast.support.server.SystemCommand;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A host vanishes without closing its connections. */
@Tag("faults")
class DeadPeerIT {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    /**
     * Opens a connection to each port in its arguments. At the first one, it also waits for an element and for
     * messages.
     */
    private static final String CLIENT = """
        exec 3<>/dev/tcp/$0/$1 4<>/dev/tcp/$0/$1
        printf 'BLPOP permits 0\\r\\n' >&3
        printf 'SUBSCRIBE news\\r\\n' >&4
        for port; do exec {connection}<>/dev/tcp/$0/$port; done
        exec cat
        """;

    @Test
    void each_port_closes_its_connections_also_if_data_waits_for_the_host(@TempDir Path folder) throws Exception {
        assumeTrue(NamespaceNetwork.isPossible(), "needs root and iptables");
        try (Network network = new NamespaceNetwork();
                RealCluster cluster = RealCluster.start(
                        folder.resolve("cluster"),
                        1,
                        ClassArchive.quickJava(),
                        "network: {dead-peer-timeout: 10s}\n",
                        network);
                RespClient living = new RespClient(cluster.leader().listens().portAddress("redis"))) {
            NodeProcess node = cluster.leader();
            NodeAddress at = node.listens();
            List<String> command = List.of(
                    "bash",
                    "-c",
                    CLIENT,
                    at.host(),
                    String.valueOf(at.otherPorts().get("redis")),
                    String.valueOf(at.otherPorts().get("etcd")),
                    String.valueOf(at.otherPorts().get("zookeeper")),
                    String.valueOf(at.clientPort()));
            Process client = new ProcessBuilder(network.host("c1").inside().apply(command)).start();
            try {
                await().atMost(PATIENCE)
                        .until(() -> living.call(List.of("PUBLISH", "news", "first"))
                                .line()
                                .equals(":1"));
                // The other ports would also close a connection without a request, so their timers are the proof.
                await().atMost(PATIENCE)
                        .untilAsserted(() -> assertThat(connectionsOfOtherHosts(network, node))
                                .hasSizeGreaterThanOrEqualTo(3)
                                .allMatch(it -> it.contains("timer:(keepalive")));

                Network.between(List.of("c1"), List.of(node.id()))
                        .forEach(path -> network.set(path, PathConditions.CUT));
                assertThat(living.call(List.of("PUBLISH", "news", "never confirmed"))
                                .line())
                        .isEqualTo(":1");

                await().atMost(PATIENCE)
                        .pollInterval(Duration.ofSeconds(1))
                        .untilAsserted(() -> assertThat(connectionsOfOtherHosts(network, node))
                                .isEmpty());
                // This client was idle for as long as the others.
                assertThat(living.call(List.of("PUBLISH", "news", "last")).line())
                        .isEqualTo(":0");
                assertThat(living.call(List.of("RPUSH", "permits", "one")).line())
                        .isEqualTo(":1");
                assertThat(living.call(List.of("LPOP", "permits")).text()).isEqualTo("one");
            } finally {
                client.destroyForcibly().waitFor();
            }
            assertThat(cluster.complaints()).isEmpty();
        }
    }

    /** The harness itself has the first address of the network. */
    private static List<String> connectionsOfOtherHosts(Network network, NodeProcess node) {
        String harness = node.listens().host().replaceFirst("\\d+$", "1");
        List<String> list = List.of("ss", "-tnoH", "state", "established", "not", "dst", harness);
        return SystemCommand.run(network.host(node.id()).inside().apply(list).toArray(String[]::new))
                .lines()
                .toList();
    }
}
