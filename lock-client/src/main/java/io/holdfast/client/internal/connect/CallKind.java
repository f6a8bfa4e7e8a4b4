package io.holdfast.client.internal.connect;

import io.grpc.MethodDescriptor;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.SessionServiceGrpc;
import java.util.Map;

/** Classifies a call by its method. The kind decides what the call may wait for in this client. */
enum CallKind {
    /** Extends a lease. It neither waits for the {@link CallLimit} nor shares a stream with other kinds. */
    RENEWAL,

    /**
     * Ends a hold, a wait or a session, so that other callers can continue. It counts for the limit, but never waits.
     */
    RELEASE,

    /** Any other call. */
    OTHER;

    private static final Map<MethodDescriptor<?, ?>, CallKind> BY_METHOD = Map.of(
            LockServiceGrpc.getRenewMethod(), RENEWAL,
            SessionServiceGrpc.getRenewSessionsMethod(), RENEWAL,
            SessionServiceGrpc.getRenewLeasesMethod(), RENEWAL,
            LockServiceGrpc.getReleaseMethod(), RELEASE,
            LockServiceGrpc.getReleaseAllMethod(), RELEASE,
            LockServiceGrpc.getGiveUpMethod(), RELEASE,
            LockServiceGrpc.getGiveUpAllMethod(), RELEASE,
            SessionServiceGrpc.getCloseSessionMethod(), RELEASE);

    static CallKind of(MethodDescriptor<?, ?> method) {
        return BY_METHOD.getOrDefault(method, OTHER);
    }
}
