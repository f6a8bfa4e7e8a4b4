package io.holdfast.statemachine.ratis.wire;

import io.holdfast.statemachine.ratis.election.Candidacy;
import io.holdfast.statemachine.ratis.flow.HeartbeatRounds;
import io.holdfast.statemachine.ratis.identity.LogCopy;
import java.io.IOException;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.apache.ratis.client.impl.ClientProtoUtils;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.GroupInfoReplyProto;
import org.apache.ratis.proto.RaftProtos.GroupInfoRequestProto;
import org.apache.ratis.proto.RaftProtos.GroupListReplyProto;
import org.apache.ratis.proto.RaftProtos.GroupListRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyExceptionReplyProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerReplyProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes requests of other nodes to Ratis and returns its replies. Thread safe.
 *
 * <p>These are all requests that reach Ratis. It never checks their recipient or the id of their cluster, so
 * {@link PeerCheck} does that first. The list says what Ratis 3.3.1 does with a request that arrives late.
 *
 * <ul>
 *   <li>{@code AppendEntries}: it checks the term before any change, but stores the entries after it has released its
 *       lock. It forgets all lists of members from the first entry on. See {@link ReplicationGate}.
 *   <li>{@code InstallSnapshot}: it replaces the members in memory and on the disk whatever the term. See
 *       {@link ReplicationGate}.
 *   <li>{@code RequestVote}: it checks the term and that the candidate is a member, under its lock and before any
 *       change. A pre-vote changes neither term nor vote.
 *   <li>{@code StartLeaderElection}: it checks term and leader under its lock. A late copy within the same term causes
 *       an election, which is safe.
 *   <li>{@code SetConfiguration}: it has no term. Ratis compares the ids of the members, which can be equal again
 *       later, so this class also compares the log index of their list.
 *   <li>{@code GroupList} and {@code GroupInfo}, the probes: they change nothing. A probe that asks for a read index
 *       does not reach Ratis.
 * </ul>
 */
final class RaftRequestHandler {
    private static final Logger LOG = LoggerFactory.getLogger(RaftRequestHandler.class);

    private final RaftServer server;
    private final FolderSync folders;
    private final PeerCheck check;
    private final LocalLog local;
    private final ReplicationGate replication;
    private final BooleanSupplier awaitsCommits;
    private final AtomicLong forwardTripNanos;
    private final AtomicBoolean hasBadDisk;
    private final boolean hasEarlierData;
    private final RaftGroupId groupId;
    private final LogCopy copy;
    private final HeartbeatRounds rounds;

    // Guarded by the monitor of the node in Ratis.
    private @Nullable RaftConfiguration examinedMembers;

    RaftRequestHandler(RaftServer server, PeerRpc.Settings settings, PeerCheck check) {
        this.server = server;
        this.folders = settings.folders();
        this.check = check;
        this.copy = settings.copy();
        this.rounds = settings.rounds();
        this.groupId = settings.groupId();
        this.awaitsCommits = settings.awaitsCommits();
        this.forwardTripNanos = settings.forwardTripNanos();
        this.hasEarlierData = settings.hasEarlierData();
        this.hasBadDisk = settings.hasBadDisk();
        this.local = LocalLog.of(server, settings.groupId());
        this.replication = new ReplicationGate(server, local, folders, settings.log());
    }

    ReplicationGate replication() {
        return replication;
    }

    /** {@return the reply, or a refusal if Ratis fails. Everything that the reply confirms is on the disk} */
    RaftNettyServerReplyProto answer(RaftNettyServerRequestProto request) {
        RaftNettyServerReplyProto.Builder reply;
        OptionalLong membersIndex = OptionalLong.empty();
        try {
            check.checkRequest(request, head(request));
            if (request.hasGroupInfoRequest()) {
                // Read first: with a newer index than the members in the reply, an outdated change would be accepted.
                membersIndex = OptionalLong.of(local.membersIndex());
            }
            reply = execute(request);
        } catch (IOException | RuntimeException e) {
            LOG.debug("Refused: {}", request.getRaftNettyServerRequestCase(), e);
            reply = refusal(String.valueOf(e.getMessage())).toBuilder();
        }
        return reply.setUnknownFields(check.header(membersIndex)).build();
    }

