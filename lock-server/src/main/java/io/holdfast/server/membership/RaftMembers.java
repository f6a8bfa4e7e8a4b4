package io.holdfast.server.membership;

import io.holdfast.server.routing.Cluster;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Changes the members in the configuration of Raft. Only the leader can. Thread safe. */
public interface RaftMembers {
    /**
     * Adds a node that runs and is waiting to be added.
     *
     * @param catchUp how long the node may take to copy the state
     * @return all members
     */
    CompletionStage<List<Cluster.Member>> addMember(Cluster.Member member, Duration catchUp);

    /** {@return the members that remain after the removal of one} */
    CompletionStage<List<Cluster.Member>> removeMember(String nodeId);

    /** {@return the key of the node at a Raft address; empty without TLS, and if none answers} */
    default CompletionStage<Optional<String>> keyAt(String raftAddress) {
        return CompletableFuture.completedFuture(Optional.empty());
    }

    /** Makes the ports reload the removed members and the withdrawn keys from the replicated state. */
    default void refreshKnownHosts() {}
}
