package io.holdfast.server.proposer;

import io.holdfast.core.command.Command;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.function.Predicate;

/**
 * The operations that wait for the next log entry. Not thread safe.
 *
 * <p>Renewals come first, so that holders keep their leases under overload. Still, no operation waits for ever:
 * renewals leave a quarter of each entry to the others, and a queue whose next operation did not fit starts a later
 * entry. The first operation of a queue is therefore in one of the next five entries, whatever else arrives.
 */
final class Inbox {
    /**
     * The most bytes of waiting renewals, and of other commands. Keyspace commands that can be renewals get twice this.
     */
    static final long MAX_BYTES = 16 << 20;

    private static final int MAX_RENEWAL_BYTES = 8 << 10;

    /** Renewals of holds that do not exist get this fraction of the room of a queue. */
    private static final int UNKNOWN_SHARE = 4;

    private final ProposerConfig config;
    private final FifoQueue renewals = new FifoQueue();

    /** Renewals that were found to renew nothing. They must not take the priority or the room of the others. */
    private final FifoQueue unknownRenewals = new FifoQueue();

    private final FifoQueue others = new FifoQueue();
    private final KeyspaceQueue onKeyspaces = new KeyspaceQueue();
    private final List<OperationQueue> queues = List.of(renewals, others, onKeyspaces, unknownRenewals);

    /** The queues that got no place in the last entry although they had an operation, the longest waiting first. */
    private final SequencedSet<OperationQueue> passedOver = new LinkedHashSet<>();

    /** The queues with a place in the entry that is being filled. */
    private final List<OperationQueue> served = new ArrayList<>();

    private final BatchDelay delay = new BatchDelay();
    private int unexaminedRenewals;
    private long batchBytes;
    private boolean isKeyspacesTurn;

    Inbox(ProposerConfig config) {
        this.config = config;
    }

    boolean isEmpty() {
        return size() == 0;
    }

    /** {@return whether the waiting operations exceed neither a number nor a size} */
    boolean hasAtMost(int operations, int bytes) {
        return size() <= operations && bytesOfCommands() + renewals.bytes() + unknownRenewals.bytes() <= bytes;
    }

    private int size() {
        return renewals.size() + unknownRenewals.size() + others.size() + onKeyspaces.size();
    }

    private long bytesOfCommands() {
        return others.bytes() + onKeyspaces.bytes();
    }

    /** Adds an operation, unless its queue is full. */
    boolean offer(PendingOperation pending) {
        int max = config.maxQueuedCommands();
        if (pending instanceof PendingOperation.Write write && write.command() instanceof Command.OnKeyspace) {
            long factor = canBeRenewal(write) ? 2 : 1;
            boolean hasRoom = onKeyspaces.size() < factor * max && bytesOfCommands() < factor * MAX_BYTES;
            if (hasRoom) {
                onKeyspaces.add(write);
            }
            return hasRoom;
        }
        boolean isRenewal = isRenewal(pending);
        FifoQueue queue = isRenewal ? renewals : others;
        boolean hasRoom = queue.size() < max && (isRenewal ? renewals.bytes() : bytesOfCommands()) < MAX_BYTES;
        if (hasRoom) {
            queue.add(pending);
            unexaminedRenewals += isRenewal ? 1 : 0;
        }
        return hasRoom;
    }

    /** The short command of a client that has no other one waiting. Long pipelines must not keep it out. */
    private boolean canBeRenewal(PendingOperation.Write write) {
        return write.bytes() <= MAX_RENEWAL_BYTES && onKeyspaces.isOnlyOneOfItsClient(write);
    }

    /** {@return whether the last operation is the first one, or the last one for which the next entry was delayed} */
    boolean isReady() {
        return size() == 1 || delay.isComplete(size());
    }

    /** Records that an entry ended and answered this many operations. */
    void entryEnded(long nowNanos, long tookNanos, int answered) {
        delay.entryEnded(nowNanos, tookNanos, answered, size(), onKeyspaces.taken());
    }

    /** Records how long the lock table needed for the last entry. A renewal waits for up to three such entries. */
    void applyTook(long nanos) {
        onKeyspaces.applyTook(nanos, config.watchdog().toNanos() / 16);
    }