    /** {@return a reply that says why a request was not executed} */
    static RaftNettyServerReplyProto refusal(String reason) {
        return RaftNettyServerReplyProto.newBuilder()
                .setExceptionReply(
                        RaftNettyExceptionReplyProto.newBuilder().setException(ByteString.copyFromUtf8(reason)))
                .build();
    }

    private static RaftRpcRequestProto head(RaftNettyServerRequestProto request) throws IOException {
        return switch (request.getRaftNettyServerRequestCase()) {
            case APPENDENTRIESREQUEST -> request.getAppendEntriesRequest().getServerRequest();
            case REQUESTVOTEREQUEST -> request.getRequestVoteRequest().getServerRequest();
            case INSTALLSNAPSHOTREQUEST -> request.getInstallSnapshotRequest().getServerRequest();
            case STARTLEADERELECTIONREQUEST ->
                request.getStartLeaderElectionRequest().getServerRequest();
            case GROUPLISTREQUEST -> request.getGroupListRequest().getRpcRequest();
            case GROUPINFOREQUEST -> request.getGroupInfoRequest().getRpcRequest();
            case SETCONFIGURATIONREQUEST -> request.getSetConfigurationRequest().getRpcRequest();
            default -> {
                // Such a write could contain bytes that are not a log entry, and would stop all nodes.
                LOG.warn("Refused a {} at the Raft port", request.getRaftNettyServerRequestCase());
                throw new IOException("nodes do not send each other this request");
            }
        };
    }

    private RaftNettyServerReplyProto.Builder execute(RaftNettyServerRequestProto request) throws IOException {
        RaftNettyServerReplyProto.Builder reply = RaftNettyServerReplyProto.newBuilder();
        return switch (request.getRaftNettyServerRequestCase()) {
            case APPENDENTRIESREQUEST -> reply.setAppendEntriesReply(append(request.getAppendEntriesRequest()));
            case REQUESTVOTEREQUEST -> reply.setRequestVoteReply(vote(request.getRequestVoteRequest()));
            case INSTALLSNAPSHOTREQUEST -> reply.setInstallSnapshotReply(install(request.getInstallSnapshotRequest()));
            case STARTLEADERELECTIONREQUEST ->
                reply.setStartLeaderElectionReply(server.startLeaderElection(request.getStartLeaderElectionRequest()));
            case GROUPLISTREQUEST -> reply.setGroupListReply(groups(request.getGroupListRequest()));
            case GROUPINFOREQUEST -> reply.setGroupInfoReply(groupInfo(request.getGroupInfoRequest()));
            case SETCONFIGURATIONREQUEST ->
                reply.setRaftClientReply(ClientProtoUtils.toRaftClientReplyProto(changeMembers(request)));
            default -> throw new IllegalStateException("head() has refused this request");
        };
    }

    private GroupListReplyProto groups(GroupListRequestProto request) throws IOException {
        GroupListReplyProto groups = ClientProtoUtils.toGroupListReplyProto(
                server.getGroupList(ClientProtoUtils.toGroupListRequest(request)));
        return hasEarlierData
                ? groups.toBuilder()
                        .setUnknownFields(PeerHeader.WITH_EARLIER_DATA)
                        .build()
                : groups;
    }

    /** A partial copy reports no members, because other nodes would take its old list for the present one. */
    private GroupInfoReplyProto groupInfo(GroupInfoRequestProto request) throws IOException {
        if (PeerHeader.readIndexOf(request).isPresent()) {
            return GroupInfoReplyProto.newBuilder()
                    .setUnknownFields(PeerHeader.readIndex(rounds.readIndex(server.getDivision(groupId))))
                    .build();
        }
        boolean wasPartial = copy.isPartial();
        GroupInfoReplyProto info = ClientProtoUtils.toGroupInfoReplyProto(
                server.getGroupInfo(ClientProtoUtils.toGroupInfoRequest(request)));
        return wasPartial || copy.isPartial()
                ? info.toBuilder()
                        .setConf(RaftConfigurationProto.getDefaultInstance())
                        .build()
                : info;
    }

