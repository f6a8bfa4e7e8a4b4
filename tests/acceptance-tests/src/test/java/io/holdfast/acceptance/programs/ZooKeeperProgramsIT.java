package io.holdfast.acceptance.programs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.acceptance.ports.ProtectedCluster;
import io.holdfast.jepsen.process.JavaCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.cache.CuratorCacheListener;
import org.apache.curator.retry.RetryForever;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Programs for ZooKeeper whose principal has only the permission {@code acquire=orders/}. */
@Tag("nightly")
@Timeout(600)
class ZooKeeperProgramsIT {
    private static final Duration MAX_WAIT = Duration.ofMinutes(2);

    /** So many lines of a job show which shards it has now. */
    private static final int LATEST_RUNS = 4;

    private static ProtectedCluster cluster;
    private static String servers;
    private static String digest;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        cluster = ProtectedCluster.start(folder.resolve("cluster"), 3, "");
        servers = String.join(",", cluster.nodes().portAddresses("zookeeper"));
        digest = "shop:" + cluster.createPrincipal("shop", "acquire=orders/");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void two_instances_of_elasticjob_share_a_job_and_one_takes_over(@TempDir Path folder) throws Exception {
        String source =
                Path.of("src/test/programs/ShardedJob.java").toAbsolutePath().toString();
        List<String> command = JavaCommand.likeThisJvm().running(source, servers, digest);
        try (LoggedProgram first = new LoggedProgram(command, folder.resolve("first"))) {
            await("one instance has both shards").until(() -> shards(first).size() == 2);

            try (LoggedProgram second = new LoggedProgram(command, folder.resolve("second"))) {
                await("each instance has its own shard")
                        .until(() -> shards(first).size() == 1
                                && shards(second).size() == 1
                                && !shards(first).equals(shards(second)));

                first.kill();
                await("the other instance has both shards")
                        .until(() -> shards(second).size() == 2);
            }
        }
    }

    private static Set<String> shards(LoggedProgram job) throws IOException {
        job.requireAlive();
        return job.output().reversed().stream()
                .filter(line -> line.startsWith("shard "))
                .limit(LATEST_RUNS)
                .collect(Collectors.toSet());
    }

    @Test
    void a_curator_cache_loads_and_follows_the_permitted_folder() throws Exception {
        try (CuratorFramework curator = CuratorFrameworkFactory.builder()
                        .connectString(servers)
                        .authorization("digest", digest.getBytes(UTF_8))
                        .retryPolicy(new RetryForever(100))
                        .build();
                CuratorCache cache = CuratorCache.build(curator, "/orders")) {
            curator.start();
            curator.create().creatingParentsIfNeeded().forPath("/orders/eu/leader", "web7".getBytes(UTF_8));
            AtomicBoolean isLoaded = new AtomicBoolean();
            cache.listenable()
                    .addListener(CuratorCacheListener.builder()
                            .forInitialized(() -> isLoaded.set(true))
                            .build());
            cache.start();
            await("the cache is initialized").untilTrue(isLoaded);
            assertThat(leader(cache)).contains("web7");

            curator.setData().forPath("/orders/eu/leader", "web8".getBytes(UTF_8));
            await("the change").until(() -> leader(cache).equals(Optional.of("web8")));
            curator.delete().forPath("/orders/eu/leader");
            await("the deletion").until(() -> leader(cache).isEmpty());
        }
    }

    private static Optional<String> leader(CuratorCache cache) {
        return cache.get("/orders/eu/leader").map(node -> new String(node.getData(), UTF_8));
    }

    private static ConditionFactory await(String what) {
        return Awaitility.await(what).atMost(MAX_WAIT);
    }
}
