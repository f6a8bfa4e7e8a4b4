package io.holdfast.statemachine.ratis.wire;

import io.holdfast.statemachine.ratis.identity.ClusterId;
import io.holdfast.statemachine.ratis.identity.NodeIdentity;
import java.io.IOException;
import java.util.Collection;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerReplyProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.jspecify.annotations.Nullable;

/**
 * Refuses requests for another node or cluster, and replies from another node than the one that was asked (invariants
 * I1 and I6 in {@code docs/contributors/architecture.md}). Ratis compares only the name of the cluster. Thread safe.
 *
 * <p>Members learn the {@link ClusterId} at different times, because it is made from a log entry:
 *
 * <ul>
 *   <li>A node with the id refuses requests without it, except probes. A sender that has the entry in its log takes the
 *       id from the refusal and repeats its request. A sender without the entry lacks a committed entry, so it cannot
 *       be the leader.
 *   <li>A node without an id takes that of its leader, unless its own data shows that it belongs to another cluster.
 * </ul>
 */
public final class PeerCheck {
    private final RaftServer server;
    private final RaftGroupId groupId;
    private final NodeIdentity identity;
    private final WrongPeers refusals;
    private final String self;
    private volatile @Nullable EncodedHeader lastHeader;

    /** Nearly all messages have the same header. */
    private record EncodedHeader(PeerHeader header, UnknownFieldSet fields) {}

    public PeerCheck(RaftServer server, RaftGroupId groupId, NodeIdentity identity, WrongPeers refusals) {
        this.server = server;
        this.groupId = groupId;
        this.identity = identity;
        this.refusals = refusals;
        this.self = identity.nodeId();
    }

    /** {@return the fields of this node's {@link PeerHeader}} */
    public UnknownFieldSet header(OptionalLong membersIndex) {
        PeerHeader header = new PeerHeader(self, identity.clusterId(), membersIndex);
        EncodedHeader last = lastHeader;
        if (last == null || !last.header.equals(header)) {
            last = new EncodedHeader(header, header.fields(groupId));
            lastHeader = last;
        }
        return last.fields;
    }

    /**
     * Checks a request before Ratis sees it.
     *
     * @param head the part of the request that names sender, recipient and group
     * @throws IOException if the request must be refused
     */
    void checkRequest(RaftNettyServerRequestProto request, RaftRpcRequestProto head) throws IOException {
        Optional<PeerHeader> header = PeerHeader.of(request, identity.clusterId());
        boolean isProbe = request.hasGroupListRequest() || request.hasGroupInfoRequest();
        // In these requests Ratis names the sender by a random number.
        boolean isAnonymous = isProbe || request.hasSetConfigurationRequest();
        String sender = header.map(it -> "node " + it.node())
                .orElse(isAnonymous ? "a node" : "node " + head.getRequestorId().toStringUtf8());
        String recipient = head.getReplyId().toStringUtf8();
        if (!recipient.equals(self)) {
            throw refuse("a request of " + sender + " for " + recipient + " has arrived at " + self);
        }
        if (!head.getRaftGroupId().getId().equals(groupId.toByteString())) {
            if (request.hasGroupListRequest()) {
                return; // the reply tells the sender that the names differ
            }
            throw refuse(sender + " belongs to a cluster with another name than that of " + self);
        }
        Optional<ClusterId> own = identity.clusterId();
        Optional<ClusterId> other = header.flatMap(PeerHeader::clusterId);
        if (other.isPresent()) {
            requireOwnCluster(sender, other.get());
            if (own.isEmpty() && (request.hasAppendEntriesRequest() || request.hasInstallSnapshotRequest())) {
                var unused = server.getDivision(groupId); // a node without data chooses its cluster by probes
                identity.learn(other.get());
            }
        } else if (own.isPresent() && !isProbe) {
            // A member that has not applied the entry with the id yet is no reason for a warning.
            String reason = differentClusters(sender, other);
            throw header.isPresent() && !own.get().isRestored() ? new WrongPeerException(reason) : refuse(reason);
        }
    }

