package io.holdfast.cli.doctor;

import io.holdfast.cli.output.Durations;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.ClusterStatus.Node;
import io.holdfast.client.NodePriority;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Describes which members want the leadership because of their priority, and when they ask for it. */
public final class Priorities {
    private Priorities() {}

    /** {@return whether any node that answers has a priority} */
    public static boolean areUsed(ClusterStatus status) {
        return status.nodes().stream().anyMatch(node -> valueOf(node) > 0);
    }

    private static int valueOf(Node node) {
        return node.priority().map(NodePriority::value).orElse(0);
    }

    /** {@return a line for each member that has a higher priority than the leader} */
    public static List<String> attempts(ClusterStatus status) {
        return status.nodes().stream()
                .flatMap(node -> node.priority().flatMap(it -> attempt(node.id(), it)).stream())
                .toList();
    }

    private static Optional<String> attempt(String nodeId, NodePriority priority) {
        return priority.nextAttempt()
                .map(time -> nodeId + " has priority " + priority.value() + ", and asks for the leadership "
                        + when(time) + (priority.obstacle().isEmpty() ? "" : "; " + priority.obstacle()));
    }

    private static String when(Duration time) {
        return time.isZero() ? "now" : "in " + Durations.text(Duration.ofSeconds(Math.ceilDiv(time.toMillis(), 1_000)));
    }

    /**
     * {@return the members that will take the leadership from a new leader} One that has not heard of that leader yet
     * names no attempt, so the priorities count too.
     */
    public static List<Node> returningFrom(String leader, ClusterStatus status) {
        Optional<NodePriority> ofLeader = status.nodes().stream()
                .filter(node -> node.id().equals(leader))
                .findFirst()
                .flatMap(Node::priority);
        return status.nodes().stream()
                .filter(node -> !node.id().equals(leader))
                .filter(node ->
                        node.priority().flatMap(NodePriority::nextAttempt).isPresent()
                                || ofLeader.filter(it -> valueOf(node) > it.value())
                                        .isPresent())
                .toList();
    }

    /** {@return the warning that a member of {@link #returningFrom} will take the leadership} */
    public static String warning(Node node, String leader) {
        return node.id() + " has a higher priority than " + leader + ", and will ask for the leadership "
                + node.priority()
                        .flatMap(NodePriority::nextAttempt)
                        .map(Priorities::when)
                        .orElse("after raft.priority-delay")
                + ". To prevent that, lower its priority in its own configuration file; it needs no restart";
    }

    /** {@return the finding of {@code doctor}; empty if no member has a priority} */
    static Optional<Finding> check(ClusterStatus status) {
        if (!areUsed(status) || status.leader().isEmpty()) {
            return Optional.empty();
        }
        List<String> attempts = attempts(status);
        return Optional.of(
                attempts.isEmpty()
                        ? Finding.ok(
                                "priority",
                                "no member that answers has a higher priority than the leader "
                                        + status.leader().get())
                        : new Finding(
                                "priority", Finding.State.NOTE, attempts, List.of("see docs/operators/network.md")));
    }
}
