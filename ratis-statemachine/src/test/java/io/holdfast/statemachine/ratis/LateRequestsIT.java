package io.holdfast.statemachine.ratis;

import static io.holdfast.statemachine.ratis.Replicas.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.config.RaftSettings;
import io.holdfast.statemachine.ratis.folder.ConfigurationFile;
import io.holdfast.statemachine.ratis.folder.GroupFolder;
import io.holdfast.statemachine.ratis.folder.StartChecks;
import io.holdfast.statemachine.ratis.wire.PeerConnection;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import io.holdfast.statemachine.ratis.wire.RefusedException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.MetadataProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerReplyProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.platform.commons.support.ReflectionSupport;

/** Sends late and misdirected requests to the Raft port of a real follower. The test plays the other nodes. */
@ResourceLock("injections into Ratis")
class LateRequestsIT {
    private static final String ID = "late";

    /** Where Ratis 3.3.1 has released its lock, and has not confirmed the entries yet. */
    private static final String AFTER_TERM_CHECK = "RaftServerImpl.appendEntries.logComplete";

    /** Where Ratis 3.3.1 has received a piece, and has changed nothing yet. */
    private static final String BEFORE_PIECE = "RaftServerImpl.installSnapshot";

    /** Where Ratis 3.3.1 is already a follower, but has not finished its start. */
    private static final String DURING_START = "RaftServerImpl.startComplete";

    private final List<RaftNodeConfig.Member> nodes = Stream.concat(
                    Replicas.members(4).stream(),
                    Stream.of(Replicas.named(ID, Replicas.members(1).get(0))))
            .toList();

    @TempDir
    Path folder;

    private RaftNodeConfig config;
    private Recorder recorder;
    private RaftNode node;
    private RaftServer ratis;

    @BeforeEach
    void startFollower() throws IOException {
        config = Replicas.withLongElectionTimeout(Replicas.config("test", ID, nodes, folder));
        recorder = new Recorder();
        LockStateMachine machine = new LockStateMachine(recorder, recorder);
        node = RaftNode.startUnchecked(config, machine, RaftSettings.group(config));
        ratis = machine.getServer().join();
    }

    @AfterEach
    void stop() throws IOException {
        CodeInjectionForTesting.remove(AFTER_TERM_CHECK);
        CodeInjectionForTesting.remove(BEFORE_PIECE);
        CodeInjectionForTesting.remove(DURING_START);
        node.close();
    }

    @Test
    void a_piece_of_a_former_leader_does_not_change_the_members() throws IOException {
        append("n2", 6, 1, members(5, 0, "n1", "n2"), members(6, 1, "n2", "n4"));
        await().atMost(PATIENCE).until(() -> indexOnDisk() == 1);
        InstallSnapshotRequestProto late = last(piece("n1", 5, 7, members(0, 0, "n1", "n2")));

        assertThat(install(late)).isEqualTo(InstallSnapshotResult.NOT_LEADER);

        assertThat(memberIds()).containsExactly(ID, "n2", "n4");
        assertThat(indexOnDisk()).isEqualTo(1);
        // Ratis alone refuses the piece, too, but takes the members from it.
        assertThat(ratis.installSnapshot(late).getResult()).isEqualTo(InstallSnapshotResult.NOT_LEADER);
        assertThat(memberIds()).containsExactly(ID, "n1", "n2");
    }

