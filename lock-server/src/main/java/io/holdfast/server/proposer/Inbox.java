package io.holdfast.server.proposer;

import io.holdfast.core.command.Command;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The operations that wait for the next log entry, in the order of their arrival. Renewals come first, so that holders
 * keep their leases under overload. Not thread safe.
 */
final class Inbox {
    /** Above this size of all waiting commands, only renewals are accepted, up to twice as much. */
    static final long MAX_BYTES = 16 << 20;

    private static final int MAX_RENEWAL_BYTES = 8 << 10;

    private final ProposerConfig config;
    private final Deque<PendingOperation> renewals = new ArrayDeque<>();
    private final Deque<PendingOperation> others = new ArrayDeque<>();
    private final KeyspaceQueue onKeyspaces = new KeyspaceQueue();
    private final BatchDelay delay = new BatchDelay();
    private long waitingBytes;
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
        return size() <= operations && waitingBytes <= bytes;
    }

    private int size() {
        return renewals.size() + others.size() + onKeyspaces.size();
    }

    /** Adds an operation, unless the queue is full. Renewals and keyspace commands have their own queues. */
    boolean offer(PendingOperation pending) {
        boolean isAdded = waitingBytes < (isRenewal(pending) || canBeRenewal(pending) ? 2 * MAX_BYTES : MAX_BYTES)
                && addIfThereIsRoom(pending);
        waitingBytes += isAdded ? bytes(pending) : 0;
        return isAdded;
    }

    /** The short command of a client that has no other one waiting. Long pipelines must not keep it out. */
    private boolean canBeRenewal(PendingOperation pending) {
        return pending instanceof PendingOperation.Write write
                && write.command() instanceof Command.OnKeyspace
                && write.bytes() <= MAX_RENEWAL_BYTES
                && onKeyspaces.isOnlyOneOfItsClient(write);
    }

    private static int bytes(@Nullable PendingOperation pending) {
        return pending instanceof PendingOperation.Write write ? write.bytes() : 0;
    }

    private boolean addIfThereIsRoom(PendingOperation pending) {
        if (pending instanceof PendingOperation.Write write && write.command() instanceof Command.OnKeyspace) {
            boolean hasRoom = onKeyspaces.size() < (canBeRenewal(write) ? 2L : 1L) * config.maxQueuedCommands();
            if (hasRoom) {
                onKeyspaces.add(write);
            }
            return hasRoom;
        }
        Deque<PendingOperation> queue = isRenewal(pending) ? renewals : others;
        return queue.size() < config.maxQueuedCommands() && queue.offer(pending);
    }

    /** {@return whether the last operation is the first one, or the last one for which the next entry was delayed} */
    boolean isReady() {
        return size() == 1 || delay.isComplete(size());
    }

    /** Records that an entry ended and answered this many operations. */
    void entryEnded(long nowNanos, long tookNanos, int answered) {
        delay.entryEnded(nowNanos, tookNanos, answered, size());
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
        while (addIfItFits(renewals.peek(), batch)) {
            renewals.remove();
        }
        // Both kinds take turns, so that neither can fill all entries.
        onKeyspaces.startEntry();
        isKeyspacesTurn = !isKeyspacesTurn;
        for (boolean turn = isKeyspacesTurn; ; turn = !turn) {
            PendingOperation onKeyspace = onKeyspaces.peek();
            boolean isOnKeyspace = onKeyspace != null && (turn || others.isEmpty());
            if (!addIfItFits(isOnKeyspace ? onKeyspace : others.peek(), batch)) {
                return batch;
            }
            if (isOnKeyspace) {
                onKeyspaces.remove();
            } else {
                others.remove();
            }
        }
    }

    /** See {@link KeyspaceQueue#entryApplied}. */
    void entryApplied(List<PendingOperation.Write> deferred, Predicate<Command.OnKeyspace> isFromHolder) {
        deferred.forEach(write -> waitingBytes += write.bytes());
        onKeyspaces.entryApplied(deferred, isFromHolder);
    }

    List<PendingOperation> takeAll() {
        List<PendingOperation> all = new ArrayList<>(renewals);
        all.addAll(others);
        onKeyspaces.drainTo(all);
        renewals.clear();
        others.clear();
        waitingBytes = 0;
        return all;
    }

    private boolean addIfItFits(@Nullable PendingOperation next, List<PendingOperation> batch) {
        int size = bytes(next);
        boolean fits = batch.size() < config.maxEntryCommands() && batchBytes + size <= config.maxEntryBytes();
        if (next == null || (!fits && !batch.isEmpty())) {
            return false;
        }
        batch.add(next);
        batchBytes += size;
        waitingBytes -= size;
        return true;
    }

    private static boolean isRenewal(PendingOperation pending) {
        return pending instanceof PendingOperation.Write write
                && (write.command() instanceof Command.RenewHold || write.command() instanceof Command.RenewSessions);
    }
}
