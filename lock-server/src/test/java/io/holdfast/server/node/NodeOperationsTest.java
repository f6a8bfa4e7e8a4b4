package io.holdfast.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.server.error.OperationRefusedException;
import io.holdfast.server.proposer.NoAnswerException;
import io.holdfast.server.routing.Cluster;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.members.MembershipResult;
import io.holdfast.statemachine.ratis.members.MembershipResult.Reason;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The results of Raft for a change of the members, as operators see them. */
class NodeOperationsTest {
    @Test
    void the_members_after_the_change_are_reported() {
        assertThat(NodeOperations.members(
                        new MembershipResult.Done(List.of(new RaftNodeConfig.Member("n1", "a:1", "b:2")))))
                .containsExactly(new Cluster.Member("n1", "b:2", "a:1"));
    }

    @ParameterizedTest
    @CsvSource({
        "BUSY, CHANGE_UNDER_WAY",
        "NO_ANSWER, NOT_READY",
        "NOT_WAITING, NOT_READY",
        "NOT_CAUGHT_UP, NOT_READY",
        "NO_MAJORITY, NOT_READY",
        "UNKNOWN_MEMBER, NO_SUCH_MEMBER",
        "ALREADY_MEMBER, ALREADY_MEMBER",
        "ADDRESS_TAKEN, ALREADY_MEMBER",
        "LAST_MEMBER, LAST_MEMBER"
    })
    void a_refusal_has_had_no_effect_and_says_why(Reason reason, OperationRefusedException.Why why) {
        assertThatThrownBy(() -> NodeOperations.members(new MembershipResult.Refused(reason, "because")))
                .isInstanceOfSatisfying(
                        OperationRefusedException.class,
                        refused -> assertThat(refused.why()).isEqualTo(why))
                .hasMessage("because");
    }

    @ParameterizedTest
    @CsvSource({"NOT_LEADER, NOT_LEADER", "UNKNOWN, OUTCOME_UNKNOWN"})
    void not_leader_and_unknown_outcome_are_not_reported_as_refusals(Reason reason, NoAnswerException.Why why) {
        assertThatThrownBy(() -> NodeOperations.members(new MembershipResult.Refused(reason, "because")))
                .isInstanceOfSatisfying(
                        NoAnswerException.class,
                        unanswered -> assertThat(unanswered.why()).isEqualTo(why));
    }
}
