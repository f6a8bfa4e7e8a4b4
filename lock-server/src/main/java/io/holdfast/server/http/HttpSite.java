package io.holdfast.server.http;

import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.holdfast.port.RequestClass;
import io.holdfast.server.access.MethodPermissions;
import io.holdfast.server.access.PortSecurity;
import io.holdfast.server.metrics.StatusPages;
import io.holdfast.server.overload.FairExecutor;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The objects that all connections of an HTTP port share.
 *
 * @param methods the gRPC methods by their full names
 * @param files the console
 * @param statusPages metrics and health
 * @param security checks access tokens
 * @param workers creates the status pages, which can wait while a log entry is applied
 * @param largeBodies parses large request bodies and starts their calls, and encodes large answers, on one thread
 * @param largeRenewals does the same for lists of renewals, which must not wait for the others (invariant I11)
 * @param eventTexts converts the messages of watches
 */
record HttpSite(
        Map<String, ServerMethodDefinition<?, ?>> methods,
        StaticFiles files,
        StatusPages statusPages,
        PortSecurity security,
        Executor workers,
        FairExecutor largeBodies,
        FairExecutor largeRenewals,
        EventTexts eventTexts) {
    static Map<String, ServerMethodDefinition<?, ?>> methods(List<ServerServiceDefinition> services) {
        return services.stream()
                .flatMap(service -> service.getMethods().stream())
                .collect(Collectors.toUnmodifiableMap(
                        method -> method.getMethodDescriptor().getFullMethodName(), Function.identity()));
    }

    FairExecutor largeBodies(HttpRoute route) {
        return MethodPermissions.classOf(route.rpc()) == RequestClass.RENEWAL ? largeRenewals : largeBodies;
    }
}
