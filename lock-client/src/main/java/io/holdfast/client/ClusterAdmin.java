package io.holdfast.client;

import io.grpc.MethodDescriptor;
import io.holdfast.client.internal.admin.BackupStream;
import io.holdfast.client.internal.admin.ClusterSurvey;
import io.holdfast.client.internal.connect.KnownCluster;
import io.holdfast.client.internal.connect.RequestTags;
import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.internal.protocol.RequestFields;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.v1.AddMemberRequest;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.Limit;
import io.holdfast.v1.ListLimitsRequest;
import io.holdfast.v1.ListLimitsResponse;
import io.holdfast.v1.ListMembersRequest;
import io.holdfast.v1.ListMembersResponse;
import io.holdfast.v1.Member;
import io.holdfast.v1.RemoveMemberRequest;
import io.holdfast.v1.SetLimitRequest;
import io.holdfast.v1.SetLimitResponse;
import io.holdfast.v1.TakeSnapshotRequest;
import io.holdfast.v1.TakeSnapshotResponse;
import io.holdfast.v1.TransferLeadershipRequest;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Predicate;

/**
 * Operations for administrators of a cluster. Thread safe; calls block.
 *
 * <p>If a node refuses an operation, the call throws {@link HoldfastException.OperationRefused}, and nothing has
 * changed.
 */
public final class ClusterAdmin {
    /** A node needs less to transfer leadership or to change the members. */
    private static final Duration CHANGE_TIME = Duration.ofSeconds(6);

    private static final Duration SNAPSHOT_LIMIT = Duration.ofMinutes(10);

    private final Router router;
    private final ClientClock clock;

    ClusterAdmin(Router router, ClientClock clock) {
        this.router = router;
        this.clock = clock;
    }

    /** {@return the principals and their permissions} */
    public AccessAdmin access() {
        return new AccessAdmin(router);
    }

    /** Receives the progress of a backup. */
    public interface Progress {
        /**
         * Reports that more bytes have arrived.
         *
         * @param bytes the total so far
         * @param contentBytes the size of the whole backup before compression
         */
        void received(long bytes, long contentBytes);
    }

    /**
     * Returns the identity of the cluster, for {@link ClientBuilder#clusterIdentity}.
     *
     * @return 16 hexadecimal digits; empty if a new cluster has none yet
     * @throws HoldfastException if no node answers in time
     * @throws InterruptedException if the thread is interrupted
     */
    public String identity() throws InterruptedException {
        router.search().meet(router.timeout());
        return KnownCluster.identityOf(router.cluster().clusterId());
    }

    /**
     * Returns the members, as the leader knows them.
     *
     * @return the members
     * @throws HoldfastException if no leader answers in time
     * @throws InterruptedException if the thread is interrupted
     */
    public Members members() throws InterruptedException {
        ListMembersResponse response =
                router.call(ClusterServiceGrpc.getListMembersMethod(), ListMembersRequest.getDefaultInstance());
        return new Members(
                members(response.getMembersList()),
                Optional.of(response.getLeaderId()).filter(id -> !id.isEmpty()),
                response.getTerm());
    }

    /**
     * Adds a member, and waits until it has received the log. Its node must already run, with an empty data folder.
     *
     * @param member the member
     * @param catchUp how long that may take, 1 s to 1 h
     * @return the members, including the new one
     * @throws HoldfastException.OperationRefused if it cannot be added
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted; the member may be added nevertheless
     */
    public List<MemberInfo> addMember(MemberInfo member, Duration catchUp) throws InterruptedException {
        Members before = members();
        AddMemberRequest request = AddMemberRequest.newBuilder()
                .setNodeId(RequestFields.text("node_id", member.id()))
                .setEndpoint(RequestFields.text("endpoint", member.endpoint()))
                .setRaftAddress(RequestFields.text("raft_address", member.raftAddress()))
                .setCatchUpMs(catchUp.toMillis())
                .build();
        try {
            return members(change(ClusterServiceGrpc.getAddMemberMethod(), request, catchUp)
                    .getMembersList());
        } catch (HoldfastException.OperationRefused e) {
            // An earlier attempt whose response was lost may have added it.
            boolean isRepeated =
                    e.reason().equals("ALREADY_MEMBER") && !before.members().contains(member);
            return afterRefusal(e, isRepeated, now -> now.contains(member));
        }
    }

