package io.holdfast.server.grpc;

import io.grpc.BindableService;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.holdfast.server.access.AccessControl;
import io.holdfast.server.api.StrictRequests;
import io.holdfast.server.net.ClientLimits;
import java.util.List;
import java.util.stream.Stream;

/**
 * Puts the checks around the services of a node that each gRPC and HTTP call passes. They count the call, reserve its
 * memory, and check its permission, in this order.
 */
public final class GuardedServices {
    /**
     * Maximum size of the commands that another node forwards for a port. One command can exceed the limit for clients.
     */
    private static final int MAX_FORWARDED_BYTES = 4 << 20;

    private final AccessControl access;
    private final CallMemory callMemory;
    private final ClientLimits limits;
    private final ServerInterceptor metrics;
    private final List<ServerServiceDefinition> guarded;

    /**
     * Guards the services.
     *
     * @param forClients the services of the public API
     * @param forNodes the services that only other nodes call
     * @param metrics measures all calls
     */
    public GuardedServices(
            List<ServerServiceDefinition> forClients,
            List<? extends BindableService> forNodes,
            AccessControl access,
            ClientLimits limits,
            ServerInterceptor metrics) {
        this.access = access;
        this.limits = limits;
        this.metrics = metrics;
        callMemory = new CallMemory(limits.requestMemory(), access::isForwarded);
        Runnable onTooLarge = limits.counts(ClientLimits.Port.CLIENT).tooLarge()::increment;
        guarded = Stream.concat(
                        forClients.stream(),
                        forNodes.stream()
                                .map(it -> StrictRequests.parse(it.bindService(), MAX_FORWARDED_BYTES, onTooLarge)))
                .map(this::guard)
                .toList();
    }

    /** {@return the services with checks and metrics, for each {@link io.holdfast.server.api.LocalCall}} */
    public List<ServerServiceDefinition> local() {
        return guarded.stream()
                .map(service -> ServerInterceptors.intercept(service, metrics))
                .toList();
    }

    /** {@return the services with checks} A gRPC server adds {@link #metrics} itself, around all its calls. */
    List<ServerServiceDefinition> withoutMetrics() {
        return guarded;
    }

    ServerInterceptor metrics() {
        return metrics;
    }

    /** {@return a further service with the same checks} */
    ServerServiceDefinition guard(ServerServiceDefinition service) {
        return ServerInterceptors.intercept(
                access.secure(ServerInterceptors.intercept(service, CallRecords.identifying(access)), limits),
                callMemory,
                CallRecords.counting(access));
    }

    /** {@return a service that needs no permission, but whose memory counts like that of all calls} */
    ServerServiceDefinition forEverybody(ServerServiceDefinition service) {
        return ServerInterceptors.intercept(service, callMemory);
    }
}
