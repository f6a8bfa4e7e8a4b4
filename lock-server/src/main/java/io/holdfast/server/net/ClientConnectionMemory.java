package io.holdfast.server.net;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.holdfast.door.ConnectionBuffers;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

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

    /**
     * Marks a forwarded call whose client {@linkplain #usesMuch uses much}, so that it gets no reserve at the leader.
     */
    public static final Metadata.Key<String> USES_MUCH =
            Metadata.Key.of("holdfast-uses-much", Metadata.ASCII_STRING_MARSHALLER);

    /** The connection of the present call. */
    public static final Context.Key<ClientConnectionMemory> OF_CALL = Context.key("holdfast-connection");

    /** Tells whether the client of the present call uses much memory. */
    public static final Context.Key<BooleanSupplier> CLIENT_USES_MUCH =
            Context.keyWithDefault("holdfast-uses-much", () -> false);

    private static final int MUCH_REQUEST_BYTES = 64 << 10;
    private static final int MUCH_KEEPING_BYTES = 512 << 10;

    /** Creates it for a connection without calls. */
    public ClientConnectionMemory(ConnectionBuffers.Account answers, Executor inTurn) {
        this(answers, inTurn, new AtomicLong(), new AtomicLong());
    }

    /** {@return whether its ordinary calls, or else those that keep or return a lock, need much memory} */
    public boolean usesMuch(boolean isOrdinary) {
        return isOrdinary ? requestBytes.get() > MUCH_REQUEST_BYTES : keepingBytes.get() > MUCH_KEEPING_BYTES;
    }

    /** {@return the memory of a connection; without a limit if the call has none} */
    public static ClientConnectionMemory of(Attributes connection) {
        return Objects.requireNonNullElseGet(
                connection.get(KEY), () -> new ClientConnectionMemory(ConnectionBuffers.unlimited(), Runnable::run));
    }
}