    /**
     * Invites a member. The leader adds the member as soon as its node runs with an empty data folder. The invitation
     * does not expire.
     *
     * @param member the member
     * @param key the SHA-256 hash of the public key in its certificate, in hexadecimal digits; empty without TLS
     * @throws HoldfastException.OperationRefused if another member has its id or one of its addresses
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted; the member may be invited nevertheless
     */
    public void inviteMember(MemberInfo member, Optional<String> key) throws InterruptedException {
        AddMemberRequest request = AddMemberRequest.newBuilder()
                .setNodeId(RequestFields.text("node_id", member.id()))
                .setEndpoint(RequestFields.text("endpoint", member.endpoint()))
                .setRaftAddress(RequestFields.text("raft_address", member.raftAddress()))
                .setIsInvitation(true)
                .setKey(RequestFields.text("key", key.orElse("")))
                .build();
        var _ = change(ClusterServiceGrpc.getAddMemberMethod(), request, CHANGE_TIME);
    }

    /**
     * Removes a member or an invited node. Its node then stops. A repetition changes nothing.
     *
     * @param nodeId the member
     * @return the remaining members
     * @throws HoldfastException.OperationRefused if it cannot be removed
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted; the member may be removed nevertheless
     */
    public List<MemberInfo> removeMember(String nodeId) throws InterruptedException {
        Members before = members();
        RemoveMemberRequest request = RemoveMemberRequest.newBuilder()
                .setNodeId(RequestFields.text("node_id", nodeId))
                .build();
        try {
            return members(change(ClusterServiceGrpc.getRemoveMemberMethod(), request, CHANGE_TIME)
                    .getMembersList());
        } catch (HoldfastException.OperationRefused e) {
            boolean isRepeated =
                    e.reason().equals("NO_SUCH_MEMBER") && before.member(nodeId).isPresent();
            return afterRefusal(
                    e, isRepeated, now -> now.stream().noneMatch(it -> it.id().equals(nodeId)));
        }
    }

    private <Q, R> R change(MethodDescriptor<Q, R> method, Q request, Duration time) throws InterruptedException {
        return router.call(method, request, time.toNanos(), router.timeout()).response();
    }

    /** Returns the members if an earlier attempt seems to have made the change. */
    private List<MemberInfo> afterRefusal(
            HoldfastException.OperationRefused refusal, boolean isRepeated, Predicate<List<MemberInfo>> isChanged)
            throws InterruptedException {
        List<MemberInfo> now = isRepeated ? members().members() : List.of();
        if (isRepeated && isChanged.test(now)) {
            return now;
        }
        throw refusal;
    }

    /**
     * Transfers leadership to another member.
     *
     * @param nodeId the next leader; empty for the member with the most complete log
     * @return the id of the new leader
     * @throws HoldfastException.OperationRefused if leadership cannot be transferred
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public String transferLeadership(Optional<String> nodeId) throws InterruptedException {
        TransferLeadershipRequest request = TransferLeadershipRequest.newBuilder()
                .setNodeId(RequestFields.text("node_id", nodeId.orElse("")))
                .setIfLeaderId(members().leader().orElse(""))
                .build();
        return change(ClusterServiceGrpc.getTransferLeadershipMethod(), request, CHANGE_TIME)
                .getLeaderId();
    }

    /**
     * Lists the limits of the cluster, and how much of each is used.
     *
     * @return all limits that can be changed
     * @throws HoldfastException if no leader answers in time
     * @throws InterruptedException if the thread is interrupted
     */
    public List<LimitInfo> limits() throws InterruptedException {
        return router
                .callLeader(
                        ClusterServiceGrpc.getListLimitsMethod(),
                        ListLimitsRequest.getDefaultInstance(),
                        ListLimitsResponse::getHeader)
                .getLimitsList()
                .stream()
                .filter(it -> it.getName() != Limit.Name.UNRECOGNIZED) // a limit of a later version
                .map(ClusterAdmin::limit)
                .toList();
    }

