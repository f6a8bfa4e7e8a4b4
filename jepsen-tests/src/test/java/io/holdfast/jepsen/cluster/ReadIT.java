package io.holdfast.jepsen.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.jepsen.junit.OnSharedCluster;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.support.Names;
import io.holdfast.jepsen.wire.WireClient;
import io.holdfast.jepsen.wire.WireGrant;
import io.holdfast.v1.GetLockRequest;
import io.holdfast.v1.GetLockResponse;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the consistency of reads on real nodes. */
@OnSharedCluster
class ReadIT {
    private static final Duration TTL = Duration.ofSeconds(30);

    @Test
    void a_read_on_any_node_shows_all_changes_that_were_acknowledged_before(RealCluster cluster) {
        var client = new WireClient(() -> cluster.leader().wire());
        List<NodeProcess> nodes = cluster.nodes();
        String name = Names.fresh("read");
        for (int i = 0; i < 20; i++) {
            WireGrant grant = client.mustAcquire(client.request(name, TTL, Duration.ZERO));
            NodeProcess node = nodes.get(i % nodes.size());
            assertThat(get(node, name, false).getLock().getHoldersList())
                    .as("at %s", node.id())
                    .hasSize(1)
                    .allSatisfy(hold -> assertThat(hold.getToken()).isEqualTo(grant.token()));
            client.send(client.releaseOf(grant));
            assertThat(get(node, name, false).hasLock()).as("at %s", node.id()).isFalse();
        }
    }

    @Test
    void reads_write_no_log_entries(RealCluster cluster) {
        NodeProcess leader = cluster.leader();
        long start = System.nanoTime();
        long before = leader.status().orElseThrow().getAppliedIndex();

        for (int i = 0; i < 200; i++) {
            get(cluster.nodes().get(i % cluster.nodes().size()), "x", false);
        }

        // Leases of earlier tests cause a tick each second, and one when they end.
        long ticks = Duration.ofNanos(System.nanoTime() - start).toSeconds() + 50;
        assertThat(leader.status().orElseThrow().getAppliedIndex() - before)
                .as("entries for 200 reads")
                .isLessThan(ticks);
    }

    @Test
    void a_stale_read_reports_its_maximum_age(RealCluster cluster) {
        NodeProcess follower = cluster.followers().getFirst();
        // A follower of an idle leader receives several heartbeats a second.
        await().until(() -> isYoungerThan(get(follower, "x", true), 1_000));
        assertThat(get(cluster.leader(), "x", true).getHeader().hasAgeMs()).isTrue();

        cluster.nodes().stream().filter(node -> node != follower).forEach(NodeProcess::pause);
        await().until(() -> get(follower, "x", true).getHeader().getAgeMs() > 3_000);
        GetLockResponse old = get(follower, "x", true);
        assertThat(old.getHeader().getNodeId()).isEqualTo(follower.id());

        cluster.heal();
        await().until(() -> isYoungerThan(get(follower, "x", true), 1_000));
    }

    private static boolean isYoungerThan(GetLockResponse answer, long millis) {
        return answer.getHeader().hasAgeMs() && answer.getHeader().getAgeMs() < millis;
    }

    private static GetLockResponse get(NodeProcess node, String name, boolean stale) {
        return node.wire()
                .locks(Duration.ofSeconds(20))
                .getLock(GetLockRequest.newBuilder()
                        .setName(name)
                        .setStale(stale)
                        .build());
    }
}
