package io.holdfast.server.membership;

import com.google.protobuf.ByteString;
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
import io.holdfast.internal.v1.ClusterNote;
import io.holdfast.internal.v1.MemberRecord;
import io.holdfast.internal.v1.TimedName;
import io.holdfast.server.access.AccessKeyspace;
import io.holdfast.server.config.Names;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.routing.CallAnswers;
import io.holdfast.server.routing.Cluster;
import io.holdfast.server.routing.LeaderRouter;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.Principal;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** Brings the reports of this node into the log, and at the leader also those of other members. Thread safe. */
public final class AccessReports implements BindableService {
    static final Duration TIMEOUT = Duration.ofSeconds(5);

    private static final String SERVICE = "holdfast.internal.v1.Access";
    private static final int SECRET_BYTES = 32;
    private static final int HASH_BYTES = 32;

    private static final MethodDescriptor<AccessReport, AccessReportReply> REPORT = MethodDescriptor.newBuilder(
                    ProtoUtils.marshaller(AccessReport.getDefaultInstance()),
                    ProtoUtils.marshaller(AccessReportReply.getDefaultInstance()))
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName(MethodDescriptor.generateFullMethodName(SERVICE, "Report"))
            .build();

    private final Cluster cluster;
    private final ReplicatedStore store;
    private final LeaderRouter router;

    /** Creates it for one node. */
    public AccessReports(Cluster cluster, ReplicatedStore store, LeaderRouter router) {
        this.cluster = cluster;
        this.store = store;
        this.router = router;
    }

    /**
     * {@return a new random secret by which nodes can recognize each other} The command for each report carries such a
     * secret, but the replicated state keeps only the first one.
     */
    public static String newSecret() {
        byte[] secret = new byte[SECRET_BYTES];
        new SecureRandom().nextBytes(secret);
        return HexFormat.of().formatHex(secret);
    }

    /** {@return whether the cluster serves, and therefore applies reports} */
    boolean arePossible() {
        return store.featureLevel().value() >= FeatureLevel.OLDEST_SERVED;
    }

    /** {@return whether the feature level of the cluster allows all fields of a report} */
    boolean hasAccessOnlyInState() {
        return store.featureLevel().value() >= FeatureLevel.ACCESS_ONLY_IN_STATE;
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

    /** Has a report applied, if this node is the leader. */
    CompletionStage<AccessReportReply> submit(AccessReport report) {
        if (!isValid(report)) {
            return CompletableFuture.failedFuture(
                    ApiException.because(ErrorReason.INVALID_FIELD, "this cluster cannot apply the report"));
        }
        return store.submit(AccessKeyspace.report(report, System.currentTimeMillis(), newSecret()))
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

    /**
     * Returns whether a report may be written to the log. It must be well-formed, so that applying it cannot stop a
     * node (invariant I8). It may use only the fields that the feature level allows, so that all nodes understand it.
     */
    private boolean isValid(AccessReport report) {
        boolean isOfLevel14 = report.hasNote()
                || report.hasRecovery()
                || report.getSuspends()
                || report.getImportedPrincipalsCount() > 0;
        ClusterNote note = report.getNote();
        List<MemberRecord> members = Stream.concat(
                        note.getAdmittedList().stream(),
                        Stream.of(note.getShown()).filter(_ -> note.hasShown()))
                .toList();
        return !report.hasRestore()
                && (isOfLevel14 ? hasAccessOnlyInState() : arePossible())
                && (!report.hasRecovery() || Names.isName(report.getRecovery().getName()))
                && report.getImportedPrincipalsList().stream().allMatch(AccessReports::isImportable)
                && members.stream().allMatch(it -> Names.isName(it.getId()))
                && Stream.of(
                                report.getUsesList().stream().map(TimedName::getName),
                                report.getFileTokensList().stream(),
                                report.getExposedTokensList().stream(),
                                Stream.of(report.getRecovery().getToken()).filter(_ -> report.hasRecovery()),
                                note.getWithdrawnKeysList().stream(),
                                note.getReadmittedKeysList().stream(),
                                members.stream().flatMap(it -> it.getKeysList().stream()))
                        .flatMap(hashes -> hashes)
                        .allMatch(it -> it.matches("[0-9a-f]{64}"))
                && Stream.concat(report.getWithdrawnList().stream(), report.getRemovedHostsList().stream())
                        .allMatch(it -> it.matches("[!-~]{1,255}"));
    }

    private static boolean isImportable(ByteString encoded) {
        try {
            Principal principal = Principal.parseFrom(encoded);
            return Names.isName(principal.getName())
                    && principal.getTokensCount() == 1
                    && principal.getTokens(0).getSha256().size() == HASH_BYTES;
        } catch (InvalidProtocolBufferException _) {
            return false;
        }
    }
}
