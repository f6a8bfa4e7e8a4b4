package io.holdfast.statemachine.ratis.members;

import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.identity.ClusterId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * What another node answered when this node asked for its state in the cluster. The state can have changed since then.
 */
sealed interface ProbeResult {
    /**
     * The node did not answer in time, or belongs to another cluster. Nothing is known about its state.
     *
     * @param reason why there is no answer
     */
    record NoAnswer(String reason) implements ProbeResult {
        /**
         * The result for a node that has no log, but whose host has data of an earlier cluster. It counts as no answer,
         * which prevents a new cluster from starting: that cluster would repeat the earlier fencing tokens (invariant
         * I2).
         */
        static final NoAnswer EARLIER_DATA =
                new NoAnswer("it has no log, but its host has data of an earlier cluster, such as backups");
    }

    /** The node runs without data of the cluster: it has never been a member, or has lost its disk. */
    record NoData() implements ProbeResult {}

    /**
     * The node has opened its data of the cluster, which can still be empty.
     *
     * @param nodeId id of the node
     * @param members the members in the newest configuration that the node knows, committed or not. Empty if the node
     *     waits to be added
     * @param formerMembers the previous members while the members are being changed; otherwise empty
     * @param last the end of its log or of its snapshot; the index is negative if it has neither
     * @param isLeader whether the node considers itself the leader
     * @param clusterId the id of its cluster, if it knows one
     * @param membersIndex log index of its list of members
     */
    record HasData(
            String nodeId,
            List<RaftNodeConfig.Member> members,
            List<RaftNodeConfig.Member> formerMembers,
            TermIndex last,
            boolean isLeader,
            Optional<ClusterId> clusterId,
            long membersIndex)
            implements ProbeResult {
        /** Copies the lists. */
        public HasData {
            members = List.copyOf(members);
            formerMembers = List.copyOf(formerMembers);
        }

        /** Returns whether the node has a log entry or a snapshot. */
        boolean hasLog() {
            return last.getIndex() >= 0;
        }

        /** Returns whether the node knows this id as a present or former member. */
        boolean lists(String id) {
            return Stream.concat(members.stream(), formerMembers.stream())
                    .anyMatch(member -> member.nodeId().equals(id));
        }

        /** Returns whether the node knows this id as a member, and the members are not being changed. */
        boolean hasMember(String id) {
            return formerMembers.isEmpty() && lists(id);
        }
    }
}
