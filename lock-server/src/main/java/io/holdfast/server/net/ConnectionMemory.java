package io.holdfast.server.net;

import io.grpc.Attributes;
import io.holdfast.port.NodeMemory;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/**
 * The memory that the calls of one gRPC or HTTP connection use.
 *
 * @param buffers counts the responses that its client has not received yet, and its incomplete requests
 * @param inSlices sends its events and large responses in time slices
 * @param expectedAnswerBytes the size of its recent large responses, by the name of the method
 */
public record ConnectionMemory(NodeMemory.Account buffers, Executor inSlices, Map<String, Long> expectedAnswerBytes) {
    /** Each call finds it among the attributes of its connection. */
    public static final Attributes.Key<ConnectionMemory> KEY = Attributes.Key.create("holdfast-memory");

    /** Creates it for a connection without calls. */
    public ConnectionMemory(NodeMemory.Account buffers, Executor inSlices) {
        this(buffers, inSlices, new ConcurrentHashMap<>());
    }

    /** {@return the memory of a connection; without a limit if the call has none} */
    public static ConnectionMemory of(Attributes connection) {
        return Objects.requireNonNullElseGet(
                connection.get(KEY), () -> new ConnectionMemory(NodeMemory.unlimited(), Runnable::run));
    }
}
