package io.holdfast.server.api;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.LockName;
import io.holdfast.server.access.AccessKeyspace;
import io.holdfast.server.access.CallProperties;
import io.holdfast.server.access.Caller;
import io.holdfast.server.api.convert.LoginChecks;
import io.holdfast.server.api.convert.RequestValidator;
import io.holdfast.server.api.convert.ResponseMapper;
import io.holdfast.server.config.Names;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.membership.AccessReports;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import io.holdfast.server.routing.LeaderRouter;
import io.holdfast.server.routing.LocalReads;
import io.holdfast.v1.AccessRule;
import io.holdfast.v1.AccessServiceGrpc;
import io.holdfast.v1.ChangeAccessRequest;
import io.holdfast.v1.ChangeAccessRequest.ExpiringToken;
import io.holdfast.v1.ChangeAccessRequest.SetPermissions;
import io.holdfast.v1.ChangeAccessRequest.TokenChange;
import io.holdfast.v1.ChangeAccessResponse;
import io.holdfast.v1.GetCallerRequest;
import io.holdfast.v1.GetCallerResponse;
import io.holdfast.v1.ListPrincipalsRequest;
import io.holdfast.v1.ListPrincipalsResponse;
import java.time.Instant;
import java.util.List;

/** Implements the gRPC service for principals and their permissions. */
final class AccessEndpoint extends AccessServiceGrpc.AccessServiceImplBase {
    private static final int HASH_BYTES = 32;
    private static final int MAX_RULES = 100;
    private static final int MAX_HELD_LOCKS = 1_000;
    private static final Instant LATEST_END = Instant.parse("+10000-01-01T00:00:00Z");

    private final ReplicatedStore store;
    private final LeaderRouter router;
    private final LocalReads reads;
    private final ResponseMapper responses;

    AccessEndpoint(ReplicatedStore store, LeaderRouter router, LocalReads reads, ResponseMapper responses) {
        this.store = store;
        this.router = router;
        this.reads = reads;
        this.responses = responses;
    }

    @Override
    public void getCaller(GetCallerRequest request, StreamObserver<GetCallerResponse> out) {
        Caller caller = CallProperties.ofRequest().caller();
        reads.readHere(
                AccessServiceGrpc.getGetCallerMethod(),
                out,
                () -> GetCallerResponse.newBuilder()
                        .setName(caller.name())
                        .addAllPermissions(caller.rules())
                        .setIsRequired(store.readStale(
                                        it -> AccessKeyspace.of(it).policy().isRequired())
                                .value())
                        .build());
    }

    @Override
    public void listPrincipals(ListPrincipalsRequest request, StreamObserver<ListPrincipalsResponse> out) {
        router.read(
                AccessServiceGrpc.getListPrincipalsMethod(),
                request,
                out,
                it -> table -> ListPrincipalsResponse.newBuilder()
                        .addAllPrincipals(AccessKeyspace.of(table).principals())
                        .addAllFileTokens(AccessKeyspace.of(table).fileTokens())
                        .setIsRequired(AccessKeyspace.of(table).policy().isRequired())
                        .setAreIdsBound(AccessKeyspace.of(table).policy().areIdsBound()),
                (Answer<ListPrincipalsResponse.Builder> answer) ->
                        answer.value().setHeader(responses.header(answer)).build());
    }

    @Override
    public void changeAccess(ChangeAccessRequest request, StreamObserver<ChangeAccessResponse> out) {
        router.submit(
                AccessServiceGrpc.getChangeAccessMethod(),
                request,
                out,
                this::command,
                answer -> changed(request, answer));
    }

