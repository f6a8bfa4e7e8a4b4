package io.holdfast.server.proposer;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import io.holdfast.statemachine.codec.EntryCodec;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** An operation that waits for a log entry: a command that becomes part of it, or a read that is answered after it. */
sealed interface PendingOperation {
    /** {@return its size in a log entry} */
    default int bytes() {
        return 0;
    }

    Classification classification();

    /** {@return whether a round of heartbeats is not enough} */
    default boolean needsEntry() {
        return true;
    }

    /** {@return receives its answer} */
    CompletableFuture<?> answer();

    /**
     * {@return what it shares with operations that probably need the same work; null if its size shows its work}
     * Commands of a keyspace with the same length usually are the same command or script.
     */
    @Nullable
    Kind kind();

    /** The type of a query or the id of a keyspace, and the length of the command. */
    record Kind(Object type, int length) {}

    /** Ends the operation without an answer. */
    default void fail(NoAnswerException failure) {
        answer().completeExceptionally(failure);
    }

    /**
     * A command.
     *
     * @param command the command
     * @param bytes see {@link #bytesOf}
     * @param block how long an acquire that is queued waits for the lock before it is answered
     * @param classification what its port has decided
     * @param answer receives the outcome
     */
    record Write(
            Command command,
            int bytes,
            Duration block,
            Classification classification,
            CompletableFuture<Answer<Outcome>> answer)
            implements PendingOperation {
        private static final int BYTES_PER_LOCK_OF_SET = 48;

        /** {@return the size of a command in a log entry, and more for each lock of a set, whose objects are larger} */
        static int bytesOf(Command command) {
            int locks = switch (command.plain()) {
                case Command.AcquireAll it -> it.locks().size();
                case Command.ReleaseAll it -> it.names().size();
                case Command.GiveUpAll it -> it.names().size();
                default -> 0;
            };
            return EntryCodec.sizeOf(command) + locks * BYTES_PER_LOCK_OF_SET;
        }

        @Override
        public @Nullable Kind kind() {
            return command instanceof Command.OnKeyspace it
                    ? new Kind(it.keyspace(), it.command().length())
                    : null;
        }

        /** {@return whether this is an acquire that can wait in the queue} */
        boolean canWait() {
            Command plain = command.plain();
            return (plain instanceof Command.Acquire || plain instanceof Command.AcquireAll) && !block.isZero();
        }
    }

    /**
     * A read.
     *
     * @param <T> type of the result
     * @param query reads the table
     * @param needsEntry whether a round of heartbeats is not enough, see {@link ReplicatedStore#readAfterTick}
     * @param classification what its port has decided
     * @param answer receives the result
     */
    record Read<T>(
            Function<LockTable, T> query,
            boolean needsEntry,
            Classification classification,
            CompletableFuture<Answer<T>> answer)
            implements PendingOperation {
        @Override
        public Kind kind() {
            return new Kind(query.getClass(), 0);
        }

        /**
         * Runs the query, while no entry is applied.
         *
         * @param leaseTimeNanos see {@link LockTable#readAt}
         * @return delivers the result, on another thread
         */
        Runnable answerFrom(LockTable table, long leaseTimeNanos) {
            try {
                Answer<T> read =
                        new Answer<>(table.readAt(leaseTimeNanos, query), table.appliedIndex(), table.clockNanos());
                return () -> answer.complete(read);
            } catch (RuntimeException e) {
                // An error in a query must not stop the node.
                return () -> answer.completeExceptionally(e);
            }
        }
    }
}
