package io.holdfast.server.proposer;

import io.holdfast.server.overload.FairWorkQueue;
import io.holdfast.server.overload.FairWorkQueue.Taken;
import java.util.ArrayList;
import java.util.List;

/**
 * The operations that wait for a log entry: one fair queue for renewals, and one for everything else. Not thread safe.
 *
 * <p>Renewals get the first places of each entry, up to half of it (invariant I11), and whatever the others leave. Each
 * queue gets at least one place, so an entry with a large command can exceed the usual size.
 */
final class Inbox {
    /** The lowest value of {@link #maxOfUnknownWork}. */
    private static final int MIN_OF_UNKNOWN_WORK = 16;

    private final ProposerConfig config;

    private final FairWorkQueue<PendingOperation> renewals = new FairWorkQueue<>();
    private final FairWorkQueue<PendingOperation> others = new FairWorkQueue<>();

    /**
     * The most reads and keyspace commands in the next entry, besides renewals. It keeps operations out that would only
     * return to the inbox, and keeps entries short on a slow node.
     */
    private int maxOfUnknownWork = 8 * MIN_OF_UNKNOWN_WORK;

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

    long executedRenewals() {
        return executedRenewals;
    }

    /** {@return the number of entries that had no place for a renewal, because others had filled their part} */
    long entriesFullOfRenewals() {
        return entriesFullOfRenewals;
    }

    /** Adds an operation, unless its queue is full. A client that has filled the queue does not keep others out. */
    boolean offer(PendingOperation pending) {
        FairWorkQueue<PendingOperation> queue = queueOf(pending);
        String client = pending.classification().client();
        boolean hasRoom = queue.size() < config.maxQueuedCommands() * (queue.hasRequestOf(client) ? 1 : 2);
        if (hasRoom) {
            queue.add(
                    client,
                    new FairWorkQueue.Item<>(
                            pending, pending.bytes(), hasUnknownWork(pending) ? pending.kind() : null));
        }
        return hasRoom;
    }

    private FairWorkQueue<PendingOperation> queueOf(PendingOperation pending) {
        return pending.classification().isRenewal() ? renewals : others;
    }

    private static boolean hasUnknownWork(PendingOperation pending) {
        return !pending.classification().isRenewal() && pending.kind() != null;
    }

    /**
     * Removes the operations of the next entry. {@link #finish} must follow, unless they fail.
     *
     * @param maxOthers the most operations other than renewals
     */
    Batch takeBatch(int maxOthers) {
        Filling entry = new Filling();
        entry.takeFrom(renewals, config.maxEntryCommands() / 2, config.maxEntryBytes() / 2, true);
        int places = (int) Math.min(config.maxEntryCommands(), (long) entry.operations.size() + maxOthers);
        entry.takeFrom(others, places, config.maxEntryBytes(), true);
        entry.takeFrom(renewals, config.maxEntryCommands(), config.maxEntryBytes(), false);
        entriesFullOfRenewals += renewals.isEmpty() ? 0 : 1;
        return new Batch(entry.operations);
    }

    /** An entry that is being filled. */
    private final class Filling {
        final List<Taken<PendingOperation>> operations = new ArrayList<>();
        private long bytes;
        private int ofUnknownWork;

        /** Takes operations until the entry reaches a limit. With {@code takesOne}, the first one is always taken. */
        void takeFrom(FairWorkQueue<PendingOperation> queue, int maxOperations, long maxBytes, boolean takesOne) {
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
    void finish(Batch batch, long applyNanos) {
        int returned = 0;
        for (int i = batch.size() - 1; i >= 0; i--) {
            if (!batch.hasRun(i)) {
                queueOf(batch.operation(i)).putBack(batch.taken(i));
                returned++;
            }
        }
        int ofUnknownWork = 0;
        for (int i = 0; i < batch.size(); i++) {
            if (batch.hasRun(i)) {
                PendingOperation done = batch.operation(i);
                executedRenewals += done.classification().isRenewal() ? 1 : 0;
                ofUnknownWork += hasUnknownWork(done) ? 1 : 0;
                queueOf(done).charge(batch.taken(i), batch.work(i));
            }
        }
        adaptLimit(ofUnknownWork, returned > 0, applyNanos);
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
