package io.holdfast.statemachine.ratis.config;

import java.time.Duration;

/**
 * Defines when a node takes a snapshot, and how many snapshots it keeps.
 *
 * @param logBytes a snapshot is due after this size of new log entries, ≥ 1. It limits what a restart must replay
 * @param changes a snapshot is due after this number of changed records, ≥ 1. Applying log entries stops while they are
 *     collected, which takes some tens of milliseconds for 65,536 records. Records of the history count only after
 *     twelve intervals
 * @param interval minimum time between two snapshots that are due because of {@code changes}. It saves writing records
 *     several times that change all the time, such as renewed leases. It does not apply after four times as many
 *     changes
 * @param keep number of snapshots to keep, ≥ 2, because a follower can be receiving the second newest
 */
public record SnapshotPolicy(long logBytes, int changes, Duration interval, int keep) {
    /** After 128 MiB of log or 65,536 changed records, every 10 s at most. Three snapshots are kept. */
    public static final SnapshotPolicy DEFAULT = new SnapshotPolicy(128 << 20, 65_536, Duration.ofSeconds(10), 3);

    /** After this multiple of the changes, the interval does not apply. */
    private static final int URGENT_FACTOR = 4;

    /**
     * History counts only after this many intervals. Collecting it is quick, and most of it is outdated within a minute
     * and then never written.
     */
    private static final int HISTORY_INTERVALS = 12;

    /**
     * Ratis keeps several objects in memory for each entry, even for a small one, until a snapshot deletes the entry.
     */
    private static final int MAX_ENTRIES = 250_000;

    /** The names of deleted records stay in the heap until a snapshot, and do not count for the limit of the store. */
    private static final long MAX_DELETED_BYTES = 8 << 20;

    /** The limits of the members differ by less than a quarter. */
    private static final int STAGGER_DIVISOR = 4;

    /** Rejects values that are out of range. */
    public SnapshotPolicy {
        if (logBytes < 1 || changes < 1 || keep < 2) {
            throw new IllegalArgumentException("log bytes (" + logBytes + ") and changes (" + changes
                    + ") must be at least 1, and the number of kept snapshots (" + keep + ") at least 2");
        }
    }

    /**
     * The number of records that have changed since the previous snapshot.
     *
     * @param live sessions, holds, waiters, lock-delays and keys
     * @param history finished requests, ended sessions and events
     * @param deletedBytes the bytes of the names of deleted records
     */
    public record ChangeCounts(int live, int history, long deletedBytes) {}

    /**
     * Returns the policy for one member. All nodes apply the same log, so with equal limits they would all be busy with
     * a snapshot at the same time.
     *
     * @param position the position of the member among all of them, from 0
     * @param members the number of members
     * @return a policy with up to a quarter less log and changes, and an interval that is up to a quarter longer
     */
    public SnapshotPolicy staggered(int position, int members) {
        int parts = STAGGER_DIVISOR * members;
        return new SnapshotPolicy(
                logBytes - logBytes / parts * position,
                changes - changes / parts * position,
                interval.plus(interval.multipliedBy(position).dividedBy(parts)),
                keep);
    }

    /**
     * {@return the size that an entry adds towards {@link #logBytes}. It has a minimum, which limits the number of
     * entries}
     */
    public long countedBytes(int entryBytes) {
        return Math.max(entryBytes, Math.ceilDiv(logBytes, MAX_ENTRIES));
    }

    /**
     * Returns whether a snapshot is due after this size of log entries, these changes and this time since the previous
     * one.
     */
    public boolean isDue(long logged, ChangeCounts changed, long sinceNanos) {
        return logged >= logBytes
                || changed.deletedBytes >= MAX_DELETED_BYTES
                || changed.live >= (long) URGENT_FACTOR * changes
                || (changed.live >= changes && sinceNanos >= interval.toNanos())
                || (changed.live + changed.history >= changes && sinceNanos >= HISTORY_INTERVALS * interval.toNanos());
    }
}
