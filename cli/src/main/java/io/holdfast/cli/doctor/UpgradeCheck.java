package io.holdfast.cli.doctor;

import io.holdfast.client.ClusterStatus;
import io.holdfast.client.ClusterStatus.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Says which nodes keep a cluster below the feature level of this version. */
final class UpgradeCheck {
    /** The highest feature level of this version. */
    static final int NEWEST_LEVEL = 14;

    private UpgradeCheck() {}

    /** {@return a note; empty if the cluster has the newest level, or no leader} */
    static Optional<Finding> check(ClusterStatus status) {
        int level = status.nodes().stream().mapToInt(Node::featureLevel).max().orElse(0);
        if (status.leader().isEmpty() || level >= NEWEST_LEVEL) {
            return Optional.empty();
        }
        List<String> messages = new ArrayList<>();
        messages.add("feature level " + level + " rises to " + NEWEST_LEVEL + " when all nodes run this version"
                + " and upgrade.max-feature-level allows it; after that, you cannot go back");
        messages.addAll(limitingNodes(status.nodes()));
        return Optional.of(new Finding(
                "upgrade", Finding.State.NOTE, messages, List.of("read the upgrade steps in CHANGELOG.md")));
    }

    /** {@return a sentence for each node that keeps the cluster below the newest level} */
    static List<String> limitingNodes(List<Node> nodes) {
        return nodes.stream()
                .filter(node -> node.isReachable() && node.featureLevelKnown() < NEWEST_LEVEL)
                .map(node -> {
                    boolean isConfigured = nodes.stream()
                            .anyMatch(other -> other.version().equals(node.version())
                                    && other.featureLevelKnown() > node.featureLevelKnown());
                    return node.id() + " runs version " + node.version() + " and allows only level "
                            + node.featureLevelKnown()
                            + (isConfigured ? "; look for upgrade.max-feature-level in its file" : "");
                })
                .toList();
    }
}
