package io.holdfast.server.api.convert;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.JobTerms;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.jobs.JobCommand;
import io.holdfast.core.jobs.JobKeyspace;
import io.holdfast.core.jobs.JobNotes;
import io.holdfast.core.jobs.JobRecord;
import io.holdfast.core.jobs.JobState;
import io.holdfast.core.jobs.JobView;
import io.holdfast.core.jobs.RecordedRun;
import io.holdfast.core.jobs.RunEnd;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.v1.AcknowledgeJobRequest;
import io.holdfast.v1.ExpectJobRequest;
import io.holdfast.v1.ForgetJobRequest;
import io.holdfast.v1.Job;
import io.holdfast.v1.JobPeriod;
import io.holdfast.v1.JobRun;
import io.holdfast.v1.PauseJobRequest;
import io.holdfast.v1.ReportJobRequest;
import io.holdfast.v1.RequestTag;
import java.time.Duration;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;

/** Converts requests about jobs to commands, after a check of their fields, and records of jobs to messages. */
public final class JobMapper {
    private static final long MIN_EXPECTED_MILLIS = 1_000;
    private static final long MAX_DURATION_MILLIS = Duration.ofDays(400).toMillis();

    /**
     * The latest time that a request may contain: the end of the year 9999. With this limit, sums and differences of
     * times cannot overflow.
     */
    private static final long MAX_TIME_MILLIS = 253_402_300_800_000L;

    private static final int MAX_CODE = 255;

    private final LongSupplier leaseTimeNanos;
    private final IntSupplier featureLevel;

    /**
     * Creates a mapper.
     *
     * @param leaseTimeNanos the present lease time, for requests that do not say when they were issued
     * @param featureLevel the present level of the store
     */
    public JobMapper(LongSupplier leaseTimeNanos, IntSupplier featureLevel) {
        this.leaseTimeNanos = leaseTimeNanos;
        this.featureLevel = featureLevel;
    }

    /** Checks the terms in a field of a request. */
    public static void check(RequestValidator fields, String field, io.holdfast.v1.JobTerms job) {
        fields.bound(field + ".host", Bounds.label(job.getHost()));
        fields.optionalName(field + ".name", job.getName());
        checkExpected(fields, field + ".expected_every_ms", job.getExpectedEveryMs());
        fields.inRange(field + ".max_time_ms", job.getMaxTimeMs(), 0, MAX_DURATION_MILLIS, " ms");
        if (job.hasPeriod()) {
            check(fields, field + ".period.", job.getPeriod());
        }
    }

    private static void check(RequestValidator fields, String prefix, JobPeriod period) {
        fields.require(!period.getSchedule().isEmpty(), prefix + "schedule", "missing", "the schedule as text");
        fields.bound(prefix + "schedule", Bounds.label(period.getSchedule()));
        fields.bound(prefix + "zone", Bounds.label(period.getZone()));
        fields.bound(prefix + "marker", Bounds.label(period.getMarker()));
        fields.inRange(prefix + "begin_ms", period.getBeginMs(), -MAX_TIME_MILLIS, MAX_TIME_MILLIS, " ms");
        fields.inRange(prefix + "start_ms", period.getStartMs(), period.getBeginMs(), MAX_TIME_MILLIS, " ms");
        fields.inRange(prefix + "end_ms", period.getEndMs(), period.getStartMs() + 1, MAX_TIME_MILLIS, " ms");
        fields.inRange(prefix + "grace_ms", period.getGraceMs(), 0, MAX_DURATION_MILLIS, " ms");
        fields.inRange(prefix + "tolerance_ms", period.getToleranceMs(), 0, MAX_DURATION_MILLIS, " ms");
    }

    private static void checkExpected(RequestValidator fields, String field, long millis) {
        if (millis != 0) {
            fields.inRange(field, millis, MIN_EXPECTED_MILLIS, MAX_DURATION_MILLIS, " ms");
        }
    }

    /**
     * Converts validated terms for a store with the given feature level.
     *
     * <p>Below {@link FeatureLevel#SCHEDULED_JOBS}, the store knows only the host and the expected interval, so the
     * other fields are dropped. A start with a period, or with a job name that differs from the name of its lock, is
     * refused instead, because dropping those fields would change its meaning.
     */
    public static JobTerms terms(io.holdfast.v1.JobTerms job, String lock, int featureLevel) {
        if (featureLevel < FeatureLevel.SCHEDULED_JOBS) {
            if (job.hasPeriod() || !(job.getName().isEmpty() || job.getName().equals(lock))) {
                throw levelTooLow(featureLevel);
            }
            return new JobTerms(job.getHost(), job.getExpectedEveryMs());
        }
        return terms(job);
    }

    /** Converts validated terms, with all their fields. */
    public static JobTerms terms(io.holdfast.v1.JobTerms job) {
        return new JobTerms(
                job.getHost(),
                job.getExpectedEveryMs(),
                Optional.of(job.getName()).filter(it -> !it.isEmpty()).map(LockName::new),
                job.getMaxTimeMs(),
                job.hasPeriod() ? Optional.of(period(job.getPeriod())) : Optional.empty());
    }

    private static JobTerms.Period period(JobPeriod period) {
        return new JobTerms.Period(
                period.getSchedule(),
                period.getZone(),
                period.getBeginMs(),
                period.getEndMs(),
                period.getStartMs(),
                period.getGraceMs(),
                period.getToleranceMs(),
                period.getRepeatsFailed(),
                period.getMarker());
    }

