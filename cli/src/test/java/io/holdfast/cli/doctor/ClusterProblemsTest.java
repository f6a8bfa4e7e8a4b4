package io.holdfast.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.ClusterStatus;
import io.holdfast.client.ClusterStatus.Node;
import io.holdfast.client.NodeHealth;
import io.holdfast.client.NodeTrouble;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Checks the descriptions of problems that an on-call engineer reads. */
class ClusterProblemsTest {
    private static final NodeTrouble REFUSED = new NodeTrouble("CONNECTION_REFUSED", "connection refused");
    private static final NodeTrouble LATE = new NodeTrouble("NO_ANSWER", "no answer within 4 s");

    @Test
    void a_healthy_cluster_has_no_problems() {
        assertThat(problems("n1", up("n1"), up("n2"), up("n3"))).isEmpty();
    }

    @Test
    void without_a_majority_it_says_which_nodes_to_start() {
        assertThat(problems("", up("n1"), down("n2", REFUSED), down("n3", REFUSED)))
                .containsExactly(
                        "n2: connection refused",
                        "n3: connection refused",
                        "2 of 3 nodes are down. Start n2 or n3. No lock is granted or released until then; no lease"
                                + " expires.");
        assertThat(last(problems("", up("n1"), down("n2", REFUSED))))
                .startsWith("1 of 2 nodes is down. Start n2. No lock is granted");
        assertThat(last(problems(
                        "",
                        up("n1"),
                        down("n2", REFUSED),
                        down("n3", REFUSED),
                        down("n4", REFUSED),
                        down("n5", REFUSED))))
                .startsWith("4 of 5 nodes are down. Start at least 2 of n2, n3, n4 and n5. ");
        assertThat(last(problems("", down("n1", REFUSED)))).startsWith("The only node is down. Start n1. ");
    }

    @Test
    void the_advice_to_start_all_nodes_warns_of_lost_data() {
        assertThat(last(problems("", down("n1", REFUSED), down("n2", REFUSED), down("n3", REFUSED))))
                .contains("restore a backup first");
    }

    @Test
    void nodes_that_do_not_answer_in_time_may_only_be_busy() {
        assertThat(last(problems("", up("n1"), down("n2", LATE), down("n3", REFUSED))))
                .isEqualTo(
                        "2 of 3 nodes do not answer. Start n3. n2 may only be slow, or unreachable from here: allow more time with --timeout, or try again on its host."
                                + " Without a majority no lock is granted or released, and no lease expires.");
        assertThat(last(problems("n1", up("n1"), down("n2", LATE), down("n3", LATE))))
                .isEqualTo("n2 and n3 do not answer this client, and yet the cluster has a leader: they are slow, or"
                        + " cannot be reached from this machine.");
    }

    @Test
    void a_node_that_is_only_silent_is_never_to_be_started_or_restarted() {
        assertThat(List.of(
                        last(problems("", down("n1", LATE), down("n2", LATE), down("n3", LATE))),
                        last(problems("n1", up("n1"), up("n2"), down("n3", LATE)))))
                .allSatisfy(it ->
                        assertThat(it).contains("may only be slow", "--timeout").doesNotContainIgnoringCase("start"));
    }

    @Test
    void a_client_that_is_refused_does_not_say_that_nodes_are_down() {
        NodeTrouble denied = new NodeTrouble("ACCESS_DENIED", "access denied");
        assertThat(last(problems("", down("n1", denied), down("n2", denied), down("n3", denied))))
                .isEqualTo("It is not known whether the cluster works: 3 of 3 nodes cannot be asked by this client.");
    }

    @Test
    void nodes_that_this_client_cannot_ask_are_never_to_be_restarted() {
        for (String kind : List.of("UNREACHABLE", "TLS_REQUIRED", "CERTIFICATE_REQUIRED", "OTHER_ADDRESS")) {
            NodeTrouble why = new NodeTrouble(kind, "a reason");
            assertThat(last(problems("", down("n1", why), down("n2", why), down("n3", why))))
                    .startsWith("It is not known whether the cluster works");
            assertThat(last(problems("n1", up("n1"), up("n2"), down("n3", why))))
                    .isEqualTo("The cluster has a leader, but this client cannot ask n3.");
        }
    }

    @Test
    void an_endpoint_of_no_known_member_does_not_count_for_the_majority() {
        NodeHealth health = new NodeHealth(false, List.of(REFUSED));
        Node stray = new Node("old:1", "old:1", "UNKNOWN", false, -1, "", 0, "", 0, 0, "", health, Optional.empty());

        assertThat(problems("n1", up("n1"), up("n2"), up("n3"), stray)).containsExactly("old:1: connection refused");
    }

    @Test
    void a_member_behind_a_forwarded_port_that_is_silent_may_be_down() {
        NodeHealth health = new NodeHealth(false, List.of(REFUSED));
        Node forwarded =
                new Node("tunnel:3", "tunnel:3", "UNKNOWN", false, -1, "", 0, "", 0, 0, "", health, Optional.empty());
        Node n3 = down("n3", new NodeTrouble("OTHER_ADDRESS", "no endpoint"));

        assertThat(last(problems("n1", up("n1"), up("n2"), n3, forwarded)))
                .contains("no answer at tunnel:3 either, so n3 may be down", "may stop if one more node fails");
        assertThat(last(problems("n1", up("n1"), up("n2"), n3))).doesNotContain("down");
    }

    @Test
    void with_one_node_down_it_says_how_many_more_may_fail() {
        assertThat(last(problems("n1", up("n1"), up("n2"), down("n3", REFUSED))))
                .isEqualTo("n3 does not answer. The cluster works, but stops if one more node fails. Start n3.");
        assertThat(last(problems("n1", up("n1"), up("n2"), up("n3"), up("n4"), down("n5", REFUSED))))
                .isEqualTo("n5 does not answer. The cluster works, and still works if one more node fails. Start n5.");
    }

    @Test
    void the_problems_of_a_node_are_reported_with_its_name() {
        Node full = node("n3", true, new NodeTrouble("DISK_FULL", "the disk is full: 0 MiB are free"));
        assertThat(problems("n1", up("n1"), up("n2"), full)).containsExactly("n3: the disk is full: 0 MiB are free");
    }

    @Test
    void a_missing_leader_is_not_reported_for_each_node_separately() {
        Node without = node("n1", true, new NodeTrouble("NO_LEADER", "no leader is known"));
        assertThat(problems("", without, up("n2"), up("n3")))
                .singleElement()
                .asString()
                .startsWith("There is no leader. An election takes a second or two; if this lasts, check");
    }

    private static String last(List<String> problems) {
        return problems.get(problems.size() - 1);
    }

    private static List<String> problems(String leader, Node... nodes) {
        Optional<String> known = Optional.of(leader).filter(id -> !id.isEmpty());
        return ClusterProblems.of(new ClusterStatus("test", known, 3, List.of(nodes), "", 0));
    }

    private static Node up(String id) {
        return node(id, true);
    }

    private static Node down(String id, NodeTrouble why) {
        return node(id, false, why);
    }

    private static Node node(String id, boolean isReachable, NodeTrouble... troubles) {
        NodeHealth health = new NodeHealth(isReachable, List.of(troubles));
        return new Node(id, id + ":7401", "FOLLOWER", isReachable, 9, "", 0, "1", 2, 2, "", health, Optional.empty());
    }
}
