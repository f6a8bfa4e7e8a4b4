package io.holdfast.statemachine.ratis.config;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.rpc.CallId;

/** Converts members of the cluster to the types of Ratis and back. */
public final class RaftPeers {
    /** A regular expression for node ids. */
    public static final String ID = "[A-Za-z0-9][A-Za-z0-9._-]{0,63}";

    private RaftPeers() {}

    /** {@return a member in the form of Ratis} */
    public static RaftPeer of(RaftNodeConfig.Member member) {
        return RaftPeer.newBuilder()
                .setId(member.nodeId())
                .setAddress(member.raftAddress())
                .setClientAddress(member.clientAddress())
                .build();
    }

    /**
     * {@return a request that changes the members. The leader refuses it if its members are not those in
     * {@code before}, because of another change in the meantime}
     */
    public static SetConfigurationRequest change(
            RaftPeerId leader,
            RaftGroupId groupId,
            List<RaftNodeConfig.Member> before,
            List<RaftNodeConfig.Member> after) {
        return new SetConfigurationRequest(
                ClientId.randomId(),
                leader,
                groupId,
                CallId.getAndIncrement(),
                SetConfigurationRequest.Arguments.newBuilder()
                        .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                        .setServersInCurrentConf(
                                before.stream().map(RaftPeers::of).toList())
                        .setServersInNewConf(after.stream().map(RaftPeers::of).toList())
                        .build());
    }

    /** {@return the members, sorted by id} */
    public static List<RaftNodeConfig.Member> members(Collection<RaftPeer> peers) {
        return peers.stream()
                .map(peer ->
                        new RaftNodeConfig.Member(peer.getId().toString(), peer.getAddress(), peer.getClientAddress()))
                .sorted(Comparator.comparing(RaftNodeConfig.Member::nodeId))
                .toList();
    }

    /** Returns whether id and addresses have the format that members must have. */
    public static boolean isValid(RaftPeerProto peer) {
        String id = peer.getId().toString(StandardCharsets.UTF_8);
        try {
            var unused = new RaftNodeConfig.Member(id, peer.getAddress(), peer.getClientAddress());
            return id.matches(ID);
        } catch (IllegalArgumentException e) {
            return false;
        }
    }
}
