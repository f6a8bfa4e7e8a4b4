package io.holdfast.core.image;

import io.holdfast.core.model.Limit;
import io.holdfast.core.model.RecordChecks;
import io.holdfast.core.model.ReplayLevels;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;

/**
 * The record of the whole store in a snapshot.
 *
 * @param appliedIndex the index of the last applied entry; 0 if there was none
 * @param clockNanos the lease time, in ns since the cluster was created, ≥ 0
 * @param lastToken the last fencing token; 0 if there was none
 * @param lastSequence the sequence of the last lease, waiter, lock-delay or notice; 0 if there was none
 * @param featureLevel the feature level of the store, ≥ 1
 * @param finished the state of the history of finished requests
 * @param ended the state of the history of ended sessions
 * @param events the state of the history of events
 * @param limits the limits that operators have set
 * @param restores the restores from backups with {@link ReplayLevels#COUNTED_RESTORES} or a higher level
 * @param finishedUndated the state of the history of finished requests without an issue time
 * @param finishedOfKeyspaces the state of the history of finished commands of keyspaces
 * @param sharesAreOffByDefault whether the store is older than the shares, and reached them together with
 *     {@link ReplayLevels#NO_LIMITS_FROM_UPGRADE}
 */
public record StoreImage(
        long appliedIndex,
        long clockNanos,
        long lastToken,
        long lastSequence,
        int featureLevel,
        Memory finished,
        Memory ended,
        Events events,
        Map<Limit, Integer> limits,
        Restores restores,
        Memory finishedUndated,
        Memory finishedOfKeyspaces,
        boolean sharesAreOffByDefault) {
    /** The record of a new store. */
    public static final StoreImage NEW =
            new StoreImage(0, 0, 0, 0, 1, Memory.UNUSED, Memory.UNUSED, Events.NONE, new EnumMap<>(Limit.class));

    /** Refuses numbers out of range. */
    public StoreImage {
        RecordChecks.atLeast(0, appliedIndex, "applied index");
        RecordChecks.atLeast(0, clockNanos, "lease time");
        RecordChecks.atLeast(0, lastToken, "last token");
        RecordChecks.atLeast(0, lastSequence, "last sequence");
        RecordChecks.atLeast(1, featureLevel, "feature level");
        limits = copyOf(limits);
        limits.forEach(RecordChecks::limit);
    }

    /** Creates the record of a store below feature level {@link ReplayLevels#COUNTED_RESTORES}. */
    public StoreImage(
            long appliedIndex,
            long clockNanos,
            long lastToken,
            long lastSequence,
            int featureLevel,
            Memory finished,
            Memory ended,
            Events events,
            Map<Limit, Integer> limits) {
        this(
                appliedIndex,
                clockNanos,
                lastToken,
                lastSequence,
                featureLevel,
                finished,
                ended,
                events,
                limits,
                Restores.NONE,
                Memory.UNUSED,
                Memory.UNUSED,
                false);
    }

    private static Map<Limit, Integer> copyOf(Map<Limit, Integer> limits) {
        Map<Limit, Integer> copy = new EnumMap<>(Limit.class);
        copy.putAll(limits);
        return Collections.unmodifiableMap(copy);
    }

    /**
     * The state of a bounded history of finished requests or ended sessions.
     *
     * @param lastOrdinal the ordinal of the newest entry; 0 if there was none
     * @param evictedUpToNanos the finish time of the newest entry that was removed because the history was full, in ns
     *     of lease time; −1 if there was none
     */
    public record Memory(long lastOrdinal, long evictedUpToNanos) {
        /** The state of a history that never had an entry. */
        public static final Memory UNUSED = new Memory(0, -1);

        /** Refuses numbers out of range. */
        public Memory {
            RecordChecks.atLeast(0, lastOrdinal, "last ordinal");
            RecordChecks.atLeast(-1, evictedUpToNanos, "evicted up to");
        }
    }

    /**
     * Tells what is from a backup. Its client can have released it since, or got further locks that are lost.
     *
     * @param count how often the store was restored
     * @param lastToken the last fencing token in the latest backup; 0 if there was none
     * @param lastSequence the last sequence in that backup; 0 if there was none
     * @param endsWaits whether that backup had {@link ReplayLevels#NO_WAITERS_FROM_BACKUP}. An upgrade after the
     *     restore removes no waiter
     */
    public record Restores(int count, long lastToken, long lastSequence, boolean endsWaits) {
        /** The state of a store that was never restored. */
        public static final Restores NONE = new Restores(0, 0, 0, false);

        /** Refuses numbers out of range. */
        public Restores {
            RecordChecks.atLeast(0, count, "restores");
            RecordChecks.atLeast(0, lastToken, "last token of the backup");
            RecordChecks.atLeast(0, lastSequence, "last sequence of the backup");
        }
    }

    /**
     * The state of the history of events.
     *
     * @param lastOrdinal the ordinal of the last event; 0 if there was none
     * @param forgottenUpToIndex events of entries up to this log index may be missing; 0 if all are stored
     * @param forgottenUpToNanos the lease time of that entry, in ns
     * @param wallTimeMillis the leader's wall clock in the last entry, in ms since 1970-01-01T00:00Z; 0 if unknown
     * @param wallTimesFromMillis event times are known from this wall time on; 0 if no entry had a wall time yet
     */
    public record Events(
            long lastOrdinal,
            long forgottenUpToIndex,
            long forgottenUpToNanos,
            long wallTimeMillis,
            long wallTimesFromMillis) {
        /** The state of a store without events, as at feature level 1. */
        public static final Events NONE = new Events(0, 0, 0);

        /** Refuses numbers out of range. */
        public Events {
            RecordChecks.atLeast(0, lastOrdinal, "last ordinal");
            RecordChecks.atLeast(0, forgottenUpToIndex, "forgotten up to");
            RecordChecks.atLeast(0, forgottenUpToNanos, "forgotten up to");
            RecordChecks.atLeast(0, wallTimeMillis, "wall time");
            RecordChecks.atLeast(0, wallTimesFromMillis, "wall times from");
        }

        /** Creates the state for a store without wall times, as below feature level {@link ReplayLevels#WALL_TIMES}. */
        public Events(long lastOrdinal, long forgottenUpToIndex, long forgottenUpToNanos) {
            this(lastOrdinal, forgottenUpToIndex, forgottenUpToNanos, 0, 0);
        }
    }

    /**
     * Returns the same store at a higher log index, for a cluster that starts a new log. Its indexes, and therefore its
     * tokens, must be greater than all that the previous log can have contained.
     *
     * @param index the new index, not below the current one
     * @return a copy with that applied index
     * @throws IllegalArgumentException if the index is lower
     */
    public StoreImage at(long index) {
        RecordChecks.atLeast(appliedIndex, index, "applied index");
        return new StoreImage(
                index,
                clockNanos,
                lastToken,
                lastSequence,
                featureLevel,
                finished,
                ended,
                events,
                limits,
                restores,
                finishedUndated,
                finishedOfKeyspaces,
                sharesAreOffByDefault);
    }

    /**
     * Counts a restore from a backup. A lower feature level cannot store that, because older nodes must read it.
     *
     * @return a copy with one more restore
     */
    public StoreImage restored() {
        Restores after = featureLevel < ReplayLevels.COUNTED_RESTORES
                ? restores
                : new Restores(
                        restores.count() + 1,
                        lastToken,
                        lastSequence,
                        featureLevel >= ReplayLevels.NO_WAITERS_FROM_BACKUP);
        return new StoreImage(
                appliedIndex,
                clockNanos,
                lastToken,
                lastSequence,
                featureLevel,
                finished,
                ended,
                events,
                limits,
                after,
                finishedUndated,
                finishedOfKeyspaces,
                sharesAreOffByDefault);
    }
}