    /** Sets how many callers the last entry answered, if that differs from the number of its operations. */
    void expect(int answered) {
        delay.expect(answered);
    }

    /** {@return how long to wait for further operations before the next entry, in ns} */
    long nanosToWait(long nowNanos) {
        return size() < config.maxEntryCommands() ? delay.nanosToWait(nowNanos, size()) : 0;
    }

    /** Removes as many operations as fit into one entry. */
    List<PendingOperation> takeBatch() {
        delay.entryStarted(size());
        List<PendingOperation> batch = new ArrayList<>(Math.min(config.maxEntryCommands(), size()));
        batchBytes = 0;
        served.clear();
        onKeyspaces.startEntry();
        if (!passedOver.isEmpty()) {
            take(passedOver.getFirst(), batch); // an empty entry has room for any command
        }
        while (batch.size() < config.maxEntryCommands() / 4 * 3
                && batchBytes < config.maxEntryBytes() / 4 * 3L
                && take(renewals, batch)) {}
        // Both kinds take turns, so that neither can fill all entries.
        isKeyspacesTurn = !isKeyspacesTurn;
        OperationQueue first = isKeyspacesTurn ? onKeyspaces : others;
        OperationQueue second = isKeyspacesTurn ? others : onKeyspaces;
        for (int before = -1; before < batch.size(); ) {
            before = batch.size();
            take(first, batch);
            take(second, batch);
        }
        while (take(renewals, batch) || take(unknownRenewals, batch)) {}
        for (OperationQueue queue : queues) {
            if (served.contains(queue) || queue.size() == 0) {
                passedOver.remove(queue);
            } else {
                passedOver.add(queue);
            }
        }
        return batch;
    }

    /** {@return whether the next operation of a queue has fitted into the entry} */
    private boolean take(OperationQueue queue, List<PendingOperation> batch) {
        PendingOperation next = queue.peek();
        if (next == null) {
            return false;
        }
        boolean fits = batch.size() < config.maxEntryCommands() && batchBytes + next.bytes() <= config.maxEntryBytes();
        if (!fits && !batch.isEmpty()) {
            return false;
        }
        batch.add(queue.remove());
        batchBytes += next.bytes();
        if (!served.contains(queue)) {
            served.add(queue);
        }
        return true;
    }

    /**
     * Takes back the commands that the last entry has deferred, and finds the commands that have priority.
     *
     * @param deferred the commands in the order of the entry
     * @param isFromHolder tells whether a command renews or releases a lock that exists
     * @param canAcquire tells whether a keyspace command is one with which libraries acquire a lock
     * @return renewals of holds that do not exist, for which there is no room; the caller must refuse them
     */
    List<PendingOperation> entryApplied(
            List<PendingOperation.Write> deferred, Predicate<Command> isFromHolder, Predicate<Command> canAcquire) {
        onKeyspaces.entryApplied(deferred, isFromHolder, canAcquire);
        // Without a backlog, the next entry takes all renewals anyway.
        if (renewals.size() <= config.maxEntryCommands() / 2 && renewals.bytes() <= config.maxEntryBytes() / 2) {
            unexaminedRenewals = Math.min(unexaminedRenewals, renewals.size());
            return List.of();
        }
        List<PendingOperation> refused = new ArrayList<>();
        for (PendingOperation renewal : renewals.removeLast(unexaminedRenewals)) {
            if (isFromHolder.test(((PendingOperation.Write) renewal).command())) {
                renewals.add(renewal);
            } else if (unknownRenewals.size() < config.maxQueuedCommands() / UNKNOWN_SHARE
                    && unknownRenewals.bytes() < MAX_BYTES / UNKNOWN_SHARE) {
                unknownRenewals.add(renewal);
            } else {
                refused.add(renewal);
            }
        }
        unexaminedRenewals = 0;
        return refused;
    }

    List<PendingOperation> takeAll() {
        List<PendingOperation> all = new ArrayList<>();
        queues.forEach(queue -> queue.drainTo(all));
        passedOver.clear();
        unexaminedRenewals = 0;
        return all;
    }

    static boolean isRenewal(PendingOperation pending) {
        return pending instanceof PendingOperation.Write write
                && (write.command().plain() instanceof Command.RenewHold
                        || write.command().plain() instanceof Command.RenewSessions);
    }
}
