package io.holdfast.server.access;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.server.net.ClientLimits;
import io.holdfast.v1.CallServiceGrpc;
import io.holdfast.v1.ErrorReason;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** Refuses calls without valid credentials, and requests for which the caller has no permission. */
final class PermissionCheck implements ServerInterceptor {
    /** A client sends this header if it repeats a refused request at another node. */
    static final Metadata.Key<String> TRIES_OTHER_NODES =
            Metadata.Key.of("holdfast-tries-other-nodes", Metadata.ASCII_STRING_MARSHALLER);

    private final AccessControl access;
    private final ClientLimits limits;

    PermissionCheck(AccessControl access, ClientLimits limits) {
        this.limits = limits;
        this.access = access;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (access.canIdentify(headers, call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION))) {
            return start(call, headers, next);
        }
        if (MethodPermissions.explainsOutage(call.getMethodDescriptor())) {
            CallProperties.current().setCaller(Caller.UNKNOWN, null);
            return next.startCall(call, headers);
        }
        if (carriesCalls(call)) {
            return next.startCall(call, headers);
        }
        // Do not wait for the permissions if the client can try another node, which may know them already.
        // Requests of administrators do wait, because some of them are meant for this node only.
        if (headers.containsKey(TRIES_OTHER_NODES)
                && !MethodPermissions.of(call.getMethodDescriptor()).isAudited()) {
            return start(call, headers, next);
        }
        // The rest of the client's time is for the refusal.
        Deadline ofClient = Context.current().getDeadline();
        long clientNanos = ofClient == null ? Long.MAX_VALUE : ofClient.timeRemaining(TimeUnit.NANOSECONDS) / 4 * 3;
        Deadline end = Deadline.after(Math.min(clientNanos, access.maxWait().toNanos()), TimeUnit.NANOSECONDS);
        return new DeferredCall<>(
                call, () -> end.isExpired() || access.knowsPermissions(), () -> start(call, headers, next));
    }

    /** Calls on a stream of calls are checked one by one. */
    private static boolean carriesCalls(ServerCall<?, ?> call) {
        return call.getMethodDescriptor()
                .getFullMethodName()
                .equals(CallServiceGrpc.getCarryCallsMethod().getFullMethodName());
    }

    private <Q, A> ServerCall.Listener<Q> start(ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        AccessPolicy policy = access.policy();
        Caller caller;
        try {
            Caller known = access.identify(headers, call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
            // The node that received a request from the client has counted it.
            if (!access.isForwarded(headers, known)
                    && MethodPermissions.classOf(call.getMethodDescriptor()).isRateLimited()) {
                limits.countRequest(() -> name(known, call.getAttributes()));
            }
            caller = known;
        } catch (RuntimeException e) {
            StatusRuntimeException denied =
                    StatusMapper.of(e, call.getMethodDescriptor().getFullMethodName());
            Status status = denied.getStatus();
            ErrorReason reason = StatusMapper.reason(denied).orElse(ErrorReason.ACCESS_DENIED);
            if (reason != ErrorReason.NO_LEADER) { // such a request is repeated and then judged
                access.audit()
                        .record(Caller.UNKNOWN, call.getAttributes(), call.getMethodDescriptor(), null, status, reason);
            }
            call.close(status, Objects.requireNonNullElseGet(denied.getTrailers(), Metadata::new));
            return new ServerCall.Listener<>() {};
        }
        boolean isStream = call.getMethodDescriptor().getType() != MethodType.UNARY;
        boolean isAudited = MethodPermissions.of(call.getMethodDescriptor()).isAudited();
        // Without an authorization, the router takes a request for one without credentials. A token or a client
        // certificate can belong to a principal that this node does not know yet.
        boolean isAnonymous = caller.equals(Caller.ANYBODY)
                && !AccessControl.hasToken(headers)
                && call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION) == null;
        if (carriesCalls(call) || (isAnonymous && !isStream && !isAudited)) {
            return next.startCall(call, headers);
        }
        CheckedCall<Q, A> checked = new CheckedCall<>(call, access, headers, caller, policy);
        CallProperties.current().setCaller(caller, checked);
        ServerCall.Listener<Q> listener = next.startCall(checked, headers);
        checked.start(listener);
        if (isStream) {
            access.streams().opened(checked);
        }
        return new SimpleForwardingServerCallListener<>(listener) {
            @Override
            public void onMessage(Q request) {
                checked.check(request);
                super.onMessage(request);
            }

            @Override
            public void onCancel() {
                access.streams().ended(checked);
                checked.clientLeft();
                super.onCancel();
            }

            @Override
            public void onComplete() {
                access.streams().ended(checked);
                super.onComplete();
            }
        };
    }

    private static String name(Caller caller, Attributes connection) {
        return caller.name().isEmpty()
                        && connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress client
                ? client.getAddress().getHostAddress()
                : caller.name();
    }
}
