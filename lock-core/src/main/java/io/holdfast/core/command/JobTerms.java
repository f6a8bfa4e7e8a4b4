package io.holdfast.core.command;

import io.holdfast.core.model.RecordChecks;

/**
 * Makes the hold of an acquire a run of a job, which has the name of the lock.
 *
 * @param host the user and host that run the job, for people; limited like a label
 * @param expectedMillis how often the job must succeed, in ms; 0 keeps the present setting
 */
public record JobTerms(String host, long expectedMillis) {
    /** Refuses an invalid host and a negative time. */
    public JobTerms {
        RecordChecks.label(host);
        if (expectedMillis < 0) {
            throw new IllegalArgumentException("expected time is " + expectedMillis + " ms; it must be at least 0");
        }
    }
}
