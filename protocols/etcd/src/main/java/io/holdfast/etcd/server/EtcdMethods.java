package io.holdfast.etcd.server;

import com.google.protobuf.Message;
import io.holdfast.etcd.keyspace.EtcdCode;
import io.holdfast.etcd.keyspace.EtcdError;
import io.holdfast.etcd.server.EtcdMethod.Kind;
import io.holdfast.etcd.v1.AlarmRequest;
import io.holdfast.etcd.v1.AuthenticateRequest;
import io.holdfast.etcd.v1.AuthenticateResponse;
import io.holdfast.etcd.v1.CampaignRequest;
import io.holdfast.etcd.v1.CampaignResponse;
import io.holdfast.etcd.v1.CompactionRequest;
import io.holdfast.etcd.v1.DeleteRangeRequest;
import io.holdfast.etcd.v1.DeleteRangeResponse;
import io.holdfast.etcd.v1.EmptyRequest;
import io.holdfast.etcd.v1.EmptyResponse;
import io.holdfast.etcd.v1.EtcdCommand;
import io.holdfast.etcd.v1.HealthRequest;
import io.holdfast.etcd.v1.HealthResponse;
import io.holdfast.etcd.v1.LeaderRequest;
import io.holdfast.etcd.v1.LeaderResponse;
import io.holdfast.etcd.v1.LeaseGrantRequest;
import io.holdfast.etcd.v1.LeaseId;
import io.holdfast.etcd.v1.LeaseLeasesResponse;
import io.holdfast.etcd.v1.LeaseResponse;
import io.holdfast.etcd.v1.LeaseTimeToLiveRequest;
import io.holdfast.etcd.v1.LeaseTimeToLiveResponse;
import io.holdfast.etcd.v1.LockRequest;
import io.holdfast.etcd.v1.LockResponse;
import io.holdfast.etcd.v1.MemberListResponse;
import io.holdfast.etcd.v1.ProclaimRequest;
import io.holdfast.etcd.v1.PutRequest;
import io.holdfast.etcd.v1.PutResponse;
import io.holdfast.etcd.v1.RangeRequest;
import io.holdfast.etcd.v1.RangeResponse;
import io.holdfast.etcd.v1.ResignRequest;
import io.holdfast.etcd.v1.StatusResponse;
import io.holdfast.etcd.v1.TxnRequest;
import io.holdfast.etcd.v1.TxnResponse;
import io.holdfast.etcd.v1.UnlockRequest;
import io.holdfast.etcd.v1.WatchRequest;
import io.holdfast.etcd.v1.WatchResponse;
import io.holdfast.port.ClientActivity;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The RPCs that the port serves. gRPC and the JSON gateway share this table. */
final class EtcdMethods {
    private static final int MAX_SHOWN_PATH = 100;

    /** The other paths that etcd can have. All remaining ones count as one kind of unsupported request. */
    private static final Pattern PATH_OF_ETCD =
            Pattern.compile("/(etcdserverpb\\.|grpc\\.|v3|metrics|debug/|livez/|readyz/)[\\w./]{0,70}");