    @Test
    void a_late_piece_of_the_present_leader_does_not_change_committed_members() throws IOException {
        append("n1", 5, 1, members(5, 0, "n1", "n2"), members(5, 1, "n1", "n4"));
        append("n1", 5, 1, members(5, 2, "n1", "n3"));

        assertThat(install(last(piece("n1", 5, 0, members(0, 0, "n1", "n2")))))
                .isEqualTo(InstallSnapshotResult.ALREADY_INSTALLED);

        assertThat(memberIds()).containsExactly(ID, "n1", "n3");
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void a_joining_node_refuses_pieces_and_entries_until_it_has_started(boolean isPiece, @TempDir Path empty)
            throws Exception {
        node.close();
        config = Replicas.withLongElectionTimeout(Replicas.config("test", ID, nodes, empty));
        node = RaftNode.startUnchecked(config, new LockStateMachine(recorder, recorder), null);
        ratis = (RaftServer) ReflectionSupport.tryToReadFieldValue(RaftNode.class.getDeclaredField("server"), node)
                .getNonNull();
        InstallSnapshotRequestProto piece = piece("n1", 5, 7, members(0, 0, "n1", "n2"));
        ThrowingCallable request =
                isPiece ? () -> install(piece) : () -> append("n1", 5, -1, members(5, 0, "n1", "n2"));
        CompletableFuture<Throwable> refusal = new CompletableFuture<>();
        CodeInjectionForTesting.put(
                DURING_START,
                (id, remote, arguments) -> ID.equals(String.valueOf(id)) && refusal.complete(catchThrowable(request)));

        ratis.groupManagement(GroupManagementRequest.newAdd(
                ClientId.randomId(), ratis.getId(), 1, RaftSettings.groupWithoutMembers(config), false));

        assertThat(refusal).isDone();
        assertThat(refusal.join()).isInstanceOf(RefusedException.class).hasMessageStartingWith("busy");
        assertThat(install(piece)).isEqualTo(InstallSnapshotResult.SUCCESS);
    }

    @Test
    void an_unfinished_transfer_does_not_change_the_members() throws IOException {
        append("n1", 5, 0, members(5, 0, "n1", "n2"));
        await().atMost(PATIENCE).until(() -> indexOnDisk() == 0);

        assertThat(install(piece("n4", 6, 20, members(0, 30, "n3", "n4")))).isEqualTo(InstallSnapshotResult.SUCCESS);

        assertThat(memberIds()).containsExactly(ID, "n1", "n2");
        assertThat(indexOnDisk()).isZero();
    }

    @Test
    void entries_that_replace_those_of_a_former_leader_keep_their_members() throws IOException {
        append("n1", 4, -1, members(4, 0, "n1", "n2"));

        append("n2", 5, 1, members(5, 0, "n1", "n2"), members(5, 1, "n2", "n4"));

        assertThat(memberIds()).containsExactly(ID, "n2", "n4");
    }

    @Test
    void the_mark_of_a_truncation_is_gone_when_new_entries_are_confirmed() throws IOException {
        append("n1", 4, -1, members(4, 0, "n1", "n2"));

        assertThat(append("n2", 5, -1, members(5, 0, "n1", "n2")).getResult()).isEqualTo(AppendResult.SUCCESS);

        assertThat(GroupFolder.of(config).current()).isDirectoryNotContaining("glob:**/log_truncating_*");
    }

    @Test
    void a_node_starts_after_an_interrupted_truncation() throws IOException {
        Path current = GroupFolder.of(config).current();
        append("n1", 4, -1, members(3, 0, "n1", "n2"), members(3, 1, "n1"), members(4, 2, "n1"));
        long size = Files.size(current.resolve("log_0-1"));
        // Ratis shortens the file, and then stops because its new name is in use.
        Path obstacle = Files.createFile(current.resolve("log_0-0"));
        assertThatThrownBy(() -> install(piece("n2", 6, 1, members(0, 0, "n1", "n2"))))
                .isInstanceOf(IOException.class);
        await().atMost(PATIENCE).until(() -> Files.size(current.resolve("log_0-1")) < size);
        node.close();
        Files.delete(obstacle);

        StartChecks.check(config);
        startFollower();

        assertThat(memberIds()).containsExactly(ID, "n1", "n2");
    }

    @Test
    void a_node_stops_if_a_truncation_fails() throws IOException {
        append("n1", 4, -1, members(3, 0, "n1", "n2"), members(3, 1, "n1"), members(4, 2, "n1"));
        Path file = GroupFolder.of(config).current().resolve("log_0-1");
        Files.delete(file);
        Files.createDirectory(file);

        assertThatThrownBy(() -> install(piece("n2", 6, 1, members(0, 0, "n1", "n2"))))
                .isInstanceOf(IOException.class);

        await().atMost(PATIENCE).until(() -> !recorder.fatal.isEmpty());
        assertThat(recorder.fatal.getFirst()).endsWith("truncation at log index 1 failed");
    }

    @Test
    void a_log_that_contradicts_a_snapshot_is_truncated() throws IOException {
        append("n1", 4, -1, members(4, 0, "n1", "n2"), members(4, 1, "n1", "n2"), members(4, 2, "n1"));

        assertThat(install(piece("n2", 6, 1, members(0, 0, "n1", "n2")))).isEqualTo(InstallSnapshotResult.SUCCESS);

        assertThat(ratis.getDivision(RaftSettings.groupId(config)).getRaftLog().getNextIndex())
                .isEqualTo(1);
    }

    @Test
    void a_log_that_contains_the_end_of_a_snapshot_is_committed_instead_and_can_be_continued() throws IOException {
        append("n1", 5, -1, members(5, 0, "n1", "n2"), members(5, 1, "n1", "n2"), members(5, 2, "n1"));

        assertThat(install(last(piece("n1", 5, 1, members(0, 0, "n1", "n2")))))
                .isEqualTo(InstallSnapshotResult.ALREADY_INSTALLED);

        assertThat(memberIds()).as("the later members, which are not committed").containsExactly(ID, "n1");
        AppendEntriesReplyProto next = append("n1", 5, -1, members(5, 3, "n1", "n3"));
        assertThat(next.getMatchIndex()).isEqualTo(3);
        assertThat(next.getFollowerCommit()).isEqualTo(1);
        assertThat(recorder.fatal).isEmpty();
    }

    @Test
    void a_node_starts_after_a_piece_whose_members_contradict_its_log() throws IOException {
        append("n1", 4, -1, members(4, 0, "n1", "n2"), members(4, 1, "n1"));
        assertThat(install(piece("n2", 5, 20, members(0, 1, "n1", "n2")))).isEqualTo(InstallSnapshotResult.SUCCESS);

        node.close();
        startFollower();

        assertThat(memberIds()).containsExactly(ID, "n1");
    }

    @Test
    void a_piece_that_arrives_during_an_election_does_not_block_the_node() throws IOException {
        append("n1", 5, -1, members(5, 0, "n1", "n2"));
        InstallSnapshotRequestProto piece = piece("n1", 7, 20, members(0, 0, "n1", "n2"));
        // The election lasts, because n2 accepts the request for its vote and does not answer.
        int port = Replicas.config("test", "n2", nodes, folder).bindPort();
        try (ServerSocket n2 = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            n2.setSoTimeout((int) PATIENCE.toMillis());
            ratis.startLeaderElection(StartLeaderElectionRequestProto.newBuilder()
                    .setServerRequest(head("n1", ID))
                    .setLeaderLastEntry(position(5, 0))
                    .build());
            try (Socket vote = n2.accept()) {
                CodeInjectionForTesting.put(BEFORE_PIECE, (id, remote, arguments) -> {
                    if (ID.equals(String.valueOf(id))) {
                        loseElection(vote);
                    }
                    return true;
                });

                // It is stored only if the request for the vote has timed out meanwhile.
                assertThat(catchThrowable(() -> install(piece)))
                        .satisfiesAnyOf(
                                failure -> assertThat(failure).isInstanceOf(RefusedException.class),
                                failure -> assertThat(failure).isNull());

                ask(RaftNettyServerRequestProto.newBuilder()
                        .setAppendEntriesRequest(AppendEntriesRequestProto.newBuilder()
                                .setServerRequest(head("n1", ID))
                                .setLeaderTerm(7)));

                assertThat(install(piece)).isEqualTo(InstallSnapshotResult.SUCCESS);
            }
        }
    }

    @Test
    void a_late_copy_of_entries_is_confirmed_and_does_not_remove_later_members() throws IOException {
        LogEntryProto first = members(5, 0, "n1", "n2");
        append("n1", 5, -1, first, members(5, 1, "n1", "n4"));

        AppendEntriesReplyProto reply = append("n1", 5, -1, first);

        assertThat(reply.getResult()).isEqualTo(AppendResult.SUCCESS);
        assertThat(reply.getMatchIndex()).isZero();
        assertThat(memberIds()).containsExactly(ID, "n1", "n4");
    }

    @Test
    void a_heartbeat_without_a_previous_entry_does_not_commit_the_first_entry_of_a_former_leader() throws IOException {
        append("n1", 1, -1, members(1, 0, "n1", "n2"));

        ask(RaftNettyServerRequestProto.newBuilder()
                .setAppendEntriesRequest(AppendEntriesRequestProto.newBuilder()
                        .setServerRequest(head("n2", ID))
                        .setLeaderTerm(2)
                        .setLeaderCommit(7)));

        assertThat(append("n2", 2, 7, members(2, 0, "n1", "n2")).getResult()).isEqualTo(AppendResult.SUCCESS);
    }

    @Test
    void the_first_entries_of_a_new_leader_do_not_commit_the_next_entry_of_a_former_leader() throws IOException {
        LogEntryProto shared = members(1, 0, "n1", "n2");
        append(
                "n1",
                1,
                -1,
                shared,
                shared.toBuilder()
                        .setIndex(1)
                        .setMetadataEntry(MetadataProto.getDefaultInstance())
                        .build());

        AppendEntriesReplyProto reply = append("n2", 2, 7, shared);

        assertThat(reply.getFollowerCommit()).isZero();
    }

    @Test
    void entries_are_not_confirmed_if_the_term_has_changed_while_they_were_stored() throws IOException {
        RequestVoteRequestProto vote = RequestVoteRequestProto.newBuilder()
                .setServerRequest(head("n2", ID))
                .setCandidateTerm(6)
                .setCandidateLastEntry(position(5, 0))
                .build();
        CodeInjectionForTesting.put(AFTER_TERM_CHECK, (id, remote, arguments) -> {
            try {
                return ID.equals(String.valueOf(id)) && ratis.requestVote(vote).getTerm() == 6;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });

        AppendEntriesReplyProto reply = append("n1", 5, -1, members(5, 0, "n1", "n2"));

        assertThat(reply.getResult()).isEqualTo(AppendResult.NOT_LEADER);
        assertThat(reply.getTerm()).isEqualTo(6);
    }

    @Test
    void a_node_asks_for_no_vote_while_a_request_changes_its_log() throws IOException {
        RequestVoteRequestProto vote = RequestVoteRequestProto.newBuilder()
                .setServerRequest(head(ID, "n2"))
                .build();
        CompletableFuture<Throwable> refusal = new CompletableFuture<>();
        CodeInjectionForTesting.put(AFTER_TERM_CHECK, (id, remote, arguments) -> {
            if (ID.equals(String.valueOf(id))) {
                refusal.completeAsync(
                                () -> catchThrowable(() -> ratis.getServerRpc().requestVote(vote)),
                                Thread::startVirtualThread)
                        .join();
            }
            return true;
        });

        append("n1", 5, -1, members(5, 0, "n1", "n2"));

        assertThat(refusal.getNow(null).getClass().getSimpleName()).isEqualTo("BusyException");
    }

    @Test
    void a_request_for_another_node_is_refused_and_reported() throws IOException {
        RaftNettyServerRequestProto.Builder request = RaftNettyServerRequestProto.newBuilder()
                .setAppendEntriesRequest(AppendEntriesRequestProto.newBuilder()
                        .setServerRequest(head("n1", "n3"))
                        .setLeaderTerm(9));

        assertThatThrownBy(() -> ask(request)).isInstanceOf(RefusedException.class);

        assertThat(node.status().term()).isZero();
        assertThat(node.wrongPeers()).containsExactly("a request of node n1 for n3 has arrived at " + ID);
    }

    /** Returns when the thread of the election has ended, or waits for the lock of Ratis to step down. */
    private static void loseElection(Socket vote) {
        try {
            vote.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        await().atMost(PATIENCE)
                .until(() -> Thread.getAllStackTraces().keySet().stream()
                        .filter(it -> it.getName().matches(ID + "@.*-LeaderElection[0-9]+"))
                        .allMatch(it -> it.getState() == Thread.State.BLOCKED));
    }

    private List<String> memberIds() throws IOException {
        return node.members().stream().map(RaftNodeConfig.Member::nodeId).toList();
    }

    private long indexOnDisk() throws IOException {
        Path file = GroupFolder.of(config).current().resolve(ConfigurationFile.FILE);
        return Files.exists(file)
                ? LogEntryProto.parseFrom(Files.readAllBytes(file)).getIndex()
                : -1;
    }

    /** {@return a log entry with the follower and these other members} */
    private LogEntryProto members(long term, long index, String... others) {
        RaftConfigurationProto.Builder members = RaftConfigurationProto.newBuilder();
        nodes.stream()
                .filter(it -> it.nodeId().equals(ID) || List.of(others).contains(it.nodeId()))
                .forEach(it -> members.addPeers(RaftPeerProto.newBuilder()
                        .setId(ByteString.copyFromUtf8(it.nodeId()))
                        .setAddress(it.raftAddress())
                        .setClientAddress(it.clientAddress())
                        .setStartupRole(RaftPeerRole.FOLLOWER)));
        return LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(index)
                .setConfigurationEntry(members)
                .build();
    }

    private AppendEntriesReplyProto append(String leader, long term, long commit, LogEntryProto... entries)
            throws IOException {
        AppendEntriesRequestProto.Builder request = AppendEntriesRequestProto.newBuilder()
                .setServerRequest(head(leader, ID))
                .setLeaderTerm(term)
                .setLeaderCommit(commit)
                .addAllEntries(List.of(entries));
        if (entries[0].getIndex() > 0) {
            request.setPreviousLog(position(term, entries[0].getIndex() - 1));
        }
        return ask(RaftNettyServerRequestProto.newBuilder().setAppendEntriesRequest(request))
                .getAppendEntriesReply();
    }

    private InstallSnapshotRequestProto piece(String leader, long term, long snapshotIndex, LogEntryProto members) {
        return InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(head(leader, ID))
                .setLeaderTerm(term)
                .setLastRaftConfigurationLogEntryProto(members)
                .setSnapshotChunk(SnapshotChunkProto.newBuilder()
                        .setRequestId("transfer")
                        .setTermIndex(position(5, snapshotIndex)))
                .build();
    }

    private static InstallSnapshotRequestProto last(InstallSnapshotRequestProto piece) {
        return piece.toBuilder()
                .setSnapshotChunk(piece.getSnapshotChunk().toBuilder().setDone(true))
                .build();
    }

    private InstallSnapshotResult install(InstallSnapshotRequestProto piece) throws IOException {
        return ask(RaftNettyServerRequestProto.newBuilder().setInstallSnapshotRequest(piece))
                .getInstallSnapshotReply()
                .getResult();
    }

    private RaftNettyServerReplyProto ask(RaftNettyServerRequestProto.Builder request) throws IOException {
        try (PeerConnection connection = PeerConnection.open(config.bindAddress(), PeerTls.none(), PATIENCE)) {
            return connection.ask(request.build(), PATIENCE, reply -> {});
        }
    }

    private RaftRpcRequestProto.Builder head(String from, String to) {
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(ByteString.copyFromUtf8(from))
                .setReplyId(ByteString.copyFromUtf8(to))
                .setRaftGroupId(RaftGroupIdProto.newBuilder()
                        .setId(RaftSettings.groupId(config).toByteString()));
    }

    private static TermIndexProto.Builder position(long term, long index) {
        return TermIndexProto.newBuilder().setTerm(term).setIndex(index);
    }
}
