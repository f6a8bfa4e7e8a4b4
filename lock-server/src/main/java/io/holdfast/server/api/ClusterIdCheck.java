package io.holdfast.server.api;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.StatusRuntimeException;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.server.routing.Cluster;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.ErrorReason;
import java.util.Map;
import java.util.Objects;

/** Refuses the calls of a client that names another cluster than that of this node. */
final class ClusterIdCheck implements ServerInterceptor {
    private static final Metadata.Key<String> CLUSTER_ID =
            Metadata.Key.of("holdfast-cluster-id", Metadata.ASCII_STRING_MARSHALLER);

    /** With this method a client finds out which cluster this is. */
    private static final String STATUS =
            ClusterServiceGrpc.getGetNodeStatusMethod().getFullMethodName();

    private final Identity identity;
    private final Cluster cluster;

    ClusterIdCheck(Identity identity, Cluster cluster) {
        this.cluster = cluster;
        this.identity = identity;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        String expected = headers.get(CLUSTER_ID);
        String own = cluster.clusterId();
        String method = call.getMethodDescriptor().getFullMethodName();
        if (expected == null || own.isEmpty() || own.equals(expected) || method.equals(STATUS)) {
            return next.startCall(call, headers);
        }
        StatusRuntimeException refusal = StatusMapper.of(
                ApiException.because(
                        ErrorReason.OTHER_CLUSTER,
                        "node " + identity.nodeId() + " belongs to cluster " + identity.cluster() + " with the id "
                                + own
                                + ", but the request is for another cluster; check the endpoints, or restart this"
                                + " program if the cluster was created anew",
                        Map.of("cluster_id", own)),
                method);
        call.close(refusal.getStatus(), Objects.requireNonNullElseGet(refusal.getTrailers(), Metadata::new));
        return new ServerCall.Listener<>() {};
    }
}
