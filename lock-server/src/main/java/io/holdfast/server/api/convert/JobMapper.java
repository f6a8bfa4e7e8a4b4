package io.holdfast.server.api.convert;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.JobTerms;
import io.holdfast.core.jobs.JobCommand;
import io.holdfast.core.jobs.JobKeyspace;
import io.holdfast.core.jobs.JobRecord;
import io.holdfast.core.jobs.RecordedRun;
import io.holdfast.core.jobs.RunEnd;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.v1.ExpectJobRequest;
import io.holdfast.v1.ForgetJobRequest;
import io.holdfast.v1.Job;
import io.holdfast.v1.JobRun;
import io.holdfast.v1.ReportJobRequest;
import io.holdfast.v1.RequestTag;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/** Converts requests about jobs to commands, after a check of their fields, and records of jobs to messages. */
public final class JobMapper {
    private static final long MIN_EXPECTED_MILLIS = 1_000;
    private static final long MAX_EXPECTED_MILLIS = Duration.ofDays(400).toMillis();
    private static final int MAX_CODE = 255;

    private final LongSupplier leaseTimeNanos;

    /**
     * Creates a mapper.
     *
     * @param leaseTimeNanos the present lease time, for requests that do not say when they were issued
     */
    public JobMapper(LongSupplier leaseTimeNanos) {
        this.leaseTimeNanos = leaseTimeNanos;
    }

    static void check(RequestValidator fields, io.holdfast.v1.JobTerms job) {
        fields.bound("job.host", Bounds.label(job.getHost()));
        checkExpected(fields, "job.expected_every_ms", job.getExpectedEveryMs());
    }

    private static void checkExpected(RequestValidator fields, String field, long millis) {
        if (millis != 0) {
            fields.inRange(field, millis, MIN_EXPECTED_MILLIS, MAX_EXPECTED_MILLIS, " ms");
        }
    }

    static JobTerms terms(io.holdfast.v1.JobTerms job) {
        return new JobTerms(job.getHost(), job.getExpectedEveryMs());
    }

    public Command report(ReportJobRequest request, String principal) {
        RequestValidator fields = change(request.getName(), request.getTag());
        check(fields, request.getJob());
        fields.optionalToken("token", request.getToken());
        boolean hadLock = request.getToken() != 0 || !request.getOwnerId().isEmpty();
        if (hadLock) {
            fields.bound("owner_id", Bounds.owner(request.getOwnerId()));
            fields.require(request.getToken() != 0, "token", "missing", "the token of the hold of owner_id");
        }
        JobRun.Result result = request.getResult();
        boolean isAllowed = switch (result) {
            case EXIT_CODE, SIGNAL, SKIPPED, NO_LOCK -> true;
            case SUCCESS, FINISHED, TIME_LIMIT, LOST_LOCK -> hadLock;
            case RESULT_UNSPECIFIED, RUNNING, VANISHED, UNRECOGNIZED -> false;
        };
        fields.require(
                isAllowed,
                "result",
                result.name(),
                "EXIT_CODE, SIGNAL, SKIPPED or NO_LOCK, or with a token SUCCESS, FINISHED, TIME_LIMIT or LOST_LOCK");
        boolean hasCode = result == JobRun.Result.EXIT_CODE || result == JobRun.Result.SIGNAL;
        fields.inRange("code", request.getCode(), hasCode ? 1 : 0, hasCode ? MAX_CODE : 0, "");
        fields.done();
        return command(
                new JobCommand.Report(
                        new LockName(request.getName()),
                        principal,
                        terms(request.getJob()),
                        request.getOwnerId(),
                        request.getToken(),
                        RunEnd.valueOf(result.name()),
                        request.getCode()),
                request.getTag());
    }

    public Command expect(ExpectJobRequest request, String principal) {
        RequestValidator fields = change(request.getName(), request.getTag());
        checkExpected(fields, "expected_every_ms", request.getExpectedEveryMs());
        fields.done();
        LockName name = new LockName(request.getName());
        return command(new JobCommand.Expect(name, principal, request.getExpectedEveryMs()), request.getTag());
    }

    public Command forget(ForgetJobRequest request) {
        change(request.getName(), request.getTag()).done();
        return command(new JobCommand.Forget(new LockName(request.getName())), request.getTag());
    }

    private static RequestValidator change(String name, RequestTag tag) {
        RequestValidator fields = new RequestValidator();
        fields.bound("name", Bounds.name(name));
        fields.idTag(tag);
        return fields;
    }

    private Command command(JobCommand command, RequestTag tag) {
        // A run ends only once, so its report needs no id, and cannot be refused because of one.
        if (command instanceof JobCommand.Report it && it.token() != 0) {
            return new Command.OnKeyspace(JobKeyspace.TYPE.id(), command.encode());
        }
        long issuedAt = tag.getIssuedAt() == 0 ? leaseTimeNanos.getAsLong() : tag.getIssuedAt();
        RequestIdentity.Identified request =
                new RequestIdentity.Identified(CommandMapper.identified(tag).id(), issuedAt);
        return new Command.OnKeyspace(JobKeyspace.TYPE.id(), command.encode(), Optional.of(request), false);
    }

    /** {@return a job with a limited number of runs, as it is at a time of the wall clock} */
    public static Job job(JobRecord job, List<RecordedRun> running, int maxRuns, long nowMillis) {
        Job.Builder out = Job.newBuilder()
                .setName(job.name().value())
                .setState(state(job, !running.isEmpty(), nowMillis))
                .setExpectedEveryMs(job.expected().everyMillis())
                .setDueWallTimeMs(job.dueMillis())
                .setIsOverdue(job.isOverdue(nowMillis))
                .setSkipped(job.skipped())
                .setWithoutLock(job.withoutLock());
        job.runs().stream().limit(maxRuns).forEach(it -> out.addRuns(run(it, nowMillis)));
        running.stream().limit(maxRuns).forEach(it -> out.addRunning(run(it, nowMillis)));
        job.lastSuccess().ifPresent(it -> out.setLastSuccess(run(it, nowMillis)));
        return out.build();
    }

    private static Job.State state(JobRecord job, boolean isRunning, long nowMillis) {
        if (job.hasFailed()) {
            return Job.State.FAILED;
        }
        if (job.isOverdue(nowMillis)) {
            return Job.State.OVERDUE;
        }
        if (isRunning) {
            return Job.State.RUNNING;
        }
        return job.runs().isEmpty() ? Job.State.NOT_RUN : Job.State.OK;
    }

    private static JobRun.Builder run(RecordedRun run, long nowMillis) {
        long end = run.end() == RunEnd.RUNNING ? nowMillis : run.endMillis();
        return JobRun.newBuilder()
                .setHost(run.host())
                .setToken(run.token())
                .setStartWallTimeMs(run.startMillis())
                .setDurationMs(Math.max(0, end - run.startMillis()))
                .setResult(JobRun.Result.valueOf(run.end().name()))
                .setCode(run.code());
    }
}
