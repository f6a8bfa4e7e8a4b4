package io.holdfast.client;

import io.holdfast.client.internal.connect.KnownCluster;
import java.util.List;
import java.util.Optional;

/**
 * The status of a cluster, combined from the answers of its members.
 *
 * @param cluster its name; empty if no member answered
 * @param leader the id of the leader, if one is known and ready
 * @param term the highest term of any member
 * @param nodes its members, sorted by id
 * @param clusterId its random id, which changes when it is restored from a backup; empty if no member reports one
 * @param epoch 0 if it was never restored; each restore raises it
 */
public record ClusterStatus(
        String cluster, Optional<String> leader, long term, List<Node> nodes, String clusterId, long epoch) {
    /** Copies the list. */
    public ClusterStatus {
        nodes = List.copyOf(nodes);
    }

    /** {@return the identity of the cluster, which a restore keeps; empty if no member reports one} */
    public String identity() {
        return KnownCluster.identityOf(clusterId);
    }

    /**
     * The status of one member.
     *
     * @param id its id; the endpoint if the id is unknown
     * @param endpoint host:port for clients
     * @param role LEADER, FOLLOWER or CANDIDATE; UNKNOWN if it did not answer
     * @param isReachable whether it answered
     * @param appliedIndex the last log index that it has applied; −1 if it did not answer
     * @param digest a hash of its state, which is equal on all nodes with the same applied index; empty if the node did
     *     not answer, or has too much data to compute it quickly
     * @param leases the number of leases in its state
     * @param version the version of its software
     * @param featureLevel the feature level of its state, at least 1; 0 if it did not answer
     * @param featureLevelKnown the highest feature level that it supports and permits; 0 if it did not answer
     * @param waiting what it waits for before it joins the cluster, in words; empty if it has joined
     * @param health whether it serves clients, and what is wrong with it
     * @param priority its priority as the leader; empty if it did not answer
     */
    public record Node(
            String id,
            String endpoint,
            String role,
            boolean isReachable,
            long appliedIndex,
            String digest,
            long leases,
            String version,
            int featureLevel,
            int featureLevelKnown,
            String waiting,
            NodeHealth health,
            Optional<NodePriority> priority) {}
}
