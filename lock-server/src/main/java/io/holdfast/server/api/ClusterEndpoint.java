package io.holdfast.server.api;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.Limit;
import io.holdfast.core.view.LimitView;
import io.holdfast.server.access.CallProperties;
import io.holdfast.server.access.Caller;
import io.holdfast.server.api.convert.CommandMapper;
import io.holdfast.server.api.convert.RequestValidator;
import io.holdfast.server.api.convert.ResponseMapper;
import io.holdfast.server.backup.RestoreEpoch;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.server.health.Health;
import io.holdfast.server.membership.AccessReports;
import io.holdfast.server.membership.MemberChanges;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import io.holdfast.server.routing.CallAnswers;
import io.holdfast.server.routing.Cluster;
import io.holdfast.server.routing.HeapRule;
import io.holdfast.server.routing.LeaderRouter;
import io.holdfast.server.routing.LeaderRouter.Operation;
import io.holdfast.server.routing.LocalReads;
import io.holdfast.server.routing.PeerForwarder;
import io.holdfast.server.routing.Retries.Repetition;
import io.holdfast.v1.AddMemberRequest;
import io.holdfast.v1.AddMemberResponse;
import io.holdfast.v1.BackupRequest;
import io.holdfast.v1.BackupResponse;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.GetNodeStatusRequest;
import io.holdfast.v1.GetNodeStatusResponse;
import io.holdfast.v1.ListLimitsRequest;
import io.holdfast.v1.ListLimitsResponse;
import io.holdfast.v1.ListMembersRequest;
import io.holdfast.v1.ListMembersResponse;
import io.holdfast.v1.ListNodeStatusesRequest;
import io.holdfast.v1.ListNodeStatusesResponse;
import io.holdfast.v1.Member;
import io.holdfast.v1.MemberStatus;
import io.holdfast.v1.RemoveMemberRequest;
import io.holdfast.v1.RemoveMemberResponse;
import io.holdfast.v1.SetLimitRequest;
import io.holdfast.v1.SetLimitResponse;
import io.holdfast.v1.TakeSnapshotRequest;
import io.holdfast.v1.TakeSnapshotResponse;
import io.holdfast.v1.TransferLeadershipRequest;
import io.holdfast.v1.TransferLeadershipResponse;
import io.holdfast.v1.Trouble;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/** Implements the gRPC service for the cluster: status, members, leadership, snapshots, backups and limits. */
public final class ClusterEndpoint extends ClusterServiceGrpc.ClusterServiceImplBase {
    private static final long STATUS_TIMEOUT_MILLIS = 1_200;
    private static final Duration DEFAULT_CATCH_UP = Duration.ofMinutes(5);
    private static final long MIN_CATCH_UP_MILLIS = 1_000;
    private static final long MAX_CATCH_UP_MILLIS = Duration.ofHours(1).toMillis();

    private final Identity identity;
    private final Cluster cluster;
    private final ReplicatedStore store;
    private final LeaderRouter router;
    private final LocalReads reads;
    private final PeerForwarder peers;
    private final Operations operations;
    private final BackupSender backups;
    private final CommandMapper commands;
    private final ResponseMapper responses;
    private final StateDigests digests;
    private final MemberChanges changes;

    ClusterEndpoint(
            Identity identity,
            Cluster cluster,
            ReplicatedStore store,
            LeaderRouter router,
            LocalReads reads,
            PeerForwarder peers,
            Operations operations,
            BackupSender backups,
            CommandMapper commands,
            ResponseMapper responses) {
        this.identity = identity;
        this.cluster = cluster;
        this.store = store;
        this.router = router;
        this.reads = reads;
        this.peers = peers;
        this.operations = operations;
        this.backups = backups;
        this.commands = commands;
        this.responses = responses;
        this.changes = new MemberChanges(cluster, store, operations, new AccessReports(cluster, store, router));
        this.digests = new StateDigests(
                query -> reads.readHere(() -> store.readStale(query)), ClusterEndpoint::after, System::nanoTime);
    }

    private static Runnable after(Duration delay, Runnable action) {
        CompletableFuture<Void> run = CompletableFuture.runAsync(
                action, CompletableFuture.delayedExecutor(delay.toNanos(), TimeUnit.NANOSECONDS, Runnable::run));
        return () -> run.cancel(false);
    }

    @Override
    public void getNodeStatus(GetNodeStatusRequest request, StreamObserver<GetNodeStatusResponse> out) {
        boolean isKnown = isCallerKnown();
        CallAnswers.answer(
                ClusterServiceGrpc.getGetNodeStatusMethod(),
                out,
                isKnown && request.getDigest()
                        ? digests.request().thenCompose(state -> reads.readHere(() -> status(state)))
                        : reads.readHere(() -> isKnown ? status() : withoutData(status())));
    }

