package io.holdfast.statemachine.ratis.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.statemachine.ratis.identity.ClusterId;
import io.holdfast.statemachine.ratis.identity.NodeIdentity;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerReplyProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks replies to node n1. {@code ClusterIdIT} and {@code LateRequestsIT} send requests to real nodes. */
class PeerCheckTest {
    private static final ClusterId OWN = ClusterId.ofEntry(1, new byte[] {1});
    private static final ClusterId OTHER = ClusterId.ofEntry(1, new byte[] {2});

    private final WrongPeers refusals = new WrongPeers(() -> 0);
    private NodeIdentity identity;
    private PeerCheck check;

    @BeforeEach
    void create(@TempDir Path folder) throws IOException {
        identity = NodeIdentity.read("n1", folder);
        RaftServer server = (RaftServer) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {RaftServer.class}, (proxy, method, arguments) -> {
                    throw new AssertionError("these checks do not need Ratis");
                });
        check = new PeerCheck(server, RaftGroupId.randomId(), identity, refusals);
    }

    @Test
    void a_node_whose_replies_have_no_header_is_reported_as_too_old() {
        assertThatThrownBy(() -> check.checkReply("n2", confirmation("n2").build()))
                .isInstanceOf(WrongPeerException.class);
        assertThat(refusals.recent()).containsExactly(PeerCheck.tooOld("n2"));
    }

    @Test
    void the_answer_that_a_node_has_no_data_counts_only_for_the_node_that_sent_it() {
        RaftNettyServerReplyProto.Builder noData = RaftNettyServerReplyProto.newBuilder();
        noData.getGroupListReplyBuilder();

        assertThatThrownBy(() -> check.checkReply("n3", from("n2", Optional.empty(), noData)))
                .hasMessage("the Raft address of n3 leads to node n2");
    }

    @Test
    void with_an_id_replies_of_other_clusters_do_not_count() throws IOException {
        identity.learn(OWN);

        check.checkReply("n2", from("n2", Optional.of(OWN), confirmation("n2")));
        check.checkReply("n2", from("n2", Optional.empty(), vote("n2"))); // it has not applied the entry yet

        assertThatThrownBy(() -> check.checkReply("n2", from("n2", Optional.of(OTHER), confirmation("n2"))))
                .hasMessageContaining(OTHER.value());
    }

    @Test
    void in_a_restored_cluster_a_vote_without_the_id_does_not_count() throws IOException {
        identity.learn(ClusterId.ofRestore(1, 1, new byte[0]));

        assertThatThrownBy(() -> check.checkReply("n2", from("n2", Optional.empty(), vote("n2"))))
                .isInstanceOf(WrongPeerException.class);
    }

    private static RaftNettyServerReplyProto from(
            String node, Optional<ClusterId> id, RaftNettyServerReplyProto.Builder reply) {
        return reply.setUnknownFields(new PeerHeader(node, id, OptionalLong.empty()).fields())
                .build();
    }

    private static RaftNettyServerReplyProto.Builder confirmation(String node) {
        return RaftNettyServerReplyProto.newBuilder()
                .setAppendEntriesReply(AppendEntriesReplyProto.newBuilder().setServerReply(head(node)));
    }

    private static RaftNettyServerReplyProto.Builder vote(String node) {
        return RaftNettyServerReplyProto.newBuilder()
                .setRequestVoteReply(RequestVoteReplyProto.newBuilder().setServerReply(head(node)));
    }

    private static RaftRpcReplyProto.Builder head(String node) {
        return RaftRpcReplyProto.newBuilder().setSuccess(true).setReplyId(ByteString.copyFromUtf8(node));
    }
}
