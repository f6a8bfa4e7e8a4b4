package io.holdfast.server.doors;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.RequestId;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the replies that this node computes for the commands of its own clients. Thread safe.
 *
 * <p>Each node applies each command with the same result (invariant I5). If the leader's reply is lost, the node of the
 * client therefore has it anyway, and the replicated state needs to remember only the request id.
 */
final class LocalReplies {
    /** Further replies are not kept, so the outcome of their commands can become unknown (invariant I8). */
    private static final long MAX_KEPT_BYTES = 16L << 20;

    /** Ends the wait for a reply that is no longer needed. */
    private static final Bytes NONE = new Bytes("");

    private final Map<RequestId, Expected> expected = new ConcurrentHashMap<>();
    private final AtomicLong keptBytes = new AtomicLong();

    /**
     * A command whose reply a client waits for.
     *
     * @param isInLogOrder whether the reply must be set on the thread that delivers messages
     * @param reply gets the reply of this node
     */
    record Expected(boolean isInLogOrder, CompletableFuture<Bytes> reply) {}

    /** Waits for the reply to a request, until the client has its answer. */
    CompletableFuture<Bytes> expect(RequestId id, boolean isInLogOrder, CompletableFuture<Bytes> answer) {
        CompletableFuture<Bytes> reply = isInLogOrder ? answer : new CompletableFuture<>();
        expected.put(id, new Expected(isInLogOrder, reply));
        var unused = answer.whenComplete((any, failure) -> {
            expected.remove(id);
            if (!isInLogOrder && !reply.complete(NONE)) {
                keptBytes.addAndGet(-reply.join().length());
            }
        });
        return reply;
    }

    /** {@return who waits for the reply to a command; null if no client of this node does} */
    @Nullable
    Expected of(Command.OnKeyspace command) {
        return expected.isEmpty() || command.request().isEmpty()
                ? null
                : expected.get(command.request().get().id());
    }

    /** Keeps a reply that need not be in log order, if there is room. */
    void keep(Expected waiting, Bytes reply) {
        if (keptBytes.addAndGet(reply.length()) > MAX_KEPT_BYTES || !waiting.reply.complete(reply)) {
            keptBytes.addAndGet(-reply.length());
        }
    }
}
