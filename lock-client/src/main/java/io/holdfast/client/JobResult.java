package io.holdfast.client;

/** How a start of a job has ended. */
public enum JobResult {
    /** It has not ended yet. */
    RUNNING,
    /** It has succeeded under its lock. */
    SUCCESS,
    /**
     * The job has ended while it held its lock, but its scheduler does not report the result. This counts neither as a
     * success nor as a failure.
     */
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
    /**
     * The job has not run, because another start had taken its period or the job was paused. The record counts such
     * starts, but does not list them.
     */
    SKIPPED,
    /** It did not get its lock. Such starts are only counted. */
    NO_LOCK,
    /** The job has thrown an exception. */
    EXCEPTION,
    /**
     * The job was running during the backup from which the cluster was restored, so its result is lost. This counts
     * neither as a success nor as a failure.
     */
    RESTORED;

    /** {@return whether the job has run, and has failed} */
    public boolean isFailure() {
        return switch (this) {
            case EXIT_CODE, SIGNAL, TIME_LIMIT, LOST_LOCK, VANISHED, EXCEPTION -> true;
            case RUNNING, SUCCESS, FINISHED, SKIPPED, NO_LOCK, RESTORED -> false;
        };
    }
}