    /** A node that does not know the permissions yet tells everybody its state, but nothing about the data. */
    private static boolean isCallerKnown() {
        return !Caller.UNKNOWN.equals(CallProperties.ofRequest().caller());
    }

    private static GetNodeStatusResponse withoutData(GetNodeStatusResponse status) {
        return status.toBuilder().clearLeases().clearDigest().build();
    }

    private GetNodeStatusResponse status() {
        return status(store.readStale(table -> StateDigests.Summary.of(table, "")));
    }

    private GetNodeStatusResponse status(Answer<StateDigests.Summary> state) {
        GetNodeStatusResponse.Builder status = GetNodeStatusResponse.newBuilder()
                .setLeases(state.value().leases())
                .setFeatureLevel(state.value().featureLevel())
                .setDigest(state.value().digest());
        Cluster.View view = cluster.view();
        Health health = operations.health();
        String clusterId = cluster.clusterId(); // read before the epoch, so that an id never comes without its epoch
        status.setCluster(identity.cluster())
                .setClusterId(clusterId)
                .setEpoch(RestoreEpoch.ofCluster(cluster.restoredIndex()))
                .setNodeId(identity.nodeId())
                .setVersion(identity.version())
                .setRole(GetNodeStatusResponse.Role.valueOf(view.role().name()))
                .setTerm(view.term())
                .setLeaderId(view.leaderId().orElse(""))
                .setLeaderReady(view.isLeaderReady())
                .setWaiting(view.waiting().orElse(""))
                .setAppliedIndex(state.appliedIndex())
                .setLeaseTime(state.leaseTimeNanos())
                .setFeatureLevelKnown(identity.maxFeatureLevel())
                .setServing(health.isServing())
                .setDataFolder(health.dataFolder())
                .setHeapMib(Runtime.getRuntime().maxMemory() >> 20)
                .setWallClockMs(System.currentTimeMillis())
                .setMonotonicNs(System.nanoTime())
                .setCertificateExpiresMs(
                        health.certificateExpires().map(Instant::toEpochMilli).orElse(0L))
                .addAllMembers(members(view.members()));
        status.getMembersBuilderList().forEach(it -> it.setHttpPort(operations.httpPortOf(it.getNodeId())));
        Operations.Commits commits = operations.commits();
        status.setCommits(commits.count()).setCommitNs(commits.nanos());
        health.diskFreeBytes().ifPresent(status::setDiskFreeBytes);
        operations.priority(health).ifPresent(it -> {
            status.setPriority(it.priority())
                    .setLeadershipObstacle(it.obstacle().orElse(""));
            it.nextAttempt().ifPresent(time -> status.setLeadershipAttemptMs(time.toMillis()));
        });
        health.troubles()
                .forEach(trouble -> status.addTroubles(Trouble.newBuilder()
                        .setKind(Trouble.Kind.valueOf(trouble.kind().name()))
                        .setMessage(trouble.message())));
        return status.build();
    }

    @Override
    public void listNodeStatuses(ListNodeStatusesRequest request, StreamObserver<ListNodeStatusesResponse> out) {
        CallAnswers.answer(
                ClusterServiceGrpc.getListNodeStatusesMethod(),
                out,
                memberStatuses(isCallerKnown())
                        .thenApply(it -> ListNodeStatusesResponse.newBuilder()
                                .addAllMembers(it)
                                .build()));
    }

    private CompletableFuture<List<MemberStatus>> memberStatuses(boolean withData) {
        List<CompletableFuture<MemberStatus>> statuses = cluster.view().members().stream()
                .sorted(Comparator.comparing(Cluster.Member::id))
                .map(it -> memberStatus(it, withData))
                .toList();
        return CompletableFuture.allOf(statuses.toArray(CompletableFuture[]::new))
                .thenApply(
                        done -> statuses.stream().map(CompletableFuture::join).toList());
    }

