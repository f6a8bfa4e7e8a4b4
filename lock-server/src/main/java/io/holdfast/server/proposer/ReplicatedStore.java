package io.holdfast.server.proposer;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.server.overload.Classification;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * The replicated lock table. Thread safe. Only {@link #readStale} blocks, while an entry is applied.
 *
 * <p>A failed operation ends with a {@link NoAnswerException}, which says whether it may have had an effect. Stages end
 * on the thread for answers: do not block there.
 */
public interface ReplicatedStore {
    /**
     * Executes a command. The commands of one client are executed in the order of the calls, except that its renewals
     * and its other commands can pass each other.
     *
     * @param command the command
     * @param classification decides where it waits
     * @return its outcome, after a majority has it on disk and this node has applied it
     */
    CompletionStage<Answer<Outcome>> submit(Command command, Classification classification);

    /** Executes a command of the node itself. */
    default CompletionStage<Answer<Outcome>> submit(Command command) {
        return submit(command, Classification.NODE);
    }

    /**
     * Executes an acquire and, if it is queued, waits for the lock.
     *
     * @param acquire a {@link Command.Acquire} or a {@link Command.AcquireAll}, with or without its sender
     * @param block how long to wait; after that the outcome is {@link Outcome.Queued}
     * @param classification decides where it waits
     * @return the outcome
     */
    CompletionStage<Answer<Outcome>> acquire(Command acquire, Duration block, Classification classification);

    /**
     * Reads the state on the leader. The result contains everything that was answered before this call: the read waits
     * for the next log entry, which only the present leader can commit, or for a round of heartbeats if no entry is
     * needed.
     *
     * @param <T> type of the result
     * @param query reads the table and keeps no reference to it; must be quick, because no entry is applied meanwhile
     * @param classification decides where it waits
     * @return the result
     */
    <T> CompletionStage<Answer<T>> read(Function<LockTable, T> query, Classification classification);

    /** Like {@link #read}, but always after a new log entry, so that the history reaches up to the present. */
    default <T> CompletionStage<Answer<T>> readAfterTick(Function<LockTable, T> query, Classification classification) {
        return read(query, classification);
    }

    /**
     * Reads the state of this node, which can be out of date.
     *
     * @param <T> type of the result
     * @param query reads the table and keeps no reference to it
     * @return the result
     */
    <T> Answer<T> readStale(Function<LockTable, T> query);

    /** {@return the feature level in the state of this node} Unlike {@link #readStale}, it need not wait. */
    default Answer<Integer> featureLevel() {
        return readStale(LockTable::featureLevel);
    }

    /**
     * Returns the maximum age of the state that a later call of {@link #readStale} sees.
     *
     * @return ms since this node last knew that its state was the newest; empty if it never did
     */
    OptionalLong staleMillis();

    /**
     * An answer, and the log position where it was true.
     *
     * @param <T> type of the value
     * @param value the outcome or result
     * @param appliedIndex the log index
     * @param leaseTimeNanos the lease time at this index, in ns
     */
    record Answer<T>(T value, long appliedIndex, long leaseTimeNanos) {}
}
