package io.holdfast.core.jobs;

/** How a start of a job has ended. The log and snapshots contain these names, and the API has the same ones. */
public enum RunEnd {
    /** The run has not ended yet. */
    RUNNING,
    /** The job has succeeded under its lock. */
    SUCCESS,
    /** The job has ended under its lock, and its scheduler does not tell the result. */
    FINISHED,
    /** The job has ended with another exit code than 0. */
    EXIT_CODE,
    /** A signal has ended the job. */
    SIGNAL,
    /** The job was stopped at its time limit. */
    TIME_LIMIT,
    /** The hold has ended before the job. */
    LOST_LOCK,
    /** The lease has expired, and the host has not reported since. */
    VANISHED,
    /** The job has not run, because another start had its period, or the job was paused. Only counted. */
    SKIPPED,
    /** The job has not run, because it did not get its lock. Only counted. */
    NO_LOCK,
    /** The job has thrown an exception. */
    EXCEPTION,
    /** The job ran during the backup from which the store was restored, so its result is lost. */
    RESTORED;

    /** {@return whether the job has ended, and nobody knows with what result} */
    public boolean isUnknown() {
        return this == FINISHED || this == RESTORED;
    }

    /** {@return whether the job has run, and has failed} */
    public boolean isFailure() {
        return switch (this) {
            case EXIT_CODE, SIGNAL, TIME_LIMIT, LOST_LOCK, VANISHED, EXCEPTION -> true;
            case RUNNING, SUCCESS, FINISHED, SKIPPED, NO_LOCK, RESTORED -> false;
        };
    }

    boolean isOnlyCounted() {
        return this == SKIPPED || this == NO_LOCK;
    }
}
