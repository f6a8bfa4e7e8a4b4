package io.holdfast.statemachine.ratis.members;

import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.identity.ClusterId;
import io.holdfast.statemachine.ratis.members.ProbeResult.HasData;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * The answers of all other nodes to the same question, and what they say about the membership of this node.
 *
 * @param self id of this node
 * @param results the answers, by node id
 */
record ProbeRound(String self, Map<String, ProbeResult> results) {
    /** Copies the map and sorts it by node id. */
    ProbeRound {
        results = Collections.unmodifiableMap(new TreeMap<>(results));
    }

    /** {@return the answers of the nodes that know the members of the cluster} */
    Stream<HasData> informed() {
        return results.values().stream()
                .filter(HasData.class::isInstance)
                .map(HasData.class::cast)
                .filter(node -> !node.members().isEmpty());
    }

    /** {@return the id of the cluster, if a node that knows the members has one} */
    Optional<ClusterId> clusterId() {
        return informed().flatMap(node -> node.clusterId().stream()).findFirst();
    }

    /**
     * Chooses the cluster of a node that has no cluster id: the one to which most of the answering nodes belong.
     *
     * @param configured the members in the configuration of this node
     * @return the same round, in which the nodes of other clusters have not answered. After a tie, none has
     */
    ProbeRound withinOneCluster(List<RaftNodeConfig.Member> configured) {
        Set<String> addresses =
                configured.stream().map(RaftNodeConfig.Member::raftAddress).collect(Collectors.toSet());
        Map<ClusterId, Long> nodes = informed()
                .filter(node -> node.members().stream().anyMatch(it -> addresses.contains(it.raftAddress())))
                .flatMap(node -> node.clusterId().stream())
                .collect(Collectors.groupingBy(id -> id, Collectors.counting()));
        long most = nodes.values().stream().max(Long::compare).orElse(0L);
        List<ClusterId> largest = nodes.keySet().stream()
                .filter(id -> nodes.getOrDefault(id, 0L) == most)
                .toList();
        boolean isRestored = largest.stream().anyMatch(ClusterId::isRestored);
        Map<String, ProbeResult> kept = new TreeMap<>(results);
        informed().forEach(node -> {
            if (node.clusterId().map(id -> !largest.equals(List.of(id))).orElse(isRestored)) {
                kept.put(node.nodeId(), new ProbeResult.NoAnswer(whyIgnored(node, nodes.keySet())));
            }
        });
        return new ProbeRound(self, kept);
    }

    private static String whyIgnored(HasData node, Set<ClusterId> candidates) {
        return node.clusterId()
                .map(id -> "it belongs to the cluster " + id.value()
                        + (candidates.contains(id)
                                ? ", and other nodes to another one"
                                : ", whose members have other Raft addresses than those in the configuration"))
                .orElse("it has data from before the restore");
    }

    /** {@return a node that considers itself the leader. If several do, the newest log decides} */
    Optional<HasData> leader() {
        return informed().filter(HasData::isLeader).max(Comparator.comparing(HasData::last));
    }

    /**
     * Returns the goal for a copy of the log: the last term of the newest log, and the index of its list of members. At
     * least one node must know the members.
     */
    TermIndex goalOfCopy() {
        HasData newest = informed().max(Comparator.comparing(HasData::last)).orElseThrow();
        return TermIndex.valueOf(
                newest.last().getTerm(),
                Math.min(newest.membersIndex(), newest.last().getIndex()));
    }

    /** Returns whether any node knows this node as a present or former member. */
    boolean isListed() {
        return informed().anyMatch(node -> node.lists(self));
    }

    /**
     * Returns whether this node is certainly not a member in any configuration that can be committed. This requires
     * that no answer lists this node, and that a majority of the members of each known configuration has answered.
     *
     * <p>Proof: let D be the newest configuration in the answers. Assume that a later configuration with this node was
     * committed. Then a majority of the members of D confirmed the first change after D. At least one of them has
     * answered after that, and its answer would contain the change. D itself does not list this node. If D is not
     * committed yet, the change that leads to D is, because Raft proposes D only then. Since that commit the vote of
     * this node has no effect.
     *
     * <p>The result stays valid while this node has no complete copy of the log, because a leader only adds a node that
     * has confirmed one.
     */
    boolean isCertainlyNoMember() {
        return informed().findAny().isPresent()
                && !isListed()
                && informed()
                        .flatMap(node -> Stream.of(node.members(), node.formerMembers()))
                        .allMatch(this::hasMajority);
    }

    private boolean hasMajority(List<RaftNodeConfig.Member> members) {
        long answered = members.stream()
                .filter(member -> results.get(member.nodeId()) instanceof HasData node
                        && !node.members().isEmpty())
                .count();
        return members.isEmpty() || answered > members.size() / 2;
    }
}
