package io.holdfast.jepsen.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.client.HoldfastClient;
import io.holdfast.jepsen.history.Action;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.load.ClientLoadRun;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.process.Shell;
import io.holdfast.jepsen.support.MixedLoad;
import io.holdfast.jepsen.support.Names;
import io.holdfast.jepsen.support.Scenarios;
import io.holdfast.jepsen.wire.WireClient;
import io.holdfast.jepsen.wire.WireGrant;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Restores a new cluster from the backup of a lost cluster. */
@Tag("nightly") // in CI, OperatorsIT and ProductionSetupIT restore a backup without load
class BackupIT {
    private static final int NODES = 3;
    private static final int CLIENTS = 8;
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration LASTING = Duration.ofMinutes(30);

    private final JavaCommand java = ClassArchive.quickJava();
    private final Shell shell = new Shell(java);
    private final Path folder = Path.of("target", "clusters", "backup-" + System.currentTimeMillis())
            .toAbsolutePath();
    private final String before = Names.fresh("before");
    private final String after = Names.fresh("after");

    /** What is known of the lost cluster: its backup, a lock that was held then, and the last grant of all. */
    private record Past(Shell.Ended backup, WireGrant heldBefore, WireGrant grantedLast) {}

    @Test
    void a_backup_of_a_loaded_cluster_is_restored_to_one_fresh_node_which_adds_the_others() {
        Path file = folder.resolve("backup.zip");
        Past past;
        try (RealCluster lost = RealCluster.start(folder.resolve("lost"), NODES, java)) {
            past = backUpUnderLoad(lost, file);
        }
        assertThat(shell.run("backup", "verify", file.toString(), "-o", "json").orFail())
                .satisfies(it ->
                        assertThat(it.field("digest")).isEqualTo(past.backup().field("digest")))
                .satisfies(it ->
                        assertThat(it.field("index")).isEqualTo(past.backup().field("index")));

        try (RealCluster restored = RealCluster.prepare(folder.resolve("restored"), NODES, java)) {
            try {
                NodeProcess first = restored.nodes().getFirst();
                long epoch = restore(first, file, past);
                assertServesAlone(first, past, epoch);
                restored.heal();
                assertGoesOn(restored, past);
            } catch (RuntimeException | AssertionError e) {
                System.err.println(restored.report());
                restored.keepFolder();
                throw e;
            }
        }
    }

    private Past backUpUnderLoad(RealCluster lost, Path file) {
        var client = new WireClient(() -> lost.leader().wire());
        WireGrant heldBefore = client.mustAcquire(client.request(before, LASTING, Duration.ZERO));
        Shell.Ended backup;
        try (HoldfastClient library = Scenarios.library(lost);
                ClientLoadRun load = MixedLoad.start(MixedLoad.plan(CLIENTS), lost, library)) {
            moreGrants(load);
            backup = shell.run("backup", file.toString(), "--endpoints", lost.endpoints(), "-o", "json")
                    .orFail();
            moreGrants(load);
            load.stop();
        }
        assertThat(backup.field("node")).isNotEqualTo(lost.leader().id());
        assertThat(lost.nodes())
                .as("nodes that leave nothing of RocksDB in the system's temporary folder when they are killed")
                .noneMatch(node -> node.logTail(100).contains("Native code cannot run from"));
        // Tokens grow over the whole store: the last one is the greatest.
        WireGrant grantedLast = client.mustAcquire(client.request(after, LASTING, Duration.ZERO));
        assertThat(grantedLast.token()).isGreaterThan(Long.parseLong(backup.field("lastToken")));
        return new Past(backup, heldBefore, grantedLast);
    }

    /** {@return the epoch} */
    private long restore(NodeProcess node, Path file, Past past) {
        Shell.Ended restored = shell.run(
                        "restore",
                        file.toString(),
                        "--config",
                        node.config().toString(),
                        "--force-new-epoch",
                        "--trust-backup-access",
                        "-o",
                        "json")
                .orFail();
        assertThat(restored.field("node")).isEqualTo(node.id());
        assertThat(restored.field("digest")).isEqualTo(past.backup().field("digest"));
        return Long.parseLong(restored.field("epoch"));
    }

    private void assertServesAlone(NodeProcess node, Past past, long epoch) {
        node.start();
        await().atMost(PATIENCE).until(node::hasLeader);
        assertThat(new WireClient(node::wire).look(before).orElseThrow().getHoldersList())
                .singleElement()
                .satisfies(hold ->
                        assertThat(hold.getToken()).isEqualTo(past.heldBefore().token()));
        assertThat(node.status().orElseThrow().getAppliedIndex()).isGreaterThanOrEqualTo((epoch + 1) << 14);
    }

    private void assertGoesOn(RealCluster restored, Past past) {
        var client = new WireClient(() -> restored.leader().wire());
        assertThat(client.look(before).orElseThrow().getHoldersList())
                .as("a lock that was held when the backup was made")
                .singleElement()
                .satisfies(hold ->
                        assertThat(hold.getToken()).isEqualTo(past.heldBefore().token()));
        assertThat(client.look(after)).as("a lock granted since").isEmpty();
        WireGrant again = client.mustAcquire(client.request(after, LASTING, Duration.ZERO));
        assertThat(again.token()).isGreaterThan(past.grantedLast().token());
        assertThat(client.send(client.releaseOf(past.heldBefore())).hasReleased())
                .isTrue();
        ReplicaIT.assertAgreement(restored);
        assertThat(restored.complaints()).isEmpty();
    }

    private static void moreGrants(ClientLoadRun load) {
        long goal = load.history().count(Action.ACQUIRE, Answer.YES) + 50;
        await().atMost(PATIENCE).until(() -> load.history().count(Action.ACQUIRE, Answer.YES) >= goal);
    }
}
