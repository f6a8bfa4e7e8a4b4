package io.holdfast.client;

/** How a start of a job has ended. */
public enum JobResult {
    /** It has not ended yet. */
    RUNNING,
    /** It has succeeded under its lock. */
    SUCCESS,
    /** It has ended under its lock, and its scheduler does not tell the result. This counts as a success. */
    FINISHED,
    /** It has ended with another exit code than 0. */
    EXIT_CODE,
    /** A signal has ended it. */
    SIGNAL,
    /** It was stopped at its time limit. */
    TIME_LIMIT,
    /** Its hold has ended before the job. */
    LOST_LOCK,
    /** Its lease has expired, and its host has not reported since. */
    VANISHED,
    /** Another start had done the work. Such starts are only counted. */
    SKIPPED,
    /** It did not get its lock. Such starts are only counted. */
    NO_LOCK
}
