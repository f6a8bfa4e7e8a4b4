package io.holdfast.redis.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.port.PortCluster;
import io.holdfast.redis.value.RedisReply;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class NodeReplicationTest {
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final ThreeNodes cluster = new ThreeNodes();
    private final Sentinel sentinel = new Sentinel(cluster, "locks");
    private final NodeReplication connection = new NodeReplication(cluster, timer, Optional.of(sentinel));

    @AfterEach
    void stop() {
        timer.shutdownNow();
    }

    private RedisReply sentinel(String words) {
        return connection
                .sentinel(List.of(("sentinel " + words).split(" ", -1)))
                .orElseThrow();
    }

    private RedisReply cluster(String words) {
        return connection.cluster(List.of(("cluster " + words).split(" ", -1))).orElseThrow();
    }

    @Test
    void a_sentinel_names_a_node_that_serves_and_announces_each_change_once() {
        List<String> published = new ArrayList<>();
        assertThat(sentinel("GET-MASTER-ADDR-BY-NAME locks")).isEqualTo(RedisReply.strings(List.of("n1", "7001")));
        sentinel.poll((channel, text) -> published.add(text));

        cluster.serving.remove("n1");
        sentinel.poll((channel, text) -> published.add(channel + " " + text));
        sentinel.poll((channel, text) -> published.add(text));

        assertThat(published).containsExactly("+switch-master locks n1 7001 n2 7002");
        assertThat(sentinel("sentinels locks").toString()).containsOnlyOnce("s_down");
    }

    @Test
    void no_master_is_named_for_another_name_or_without_a_majority() {
        assertThat(sentinel("get-master-addr-by-name mymaster")).isEqualTo(RedisReply.NULL_ARRAY);
        assertThatThrownBy(() -> sentinel("master mymaster")).hasMessageContaining("redis.master-name is locks");

        cluster.serving.clear();

        assertThat(sentinel("get-master-addr-by-name locks")).isEqualTo(RedisReply.NULL_ARRAY);
        assertThat(sentinel("masters").toString()).contains("s_down");
    }

    @Test
    void a_cluster_has_one_master_with_all_slots() {
        cluster.serving.remove("n1");

        assertThat(((RedisReply.Bulk) cluster("nodes")).value().replaceAll("[0-9a-f]{40}", "ID"))
                .isEqualTo("""
                        ID n2:7002@0 myself,master - 0 0 4 connected 0-16383
                        ID n1:7001@0 slave,fail ID 0 0 4 disconnected
                        ID n3:7003@0 slave ID 0 0 4 connected
                        """);
        assertThat(cluster("slots").toString()).contains("7002", "7003").doesNotContain("7001");
        // The examples of the Redis manual.
        assertThat(cluster("keyslot somekey")).isEqualTo(new RedisReply.Int(11058));
        assertThat(cluster("keyslot foo{hash_tag}")).isEqualTo(new RedisReply.Int(2515));
        cluster.serving.clear();
        assertThatThrownBy(() -> cluster("slots")).hasMessageContaining("CLUSTERDOWN");
    }

    @Test
    void a_client_that_tries_both_kinds_of_server_sees_no_cluster() {
        sentinel("masters");

        assertThat(connection.cluster(List.of("cluster", "nodes"))).isEmpty();
    }

    @Test
    void wait_counts_the_followers_that_have_what_the_leader_had_after_the_last_command() throws Exception {
        CompletableFuture<String> command = new CompletableFuture<>();
        connection.submitted(command);
        assertThat(connection.awaitCopies(1, 0, () -> true)).isCompletedWithValue(1);
        CompletableFuture<Integer> all =
                connection.awaitCopies(2, 0, () -> true).toCompletableFuture();

        cluster.applied.putAll(Map.of("n1", 9L, "n2", 9L));
        command.complete("OK");

        assertThat(connection
                        .awaitCopies(2, 50, () -> true)
                        .toCompletableFuture()
                        .get(1, TimeUnit.MINUTES))
                .isEqualTo(1);
        assertThat(all).isNotDone();
        cluster.applied.put("n3", 9L);
        assertThat(all.get(1, TimeUnit.MINUTES)).isEqualTo(2);
    }

    @Test
    void wait_does_not_rely_on_a_leader_that_is_new_or_whose_answer_is_old() throws Exception {
        cluster.applied.putAll(Map.of("n1", 5L, "n2", 9L, "n3", 5L));

        assertThat(connection
                        .awaitCopies(2, 50, () -> true)
                        .toCompletableFuture()
                        .get(1, TimeUnit.MINUTES))
                .isEqualTo(1);
    }

    /** The cluster as n2 sees it. n1 leads. */
    private static final class ThreeNodes implements PortCluster {
        final Set<String> serving = new ConcurrentSkipListSet<>(Set.of("n1", "n2", "n3"));
        final Map<String, Long> applied = new ConcurrentHashMap<>();

        @Override
        public String name() {
            return "test";
        }

        @Override
        public String nodeId() {
            return "n2";
        }

        @Override
        public int size() {
            return 3;
        }

        @Override
        public long term() {
            return 4;
        }

        @Override
        public Optional<String> leaderId() {
            return Optional.of("n1");
        }

        @Override
        public boolean isServing() {
            return serving.contains("n2");
        }

        @Override
        public List<Member> members() {
            return IntStream.rangeClosed(1, 3)
                    .mapToObj(i -> new Member(
                            "n" + i,
                            Optional.of(InetSocketAddress.createUnresolved("n" + i, 7000 + i)),
                            serving.contains("n" + i),
                            applied.getOrDefault("n" + i, 0L)))
                    .toList();
        }

        @Override
        public CompletionStage<List<Member>> askMembers() {
            return CompletableFuture.completedFuture(members());
        }

        @Override
        public Optional<Member> steadiest() {
            return members().stream().filter(Member::isServing).findFirst();
        }
    }
}