    /** {@return the state of a member, or the reason why it is unknown; never fails} */
    private CompletableFuture<MemberStatus> memberStatus(Cluster.Member member, boolean withData) {
        MemberStatus.Builder answer = MemberStatus.newBuilder().setMember(member(member));
        CompletionStage<GetNodeStatusResponse> status =
                member.id().equals(identity.nodeId()) ? reads.readHere(() -> status()) : peers.status(member);
        return status.toCompletableFuture()
                .copy()
                .orTimeout(STATUS_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .handle((found, failure) -> failure == null
                        ? answer.setStatus(withData ? found : withoutData(found))
                                .build()
                        : answer.setError(reason(member, failure)).build());
    }

    private static String reason(Cluster.Member member, Throwable failure) {
        return switch (StatusMapper.reason(failure).orElse(ErrorReason.OUTCOME_UNKNOWN)) {
            case NO_LEADER -> "cannot connect to " + member.endpoint();
            case OUTCOME_UNKNOWN -> "no answer from " + member.endpoint();
            default -> String.valueOf(failure.getMessage());
        };
    }

    /** Reads the lock table first: this proves that the node still leads, and therefore knows the members. */
    @Override
    public void listMembers(ListMembersRequest request, StreamObserver<ListMembersResponse> out) {
        router.read(
                ClusterServiceGrpc.getListMembersMethod(),
                request,
                out,
                it -> LockTable::appliedIndex,
                (Answer<Long> answer) -> {
                    Cluster.View view = cluster.view();
                    return ListMembersResponse.newBuilder()
                            .addAllMembers(members(view.members()))
                            .setLeaderId(view.leaderId().orElse(""))
                            .setTerm(view.term())
                            .setHeader(responses.header(answer))
                            .build();
                });
    }

    @Override
    public void addMember(AddMemberRequest request, StreamObserver<AddMemberResponse> out) {
        router.route(ClusterServiceGrpc.getAddMemberMethod(), request, out, properties -> {
            RequestValidator fields = new RequestValidator();
            fields.nodeId("node_id", request.getNodeId());
            fields.hostPort("endpoint", request.getEndpoint());
            fields.hostPort("raft_address", request.getRaftAddress());
            fields.require(
                    request.getEndpoint().isEmpty() || !request.getEndpoint().equals(request.getRaftAddress()),
                    "raft_address",
                    "the same as endpoint",
                    "another address");
            if (request.getCatchUpMs() != 0) {
                fields.inRange("catch_up_ms", request.getCatchUpMs(), MIN_CATCH_UP_MILLIS, MAX_CATCH_UP_MILLIS, " ms");
            }
            fields.require(
                    request.getKey().isEmpty()
                            || (request.getIsInvitation() && request.getKey().matches("[0-9a-f]{64}")),
                    "key",
                    "'" + request.getKey() + "'",
                    "empty, or with is_invitation 64 digits 0-9 and a-f");
            fields.done();
            Cluster.Member member =
                    new Cluster.Member(request.getNodeId(), request.getEndpoint(), request.getRaftAddress());
            Duration catchUp =
                    request.getCatchUpMs() == 0 ? DEFAULT_CATCH_UP : Duration.ofMillis(request.getCatchUpMs());
            return new Operation<>(
                    Repetition.WITHOUT_EFFECT,
                    catchUp,
                    limit -> (request.getIsInvitation()
                                    ? changes.invite(
                                            member,
                                            Optional.of(request.getKey()).filter(it -> !it.isEmpty()))
                                    : changes.add(member, limit))
                            .thenApply(it -> AddMemberResponse.newBuilder()
                                    .addAllMembers(members(it))
                                    .build()));
        });
    }

    @Override
    public void removeMember(RemoveMemberRequest request, StreamObserver<RemoveMemberResponse> out) {
        router.route(ClusterServiceGrpc.getRemoveMemberMethod(), request, out, properties -> {
            RequestValidator fields = new RequestValidator();
            fields.nodeId("node_id", request.getNodeId());
            fields.done();
            return Operation.write(() -> changes.remove(request.getNodeId())
                    .thenApply(it -> RemoveMemberResponse.newBuilder()
                            .addAllMembers(members(it))
                            .build()));
        });
    }

    @Override
    public void transferLeadership(TransferLeadershipRequest request, StreamObserver<TransferLeadershipResponse> out) {
        router.route(ClusterServiceGrpc.getTransferLeadershipMethod(), request, out, properties -> {
            RequestValidator fields = new RequestValidator();
            if (!request.getNodeId().isEmpty()) {
                fields.nodeId("node_id", request.getNodeId());
            }
            if (!request.getIfLeaderId().isEmpty()) {
                fields.nodeId("if_leader_id", request.getIfLeaderId());
            }
            fields.done();
            return Operation.write(() -> transfer(request)
                    .thenApply(it -> TransferLeadershipResponse.newBuilder()
                            .setLeaderId(it)
                            .build()));
        });
    }

    private CompletionStage<String> transfer(TransferLeadershipRequest request) {
        String from = request.getIfLeaderId();
        return from.isEmpty() || from.equals(identity.nodeId())
                ? operations.transferLeadership(Optional.of(request.getNodeId()).filter(it -> !it.isEmpty()))
                : CompletableFuture.completedFuture(identity.nodeId()); // an earlier attempt succeeded
    }

    @Override
    public void takeSnapshot(TakeSnapshotRequest request, StreamObserver<TakeSnapshotResponse> out) {
        CallAnswers.answer(
                ClusterServiceGrpc.getTakeSnapshotMethod(),
                out,
                operations
                        .takeSnapshot()
                        .thenApply(snapshot -> TakeSnapshotResponse.newBuilder()
                                .setNodeId(identity.nodeId())
                                .setTerm(snapshot.term())
                                .setIndex(snapshot.index())
                                .setTaken(snapshot.isNew())
                                .setBytes(snapshot.bytes())
                                .build()));
    }

    @Override
    public void backup(BackupRequest request, StreamObserver<BackupResponse> out) {
        backups.send((ServerCallStreamObserver<BackupResponse>) out);
    }

    @Override
    public void listLimits(ListLimitsRequest request, StreamObserver<ListLimitsResponse> out) {
        router.read(ClusterServiceGrpc.getListLimitsMethod(), request, out, it -> LockTable::limits, this::limits);
    }

    private ListLimitsResponse limits(Answer<List<LimitView>> answer) {
        ListLimitsResponse.Builder response = ListLimitsResponse.newBuilder().setHeader(responses.header(answer));
        for (LimitView view : answer.value()) {
            io.holdfast.v1.Limit.Builder limit = response.addLimitsBuilder()
                    .setName(io.holdfast.v1.Limit.Name.valueOf(view.limit().name()))
                    .setMost(view.most())
                    .setUsual(view.usual())
                    .setHighest(view.limit().highest());
            view.used().ifPresent(limit::setUsed);
            String fullest = view.fullest().orElse("");
            switch (view.limit()) {
                case SESSIONS_PER_PRINCIPAL, LOCKS_PER_PRINCIPAL, STORE_PERCENT_PER_PRINCIPAL ->
                    limit.setFullestPrincipal(fullest);
                default -> limit.setFullestNamespace(fullest);
            }
        }
        return response.build();
    }

    @Override
    public void setLimit(SetLimitRequest request, StreamObserver<SetLimitResponse> out) {
        router.route(ClusterServiceGrpc.getSetLimitMethod(), request, out, properties -> {
            Command.SetLimit command = commands.setLimit(request);
            return Operation.write(() -> checkHeaps(command)
                    .thenCompose(checked -> router.submitHere(command, properties))
                    .thenApply(responses::limitSet));
        });
    }

    /** Asks all members for their heaps if a command raises the limit for memory. A lower limit is always possible. */
    private CompletionStage<?> checkHeaps(Command.SetLimit command) {
        if (command.limit() != Limit.STORE_MIB
                || command.most() <= store.readStale(LockTable::storeMib).value()) {
            return CompletableFuture.completedFuture(true);
        }
        return memberStatuses(false).thenAccept(members -> requireHeaps(command.most(), members));
    }

    /** Refuses a limit for memory unless each member has said that its heap holds it. */
    static void requireHeaps(int storeMib, List<MemberStatus> members) {
        MemberStatus smallest = members.stream()
                .filter(MemberStatus::hasStatus)
                .min(Comparator.comparingLong(it -> it.getStatus().getHeapMib()))
                .orElse(null);
        long heapMib = smallest == null ? 0 : smallest.getStatus().getHeapMib();
        if (smallest != null && storeMib > HeapRule.largestStore(heapMib)) {
            throw ApiException.because(
                    ErrorReason.INVALID_FIELD,
                    "store-mib is " + storeMib + "; it must be at most " + HeapRule.largestStore(heapMib)
                            + ", because node " + smallest.getMember().getNodeId() + " has a heap of " + heapMib
                            + " MiB. First restart each node with HOLDFAST_SERVER_OPTS=-Xmx"
                            + HeapRule.heapFor(storeMib) + "m");
        }
        for (MemberStatus member : members) {
            if (!member.hasStatus()) {
                throw ApiException.because(
                        ErrorReason.MEMBER_NOT_READY,
                        "store-mib was not raised, because the heap of node "
                                + member.getMember().getNodeId() + " is not known: " + member.getError()
                                + ". Start that node, or remove it from the cluster");
            }
        }
    }

    private static List<Member> members(List<Cluster.Member> members) {
        return members.stream().map(ClusterEndpoint::member).toList();
    }

    private static Member member(Cluster.Member member) {
        return Member.newBuilder()
                .setNodeId(member.id())
                .setEndpoint(member.endpoint())
                .setRaftAddress(member.raftAddress())
                .build();
    }
}
