package io.holdfast.server.http;

import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.holdfast.door.OutputTurns;
import io.holdfast.server.access.DoorSecurity;
import io.holdfast.server.metrics.StatusPages;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The objects that all connections of an HTTP port share.
 *
 * @param methods the gRPC methods by their full names
 * @param files the console
 * @param statusPages metrics and health
 * @param security checks access tokens
 * @param workers runs tasks that are too long for the threads of the connections
 * @param largeBodies parses large request bodies
 * @param maxHeldBytes maximum size of all requests that are not answered yet
 * @param heldBytes their present size
 * @param eventTexts converts the messages of watches
 * @param turns lets the watches take turns
 */
record HttpSite(
        Map<String, ServerMethodDefinition<?, ?>> methods,
        StaticFiles files,
        StatusPages statusPages,
        DoorSecurity security,
        Executor workers,
        LargeBodies largeBodies,
        long maxHeldBytes,
        AtomicLong heldBytes,
        EventTexts eventTexts,
        OutputTurns turns) {
    static Map<String, ServerMethodDefinition<?, ?>> methods(List<ServerServiceDefinition> services) {
        return services.stream()
                .flatMap(service -> service.getMethods().stream())
                .collect(Collectors.toUnmodifiableMap(
                        method -> method.getMethodDescriptor().getFullMethodName(), Function.identity()));
    }
}