    /**
     * Checks a reply, also a refusal, before it is used.
     *
     * @param asked id of the node to which the request was sent
     * @throws IOException if the reply must be ignored
     */
    public void checkReply(String asked, RaftNettyServerReplyProto reply) throws IOException {
        Optional<PeerHeader> header = PeerHeader.of(reply, identity.clusterId());
        if (header.isEmpty()) {
            if (reply.hasExceptionReply()) {
                return; // a port can refuse a connection before it knows the sender
            }
            throw refuse(tooOld(asked));
        }
        String sender = header.get().node();
        if (!sender.equals(asked)) {
            throw refuse("the Raft address of " + asked + " leads to node " + sender);
        }
        Optional<ClusterId> own = identity.clusterId();
        Optional<ClusterId> other = header.get().clusterId();
        if (other.isPresent()) {
            // Look for a later restore only in replies, never in requests. Finding one stops this node, and anybody
            // with a certificate from the authority can send a probe request.
            identity.meet(asked, other.get(), PeerHeader.isOfRestoredGroup(reply, groupId));
            requireOwnCluster("node " + asked, other.get());
        } else if (own.isPresent() && own.get().isRestored()) {
            // A refusal changes nothing, and a node without data has no id.
            boolean isHarmless = reply.hasExceptionReply()
                    || (reply.hasGroupListReply() && reply.getGroupListReply().getGroupIdCount() == 0);
            if (!isHarmless) {
                throw refuse(differentClusters("node " + asked, other));
            }
        }
    }

    /** {@return why a node of an old version cannot be a peer, and what to do} */
    public static String tooOld(String nodeId) {
        return "node " + nodeId
                + " runs a version that is too old for a rolling upgrade; stop all nodes, and start them"
                + " with the new version";
    }

    /** {@return the same check for each reply of one node, which also passes on its progress notes} */
    ReplyCheck ofRepliesFrom(String asked, Runnable onProgress) {
        return new ReplyCheck() {
            @Override
            public void check(RaftNettyServerReplyProto reply) throws IOException {
                checkReply(asked, reply);
            }

            @Override
            public void progressed() {
                onProgress.run();
            }
        };
    }

    private void requireOwnCluster(String peer, ClusterId other) throws IOException {
        if (identity.clusterId().isEmpty() && !canBecomeOwn(other)) {
            throw refuse(differentClusters(peer, Optional.of(other)));
        }
        if (!identity.clusterId().orElse(other).equals(other)) {
            throw refuse(differentClusters(peer, Optional.of(other)));
        }
    }

    /** Returns whether the data of this node can belong to that cluster. If the log proves it, saves the id. */
    private boolean canBecomeOwn(ClusterId other) throws IOException {
        if (!server.getGroupIds().iterator().hasNext()) {
            return true;
        }
        RaftServer.Division division = server.getDivision(groupId);
        if (other.isRestored()) {
            return false;
        }
        RaftLog log = division.getRaftLog();
        long committed = log.getLastCommittedIndex();
        LogEntryProto entry = log.get(other.index());
        if (entry != null
                && other.equals(ClusterId.ofEntry(
                        other.index(),
                        entry.getStateMachineLogEntry().getLogData().toByteArray()))) {
            identity.learn(other);
            return true;
        }
        Collection<RaftPeer> members = division.getRaftConf().getAllPeers();
        boolean isOnlyMember = members.size() == 1 && division.getRaftConf().getPeer(server.getId()) != null;
        // Another thread can have saved the id meanwhile.
        return (committed < other.index() && !isOnlyMember)
                || identity.clusterId().isPresent();
    }

    private String differentClusters(String peer, Optional<ClusterId> other) {
        return peer + " belongs to " + describe(other) + ", but " + self + " to " + describe(identity.clusterId());
    }

    private static String describe(Optional<ClusterId> id) {
        return id.map(it -> (it.isRestored() ? "the restored cluster " : "the cluster ") + it.value())
                .orElse("a cluster without an id");
    }

    private WrongPeerException refuse(String reason) {
        refusals.report(reason);
        return new WrongPeerException(reason);
    }
}
