package io.holdfast.statemachine.ratis.config;

import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.apache.ratis.thirdparty.com.google.common.net.HostAndPort;

/**
 * The configuration of a node: its cluster, members, addresses, data folder and timeouts.
 *
 * @param cluster name of the cluster. Nodes of different clusters do not communicate
 * @param nodeId id of this node, which is one of the members
 * @param members the members at the first start of the cluster. After that, the log contains the current members, and
 *     this list only tells a node without a leader which nodes to ask
 * @param bindAddress host:port on which this node listens for Raft, which can differ from the address that other nodes
 *     use
 * @param folder the data folder, which only one process can use at a time
 * @param electionTimeoutMin a follower becomes a candidate if it receives nothing from the leader for a random time
 *     between this value and {@code electionTimeoutMax}
 * @param electionTimeoutMax see {@code electionTimeoutMin}. A leader that receives no answer from a majority for this
 *     time gives up its role
 * @param diskReserveBytes space that should stay free on the data disk. A leader with less transfers leadership
 * @param snapshots when to take snapshots
 * @param keyspaces the types of the keyspaces for clients of other protocols, the same on every node
 * @param tls encrypts the connections between nodes
 * @param deadPeerTimeout after this time without a request, the node closes a connection to its Raft port
 * @param newCluster whether a node without data may begin a cluster
 */
public record RaftNodeConfig(
        String cluster,
        String nodeId,
        List<Member> members,
        String bindAddress,
        Path folder,
        Duration electionTimeoutMin,
        Duration electionTimeoutMax,
        long diskReserveBytes,
        SnapshotPolicy snapshots,
        List<KeyspaceType> keyspaces,
        PeerTls tls,
        Duration deadPeerTimeout,
        NewCluster newCluster) {
    /** When a node without data may begin a cluster. */
    public enum NewCluster {
        /** Without further conditions. */
        ALWAYS,
        /** If an operator has marked its data folder. */
        IF_MARKED,
        /** Never, and neither may the other members, because this host has data of an earlier cluster. */
        NEVER
    }

    /**
     * Copies the lists and rejects invalid values. The two election timeouts must differ, because nodes that become
     * candidates at the same time elect no leader.
     */
    public RaftNodeConfig {
        members = List.copyOf(members);
        keyspaces = List.copyOf(keyspaces);
        if (members.stream().map(Member::nodeId).distinct().count() < members.size()) {
            throw new IllegalArgumentException("two members have the same id: " + members);
        }
        find(members, nodeId);
        Member.requireAddress(nodeId, bindAddress);
        if (!electionTimeoutMin.isPositive() || electionTimeoutMax.compareTo(electionTimeoutMin) <= 0) {
            throw new IllegalArgumentException("the minimum election timeout " + electionTimeoutMin
                    + " must be positive and less than the maximum " + electionTimeoutMax);
        }
        if (diskReserveBytes < 0) {
            throw new IllegalArgumentException("the disk reserve of " + diskReserveBytes + " bytes is negative");
        }
    }

    /** {@return this node} */
    public Member self() {
        return find(members, nodeId);
    }

    /** {@return the host on which this node listens} */
    public String bindHost() {
        return HostAndPort.fromString(bindAddress).getHost();
    }

    /** {@return the port on which this node listens} */
    public int bindPort() {
        return HostAndPort.fromString(bindAddress).getPort();
    }

    private static Member find(List<Member> members, String nodeId) {
        return members.stream()
                .filter(member -> member.nodeId().equals(nodeId))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("node " + nodeId + " is not a member"));
    }

    /**
     * A member of the cluster.
     *
     * @param nodeId its id
     * @param raftAddress host:port for other nodes
     * @param clientAddress host:port for clients
     */
    public record Member(String nodeId, String raftAddress, String clientAddress) {
        private static final Pattern ADDRESS = Pattern.compile("(\\[[0-9A-Fa-f:.%]+]|[^:/\\s]+):[1-9][0-9]{0,4}");

        /** Rejects an address that is not host:port. */
        public Member {
            requireAddress(nodeId, raftAddress);
            requireAddress(nodeId, clientAddress);
        }

        /** {@return both addresses, for a message} */
        public String addresses() {
            return "client " + clientAddress + " and raft " + raftAddress;
        }

        private static void requireAddress(String nodeId, String address) {
            if (!ADDRESS.matcher(address).matches()) {
                throw new IllegalArgumentException(
                        "the address of node " + nodeId + " must be host:port, but it is " + address);
            }
        }
    }
}
