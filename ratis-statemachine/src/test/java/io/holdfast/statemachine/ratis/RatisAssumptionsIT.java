package io.holdfast.statemachine.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.config.RaftSettings;
import io.holdfast.statemachine.ratis.wire.PeerConnection;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.MetadataProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * What the transport between nodes assumes about Ratis, shown on a real follower whose leader is this test. A test that
 * fails after an upgrade of Ratis names an assumption that no longer holds: check {@code AppendSequence},
 * {@code ReplicationGate} and {@code PeerAppender} before you change the test.
 */
@ResourceLock("injections into Ratis")
class RatisAssumptionsIT {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final String ID = "follower-of-a-test";

    /** Where Ratis 3.3.1 starts the thread that writes its log. */
    private static final String LOG_WRITER = "SegmentedRaftLogWorker.runWorker";

    /** Where Ratis 3.3.1 waits for the log, once it has decided whether a request is new. */
    private static final String WAITS_FOR_LOG = "RaftServerImpl.appendEntries.logComplete";

    private final CountDownLatch disk = new CountDownLatch(1);
    private final AtomicInteger waiting = new AtomicInteger();
    private final Recorder recorder = new Recorder();

    @TempDir
    Path folder;

    private RaftNodeConfig config;
    private RaftNode node;
    private RaftServer ratis;

    @BeforeEach
    void startFollower() throws Exception {
        CodeInjectionForTesting.put(LOG_WRITER, (id, remote, arguments) -> stall(id));
        CodeInjectionForTesting.put(
                WAITS_FOR_LOG, (id, remote, arguments) -> isFollower(id) && waiting.incrementAndGet() > 0);
        RaftNodeConfig.Member leader = Replicas.members(1).get(0);
        RaftNodeConfig.Member follower = Replicas.named(ID, Replicas.members(1).get(0));
        config = Replicas.withLongElectionTimeout(Replicas.config("test", ID, List.of(leader, follower), folder));
        LockStateMachine machine = new LockStateMachine(recorder, recorder);
        node = RaftNode.startUnchecked(config, machine, RaftSettings.group(config));
        ratis = machine.getServer().join();
    }

    /** Other tests have nodes in this process, too. */
    private static boolean isFollower(Object nodeId) {
        return nodeId != null && nodeId.toString().equals(ID);
    }

