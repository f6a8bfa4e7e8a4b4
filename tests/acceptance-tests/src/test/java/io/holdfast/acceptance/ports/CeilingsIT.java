package io.holdfast.acceptance.ports;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.options.WatchOption;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderLatchListener;
import org.apache.curator.retry.RetryNTimes;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/** Real libraries wait at a port whose memory for watches is full. None of them sleeps when its lock is free. */
@Timeout(300)
@Tag("extended") // CI has NodeMemoryTest, and a test of the ceiling in each port
class CeilingsIT {
    private static final int CEILING = 32 << 20;
    private static final String LONG_NAME = "s".repeat(3_700);

    /** Less than the 30 s after which Redisson would wake up without a message. */
    private static final Duration WAKE_UP = Duration.ofSeconds(20);

    private RealCluster cluster;
    private NodeProcess node;

    /** A client of one library. */
    private interface Library extends AutoCloseable {
        /** Sets watches that need at most this much memory, and less than one watch below it. Returns their memory. */
        int watch(int bytes) throws Exception;

        /** Takes the lock, and returns its release. */
        AutoCloseable hold() throws Exception;

        /** Begins to wait for the lock. */
        Future<?> await() throws Exception;
    }

    @BeforeEach
    void start(@TempDir Path folder) {
        cluster = RealCluster.start(folder.resolve("cluster"), 1, ClassArchive.quickJava());
        node = cluster.leader();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private Library connect(String port) throws InterruptedException {
        String address = node.address().portAddress(port);
        return switch (port) {
            case "zookeeper" -> new Curator(address);
            case "etcd" -> new Jetcd(address);
            default -> new RedissonLibrary(address);
        };
    }

    private boolean hasRefused(String port) {
        return node.logTail(200).contains(" above " + port + ".max-buffer-bytes");
    }

    @ParameterizedTest
    @ValueSource(strings = {"zookeeper", "etcd", "redis"})
    void a_small_client_notices_nothing_of_a_large_one(String port) throws Exception {
        try (Library holder = connect(port);
                Library small = connect(port);
                Library large = connect(port)) {
            AutoCloseable held = holder.hold();
            int used = small.watch(CEILING / 20);
            used += large.watch(CEILING - CEILING / 100 - used);
            int unused = small.watch(CEILING / 20);

            Future<?> granted = small.await();
            PortScenarios.await("it waits").during(Duration.ofSeconds(1)).until(() -> !granted.isDone());
            held.close();

            assertThat(granted).succeedsWithin(WAKE_UP);
            assertThat(hasRefused(port)).isFalse();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"zookeeper", "etcd", "redis"})
    void the_client_that_holds_most_is_refused_and_tries_again_by_itself(String port) throws Exception {
        try (Library holder = connect(port);
                Library large = connect(port)) {
            AutoCloseable held = holder.hold();
            Future<?> granted;
            try (Library other = connect(port)) {
                int unused = large.watch(CEILING * 3 / 5) + other.watch(CEILING / 20 * 9);
                granted = large.await();
                PortScenarios.await("a refusal").until(() -> hasRefused(port));
            }

            held.close();

            assertThat(granted).succeedsWithin(WAKE_UP);
        }
    }

    private static final class Curator implements Library {
        private final CuratorFramework client;
        private int watches;

        Curator(String address) throws InterruptedException {
            client = CuratorFrameworkFactory.newClient(address, new RetryNTimes(1, 100));
            client.start();
            client.blockUntilConnected();
        }

        @Override
        public int watch(int bytes) throws Exception {
            int each = 300 + 6 + LONG_NAME.length();
            for (int i = 0; i < bytes / each; i++) {
                client.checkExists().watched().forPath("/" + (10_000 + watches++) + LONG_NAME);
            }
            return bytes / each * each;
        }

        @Override
        public AutoCloseable hold() throws Exception {
            LeaderLatch latch = new LeaderLatch(client, "/election");
            latch.start();
            latch.await();
            return latch;
        }

        @Override
        public Future<?> await() throws Exception {
            CompletableFuture<Boolean> leads = new CompletableFuture<>();
            LeaderLatch latch = new LeaderLatch(client, "/election");
            latch.addListener(new LeaderLatchListener() {
                @Override
                public void isLeader() {
                    leads.complete(true);
                }

                @Override
                public void notLeader() {}
            });
            latch.start();
            return leads;
        }

        @Override
        public void close() {
            client.close();
        }
    }

    /** Waits as the recipes of etcd do: it watches for the deletion of the holder's key. */
    private static final class Jetcd implements Library {
        private static final ByteSequence KEY = ByteSequence.from("leader", UTF_8);

        private final Client client;

        Jetcd(String address) {
            client = Client.builder().endpoints("http://" + address).build();
        }

        @Override
        public int watch(int bytes) throws Exception {
            int each = 64_000; // with its stream, and both ends of its range
            for (int i = 0; i < bytes / each; i++) {
                CountDownLatch created = new CountDownLatch(1);
                var unused = client.getWatchClient()
                        .watch(
                                ByteSequence.from(LONG_NAME.repeat(8), UTF_8),
                                WatchOption.builder().withCreateNotify(true).build(),
                                Watch.listener(response -> created.countDown()));
                created.await();
            }
            return bytes / each * each;
        }

        @Override
        public AutoCloseable hold() throws Exception {
            var unused = client.getKVClient().put(KEY, KEY).get();
            return () -> client.getKVClient().delete(KEY).get();
        }

        @Override
        public Future<?> await() throws Exception {
            long revision = client.getKVClient().get(KEY).get().getHeader().getRevision();
            CompletableFuture<Boolean> deleted = new CompletableFuture<>();
            var unused = client.getWatchClient()
                    .watch(
                            KEY,
                            WatchOption.builder().withRevision(revision + 1).build(),
                            Watch.listener(response -> deleted.complete(true)));
            return deleted;
        }

        @Override
        public void close() {
            client.close();
        }
    }

    private static final class RedissonLibrary implements Library {
        private final RedissonClient client;
        private int topics;

        RedissonLibrary(String address) {
            Config config = new Config();
            config.setNettyThreads(2)
                    .useSingleServer()
                    .setAddress("redis://" + address)
                    .setConnectionMinimumIdleSize(1)
                    .setSubscriptionConnectionPoolSize(1)
                    .setSubscriptionsPerConnection(10_000);
            client = Redisson.create(config);
        }

        @Override
        public int watch(int bytes) {
            int each = 256 + 5 + LONG_NAME.length();
            for (int i = 0; i < bytes / each; i++) {
                client.getTopic((10_000 + topics++) + LONG_NAME).addListener(String.class, (channel, text) -> {});
            }
            return bytes / each * each;
        }

        @Override
        public AutoCloseable hold() {
            client.getLock("job").lock();
            return client.getLock("job")::unlock;
        }

        @Override
        public Future<?> await() {
            return client.getLock("job").lockAsync().toCompletableFuture();
        }

        @Override
        public void close() {
            client.shutdown();
        }
    }
}
