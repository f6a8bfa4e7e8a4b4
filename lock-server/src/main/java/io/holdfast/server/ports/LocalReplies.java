package io.holdfast.server.ports;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.RequestId;
import io.holdfast.port.NodeMemory.Account;
import io.holdfast.port.NodeMemory.Counted;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the replies that this node computes for the commands of its own clients. Thread safe.
 *
 * <p>Each node applies each command with the same result (invariant I5). If the leader's reply is lost, the node of the
 * client therefore has it anyway, and the replicated state needs to remember only the request id.
 */
final class LocalReplies {
    private final Map<RequestId, Expected> expected = new ConcurrentHashMap<>();
    private final AtomicInteger inLogOrder = new AtomicInteger();

    /**
     * A command whose reply a client waits for.
     *
     * @param isInLogOrder whether the answer must be set on the thread that delivers messages
     * @param buffers the memory of the client's connection
     * @param answer passes the reply to the port
     * @param kept gets the reply of this node, if that need not be in log order
     */
    record Expected(
            boolean isInLogOrder,
            Account buffers,
            CompletableFuture<Bytes> answer,
            CompletableFuture<Counted<Bytes>> kept) {
        /** Keeps the reply if the connection has room for it. Otherwise the outcome can become unknown. */
        void keep(Bytes reply) {
            Counted<Bytes> counted = buffers.offer(reply, reply.length());
            if (!kept.complete(counted)) {
                counted.free();
            }
        }

        /** Answers with the kept reply as soon as there is one. */
        void answerWithKept() {
            var unused = kept.thenAccept(reply -> reply.take().ifPresent(answer::complete));
        }
    }

    /** Waits for the reply to a request, until the client has its answer. */
    Expected expect(RequestId id, boolean isInLogOrder, Account buffers, CompletableFuture<Bytes> answer) {
        Expected waiting = new Expected(isInLogOrder, buffers, answer, new CompletableFuture<>());
        expected.put(id, waiting);
        inLogOrder.addAndGet(isInLogOrder ? 1 : 0);
        var unused = answer.whenComplete((any, failure) -> {
            expected.remove(id);
            inLogOrder.addAndGet(isInLogOrder ? -1 : 0);
            var unusedToo = waiting.kept.thenAccept(Counted::free);
        });
        return waiting;
    }

    /** {@return whether a client gets no reply before this node has applied its command} */
    boolean isAwaited() {
        return inLogOrder.get() > 0;
    }

    /** {@return who waits for the reply to a command; null if no client of this node does} */
    @Nullable
    Expected of(Command.OnKeyspace command) {
        return expected.isEmpty() || command.request().isEmpty()
                ? null
                : expected.get(command.request().get().id());
    }
}
