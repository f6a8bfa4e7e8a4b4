package io.holdfast.server.proposer;

import io.holdfast.core.command.Command;
import io.holdfast.core.keyspace.EntryBudget;
import io.holdfast.server.overload.FairWorkQueue;
import io.holdfast.server.overload.FairWorkQueue.Taken;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One fair queue of the {@link Inbox}, and what is in flight from it. Not thread safe.
 *
 * <p>The lane <em>pauses</em> until entries in flight have ended, in two cases. If those have a whole budget of work,
 * further ones would only make renewals wait for more work. And if commands have returned because their entry had used
 * its budget, the later commands of their clients can be in flight already. These return too, and all of them get their
 * old places when the last one is back.
 */
final class InboxLane {
    private final FairWorkQueue<PendingOperation> queue = new FairWorkQueue<>();

    /** The commands that wait for their old places, in the order of the log. */
    private final List<Taken<PendingOperation>> returned = new ArrayList<>();

    private int needingEntry;
    private int inFlight;
    private int commandsInFlight;
    private long workInFlight;

    int size() {
        return queue.size() + returned.size();
    }

    int inFlight() {
        return inFlight;
    }

    boolean hasReturned() {
        return !returned.isEmpty();
    }

    /** {@return whether the next entry can take something} */
    boolean isReady() {
        return returned.isEmpty() && workInFlight < EntryBudget.MAX_WORK && queue.peek() != null;
    }

    void setExpensivePaused(boolean isPaused) {
        queue.setExpensivePaused(isPaused);
    }

    boolean needsEntry() {
        return needingEntry > 0;
    }

    boolean hasOperationOf(String client) {
        return queue.hasRequestOf(client);
    }

    void add(PendingOperation pending, @Nullable Object kind) {
        queue.add(pending.classification().client(), new FairWorkQueue.Item<>(pending, pending.bytes(), kind));
        needingEntry += pending.needsEntry() ? 1 : 0;
    }

    @Nullable
    PendingOperation peek() {
        return queue.peek();
    }

    /** Removes the next operation. One of {@link #charge}, {@link #giveBack} and {@link #forget} must follow. */
    Taken<PendingOperation> take() {
        Taken<PendingOperation> taken = queue.take();
        needingEntry -= taken.request().needsEntry() ? 1 : 0;
        count(taken, 1);
        return taken;
    }

    private void count(Taken<PendingOperation> taken, int sign) {
        inFlight += sign;
        if (taken.request() instanceof PendingOperation.Write write) {
            commandsInFlight += sign;
            if (write.command() instanceof Command.OnKeyspace command) {
                // Without a request id, nothing would keep a later command from passing it.
                workInFlight += sign * (command.request().isEmpty() ? EntryBudget.MAX_WORK : estimate(taken));
            }
        }
    }

    private static long estimate(Taken<PendingOperation> taken) {
        return taken.item().kind() == null ? 0 : taken.charged();
    }

    /** Ends an operation that has run. */
    void charge(Taken<PendingOperation> taken, long work) {
        count(taken, -1);
        queue.charge(taken, work);
    }

    /** Takes back an operation that has not run. Commands must come in the order of the log. */
    void giveBack(Taken<PendingOperation> taken) {
        count(taken, -1);
        if (taken.request() instanceof PendingOperation.Write) {
            returned.add(taken);
        } else {
            putBack(taken);
        }
    }

    /** Ends an operation that has failed. */
    void forget(Taken<PendingOperation> taken) {
        count(taken, -1);
    }

    /** Gives the returned commands their places, if no later command is in flight. */
    void resume() {
        while (commandsInFlight == 0 && !returned.isEmpty()) {
            putBack(returned.removeLast());
        }
    }

    private void putBack(Taken<PendingOperation> taken) {
        queue.putBack(taken);
        needingEntry += taken.request().needsEntry() ? 1 : 0;
    }

    List<PendingOperation> takeAll() {
        List<PendingOperation> all = new ArrayList<>();
        returned.forEach(it -> all.add(it.request()));
        all.addAll(queue.takeAll());
        returned.clear();
        needingEntry = 0;
        return all;
    }
}
