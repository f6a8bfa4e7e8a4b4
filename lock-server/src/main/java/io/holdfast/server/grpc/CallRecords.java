package io.holdfast.server.grpc;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.holdfast.core.model.ClientOrigin;
import io.holdfast.server.access.AccessControl;
import io.holdfast.server.access.CallProperties;
import io.holdfast.server.net.ClientEntry;
import io.holdfast.v1.CallServiceGrpc;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.SessionServiceGrpc;

/**
 * Tells the registry of connections about gRPC and HTTP calls. A forwarded call counts only at the node that has
 * received it from its client.
 */
final class CallRecords {
    private static final Metadata.Key<String> USER_AGENT =
            Metadata.Key.of("user-agent", Metadata.ASCII_STRING_MARSHALLER);

    private static final String ACQUIRE = LockServiceGrpc.getAcquireMethod().getFullMethodName();
    private static final String ACQUIRE_ALL =
            LockServiceGrpc.getAcquireAllMethod().getFullMethodName();
    private static final String OPEN_SESSION =
            SessionServiceGrpc.getOpenSessionMethod().getFullMethodName();
    private static final String CARRY_CALLS =
            CallServiceGrpc.getCarryCallsMethod().getFullMethodName();

    private CallRecords() {}

    private static boolean isForwarded(AccessControl access, Metadata headers) {
        return headers.containsKey(AccessControl.FORWARDED_BY) && access.isForwarded(headers);
    }

    private static boolean isAcquire(String method) {
        return method.equals(ACQUIRE) || method.equals(ACQUIRE_ALL);
    }

    /** {@return an interceptor that counts calls, errors and durations} It must also see refused calls. */
    static ServerInterceptor counting(AccessControl access) {
        return new ServerInterceptor() {
            @Override
            public <Q, A> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
                ClientEntry client = call.getAttributes().get(ClientEntry.OF_CALL);
                String method = call.getMethodDescriptor().getFullMethodName();
                if (client == null) {
                    return next.startCall(call, headers);
                }
                if (isForwarded(access, headers)) {
                    client.belongsToNode();
                    return next.startCall(call, headers);
                }
                String agent = client.isNew() ? headers.get(USER_AGENT) : null;
                if (agent != null) {
                    client.setName(agent);
                }
                if (method.equals(CARRY_CALLS)) {
                    return next.startCall(call, headers); // its calls are counted one by one
                }
                client.request();
                // The time that a client waits for a lock or for events says nothing about the node.
                boolean isTimed =
                        call.getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY && !isAcquire(method);
                long startNanos = isTimed ? System.nanoTime() : 0;
                return next.startCall(
                        new SimpleForwardingServerCall<>(call) {
                            @Override
                            public void close(Status status, Metadata trailers) {
                                if (!status.isOk()) {
                                    client.error();
                                }
                                if (isTimed) {
                                    client.answered(startNanos);
                                }
                                super.close(status, trailers);
                            }
                        },
                        headers);
            }
        };
    }

    /** {@return an interceptor that records the principal and sets the origin} It needs the caller. */
    static ServerInterceptor identifying(AccessControl access) {
        return new ServerInterceptor() {
            @Override
            public <Q, A> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
                ClientEntry client = call.getAttributes().get(ClientEntry.OF_CALL);
                String method = call.getMethodDescriptor().getFullMethodName();
                if (client == null) {
                    return next.startCall(call, headers);
                }
                CallProperties properties = CallProperties.current();
                String caller = properties.caller().name();
                client.setPrincipal(caller);
                if (isAcquire(method) || method.equals(OPEN_SESSION)) {
                    properties.setOrigin(
                            isForwarded(access, headers) ? forwardedOrigin(headers) : client.origin(caller));
                }
                return next.startCall(call, headers);
            }
        };
    }

    private static String forwardedOrigin(Metadata headers) {
        byte[] sent = headers.get(ClientEntry.FORWARDED_ORIGIN);
        String origin = sent == null ? "" : new String(sent, ISO_8859_1);
        return ClientOrigin.isValid(origin) ? origin : "";
    }
}
