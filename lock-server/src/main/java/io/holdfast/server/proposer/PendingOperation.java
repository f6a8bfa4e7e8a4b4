package io.holdfast.server.proposer;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import io.holdfast.statemachine.codec.EntryCodec;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** An operation that waits for a log entry: a command that becomes part of it, or a read that is answered after it. */
sealed interface PendingOperation {
    /** {@return its size in a log entry} */
    default int bytes() {
        return 0;
    }

    /** {@return what it shares with operations whose answers can have a similar size} */
    Class<?> kind();

    /** Ends the operation without an answer. */
    void fail(NoAnswerException failure);

    /**
     * A command.
     *
     * @param command the command
     * @param bytes see {@link #bytesOf}
     * @param block how long an acquire that is queued waits for the lock before it is answered
     * @param client stands for the sender of a keyspace command; the commands of one sender keep their order
     * @param answer receives the outcome
     */
    record Write(Command command, int bytes, Duration block, Object client, CompletableFuture<Answer<Outcome>> answer)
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
        public Class<?> kind() {
            return command.plain().getClass();
        }

        /** {@return whether this is an acquire that can wait in the queue} */
        boolean canWait() {
            Command plain = command.plain();
            return (plain instanceof Command.Acquire || plain instanceof Command.AcquireAll) && !block.isZero();
        }

        @Override
        public void fail(NoAnswerException failure) {
            answer.completeExceptionally(failure);
        }
    }

    /**
     * A read.
     *
     * @param <T> type of the result
     * @param query reads the table
     * @param needsEntry whether a round of heartbeats is not enough, see {@link ReplicatedStore#readAfterTick}
     * @param answer receives the result
     */
    record Read<T>(Function<LockTable, T> query, boolean needsEntry, CompletableFuture<Answer<T>> answer)
            implements PendingOperation {
        @Override
        public Class<?> kind() {
            return query.getClass();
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

        @Override
        public void fail(NoAnswerException failure) {
            answer.completeExceptionally(failure);
        }
    }
}