    private RaftClientReply changeMembers(RaftNettyServerRequestProto request) throws IOException {
        OptionalLong expected =
                PeerHeader.of(request).map(PeerHeader::membersIndex).orElse(OptionalLong.empty());
        long index = local.membersIndex();
        if (expected.orElse(index) != index) {
            throw new IOException("the change is meant for the members of log entry " + expected.getAsLong()
                    + ", but the present ones are those of entry " + index);
        }
        // Not under the lock of Ratis, because it executes the request on another thread.
        return server.setConfiguration(
                ClientProtoUtils.toSetConfigurationRequest(request.getSetConfigurationRequest()));
    }

    private AppendEntriesReplyProto append(AppendEntriesRequestProto received) throws IOException {
        RaftServer.Division node = nodeForLeader(received.getLeaderTerm());
        // The flag "initializing" keeps this node out of elections. The leader may have cleared it because of an
        // earlier copy, which this node has deleted.
        AppendEntriesRequestProto request =
                copy.isPartial() ? received.toBuilder().setInitializing(true).build() : received;
        AppendEntriesReplyProto reply;
        try {
            reply = RaftTrace.answering(server, request, replication.append(request));
        } finally {
            examineMembers(node);
        }
        if (copy.isPartial()
                && request.getEntriesCount() > 0
                && reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS) {
            copy.reach(TermIndex.valueOf(request.getEntriesList().getLast()));
        }
        if (request.getEntriesCount() == 0 && reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS) {
            PeerHeader.forwardTripOf(request).ifPresent(forwardTripNanos::set);
            if (hasBadDisk.get()) {
                return reply.toBuilder()
                        .setUnknownFields(PeerHeader.WITH_BAD_DISK)
                        .build();
            }
        }
        return request.getEntriesCount() > 0 && awaitsCommits.getAsBoolean()
                ? reply.toBuilder()
                        .setUnknownFields(PeerHeader.AWAITING_COMMITS)
                        .build()
                : reply;
    }

    private InstallSnapshotReplyProto install(InstallSnapshotRequestProto request) throws IOException {
        RaftServer.Division node = nodeForLeader(request.getLeaderTerm());
        try {
            InstallSnapshotReplyProto reply = RaftTrace.installing(request, () -> replication.install(request));
            if (reply.getResult() == InstallSnapshotResult.ALREADY_INSTALLED
                    || (request.getSnapshotChunk().getDone() && reply.getResult() == InstallSnapshotResult.SUCCESS)) {
                copy.reach(TermIndex.valueOf(request.getSnapshotChunk().getTermIndex()));
            }
            return reply;
        } finally {
            examineMembers(node);
        }
    }

    private RaftServer.Division nodeForLeader(long term) throws IOException {
        RaftServer.Division node = server.getDivision(groupId); // fails until this node begins to open its log
        if (!Candidacy.hasStarted(node)) {
            // Ratis would store a snapshot without loading it. It may not have read its members either, so
            // examineMembers would pause the elections of a member.
            throw new IOException(RefusedException.BUSY);
        }
        copy.checkLeader(term);
        return node;
    }

    /** A request can change the members even if it fails. */
    @SuppressWarnings("ReferenceEquality") // each change creates a new object
    private void examineMembers(RaftServer.Division node) throws IOException {
        synchronized (node) {
            if (node.getRaftConf() != examinedMembers) {
                examinedMembers = Candidacy.allowOnlyIfMember(node);
            }
        }
    }

    private RequestVoteReplyProto vote(RequestVoteRequestProto request) throws IOException {
        if (copy.isComplete()) {
            Candidacy.allowVotes(server.getDivision(groupId));
        }
        RequestVoteReplyProto reply = server.requestVote(request);
        folders.forceLog(); // a node that loses its vote could vote twice in one term
        return RaftTrace.answering(server, request, reply);
    }
}
