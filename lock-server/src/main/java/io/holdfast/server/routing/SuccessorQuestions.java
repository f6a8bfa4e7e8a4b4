package io.holdfast.server.routing;

import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCalls;
import io.holdfast.internal.v1.ReachRequest;
import io.holdfast.internal.v1.ReachResponse;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.health.Trouble;
import io.holdfast.server.leadership.MemberState;
import io.holdfast.server.leadership.Successors;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.GetNodeStatusResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** Sends the questions of {@link Successors} to other members, and answers theirs. Thread safe. */
public final class SuccessorQuestions implements Successors.Questions, BindableService {
    private static final String SERVICE = "holdfast.internal.v1.Members";

    private static final MethodDescriptor<ReachRequest, ReachResponse> REACH = MethodDescriptor.newBuilder(
                    ProtoUtils.marshaller(ReachRequest.getDefaultInstance()),
                    ProtoUtils.marshaller(ReachResponse.getDefaultInstance()))
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName(MethodDescriptor.generateFullMethodName(SERVICE, "Reach"))
            .build();

    // A member waits 2 s for a Raft port, and 1 s for a client port.
    private static final Duration RAFT_PORTS_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration CLIENT_PORT_TIMEOUT = Duration.ofMillis(1_500);

    private final String ownId;
    private final Cluster cluster;
    private final LeaderPath path;
    private final BooleanSupplier isServing;
    private final Function<Collection<String>, CompletionStage<Map<String, String>>> tryRaftPorts;

    /**
     * Creates it for one node.
     *
     * @param isServing tells whether this node is ready
     * @param tryRaftPorts returns why this node cannot reach members, by their id
     */
    public SuccessorQuestions(
            String ownId,
            Cluster cluster,
            LeaderPath path,
            BooleanSupplier isServing,
            Function<Collection<String>, CompletionStage<Map<String, String>>> tryRaftPorts) {
        this.ownId = ownId;
        this.cluster = cluster;
        this.path = path;
        this.isServing = isServing;
        this.tryRaftPorts = tryRaftPorts;
    }

    // ---- at the leader

    @Override
    public CompletionStage<MemberState> stateOf(String nodeId) {
        return member(nodeId).thenCompose(path.peers()::status).thenApply(SuccessorQuestions::state);
    }

    private static MemberState state(GetNodeStatusResponse status) {
        List<Trouble> troubles = status.getTroublesList().stream()
                .flatMap(trouble -> Arrays.stream(Trouble.Kind.values())
                        .filter(kind -> kind.name().equals(trouble.getKind().name()))
                        .map(kind -> new Trouble(kind, trouble.getMessage())))
                .toList();
        return new MemberState(
                status.getAppliedIndex(),
                status.getServing(),
                troubles,
                status.getCertificateExpiresMs() != 0 && status.getCertificateExpiresMs() < status.getWallClockMs());
    }

    @Override
    public CompletionStage<List<String>> tryRaftPorts(String nodeId, Set<String> members) {
        return ask(nodeId, ReachRequest.newBuilder().addAllRaftPorts(members).build(), RAFT_PORTS_TIMEOUT);
    }

    @Override
    public CompletionStage<List<String>> tryClientPort(String nodeId, String member) {
        return ask(nodeId, ReachRequest.newBuilder().addClientPorts(member).build(), CLIENT_PORT_TIMEOUT);
    }

    private CompletionStage<List<String>> ask(String nodeId, ReachRequest request, Duration timeout) {
        return member(nodeId)
                .thenCompose(member -> path.router().ask(member, REACH, request, timeout))
                .thenApply(ReachResponse::getFailuresList);
    }

    private CompletionStage<Cluster.Member> member(String nodeId) {
        return cluster.view().members().stream()
                .filter(it -> it.id().equals(nodeId))
                .findFirst()
                .map(CompletableFuture::completedFuture)
                .orElseGet(() -> CompletableFuture.failedFuture(
                        ApiException.because(ErrorReason.NO_SUCH_MEMBER, "no member has the id " + nodeId)));
    }

    // ---- at the other members

    @Override
    public ServerServiceDefinition bindService() {
        return ServerServiceDefinition.builder(SERVICE)
                .addMethod(
                        REACH,
                        ServerCalls.asyncUnaryCall((request, out) -> CallAnswers.answer(REACH, out, reach(request))))
                .build();
    }

    private CompletionStage<ReachResponse> reach(ReachRequest request) {
        CompletionStage<List<String>> failures = request.getRaftPortsCount() == 0
                ? CompletableFuture.completedFuture(List.of())
                : tryRaftPorts
                        .apply(request.getRaftPortsList())
                        .thenApply(causes -> causes.entrySet().stream()
                                .map(it -> cannotReach("Raft", it.getKey(), it.getValue()))
                                .toList());
        for (Cluster.Member member : cluster.view().members()) {
            if (request.getClientPortsList().contains(member.id()) && isServing.getAsBoolean()) {
                failures = failures.thenCombine(tryOwnWayTo(member), (some, more) -> {
                    List<String> all = new ArrayList<>(some);
                    all.addAll(more);
                    return all;
                });
            }
        }
        return failures.thenApply(
                it -> ReachResponse.newBuilder().addAllFailures(it).build());
    }

    private CompletionStage<List<String>> tryOwnWayTo(Cluster.Member member) {
        return path.peers().status(member).handle((status, failure) -> {
            if (failure == null) {
                return List.of();
            }
            Throwable cause = failure.getCause() == null ? failure : failure.getCause();
            return List.of(cannotReach("client", member.id(), String.valueOf(cause.getMessage())));
        });
    }

    private String cannotReach(String port, String memberId, String cause) {
        return ownId + " cannot reach the " + port + " port of " + memberId + " (" + cause + ")";
    }
}
