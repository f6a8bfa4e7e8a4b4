package io.holdfast.server.proposer;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.server.overload.FairWorkQueue.Taken;
import io.holdfast.server.overload.RequestCost;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The operations of one log entry or barrier, and the work that each has needed. */
final class Batch {
    private static final long NOT_RUN = -1;

    private final List<Taken<PendingOperation>> operations;
    private final long[] work;
    private boolean hasEnded;
    private boolean isBehindReturned;

    Batch(List<Taken<PendingOperation>> operations) {
        this.operations = operations;
        this.work = new long[operations.size()];
        Arrays.fill(work, NOT_RUN);
    }

    int size() {
        return operations.size();
    }

    Taken<PendingOperation> taken(int index) {
        return operations.get(index);
    }

    PendingOperation operation(int index) {
        return operations.get(index).request();
    }

    /** Records that an operation has run. The others return to the inbox. */
    void setWork(int index, long units) {
        work[index] = units;
    }

    boolean hasRun(int index) {
        return work[index] != NOT_RUN;
    }

    long work(int index) {
        return work[index];
    }

    boolean hasExpensiveCommand() {
        for (int i = 0; i < size(); i++) {
            if (RequestCost.isExpensive(work[i]) && operation(i) instanceof PendingOperation.Write) {
                return true;
            }
        }
        return false;
    }

    List<Command> commands() {
        List<Command> commands = new ArrayList<>(size());
        for (Taken<PendingOperation> taken : operations) {
            if (taken.request() instanceof PendingOperation.Write write) {
                commands.add(write.command());
            }
        }
        return commands;
    }

    /** {@return whether this is the first call} The inbox ends each batch once. */
    boolean end() {
        boolean isFirst = !hasEnded;
        hasEnded = true;
        return isFirst;
    }

    /** Records that commands of an earlier entry have returned to the inbox since this batch was taken. */
    void setBehindReturned() {
        isBehindReturned = true;
    }

    /**
     * {@return whether a command must return to the inbox} If it needs its predecessor and that was deferred, the lock
     * table has refused it without any effect.
     */
    boolean mustReturn(Command command, Outcome outcome) {
        return outcome instanceof Outcome.Deferred
                || (isBehindReturned
                        && outcome instanceof Outcome.TooLate
                        && command instanceof Command.OnKeyspace it
                        && it.followsPrevious());
    }

    void fail(NoAnswerException failure) {
        operations.forEach(it -> it.request().fail(failure));
    }
}
