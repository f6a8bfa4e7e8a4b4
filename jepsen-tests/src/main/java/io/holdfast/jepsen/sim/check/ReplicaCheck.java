package io.holdfast.jepsen.sim.check;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Applied;
import io.holdfast.jepsen.sim.raft.Disk;
import io.holdfast.jepsen.sim.raft.LogEntry;
import io.holdfast.jepsen.sim.world.WorldEvents;
import io.holdfast.statemachine.codec.Entry;
import io.holdfast.statemachine.codec.EntryCodec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Checks each log entry when a node applies it. The result on the first node must be the same on all others. */
public final class ReplicaCheck {
    /**
     * A digest takes long, so states are compared only every so many entries. A difference does not disappear by
     * itself.
     */
    private static final int DIGEST_EVERY = 16;

    private static final long LATEST_NANOS = 50_000_000;

    private final WorldEvents events;
    private final Violations violations;
    private final List<Disk> disks;
    private final HoldCheck holds;
    private final LeaseTimeCheck leases;
    private final int digestEvery;

    /** The leader of each term. */
    private final Map<Long, Integer> leaders = new HashMap<>();

    /** The result of each entry, by log index; null if no node has applied it, or it has no commands. */
    private final List<@Nullable Seen> log = new ArrayList<>();

    private record Seen(
            LogEntry entry,
            Entry decoded,
            Applied applied,
            @Nullable String digest) {}

    /**
     * Starts with an empty log.
     *
     * @param events receives elections
     * @param disks of all nodes
     * @param isThorough whether to compare the states after each entry
     */
    public ReplicaCheck(WorldEvents events, Violations violations, List<Disk> disks, boolean isThorough) {
        this.events = events;
        this.violations = violations;
        this.disks = disks;
        this.holds = new HoldCheck(violations);
        this.leases = new LeaseTimeCheck(violations);
        this.digestEvery = isThorough ? 1 : DIGEST_EVERY;
    }

    /** {@return the index of the last entry that any node has applied} */
    public long lastIndex() {
        return log.size() - 1L;
    }

    /** {@return the check for the renewals at a new proposer} */
    public RenewalCheck newRenewalCheck(int maxEntryCommands) {
        return new RenewalCheck(violations, maxEntryCommands);
    }

    /** A node was elected. */
    public void elected(int node, long term) {
        events.add(name(node) + " is elected for term " + term);
        if (leaders.putIfAbsent(term, node) != null) {
            violations.add("one leader a term", name(node) + " is the second in term " + term);
        }
    }

    /** A node has learned that it is no longer the leader. */
    public void deposed(int node) {
        events.add(name(node) + " is no longer the leader");
    }

    /**
     * A leader creates an entry. If it was able to create one before, the next lease must not be overdue.
     *
     * @param lateNanos for how long the next lease has been overdue, in lease time
     * @param freeNanos for how long it has been able to create an entry
     */
    public void creates(int node, long lateNanos, long freeNanos) {
        if (lateNanos > LATEST_NANOS && freeNanos > LATEST_NANOS) {
            violations.add(
                    "no late expiry", name(node) + " ends a lease " + lateNanos / 1_000_000 + " ms after it was due");
        }
    }

    /**
     * A leader creates an entry while others are undecided. It must stop when these are overdue, because Ratis does not
     * notice a lost majority while its log is busy.
     *
     * @param overdueNanos for how long the oldest entry has been overdue; negative if it is not
     */
    public void createsFurther(int node, long overdueNanos) {
        if (overdueNanos > 0) {
            violations.add(
                    "idle without a majority",
                    name(node) + " creates an entry " + overdueNanos / 1_000_000
                            + " ms after an earlier one was overdue");
        }
    }

    /** {@return the number of elections with a leader} */
    public long elections() {
        return leaders.size();
    }

    private static String name(int node) {
        return "n" + (node + 1);
    }

    /** Passes on all entries and their results in log order. */
    public void forEach(BiConsumer<LogEntry, Applied> consumer) {
        for (Seen seen : log) {
            if (seen != null) {
                consumer.accept(seen.entry, seen.applied);
            }
        }
    }

    /** {@return the content of an entry, which is decoded only once} */
    public Entry decoded(LogEntry logged) {
        Seen first = logged.index() < log.size() ? log.get((int) logged.index()) : null;
        return first != null && first.entry.equals(logged) ? first.decoded : EntryCodec.decode(logged.data());
    }

    /** A node applied an entry. */
    public void applied(int node, LogEntry logged, Entry entry, Applied applied, LockTable table) {
        int index = (int) logged.index();
        while (log.size() <= index) {
            log.add(null);
        }
        Seen first = log.get(index);
        if (first == null) {
            boolean hasDigest = index % digestEvery == 0;
            log.set(index, new Seen(logged, entry, applied, hasDigest ? table.digest() : null));
            requireMajority(logged);
            holds.check(index, applied.events());
            leases.check(logged.createdNanos(), entry.commands(), applied);
        } else if (!first.entry.equals(logged)) {
            violations.add("one log", name(node) + " applied another entry #" + index + " than others");
        } else if (!first.applied.equals(applied)) {
            violations.add(
                    "same outcome everywhere",
                    name(node) + " at #" + index + ": " + applied + ", and elsewhere " + first.applied);
        } else {
            compare(node, index, first, table);
        }
    }

    /** A node has restored its state from a snapshot. It must be equal to the state when the snapshot was taken. */
    public void restored(int node, String digest, LockTable table) {
        if (!digest.equals(table.digest())) {
            violations.add(
                    "equal digests",
                    name(node) + " restored another state from the snapshot of #" + table.appliedIndex()
                            + " than was saved");
        }
    }

    private void compare(int node, int index, Seen first, LockTable table) {
        if (first.digest != null && !first.digest.equals(table.digest())) {
            violations.add("equal digests", name(node) + " has another state than others after #" + index);
        }
    }

    /** A client may be answered after an entry is applied, so a majority must have it on disk. */
    private void requireMajority(LogEntry entry) {
        long copies = disks.stream().filter(disk -> disk.has(entry)).count();
        if (2 * copies <= disks.size()) {
            violations.add(
                    "applied only if a majority has it",
                    "#" + entry.index() + " was applied with " + copies + " copies on " + disks.size() + " disks");
        }
    }
}
