package io.holdfast.statemachine.ratis.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.statemachine.ratis.Replicas;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.folder.SavedMembership;
import io.holdfast.statemachine.ratis.members.JoinDecision.Step;
import io.holdfast.statemachine.ratis.members.ProbeResult.HasData;
import io.holdfast.statemachine.ratis.members.ProbeResult.NoAnswer;
import io.holdfast.statemachine.ratis.members.ProbeResult.NoData;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;

/** The decisions of node n1 in a cluster of n1, n2 and n3. */
class JoinDecisionTest {
    private static final ProbeResult NO_DATA = new NoData();
    private static final ProbeResult NO_ANSWER = new NoAnswer("Connection refused");

    private final JoinDecision decision = new JoinDecision(config(), SavedMembership.MEMBER);

    @Test
    void a_new_cluster_starts_when_each_other_node_has_been_seen_without_data() {
        assertThat(withoutData(NO_ANSWER, NO_DATA)).isInstanceOfSatisfying(Step.Wait.class, wait -> {
            assertThat(wait.reason()).endsWith("missing: n2");
            assertThat(wait.details()).isEqualTo("n2 does not answer: Connection refused");
        });
        assertThat(withoutData(NO_DATA, NO_ANSWER)).isInstanceOf(Step.StartCluster.class);
    }

    @Test
    void a_host_with_data_of_an_earlier_cluster_prevents_a_new_cluster() {
        assertThat(withoutData(NO_DATA, NO_ANSWER)).isInstanceOf(Step.Wait.class);
        assertThat(withoutData(NoAnswer.EARLIER_DATA, NO_DATA)).isInstanceOf(Step.Wait.class);
    }

    @Test
    void a_node_that_started_the_same_cluster_and_has_an_empty_log_counts_as_without_data() {
        assertThat(withoutData(startedSameCluster("n2"), NO_DATA)).isInstanceOf(Step.StartCluster.class);
    }

    @Test
    void the_newest_log_decides_on_the_leader_and_on_the_goal_of_a_copy() {
        HasData current = withLog("n2", TermIndex.valueOf(2, 8), 5);
        HasData deposed = withLog("n3", TermIndex.valueOf(1, 30), 30);

        assertThat(round(current, deposed).goalOfCopy()).isEqualTo(TermIndex.valueOf(2, 5));
        assertThat(round(deposed, current).leader()).contains(current);
    }

    @Test
    void a_single_node_with_a_log_prevents_a_new_cluster() {
        assertThat(withoutData(NO_DATA, leader("n3", "n1", "n2", "n3"))).isInstanceOf(Step.AskForRemoval.class);
        assertThat(withoutData(startedSameCluster("n2"), NO_DATA)).isInstanceOf(Step.Wait.class);
        assertThat(withoutData(NO_DATA, NO_ANSWER)).isInstanceOf(Step.Wait.class);
    }

    @Test
    void a_node_that_waits_to_be_added_prevents_a_new_cluster() {
        assertThat(withoutData(
                        NO_DATA,
                        new HasData("n3", List.of(), List.of(), TermIndex.INITIAL_VALUE, false, Optional.empty(), 0)))
                .isInstanceOf(Step.Wait.class);
        assertThat(new JoinDecision(config(), SavedMembership.WAITING).withoutData(round(NO_DATA, NO_DATA)))
                .isInstanceOf(Step.Wait.class);
    }

    @Test
    void a_node_that_starts_a_cluster_with_other_members_is_reported() {
        HasData other =
                new HasData("n2", members("n2", "n4"), List.of(), TermIndex.INITIAL_VALUE, false, Optional.empty(), 0);

        assertThat(withoutData(other, NO_DATA))
                .isInstanceOfSatisfying(
                        Step.Wait.class,
                        wait -> assertThat(wait.details())
                                .contains("n2 starts a cluster with the members n2, n4, but"));
    }

    @Test
    void a_member_without_data_asks_the_leader_to_remove_it() {
        HasData follower = follower("n2", "n1", "n2", "n3");
        HasData leader = leader("n3", "n1", "n2", "n3");

        assertThat(withoutData(follower, NO_ANSWER))
                .isInstanceOfSatisfying(
                        Step.Wait.class,
                        wait -> assertThat(wait.reason()).contains("though it is a member: it waits for a leader"));
        assertThat(withoutData(follower, leader)).isEqualTo(new Step.AskForRemoval(leader));
    }

