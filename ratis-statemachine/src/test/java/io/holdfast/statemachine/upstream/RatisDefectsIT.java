package io.holdfast.statemachine.upstream;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult.INCONSISTENCY;
import static org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult.SUCCESS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys.Read.Option;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Shows defects of unchanged Ratis that can lose entries or allow two leaders. {@code README.md} in this folder has a
 * report for each. A test passes while its defect exists; the comment "Defect" marks the wrong result.
 *
 * <p>Except in the test of reads, only the follower n3 runs, and the test plays n1 and n2.
 */
@Execution(ExecutionMode.CONCURRENT) // each server needs a second to stop
@Tag("extended") // CI has RatisAssumptionsIT and RatisVersionTest
class RatisDefectsIT extends RatisFixture {
    @Test
    void report_1_a_longer_request_is_confirmed_but_not_stored() throws Exception {
        startFollower();
        group.stateMachine("n3").stallDisk();
        var unused = send(request("n1", 1, FIRST, command(1, 1, "a")));
        var longer = send(request("n1", 1, FIRST, command(1, 1, "a"), command(1, 2, "b")));
        group.stateMachine("n3").resumeDisk();

        assertThat(longer.get(30, SECONDS).getMatchIndex()).isEqualTo(2);
        assertThat(log().getLastEntryTermIndex().getIndex()).isEqualTo(1); // Defect: entry 2 is missing.
    }

    @Test
    void report_1_the_entry_of_a_former_leader_is_applied_instead_of_the_committed_one() throws Exception {
        startFollower();
        group.stateMachine("n3").stallDisk();
        var unused = send(request("n1", 1, FIRST, command(1, 1, "never committed")));
        var newer = send(request("n2", 2, FIRST, command(2, 1, "committed")).setLeaderCommit(1));
        group.stateMachine("n3").resumeDisk();

        assertThat(newer.get(30, SECONDS).getResult()).isEqualTo(SUCCESS);
        await().until(() -> !group.stateMachine("n3").applied.isEmpty());
        assertThat(group.stateMachine("n3").applied).containsExactly("never committed"); // Defect
    }

    @Test
    void report_2_an_entry_is_confirmed_after_a_vote_for_a_candidate_that_lacks_it() throws Exception {
        RaftServer follower = startFollower();
        LogEntryProto shared = command(1, 1, "a");
        group.stateMachine("n3").stallDisk();
        var unused = send(request("n1", 1, FIRST, shared));
        var waiting = send(request("n1", 1, shared, command(1, 2, "b")));

        RequestVoteReplyProto vote = follower.requestVote(RequestVoteRequestProto.newBuilder()
                .setServerRequest(head("n2", "n3"))
                .setCandidateTerm(2)
                .setCandidateLastEntry(position(shared))
                .build());
        group.stateMachine("n3").resumeDisk();

        assertThat(vote.getServerReply().getSuccess()).isTrue();
        AppendEntriesReplyProto reply = waiting.get(30, SECONDS);
        assertThat(reply.getResult()).isEqualTo(SUCCESS); // Defect: n1 commits entry 2, and n2 leads without it.
        assertThat(reply.getTerm()).isEqualTo(1);
        assertThat(reply.getMatchIndex()).isEqualTo(2);
    }

    @Test
    void report_3_a_repeated_entry_is_confirmed_before_it_is_on_the_disk() throws Exception {
        RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(group.settings, false);
        startFollower();
        group.stateMachine("n3").stallDisk();
        var request = request("n1", 1, FIRST, command(1, 1, "a"));
        var original = send(request);

        assertThat(answer(request).getMatchIndex()).isEqualTo(1); // Defect
        assertThat(log().getFlushIndex()).isZero();
        assertThat(original).isNotDone();
    }

    @Test
    void report_4_a_deposed_leader_answers_a_linearizable_read_with_old_data() throws Exception {
        RaftServerConfigKeys.Read.setOption(group.settings, Option.LINEARIZABLE);
        // Otherwise n1 commits an entry of its own after the write, at an unknown time.
        RaftServerConfigKeys.Log.setLogMetadataEnabled(group.settings, false);
        for (String id : List.of("n1", "n2", "n3")) {
            group.start(id);
        }
        // Only a server with a log entry accepts the request to start an election.
        RaftServer first = group.division("n1").getRaftServer();
        first.appendEntries(heartbeat("n2", "n1", 1).addEntries(FIRST).build());
        elect("n1", "n2", TermIndex.valueOf(FIRST));
        write("n1", "old");
        assertThat(read("n1")).isEqualTo("old");
        TermIndex last = group.division("n1").getRaftLog().getLastEntryTermIndex();
        await().until(() -> group.division("n2").getRaftLog().contains(last)
                && group.division("n3").getRaftLog().contains(last));

        group.isolate("n1");
        elect("n2", "n1", last);
        write("n2", "new");

        assertThat(read("n1")).isEqualTo("old"); // Defect: the read must fail or wait.
    }