    private Command command(ChangeAccessRequest request) {
        RequestValidator fields = new RequestValidator();
        switch (request.getChangeCase()) {
            case SET_PERMISSIONS -> check(fields, request.getSetPermissions());
            case DELETE_PRINCIPAL -> name(fields, "delete_principal", request.getDeletePrincipal());
            case ADD_TOKEN -> check(fields, "add_token", request.getAddToken());
            case ADD_EXPIRING_TOKEN -> check(fields, request.getAddExpiringToken());
            case REMOVE_TOKEN -> check(fields, "remove_token", request.getRemoveToken());
            case RECOVER_ADMINISTRATOR -> check(fields, "recover_administrator", request.getRecoverAdministrator());
            case RESUME -> fields.require(request.getResume(), "resume", "false", "true");
            case ADD_LOGIN -> LoginChecks.check(fields, request.getAddLogin());
            case REMOVE_LOGIN -> LoginChecks.check(fields, request.getRemoveLogin());
            case IS_REQUIRED, ARE_IDS_BOUND -> {}
            case CHANGE_NOT_SET -> fields.require(false, "change", "missing", "one of the fields of the request");
        }
        fields.done();
        return new Command.OnKeyspace(
                AccessKeyspace.TYPE.id(),
                AccessKeyspace.encode(request, System.currentTimeMillis(), AccessReports.newSecret()));
    }

    private static void check(RequestValidator fields, SetPermissions request) {
        name(fields, "set_permissions.name", request.getName());
        fields.require(
                request.getPermissionsCount() <= MAX_RULES,
                "set_permissions.permissions",
                request.getPermissionsCount() + " permissions",
                "at most " + MAX_RULES);
        for (AccessRule rule : request.getPermissionsList()) {
            boolean isKnown = rule.getPermission() != AccessRule.Permission.PERMISSION_UNSPECIFIED
                    && rule.getPermission() != AccessRule.Permission.UNRECOGNIZED;
            fields.require(
                    isKnown,
                    "set_permissions.permissions.permission",
                    Integer.toString(rule.getPermissionValue()),
                    "READ, WATCH, ACQUIRE, REVOKE, ADMIN or BACKUP");
            fields.require(
                    rule.getPermission() != AccessRule.Permission.BACKUP
                            || rule.getPrefix().isEmpty(),
                    "set_permissions.permissions.prefix",
                    "'" + rule.getPrefix() + "'",
                    "empty for BACKUP, because a backup contains all locks");
            if (!rule.getPrefix().isEmpty()) {
                fields.bound("set_permissions.permissions.prefix", Bounds.name(rule.getPrefix()));
            }
        }
    }

    private static void check(RequestValidator fields, String field, TokenChange request) {
        name(fields, field + ".name", request.getName());
        ByteString hash = request.getSha256();
        fields.require(hash.size() == HASH_BYTES, field + ".sha256", hash.size() + " bytes", HASH_BYTES + " bytes");
    }

    private static void check(RequestValidator fields, ExpiringToken request) {
        check(
                fields,
                "add_expiring_token",
                TokenChange.newBuilder()
                        .setName(request.getName())
                        .setSha256(request.getSha256())
                        .build());
        Instant end = Instant.ofEpochMilli(request.getExpiresWallTimeMs());
        Instant now = Instant.now();
        fields.require(
                end.isAfter(now) && end.isBefore(LATEST_END),
                "add_expiring_token.expires_wall_time_ms",
                end.toString(),
                "after the present time of the node, " + now + ", and before the year 10000");
    }

    private static void name(RequestValidator fields, String field, String name) {
        fields.require(Names.isName(name), field, "'" + name + "'", Names.LIMIT);
    }

    private ChangeAccessResponse changed(ChangeAccessRequest request, Answer<Outcome> answer) {
        if (!(answer.value() instanceof Outcome.KeyspaceReply reply)) {
            throw ResponseMapper.failure(answer.value());
        }
        AccessKeyspace.refusal(reply).ifPresent(it -> {
            throw ApiException.because(it.getKey(), it.getValue());
        });
        List<LockName> held = request.hasDeletePrincipal()
                ? store.readStale(it -> it.locksOf(request.getDeletePrincipal()))
                        .value()
                : List.of();
        return ChangeAccessResponse.newBuilder()
                .addAllHeldLocks(
                        held.stream().limit(MAX_HELD_LOCKS).map(LockName::value).toList())
                .setHeldLockCount(held.size())
                .setHeader(responses.header(answer))
                .build();
    }
}