    static final List<EtcdMethod> ALL = List.of(
            unary(
                    "/etcdserverpb.KV/Range",
                    "kv/range",
                    Kind.UNARY,
                    RangeRequest.getDefaultInstance(),
                    RangeResponse.getDefaultInstance(),
                    (call, it) -> call.answerWith(command().setRange(it))),
            unary(
                    "/etcdserverpb.KV/Put",
                    "kv/put",
                    Kind.UNARY,
                    PutRequest.getDefaultInstance(),
                    PutResponse.getDefaultInstance(),
                    (call, it) -> call.answerWith(command().setPut(it))),
            unary(
                    "/etcdserverpb.KV/DeleteRange",
                    "kv/deleterange",
                    Kind.UNARY,
                    DeleteRangeRequest.getDefaultInstance(),
                    DeleteRangeResponse.getDefaultInstance(),
                    (call, it) -> call.answerWith(command().setDeleteRange(it))),
            unary(
                    "/etcdserverpb.KV/Txn",
                    "kv/txn",
                    Kind.UNARY,
                    TxnRequest.getDefaultInstance(),
                    TxnResponse.getDefaultInstance(),
                    (call, it) -> call.answerWith(command().setTxn(it))),
            unary(
                    "/etcdserverpb.KV/Compact",
                    "kv/compaction",
                    Kind.UNARY,
                    CompactionRequest.getDefaultInstance(),
                    EmptyResponse.getDefaultInstance(),
                    (call, it) -> call.answerWith(command().setCompact(it))),
            method(
                    "/etcdserverpb.Watch/Watch",
                    "watch",
                    Kind.TWO_STREAMS,
                    WatchRequest.getDefaultInstance(),
                    WatchResponse.getDefaultInstance(),
                    WatchStream::new),
            unary(
                    "/etcdserverpb.Lease/LeaseGrant",
                    "lease/grant",
                    Kind.UNARY,
                    LeaseGrantRequest.getDefaultInstance(),
                    LeaseResponse.getDefaultInstance(),
                    (call, it) -> call.answerWith(command().setGrant(it).setRandom(LockCall.randomId()))),
            unary(
                    "/etcdserverpb.Lease/LeaseRevoke",
                    "lease/revoke kv/lease/revoke",
                    Kind.UNARY,
                    LeaseId.getDefaultInstance(),
                    EmptyResponse.getDefaultInstance(),
                    (call, it) -> call.answerWith(command().setRevoke(it))),
            method(
                    "/etcdserverpb.Lease/LeaseKeepAlive",
                    "lease/keepalive",
                    Kind.TWO_STREAMS,
                    LeaseId.getDefaultInstance(),
                    LeaseResponse.getDefaultInstance(),
                    RenewalStream::new),
            unary(
                    "/etcdserverpb.Lease/LeaseTimeToLive",
                    "lease/timetolive kv/lease/timetolive",
                    Kind.UNARY,
                    LeaseTimeToLiveRequest.getDefaultInstance(),
                    LeaseTimeToLiveResponse.getDefaultInstance(),
                    (call, it) -> call.answerWith(command().setTimeToLive(it))),
            unary(
                    "/etcdserverpb.Lease/LeaseLeases",
                    "lease/leases kv/lease/leases",
                    Kind.UNARY,
                    EmptyRequest.getDefaultInstance(),
                    LeaseLeasesResponse.getDefaultInstance(),
                    (call, it) -> call.answerWith(command().setListLeases(it))),
            unary(
                    "/v3lockpb.Lock/Lock",
                    "lock/lock",
                    Kind.UNARY,
                    LockRequest.getDefaultInstance(),
                    LockResponse.getDefaultInstance(),
                    LockCall::lock),
            unary(
                    "/v3lockpb.Lock/Unlock",
                    "lock/unlock",
                    Kind.UNARY,
                    UnlockRequest.getDefaultInstance(),
                    EmptyResponse.getDefaultInstance(),
                    LockCall::unlock),
            unary(
                    "/v3electionpb.Election/Campaign",
                    "election/campaign",
                    Kind.UNARY,
                    CampaignRequest.getDefaultInstance(),
                    CampaignResponse.getDefaultInstance(),
                    LockCall::campaign),
            unary(
                    "/v3electionpb.Election/Proclaim",
                    "election/proclaim",
                    Kind.UNARY,
                    ProclaimRequest.getDefaultInstance(),
                    EmptyResponse.getDefaultInstance(),
                    ElectionCalls::proclaim),
            unary(
                    "/v3electionpb.Election/Leader",
                    "election/leader",
                    Kind.UNARY,
                    LeaderRequest.getDefaultInstance(),
                    LeaderResponse.getDefaultInstance(),
                    ElectionCalls::leader),
            unary(
                    "/v3electionpb.Election/Resign",
                    "election/resign",
                    Kind.UNARY,
                    ResignRequest.getDefaultInstance(),
                    EmptyResponse.getDefaultInstance(),
                    ElectionCalls::resign),
            method(
                    "/v3electionpb.Election/Observe",
                    "election/observe",
                    Kind.RESPONSE_STREAM,
                    LeaderRequest.getDefaultInstance(),
                    LeaderResponse.getDefaultInstance(),
                    ObserveStream::new),
            unary(
                    "/etcdserverpb.Maintenance/Status",
                    "maintenance/status",
                    Kind.ANONYMOUS,
                    EmptyRequest.getDefaultInstance(),
                    StatusResponse.getDefaultInstance(),
                    (call, it) -> call.connection().cluster().status(call)),
            unary(
                    "/etcdserverpb.Maintenance/Alarm",
                    "maintenance/alarm",
                    Kind.UNARY,
                    AlarmRequest.getDefaultInstance(),
                    EmptyResponse.getDefaultInstance(),
                    (call, it) -> call.connection().cluster().alarms(call, it)),
            unary(
                    "/etcdserverpb.Cluster/MemberList",
                    "cluster/member/list",
                    Kind.ANONYMOUS,
                    EmptyRequest.getDefaultInstance(),
                    MemberListResponse.getDefaultInstance(),
                    (call, it) -> call.connection().cluster().members(call)),
            unary(
                    "/etcdserverpb.Auth/Authenticate",
                    "auth/authenticate",
                    Kind.ANONYMOUS,
                    AuthenticateRequest.getDefaultInstance(),
                    AuthenticateResponse.getDefaultInstance(),
                    EtcdMethods::authenticate),
            health("Check", Kind.ANONYMOUS),
            health("Watch", Kind.ANONYMOUS_STREAM));

