package io.holdfast.statemachine.ratis.wire;

import java.io.IOException;
import org.apache.ratis.client.impl.ClientProtoUtils;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyExceptionReplyProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerReplyProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes requests of other nodes to Ratis and returns its replies. Thread safe. */
final class RaftRequestHandler {
    private static final Logger LOG = LoggerFactory.getLogger(RaftRequestHandler.class);

    private final RaftServer server;
    private final FolderSync folders;
    private final ReplicationGate replication;

    RaftRequestHandler(RaftServer server, FolderSync folders, StoredLog log) {
        this.server = server;
        this.folders = folders;
        this.replication = new ReplicationGate(server, folders, log);
    }

    /** {@return the reply, or a refusal if Ratis fails. Everything that the reply confirms is on the disk} */
    RaftNettyServerReplyProto answer(RaftNettyServerRequestProto request) {
        RaftNettyServerReplyProto.Builder reply = RaftNettyServerReplyProto.newBuilder();
        try {
            return answer(request, reply).build();
        } catch (IOException | RuntimeException e) {
            LOG.debug("Refused: {}", request.getRaftNettyServerRequestCase(), e);
            return refusal(String.valueOf(e.getMessage()));
        }
    }

    /** {@return a reply that says why a request was not executed} */
    static RaftNettyServerReplyProto refusal(String reason) {
        return RaftNettyServerReplyProto.newBuilder()
                .setExceptionReply(
                        RaftNettyExceptionReplyProto.newBuilder().setException(ByteString.copyFromUtf8(reason)))
                .build();
    }

    private RaftNettyServerReplyProto.Builder answer(
            RaftNettyServerRequestProto request, RaftNettyServerReplyProto.Builder reply) throws IOException {
        return switch (request.getRaftNettyServerRequestCase()) {
            case APPENDENTRIESREQUEST -> reply.setAppendEntriesReply(append(request.getAppendEntriesRequest()));
            case REQUESTVOTEREQUEST -> reply.setRequestVoteReply(vote(request.getRequestVoteRequest()));
            case INSTALLSNAPSHOTREQUEST -> reply.setInstallSnapshotReply(install(request.getInstallSnapshotRequest()));
            case STARTLEADERELECTIONREQUEST ->
                reply.setStartLeaderElectionReply(server.startLeaderElection(request.getStartLeaderElectionRequest()));
            case GROUPLISTREQUEST ->
                reply.setGroupListReply(ClientProtoUtils.toGroupListReplyProto(
                        server.getGroupList(ClientProtoUtils.toGroupListRequest(request.getGroupListRequest()))));
            case GROUPINFOREQUEST ->
                reply.setGroupInfoReply(ClientProtoUtils.toGroupInfoReplyProto(
                        server.getGroupInfo(ClientProtoUtils.toGroupInfoRequest(request.getGroupInfoRequest()))));
            case SETCONFIGURATIONREQUEST ->
                reply.setRaftClientReply(ClientProtoUtils.toRaftClientReplyProto(server.setConfiguration(
                        ClientProtoUtils.toSetConfigurationRequest(request.getSetConfigurationRequest()))));
            default -> {
                // Such a write could contain bytes that are not a log entry, and would stop all nodes.
                LOG.warn("Refused a {} at the Raft port", request.getRaftNettyServerRequestCase());
                throw new IOException("nodes do not send each other this request");
            }
        };
    }

    private AppendEntriesReplyProto append(AppendEntriesRequestProto request) throws IOException {
        return RaftTrace.answering(server, request, replication.append(request));
    }

    private InstallSnapshotReplyProto install(InstallSnapshotRequestProto request) throws IOException {
        return RaftTrace.answering(request, replication.install(request));
    }

    private RequestVoteReplyProto vote(RequestVoteRequestProto request) throws IOException {
        RequestVoteReplyProto reply = server.requestVote(request);
        folders.forceLog(); // a node that loses its vote could vote twice in one term
        return RaftTrace.answering(server, request, reply);
    }
}