    private boolean stall(Object nodeId) {
        if (isFollower(nodeId)) {
            try {
                return disk.await(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        return false;
    }

    @AfterEach
    void stop() throws IOException {
        disk.countDown();
        CodeInjectionForTesting.remove(LOG_WRITER);
        CodeInjectionForTesting.remove(WAITS_FOR_LOG);
        node.close();
    }

    @Test
    void ratis_confirms_entries_that_are_only_in_memory_so_the_raft_port_checks_the_disk() throws Exception {
        // Not through the port, like the entries of a former leader.
        CompletableFuture<AppendEntriesReplyProto> first = later(() -> ratis.appendEntries(entries(0, 3)));
        await().atMost(PATIENCE).until(() -> waiting.get() == 1);

        AppendEntriesReplyProto ofRatis = ratis.appendEntries(entries(0, 3));

        assertThat(ofRatis.getResult()).isEqualTo(AppendResult.SUCCESS);
        assertThat(ofRatis.getMatchIndex()).isEqualTo(3);
        assertThat(division().getRaftLog().getFlushIndex()).isNegative();
        assertThatThrownBy(() -> ask(entries(0, 3))).hasMessageContaining("still being written to the disk");
        disk.countDown();
        assertThat(first.get().getMatchIndex()).isEqualTo(3);
        assertThat(ask(entries(0, 3)).getMatchIndex()).isEqualTo(3);
    }

    @Test
    void after_a_failed_write_the_raft_port_confirms_nothing() throws Exception {
        disk.countDown();
        assertThat(ask(entries(0, 3)).getMatchIndex()).isEqualTo(3);

        division().getStateMachine().event().notifyLogFailed(new IOException("Input/output error"), null);

        assertThatThrownBy(() -> ask(entries(0, 3))).hasMessageContaining("cannot be written");
    }

    @Test
    void at_the_raft_port_a_longer_request_is_confirmed_only_once_it_is_stored() throws Exception {
        CompletableFuture<AppendEntriesReplyProto> first = later(() -> ask(entries(0, 1)));
        await().atMost(PATIENCE).until(() -> waiting.get() == 1 && logEnd() == 2);
        CompletableFuture<AppendEntriesReplyProto> longer = later(() -> ask(entries(0, 4)));
        disk.countDown();

        assertThat(first.get().getMatchIndex()).isEqualTo(1);
        assertThat(longer.get().getMatchIndex()).isEqualTo(4);
        assertThat(logEnd()).isEqualTo(5);
    }

    @Test
    void a_snapshot_that_is_not_needed_is_answered_without_the_index_that_the_follower_has() throws Exception {
        disk.countDown();
        ratis.appendEntries(entries(0, 6));
        ratis.appendEntries(heartbeat(6, 4)); // commits entries 0 to 4
        await().atMost(PATIENCE).until(() -> division().getRaftLog().getLastCommittedIndex() == 4);
        assertThat(recorder.fatal).isEmpty();

        InstallSnapshotReplyProto reply = ratis.installSnapshot(piece("a", 0, 3));

        assertThat(reply.getResult()).isEqualTo(InstallSnapshotResult.ALREADY_INSTALLED);
        assertThat(reply.getSnapshotIndex()).isZero();
    }

    @Test
    void a_piece_out_of_order_would_keep_the_follower_from_elections_so_the_raft_port_refuses_it() throws Exception {
        disk.countDown();
        ratis.appendEntries(entries(0, 0));

        assertThatThrownBy(() -> ask(piece("a", 7, 100))).hasMessageContaining("piece 7");
        assertThat(requestsInWork()).isZero();
        assertThatThrownBy(() -> ratis.installSnapshot(piece("a", 7, 100))).isInstanceOf(IOException.class);
        assertThat(requestsInWork()).isEqualTo(1); // for ever: FollowerState stands for election only at 0
    }

    private RaftServer.Division division() throws IOException {
        return ratis.getDivision(RaftSettings.groupId(config));
    }

    private long logEnd() throws IOException {
        return division().getRaftLog().getNextIndex();
    }

    private int requestsInWork() throws IOException {
        return division().getInfo().getRoleInfoProto().getFollowerInfo().getOutstandingOp();
    }

    private static <T> CompletableFuture<T> later(Callable<T> work) {
        CompletableFuture<T> result = new CompletableFuture<>();
        Thread.ofPlatform().daemon().start(() -> {
            FutureTask<T> task = new FutureTask<>(work);
            task.run();
            try {
                result.complete(task.get());
            } catch (Exception e) {
                result.completeExceptionally(e);
            }
        });
        return result.orTimeout(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
    }

    private AppendEntriesReplyProto ask(AppendEntriesRequestProto request) throws IOException {
        try (PeerConnection connection = connect()) {
            return connection
                    .ask(
                            RaftNettyServerRequestProto.newBuilder()
                                    .setAppendEntriesRequest(request)
                                    .build(),
                            PATIENCE,
                            reply -> {})
                    .getAppendEntriesReply();
        }
    }

    private InstallSnapshotReplyProto ask(InstallSnapshotRequestProto request) throws IOException {
        try (PeerConnection connection = connect()) {
            return connection
                    .ask(
                            RaftNettyServerRequestProto.newBuilder()
                                    .setInstallSnapshotRequest(request)
                                    .build(),
                            PATIENCE,
                            reply -> {})
                    .getInstallSnapshotReply();
        }
    }

    private PeerConnection connect() throws IOException {
        return PeerConnection.open(config.bindHost() + ":" + config.bindPort(), PeerTls.none(), PATIENCE);
    }

    private RaftRpcRequestProto.Builder fromLeader() {
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(ByteString.copyFromUtf8("n1"))
                .setReplyId(ByteString.copyFromUtf8(ID))
                .setRaftGroupId(RaftGroupIdProto.newBuilder()
                        .setId(RaftSettings.groupId(config).toByteString()));
    }

    private AppendEntriesRequestProto entries(long first, long last) {
        return AppendEntriesRequestProto.newBuilder()
                .setServerRequest(fromLeader())
                .setLeaderTerm(1000)
                .setLeaderCommit(-1)
                .addAllEntries(LongStream.rangeClosed(first, last)
                        .mapToObj(RatisAssumptionsIT::entry)
                        .toList())
                .build();
    }

    private AppendEntriesRequestProto heartbeat(long previous, long commit) {
        return AppendEntriesRequestProto.newBuilder()
                .setServerRequest(fromLeader())
                .setLeaderTerm(1000)
                .setLeaderCommit(commit)
                .setPreviousLog(term(previous))
                .build();
    }

    private InstallSnapshotRequestProto piece(String transfer, int number, long snapshotIndex) {
        return InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(fromLeader())
                .setLeaderTerm(1000)
                .setSnapshotChunk(SnapshotChunkProto.newBuilder()
                        .setRequestId(transfer)
                        .setRequestIndex(number)
                        .setTermIndex(term(snapshotIndex)))
                .build();
    }

    private static TermIndexProto.Builder term(long index) {
        return TermIndexProto.newBuilder().setTerm(1000).setIndex(index);
    }

    private static LogEntryProto entry(long index) {
        LogEntryProto.Builder entry = LogEntryProto.newBuilder().setTerm(1000).setIndex(index);
        if (index == 0) {
            return entry.setMetadataEntry(MetadataProto.newBuilder()).build(); // the first one is never the store's
        }
        byte[] data = Replicas.emptyEntry(index);
        return entry.setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                        .setClientId(ClientId.randomId().toByteString())
                        .setLogData(ByteString.copyFrom(data)))
                .build();
    }
}
