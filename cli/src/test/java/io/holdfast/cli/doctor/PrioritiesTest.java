package io.holdfast.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.ClusterStatus;
import io.holdfast.client.ClusterStatus.Node;
import io.holdfast.client.NodeHealth;
import io.holdfast.client.NodePriority;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What an operator reads about priorities. The leader is n2. */
class PrioritiesTest {
    private static Node node(String id, Optional<NodePriority> priority) {
        NodeHealth health = new NodeHealth(true, List.of());
        return new Node(id, id + ":7401", "FOLLOWER", true, 9, "", 0, "1", 12, 12, "", health, priority);
    }

    private static Node content(String id, int priority) {
        return node(id, Optional.of(new NodePriority(priority, Optional.empty(), "")));
    }

    private static Node asking(String id, String obstacle) {
        return node(id, Optional.of(new NodePriority(2, Optional.of(Duration.ofMillis(44_200)), obstacle)));
    }

    private static ClusterStatus cluster(Node... nodes) {
        return new ClusterStatus("test", Optional.of("n2"), 1, List.of(nodes), "", 0);
    }

    @Test
    void doctor_names_the_next_attempt_and_its_obstacle() {
        Finding finding = Priorities.check(cluster(asking("n1", "it is not ready"), content("n2", 0)))
                .orElseThrow();

        assertThat(finding.state()).isEqualTo(Finding.State.NOTE);
        assertThat(finding.messages())
                .singleElement()
                .asString()
                .startsWith("n1 has priority 2, and asks for the leadership in 45")
                .endsWith("; it is not ready");
    }

    @Test
    void doctor_is_content_with_a_preferred_leader_and_silent_without_priorities() {
        assertThat(Priorities.check(cluster(content("n1", 0), content("n2", 1))).map(Finding::state))
                .contains(Finding.State.OK);
        assertThat(Priorities.check(cluster(node("n1", Optional.empty()), content("n2", 0))))
                .isEmpty();
    }

    @Test
    void a_transfer_warns_of_each_member_that_will_take_the_leadership() {
        ClusterStatus status = cluster(asking("n1", ""), content("n2", 1), content("n3", 1), content("n4", 2));

        assertThat(Priorities.returningFrom("n2", status))
                .map(node -> Priorities.warning(node, "n2"))
                .satisfiesExactly(
                        it -> assertThat(it)
                                .startsWith("n1 has a higher priority than n2")
                                .contains("in 45"),
                        it -> assertThat(it).startsWith("n4").contains("after raft.priority-delay"));
    }
}
