package io.holdfast.client;

import com.google.errorprone.annotations.CheckReturnValue;
import io.holdfast.client.internal.acquire.LockAcquirer;
import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.internal.protocol.RequestFields;
import io.holdfast.v1.JobRun;
import io.holdfast.v1.JobServiceGrpc;
import io.holdfast.v1.JobTerms;
import io.holdfast.v1.ReportJobRequest;
import java.util.function.Consumer;

/**
 * Records one start of a job. A scheduler calls {@link #acquire}, runs the job, calls {@link #ended}, and then releases
 * the lock. Thread safe; calls block.
 */
public final class JobStart {
    private final Jobs jobs;
    private final Router router;
    private final LockAcquirer acquirer;
    private final String name;
    private final JobTerms terms;

    JobStart(Jobs jobs, Router router, LockAcquirer acquirer, String name, JobTerms terms) {
        this.jobs = jobs;
        this.router = router;
        this.acquirer = acquirer;
        this.name = name;
        this.terms = terms;
    }

    /**
     * Acquires the lock of the job, like {@link HoldfastClient#acquire(LockRequest, Consumer)}. The run begins with the
     * grant, so its record needs no further request.
     *
     * @param request has the name of the job, and a one-shot owner
     * @param waiting receives the present holder, about every 3 s
     * @return granted, or why not
     * @throws HoldfastException as {@link HoldfastClient#acquire(LockRequest)}
     * @throws InterruptedException as {@link HoldfastClient#acquire(LockRequest)}
     */
    @CheckReturnValue
    public Acquisition acquire(LockRequest request, Consumer<Holder> waiting) throws InterruptedException {
        if (!request.name().equals(name)) {
            throw new HoldfastException.InvalidArgument(
                    "name", "name is " + request.name() + "; it must be that of the job, " + name);
        }
        return HoldfastClient.acquisition(acquirer.acquireForJob(request, terms, router.timeout(), waiting));
    }

    /**
     * Records how the run has ended. If its hold has ended before, the record says that it has lost its lock.
     *
     * @param grant its lock, which the caller releases afterwards
     * @param result neither {@link JobResult#RUNNING} nor {@link JobResult#VANISHED}
     * @param code the exit code or the number of the signal, 1 to 255; 0 with other results
     * @throws HoldfastException if no leader answers in time, the request is invalid, or the cluster is below feature
     *     level 13
     * @throws InterruptedException if the thread is interrupted
     */
    public void ended(Grant grant, JobResult result, int code) throws InterruptedException {
        String owner = grant.owner() instanceof Owner.OneShot it ? it.id() : "";
        report(ReportJobRequest.newBuilder().setOwnerId(owner).setToken(grant.token()), result, code);
    }

    /**
     * Records a start that never had the lock.
     *
     * @param result {@link JobResult#SKIPPED}, {@link JobResult#NO_LOCK}, or a failure with a code
     * @param code as in {@link #ended}
     * @throws HoldfastException as {@link #ended}
     * @throws InterruptedException if the thread is interrupted
     */
    public void endedWithoutLock(JobResult result, int code) throws InterruptedException {
        report(ReportJobRequest.newBuilder().setJob(terms), result, code);
    }

    private void report(ReportJobRequest.Builder request, JobResult result, int code) throws InterruptedException {
        request.setName(RequestFields.text("name", name))
                .setResult(JobRun.Result.valueOf(result.name()))
                .setCode(code);
        var unused = jobs.change(
                JobServiceGrpc.getReportJobMethod(), tag -> request.setTag(tag).build());
    }
}
