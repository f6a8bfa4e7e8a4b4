package io.holdfast.server.api;

import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.jobs.JobKeyspace;
import io.holdfast.core.jobs.JobRecord;
import io.holdfast.core.jobs.RecordedRun;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.server.access.CallProperties;
import io.holdfast.server.access.Caller;
import io.holdfast.server.api.convert.JobMapper;
import io.holdfast.server.api.convert.RequestValidator;
import io.holdfast.server.api.convert.ResponseMapper;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import io.holdfast.server.routing.LeaderRouter;
import io.holdfast.v1.AccessRule.Permission;
import io.holdfast.v1.ChangeJobResponse;
import io.holdfast.v1.ExpectJobRequest;
import io.holdfast.v1.ForgetJobRequest;
import io.holdfast.v1.GetJobRequest;
import io.holdfast.v1.GetJobResponse;
import io.holdfast.v1.Job;
import io.holdfast.v1.JobServiceGrpc;
import io.holdfast.v1.ListJobsRequest;
import io.holdfast.v1.ListJobsResponse;
import io.holdfast.v1.ReportJobRequest;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Implements the gRPC service for the record of jobs. */
final class JobEndpoint extends JobServiceGrpc.JobServiceImplBase {
    private static final int DEFAULT_PAGE_SIZE = 100;
    private static final int MAX_PAGE_SIZE = 1_000;

    /** A page ends early rather than exceed 4 MiB, the default limit of clients. */
    private static final int MAX_PAGE_BYTES = 2 << 20;

    private final LeaderRouter router;
    private final JobMapper commands;
    private final ResponseMapper responses;

    /** The immutable parts of a job, which become a message after the read. */
    private record Found(JobRecord job, List<RecordedRun> running) {
        Job message(int maxRuns, long nowMillis) {
            return JobMapper.job(job, running, maxRuns, nowMillis);
        }
    }

    /** The result of a read. Below the level of jobs, an empty list would say that no job has failed. */
    private record Read(int featureLevel, List<Found> jobs) {
        List<Found> requireLevel() {
            if (featureLevel < ReplayLevels.JOBS) {
                throw ResponseMapper.failure(new Outcome.FeatureLevelTooLow(ReplayLevels.JOBS, featureLevel));
            }
            return jobs;
        }

        static Read of(LockTable table, List<JobRecord> jobs) {
            return new Read(
                    table.featureLevel(),
                    jobs.stream()
                            .map(job -> new Found(job, table.jobs().running(job.name())))
                            .toList());
        }
    }

    JobEndpoint(LeaderRouter router, JobMapper commands, ResponseMapper responses) {
        this.commands = commands;
        this.router = router;
        this.responses = responses;
    }

    @Override
    public void listJobs(ListJobsRequest request, StreamObserver<ListJobsResponse> out) {
        Caller caller = CallProperties.ofRequest().caller();
        int pageSize = request.getPageSize() == 0 ? DEFAULT_PAGE_SIZE : request.getPageSize();
        router.read(
                JobServiceGrpc.getListJobsMethod(),
                request,
                out,
                it -> query(it, caller, pageSize),
                (Answer<Read> answer) -> page(answer, pageSize, Math.max(1, request.getMaxRuns())));
    }

    private static Function<LockTable, Read> query(ListJobsRequest request, Caller caller, int pageSize) {
        RequestValidator fields = new RequestValidator();
        fields.optionalName("prefix", request.getPrefix());
        fields.optionalName("after", request.getAfter());
        fields.inRange("page_size", request.getPageSize(), 0, MAX_PAGE_SIZE, "");
        fields.inRange("max_runs", request.getMaxRuns(), 0, JobRecord.MAX_RUNS, "");
        fields.done();
        return table -> {
            long now = System.currentTimeMillis();
            return Read.of(
                    table,
                    table.jobs().jobs(request.getPrefix(), request.getAfter()).stream()
                            .filter(job -> !request.getOnlyProblems() || job.hasFailed() || job.isOverdue(now))
                            .filter(job ->
                                    caller.can(Permission.READ, job.name().value()))
                            .limit(pageSize + 1L) // one more shows that there is a next page
                            .toList());
        };
    }

    private ListJobsResponse page(Answer<Read> answer, int pageSize, int maxRuns) {
        ListJobsResponse.Builder response = ListJobsResponse.newBuilder().setHeader(responses.header(answer));
        long now = System.currentTimeMillis();
        int bytes = 0;
        for (Found found : answer.value().requireLevel()) {
            Job job = found.message(maxRuns, now);
            bytes += job.getSerializedSize();
            if (response.getJobsCount() == pageSize || bytes > MAX_PAGE_BYTES) {
                return response.setMore(true).build();
            }
            response.addJobs(job);
        }
        return response.build();
    }

    @Override
    public void getJob(GetJobRequest request, StreamObserver<GetJobResponse> out) {
        router.read(JobServiceGrpc.getGetJobMethod(), request, out, JobEndpoint::query, (Answer<Read> answer) -> {
            GetJobResponse.Builder response = GetJobResponse.newBuilder().setHeader(responses.header(answer));
            for (Found found : answer.value().requireLevel()) {
                response.setJob(found.message(JobRecord.MAX_RUNS, System.currentTimeMillis()));
            }
            return response.build();
        });
    }

    private static Function<LockTable, Read> query(GetJobRequest request) {
        RequestValidator fields = new RequestValidator();
        fields.bound("name", Bounds.name(request.getName()));
        fields.done();
        LockName name = new LockName(request.getName());
        return table -> Read.of(table, table.jobs().job(name).stream().toList());
    }

    @Override
    public void reportJob(ReportJobRequest request, StreamObserver<ChangeJobResponse> out) {
        change(JobServiceGrpc.getReportJobMethod(), request, out, commands::report);
    }

    @Override
    public void expectJob(ExpectJobRequest request, StreamObserver<ChangeJobResponse> out) {
        change(JobServiceGrpc.getExpectJobMethod(), request, out, commands::expect);
    }

    @Override
    public void forgetJob(ForgetJobRequest request, StreamObserver<ChangeJobResponse> out) {
        change(JobServiceGrpc.getForgetJobMethod(), request, out, (it, _) -> commands.forget(it));
    }

    private <Q> void change(
            MethodDescriptor<Q, ChangeJobResponse> method,
            Q request,
            StreamObserver<ChangeJobResponse> out,
            BiFunction<Q, String, Command> toCommand) {
        String principal = CallProperties.ofRequest().caller().principal();
        router.submit(method, request, out, it -> toCommand.apply(it, principal), this::changed);
    }

    private ChangeJobResponse changed(Answer<Outcome> answer) {
        boolean isUnchanged = switch (answer.value()) {
            case Outcome.KeyspaceReply it -> it.reply().equals(JobKeyspace.UNCHANGED);
            case Outcome.AlreadyAnswered _ -> false;
            default -> throw ResponseMapper.failure(answer.value());
        };
        return ChangeJobResponse.newBuilder()
                .setHeader(responses.header(answer))
                .setIsUnchanged(isUnchanged)
                .build();
    }
}