    private static LimitInfo limit(Limit limit) {
        return new LimitInfo(
                name(limit.getName()),
                limit.getMost(),
                limit.getUsual(),
                limit.getHighest(),
                limit.hasUsed() ? OptionalInt.of(limit.getUsed()) : OptionalInt.empty(),
                Optional.of(limit.getFullestNamespace()).filter(it -> !it.isEmpty()),
                Optional.of(limit.getFullestPrincipal()).filter(it -> !it.isEmpty()));
    }

    private static String name(Limit.Name name) {
        return name.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /**
     * Sets a limit of the cluster. It affects only new locks, sessions or waiting clients.
     *
     * @param name for example {@code locks-per-namespace}; {@link #limits} lists all names
     * @param most the new value; 0 refuses everything new
     * @return the value after this call, which differs if another administrator has changed it again
     * @throws HoldfastException.InvalidArgument if there is no such limit, or the value is not permitted
     * @throws HoldfastException if no leader answers in time
     * @throws InterruptedException if the thread is interrupted; the limit may be set nevertheless
     */
    public int setLimit(String name, int most) throws InterruptedException {
        Limit.Name limit = Arrays.stream(Limit.Name.values())
                .filter(it -> it != Limit.Name.NAME_UNSPECIFIED && it != Limit.Name.UNRECOGNIZED)
                .filter(it -> name(it).equals(name.toLowerCase(Locale.ROOT).replace('_', '-')))
                .findFirst()
                .orElseThrow(() -> new HoldfastException.InvalidArgument(
                        "limit", "there is no limit " + name + "; 'limits' lists all limits"));
        SetLimitRequest.Builder request =
                SetLimitRequest.newBuilder().setName(limit).setMost(most);
        return new RequestTags(router)
                .with(tag -> router.callLeader(
                        ClusterServiceGrpc.getSetLimitMethod(),
                        request.setTag(tag).build(),
                        SetLimitResponse::getHeader))
                .getMost();
    }

    /**
     * Asks all known nodes for their status. Needs no leader. Faster than {@link HoldfastClient#clusterStatus}, because
     * it does not request digests.
     *
     * @return the nodes
     */
    public ClusterStatus nodes() {
        return new ClusterSurvey(router, clock).withoutDigests();
    }

    /**
     * Tells a node to take a snapshot. Needs no leader.
     *
     * @param nodeId the node
     * @return the snapshot
     * @throws HoldfastException.OperationRefused if the node is not a member, or cannot take a snapshot
     * @throws HoldfastException if the node does not answer in time
     * @throws InterruptedException if the thread is interrupted; the snapshot may be taken nevertheless
     */
    public SnapshotInfo takeSnapshot(String nodeId) throws InterruptedException {
        TakeSnapshotResponse response = router.callNode(
                new ClusterSurvey(router, clock).endpointOf(nodeId),
                ClusterServiceGrpc.getTakeSnapshotMethod(),
                TakeSnapshotRequest.getDefaultInstance(),
                SNAPSHOT_LIMIT);
        return new SnapshotInfo(
                response.getNodeId(),
                response.getTerm(),
                response.getIndex(),
                response.getTaken(),
                response.getBytes());
    }

    /**
     * Receives a backup of the whole state from one node. Needs no leader. If this method returns, the backup is
     * complete and unchanged.
     *
     * @param nodeId the node; empty for a follower, or the leader if no follower answers
     * @param out receives the file, and stays open
     * @param progress receives the progress
     * @return what the backup contains
     * @throws HoldfastException.OperationRefused if the node is not a member, or cannot make a backup
     * @throws HoldfastException if no node answers, or the backup is incomplete
     * @throws IOException if {@code out} fails
     * @throws InterruptedException if the thread is interrupted
     */
    public BackupInfo backup(Optional<String> nodeId, OutputStream out, Progress progress)
            throws IOException, InterruptedException {
        ClusterSurvey survey = new ClusterSurvey(router, clock);
        String endpoint = nodeId.isPresent() ? survey.endpointOf(nodeId.get()) : survey.endpointForBackup();
        return new BackupStream(endpoint, out, progress::received).receive(router.channel(endpoint));
    }

    private static List<MemberInfo> members(List<Member> members) {
        return members.stream()
                .map(it -> new MemberInfo(it.getNodeId(), it.getEndpoint(), it.getRaftAddress()))
                .toList();
    }
}
