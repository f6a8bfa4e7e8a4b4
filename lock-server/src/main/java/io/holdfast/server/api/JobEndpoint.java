package io.holdfast.server.api;

import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.JobTerms;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.jobs.JobKeyspace;
import io.holdfast.core.jobs.JobRecord;
import io.holdfast.core.jobs.JobView;
import io.holdfast.core.jobs.RecordedRun;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.LockName;
import io.holdfast.server.access.CallProperties;
import io.holdfast.server.access.Caller;
import io.holdfast.server.api.convert.JobMapper;
import io.holdfast.server.api.convert.RequestValidator;
import io.holdfast.server.api.convert.ResponseMapper;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import io.holdfast.server.routing.LeaderRouter;
import io.holdfast.v1.AcknowledgeJobRequest;
import io.holdfast.v1.ChangeJobResponse;
import io.holdfast.v1.ExpectJobRequest;
import io.holdfast.v1.ForgetJobRequest;
import io.holdfast.v1.GetJobRequest;
import io.holdfast.v1.GetJobResponse;
import io.holdfast.v1.Job;
import io.holdfast.v1.JobServiceGrpc;
import io.holdfast.v1.ListJobsRequest;
import io.holdfast.v1.ListJobsResponse;
import io.holdfast.v1.PauseJobRequest;
import io.holdfast.v1.ReportJobRequest;
import java.util.Optional;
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

    /** What a request for one job reads from the state. It is converted to the response after the read has ended. */
    private record Found(
            Optional<JobView> job, boolean hasPeriods, boolean isSkipped, Optional<RecordedRun> otherRun) {}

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
                (Answer<JobList> answer) -> page(answer, pageSize, Math.max(1, request.getMaxRuns())));
    }

    private static Function<LockTable, JobList> query(ListJobsRequest request, Caller caller, int pageSize) {
        RequestValidator fields = new RequestValidator();
        fields.optionalName("prefix", request.getPrefix());
        fields.optionalName("after", request.getAfter());
        fields.optionalName("contains", request.getContains());
        fields.optionalName("lock", request.getLock());
        fields.inRange("page_size", request.getPageSize(), 0, MAX_PAGE_SIZE, "");
        fields.inRange("max_runs", request.getMaxRuns(), 0, JobRecord.MAX_RUNS, "");
        boolean needsState = request.getWorstFirst() && !request.getAfter().isEmpty();
        Job.State state = request.getAfterState();
        fields.require(
                state != Job.State.UNRECOGNIZED && needsState == (state != Job.State.STATE_UNSPECIFIED),
                "after_state",
                state.name(),
                needsState ? "the state of the job in after" : "left out without worst_first and after");
        fields.done();
        // Read one job more than the page holds, to find out whether there is a next page.
        return table -> JobList.of(table.jobs(), request, caller, pageSize + 1, System.currentTimeMillis());
    }

    private ListJobsResponse page(Answer<JobList> answer, int pageSize, int maxRuns) {
        ListJobsResponse.Builder response = ListJobsResponse.newBuilder()
                .setHeader(responses.header(answer))
                .setTotal(answer.value().total());
        long now = System.currentTimeMillis();
        int bytes = 0;
        for (JobView found : answer.value().jobs()) {
            Job job = JobMapper.job(found, maxRuns, now).build();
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
        router.read(JobServiceGrpc.getGetJobMethod(), request, out, JobEndpoint::query, (Answer<Found> answer) -> {
            Found found = answer.value();
            long now = System.currentTimeMillis();
            GetJobResponse.Builder response = GetJobResponse.newBuilder()
                    .setHeader(responses.header(answer))
                    .setHasPeriods(found.hasPeriods)
                    .setIsSkipped(found.isSkipped);
            found.job.ifPresent(it -> response.setJob(JobMapper.job(it, JobRecord.MAX_RUNS, now)
                    .setErrorOutput(it.job().notes().errorOutput())));
            found.otherRun.ifPresent(it -> response.setOtherRun(JobMapper.run(it, now)));
            return response.build();
        });
    }

    private static Function<LockTable, Found> query(GetJobRequest request) {
        RequestValidator fields = new RequestValidator();
        fields.bound("name", Bounds.name(request.getName()));
        JobMapper.check(fields, "start", request.getStart());
        fields.done();
        LockName name = new LockName(request.getName());
        JobTerms start = JobMapper.terms(request.getStart());
        return table -> {
            JobKeyspace jobs = table.jobs();
            long now = System.currentTimeMillis();
            Optional<JobRecord> job = jobs.job(name);
            return new Found(
                    job.map(it -> jobs.view(it, now)),
                    table.featureLevel() >= FeatureLevel.SCHEDULED_JOBS,
                    jobs.skips(name, start, now),
                    job.flatMap(it -> jobs.runOfPeriod(it, start)));
        };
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
    public void pauseJob(PauseJobRequest request, StreamObserver<ChangeJobResponse> out) {
        change(JobServiceGrpc.getPauseJobMethod(), request, out, (it, _) -> commands.pause(it));
    }

    @Override
    public void acknowledgeJob(AcknowledgeJobRequest request, StreamObserver<ChangeJobResponse> out) {
        change(JobServiceGrpc.getAcknowledgeJobMethod(), request, out, (it, _) -> commands.acknowledge(it));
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
