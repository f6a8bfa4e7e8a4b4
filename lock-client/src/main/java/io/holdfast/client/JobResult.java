package io.holdfast.client;

/** How a start of a job has ended. */
public enum JobResult {
    /** It has not ended yet. */
    RUNNING,
    /** It has succeeded under its lock. */
    SUCCESS,
    /** It has ended under its lock, and its scheduler does not tell the result. Neither a success nor a failure. */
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
    /** Another start had its period, or the job was paused. Such starts are only counted. */
    SKIPPED,
    /** It did not get its lock. Such starts are only counted. */
    NO_LOCK,
    /** It has thrown an exception. */
    EXCEPTION,
    /** It ran during the backup from which the cluster was restored. Neither a success nor a failure. */
    RESTORED;

    /** {@return whether the job has run, and has failed} */
    public boolean isFailure() {
        return switch (this) {
            case EXIT_CODE, SIGNAL, TIME_LIMIT, LOST_LOCK, VANISHED, EXCEPTION -> true;
            case RUNNING, SUCCESS, FINISHED, SKIPPED, NO_LOCK, RESTORED -> false;
        };
    }
}
