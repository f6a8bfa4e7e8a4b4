package io.holdfast.server.node;

import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.routing.Cluster;
import io.holdfast.server.tls.NodeCertificates;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.identity.ClusterId;
import io.holdfast.statemachine.ratis.members.OtherNode;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import java.util.List;
import java.util.Optional;

/**
 * The other members that run, as a host sees them before a restore.
 *
 * @param members the ids of all members that the host knows, sorted
 * @param nodes those that answer at their Raft port, and have a log
 * @param own the id of the cluster in the data folder of this host
 */
public record RunningNodes(List<String> members, List<OtherNode> nodes, Optional<ClusterId> own) {
    /**
     * Asks the other members. This takes a few seconds if a host is silent.
     *
     * @throws StartException if the certificates of this node cannot be used
     */
    public static RunningNodes around(ServerConfig config) throws StartException {
        PeerTls tls = StartCheck.security(config)
                .certificates()
                .map(NodeCertificates::raft)
                .orElseGet(PeerTls::none);
        List<Cluster.Member> members = RestoredState.knownMembers(config);
        return new RunningNodes(
                members.stream().map(Cluster.Member::id).sorted().toList(),
                OtherNode.survey(RaftConnector.raftConfig(config, members, tls, RaftNodeConfig.NewCluster.NEVER)),
                BackupRestorer.earlierId(config));
    }

    /**
     * {@return the id of the restored cluster that a running node leads; empty if there is none} If this host has data,
     * the cluster must be the one of that data, or come from a later restore.
     */
    public Optional<ClusterId> restoredCluster() {
        return nodes.stream()
                .filter(OtherNode::isLeader)
                .flatMap(it -> it.clusterId().stream())
                .filter(id -> id.isRestored()
                        && own.map(it -> it.equals(id) || it.index() < id.index())
                                .orElse(true))
                .findFirst();
    }

    /** {@return whether the cluster has a leader or can elect one, so that it needs no restore} */
    public boolean canServe(boolean isOwnNodeRunning) {
        return nodes.stream().anyMatch(OtherNode::isLeader)
                || 2 * (nodes.size() + (isOwnNodeRunning ? 1 : 0)) > members.size();
    }
}
