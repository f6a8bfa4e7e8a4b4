package io.holdfast.statemachine.ratis.members;

import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.config.RaftSettings;
import io.holdfast.statemachine.ratis.identity.ClusterId;
import io.holdfast.statemachine.ratis.wire.PeerConnection;
import io.holdfast.statemachine.ratis.wire.PeerHeader;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.ratis.client.impl.ClientProtoUtils;
import org.apache.ratis.proto.RaftProtos.GroupInfoReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerReplyProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupInfoRequest;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.CallId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state of another node that runs and has opened its log. A host can ask for this state without running its own
 * node, for example before a restore.
 *
 * @param nodeId its id
 * @param clusterId the id of its cluster, if it has one
 * @param lastIndex the end of its log
 * @param isLeader whether it considers itself the leader
 */
public record OtherNode(String nodeId, Optional<ClusterId> clusterId, long lastIndex, boolean isLeader) {
    private static final Logger LOG = LoggerFactory.getLogger(OtherNode.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /**
     * Asks the other members in a configuration for their state, and returns those that answer. The request contains no
     * cluster id, so a node answers if its cluster has the same name, even if the id differs.
     */
    public static List<OtherNode> survey(RaftNodeConfig config) {
        List<RaftNodeConfig.Member> others = config.members().stream()
                .filter(it -> !it.nodeId().equals(config.nodeId()))
                .toList();
        return PeerProbe.forEachAtOnce(others, it -> ask(config, it)).values().stream()
                .flatMap(Optional::stream)
                .toList();
    }

    private static Optional<OtherNode> ask(RaftNodeConfig config, RaftNodeConfig.Member node) {
        GroupInfoRequest question = new GroupInfoRequest(
                ClientId.randomId(),
                RaftPeerId.valueOf(node.nodeId()),
                RaftSettings.groupId(config),
                CallId.getAndIncrement());
        RaftNettyServerRequestProto request = RaftNettyServerRequestProto.newBuilder()
                .setUnknownFields(new PeerHeader(config.nodeId(), Optional.empty(), OptionalLong.empty()).fields())
                .setGroupInfoRequest(ClientProtoUtils.toGroupInfoRequestProto(question))
                .build();
        try (PeerConnection connection = PeerConnection.open(node.raftAddress(), config.tls(), TIMEOUT)) {
            RaftNettyServerReplyProto reply = connection.ask(request, TIMEOUT, _ -> {});
            GroupInfoReplyProto info = reply.getGroupInfoReply();
            return PeerHeader.of(reply)
                    .filter(it -> it.node().equals(node.nodeId()) && reply.hasGroupInfoReply())
                    .map(it -> new OtherNode(
                            node.nodeId(),
                            it.clusterId(),
                            PeerProbe.endOf(info.getLogInfo()).getIndex(),
                            info.getRole().getRole() == RaftPeerRole.LEADER));
        } catch (IOException | RuntimeException e) {
            LOG.debug("{} does not run, or has not opened a log", node.nodeId(), e);
            return Optional.empty();
        }
    }
}
