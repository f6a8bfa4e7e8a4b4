package io.holdfast.server.config;

/**
 * A member of the cluster in the configuration file.
 *
 * @param id its node id, unique in the cluster
 * @param client its address for clients and for requests that other members forward
 * @param raft its address for replication
 * @param priority the member with the highest one should lead
 */
public record MemberConfig(String id, HostPort client, HostPort raft, int priority) {
    /** Creates a member without a priority. */
    public MemberConfig(String id, HostPort client, HostPort raft) {
        this(id, client, raft, 0);
    }
}