    private static RuntimeException levelTooLow(int level) {
        return ResponseMapper.failure(new Outcome.FeatureLevelTooLow(FeatureLevel.SCHEDULED_JOBS, level));
    }

    /**
     * Refuses the request if the feature level is below {@link FeatureLevel#SCHEDULED_JOBS}. Such a cluster can still
     * have nodes of an older version, which would stop at a log entry that they cannot read.
     */
    private void requireSchedules() {
        int level = featureLevel.getAsInt();
        if (level < FeatureLevel.SCHEDULED_JOBS) {
            throw levelTooLow(level);
        }
    }

    public Command report(ReportJobRequest request, String principal) {
        RequestValidator fields = change(request.getName(), request.getTag());
        check(fields, "job", request.getJob());
        fields.optionalToken("token", request.getToken());
        boolean hadLock = request.getToken() != 0 || !request.getOwnerId().isEmpty();
        if (hadLock) {
            fields.bound("owner_id", Bounds.owner(request.getOwnerId()));
            fields.require(request.getToken() != 0, "token", "missing", "the token of the hold of owner_id");
        }
        JobRun.Result result = request.getResult();
        boolean isAllowed = switch (result) {
            case EXIT_CODE, SIGNAL, SKIPPED, NO_LOCK -> true;
            case SUCCESS, FINISHED, TIME_LIMIT, LOST_LOCK, EXCEPTION -> hadLock;
            case RESULT_UNSPECIFIED, RUNNING, VANISHED, RESTORED, UNRECOGNIZED -> false;
        };
        fields.require(
                isAllowed,
                "result",
                result.name(),
                "EXIT_CODE, SIGNAL, SKIPPED or NO_LOCK, or with a token SUCCESS, FINISHED, EXCEPTION, TIME_LIMIT or"
                        + " LOST_LOCK");
        boolean hasCode = result == JobRun.Result.EXIT_CODE || result == JobRun.Result.SIGNAL;
        fields.inRange("code", request.getCode(), hasCode ? 1 : 0, hasCode ? MAX_CODE : 0, "");
        fields.inRange("error_output", request.getErrorOutputBytes().size(), 0, JobNotes.MAX_OUTPUT_BYTES, " bytes");
        fields.done();
        if (result == JobRun.Result.EXCEPTION) {
            requireSchedules();
        }
        int level = featureLevel.getAsInt();
        return command(
                new JobCommand.Report(
                        new LockName(request.getName()),
                        principal,
                        terms(request.getJob(), request.getName(), level),
                        request.getOwnerId(),
                        request.getToken(),
                        RunEnd.valueOf(result.name()),
                        request.getCode(),
                        level < FeatureLevel.SCHEDULED_JOBS ? "" : request.getErrorOutput()),
                request.getTag());
    }

    public Command expect(ExpectJobRequest request, String principal) {
        RequestValidator fields = change(request.getName(), request.getTag());
        checkExpected(fields, "expected_every_ms", request.getExpectedEveryMs());
        fields.done();
        LockName name = new LockName(request.getName());
        return command(new JobCommand.Expect(name, principal, request.getExpectedEveryMs()), request.getTag());
    }

    public Command pause(PauseJobRequest request) {
        RequestValidator fields = change(request.getName(), request.getTag());
        fields.inRange("duration_ms", request.getDurationMs(), 0, MAX_DURATION_MILLIS, " ms");
        fields.inRange("next_wall_time_ms", request.getNextWallTimeMs(), 0, MAX_TIME_MILLIS, " ms");
        fields.done();
        requireSchedules();
        LockName name = new LockName(request.getName());
        return command(
                new JobCommand.Pause(name, request.getDurationMs(), request.getNextWallTimeMs()), request.getTag());
    }

    public Command acknowledge(AcknowledgeJobRequest request) {
        RequestValidator fields = change(request.getName(), request.getTag());
        fields.inRange("next_wall_time_ms", request.getNextWallTimeMs(), 0, MAX_TIME_MILLIS, " ms");
        fields.done();
        requireSchedules();
        LockName name = new LockName(request.getName());
        return command(new JobCommand.Acknowledge(name, request.getNextWallTimeMs()), request.getTag());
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

    /**
     * {@return a job with a limited number of runs and without its error output, as it is at a time of the wall clock}
     */
    public static Job.Builder job(JobView view, int maxRuns, long nowMillis) {
        JobRecord job = view.job();
        Job.Builder out = Job.newBuilder()
                .setName(job.name().value())
                .setState(Job.State.valueOf(view.state().name()))
                .setExpectedEveryMs(job.expected().everyMillis())
                .setDueWallTimeMs(job.dueMillis())
                .setIsOverdue(view.isOverdue())
                .setSkipped(job.skipped())
                .setWithoutLock(job.withoutLock())
                .setLock(job.lock())
                .setSchedule(job.timetable().schedule())
                .setZone(job.timetable().zone())
                .setNextWallTimeMs(job.timetable().nextMillis())
                .setPausedUntilWallTimeMs(
                        view.state() == JobState.PAUSED ? job.notes().pausedUntilMillis() : 0);
        job.runs().stream().limit(maxRuns).forEach(it -> out.addRuns(run(it, nowMillis)));
        view.running().stream().limit(maxRuns).forEach(it -> out.addRunning(run(it, nowMillis)));
        job.lastSuccess().ifPresent(it -> out.setLastSuccess(run(it, nowMillis)));
        return out;
    }

    /** {@return a run, as it is at a time of the wall clock} */
    public static JobRun.Builder run(RecordedRun run, long nowMillis) {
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
