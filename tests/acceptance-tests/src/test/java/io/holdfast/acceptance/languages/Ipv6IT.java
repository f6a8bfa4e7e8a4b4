package io.holdfast.acceptance.languages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.jepsen.network.OpenNetwork;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.statemachine.port.Ports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryForever;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Members with IPv6 addresses serve each client at a follower, and name addresses that clients can use. */
@Timeout(600)
class Ipv6IT {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final String SETTINGS =
            RealCluster.WITH_HTTP_PORT + "raft: {election-timeout-min: 2s, election-timeout-max: 4s}\n";

    @TempDir
    Path folder;

    @Test
    void each_port_works_with_tls() throws Exception {
        try (RealCluster cluster = start(RealCluster.WITH_TLS)) {
            // Many programs keep key and certificate in one file. Each side must find its part there.
            Path ca = cluster.authority().orElseThrow();
            NodeProcess follower = cluster.followers().getFirst();
            Path certificate = cluster.folder().resolve(follower.id() + ".pem");
            String key = Files.readString(cluster.folder().resolve(follower.id() + ".key"), UTF_8);
            Files.writeString(certificate, key + Files.readString(certificate, UTF_8));
            await().atMost(PATIENCE).until(() -> follower.logTail(50).contains("use the changed certificates"));

            checkClients(cluster, Map.of("HOLDFAST_TLS_CA", ca.toString()));
            checkPorts(cluster, "--tls --cacert " + ca, "--cacert " + ca, "https");
        }
    }

    @Test
    @Tag("extended") // CI has the same with TLS
    void each_port_works_without_tls() throws Exception {
        try (RealCluster cluster = start("");
                CuratorFramework curator = CuratorFrameworkFactory.newClient(
                        cluster.followers().getFirst().address().portAddress("zookeeper"), new RetryForever(100))) {
            checkClients(cluster, Map.of());
            checkPorts(cluster, "", "", "http");
            curator.start();
            assertThat(curator.create().forPath("/zookeeper-client")).isEqualTo("/zookeeper-client");
        }
    }

    private RealCluster start(String tls) throws Exception {
        assumeTrue(Ports.tryToBind("::1", 0).isEmpty(), "this machine has no IPv6");
        Driver.build();
        return RealCluster.start(
                folder.resolve("cluster"), 2, ClassArchive.quickJava(), SETTINGS + tls, new OpenNetwork("[::1]"));
    }

    private static void checkClients(RealCluster cluster, Map<String, String> tls) {
        NodeProcess follower = cluster.followers().getFirst();
        Map<String, String> variables = new HashMap<>(tls);
        variables.put("TIMEOUT", "60");
        variables.put("HOLDFAST_ENDPOINTS", follower.address().endpoint());
        variables.put("HOLDFAST_HTTP_ENDPOINTS", follower.httpAddress());
        for (Driver.Kind kind : Driver.Kind.values()) {
            try (Driver driver = new Driver(kind, variables)) {
                assertThat(driver.call("lock job*")).as("the token of %s", kind).containsOnlyDigits();
            }
        }
    }

    private void checkPorts(RealCluster cluster, String redisOptions, String etcdOptions, String scheme)
            throws Exception {
        NodeProcess follower = cluster.followers().getFirst();
        String redis = "redis-cli " + redisOptions + " -h ::1 -p "
                + follower.address().otherPorts().get("redis") + " ";
        String etcd = "ETCDCTL_API=3 etcdctl " + etcdOptions + " --command-timeout 1m --dial-timeout 1m --endpoints '"
                + scheme + "://" + follower.address().portAddress("etcd") + "' ";
        List<Integer> redisPorts = cluster.nodes().stream()
                .map(it -> it.address().otherPorts().get("redis"))
                .toList();

        assertThat(Driver.shell(folder, redis + "SET redis-job me NX PX 60000")).isEqualTo("OK\n");
        assertThat(Driver.shell(folder, etcd + "lock etcd-job echo locked")).isEqualTo("locked\n");
        await().atMost(PATIENCE).untilAsserted(() -> {
            // Redis writes an IPv6 address without brackets.
            assertThat(Driver.shell(folder, redis + "CLUSTER NODES"))
                    .contains(redisPorts.stream()
                            .map(port -> " ::1:" + port + "@")
                            .toList());
            assertThat(Driver.shell(folder, redis + "SENTINEL get-master-addr-by-name mymaster"))
                    .isIn(redisPorts.stream().map(port -> "::1\n" + port + "\n").toList());
            assertThat(Driver.shell(folder, etcd + "member list"))
                    .contains(cluster.portAddresses("etcd").stream()
                            .map(it -> scheme + "://" + it)
                            .toList());
        });
        assertThat(cluster.complaints()).isEmpty();
    }
}
