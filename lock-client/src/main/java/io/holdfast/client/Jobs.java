package io.holdfast.client;

import io.grpc.MethodDescriptor;
import io.holdfast.client.internal.acquire.LockAcquirer;
import io.holdfast.client.internal.connect.RequestTags;
import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.internal.protocol.ProcessLabel;
import io.holdfast.client.internal.protocol.RequestFields;
import io.holdfast.client.internal.protocol.ResponseReader;
import io.holdfast.v1.AcknowledgeJobRequest;
import io.holdfast.v1.ChangeJobResponse;
import io.holdfast.v1.ExpectJobRequest;
import io.holdfast.v1.ForgetJobRequest;
import io.holdfast.v1.GetJobRequest;
import io.holdfast.v1.GetJobResponse;
import io.holdfast.v1.Job;
import io.holdfast.v1.JobRun;
import io.holdfast.v1.JobServiceGrpc;
import io.holdfast.v1.JobTerms;
import io.holdfast.v1.ListJobsRequest;
import io.holdfast.v1.ListJobsResponse;
import io.holdfast.v1.PauseJobRequest;
import io.holdfast.v1.RequestTag;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** The record of jobs: what has run where, with what result, and what has not. Thread safe; calls block. */
public final class Jobs {
    private static final int MAX_PAGE = 1_000;

    private final Router router;
    private final LockAcquirer acquirer;

    Jobs(Router router, LockAcquirer acquirer) {
        this.router = router;
        this.acquirer = acquirer;
    }

    /**
     * Lists the jobs that this client may read, each with its latest run.
     *
     * @param prefix the start of their names; empty for all jobs
     * @param onlyProblems whether to list only jobs that have failed or are overdue
     * @return the jobs, the worst first, and then by name
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public List<JobInfo> list(String prefix, boolean onlyProblems) throws InterruptedException {
        ListJobsRequest.Builder request = ListJobsRequest.newBuilder()
                .setPrefix(RequestFields.text("prefix", prefix))
                .setOnlyProblems(onlyProblems)
                .setPageSize(MAX_PAGE);
        List<JobInfo> all = new ArrayList<>();
        ListJobsResponse page;
        do {
            page = router.call(JobServiceGrpc.getListJobsMethod(), request.build());
            for (Job job : page.getJobsList()) {
                all.add(info(job));
                request.setAfter(job.getName());
            }
        } while (page.getMore() && page.getJobsCount() > 0);
        all.sort(Comparator.comparing(JobInfo::state));
        return all;
    }

    /**
     * Returns a job with all its stored runs.
     *
     * @param name the job
     * @return empty if the cluster has no record of it
     * @throws HoldfastException as {@link #list}
     * @throws InterruptedException if the thread is interrupted
     */
    public Optional<JobInfo> get(String name) throws InterruptedException {
        GetJobRequest request = GetJobRequest.newBuilder()
                .setName(RequestFields.text("name", name))
                .build();
        GetJobResponse response = router.call(JobServiceGrpc.getGetJobMethod(), request);
        return response.hasJob() ? Optional.of(info(response.getJob())) : Optional.empty();
    }

    /**
     * Sets how often a job must succeed, also before its first start.
     *
     * @param name the job
     * @param every 1 s to 400 days; zero if the job is never overdue
     * @return false if the store has no room for the job, or if the time is zero and the job is unknown
     * @throws HoldfastException as {@link #list}
     * @throws InterruptedException if the thread is interrupted
     */
    public boolean expect(String name, Duration every) throws InterruptedException {
        ExpectJobRequest.Builder request = ExpectJobRequest.newBuilder()
                .setName(RequestFields.text("name", name))
                .setExpectedEveryMs(every.toMillis());
        return change(
                JobServiceGrpc.getExpectJobMethod(), tag -> request.setTag(tag).build());
    }

    /**
     * Pauses a job. During the pause, its starts are skipped, and it counts neither as failed nor as overdue.
     *
     * @param name the job
     * @param duration up to 400 days; zero ends a pause
     * @param next the first scheduled time after the pause; if empty, the cluster does not check for missed scheduled
     *     times until the job starts again
     * @return false if the job is unknown
     * @throws HoldfastException as {@link #list}, or if the cluster is below feature level 14
     * @throws InterruptedException if the thread is interrupted
     */
    public boolean pause(String name, Duration duration, Optional<Instant> next) throws InterruptedException {
        PauseJobRequest.Builder request = PauseJobRequest.newBuilder()
                .setName(RequestFields.text("name", name))
                .setDurationMs(duration.toMillis())
                .setNextWallTimeMs(next.map(Instant::toEpochMilli).orElse(0L));
        return change(
                JobServiceGrpc.getPauseJobMethod(), tag -> request.setTag(tag).build());
    }

