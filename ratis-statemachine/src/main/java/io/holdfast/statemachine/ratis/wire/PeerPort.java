package io.holdfast.statemachine.ratis.wire;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerReplyProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.RaftServerRpc;

/**
 * Connects Ratis with the other nodes: it serves their requests at the Raft port of this node, and sends requests to
 * theirs. Thread safe.
 */
final class PeerPort implements RaftServerRpc {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(1);

    /**
     * If a piece of a snapshot makes no progress for this time, the leader sends it again, and the follower recognizes
     * it.
     */
    private static final Duration SNAPSHOT_TIMEOUT = Duration.ofSeconds(10);

    private final PeerRpc.Settings settings;
    private final PeerCheck check;
    private final ReplicationGate replication;
    private final RaftPortListener listener;
    private final PeerConnections connections;
    private final Duration timeout;

    /** After this time the follower has become a candidate, so the reply to a heartbeat is useless. */
    private final Duration heartbeatTimeout;

    PeerPort(RaftServer server, PeerRpc.Settings settings) {
        this.settings = settings;
        this.check = new PeerCheck(server, settings.groupId(), settings.identity(), settings.refusals());
        RaftRequestHandler handler = new RaftRequestHandler(server, settings, check);
        this.replication = handler.replication();
        this.listener = new RaftPortListener(
                handler::answer,
                settings.clientAddress(),
                settings.tls(),
                settings.counts(),
                settings.deadPeerTimeout());
        this.connections = new PeerConnections(settings.tls(), CONNECT_TIMEOUT);
        this.timeout = Duration.ofMillis(
                RaftServerConfigKeys.Rpc.requestTimeout(server.getProperties()).toLong(TimeUnit.MILLISECONDS));
        this.heartbeatTimeout = Duration.ofMillis(
                RaftServerConfigKeys.Rpc.timeoutMax(server.getProperties()).toLong(TimeUnit.MILLISECONDS));
    }

    @Override
    public void start() throws IOException {
        listener.listen(settings.bind());
    }

    @Override
    public InetSocketAddress getInetSocketAddress() {
        return settings.bind();
    }

    @Override
    public RpcType getRpcType() {
        return new PeerRpc();
    }

    @Override
    public void addRaftPeers(Collection<RaftPeer> peers) {
        connections.setAddresses(peers);
        for (RaftPeer peer : peers) {
            settings.tls().addMembers(List.of(peer.getAddress(), peer.getClientAddress()));
        }
    }

    @Override
    public void handleException(RaftPeerId peer, Exception failure, boolean reconnect) {
        connections.closeAll(peer);
    }

    @Override
    public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
        replication.awaitSettledLog();
        if (!request.getPreVote()) {
            settings.folders().forceLog(); // this node has just voted for itself
        }
        return ask(request.getServerRequest(), request().setRequestVoteRequest(request), timeout)
                .getRequestVoteReply();
    }

    @Override
    public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request) throws IOException {
        return ask(request.getServerRequest(), request().setAppendEntriesRequest(request), timeoutOf(request))
                .getAppendEntriesReply();
    }

    /** {@return how long a follower can take for a request, after its last bytes have arrived} */
    Duration timeoutOf(AppendEntriesRequestProto request) {
        return request.getEntriesCount() == 0 ? heartbeatTimeout : timeout;
    }

    /** {@return a connection to a follower on which several requests can be under way} */
    AppendPipe openPipe(RaftPeerId follower) throws IOException {
        return new AppendPipe(follower, connections, check);
    }

    @Override
    public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request) throws IOException {
        return installSnapshot(request, () -> {});
    }

    /** Sends a piece of a snapshot, and reports each note that it is arriving slowly. */
    InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto piece, Runnable onProgress)
            throws IOException {
        return ask(piece.getServerRequest(), request().setInstallSnapshotRequest(piece), SNAPSHOT_TIMEOUT, onProgress)
                .getInstallSnapshotReply();
    }

    @Override
    public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request)
            throws IOException {
        return ask(request.getServerRequest(), request().setStartLeaderElectionRequest(request), timeout)
                .getStartLeaderElectionReply();
    }

    private static RaftNettyServerRequestProto.Builder request() {
        return RaftNettyServerRequestProto.newBuilder();
    }

    private RaftNettyServerReplyProto ask(
            RaftRpcRequestProto head, RaftNettyServerRequestProto.Builder request, Duration limit) throws IOException {
        return ask(head, request, limit, () -> {});
    }

    private RaftNettyServerReplyProto ask(
            RaftRpcRequestProto head, RaftNettyServerRequestProto.Builder request, Duration limit, Runnable onProgress)
            throws IOException {
        RaftPeerId member = RaftPeerId.valueOf(head.getReplyId());
        request.setUnknownFields(check.header(OptionalLong.empty()));
        return connections.ask(member, request.build(), limit, check.ofRepliesFrom(member.toString(), onProgress));
    }

    @Override
    public void close() throws IOException {
        connections.close();
        listener.close();
    }
}
