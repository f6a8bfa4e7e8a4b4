package io.holdfast.server.withdrawal;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCalls;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.internal.v1.AccessReport;
import io.holdfast.internal.v1.AccessReportReply;
import io.holdfast.server.access.AccessKeyspace;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.routing.CallAnswers;
import io.holdfast.server.routing.Cluster;
import io.holdfast.server.routing.LeaderRouter;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import io.holdfast.v1.ErrorReason;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Brings the reports of this node into the log, and at the leader also those of other members. Thread safe. */
public final class AccessReports implements BindableService {
    static final Duration TIMEOUT = Duration.ofSeconds(5);

    private static final String SERVICE = "holdfast.internal.v1.Access";
    private static final int SECRET_BYTES = 32;

    private static final MethodDescriptor<AccessReport, AccessReportReply> REPORT = MethodDescriptor.newBuilder(
                    ProtoUtils.marshaller(AccessReport.getDefaultInstance()),
                    ProtoUtils.marshaller(AccessReportReply.getDefaultInstance()))
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName(MethodDescriptor.generateFullMethodName(SERVICE, "Report"))
            .build();

    private final Cluster cluster;
    private final ReplicatedStore store;
    private final LeaderRouter router;
    private final SecureRandom random = new SecureRandom();

    /** Creates it for one node. */
    public AccessReports(Cluster cluster, ReplicatedStore store, LeaderRouter router) {
        this.cluster = cluster;
        this.store = store;
        this.router = router;
    }

    /** {@return whether the cluster serves, and therefore applies reports} */
    boolean arePossible() {
        return store.featureLevel().value() >= FeatureLevel.OLDEST_SERVED;
    }

    /**
     * Records at the leader that a member will be removed. The record has no effect while it is a member, so it comes
     * first: after the removal, no failure can leave the host its access.
     */
    public CompletionStage<?> beforeRemovalOf(String nodeId) {
        List<Cluster.Member> members = cluster.view().members();
        Set<String> staying = hostsOf(members.stream().filter(it -> !it.id().equals(nodeId)));
        if (staying.isEmpty() || members.stream().noneMatch(it -> it.id().equals(nodeId))) {
            return CompletableFuture.completedFuture(AccessReportReply.getDefaultInstance());
        }
        return submit(AccessReport.newBuilder()
                .addWithdrawn(AccessKeyspace.markOfMember(nodeId))
                .addAllRemovedHosts(hostsOf(members.stream()).stream()
                        .filter(it -> !staying.contains(it))
                        .toList())
                .build());
    }

    static Set<String> hostsOf(Stream<Cluster.Member> members) {
        return members.flatMap(it -> Stream.of(it.endpoint(), it.raftAddress()))
                .map(PeerTls::host)
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Makes one attempt to have a report of this node applied. */
    CompletionStage<AccessReportReply> send(AccessReport report) {
        return cluster.view()
                .leader()
                .filter(it -> !it.id().equals(router.nodeId()))
                .map(leader -> router.ask(leader, REPORT, report, TIMEOUT))
                .orElseGet(() -> submit(report));
    }

    @Override
    public ServerServiceDefinition bindService() {
        return ServerServiceDefinition.builder(SERVICE)
                .addMethod(
                        REPORT,
                        ServerCalls.asyncUnaryCall((report, out) -> CallAnswers.answer(REPORT, out, submit(report))))
                .build();
    }

    private CompletionStage<AccessReportReply> submit(AccessReport report) {
        if (!isValid(report)) {
            return CompletableFuture.failedFuture(
                    ApiException.because(ErrorReason.INVALID_FIELD, "this cluster cannot apply the report"));
        }
        byte[] secret = new byte[SECRET_BYTES];
        random.nextBytes(secret);
        return store.submit(AccessKeyspace.report(
                        report, System.currentTimeMillis(), HexFormat.of().formatHex(secret)))
                .thenApply(answer -> {
                    if (!(answer.value() instanceof Outcome.KeyspaceReply reply)) {
                        throw ApiException.because(
                                ErrorReason.OVERLOADED, "the cluster has not applied the report; try again");
                    }
                    AccessKeyspace.refusal(reply).ifPresent(it -> {
                        throw ApiException.because(it.getKey(), it.getValue());
                    });
                    return AccessReportReply.getDefaultInstance();
                });
    }

    /** No report may stop the nodes that apply it (invariant I8). */
    private boolean isValid(AccessReport report) {
        try {
            var unused = RestoredAccess.principalsOf(report.getRestore().getNewer());
        } catch (InvalidProtocolBufferException e) {
            return false;
        }
        return (report.hasRestore() ? report.getRestore().getIndex() > 0 : arePossible())
                && Stream.of(
                                report.getUsesList().stream().map(it -> it.getName()),
                                report.getFileTokensList().stream(),
                                report.getExposedTokensList().stream())
                        .flatMap(hashes -> hashes)
                        .allMatch(it -> it.matches("[0-9a-f]{64}"))
                && Stream.of(
                                report.getWithdrawnList().stream(),
                                report.getRemovedHostsList().stream(),
                                report.getRestore().getNewer().getWithdrawnList().stream(),
                                report.getRestore().getNewer().getRemovedHostsList().stream()
                                        .map(it -> it.getName()))
                        .flatMap(names -> names)
                        .allMatch(it -> it.matches("[!-~]{1,255}"));
    }
}
