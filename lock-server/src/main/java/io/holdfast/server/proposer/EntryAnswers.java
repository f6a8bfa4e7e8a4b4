package io.holdfast.server.proposer;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.server.overload.FairExecutor;
import io.holdfast.server.overload.RequestCost;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Gives the operations of a log entry or barrier their answers. Renewals are answered first (invariant I11). Thread
 * safe.
 */
final class EntryAnswers {
    /**
     * No further read runs while the results that are not delivered yet have taken this long. This bounds the time for
     * which reads stop the log, and the memory of their results (invariant I8).
     */
    private static final long MAX_READ_NANOS = Duration.ofMillis(20).toNanos();

    private final Executor thread;
    private final LongSupplier nanoTime;
    private final FairExecutor fairQueue;
    private final WaitingAcquires waiting;
    private final AtomicLong undeliveredReadNanos = new AtomicLong();

    EntryAnswers(Executor thread, LongSupplier nanoTime, RequestTimer timer) {
        this.thread = thread;
        this.nanoTime = nanoTime;
        this.fairQueue = new FairExecutor(thread, nanoTime);
        this.waiting = new WaitingAcquires(timer);
    }

    /** {@return the number of answers that wait in the fair queue} */
    int backlog() {
        return fairQueue.size();
    }

    /** Collects the answers of an entry. A deferred command, and an acquire that can wait, are answered later. */
    void answerEntry(Batch batch, Applied applied, LockTable table, Deliveries deliveries) {
        int command = 0;
        for (int i = 0; i < batch.size(); i++) {
            if (batch.operation(i) instanceof PendingOperation.Write write) {
                Outcome outcome = applied.outcomes().get(command);
                if (!batch.mustReturn(write.command(), outcome)) {
                    batch.setWork(i, table.workOfCommand(command));
                    answer(write, new Answer<>(outcome, table.appliedIndex(), table.clockNanos()), deliveries);
                }
                command++;
            }
        }
        answerReads(batch, table, 0, deliveries);
    }

    private void answer(PendingOperation.Write write, Answer<Outcome> answer, Deliveries deliveries) {
        if (answer.value() instanceof Outcome.Queued && write.canWait()) {
            waiting.add(write, answer);
        } else if (write.classification().isRenewal() || write.command() instanceof Command.OnKeyspace) {
            // The replies of keyspaces are encoded already, and the budget of the entry limits them.
            deliveries.addImmediate(() -> write.answer().complete(answer));
        } else {
            deliveries.addQueued(
                    write.classification().client(),
                    answer.value().getClass(),
                    () -> write.answer().complete(answer));
        }
    }

    /**
     * Runs the reads of a batch, as far as their time allows.
     *
     * @param leaseTimeNanos see {@link LockTable#readAt}
     */
    void answerReads(Batch batch, LockTable table, long leaseTimeNanos, Deliveries deliveries) {
        for (int i = 0; i < batch.size() && undeliveredReadNanos.get() < MAX_READ_NANOS; i++) {
            if (batch.operation(i) instanceof PendingOperation.Read<?> read) {
                long start = nanoTime.getAsLong();
                Runnable delivery = read.answerFrom(table, leaseTimeNanos);
                long took = nanoTime.getAsLong() - start;
                undeliveredReadNanos.addAndGet(took);
                batch.setWork(i, RequestCost.ofNanos(took));
                deliveries.addQueued(read.classification().client(), read.kind(), () -> {
                    undeliveredReadNanos.addAndGet(-took);
                    delivery.run();
                });
            }
        }
    }

    /** Collects the answers to the waiting acquires that an entry has decided. */
    void answerWaiters(Applied applied, LockTable table, Deliveries deliveries) {
        waiting.settle(applied, table, deliveries);
    }

    /** Ends all waiting acquires without an answer. They keep their places in the queues of their locks. */
    void failWaiters(String message) {
        waiting.fail(message);
    }

    void deliver(Deliveries deliveries) {
        if (deliveries.size() > 0) {
            thread.execute(() -> deliveries.deliver(fairQueue));
        }
    }
}
