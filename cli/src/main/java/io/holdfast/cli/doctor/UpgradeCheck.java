package io.holdfast.cli.doctor;

import io.holdfast.client.AccessAdmin;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.ClusterStatus.Node;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Says which nodes keep a cluster below the feature level of this version, and which upgrade steps it needs. */
final class UpgradeCheck {
    /** The highest feature level of this version. */
    static final int NEWEST_LEVEL = 14;

    /** The level from which nodes can be upgraded one by one. */
    private static final int OLDEST_ROLLING = 13;

    private UpgradeCheck() {}

    /** {@return a note; empty if the cluster has the newest level, or no leader} */
    static Optional<Finding> check(HoldfastClient client, ClusterStatus status) throws InterruptedException {
        int level = status.nodes().stream().mapToInt(Node::featureLevel).max().orElse(0);
        if (status.leader().isEmpty() || level >= NEWEST_LEVEL) {
            return Optional.empty();
        }
        List<String> messages = new ArrayList<>();
        messages.add("feature level " + level + " rises to " + NEWEST_LEVEL + " when all nodes run this version"
                + " and upgrade.max-feature-level allows it; after that, you cannot go back");
        messages.addAll(limitingNodes(status.nodes()));
        List<String> steps = new ArrayList<>();
        try {
            steps.addAll(
                    level < OLDEST_ROLLING
                            ? List.of("stop all nodes before you start the first new one: docs/operators/old-data.md")
                            : steps(
                                    client.admin().access().fileTokens(),
                                    !client.jobs().list("", false).isEmpty()));
        } catch (HoldfastException e) {
            messages.add("the steps for tokens and jobs are not known: " + e.getMessage());
            steps.addAll(steps(List.of(), false));
        }
        return Optional.of(new Finding("upgrade", Finding.State.NOTE, messages, steps));
    }

    /** {@return the steps of CHANGELOG.md for a cluster of the last release, each with the title of its section} */
    static List<String> steps(List<AccessAdmin.FileToken> fileTokens, boolean hasJobs) {
        List<String> steps = new ArrayList<>();
        steps.add("Nodes: on each host, run the new 'holdfast doctor --config FILE' before you restart its node; it"
                + " finds each key that the new version refuses");
        if (!fileTokens.isEmpty()) {
            steps.add(
                    "Access: the upgrade turns the " + fileTokens.size() + " tokens of access.tokens into principals."
                            + " Make sure that the file is the same on all hosts. Afterwards, only 'holdfast auth' changes tokens");
        }
        if (hasJobs) {
            steps.add("Jobs: a skipped start of 'holdfast run' now exits with 79; let systemd, Kubernetes and scripts"
                    + " accept that before you upgrade the hosts of the jobs");
        }
        steps.add("Backups: fetch them to another machine by cron; nodes report it if nobody does");
        steps.add("Applications keep working. Before you upgrade their libraries, read CHANGELOG.md");
        return steps;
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
