package io.holdfast.server.http;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.holdfast.v1.AccessServiceGrpc;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.InspectServiceGrpc;
import io.holdfast.v1.JobServiceGrpc;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.SessionServiceGrpc;
import io.holdfast.v1.WatchServiceGrpc;
import io.netty.handler.codec.http.HttpMethod;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The HTTP form of one method of the gRPC API. Reads are GET with query parameters, changes are POST with a JSON body.
 *
 * @param method GET or POST
 * @param path the path, without parameters: names of locks are never part of it, because proxies change some of their
 *     characters there
 * @param rpc the gRPC method
 */
record HttpRoute(HttpMethod method, String path, MethodDescriptor<?, ?> rpc) {
    /** All methods of the API. {@code KeepAlive}, a stream of {@code RenewLeases}, is the only one without a route. */
    static final List<HttpRoute> ALL = List.of(
            get("/v1/locks", LockServiceGrpc.getListLocksMethod()),
            get("/v1/lock", LockServiceGrpc.getGetLockMethod()),
            get("/v1/lock/check", LockServiceGrpc.getCheckTokenMethod()),
            get("/v1/lock/wait", InspectServiceGrpc.getGetWaitMethod()),
            get("/v1/lock/history", InspectServiceGrpc.getGetHistoryMethod()),
            get("/v1/lock/past-holders", InspectServiceGrpc.getGetPastHoldersMethod()),
            post("/v1/lock/acquire", LockServiceGrpc.getAcquireMethod()),
            post("/v1/lock/give-up", LockServiceGrpc.getGiveUpMethod()),
            post("/v1/lock/release", LockServiceGrpc.getReleaseMethod()),
            post("/v1/lock/renew", LockServiceGrpc.getRenewMethod()),
            post("/v1/lock/convert", LockServiceGrpc.getConvertMethod()),
            post("/v1/lock/proclaim", LockServiceGrpc.getProclaimMethod()),
            post("/v1/lock/hand-off", LockServiceGrpc.getHandOffMethod()),
            post("/v1/lock/revoke", LockServiceGrpc.getRevokeMethod()),
            post("/v1/lock/revoke-with-session", LockServiceGrpc.getRevokeWithSessionMethod()),
            get("/v1/lock/session-keys", InspectServiceGrpc.getListSessionKeysMethod()),
            post("/v1/locks/acquire", LockServiceGrpc.getAcquireAllMethod()),
            post("/v1/locks/give-up", LockServiceGrpc.getGiveUpAllMethod()),
            post("/v1/locks/release", LockServiceGrpc.getReleaseAllMethod()),
            get("/v1/top-locks", InspectServiceGrpc.getListTopLocksMethod()),
            get("/v1/waits", InspectServiceGrpc.getListWaitsMethod()),
            get("/v1/clients", InspectServiceGrpc.getListClientsMethod()),
            get("/v1/unknown-recipes", InspectServiceGrpc.getListUnknownRecipesMethod()),
            get("/v1/jobs", JobServiceGrpc.getListJobsMethod()),
            get("/v1/job", JobServiceGrpc.getGetJobMethod()),
            post("/v1/job/report", JobServiceGrpc.getReportJobMethod()),
            post("/v1/job/expect", JobServiceGrpc.getExpectJobMethod()),
            post("/v1/job/pause", JobServiceGrpc.getPauseJobMethod()),
            post("/v1/job/acknowledge", JobServiceGrpc.getAcknowledgeJobMethod()),
            post("/v1/job/forget", JobServiceGrpc.getForgetJobMethod()),
            get("/v1/sessions", SessionServiceGrpc.getListSessionsMethod()),
            post("/v1/sessions/renew", SessionServiceGrpc.getRenewSessionsMethod()),
            get("/v1/session", SessionServiceGrpc.getGetSessionMethod()),
            post("/v1/session/open", SessionServiceGrpc.getOpenSessionMethod()),
            post("/v1/session/close", SessionServiceGrpc.getCloseSessionMethod()),
            post("/v1/leases/renew", SessionServiceGrpc.getRenewLeasesMethod()),
            get("/v1/events", WatchServiceGrpc.getWatchMethod()),
            get("/v1/node", ClusterServiceGrpc.getGetNodeStatusMethod()),
            get("/v1/nodes", ClusterServiceGrpc.getListNodeStatusesMethod()),
            get("/v1/members", ClusterServiceGrpc.getListMembersMethod()),
            post("/v1/members/add", ClusterServiceGrpc.getAddMemberMethod()),
            post("/v1/members/remove", ClusterServiceGrpc.getRemoveMemberMethod()),
            post("/v1/leadership/transfer", ClusterServiceGrpc.getTransferLeadershipMethod()),
            post("/v1/snapshot", ClusterServiceGrpc.getTakeSnapshotMethod()),
            get("/v1/backup", ClusterServiceGrpc.getBackupMethod()),
            get("/v1/limits", ClusterServiceGrpc.getListLimitsMethod()),
            post("/v1/limits/set", ClusterServiceGrpc.getSetLimitMethod()),
            get("/v1/caller", AccessServiceGrpc.getGetCallerMethod()),
            get("/v1/principals", AccessServiceGrpc.getListPrincipalsMethod()),
            post("/v1/access/change", AccessServiceGrpc.getChangeAccessMethod()));

    /** The routes by their paths, which are unique. */
    static final Map<String, HttpRoute> BY_PATH =
            ALL.stream().collect(Collectors.toUnmodifiableMap(HttpRoute::path, Function.identity()));

    private static HttpRoute get(String path, MethodDescriptor<?, ?> rpc) {
        return new HttpRoute(HttpMethod.GET, path, rpc);
    }

    private static HttpRoute post(String path, MethodDescriptor<?, ?> rpc) {
        return new HttpRoute(HttpMethod.POST, path, rpc);
    }

    /** {@return an empty request message} */
    Message request() {
        PrototypeMarshaller<?> marshaller = (PrototypeMarshaller<?>) rpc.getRequestMarshaller();
        return (Message) Objects.requireNonNull(marshaller.getMessagePrototype());
    }
}
