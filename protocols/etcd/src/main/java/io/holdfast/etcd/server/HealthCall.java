package io.holdfast.etcd.server;

import com.google.protobuf.Message;
import io.holdfast.etcd.keyspace.EtcdCode;
import io.holdfast.etcd.keyspace.EtcdError;
import io.holdfast.etcd.v1.HealthRequest;
import io.holdfast.etcd.v1.HealthResponse;
import io.holdfast.etcd.v1.HealthResponse.Status;

/**
 * Answers {@code Check} and {@code Watch} of gRPC's health service. As etcd does, it knows only the empty name, which
 * stands for the whole server.
 */
final class HealthCall implements EtcdCall.Handler {
    private final EtcdCall call;
    private Status sent = Status.UNKNOWN;

    HealthCall(EtcdCall call) {
        this.call = call;
    }

    @Override
    public void onRequest(Message request) {
        boolean isKnown = ((HealthRequest) request).getService().isEmpty();
        if (call.method().streamsResponses()) {
            sendIfChanged(isKnown);
            call.every(1, () -> sendIfChanged(isKnown));
        } else if (isKnown) {
            sendIfChanged(true);
            call.end(null);
        } else {
            call.fail(new EtcdError(EtcdCode.NOT_FOUND, "unknown service"));
        }
    }

    private void sendIfChanged(boolean isKnown) {
        Status status = !isKnown
                ? Status.SERVICE_UNKNOWN
                : call.connection().node().cluster().isReady() ? Status.SERVING : Status.NOT_SERVING;
        if (status != sent) {
            sent = status;
            call.sendWithoutHeader(HealthResponse.newBuilder().setStatus(status).build());
        }
    }
}
