package io.holdfast.server.backup;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Decides at which log index a restored cluster starts, so that its fencing tokens are greater than all earlier ones
 * (invariant I2 in {@code docs/contributors/architecture.md}).
 *
 * <p>A backup does not show whether it was restored before. Therefore the index follows from the <em>epoch</em>, the
 * time of the restore: each second since 1970 counts as 16,384 log entries, which is more than a cluster can commit.
 * Tokens stay positive until the year 2242. All members must start at the same index, so in a cluster of several nodes
 * they use the time of one of them (see {@link EpochAgreement}), or a time from the operator.
 *
 * @param seconds the epoch, as a Unix time
 * @param indexesAhead by how many log indexes the state of the backup moves up
 */
public record RestoreEpoch(long seconds, long indexesAhead) {
    /** The least distance from a backup without an epoch. Older versions used it if they got no epoch. */
    private static final long FIXED_DISTANCE = 1L << 34;

    private static final long INDEXES_PER_SECOND = 1L << 14;

    /** An epoch in the future would be greater than that of a later restore. This allows for clocks that differ. */
    private static final Duration MAX_AHEAD = Duration.ofMinutes(1);

    /** An older epoch was probably copied from the command line of an earlier restore. */
    private static final Duration MAX_USUAL_AGE = Duration.ofMinutes(10);

    /** The epoch cannot be used, or cannot be learned. */
    public static final class BadEpochException extends Exception {
        private static final long serialVersionUID = 1L;

        private final String problem;

        BadEpochException(String problem, String remedy) {
            super(problem + remedy);
            this.problem = problem;
        }

        private BadEpochException(String problem, Instant now) {
            this(problem, advice(now));
        }

        /** {@return the same problem with another remedy} */
        public BadEpochException withRemedy(String remedy) {
            return new BadEpochException(problem, remedy);
        }
    }

    /**
     * Chooses the epoch.
     *
     * @param given the epoch of all members; empty for a single node that uses its clock
     * @param backupIndex log index of the backup
     * @param createdAt when the backup was made
     * @param now the wall clock
     * @throws BadEpochException if tokens could be repeated; the message names the value to use
     */
    public static RestoreEpoch choose(OptionalLong given, long backupIndex, Instant createdAt, Instant now)
            throws BadEpochException {
        long created = createdAt.getEpochSecond();
        // The index of such a backup follows the clock. A fixed distance would overtake the epoch of a later restore.
        boolean hasEpoch = backupIndex > created * INDEXES_PER_SECOND / 2;
        long epoch = given.orElse(now.getEpochSecond());
        if (epoch > now.plus(MAX_AHEAD).getEpochSecond()) {
            throw new BadEpochException("the epoch " + epoch + " is in the future: ", now);
        }
        if (epoch < created && (given.isPresent() || hasEpoch)) {
            throw new BadEpochException(
                    "the epoch " + epoch + " is earlier than the backup, which was made at " + created + " ("
                            + createdAt + "): check the clock of this host, and ",
                    now);
        }
        long index = (epoch + 1) * INDEXES_PER_SECOND + aheadOfClock(backupIndex, createdAt);
        return new RestoreEpoch(epoch, hasEpoch ? index - backupIndex : Math.max(FIXED_DISTANCE, index - backupIndex));
    }

    private static long aheadOfClock(long backupIndex, Instant createdAt) {
        return Math.max(0, backupIndex - createdAt.getEpochSecond() * INDEXES_PER_SECOND);
    }

    /**
     * {@return the epoch that a cluster reports to its clients} It is 0 without a restore, and each restore raises it.
     *
     * @param restoredIndex the log index at which the cluster was restored, or 0
     */
    public static long ofCluster(long restoredIndex) {
        return Math.max(0, restoredIndex / INDEXES_PER_SECOND - 1);
    }

    /** {@return the epoch with which the restore of a backup starts at a log index} */
    static long secondsOf(long startIndex, long backupIndex, Instant createdAt) {
        return (startIndex - aheadOfClock(backupIndex, createdAt)) / INDEXES_PER_SECOND - 1;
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
                    "this host has data or a backup from a restore with the epoch " + seconds
                            + " or a later one, whose fencing tokens would be repeated: ",
                    now);
        }
    }

    /** {@return when a restore with this epoch repeats tokens, and the remedy; empty if the epoch is recent} */
    public static Optional<String> warning(long epoch, Instant now, String remedy) {
        Instant time = Instant.ofEpochSecond(epoch);
        return time.isBefore(now.minus(MAX_USUAL_AGE))
                ? Optional.of("the epoch is " + time + ". If an earlier restore had this epoch or a later one, fencing"
                        + " tokens will be repeated. In that case, or if you are not sure, " + remedy)
                : Optional.empty();
    }

    /** {@return which epoch the operator should give, as a clause} */
    public static String advice(Instant now) {
        return "add --epoch " + now.getEpochSecond() + " (the present Unix time), with the same number on all members";
    }
}
