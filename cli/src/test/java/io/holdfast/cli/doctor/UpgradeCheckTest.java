package io.holdfast.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.ClusterStatus.Node;
import io.holdfast.client.LimitInfo;
import io.holdfast.client.NodeHealth;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.Limit;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

/** What an operator reads before the feature level rises. */
class UpgradeCheckTest {
    private static String changes(int level, int usedMib) {
        LimitInfo store = new LimitInfo(
                "store-mib", 160, 160, 1 << 20, OptionalInt.of(usedMib), Optional.empty(), Optional.empty());
        return String.join("\n", UpgradeCheck.changes(level, Optional.of(store)).messages());
    }

    @Test
    void it_names_the_new_refusals_of_sessions_and_retries() {
        assertThat(String.join("\n", UpgradeCheck.changes(8, Optional.empty()).messages()))
                .contains("may acquire all its locks", "without tag.issued_at");
    }

    @Test
    void it_knows_the_changes_of_the_newest_level() {
        assertThat(UpgradeCheck.NEWEST_LEVEL).isEqualTo(FeatureLevel.NEWEST);
    }

    @Test
    void it_points_to_the_upgrade_steps_from_each_older_level() {
        for (int level = FeatureLevel.FIRST; level < FeatureLevel.NEWEST; level++) {
            assertThat(UpgradeCheck.changes(level, Optional.empty()).next())
                    .containsExactly("read the upgrade steps from level " + level + " on in docs/compatibility.md");
        }
    }

    @Test
    void a_small_store_gets_the_usual_limits() {
        assertThat(changes(4, 1))
                .contains("store-mib then begins at " + Limit.STORE_MIB.usual() + ",")
                .doesNotContain("etcd", "ZooKeeper");
    }

    @Test
    void the_limits_of_a_large_store_begin_above_its_use() {
        assertThat(changes(4, 174)).contains("uses 174 MiB", "begins at 218,");
        assertThat(changes(8, 80))
                .contains("etcd", "limits of locks rise", "ZooKeeper")
                .doesNotContain("begins at");
    }

    @Test
    void it_says_how_to_learn_the_use_if_the_leader_does_not_report_it() {
        assertThat(UpgradeCheck.changes(2, Optional.empty()).messages())
                .anyMatch(it -> it.contains("while a node of this version leads"));
    }

    @Test
    void it_names_the_nodes_that_keep_the_level_low() {
        List<Node> nodes =
                List.of(node("n1", "0.4.0", 9), node("n2", "0.5.0", 9), node("n3", "0.5.0", FeatureLevel.NEWEST));

        assertThat(UpgradeCheck.limitingNodes(nodes))
                .containsExactly(
                        "n1 runs version 0.4.0 and allows only level 9",
                        "n2 runs version 0.5.0 and allows only level 9; look for upgrade.max-feature-level in its file");
    }

    private static Node node(String id, String version, int allowedLevel) {
        NodeHealth health = new NodeHealth(true, List.of());
        return new Node(
                id, id + ":7401", "FOLLOWER", true, 1, "", 0, version, 9, allowedLevel, "", health, Optional.empty());
    }
}
