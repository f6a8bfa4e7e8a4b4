package io.holdfast.jepsen.sim.node;

import io.holdfast.core.command.Command;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * A request of a client. The same object may arrive more than once.
 *
 * @param <T> the type of the answer
 */
@FunctionalInterface
public interface ClientRequest<T> {
    /** Executes the request. */
    CompletionStage<Answer<T>> at(ReplicatedStore store, Classification classification);

    /** {@return its command, if it is a renewal} */
    default Optional<Command> renewal() {
        return Optional.empty();
    }

    /** {@return whether any node can answer it, and not only the leader} */
    default boolean isForAnyNode() {
        return false;
    }
}
