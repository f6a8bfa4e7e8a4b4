package io.holdfast.client;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The record of a job. Its times are those of the leader's clock.
 *
 * @param name the job
 * @param state its state in one word
 * @param expectedEvery how often it must succeed; empty if that is not set
 * @param due when it becomes overdue without another run; empty if it never does
 * @param isOverdue whether the job is overdue; can be true also if its state is {@link State#FAILED}
 * @param running the runs that hold the lock now, newest first
 * @param runs the latest runs that have ended, newest first
 * @param lastSuccess the latest run that has succeeded
 * @param skipped the number of starts that found their period taken, or the job paused
 * @param withoutLock the number of starts that did not get the lock
 * @param lock the lock of its latest start
 * @param schedule the schedule of its latest start that had one; otherwise empty
 * @param zone the time zone of that schedule, if it is a cron expression; otherwise empty
 * @param next the first scheduled time after its latest run; empty if it is not watched by a schedule
 * @param pausedUntil empty if it is not paused
 * @param errorOutput what its latest failed run has reported; empty in a list
 */
public record JobInfo(
        String name,
        State state,
        Optional<Duration> expectedEvery,
        Optional<Instant> due,
        boolean isOverdue,
        List<Run> running,
        List<Run> runs,
        Optional<Run> lastSuccess,
        long skipped,
        long withoutLock,
        String lock,
        String schedule,
        String zone,
        Optional<Instant> next,
        Optional<Instant> pausedUntil,
        String errorOutput) {
    /** The state of a job, from worst to best. */
    public enum State {
        /** The latest run that has ended was a failure. */
        FAILED,
        /** The job has missed a scheduled time, or has not succeeded as often as it must. */
        OVERDUE,
        /** A run holds the lock. */
        RUNNING,
        /** Somebody has acknowledged that the job has failed or is overdue, and no run has ended since. */
        ACKNOWLEDGED,
        /** Starts of the job are skipped, and the job counts neither as failed nor as overdue. */
        PAUSED,
        /** No run has begun. */
        NOT_RUN,
        /** The result of its latest run is not known. */
        UNKNOWN,
        /** Its latest run has succeeded. */
        OK
    }

    /**
     * One run of a job.
     *
     * @param host the user and host that ran it
     * @param token its fencing token; 0 if it has failed before it asked for the lock
     * @param start when it got its lock
     * @param duration how long it ran, or has run so far
     * @param result how it ended
     * @param code the exit code or the number of the signal; otherwise 0
     */
    public record Run(String host, long token, Instant start, Duration duration, JobResult result, int code) {}

    /** Copies the lists. */
    public JobInfo {
        running = List.copyOf(running);
        runs = List.copyOf(runs);
    }
}
