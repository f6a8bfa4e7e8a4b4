package io.holdfast.client;

import com.google.errorprone.annotations.CheckReturnValue;
import io.holdfast.client.internal.acquire.LockAcquirer;
import io.holdfast.client.internal.connect.Router;
import io.holdfast.v1.GetJobRequest;
import io.holdfast.v1.GetJobResponse;
import io.holdfast.v1.JobPeriod;
import io.holdfast.v1.JobRun;
import io.holdfast.v1.JobServiceGrpc;
import io.holdfast.v1.JobTerms;
import io.holdfast.v1.ReportJobRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Records one start of a job. A scheduler calls {@link #acquire}, runs the job, calls {@link #ended}, and then releases
 * the lock. Thread safe; calls block.
 */
public final class JobStart {
    private final Jobs jobs;
    private final Router router;
    private final LockAcquirer acquirer;
    private final JobTerms terms;

    /**
     * The time from one scheduled start of a job to the next one, by the clock of this host.
     *
     * @param schedule the schedule, such as a cron expression; 1 to 256 bytes. The cluster only compares and shows it
     * @param zone the time zone of a cron expression; empty for other schedules
     * @param begin the scheduled time to which the start belongs
     * @param end the next scheduled time
     * @param start the time of the start, from {@code begin} to before {@code end}
     * @param grace the job is overdue if no run has begun this long after {@code end}; zero for never
     * @param tolerance a run of another host also takes this period if that run began less than this time before or
     *     after {@code start}, even if it began in another period
     * @param marker the end of the name of the lock with which {@code holdfast run --once-per} of version 0.8.0 marks
     *     this period; empty if there is no such lock
     */
    public record Period(
            String schedule,
            String zone,
            Instant begin,
            Instant end,
            Instant start,
            Duration grace,
            Duration tolerance,
            String marker) {}

    /**
     * What the record says about a start.
     *
     * @param job the job; empty if it has no record
     * @param hasPeriods whether the cluster has feature level 14, which periods and shared locks need
     * @param isSkipped whether the start gets no lock, because the job is paused or its period is taken
     * @param otherRun the run that has its period, if the record still has it
     */
    public record Forecast(
            Optional<JobInfo> job, boolean hasPeriods, boolean isSkipped, Optional<JobInfo.Run> otherRun) {}

    // Before the first acquire with a period, or with a job name that differs from the lock name, the client checks the
    // feature level of the cluster. Nodes of version 0.8.0 would silently ignore both.
    private volatile boolean isLevelChecked;

    JobStart(Jobs jobs, Router router, LockAcquirer acquirer, JobTerms terms) {
        this.jobs = jobs;
        this.router = router;
        this.acquirer = acquirer;
        this.terms = terms;
    }

    /**
     * Returns a start that runs only if no other start has taken its period.
     *
     * @param period its period
     * @param repeatsFailed whether it also runs if the run of that period has failed
     * @return the other start
     */
    public JobStart withPeriod(Period period, boolean repeatsFailed) {
        return with(terms.toBuilder()
                .setPeriod(JobPeriod.newBuilder()
                        .setSchedule(period.schedule())
                        .setZone(period.zone())
                        .setBeginMs(period.begin().toEpochMilli())
                        .setEndMs(period.end().toEpochMilli())
                        .setStartMs(period.start().toEpochMilli())
                        .setGraceMs(period.grace().toMillis())
                        .setToleranceMs(period.tolerance().toMillis())
                        .setRepeatsFailed(repeatsFailed)
                        .setMarker(period.marker())));
    }

    /**
     * Returns a start whose job is not overdue while it runs within a time limit. The caller enforces that limit.
     *
     * @param limit up to 400 days
     * @return the other start
     */
    public JobStart withMaxTime(Duration limit) {
        return with(terms.toBuilder().setMaxTimeMs(limit.toMillis()));
    }

    private JobStart with(JobTerms.Builder other) {
        return new JobStart(jobs, router, acquirer, other.build());
    }

    /**
     * Reads the record of the job. After a refused acquire, this tells whether the start was skipped.
     *
     * @return what the record says now
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public Forecast forecast() throws InterruptedException {
        GetJobResponse found = router.call(
                JobServiceGrpc.getGetJobMethod(),
                GetJobRequest.newBuilder()
                        .setName(terms.getName())
                        .setStart(terms)
                        .build());
        isLevelChecked = found.getHasPeriods();
        return new Forecast(
                found.hasJob() ? Optional.of(Jobs.info(found.getJob())) : Optional.empty(),
                found.getHasPeriods(),
                found.getIsSkipped(),
                found.hasOtherRun() ? Optional.of(Jobs.run(found.getOtherRun())) : Optional.empty());
    }

    /**
     * Acquires the lock of the job, like {@link HoldfastClient#acquire(LockRequest, Consumer)}. The run begins with the
     * grant, so its record needs no further request. If the job is paused or the period is taken, the lock is not
     * granted.
     *
     * @param request has a one-shot owner. Several jobs can use the same lock
     * @param waiting receives the present holder, about every 3 s
     * @return granted, or why not
     * @throws HoldfastException as {@link HoldfastClient#acquire(LockRequest)}, or if the start has a period or another
     *     name than its lock, and the cluster is below feature level 14
     * @throws InterruptedException as {@link HoldfastClient#acquire(LockRequest)}
     */
    @CheckReturnValue
    public Acquisition acquire(LockRequest request, Consumer<Holder> waiting) throws InterruptedException {
        boolean needsLevel = terms.hasPeriod() || !request.name().equals(terms.getName());
        if (needsLevel && !isLevelChecked && !forecast().hasPeriods()) {
            throw new HoldfastException.FeatureLevelTooLow(
                    "a job with a schedule, or with another name than its lock, needs feature level 14; upgrade all nodes");
        }
        return HoldfastClient.acquisition(acquirer.acquireForJob(request, terms, router.timeout(), waiting));
    }

    /**
     * Records how the run has ended. If its hold has ended before, the record says that it has lost its lock.
     *
     * @param grant its lock, which the caller releases afterwards
     * @param result not {@link JobResult#RUNNING}, {@link JobResult#VANISHED} or {@link JobResult#RESTORED}.
     *     {@link JobResult#NO_LOCK} says that the job has not begun, so another start can have its period
     * @param code the exit code or the number of the signal, 1 to 255; 0 with other results
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public void ended(Grant grant, JobResult result, int code) throws InterruptedException {
        ended(grant, result, code, "");
    }

    /**
     * Records how the run has ended, and why it has failed.
     *
     * @param grant as in {@link #ended(Grant, JobResult, int)}
     * @param result as there
     * @param code as there
     * @param errorOutput up to 2,048 bytes, which each client can see that may read the job
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public void ended(Grant grant, JobResult result, int code, String errorOutput) throws InterruptedException {
        String owner = grant.owner() instanceof Owner.OneShot it ? it.id() : "";
        report(
                ReportJobRequest.newBuilder()
                        .setOwnerId(owner)
                        .setToken(grant.token())
                        .setErrorOutput(errorOutput),
                result,
                code);
    }

    /**
     * Records a start that never had the lock.
     *
     * @param result {@link JobResult#SKIPPED}, {@link JobResult#NO_LOCK}, or a failure with a code
     * @param code as in {@link #ended(Grant, JobResult, int)}
     * @throws HoldfastException as {@link #ended(Grant, JobResult, int)}
     * @throws InterruptedException if the thread is interrupted
     */
    public void endedWithoutLock(JobResult result, int code) throws InterruptedException {
        report(ReportJobRequest.newBuilder().setJob(terms), result, code);
    }

    private void report(ReportJobRequest.Builder request, JobResult result, int code) throws InterruptedException {
        request.setName(terms.getName())
                .setResult(JobRun.Result.valueOf(result.name()))
                .setCode(code);
        var unused = jobs.change(
                JobServiceGrpc.getReportJobMethod(), tag -> request.setTag(tag).build());
    }
}
