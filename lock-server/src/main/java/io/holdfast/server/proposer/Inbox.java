package io.holdfast.server.proposer;

import io.holdfast.server.overload.FairWorkQueue.Taken;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * The operations that wait for a log entry: one fair queue for renewals, and one for everything else. Not thread safe.
 *
 * <p>Renewals get the first places of each entry, up to half of it (invariant I11), and whatever the others leave. Each
 * queue gets at least one place, so an entry with a large command can exceed the usual size.
 *
 * <p>After an entry with expensive commands, further ones wait for as long as applying them took. They thus use at most
 * half of the time for the log. Cheap commands run meanwhile, and a follower that is slower than the leader catches up.
 */
final class Inbox {
    /** The lowest value of {@link #maxOfUnknownWork}. */
    private static final int MIN_OF_UNKNOWN_WORK = 16;

    private final ProposerConfig config;

    private final InboxLane renewals = new InboxLane();
    private final InboxLane others = new InboxLane();

    /**
     * The most reads and keyspace commands in the next entry, besides renewals. It keeps operations out that would only
     * return to the inbox, and keeps entries short on a slow node.
     */
    private int maxOfUnknownWork = 8 * MIN_OF_UNKNOWN_WORK;

    /** When expensive operations can enter an entry again; empty if they can now. */
    private OptionalLong pauseEndNanos = OptionalLong.empty();

    private long executedRenewals;
    private long entriesFullOfRenewals;

    Inbox(ProposerConfig config) {
        this.config = config;
    }

    int size() {
        return renewals.size() + others.size();
    }

    boolean isEmpty() {
        return size() == 0;
    }

    /** {@return whether the next batch would have an operation} */
    boolean hasOperations() {
        return renewals.isReady() || others.isReady();
    }

    /** {@return whether it would have operations, and a round of heartbeats is enough for all of them} */
    boolean hasOnlyReads() {
        return hasOperations()
                && !(renewals.isReady() && renewals.needsEntry())
                && !(others.isReady() && others.needsEntry());
    }

    /**
     * Ends the pause of expensive operations if its time is over, and returns the rest; {@link Long#MAX_VALUE} without
     * a pause.
     */
    long updatePause(long nowNanos) {
        if (pauseEndNanos.isPresent() && pauseEndNanos.getAsLong() - nowNanos <= 0) {
            pauseEndNanos = OptionalLong.empty();
        }
        others.setExpensivePaused(pauseEndNanos.isPresent());
        return pauseEndNanos.isEmpty() ? Long.MAX_VALUE : pauseEndNanos.getAsLong() - nowNanos;
    }

    long executedRenewals() {
        return executedRenewals;
    }

    /** {@return the number of entries that had no place for a renewal, because others had filled their part} */
    long entriesFullOfRenewals() {
        return entriesFullOfRenewals;
    }

    /** Adds an operation, unless its queue is full. A client that has filled the queue does not keep others out. */
    boolean offer(PendingOperation pending) {
        InboxLane queue = queueOf(pending);
        String client = pending.classification().client();
        boolean hasRoom = queue.size() < config.maxQueuedCommands() * (queue.hasOperationOf(client) ? 1 : 2);
        if (hasRoom) {
            queue.add(pending, hasUnknownWork(pending) ? pending.kind() : null);
        }
        return hasRoom;
    }

    private InboxLane queueOf(PendingOperation pending) {
        return pending.classification().isRenewal() ? renewals : others;
    }

    private static boolean hasUnknownWork(PendingOperation pending) {
        return !pending.classification().isRenewal() && pending.kind() != null;
    }

