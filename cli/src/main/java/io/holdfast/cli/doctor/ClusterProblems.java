package io.holdfast.cli.doctor;

import io.holdfast.client.ClusterStatus;
import io.holdfast.client.ClusterStatus.Node;
import io.holdfast.client.NodeTrouble;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Describes the problems of a cluster and of each of its nodes. */
public final class ClusterProblems {
    /** With these troubles, a node may work well, but this client cannot talk to it. */
    private static final Set<String> OF_THE_CLIENT = Set.of(
            "ACCESS_DENIED",
            "CERTIFICATE_NOT_TRUSTED",
            "CERTIFICATE_REQUIRED",
            "NOT_ENCRYPTED",
            "UNKNOWN_HOST",
            "TLS_REQUIRED",
            "OTHER_ADDRESS",
            "UNREACHABLE");

    private static final String IF_DATA_IS_LOST = " If no node has its data any more, restore a backup first.";

    private ClusterProblems() {}

    /** {@return a line for each problem of a node, then one about the majority; empty if there are no problems} */
    public static List<String> of(ClusterStatus status) {
        List<String> problems = new ArrayList<>();
        for (Node node : status.nodes()) {
            troubles(status, node).forEach(trouble -> problems.add(node.id() + ": " + trouble.message()));
        }
        String majority = majority(status);
        if (!majority.isEmpty()) {
            problems.add(majority);
        }
        return problems;
    }

    /** {@return the problems of a node, without the one that only repeats that the cluster has no leader} */
    static List<NodeTrouble> troubles(ClusterStatus status, Node node) {
        return node.health().troubles().stream()
                .filter(trouble ->
                        status.leader().isPresent() || !trouble.kind().equals("NO_LEADER"))
                .toList();
    }

    /**
     * {@return whether the cluster has a majority, and which nodes to start; empty if all nodes answer and there is a
     * leader}
     */
    static String majority(ClusterStatus status) {
        List<Node> silent =
                members(status).stream().filter(node -> !node.isReachable()).toList();
        int all = members(status).size();
        int needed = all / 2 + 1;
        int answering = all - silent.size();
        if (status.leader().isPresent()) {
            return silent.isEmpty()
                    ? ""
                    : lessSafe(silent, answering - needed) + mayBeDown(status, silent, answering - needed);
        }
        if (answering >= needed) {
            return status.nodes().stream().anyMatch(node -> !node.waiting().isEmpty())
                    ? "There is no leader yet. A new cluster starts when all its nodes run and reach each other."
                    : "There is no leader. An election takes a second or two; if this lasts, check that the nodes reach"
                            + " each other at their Raft addresses.";
        }
        if (silent.stream().anyMatch(ClusterProblems::isRefusingThisClient)) {
            return "It is not known whether the cluster works: " + silent.size() + " of " + all
                    + " nodes cannot be asked by this client." + mayBeDown(status, silent, -1);
        }
        if (areDown(silent)) {
            return down(silent.size(), all) + " " + toStart(silent, needed - answering)
                    + " No lock is granted or released until then; no lease expires."
                    + (answering == 0 ? IF_DATA_IS_LOST : "");
        }
        return (silent.size() == all ? "No node answers." : silent.size() + " of " + all + " nodes do not answer.")
                + " " + advice(silent)
                + " Without a majority no lock is granted or released, and no lease expires.";
    }

    /**
     * {@return the nodes that count for the majority} If a node has named the members, a silent endpoint without an id
     * is another address of one of them, or of none.
     */
    static List<Node> members(ClusterStatus status) {
        boolean areKnown = status.nodes().stream().anyMatch(Node::isReachable);
        return status.nodes().stream()
                .filter(node -> !areKnown || node.isReachable() || !node.id().equals(node.endpoint()))
                .toList();
    }

    /** {@return a warning if members have no known endpoint, and an endpoint that may be theirs is silent too} */
    private static String mayBeDown(ClusterStatus status, List<Node> silent, int spare) {
        List<Node> members = members(status);
        List<Node> nameless = status.nodes().stream()
                .filter(node -> !members.contains(node) && !isRefusingThisClient(node))
                .toList();
        List<Node> elsewhere = silent.stream()
                .filter(node -> node.health().troubles().stream()
                        .anyMatch(it -> it.kind().equals("OTHER_ADDRESS")))
                .toList();
        if (nameless.isEmpty() || elsewhere.isEmpty()) {
            return "";
        }
        boolean isAll = nameless.size() >= elsewhere.size();
        return " There is no answer at " + names(nameless, " and ") + " either, so "
                + names(elsewhere, isAll ? " and " : " or ")
                + " may be down: check that, and start what does not run."
                + (isAll && spare == 0 ? " Until then, the cluster may stop if one more node fails." : "");
    }

    private static String lessSafe(List<Node> silent, int spare) {
        if (silent.stream().allMatch(ClusterProblems::isRefusingThisClient)) {
            return "The cluster has a leader, but this client cannot ask " + names(silent, " and ") + ".";
        }
        if (spare < 0) {
            return names(silent, " and ")
                    + " do not answer this client, and yet the cluster has a leader: they are slow,"
                    + " or cannot be reached from this machine.";
        }
        String effect = spare > 0
                ? " The cluster works, and still works if "
                        + (spare == 1 ? "one more node fails." : spare + " more fail.")
                : " The cluster works, but stops if one more node fails.";
        return names(silent, " and ") + (silent.size() == 1 ? " does" : " do") + " not answer." + effect
                + (silent.stream().anyMatch(ClusterProblems::isRefusingThisClient) ? "" : " " + advice(silent));
    }

    /** Only a refused connection shows that a node is down. A restart of a slow one could stop the cluster. */
    private static String advice(List<Node> silent) {
        List<Node> down = silent.stream().filter(it -> areDown(List.of(it))).toList();
        List<Node> late = silent.stream().filter(it -> !down.contains(it)).toList();
        List<String> sentences = new ArrayList<>();
        if (!down.isEmpty()) {
            sentences.add(toStart(down, down.size()));
        }
        if (!late.isEmpty()) {
            sentences.add(names(late, " and ") + " may only be slow, or unreachable from here: allow more time with"
                    + " --timeout, or try again on " + (late.size() == 1 ? "its host." : "their hosts."));
        }
        return String.join(" ", sentences);
    }

    private static boolean isRefusingThisClient(Node node) {
        return node.health().troubles().stream().anyMatch(trouble -> OF_THE_CLIENT.contains(trouble.kind()));
    }

    private static boolean areDown(List<Node> silent) {
        return silent.stream()
                .flatMap(node -> node.health().troubles().stream())
                .allMatch(trouble -> trouble.kind().equals("CONNECTION_REFUSED"));
    }

    private static String down(int silent, int all) {
        if (silent == all) {
            return all == 1 ? "The only node is down." : "All " + all + " nodes are down.";
        }
        return silent + " of " + all + " nodes " + (silent == 1 ? "is" : "are") + " down.";
    }

    private static String toStart(List<Node> silent, int missing) {
        if (missing >= silent.size()) {
            return "Start " + names(silent, " and ") + ".";
        }
        return missing == 1
                ? "Start " + names(silent, " or ") + "."
                : "Start at least " + missing + " of " + names(silent, " and ") + ".";
    }

    private static String names(List<Node> nodes, String last) {
        List<String> ids = nodes.stream().map(Node::id).toList();
        int most = ids.size() - 1;
        return ids.size() == 1
                ? ids.get(0)
                : ids.subList(0, most).stream().collect(Collectors.joining(", ")) + last + ids.get(most);
    }
}