    @Test
    void report_5_a_late_copy_of_a_request_removes_a_later_configuration() throws Exception {
        startFollower();
        LogEntryProto command = command(1, 1, "a");
        LogEntryProto change = configuration(1, 2, "n1", "n2", "n3", "n4");
        answer(request("n1", 1, FIRST, command, change));
        assertThat(members()).contains("n4");

        answer(request("n1", 1, FIRST, command));

        assertThat(log().contains(TermIndex.valueOf(change))).isTrue();
        assertThat(members()).doesNotContain("n4"); // Defect
    }

    @Test
    void report_6_a_refused_snapshot_chunk_replaces_the_configuration() throws Exception {
        RaftServer follower = startFollower();
        answer(request("n2", 2, FIRST, configuration(2, 1, "n2", "n3", "n4")).setLeaderCommit(1));
        assertThat(members()).containsExactly("n2", "n3", "n4");

        var reply = follower.installSnapshot(InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(head("n1", "n3"))
                .setLeaderTerm(1)
                .setLastRaftConfigurationLogEntryProto(FIRST)
                .setSnapshotChunk(SnapshotChunkProto.newBuilder().setTermIndex(position(FIRST)))
                .build());

        assertThat(reply.getResult()).isEqualTo(InstallSnapshotResult.NOT_LEADER);
        assertThat(members()).containsExactly("n1", "n2", "n3"); // Defect
    }

    @Test
    void report_7_a_request_without_a_previous_entry_commits_the_entry_of_a_former_leader() throws Exception {
        startFollower();
        answer(request("n1", 1, FIRST, command(1, 1, "never committed")));

        answer(heartbeat("n2", "n3", 2).addEntries(FIRST).setLeaderCommit(5));

        assertThat(log().getLastCommittedIndex()).isEqualTo(1); // Defect: only entry 0 is known to match.
        await().until(() -> group.stateMachine("n3").applied.contains("never committed"));
    }

    @Test
    void report_7_a_heartbeat_without_a_previous_entry_keeps_the_follower_from_catching_up() throws Exception {
        startFollower();

        answer(heartbeat("n2", "n3", 2).setLeaderCommit(5));

        var reply = answer(heartbeat("n2", "n3", 2).addEntries(configuration(2, 0, "n1", "n2", "n3")));
        assertThat(reply.getResult()).isEqualTo(INCONSISTENCY); // Defect: entry 0 of term 1 counts as committed.
    }

    @Test
    void report_8_an_entry_is_confirmed_in_a_term_that_could_not_be_stored() throws Exception {
        startFollower();
        Path obstacle = Files.createDirectory(group.files("n3").resolve("raft-meta.tmp"));
        var ofTerm2 = request("n2", 2, FIRST, command(2, 1, "committed"));
        assertThatThrownBy(() -> answer(ofTerm2)).hasMessageContaining("raft-meta.tmp");

        assertThat(answer(ofTerm2).getResult()).isEqualTo(SUCCESS); // Defect

        group.stop("n3");
        Files.delete(obstacle);
        group.start("n3");
        assertThat(answer(request("n1", 1, FIRST, command(1, 1, "other"))).getResult())
                .isEqualTo(SUCCESS);
        assertThat(log().getLastEntryTermIndex()).isEqualTo(TermIndex.valueOf(1, 1));
    }

    @Test
    void report_9_one_damaged_length_deletes_confirmed_entries_at_the_start() throws Exception {
        startFollower();
        Path segment = group.files("n3").resolve("log_inprogress_0");
        answer(request("n1", 1, FIRST, command(1, 1, "a"), command(1, 2, "b"), command(1, 3, "c")));
        group.stop("n3");
        // The file has a header of 8 bytes. Each record has a length, the entry and a checksum of 4 bytes.
        int secondRecord = 8 + 1 + FIRST.getSerializedSize() + 4;
        byte[] bytes = Files.readAllBytes(segment);
        bytes[secondRecord] |= (byte) 0x80;
        Files.write(segment, bytes);

        group.start("n3"); // Defect: it must refuse to start.

        assertThat(log().getLastEntryTermIndex().getIndex()).isZero();
        assertThat(segment).hasSize(secondRecord);
    }

    @Test
    void report_10_a_request_for_another_server_is_confirmed() throws Exception {
        startFollower();

        var reply = answer(request("n1", 1, FIRST, command(1, 1, "a")).setServerRequest(head("n1", "n2")));

        assertThat(reply.getResult()).isEqualTo(SUCCESS); // Defect
    }
}
