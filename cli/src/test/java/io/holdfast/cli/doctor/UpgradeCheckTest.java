package io.holdfast.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.AccessAdmin;
import io.holdfast.client.ClusterStatus.Node;
import io.holdfast.client.NodeHealth;
import io.holdfast.client.PrincipalInfo;
import io.holdfast.core.model.FeatureLevel;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What an operator reads before the feature level rises. */
class UpgradeCheckTest {
    @Test
    void only_a_cluster_with_file_tokens_or_jobs_gets_their_steps() {
        AccessAdmin.FileToken token = new AccessAdmin.FileToken(
                new PrincipalInfo.Token("5e884898da28", Instant.EPOCH, Optional.empty(), Optional.empty()), false);

        assertThat(UpgradeCheck.steps(List.of(), false)).noneMatch(it -> it.matches("(Access|Jobs):.*"));
        assertThat(UpgradeCheck.steps(List.of(token), true))
                .anyMatch(it -> it.startsWith("Access: "))
                .anyMatch(it -> it.startsWith("Jobs: "));
    }

    @Test
    void it_knows_the_changes_of_the_newest_level() {
        assertThat(UpgradeCheck.NEWEST_LEVEL).isEqualTo(FeatureLevel.NEWEST);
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
