package io.holdfast.core.jobs;

import io.holdfast.core.model.HeapSizes;

/**
 * What the record of a job keeps for people. Times are those of the leader's wall clock, in ms since 1970.
 *
 * @param lock the lock of its latest start; empty if that has the name of the job
 * @param pausedUntilMillis until when its starts are skipped; 0 if it was never paused
 * @param watchFromMillis the end of a pause or the time of an acknowledgement, from which the expected time between two
 *     successes is measured; 0 if it is measured from the last success
 * @param isAcknowledged whether somebody has acknowledged its problem since the end of its latest run
 * @param errorOutput what its latest failed run has reported; can be empty
 */
public record JobNotes(
        String lock, long pausedUntilMillis, long watchFromMillis, boolean isAcknowledged, String errorOutput) {
    /** The longest error output, in bytes of UTF-8. */
    public static final int MAX_OUTPUT_BYTES = 2_048;

    static final JobNotes NONE = new JobNotes("", 0, 0, false, "");

    private static final int RECORD_BYTES = 48;

    JobNotes withLock(String other) {
        return new JobNotes(other, pausedUntilMillis, watchFromMillis, isAcknowledged, errorOutput);
    }

    JobNotes pausedUntil(long millis) {
        return new JobNotes(lock, millis, millis, isAcknowledged, errorOutput);
    }

    JobNotes acknowledged(long nowMillis) {
        return new JobNotes(lock, pausedUntilMillis, Math.max(nowMillis, pausedUntilMillis), true, errorOutput);
    }

    JobNotes after(RecordedRun run, String output) {
        boolean countsFromRun = run.end() == RunEnd.SUCCESS && run.endMillis() >= pausedUntilMillis;
        return new JobNotes(
                lock,
                pausedUntilMillis,
                countsFromRun ? 0 : watchFromMillis,
                false,
                run.end().isFailure() ? output : errorOutput);
    }

    long bytes() {
        return equals(NONE) ? 0 : (long) RECORD_BYTES + HeapSizes.of(lock) + HeapSizes.of(errorOutput);
    }

    StoredFields.Writer writeTo(StoredFields.Writer out) {
        return out.add(lock)
                .add(pausedUntilMillis)
                .add(watchFromMillis)
                .add(isAcknowledged)
                .addLines(errorOutput);
    }

    static JobNotes read(StoredFields in) {
        return new JobNotes(in.text(), in.number(), in.number(), in.flag(), in.lines());
    }
}
