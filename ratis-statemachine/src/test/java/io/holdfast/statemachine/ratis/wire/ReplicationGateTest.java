package io.holdfast.statemachine.ratis.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.server.protocol.RaftServerProtocol;
import org.apache.ratis.util.function.CheckedSupplier;
import org.junit.jupiter.api.Test;

/** Uses an implementation of Ratis that only records the requests. */
class ReplicationGateTest {
    private final List<String> calls = new ArrayList<>();
    private final CountDownLatch isWriting = new CountDownLatch(1);
    private final CountDownLatch disk = new CountDownLatch(1);
    private final ReplicationGate gate =
            new ReplicationGate(new Ratis(), new FakeLog(), new Forced(), () -> this.log.lastIndex());
    private final CompletableFuture<Long> truncation = new CompletableFuture<>();
    private StoredLog log = () -> Long.MAX_VALUE;
    private long ownMembers = -1;
    private int deletions;

    private final class Ratis implements RaftServerProtocol {
        @Override
        public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request) throws IOException {
            if (request.getEntriesCount() > 0) {
                isWriting.countDown();
                awaitDisk();
            }
            calls.add(request.getEntriesCount() + " entries" + (request.getInitializing() ? ", initializing" : ""));
            return AppendEntriesReplyProto.newBuilder()
                    .setMatchIndex(request.getEntriesCount())
                    .setFollowerCommit(request.getLeaderCommit())
                    .build();
        }

