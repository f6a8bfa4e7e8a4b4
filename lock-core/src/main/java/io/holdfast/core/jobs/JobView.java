package io.holdfast.core.jobs;

import java.util.List;

/**
 * A job as it is at one time. Immutable, so it can be used after a read of the lock table.
 *
 * @param job its record
 * @param state its state
 * @param isOverdue whether it has missed its time, also if it has failed
 * @param running the runs that hold its lock, newest first
 */
public record JobView(JobRecord job, JobState state, boolean isOverdue, List<RecordedRun> running) {}
