package io.holdfast.server.routing;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** The cluster from the point of view of this node. Methods return immediately. */
public interface Cluster {
    /** {@return whether this node leads and accepts commands} */
    boolean isLeading();

    /** {@return the state of the cluster, as far as this node knows it} */
    View view();

    /** {@return the random id of the cluster; empty while this node does not know it. Once known, it never changes} */
    default String clusterId() {
        return "";
    }

    /** {@return how long a command is in the network after it has reached this node, in ns; 0 if that is not known} */
    default long forwardTripNanos() {
        return 0;
    }

    /**
     * Confirms a read without heartbeats, if this node leads the term of a follower and the two are a majority.
     *
     * @param termOfFollower the term that the follower had after its read had arrived
     * @return the commit index; empty if the read needs a round of heartbeats
     */
    default OptionalLong readIndexFor(String followerId, long termOfFollower) {
        return OptionalLong.empty();
    }

    /** Reports that the client address of a member leads to another node. */
    default void reportWrongPeer(String reason) {}

    /** {@return the log index after which the cluster began its log when it was restored; 0 if there is none} */
    default long restoredIndex() {
        return 0;
    }

    /**
     * The state of the cluster. It can be out of date: an old leader may not know yet that there is a new one.
     *
     * @param role the role of this node
     * @param term the current term
     * @param leaderId the leader, if one is known
     * @param isLeaderReady whether this node leads and has applied all entries of earlier terms
     * @param members the members of the cluster
     * @param waiting what this node waits for before it can take part in the cluster; empty if it takes part
     */
    record View(
            Role role,
            long term,
            Optional<String> leaderId,
            boolean isLeaderReady,
            List<Member> members,
            Optional<String> waiting) {
        /** Copies the list. */
        public View {
            members = List.copyOf(members);
        }

        /** {@return the leader, if it is known} */
        public Optional<Member> leader() {
            return leaderId.flatMap(id ->
                    members.stream().filter(member -> member.id().equals(id)).findFirst());
        }
    }

    /** The role of a node in a term. */
    enum Role {
        /** The node leads. */
        LEADER,
        /** The node follows a leader. */
        FOLLOWER,
        /** The node is starting, or is a candidate in an election. */
        CANDIDATE
    }

    /**
     * A member of the cluster.
     *
     * @param id its node id
     * @param endpoint host:port for clients
     * @param raftAddress host:port for Raft
     */
    record Member(String id, String endpoint, String raftAddress) {}
}
