package io.holdfast.server.routing;

import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.holdfast.server.access.RequestProperties;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.server.health.RequestProbe;
import io.holdfast.server.routing.Retries.Repetition;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.GetNodeStatusRequest;
import io.holdfast.v1.ListMembersRequest;
import io.holdfast.v1.ListMembersResponse;
import io.holdfast.v1.TransferLeadershipRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;

/**
 * The requests that a node makes itself to check and to move the leadership.
 *
 * <p>Those of a {@link RequestProbe} go through the router, like those of a client. Each is a linearizable read, which
 * passes the proposer of the leader and writes nothing to the log. Nodes of all versions know its method.
 */
public final class NodeRequests implements RequestProbe.Path {

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);

    private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(10);

    private final LeaderRouter router;
    private final Cluster cluster;
    private final LongSupplier commits;

    // Only for the thread that polls the probe.
    private long lastCommits;

    /**
     * Creates it for one node.
     *
     * @param commits counts the log entries that this node has committed as the leader
     */
    public NodeRequests(LeaderRouter router, Cluster cluster, LongSupplier commits) {
        this.router = router;
        this.cluster = cluster;
        this.commits = commits;
    }

    /** The router does not count the commands of ports, but each of them needs a commit. */
    @Override
    public boolean takeSuccess() {
        long before = lastCommits;
        lastCommits = commits.getAsLong();
        return router.takeSuccess() || lastCommits != before;
    }

    @Override
    public CompletionStage<Optional<RequestProbe.Failure>> send(Duration timeout) {
        return router.readIndex(
                        new ForwardedRequest<>(
                                ClusterServiceGrpc.getListMembersMethod(),
                                ListMembersRequest.getDefaultInstance(),
                                RequestProperties.OF_NODE.withTimeout(timeout),
                                /* isOnStream= */ false),
                        Repetition.READ,
                        index -> ListMembersResponse.getDefaultInstance())
                .handle((response, error) -> error == null ? Optional.empty() : failure(error));
    }

    /** A refusal because of load shows that the path works. */
    private static Optional<RequestProbe.Failure> failure(Throwable error) {
        ErrorReason reason = StatusMapper.reason(error).orElse(ErrorReason.OUTCOME_UNKNOWN);
        String cause = String.valueOf(Status.fromThrowable(error).getDescription());
        return reason == ErrorReason.OVERLOADED
                ? Optional.empty()
                : Optional.of(new RequestProbe.Failure(cause, reason != ErrorReason.OUTCOME_UNKNOWN));
    }

    @Override
    public CompletionStage<Boolean> isLeaderServing(Duration timeout) {
        Cluster.View view = cluster.view();
        Optional<Cluster.Member> leader = view.leader().filter(it -> view.role() != Cluster.Role.LEADER);
        return leader.isEmpty()
                ? CompletableFuture.completedFuture(false)
                : router.ask(
                                leader.get(),
                                HealthGrpc.getCheckMethod(),
                                HealthCheckRequest.getDefaultInstance(),
                                timeout)
                        .handle((answer, failure) -> failure == null && answer.getStatus() == ServingStatus.SERVING);
    }

    /**
     * Asks the leader to transfer its leadership to this node.
     *
     * @return why the leader has started no transfer; empty if this node leads now. Fails if one may have been started
     */
    public CompletionStage<Optional<String>> askForLeadership(String ownId) {
        Optional<Cluster.Member> leader = cluster.view().leader();
        if (leader.isEmpty()) {
            return CompletableFuture.completedFuture(Optional.of("no leader is known"));
        }
        return router.ask(
                        leader.get(),
                        ClusterServiceGrpc.getTransferLeadershipMethod(),
                        TransferLeadershipRequest.newBuilder()
                                .setNodeId(ownId)
                                .setIfLeaderId(leader.get().id())
                                .build(),
                        TRANSFER_TIMEOUT)
                .thenApply(response -> Optional.<String>empty())
                .exceptionallyCompose(failure -> isHarmless(failure)
                        ? CompletableFuture.completedFuture(Optional.of(message(failure)))
                        : CompletableFuture.failedFuture(failure));
    }

    private static boolean isHarmless(Throwable failure) {
        return StatusMapper.isTransferNotStarted(failure)
                || StatusMapper.reason(failure)
                        .filter(it -> it == ErrorReason.CHANGE_UNDER_WAY || it == ErrorReason.NO_LEADER)
                        .isPresent();
    }

    private static String message(Throwable failure) {
        return String.valueOf(StatusMapper.of(
                        failure,
                        ClusterServiceGrpc.getTransferLeadershipMethod().getFullMethodName())
                .getStatus()
                .getDescription());
    }

    /**
     * Connects to the client port of a member, as this node will if that member becomes the leader.
     *
     * @return why that has failed; empty if a request was sent, however late its answer is
     */
    public CompletionStage<Optional<String>> connectTo(String memberId) {
        Optional<Cluster.Member> member = cluster.view().members().stream()
                .filter(it -> it.id().equals(memberId))
                .findFirst();
        if (member.isEmpty()) {
            return CompletableFuture.completedFuture(Optional.empty()); // it is being added
        }
        return router.ask(
                        member.get(),
                        ClusterServiceGrpc.getGetNodeStatusMethod(),
                        GetNodeStatusRequest.getDefaultInstance(),
                        CONNECT_TIMEOUT)
                .handle((status, failure) -> failure instanceof ApiException refusal
                                && StatusMapper.reason(refusal).equals(Optional.of(ErrorReason.NO_LEADER))
                        ? Optional.of(String.valueOf(refusal.getMessage()))
                        : Optional.empty());
    }
}
