package io.holdfast.statemachine.ratis.wire;

import io.holdfast.statemachine.ratis.election.LeavingNodeLimit;
import io.holdfast.statemachine.ratis.flow.FollowerReports;
import io.holdfast.statemachine.ratis.flow.HeartbeatRounds;
import io.holdfast.statemachine.ratis.identity.LogCopy;
import io.holdfast.statemachine.ratis.identity.NodeIdentity;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.ServerFactory;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;

/** Makes Ratis use the connections in this package instead of its own. Ratis creates this class by its name. */
public final class PeerRpc implements RpcType {
    private static final String SETTINGS = "holdfast.raft.port";

    /**
     * The settings of a node's Raft port.
     *
     * @param bind the address on which it listens
     * @param clientAddress the {@code HOST:PORT} for clients, which is sent to a client that connects to this port by
     *     mistake
     * @param tls encrypts the connections and checks the certificates of other nodes
     * @param folders syncs the files of this node before other nodes rely on them
     * @param log tells which entries this node can confirm
     * @param counts counts the connections that are closed because of a limit
     * @param groupId the Raft group, which stands for the name of the cluster
     * @param identity has the id of the cluster
     * @param copy tells whether a joining node may vote
     * @param refusals records messages that belong to another node or cluster
     * @param rounds confirms that this node leads
     * @param followers receives the progress of each follower while this node leads
     * @param pinSnapshot protects a snapshot from deletion until the returned action has run
     * @param deadPeerTimeout after this time without a request, an accepted connection is closed
     * @param forwardTripNanos receives from the leader how long the commands of this follower are in the network
     * @param hasEarlierData whether the host has data of an earlier cluster outside the data folder
     * @param hasBadDisk whether this node should not lead because of its disk; the leader is told
     * @param awaitsCommits tells quickly whether a client of this node waits for the next entry to be applied
     */
    public record Settings(
            InetSocketAddress bind,
            String clientAddress,
            PeerTls tls,
            FolderSync folders,
            StoredLog log,
            RaftPortCounts counts,
            RaftGroupId groupId,
            NodeIdentity identity,
            LogCopy copy,
            WrongPeers refusals,
            HeartbeatRounds rounds,
            FollowerReports followers,
            Function<TermIndex, Runnable> pinSnapshot,
            Duration deadPeerTimeout,
            AtomicLong forwardTripNanos,
            boolean hasEarlierData,
            AtomicBoolean hasBadDisk,
            BooleanSupplier awaitsCommits) {}

    /** Only for Ratis. Other classes use {@link #choose}. */
    public PeerRpc() {}

    /**
     * Selects this transport.
     *
     * @param properties of the node that is about to start
     * @param settings of its Raft port
     * @return parameters for Ratis, to be passed with the properties
     */
    public static Parameters choose(RaftProperties properties, Settings settings) {
        RaftConfigKeys.Rpc.setType(properties, new PeerRpc());
        Parameters parameters = new Parameters();
        var unused = parameters.put(SETTINGS, settings, Settings.class);
        return parameters;
    }

    /**
     * {@return the longest time that a leader sends nothing to an idle follower. It is a fifth of that of Ratis, so
     * that followers can tell sooner that a leader has ended}
     */
    public static Duration heartbeatInterval(Duration electionTimeoutMin) {
        return electionTimeoutMin.dividedBy(10);
    }

    @Override
    public String name() {
        return PeerRpc.class.getName();
    }

    @Override
    public RpcFactory newFactory(Parameters parameters) {
        return new Factory(parameters.getNonNull(SETTINGS, Settings.class), new LeavingNodeLimit());
    }

    private record Factory(Settings settings, LeavingNodeLimit limit) implements ServerFactory {
        @Override
        public RpcType getRpcType() {
            return new PeerRpc();
        }

        @Override
        public RaftServerRpc newRaftServerRpc(RaftServer server) {
            return new PeerPort(server, settings);
        }

        @Override
        public LogAppender newLogAppender(RaftServer.Division server, LeaderState state, FollowerInfo follower) {
            limit.add(follower);
            return new PeerAppender(server, state, follower, settings, limit);
        }
    }
}
