package io.holdfast.server.api;

import io.holdfast.core.jobs.JobKeyspace;
import io.holdfast.core.jobs.JobRecord;
import io.holdfast.core.jobs.JobState;
import io.holdfast.core.jobs.JobView;
import io.holdfast.server.access.Caller;
import io.holdfast.v1.AccessRule.Permission;
import io.holdfast.v1.Job;
import io.holdfast.v1.ListJobsRequest;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The jobs for one page of a list request.
 *
 * @param jobs the jobs, in the order that the request asks for
 * @param total the number of matching jobs on all pages. It is counted only with {@code worst_first}, and is otherwise
 *     0
 */
record JobList(List<JobView> jobs, int total) {
    /** Finds at most {@code most} jobs, of those that the caller may read. */
    static JobList of(JobKeyspace all, ListJobsRequest request, Caller caller, int most, long nowMillis) {
        if (!request.getWorstFirst()) {
            Stream<JobRecord> found = matching(all, request, caller, request.getAfter(), nowMillis);
            return new JobList(
                    found.limit(most).map(it -> all.view(it, nowMillis)).toList(), 0);
        }
        Map<JobState, List<JobRecord>> byState = new EnumMap<>(JobState.class);
        matching(all, request, caller, "", nowMillis)
                .forEach(it -> byState.computeIfAbsent(all.state(it, nowMillis), _ -> new ArrayList<>())
                        .add(it));
        int total = byState.values().stream().mapToInt(List::size).sum();
        if (request.getAfterState() != Job.State.STATE_UNSPECIFIED) {
            JobState last = JobState.valueOf(request.getAfterState().name());
            byState.keySet().removeIf(it -> it.compareTo(last) < 0);
            byState.put(
                    last,
                    matching(all, request, caller, request.getAfter(), nowMillis)
                            .filter(it -> all.state(it, nowMillis) == last)
                            .limit(most)
                            .toList());
        }
        return new JobList(
                byState.values().stream()
                        .flatMap(List::stream)
                        .limit(most)
                        .map(it -> all.view(it, nowMillis))
                        .toList(),
                total);
    }

    private static Stream<JobRecord> matching(
            JobKeyspace all, ListJobsRequest request, Caller caller, String after, long nowMillis) {
        String part = request.getContains().toLowerCase(Locale.ROOT);
        return all.jobs(request.getPrefix(), after).stream()
                .filter(job -> request.getLock().isEmpty() || request.getLock().equals(job.lock()))
                .filter(job -> part.isEmpty()
                        || job.name().value().toLowerCase(Locale.ROOT).contains(part))
                .filter(job ->
                        !request.getOnlyProblems() || all.isFailing(job, nowMillis) || all.isOverdue(job, nowMillis))
                .filter(job -> caller.can(Permission.READ, job.name().value()));
    }
}
