package io.holdfast.server.metrics;

import io.holdfast.core.jobs.JobKeyspace;
import io.holdfast.core.jobs.JobRecord;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * The metrics of jobs at one time. They are built for each request, because a caller may see only the names of the jobs
 * that it has permission to read.
 *
 * @param count the number of jobs
 * @param failed the names of the failed jobs
 * @param overdue the names of the overdue jobs
 */
public record JobMeters(int count, List<String> failed, List<String> overdue) {
    /** The metrics of a node without jobs. */
    static final JobMeters NONE = new JobMeters(0, List.of(), List.of());

    /** The most failed jobs, and the most overdue jobs, that get a time series with their name. */
    private static final int MAX_NAMED = 100;

    /** {@return the metrics at a time of the wall clock} */
    public static JobMeters of(JobKeyspace jobs, long nowMillis) {
        List<String> failed = new ArrayList<>();
        List<String> overdue = new ArrayList<>();
        int count = 0;
        for (JobRecord job : jobs.jobs("", "")) {
            count++;
            if (jobs.isFailing(job, nowMillis)) {
                failed.add(job.name().value());
            }
            if (jobs.isOverdue(job, nowMillis)) {
                overdue.add(job.name().value());
            }
        }
        return new JobMeters(count, failed, overdue);
    }

    /** {@return the metrics in the text format of Prometheus} */
    String scrape(Predicate<String> mayRead) {
        PrometheusMeterRegistry page = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        try {
            Gauge.builder("holdfast.jobs", () -> count)
                    .description("Jobs that have a record")
                    .register(page);
            add(page, "failed", "Jobs whose latest run was a failure", failed, mayRead);
            add(page, "overdue", "Jobs that have missed their time", overdue, mayRead);
            return page.scrape();
        } finally {
            page.close();
        }
    }

    private static void add(
            MeterRegistry page, String problem, String description, List<String> jobs, Predicate<String> mayRead) {
        Gauge.builder("holdfast.jobs." + problem, jobs::size)
                .description(description)
                .register(page);
        List<String> named = jobs.stream().filter(mayRead).limit(MAX_NAMED).toList();
        String byName = description + ", by name. The empty name counts the others";
        for (String name : named) {
            Gauge.builder("holdfast.job." + problem, () -> 1)
                    .description(byName)
                    .tag("name", name)
                    .register(page);
        }
        Gauge.builder("holdfast.job." + problem, () -> jobs.size() - named.size())
                .description(byName)
                .tag("name", "")
                .register(page);
    }
}