    @Test
    void an_empty_log_is_opened_only_when_the_removal_is_certain() {
        HasData leaving = new HasData(
                "n3",
                members("n2", "n3"),
                members("n1", "n2", "n3"),
                TermIndex.valueOf(1, 9),
                true,
                Optional.empty(),
                0);
        HasData leader = leader("n3", "n2", "n3");

        assertThat(withoutData(follower("n2", "n1", "n2", "n3"), leaving)).isInstanceOf(Step.Wait.class);
        assertThat(withoutData(NO_ANSWER, leader)).isInstanceOf(Step.Wait.class);
        assertThat(withoutData(follower("n2", "n1", "n2", "n3"), leader)).isInstanceOf(Step.Wait.class);
        assertThat(withoutData(follower("n2", "n2", "n3"), leader)).isInstanceOf(Step.OpenEmptyLog.class);
    }

    @Test
    void a_majority_of_each_configuration_must_have_answered() {
        // n4 and n5 could know a later configuration with n1.
        assertThat(withoutData(follower("n2", "n2", "n3", "n4", "n5"), leader("n3", "n2", "n3", "n4", "n5")))
                .isInstanceOf(Step.Wait.class);
        assertThat(withoutData(follower("n2", "n2"), follower("n3", "n3", "n4")))
                .isInstanceOf(Step.Wait.class);
        assertThat(withoutData(follower("n2", "n2"), follower("n3", "n2", "n3")))
                .isInstanceOf(Step.OpenEmptyLog.class);
    }

    @Test
    void only_a_former_member_asks_to_be_added() {
        HasData leader = leader("n3", "n2", "n3");
        ProbeRound round = round(follower("n2", "n2", "n3"), leader);

        assertThat(decision.withOpenLog(SavedMembership.REJOINING, round)).isEqualTo(new Step.AskForAddition(leader));
        assertThat(decision.withOpenLog(SavedMembership.WAITING, round))
                .isInstanceOfSatisfying(
                        Step.Wait.class,
                        wait -> assertThat(wait.reason())
                                .endsWith(
                                        "it waits to be added by holdfast cluster add n1 --client n1:7400 --raft n1:7401"));
        assertThat(decision.withOpenLog(SavedMembership.REJOINING, round(follower("n2", "n2", "n3"), NO_ANSWER)))
                .isInstanceOf(Step.Wait.class);
    }

    @Test
    void a_node_is_a_member_when_the_leader_says_so() {
        HasData adding = new HasData(
                "n3",
                members("n1", "n2", "n3"),
                members("n2", "n3"),
                TermIndex.valueOf(1, 9),
                true,
                Optional.empty(),
                0);
        HasData leader = leader("n3", "n1", "n2", "n3");

        assertThat(decision.withOpenLog(SavedMembership.WAITING, round(NO_ANSWER, adding)))
                .isInstanceOf(Step.Wait.class);
        assertThat(decision.withOpenLog(SavedMembership.WAITING, round(NO_ANSWER, leader)))
                .isInstanceOf(Step.Finish.class);
    }

    @Test
    void unconfirmed_data_is_deleted_only_if_the_node_is_certainly_not_a_member() {
        assertThat(decision.withUnconfirmedData(round(NO_ANSWER, follower("n3", "n1", "n3"))))
                .isInstanceOf(Step.OpenData.class);
        assertThat(decision.withUnconfirmedData(round(NO_ANSWER, NO_ANSWER))).isInstanceOf(Step.Wait.class);
        assertThat(decision.withUnconfirmedData(round(NO_ANSWER, follower("n3", "n3"))))
                .isInstanceOf(Step.OpenEmptyLog.class);
    }

    private Step withoutData(ProbeResult n2, ProbeResult n3) {
        return decision.withoutData(round(n2, n3));
    }

    private static ProbeRound round(ProbeResult n2, ProbeResult n3) {
        return new ProbeRound("n1", Map.of("n2", n2, "n3", n3));
    }

    private static HasData startedSameCluster(String id) {
        return new HasData(
                id, members("n3", "n2", "n1"), List.of(), TermIndex.INITIAL_VALUE, false, Optional.empty(), 0);
    }

    private static HasData withLog(String id, TermIndex last, long membersIndex) {
        return new HasData(id, members("n2", "n3"), List.of(), last, true, Optional.empty(), membersIndex);
    }

    private static HasData follower(String id, String... members) {
        return new HasData(id, members(members), List.of(), TermIndex.valueOf(1, 9), false, Optional.empty(), 0);
    }

    private static HasData leader(String id, String... members) {
        return new HasData(id, members(members), List.of(), TermIndex.valueOf(1, 9), true, Optional.empty(), 0);
    }

    private static List<RaftNodeConfig.Member> members(String... ids) {
        return Stream.of(ids)
                .map(id -> new RaftNodeConfig.Member(id, id + ":7401", id + ":7400"))
                .toList();
    }

    private static RaftNodeConfig config() {
        return Replicas.config("test", "n1", members("n1", "n2", "n3"), Path.of("nowhere"));
    }
}