    private static final Map<String, EtcdMethod> BY_GRPC_PATH =
            ALL.stream().collect(Collectors.toMap(EtcdMethod::path, it -> it));

    private static final Map<String, EtcdMethod> BY_JSON_PATH = ALL.stream()
            .flatMap(method -> method.jsonPaths().stream()
                    .flatMap(path -> Stream.of(Map.entry("/v3/" + path, method), Map.entry("/v3beta/" + path, method))))
            .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));

    private EtcdMethods() {}

    /** {@return the method with a gRPC path} Throws {@link EtcdError.Thrown} if there is none. */
    static EtcdMethod grpc(String path, ClientActivity from) {
        return find(BY_GRPC_PATH, path, from);
    }

    /** {@return the method with a path of the JSON gateway} Throws {@link EtcdError.Thrown} if there is none. */
    static EtcdMethod json(String path, ClientActivity from) {
        return find(BY_JSON_PATH, path, from);
    }

    private static EtcdMethod find(Map<String, EtcdMethod> methods, String path, ClientActivity from) {
        EtcdMethod method = methods.get(path);
        if (method == null) {
            // A path of the v2 API contains a key.
            from.recordUnsupported(
                    path.startsWith("/v2/")
                            ? "the v2 API"
                            : PATH_OF_ETCD.matcher(path).matches() ? path : "an unknown path");
            throw unsupported(path.substring(0, Math.min(path.length(), MAX_SHOWN_PATH)));
        }
        return method;
    }

    static EtcdError.Thrown unsupported(String what) {
        return EtcdError.own(
                        EtcdCode.UNIMPLEMENTED,
                        what + " is not supported; this port serves keys, watches, leases, locks and elections,"
                                + " and the holdfast command administers the cluster")
                .exception();
    }

    private static EtcdMethod method(
            String path,
            String jsonPaths,
            Kind kind,
            Message request,
            Message response,
            Function<EtcdCall, EtcdCall.Handler> handler) {
        return new EtcdMethod(path, List.of(jsonPaths.split(" ", -1)), kind, request, response, handler);
    }

    @SuppressWarnings("unchecked") // a request is parsed with the default instance of its type
    private static <R extends Message> EtcdMethod unary(
            String path, String jsonPaths, Kind kind, R request, Message response, BiConsumer<EtcdCall, R> handler) {
        return method(path, jsonPaths, kind, request, response, call -> it -> handler.accept(call, (R) it));
    }

    /** The JSON gateway has {@code /health} instead. */
    private static EtcdMethod health(String name, Kind kind) {
        return new EtcdMethod(
                "/grpc.health.v1.Health/" + name,
                List.of(),
                kind,
                HealthRequest.getDefaultInstance(),
                HealthResponse.getDefaultInstance(),
                HealthCall::new);
    }

    private static EtcdCommand.Builder command() {
        return EtcdCommand.newBuilder();
    }

    /** The token of later calls is the access token itself, so that it is valid at every node until it is revoked. */
    private static void authenticate(EtcdCall call, AuthenticateRequest request) {
        call.connection()
                .authenticate(
                        request.getName(), request.getPassword(), call.method().name());
        call.answer(
                call.connection().cluster().localRevision(),
                AuthenticateResponse.newBuilder()
                        .setToken(request.getPassword())
                        .build()
                        .toByteString());
    }
}
