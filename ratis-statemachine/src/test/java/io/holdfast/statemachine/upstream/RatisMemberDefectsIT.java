package io.holdfast.statemachine.upstream;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult.SUCCESS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Shows defects of unchanged Ratis in elections and in changes of the configuration. {@code reproduce.md} in this
 * folder describes each. A test passes while its defect exists; the comment "Defect" marks the wrong result.
 */
@Execution(ExecutionMode.CONCURRENT) // each server needs a second to stop
@Tag("extended") // CI has RatisAssumptionsIT and RatisVersionTest
class RatisMemberDefectsIT extends RatisFixture {
    private static final LogEntryProto ONLY_N1 = configuration(1, 0, "n1");

    @Test
    void report_13_a_truncation_removes_the_configuration_of_the_new_entries() throws Exception {
        startFollower();
        answer(request("n1", 1, FIRST, command(1, 1, "never committed")));
        LogEntryProto change = configuration(2, 2, "n1", "n2", "n3", "n4");

        answer(request("n2", 2, FIRST, command(2, 1, "a"), change));

        assertThat(log().contains(TermIndex.valueOf(change))).isTrue();
        assertThat(members()).as(REPAIRED).containsExactly("n1", "n2", "n3"); // Defect: n4 is missing.
    }

    @Test
    void report_14_a_server_closes_at_its_election_timeout_while_it_is_being_added() throws Exception {
        RaftServerConfigKeys.Rpc.setTimeoutMax(group.settings, RaftServerConfigKeys.Rpc.TIMEOUT_MAX_DEFAULT);

        catchUpWithN1();

        await().alias(REPAIRED).until(() -> state() == LifeCycle.State.CLOSED); // Defect: n1 needs its vote.
    }

    @Test
    void report_15_a_server_that_is_being_added_does_not_vote_after_a_restart() throws Exception {
        RaftServer caughtUp = catchUpWithN1();
        RequestVoteRequestProto vote = RequestVoteRequestProto.newBuilder()
                .setServerRequest(head("n1", "n3"))
                .setCandidateTerm(2)
                .setCandidateLastEntry(TermIndex.valueOf(1, 1).toProto())
                .build();
        assertThat(caughtUp.requestVote(vote).getServerReply().getSuccess()).isTrue();

        group.stop("n3");
        RaftServer restarted = group.join("n3");

        assertThatThrownBy(() -> restarted.requestVote(vote), REPAIRED)
                .hasMessageContaining("current state is STARTING"); // Defect
    }

    @Test
    void report_16_a_server_with_a_partly_copied_log_restarts_as_a_member() throws Exception {
        // n3 was a member in term 1, was removed, and is now added again with an empty folder.
        group.join("n3");
        answer(heartbeat("n1", "n3", 5).addEntries(FIRST).setInitializing(true));
        assertThat(state()).isEqualTo(LifeCycle.State.STARTING);

        group.stop("n3");
        group.join("n3");

        assertThat(state()).as(REPAIRED).isEqualTo(LifeCycle.State.RUNNING); // Defect: it votes and can lead.
    }

    @Test
    void report_17_a_leaving_server_asks_for_no_votes_although_only_it_can_win() throws Exception {
        // n1 fails when only n3 has the entry. Without the vote of n3, the shorter logs of n2 and n4 have no majority.
        LogEntryProto four = configuration(1, 0, "n1", "n2", "n3", "n4");
        LogEntryProto removal = transition(four, "n1", "n2", "n4");
        startWithLog("n2", four);
        startWithLog("n3", four, removal);

        startElection("n3", "n1", TermIndex.valueOf(removal));

        await().until(() -> !info("n3").isCandidate() || state() == LifeCycle.State.CLOSED);
        assertThat(info("n3").getCurrentTerm()).isEqualTo(2);
        assertThat(info("n2").getCurrentTerm()).as(REPAIRED).isEqualTo(1); // Defect: n3 has not asked n2.
    }

    @Test
    void report_18_a_server_cannot_be_added_again_if_a_new_leader_has_completed_its_removal() throws Exception {
        LogEntryProto removal = transition(FIRST, "n2", "n3");
        startWithLog("n2", FIRST, removal);
        RaftServer leader = startWithLog("n3", FIRST, removal);
        elect("n3", "n1", TermIndex.valueOf(removal));
        assertThat(members()).containsExactly("n2", "n3");
        assertThat(group.division("n3").getRaftConf().getPreviousPeers()).isEmpty();

        assertThat(info("n3").getFollowerNextIndices()).as(REPAIRED).hasSize(2); // Defect: n3 still sends to n1.

        var addition = new SetConfigurationRequest(
                ClientId.randomId(), leader.getId(), RatisGroup.ID, 1, RatisGroup.peers("n1", "n2", "n3"));
        assertThatThrownBy(() -> leader.setConfigurationAsync(addition).get(30, SECONDS), REPAIRED)
                .hasStackTraceContaining("assertUnique"); // Defect
    }

    /** This test depends on the clock: it also fails if the process or its disk pauses for the election timeout. */
    @Test
    void report_20_a_leader_without_a_majority_does_not_step_down_while_it_appends() throws Exception {
        Duration timeout = Duration.ofSeconds(3);
        group.start("n2");
        RaftServerConfigKeys.Rpc.setTimeoutMax(group.settings, TimeDuration.valueOf(timeout.toSeconds(), SECONDS));
        group.start("n3");
        await().until(() -> info("n3").isLeaderReady());

        group.isolate("n3");

        await().alias(REPAIRED).during(timeout.multipliedBy(3)).until(() -> {
            var unused = submitAsync("n3", RaftClientRequest.writeRequestType(), "never committed");
            return info("n3").isLeader(); // Defect
        });
        await().until(() -> !info("n3").isLeader());
    }

    /** Starts n3, which n1 adds to its group. It has caught up, but has not received the entry that adds it. */
    private RaftServer catchUpWithN1() throws Exception {
        RaftServer server = group.join("n3");
        answer(heartbeat("n1", "n3", 1).addEntries(ONLY_N1).setInitializing(true));
        assertThat(answer(request("n1", 1, ONLY_N1)).getResult()).isEqualTo(SUCCESS);
        return server;
    }

    private RaftServer startWithLog(String id, LogEntryProto... entries) throws IOException {
        RaftServer server = group.start(id);
        var request = heartbeat("n1", id, 1).addAllEntries(List.of(entries));
        assertThat(server.appendEntries(request.build()).getResult()).isEqualTo(SUCCESS);
        return server;
    }

    private LifeCycle.State state() throws IOException {
        return info("n3").getLifeCycleState();
    }

    /** {@return the entry after {@code old} that starts a change, and has both the old and the new members} */
    private static LogEntryProto transition(LogEntryProto old, String... members) {
        var entry = configuration(old.getTerm(), old.getIndex() + 1, members).toBuilder();
        var both = entry.getConfigurationEntry().toBuilder()
                .addAllOldPeers(old.getConfigurationEntry().getPeersList());
        return entry.setConfigurationEntry(both).build();
    }
}
