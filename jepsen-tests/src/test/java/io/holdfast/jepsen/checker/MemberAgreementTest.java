package io.holdfast.jepsen.checker;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.evidence.FinalState;
import io.holdfast.jepsen.evidence.FinalState.SeenMembers;
import io.holdfast.jepsen.health.HealthRecord;
import io.holdfast.jepsen.history.RunHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MemberAgreementTest {
    private static final List<String> OLD = List.of("n1", "n2");
    private static final List<String> NEW = List.of("n1", "n2", "n3");

    private final List<SeenMembers> seen = new ArrayList<>();

    private void round(long firstIndex, List<String> first, long secondIndex, List<String> second) {
        int round = seen.size() / 2;
        seen.add(new SeenMembers(round, "n1", firstIndex, first));
        seen.add(new SeenMembers(round, "n2", secondIndex, second));
    }

    private List<String> problems() {
        FinalState after = new FinalState(List.of(), List.of(), List.of(), List.of(), List.of(), seen);
        return new MemberAgreement()
                .check(new Evidence(
                        new RunHistory(List.of()), Map.of(), List.of(), List.of(), after, HealthRecord.UNKNOWN))
                .problems();
    }

    @Test
    void nodes_must_not_keep_different_members_while_both_apply_entries() {
        round(100, NEW, 99, OLD);
        round(150, NEW, 149, OLD);
        round(200, NEW, 199, OLD);

        assertThat(problems())
                .containsExactly("n1 had the members [n1, n2, n3] and n2 had [n1, n2] while both applied the log"
                        + " entries 150 to 199");
    }

    @Test
    void a_node_that_is_behind_can_have_earlier_members() {
        round(100, NEW, 20, OLD);
        round(150, NEW, 90, OLD);
        round(200, NEW, 200, NEW);

        assertThat(problems()).isEmpty();
    }

    @Test
    void a_late_answer_can_have_members_from_after_the_other_answers() {
        round(100, OLD, 20, NEW);
        round(150, OLD, 90, NEW);
        round(150, OLD, 200, NEW);

        assertThat(problems()).isEmpty();
    }

    @Test
    void two_nodes_that_are_behind_can_differ_until_they_reach_the_change() {
        round(10, NEW, 10, OLD);
        round(50, NEW, 50, OLD);
        round(150, NEW, 150, OLD);
        seen.add(new SeenMembers(1, "n3", 200, NEW));

        assertThat(problems()).isEmpty();
    }

    @Test
    void a_change_can_follow_all_entries_that_are_in_flight() {
        round(100, NEW, 100, OLD);
        round(100, NEW, 100, OLD);
        round(116, NEW, 116, OLD);

        assertThat(problems()).isEmpty();
    }

    @Test
    void nodes_can_differ_during_each_change() {
        round(100, NEW, 100, OLD);
        round(150, OLD, 150, OLD);
        round(200, NEW, 200, OLD);

        assertThat(problems()).isEmpty();
    }
}
