package io.holdfast.statemachine.ratis.members;

import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.folder.NewClusterMark;
import io.holdfast.statemachine.ratis.folder.SavedMembership;
import io.holdfast.statemachine.ratis.members.ProbeResult.HasData;
import io.holdfast.statemachine.ratis.members.ProbeResult.NoAnswer;
import io.holdfast.statemachine.ratis.members.ProbeResult.NoData;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Decides how a node without data becomes a member: it starts a new cluster, replaces a lost disk, or waits to be
 * added.
 *
 * <p>Until this is decided, the node neither votes nor confirms log entries, because it can have lost earlier votes and
 * entries with its disk. The decision depends only on the mark for a new cluster, and on the answers of the other nodes
 * since the process started. For one thread.
 *
 * <p><b>New cluster.</b> If the {@link NewClusterMark} allows it, the node starts a cluster with its configured members
 * when it has seen each other member <em>without data</em> and no node with a log. A node that has started the same
 * cluster and has an empty log counts as a node without data, so the order of the decisions does not matter. All nodes
 * come to the same result: there is no log entry before there is a leader, and no leader before a majority has started
 * the cluster. A node that has not decided by then finds nodes with data that list it as a member. It continues like a
 * node with a lost disk, and that majority adds it. So a new cluster starts with all members, or with a majority that
 * the others join. It does not start while one of the members has never been seen.
 *
 * <p>This is safe. Assume that this node had confirmed a committed entry and lost it. Then the leader of that time had
 * the entry, too, so it has a log now unless it lost its disk as well. The remaining case is a cluster in which a
 * majority lost their disks. If all lost them, they also lost their marks, so only nodes that need none start a new
 * cluster. (A lost vote matters only if the election was still running when this node had already restarted with an
 * empty disk and asked the others.)
 *
 * <p><b>Lost disk.</b> Other nodes have data and list this node. It asks the leader to remove it. When it is
 * {@linkplain ProbeRound#isCertainlyNoMember certainly not a member}, it opens an empty log and asks the leader to add
 * it again. The remaining members have all entries that were committed until then, because the removal was committed
 * without the vote of this node.
 *
 * <p><b>Not a member yet.</b> Other nodes have data, and this node is certainly not a member. It opens an empty log,
 * which a leader needs to add it, and waits.
 */
final class JoinDecision {
    private final RaftNodeConfig config;
    private final Set<String> others;
    private final Set<String> configured;
    private final Set<String> seenWithoutData = new TreeSet<>();
    private boolean isClusterSeen;

    /** The next action of the node. */
    sealed interface Step {
        /** Start the new cluster. */
        record StartCluster() implements Step {}

        /** Open the existing data. */
        record OpenData() implements Step {}

        /** Delete existing data and open an empty log, so that a leader can add this node. */
        record OpenEmptyLog() implements Step {}

        /**
         * Ask the leader to remove this node.
         *
         * @param leader the leader
         */
        record AskForRemoval(HasData leader) implements Step {}

        /**
         * Ask the leader to add this node.
         *
         * @param leader the leader
         */
        record AskForAddition(HasData leader) implements Step {}

        /** Finish: this node is a member. */
        record Finish() implements Step {}

        /**
         * Ask the other nodes again later.
         *
         * @param reason what this node waits for, as a sentence without a full stop
         * @param details problems with single nodes; can be empty
         */
        record Wait(String reason, String details) implements Step {
            @Override
            public String toString() {
                return details.isEmpty() ? reason : reason + " (" + details + ")";
            }
        }
    }

    /**
     * Starts without answers.
     *
     * @param membership what this node saved about its membership
     */
    JoinDecision(RaftNodeConfig config, SavedMembership membership) {
        this.config = config;
        // A node that waits to be added has seen a cluster before, even if its configuration lists no other node.
        this.isClusterSeen = membership != SavedMembership.MEMBER;
        this.configured = config.members().stream()
                .map(RaftNodeConfig.Member::nodeId)
                .collect(Collectors.toCollection(TreeSet::new));
        this.others = new TreeSet<>(configured);
        others.remove(config.nodeId());
    }

    /** Decides for a node without data. */
    Step withoutData(ProbeRound round) {
        remember(round);
        if (!isClusterSeen && !NewClusterMark.allows(config)) {
            seenWithoutData.clear(); // the others can have their disks back before the mark is written
            return new Step.Wait(
                    "This node has no data, and begins no cluster by itself. If its cluster has served before, start"
                            + " the nodes with their data, or restore a backup. If it has never served, run on each"
                            + " host: holdfast new-cluster --config FILE",
                    details(round));
        }
        if (!isClusterSeen) {
            return seenWithoutData.containsAll(others) ? new Step.StartCluster() : waitForOthers(round);
        }
        if (round.isListed()) {
            return round.leader()
                    .filter(leader -> leader.hasMember(config.nodeId()))
                    .<Step>map(Step.AskForRemoval::new)
                    .orElseGet(() -> new Step.Wait(
                            "This node has no data, although it is a member: it waits for a leader that removes it and"
                                    + " adds it again",
                            details(round)));
        }
        return round.isCertainlyNoMember()
                ? new Step.OpenEmptyLog()
                : new Step.Wait(
                        "This node has no data and cannot tell yet whether it is a member: it waits for a majority of"
                                + " the members to answer",
                        details(round));
    }

    /**
     * Decides for a node that was stopped while it waited to be added, with a version that did not mark its copy. It
     * can have become a member in that moment, and then it needs its data. Otherwise the data must be deleted.
     */
    Step withUnconfirmedData(ProbeRound round) {
        if (round.isListed()) {
            return new Step.OpenData();
        }
        return round.isCertainlyNoMember()
                ? new Step.OpenEmptyLog()
                : new Step.Wait("This node asks the others whether it has become a member", details(round));
    }

    /** Decides for a node that has opened its log but does not know yet that it is a member. */
    Step withOpenLog(SavedMembership membership, ProbeRound round) {
        boolean wasMember = membership == SavedMembership.REJOINING;
        if (round.leader().isEmpty()) {
            return new Step.Wait(
                    "This node waits for a leader that adds it" + (wasMember ? " again" : ""), details(round));
        }
        HasData leader = round.leader().get();
        if (leader.hasMember(config.nodeId())) {
            return new Step.Finish();
        }
        if (leader.lists(config.nodeId())) {
            return new Step.Wait("This node is being added", "");
        }
        return wasMember
                ? new Step.AskForAddition(leader)
                : new Step.Wait(
                        "This node is not a member of cluster " + config.cluster()
                                + " yet. The leader adds it if 'holdfast init --add' or a restore has listed it."
                                + " Otherwise it waits to be added by holdfast cluster add " + config.nodeId()
                                + " --client "
                                + config.self().clientAddress() + " --raft "
                                + config.self().raftAddress(),
                        "");
    }

    private void remember(ProbeRound round) {
        round.results().forEach((nodeId, result) -> {
            switch (result) {
                case NoData it -> seenWithoutData.add(nodeId);
                case HasData it when it.hasLog() || it.members().isEmpty() -> isClusterSeen = true;
                case HasData it when startsSameCluster(it) -> seenWithoutData.add(nodeId);
                case HasData it -> {} // it starts a cluster with other members
                case NoAnswer it when it.equals(NoAnswer.EARLIER_DATA) -> seenWithoutData.remove(nodeId);
                case NoAnswer it -> {}
            }
        });
    }

    private boolean startsSameCluster(HasData node) {
        return node.formerMembers().isEmpty() && ids(node).equals(configured);
    }

    private static Set<String> ids(HasData node) {
        return node.members().stream()
                .map(RaftNodeConfig.Member::nodeId)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private Step.Wait waitForOthers(ProbeRound round) {
        Set<String> missing = new TreeSet<>(others);
        missing.removeAll(seenWithoutData);
        return new Step.Wait(
                "This node has no data: it waits until it has seen all members of a new cluster, or a node of a running"
                        + " one; missing: " + String.join(", ", missing),
                details(round));
    }

    private String details(ProbeRound round) {
        List<String> details = new ArrayList<>();
        round.results().forEach((nodeId, result) -> {
            if (result instanceof NoAnswer it) {
                details.add(nodeId + " does not answer: " + it.reason());
            } else if (result instanceof HasData it
                    && !it.hasLog()
                    && !it.members().isEmpty()
                    && !startsSameCluster(it)) {
                details.add(nodeId + " starts a cluster with the members " + String.join(", ", ids(it))
                        + ", but the configuration of this node has other members");
            }
        });
        return String.join("; ", details);
    }
}
