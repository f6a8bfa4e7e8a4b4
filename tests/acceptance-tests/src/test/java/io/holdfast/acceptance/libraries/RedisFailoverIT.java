package io.holdfast.acceptance.libraries;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.HoldfastClient;
import io.holdfast.jepsen.junit.OnSharedCluster;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.BaseMasterSlaveServersConfig;
import org.redisson.config.Config;
import org.redisson.config.ConstantDelay;

/**
 * Unmodified Redis libraries with Sentinel and Cluster addresses use locks while the leader changes and nodes die.
 *
 * <p>{@code -Dfailover.long=true} makes 20 transfers, and kills a node every 10 s for 3 minutes.
 */
@OnSharedCluster
@Tag("extended") // CI has Redis clients in FaultRunIT and PortContractIT
class RedisFailoverIT {
    private static final boolean IS_LONG = Boolean.getBoolean("failover.long");
    private static final String LIBRARIES = "src/test/libraries/";

    @TempDir
    Path root;

    private final List<CounterClients> all = new ArrayList<>();
    private final List<RedissonClient> redissons = new ArrayList<>();

    private RealCluster cluster;

    @BeforeEach
    void use(RealCluster shared) {
        cluster = shared;
    }

    @Test
    void a_new_leader_causes_no_error_and_clients_continue_after_the_loss_of_their_node() throws Exception {
        startClients(cluster.portAddresses("redis"));
        awaitProgress();
        all.forEach(CounterClients::takeErrors);

        try (HoldfastClient admin = client()) {
            for (int i = 0; i < (IS_LONG ? 20 : 2); i++) {
                await().ignoreExceptions().until(() -> admin.admin().transferLeadership(Optional.empty()) != null);
                awaitProgress();
            }
        }
        assertThat(all).allSatisfy(clients -> assertThat(clients.takeErrors()).isEmpty());

        long start = System.nanoTime();
        int master = master();
        for (int i = 0; i < (IS_LONG ? 18 : 1); i++) {
            long next = System.nanoTime() + Duration.ofSeconds(IS_LONG ? 10 : 0).toNanos();
            NodeProcess node = cluster.nodes().get((master + i) % 3);
            if (IS_LONG) {
                takeSnapshot(node); // otherwise each restart replays a longer log, and takes over 10 s
            }
            node.kill();
            awaitProgress();
            if (IS_LONG) {
                cluster.heal();
            }
            await().until(() -> System.nanoTime() - next > 0);
        }
        stopClients();

        for (CounterClients clients : all) {
            System.out.println(clients + ": " + clients.updates() + " updates, longest pause "
                    + clients.longestPause(start).toMillis() + " ms");
            assertThat(clients.failures()).as("%s", clients).isEmpty();
            assertThat(clients.counter()).as("%s", clients).isEqualTo(clients.updates());
        }
    }

    private static ConditionFactory await() {
        return Awaitility.await().atMost(Duration.ofMinutes(1));
    }

    private HoldfastClient client() {
        return HoldfastClient.builder()
                .endpoints(List.of(cluster.endpoints().split(",", -1)))
                .build();
    }

    private void takeSnapshot(NodeProcess node) {
        try (HoldfastClient admin = client()) {
            await().ignoreExceptions().until(() -> admin.admin().takeSnapshot(node.id()) != null);
        }
    }

    /** {@return the index of the node that the clients use} */
    private int master() {
        List<String> nodes = cluster.portAddresses("redis");
        try (RedisClient lettuce = RedisClient.create()) {
            RedisURI first = RedisURI.create("redis://" + nodes.getFirst());
            var master =
                    (InetSocketAddress) lettuce.connectSentinel(first).sync().getMasterAddrByName("mymaster");
            return nodes.indexOf(master.getHostString() + ":" + master.getPort());
        }
    }

    private void startClients(List<String> nodes) throws IOException {
        String addresses = String.join(",", nodes);
        String[] urls = nodes.stream().map(it -> "redis://" + it).toArray(String[]::new);
        // Debian's Python, for which python3-redis is installed.
        add("redis-py-sentinel").running("/usr/bin/python3", LIBRARIES + "failover.py", addresses);
        add("ioredis-sentinel").running("node", LIBRARIES + "failover.mjs", "sentinel", addresses);
        add("ioredis-cluster").running("node", LIBRARIES + "failover.mjs", "cluster", addresses);
        add("redisson-sentinel")
                .using(redisson(
                        it -> it.useSentinelServers().setMasterName("mymaster").addSentinelAddress(urls)));
        add("redisson-sentinel-quick")
                .using(redisson(it ->
                        quick(it.useSentinelServers()).setMasterName("mymaster").addSentinelAddress(urls)));
        add("redisson-cluster-quick")
                .using(redisson(it ->
                        quick(it.useClusterServers()).setScanInterval(1_000).addNodeAddress(urls)));
    }

    /** The settings that {@code docs/developers/redis-limits.md} recommends. */
    private static <C extends BaseMasterSlaveServersConfig<C>> C quick(C servers) {
        return servers.setTimeout(1_500)
                .setRetryDelay(new ConstantDelay(Duration.ofMillis(250)))
                .setRetryAttempts(20);
    }

    private CounterClients add(String name) throws IOException {
        all.add(new CounterClients(name, root));
        return all.getLast();
    }

    private RedissonClient redisson(Consumer<Config> addresses) {
        Config config = new Config().setNettyThreads(2).setThreads(2);
        addresses.accept(config);
        // Redisson needs two Sentinels, and the nodes of a new cluster take a moment to learn each other's ports.
        redissons.add(await().ignoreExceptions().until(() -> Redisson.create(config), it -> true));
        return redissons.getLast();
    }

    /** Waits for two updates of each client, because the lock for the first can be older than the fault. */
    private void awaitProgress() {
        for (int i = 0; i < 2; i++) {
            long now = System.nanoTime();
            for (CounterClients clients : all) {
                await().alias(clients + " continues").until(() -> clients.haveAllContinued(now));
            }
        }
    }

    @AfterEach
    void stopClients() throws Exception {
        for (CounterClients clients : all) {
            clients.stop();
        }
        redissons.forEach(RedissonClient::shutdown);
        redissons.clear();
    }
}
