package io.holdfast.core.command;

import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RecordChecks;
import io.holdfast.core.model.ReplayLevels;
import java.util.Optional;

/**
 * Makes the hold of an acquire a run of a job.
 *
 * @param host the user and host that run the job, for people; limited like a label
 * @param expectedMillis how often the job must succeed, in ms; 0 keeps the present setting
 * @param name the job; empty if the client only knows jobs that have the name of their lock
 * @param maxTimeMillis how long the run may take, in ms; 0 if it has no limit
 * @param period present if only one start of this period may run
 */
public record JobTerms(
        String host, long expectedMillis, Optional<LockName> name, long maxTimeMillis, Optional<Period> period) {
    /**
     * The time from one scheduled start to the next one. The host has calculated it by its own clock, so the lock table
     * needs no calendar. Times are in ms since 1970.
     *
     * @param schedule the schedule as text, which is only compared and shown
     * @param zone the time zone of a cron expression; empty for other schedules
     * @param beginMillis the first moment of the period
     * @param endMillis the next scheduled time
     * @param startMillis the time of this start, within the period
     * @param graceMillis the job is overdue if no run has begun this long after the end; 0 for never
     * @param toleranceMillis a run of another host also takes this period if that run began less than this time before
     *     or after this start
     * @param repeatsFailed whether the start runs also if a run of its period has failed
     * @param marker the end of the name of the lock with which version 0.8.0 marks the period; can be empty
     */
    public record Period(
            String schedule,
            String zone,
            long beginMillis,
            long endMillis,
            long startMillis,
            long graceMillis,
            long toleranceMillis,
            boolean repeatsFailed,
            String marker) {
        /** Refuses invalid texts, and a start outside of the period. */
        public Period {
            RecordChecks.label(schedule);
            RecordChecks.label(zone);
            RecordChecks.label(marker);
            RecordChecks.atLeast(beginMillis, startMillis, "start of the job");
            RecordChecks.atLeast(startMillis + 1, endMillis, "end of the period");
        }

        /** {@return whether a time is in this period} */
        public boolean contains(long millis) {
            return beginMillis <= millis && millis < endMillis;
        }
    }

    /** Refuses an invalid host and a negative time. */
    public JobTerms {
        RecordChecks.label(host);
        RecordChecks.atLeast(0, expectedMillis, "expected time");
        RecordChecks.atLeast(0, maxTimeMillis, "time limit");
    }

    /** Creates the terms that feature level 13 has. */
    public JobTerms(String host, long expectedMillis) {
        this(host, expectedMillis, Optional.empty(), 0, Optional.empty());
    }

    /** {@return the feature level that the store needs for these terms} */
    public int featureLevel() {
        return name.isEmpty() && maxTimeMillis == 0 && period.isEmpty()
                ? ReplayLevels.JOBS
                : FeatureLevel.SCHEDULED_JOBS;
    }
}
