package io.holdfast.server.backup;

import java.time.Instant;

/**
 * Decides at which log index a restored cluster starts, so that its fencing tokens are greater than all earlier ones
 * (invariant I2 in {@code docs/contributors/architecture.md}).
 *
 * <p>A backup does not show whether it was restored before. Therefore the index follows from the <em>epoch</em>, the
 * time of the restore: each second since 1970 counts as 16,384 log entries, which is more than a cluster can commit.
 * Tokens stay positive until the year 2242.
 *
 * @param seconds the epoch, as a Unix time
 * @param indexesAhead by how many log indexes the state of the backup moves up
 */
public record RestoreEpoch(long seconds, long indexesAhead) {
    /** The least distance from a backup without an epoch. Older versions used it if they got no epoch. */
    private static final long FIXED_DISTANCE = 1L << 34;

    private static final long INDEXES_PER_SECOND = 1L << 14;

    /** A restore at the time that this host's clock shows could repeat fencing tokens. */
    public static final class BadEpochException extends Exception {
        private static final long serialVersionUID = 1L;

        private BadEpochException(String problem, Instant now) {
            super(problem + ". The clock of this host shows " + now
                    + "; correct it, or wait until that time has passed");
        }
    }

    /**
     * {@return the next second that this member may use as an epoch} The members take turns: with three members, each
     * one may use every third second. Two hosts that are restored at the same time therefore get different epochs, and
     * the node with the lower epoch stops when it reaches the other node.
     *
     * @param position the place of the member among all members, from 0
     */
    public static Instant nextSecondOf(int position, int members, Instant now) {
        long second = now.getEpochSecond() + 1;
        return Instant.ofEpochSecond(second + Math.floorMod(position - second, members));
    }

    /**
     * Chooses the epoch.
     *
     * @param backupIndex log index of the backup
     * @param createdAt when the backup was made
     * @param now the wall clock
     * @throws BadEpochException if tokens could be repeated
     */
    public static RestoreEpoch choose(long backupIndex, Instant createdAt, Instant now) throws BadEpochException {
        // The index of such a backup follows the clock. A fixed distance would overtake the epoch of a later restore.
        boolean hasEpoch = isOfRestore(backupIndex, createdAt);
        long epoch = now.getEpochSecond();
        if (epoch < createdAt.getEpochSecond()) {
            throw new BadEpochException("the backup was made at " + createdAt, now);
        }
        long aheadOfClock = Math.max(0, backupIndex - createdAt.getEpochSecond() * INDEXES_PER_SECOND);
        long index = (epoch + 1) * INDEXES_PER_SECOND + aheadOfClock;
        return new RestoreEpoch(epoch, hasEpoch ? index - backupIndex : Math.max(FIXED_DISTANCE, index - backupIndex));
    }

    /**
     * {@return whether a cluster that had this log index at this time has been restored} A restore raises the index far
     * above what a cluster can reach by writing log entries.
     */
    static boolean isOfRestore(long index, Instant time) {
        return index > time.getEpochSecond() * INDEXES_PER_SECOND / 2;
    }

    /**
     * {@return the epoch that a cluster reports to its clients} It is 0 without a restore, and each restore raises it.
     *
     * @param restoredIndex the log index at which the cluster was restored, or 0
     */
    public static long ofCluster(long restoredIndex) {
        return Math.max(0, restoredIndex / INDEXES_PER_SECOND - 1);
    }

    /**
     * Checks that this restore cannot repeat the fencing tokens of an earlier one.
     *
     * @param earlierIndex the log index at which the earlier restore began, or that it has reached
     * @param backupIndex the log index of the backup that is restored now
     * @param now the wall clock
     * @throws BadEpochException if the earlier restore had this epoch or a later one
     */
    public void requireAfter(long earlierIndex, long backupIndex, Instant now) throws BadEpochException {
        if (backupIndex + indexesAhead < earlierIndex + INDEXES_PER_SECOND) {
            throw new BadEpochException(
                    "this host or a running node has data of a restore at "
                            + Instant.ofEpochSecond(ofCluster(earlierIndex))
                            + ", whose fencing tokens would be repeated",
                    now);
        }
    }
}