    /**
     * Removes the operations of the next entry. {@link #finish} or {@link #forget} must follow.
     *
     * @param maxOthers the most operations other than renewals, with those that are in flight
     */
    Batch takeBatch(int maxOthers) {
        Filling entry = new Filling();
        boolean takesRenewals = renewals.isReady();
        if (takesRenewals) {
            entry.takeFrom(renewals, config.maxEntryCommands() / 2, config.maxEntryBytes() / 2, true);
        }
        if (others.isReady()) {
            long places = (long) entry.operations.size() + maxOthers - others.inFlight();
            entry.takeFrom(others, (int) Math.min(config.maxEntryCommands(), places), config.maxEntryBytes(), true);
        }
        if (takesRenewals) {
            entry.takeFrom(renewals, config.maxEntryCommands(), config.maxEntryBytes(), false);
        }
        entriesFullOfRenewals += renewals.size() == 0 ? 0 : 1;
        return new Batch(entry.operations);
    }

    /** An entry that is being filled. */
    private final class Filling {
        final List<Taken<PendingOperation>> operations = new ArrayList<>();
        private long bytes;
        private int ofUnknownWork;

        /** Takes operations until the entry reaches a limit. With {@code takesOne}, the first one is always taken. */
        void takeFrom(InboxLane queue, int maxOperations, long maxBytes, boolean takesOne) {
            boolean mustFit = takesOne;
            for (PendingOperation next = queue.peek(); next != null; next = queue.peek()) {
                ofUnknownWork += hasUnknownWork(next) ? 1 : 0;
                boolean fits = operations.size() < maxOperations
                        && bytes + next.bytes() <= maxBytes
                        && (!hasUnknownWork(next) || ofUnknownWork <= maxOfUnknownWork);
                if (!fits && !mustFit) {
                    return;
                }
                mustFit = false;
                bytes += next.bytes();
                operations.add(queue.take());
            }
        }
    }

    /**
     * Charges the clients of a batch, and takes back the operations that have not run.
     *
     * @param applyNanos how long the lock table needed for the entry; 0 if that is not known
     */
    void finish(Batch batch, long applyNanos, long nowNanos) {
        if (!batch.end()) {
            return;
        }
        boolean hasReturned = false;
        int ofUnknownWork = 0;
        for (int i = 0; i < batch.size(); i++) {
            PendingOperation operation = batch.operation(i);
            if (batch.hasRun(i)) {
                executedRenewals += operation.classification().isRenewal() ? 1 : 0;
                ofUnknownWork += hasUnknownWork(operation) ? 1 : 0;
                queueOf(operation).charge(batch.taken(i), batch.work(i));
            } else {
                hasReturned = true;
                queueOf(operation).giveBack(batch.taken(i));
            }
        }
        resume();
        adaptLimit(ofUnknownWork, hasReturned, applyNanos);
        if (batch.hasExpensiveCommand()) {
            // The limit is for a node that was frozen while it applied the entry.
            pauseEndNanos = OptionalLong.of(
                    nowNanos + Math.min(applyNanos, 2 * config.watchdog().toNanos()));
            var unused = updatePause(nowNanos);
        }
    }

    /** Must be called when the entry of a batch is applied, before its operations are answered. */
    void applied(Batch batch) {
        if (renewals.hasReturned() || others.hasReturned()) {
            batch.setBehindReturned();
        }
    }

    /** Ends a batch whose operations fail, unless it has ended already. */
    void forget(Batch batch) {
        if (batch.end()) {
            for (int i = 0; i < batch.size(); i++) {
                queueOf(batch.operation(i)).forget(batch.taken(i));
            }
            resume();
        }
    }

    private void resume() {
        renewals.resume();
        others.resume();
    }

    /** Adapts {@link #maxOfUnknownWork} to the operations that have returned, and to the speed of this node. */
    private void adaptLimit(int executed, boolean hasReturned, long applyNanos) {
        long limit = hasReturned ? 2L * executed : Math.max(maxOfUnknownWork, 2L * executed);
        if (applyNanos > 0 && executed >= MIN_OF_UNKNOWN_WORK) {
            limit = Math.min(limit, executed * (config.watchdog().toNanos() / 16) / applyNanos);
        }
        maxOfUnknownWork = Math.clamp(limit, MIN_OF_UNKNOWN_WORK, Integer.MAX_VALUE);
    }

    List<PendingOperation> takeAll() {
        List<PendingOperation> all = renewals.takeAll();
        all.addAll(others.takeAll());
        return all;
    }
}
