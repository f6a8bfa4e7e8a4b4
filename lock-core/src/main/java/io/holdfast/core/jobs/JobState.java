package io.holdfast.core.jobs;

/** The state of a job in one word, from worst to best. The API has the same names. */
public enum JobState {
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
    /** The result of the latest run is not known. */
    UNKNOWN,
    /** The latest run has succeeded. */
    OK
}
