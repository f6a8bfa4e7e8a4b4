package io.holdfast.client;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The record of a job. Its times are those of the leader's clock.
 *
 * @param name the job and its lock
 * @param state its state in one word
 * @param expectedEvery how often it must succeed; empty if that is not set
 * @param due when it becomes overdue without another success; empty if it never does
 * @param isOverdue whether that moment has passed, also if the job has failed
 * @param running the runs that hold the lock now, newest first
 * @param runs the latest runs that have ended, newest first
 * @param lastSuccess the latest run that has succeeded
 * @param skipped the number of starts that found their work done by another one
 * @param withoutLock the number of starts that did not get the lock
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
        long withoutLock) {
    /** The state of a job: the first of these that applies, so the worst is first. */
    public enum State {
        /** The latest run that has ended was a failure. */
        FAILED,
        /** It has not succeeded as often as it must. */
        OVERDUE,
        /** A run holds the lock. */
        RUNNING,
        /** No run has begun. */
        NOT_RUN,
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
