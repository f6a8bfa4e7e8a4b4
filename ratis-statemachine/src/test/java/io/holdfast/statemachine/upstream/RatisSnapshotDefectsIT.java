package io.holdfast.statemachine.upstream;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import javax.management.MBeanServerDelegate;
import javax.management.MBeanServerNotification;
import javax.management.NotificationListener;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.MD5FileUtil;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Shows defects of unchanged Ratis in a follower that receives a snapshot. {@code reproduce.md} in this folder
 * describes each. A test passes while its defect exists; the comment "Defect" marks the wrong result.
 */
@Execution(ExecutionMode.CONCURRENT) // each server needs a second to stop
@Tag("extended") // CI has RatisAssumptionsIT and RatisVersionTest
class RatisSnapshotDefectsIT extends RatisFixture {
    @Test
    void report_21_a_chunk_out_of_order_ends_the_elections_of_a_follower() throws Exception {
        startFollower();
        var request = firstChunk("n1", 1, 5);
        request.setSnapshotChunk(request.getSnapshotChunk().toBuilder().setRequestIndex(7));

        assertThatThrownBy(() -> install(request)).hasMessageContaining("chunk index 7");

        // Defect: FollowerState starts an election only while this number is 0.
        var follower = info("n3").getRoleInfoProto().getFollowerInfo();
        assertThat(follower.getOutstandingOp()).as(REPAIRED).isEqualTo(1);
    }

    @Test
    void report_22_a_snapshot_that_arrives_during_the_start_is_stored_but_not_loaded() throws Exception {
        String id = "starting"; // No other test in this process has this id.
        RaftServer server = group.create(id);
        var request = snapshot("n1", 1, 5).setServerRequest(head("n1", id)).build();
        var installation = new FutureTask<>(() -> server.installSnapshot(request));
        // A server registers its MBean after it has opened its log, and before it creates its StateMachineUpdater.
        NotificationListener duringStart = (notification, _) -> {
            if (notification instanceof MBeanServerNotification registration
                    && registration.getMBeanName().toString().contains("id=" + id)) {
                installation.run();
            }
        };
        var beans = ManagementFactory.getPlatformMBeanServer();
        beans.addNotificationListener(MBeanServerDelegate.DELEGATE_NAME, duringStart, null, null);
        try {
            server.start();
        } finally {
            beans.removeNotificationListener(MBeanServerDelegate.DELEGATE_NAME, duringStart);
        }

        assertThat(installation).isDone();
        assertThatThrownBy(installation::get, REPAIRED).hasMessageContaining("stateMachineUpdater is uninitialized");
        // Defect: the stored snapshot is not loaded, and the server refuses to receive it again.
        assertThatThrownBy(() -> server.installSnapshot(request), REPAIRED)
                .hasMessageContaining("There exists snapshot file");
        assertThat(group.stateMachine(id).loadedSnapshots).isEmpty();
    }

    @Test
    void report_23_a_log_that_contradicts_a_snapshot_is_kept() throws Exception {
        startFollower();
        LogEntryProto stale = command(1, 2, "never committed");
        answer(request("n1", 1, FIRST, command(1, 1, "never committed"), stale));

        install(snapshot("n2", 2, 1));

        await().until(() -> group.stateMachine("n3").loadedSnapshots.contains(1L));
        assertThat(log().getLastEntryTermIndex()).as(REPAIRED).isEqualTo(TermIndex.valueOf(stale)); // Defect
    }

    @Test
    void report_24_the_configuration_in_the_first_chunk_prevents_the_next_start() throws Exception {
        startFollower();
        answer(request("n1", 1, FIRST, configuration(1, 1, "n1", "n2", "n3", "n4")));

        install(firstChunk("n2", 2, 5).setLastRaftConfigurationLogEntryProto(configuration(2, 1, "n1", "n2", "n3")));
        group.stop("n3");

        // Defect: raft-meta.conf and the log have different configurations at index 1.
        assertThatThrownBy(() -> group.start("n3"), REPAIRED).hasStackTraceContaining("addConfiguration");
    }

    @Test
    void report_26_the_chunks_of_an_interrupted_snapshot_are_kept() throws Exception {
        group.start("n3");
        install(firstChunk("n1", 1, 5));

        install(snapshot("n2", 2, 10));

        await().until(() -> group.stateMachine("n3").loadedSnapshots.contains(10L));
        Path temporary = group.files("n3").resolveSibling("tmp");
        assertThat(temporary).as(REPAIRED).isDirectoryRecursivelyContaining("glob:**/snapshot.1_5"); // Defect
    }

