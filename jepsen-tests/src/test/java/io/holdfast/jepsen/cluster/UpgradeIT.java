package io.holdfast.jepsen.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.client.HoldfastClient;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.jepsen.history.Action;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.load.ClientCaller;
import io.holdfast.jepsen.load.ClientLoadRun;
import io.holdfast.jepsen.load.ServiceProbe;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.jepsen.process.LastRelease;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.process.Shell;
import io.holdfast.jepsen.support.MixedLoad;
import io.holdfast.jepsen.support.Names;
import io.holdfast.jepsen.support.Scenarios;
import io.holdfast.jepsen.wire.WireClient;
import io.holdfast.jepsen.wire.WireGrant;
import io.holdfast.v1.GetNodeStatusResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Nodes of an earlier version or feature level are replaced, one by one, by nodes of the present code. */
@Tag("faults")
class UpgradeIT {
    private static final int CLIENTS = 8;
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration LASTING = Duration.ofMinutes(30);

    /** Without a pause, the probe takes all processor time. */
    private static final Duration PROBE_PAUSE = Duration.ofMillis(50);

    private final JavaCommand java = ClassArchive.quickJava();
    private final Shell shell = new Shell(java);
    private final Path folder = Path.of("target", "clusters", "upgrade-" + System.currentTimeMillis())
            .toAbsolutePath();

    @Test
    void nodes_of_the_last_release_are_upgraded_one_by_one_under_load() throws IOException {
        assumeTrue(LastRelease.commit().isPresent(), "the history of this checkout lacks the last release");
        JavaCommand released = JavaCommand.likeThisJvm().ofCheckout(LastRelease.withJars());

        upgrade(RealCluster.start(folder, 3, released), LastRelease.featureLevel());
    }

    @Test
    @Tag("extended") // CI has the upgrade from the last release
    void nodes_are_upgraded_one_by_one_under_load() throws IOException {
        upgrade(RealCluster.start(folder, 3, java, NodeProcess.OLD_VERSION), FeatureLevel.OLDEST_SERVED);
    }

    /** Upgrades a cluster, and closes it. */
    private void upgrade(RealCluster cluster, int oldLevel) throws IOException {
        try (cluster) {
            try {
                upgradeUnderLoad(cluster, oldLevel);
            } catch (IOException | RuntimeException | AssertionError e) {
                System.err.println(cluster.report());
                cluster.keepFolder();
                throw e;
            }
        }
    }

    /** An old leader first has new followers, and then follows a new leader. */
    private void upgradeUnderLoad(RealCluster cluster, int oldLevel) throws IOException {
        var client = new WireClient(() -> cluster.leader().wire());
        String lock = Names.fresh("upgrade");
        WireGrant held = client.mustAcquire(client.request(lock, LASTING, Duration.ZERO));
        try (HoldfastClient library = Scenarios.library(cluster);
                ClientLoadRun load = MixedLoad.start(MixedLoad.plan(CLIENTS), cluster, library);
                ServiceProbe probe = new ServiceProbe(Names.fresh("probe"), new ClientCaller(library), PROBE_PAUSE)) {
            moreGrants(load);
            for (NodeProcess node : leaderLast(cluster)) {
                assertThat(levels(cluster))
                        .as("feature levels before " + node.id())
                        .containsOnly(oldLevel);
                if (cluster.leader() == node) {
                    var unused = shell.run("cluster", "transfer-leader", "--endpoints", cluster.endpoints())
                            .orFail();
                    moreGrants(load);
                }
                restartAsNew(cluster, node);
                moreGrants(load);
            }
            long all = System.nanoTime();
            await().atMost(PATIENCE)
                    .until(() -> levels(cluster).stream().allMatch(level -> level == FeatureLevel.NEWEST));
            assertThat(Scenarios.serviceAfter(probe, all)).isPositive();
            moreGrants(load);
            HistoryIT.check(load.stop());
        }
        cluster.heal();
        ReplicaIT.assertAgreement(cluster);
        assertThat(client.look(lock).orElseThrow().getHoldersList())
                .singleElement()
                .satisfies(hold -> assertThat(hold.getToken()).isEqualTo(held.token()));
    }

    private void restartAsNew(RealCluster cluster, NodeProcess node) {
        assertThat(node.terminate(PATIENCE)).isZero();
        node.install(java);
        node.upgrade();
        cluster.heal();
    }

    private static List<NodeProcess> leaderLast(RealCluster cluster) {
        List<NodeProcess> nodes = new ArrayList<>(cluster.followers());
        nodes.add(cluster.leader());
        return nodes;
    }

    private static List<Integer> levels(RealCluster cluster) {
        return cluster.nodes().stream()
                .map(node -> node.status()
                        .map(GetNodeStatusResponse::getFeatureLevel)
                        .orElse(0))
                .toList();
    }

    private static void moreGrants(ClientLoadRun load) {
        long goal = load.history().count(Action.ACQUIRE, Answer.YES) + 30;
        await().atMost(PATIENCE).until(() -> load.history().count(Action.ACQUIRE, Answer.YES) >= goal);
    }
}
