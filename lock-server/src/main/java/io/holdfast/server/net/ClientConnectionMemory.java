package io.holdfast.server.net;

import io.grpc.Attributes;
import io.holdfast.door.ConnectionBuffers;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The memory that the calls of one gRPC or HTTP connection use.
 *
 * @param answers counts the responses that its client has not received yet, and its incomplete requests
 * @param inTurn sends its events, in turns with the other connections
 * @param requestBytes the bytes of its ordinary calls under way
 * @param keepingBytes the bytes of its calls under way that keep or return a lock
 */
public record ClientConnectionMemory(
        ConnectionBuffers.Account answers, Executor inTurn, AtomicLong requestBytes, AtomicLong keepingBytes) {
    /** Each call finds it among the attributes of its connection. */
    public static final Attributes.Key<ClientConnectionMemory> KEY = Attributes.Key.create("holdfast-memory");

    /** Creates it for a connection without calls. */
    public ClientConnectionMemory(ConnectionBuffers.Account answers, Executor inTurn) {
        this(answers, inTurn, new AtomicLong(), new AtomicLong());
    }

    /** {@return the memory of a connection; without a limit if the call has none} */
    public static ClientConnectionMemory of(Attributes connection) {
        return Objects.requireNonNullElseGet(
                connection.get(KEY), () -> new ClientConnectionMemory(ConnectionBuffers.unlimited(), Runnable::run));
    }
}
