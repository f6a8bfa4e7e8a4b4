package io.holdfast.port;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** What this node knows about its cluster, for clients that look for a node. It can be out of date. Thread safe. */
public interface PortCluster {
    /** {@return the name of the cluster in the configuration} */
    String name();

    /**
     * {@return what tells this cluster from an earlier one with the same name, such as the source of its backup} It is
     * the name while the node knows nothing better.
     */
    default String id() {
        return name();
    }

    /** {@return the id of this node} */
    String nodeId();

    /** {@return the number of members} */
    int size();

    /** {@return the current Raft term} */
    long term();

    /** {@return the id of the leader, if one is known} */
    Optional<String> leaderId();

    /**
     * {@return whether this node can serve clients} It stays true during a usual change of leader, and becomes false if
     * the node stops, or has been without a majority or a way to the leader for some seconds.
     */
    boolean isServing();

    /** {@return whether new clients should come here} That ends before {@link #isServing}, when a stop begins. */
    default boolean isReady() {
        return isServing();
    }

    /** {@return all members, sorted by id, as they answered at most some seconds ago} */
    List<Member> members();

    /** {@return all members, sorted by id, after each has answered again or has not answered for a second} */
    CompletionStage<List<Member>> askMembers();

    /**
     * {@return the member with this port that has been serving for the longest time} All nodes name the same one about
     * a second after a change, and a change of leader does not change it. Empty if no member is known to serve.
     */
    Optional<Member> steadiest();

    /**
     * A member of the cluster.
     *
     * @param id its node id
     * @param address where it serves the clients of this port, unresolved; empty if it does not, if it has never
     *     answered, or if the port does not {@linkplain ProtocolPort#announcesNodes announce nodes}
     * @param isServing whether it has answered, and can serve clients
     * @param appliedIndex the last log entry that it has applied, as far as known
     */
    record Member(String id, Optional<InetSocketAddress> address, boolean isServing, long appliedIndex) {}
}