    @Test
    void report_27_a_snapshot_lowers_the_flush_index_below_entries_that_stay() throws Exception {
        startFollower();
        answer(request("n1", 1, FIRST, command(1, 1, "a"), command(1, 2, "b")));
        assertThat(log().getFlushIndex()).isEqualTo(2);

        install(snapshot("n1", 1, 1));

        assertThat(log().getLastEntryTermIndex()).as(REPAIRED).isEqualTo(TermIndex.valueOf(1, 2));
        assertThat(log().getFlushIndex()).as(REPAIRED).isEqualTo(1); // Defect
    }

    @Test
    void report_28_a_snapshot_that_arrives_during_the_load_of_another_is_not_loaded() throws Exception {
        // Ratis now calls takeSnapshot whenever it has no snapshot to load, so that the test can wait for that.
        RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(group.settings, true);
        RaftServerConfigKeys.Snapshot.setAutoTriggerThreshold(group.settings, 0);
        group.start("n3");
        RatisGroup.Commands machine = group.stateMachine("n3");
        machine.stallDisk();
        install(snapshot("n1", 1, 5));
        await().until(() -> machine.loadedSnapshots.contains(5L));
        machine.snapshotRequests.set(0);

        install(snapshot("n1", 1, 10));
        machine.resumeDisk();

        await().until(() -> machine.snapshotRequests.get() > 0);
        List<Long> loaded = List.copyOf(machine.loadedSnapshots);
        install(snapshot("n1", 1, 15)); // Otherwise the server waits for entry 6 forever, and cannot be closed.
        assertThat(loaded).as(REPAIRED).containsExactly(5L); // Defect: snapshot 10 is missing.
    }

    @Test
    void report_29_a_snapshot_cancels_a_waiting_purge_and_the_gap_prevents_the_next_start() throws Exception {
        RaftServerConfigKeys.Log.setPurgeGap(group.settings, 1);
        startFollower();
        LogEntryProto second = command(2, 1, "a"); // Each term starts a new segment.
        answer(request("n2", 2, FIRST, second));
        RatisGroup.Commands machine = group.stateMachine("n3");
        machine.stallDisk();
        var stalled = send(request("n2", 2, second, command(2, 2, "b")));
        await().until(() -> machine.lastSyncRequest == 2);
        var unused = log().purge(0); // Ratis calls this after it has taken a snapshot.

        install(snapshot("n2", 2, 10));
        machine.resumeDisk();
        stalled.get(30, SECONDS);
        answer(request("n2", 2, command(2, 10, "in the snapshot"), command(2, 11, "c")));
        group.stop("n3");

        assertThat(group.files("n3").resolve("log_0-0")).as(REPAIRED).exists(); // Defect
        assertThatThrownBy(() -> group.start("n3"), REPAIRED).hasStackTraceContaining("Found a gap between logs");
    }

    private void install(InstallSnapshotRequestProto.Builder request) throws IOException {
        var reply = group.division("n3").getRaftServer().installSnapshot(request.build());
        assertThat(reply.getResult()).isEqualTo(InstallSnapshotResult.SUCCESS);
    }

    /** {@return a whole snapshot in one chunk} It ends with an entry of the leader's term. */
    private static InstallSnapshotRequestProto.Builder snapshot(String leader, long term, long index) {
        var request = firstChunk(leader, term, index);
        return request.setSnapshotChunk(request.getSnapshotChunk().toBuilder().setDone(true));
    }

    private static InstallSnapshotRequestProto.Builder firstChunk(String leader, long term, long index) {
        ByteString state = ByteString.copyFromUtf8("state");
        var file = FileChunkProto.newBuilder()
                .setFilename("sm/" + SimpleStateMachineStorage.getSnapshotFileName(term, index))
                .setData(state)
                .setFileDigest(ByteString.copyFrom(MD5FileUtil.newMD5().digest(state.toByteArray())))
                .setDone(true);
        return InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(head(leader, "n3"))
                .setLeaderTerm(term)
                .setSnapshotChunk(SnapshotChunkProto.newBuilder()
                        .setRequestId(UUID.randomUUID().toString())
                        .setTermIndex(TermIndex.valueOf(term, index).toProto())
                        .addFileChunks(file));
    }
}