        @Override
        public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request) {
            SnapshotChunkProto piece = request.getSnapshotChunk();
            calls.add(piece.getRequestId() + piece.getRequestIndex());
            assertThat(request.hasLastRaftConfigurationLogEntryProto())
                    .as("Ratis would write the members on this thread")
                    .isFalse();
            return InstallSnapshotReplyProto.newBuilder()
                    .setRequestIndex(piece.getRequestIndex())
                    .setResult(InstallSnapshotResult.SUCCESS)
                    .build();
        }

        @Override
        public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) {
            throw new AssertionError("this request does not change the log");
        }

        @Override
        public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request) {
            throw new AssertionError("this request does not change the log");
        }
    }

    /** {@code LateRequestsIT} uses the real log. */
    private final class FakeLog implements LocalLog {
        @Override
        public <T> T withFixedTerm(CheckedSupplier<T, IOException> work) throws IOException {
            return work.get();
        }

        @Override
        public long term() {
            return 0;
        }

        @Override
        public boolean isFollower() {
            return true;
        }

        @Override
        public long commitIndex() {
            return -1;
        }

        @Override
        public long membersIndex() {
            return ownMembers;
        }

        @Override
        public long termAt(long index) {
            return index <= ownMembers ? 0 : -1;
        }

        @Override
        public CompletableFuture<AppendEntriesReplyProto> beginAppend(AppendEntriesRequestProto request) {
            throw new AssertionError("no request of these tests has a list of members");
        }

        @Override
        public void useMembers(LogEntryProto entry) {
            throw new AssertionError("no request of these tests contradicts the log");
        }

        @Override
        public void useMembersOfSnapshot(LogEntryProto members) {
            calls.add("members " + members.getIndex());
        }

        @Override
        public CompletableFuture<?> truncate(long index) {
            return truncation;
        }
    }

    private final class Forced implements FolderSync {
        @Override
        public void forceLog() {
            calls.add("log forced");
        }

        @Override
        public void saveMembers(long snapshotIndex, LogEntryProto members) {
            calls.add("members " + members.getIndex() + " saved for " + snapshotIndex);
        }

        @Override
        public void forceSnapshot() {
            calls.add("snapshot forced");
        }

        @Override
        public void deletePieces() {
            deletions++;
        }
    }

    private void awaitDisk() throws IOException {
        try {
            if (!disk.await(30, TimeUnit.SECONDS)) {
                throw new IOException("the test has not released the disk");
            }
        } catch (InterruptedException e) {
            throw new IOException(e);
        }
    }

    @Test
    void other_entries_wait_while_entries_are_written_but_heartbeats_do_not() throws Exception {
        CompletableFuture<?> first = CompletableFuture.runAsync(() -> append(2), Thread::startVirtualThread);
        assertThat(isWriting.await(30, TimeUnit.SECONDS)).isTrue();

        assertThatThrownBy(() -> gate.append(entries(5))).isInstanceOf(ReplicationGate.BusyException.class);
        gate.append(entries(0));
        disk.countDown();
        first.get(30, TimeUnit.SECONDS);
        append(5);

        assertThat(calls).containsExactly("0 entries", "2 entries", "log forced", "5 entries", "log forced");
    }

    @Test
    void the_pieces_of_a_snapshot_are_deleted_when_another_one_or_entries_replace_it() throws Exception {
        disk.countDown();
        gate.install(piece("a", 0, false));
        deletions = 0;
        gate.install(piece("a", 1, false));
        gate.append(entries(0));
        assertThat(deletions).isZero();

        gate.install(piece("b", 0, false));
        assertThat(deletions).isEqualTo(1);
        append(1);
        append(2);

        assertThat(deletions).isEqualTo(2);
        assertThatThrownBy(() -> gate.install(piece("b", 1, true))).hasMessageContaining("not the next one");
    }

    @Test
    void entries_that_ratis_confirms_are_not_confirmed_until_they_are_on_the_disk() throws Exception {
        disk.countDown();
        log = () -> 4;

        assertThatThrownBy(() -> gate.append(entries(5))).isInstanceOf(ReplicationGate.BusyException.class);
        log = () -> 5;
        assertThat(gate.append(entries(5)).getMatchIndex()).isEqualTo(5);
    }

    @Test
    void a_snapshot_whose_last_entry_is_in_the_log_but_cannot_be_committed_yet_is_not_installed() {
        ownMembers = 3;

        assertThatThrownBy(() -> gate.install(piece("a", 0, true))).isInstanceOf(ReplicationGate.BusyException.class);

        assertThat(calls).as("a joining node must not vote yet").containsExactly("0 entries, initializing");
    }

    @Test
    void votes_and_commits_wait_for_a_truncation_that_has_outlasted_its_request() throws Exception {
        ownMembers = 3;
        InstallSnapshotRequestProto.Builder contradicting = piece("a", 0, false).toBuilder();
        contradicting.getSnapshotChunkBuilder().getTermIndexBuilder().setTerm(1);
        assertThatThrownBy(() -> gate.install(contradicting.build())).isInstanceOf(ReplicationGate.BusyException.class);

        assertThatThrownBy(gate::awaitSettledLog).isInstanceOf(ReplicationGate.BusyException.class);

        assertThat(commitOfHeartbeat()).isNegative();

        truncation.complete(0L);
        assertThat(commitOfHeartbeat()).isEqualTo(1);
        gate.awaitSettledLog();
    }

    @Test
    void a_heartbeat_commits_nothing_while_entries_are_replaced() throws Exception {
        assertThat(commitOfHeartbeat()).as("before its previous entry arrives").isNegative();
        ownMembers = 1;
        AppendEntriesRequestProto.Builder contradicting = entries(2).toBuilder();
        contradicting.getEntriesBuilder(1).setTerm(1);
        FutureTask<?> replacing = new FutureTask<>(() -> gate.append(contradicting.build()));
        Thread.startVirtualThread(replacing);
        assertThat(isWriting.await(30, TimeUnit.SECONDS)).isTrue();

        assertThat(commitOfHeartbeat()).isNegative();

        disk.countDown();
        replacing.get(30, TimeUnit.SECONDS);
        assertThat(commitOfHeartbeat()).isEqualTo(1);
    }

    private long commitOfHeartbeat() throws IOException {
        AppendEntriesRequestProto.Builder heartbeat = entries(0).toBuilder().setLeaderCommit(1);
        heartbeat.getPreviousLogBuilder().setIndex(1);
        return gate.append(heartbeat.build()).getFollowerCommit();
    }

    @Test
    void a_repeated_piece_is_stored_once_and_answered_twice() throws Exception {
        gate.install(piece("a", 0, false));
        InstallSnapshotReplyProto reply = gate.install(piece("a", 1, true));

        assertThat(gate.install(piece("a", 1, true))).isEqualTo(reply);
        assertThat(calls).containsExactly("a0", "a1", "snapshot forced");
    }

    @Test
    void a_piece_out_of_order_is_not_passed_to_ratis() throws Exception {
        gate.install(piece("a", 0, false));

        assertThatThrownBy(() -> gate.install(piece("a", 2, false))).hasMessageContaining("piece 2");
        assertThatThrownBy(() -> gate.install(piece("b", 1, false))).hasMessageContaining("piece 1");
        gate.install(piece("a", 1, false));
        gate.install(piece("b", 0, false));

        assertThat(calls).containsExactly("a0", "a1", "b0");
    }

    @Test
    void members_are_saved_before_the_last_piece_and_get_at_most_the_index_of_the_snapshot() throws Exception {
        gate.install(withMembers(piece("a", 0, false), 30));
        gate.install(withMembers(piece("a", 1, true), 30));

        assertThat(calls).containsExactly("a0", "members 0 saved for 0", "a1", "members 0", "snapshot forced");
    }

    private static InstallSnapshotRequestProto withMembers(InstallSnapshotRequestProto piece, long index) {
        return piece.toBuilder()
                .setLastRaftConfigurationLogEntryProto(
                        LogEntryProto.newBuilder().setIndex(index))
                .build();
    }

    private void append(int count) {
        try {
            gate.append(entries(count));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static AppendEntriesRequestProto entries(int count) {
        AppendEntriesRequestProto.Builder request = AppendEntriesRequestProto.newBuilder();
        for (int i = 0; i < count; i++) {
            request.addEntries(LogEntryProto.newBuilder().setIndex(i));
        }
        return request.build();
    }

    private static InstallSnapshotRequestProto piece(String transfer, int number, boolean isLast) {
        return InstallSnapshotRequestProto.newBuilder()
                .setSnapshotChunk(SnapshotChunkProto.newBuilder()
                        .setRequestId(transfer)
                        .setRequestIndex(number)
                        .setDone(isLast))
                .build();
    }
}