    /**
     * Ends the alert of a job until it fails or becomes overdue again. Its runs stay.
     *
     * @param name the job
     * @param next its next scheduled time; if empty and the job has missed a scheduled time, the cluster does not check
     *     for further missed times until the job starts again
     * @return false if the job is unknown
     * @throws HoldfastException as {@link #pause}
     * @throws InterruptedException if the thread is interrupted
     */
    public boolean acknowledge(String name, Optional<Instant> next) throws InterruptedException {
        AcknowledgeJobRequest.Builder request = AcknowledgeJobRequest.newBuilder()
                .setName(RequestFields.text("name", name))
                .setNextWallTimeMs(next.map(Instant::toEpochMilli).orElse(0L));
        return change(
                JobServiceGrpc.getAcknowledgeJobMethod(),
                tag -> request.setTag(tag).build());
    }

    /**
     * Deletes the record of a job.
     *
     * @param name the job
     * @return whether there was one
     * @throws HoldfastException as {@link #list}
     * @throws InterruptedException if the thread is interrupted
     */
    public boolean forget(String name) throws InterruptedException {
        ForgetJobRequest.Builder request = ForgetJobRequest.newBuilder().setName(RequestFields.text("name", name));
        return change(
                JobServiceGrpc.getForgetJobMethod(), tag -> request.setTag(tag).build());
    }

    /**
     * Prepares the record of one start of a job. Sends nothing.
     *
     * @param name the job
     * @param host who runs it, for people, up to 256 bytes; if empty, the user, host and name of this process
     * @param expectedEvery how often it must succeed, 1 s to 400 days; zero keeps the present setting
     * @return the start
     */
    public JobStart start(String name, String host, Duration expectedEvery) {
        JobTerms terms = JobTerms.newBuilder()
                .setName(RequestFields.text("name", name))
                .setHost(ProcessLabel.or(host))
                .setExpectedEveryMs(expectedEvery.toMillis())
                .build();
        return new JobStart(this, router, acquirer, terms);
    }

    /** {@return whether the request has changed the record} */
    <Q> boolean change(MethodDescriptor<Q, ChangeJobResponse> method, Function<RequestTag, Q> request)
            throws InterruptedException {
        return !new RequestTags(router)
                .with(tag -> router.call(method, request.apply(tag)))
                .getIsUnchanged();
    }

    static JobInfo info(Job job) {
        if (job.getState() == Job.State.UNRECOGNIZED) {
            throw ResponseReader.unknownResult();
        }
        return new JobInfo(
                job.getName(),
                JobInfo.State.valueOf(job.getState().name()),
                Optional.of(Duration.ofMillis(job.getExpectedEveryMs())).filter(it -> !it.isZero()),
                ResponseReader.time(job.getDueWallTimeMs()),
                job.getIsOverdue(),
                job.getRunningList().stream().map(Jobs::run).toList(),
                job.getRunsList().stream().map(Jobs::run).toList(),
                job.hasLastSuccess() ? Optional.of(run(job.getLastSuccess())) : Optional.empty(),
                job.getSkipped(),
                job.getWithoutLock(),
                job.getLock().isEmpty() ? job.getName() : job.getLock(),
                job.getSchedule(),
                job.getZone(),
                ResponseReader.time(job.getNextWallTimeMs()),
                ResponseReader.time(job.getPausedUntilWallTimeMs()),
                job.getErrorOutput());
    }

    static JobInfo.Run run(JobRun run) {
        if (run.getResult() == JobRun.Result.UNRECOGNIZED) {
            throw ResponseReader.unknownResult();
        }
        return new JobInfo.Run(
                run.getHost(),
                run.getToken(),
                Instant.ofEpochMilli(run.getStartWallTimeMs()),
                Duration.ofMillis(run.getDurationMs()),
                JobResult.valueOf(run.getResult().name()),
                run.getCode());
    }
}
