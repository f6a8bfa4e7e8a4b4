package io.holdfast.client.internal.connect;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.v1.GetNodeStatusResponse;
import io.holdfast.v1.Member;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/**
 * A client follows a restore, but not an address that leads to another cluster. Its cluster has the nodes a, b and c.
 */
class ClusterSelectionTest {
    private static final GetNodeStatusResponse OWN = status("own", "a", "b", "c");
    private static final GetNodeStatusResponse RESTORED = status("restored", "a", "b", "c");
    private static final GetNodeStatusResponse NEIGHBOUR = status("neighbour", "c", "x", "y");

    private final ClusterSelection selection = selection("a", "b", "c");

    @Test
    void a_restored_cluster_is_followed_when_it_has_a_leader() {
        assertThat(selection.successor(Map.of("a", withoutLeader(RESTORED), "b", withoutLeader(RESTORED)), 0))
                .isEmpty();
        assertThat(selection.successor(Map.of("a", RESTORED, "b", withoutLeader(RESTORED)), 0))
                .contains("a");
    }

    @Test
    void a_restored_cluster_is_followed_although_it_is_smaller_or_an_old_node_still_runs() {
        assertThat(selection.successor(Map.of("a", status("restored", "a")), 0)).contains("a");
        assertThat(selection.successor(Map.of("a", RESTORED, "b", RESTORED, "c", withoutLeader(OWN)), 0))
                .isPresent();
    }

    @Test
    void a_cluster_at_other_addresses_behind_the_only_configured_name_is_followed() {
        assertThat(selection("balancer").successor(Map.of("balancer", status("restored", "x", "y", "z")), 0))
                .isPresent();
    }

    @Test
    void another_cluster_is_not_followed_while_the_own_one_answers_even_without_a_leader() {
        assertThat(selection("c").successor(Map.of("a", OWN, "c", NEIGHBOUR), 0))
                .isEmpty();
        assertThat(selection.successor(Map.of("a", electing("n1"), "b", electing("n2"), "c", status("single", "c")), 0))
                .isEmpty();
    }

    @Test
    void another_cluster_at_one_address_is_followed_only_after_the_own_one_was_absent_for_ten_minutes() {
        assertThat(selection.successor(Map.of("c", NEIGHBOUR), 0)).isEmpty();
        assertThat(selection.successor(Map.of("c", NEIGHBOUR), TimeUnit.MINUTES.toNanos(9)))
                .isEmpty();
        assertThat(selection.successor(Map.of("c", NEIGHBOUR), TimeUnit.MINUTES.toNanos(11)))
                .contains("c");
    }

    @Test
    void another_cluster_is_followed_at_an_announced_address_only_if_the_own_one_has_answered_there() {
        ClusterSelection forwarded = selection("tunnel");
        Map<String, GetNodeStatusResponse> answers = Map.of("a", RESTORED, "b", RESTORED, "c", RESTORED);

        assertThat(forwarded.successor(answers, 0)).isEmpty();
        assertThat(forwarded.successor(answers, TimeUnit.MINUTES.toNanos(11))).isEmpty();

        forwarded.seen("b", OWN);
        assertThat(forwarded.successor(answers, 0)).contains("b");
    }

    @Test
    void addresses_at_which_the_own_cluster_has_never_answered_make_no_majority() {
        GetNodeStatusResponse larger = status("neighbour", "a", "b", "c", "z");

        assertThat(selection("x", "y", "c").successor(Map.of("a", larger, "b", larger, "c", larger), 0))
                .isEmpty();
    }

    @Test
    void an_election_behind_forwarded_ports_does_not_count_as_absence() {
        ClusterSelection forwarded = selection("x", "y", "c");

        assertThat(forwarded.successor(Map.of("x", electing("n1"), "y", electing("n2"), "c", RESTORED), 0))
                .isEmpty();
    }

    @Test
    void a_node_without_an_id_belongs_to_no_other_cluster() {
        assertThat(selection.isOther("")).isFalse();
        assertThat(selection.successor(Map.of("a", status("", "a", "b", "c"), "b", status("", "a", "b", "c")), 0))
                .isEmpty();
    }

    private static ClusterSelection selection(String... configured) {
        ClusterSelection selection = new ClusterSelection(List.of(configured));
        selection.adoptFirst("own", id -> {});
        selection.seen(configured[0], OWN);
        return selection;
    }

    private static GetNodeStatusResponse status(String id, String... members) {
        GetNodeStatusResponse.Builder status = GetNodeStatusResponse.newBuilder()
                .setCluster("prod")
                .setClusterId(id)
                .setLeaderId("n1");
        for (String endpoint : members) {
            status.addMembers(Member.newBuilder().setEndpoint(endpoint));
        }
        return status.build();
    }

    private static GetNodeStatusResponse electing(String node) {
        return withoutLeader(OWN).toBuilder().setNodeId(node).build();
    }

    private static GetNodeStatusResponse withoutLeader(GetNodeStatusResponse status) {
        return status.toBuilder().clearLeaderId().build();
    }
}
