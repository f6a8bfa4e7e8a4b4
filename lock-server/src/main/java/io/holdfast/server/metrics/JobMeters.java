package io.holdfast.server.metrics;

import io.holdfast.core.jobs.JobKeyspace;
import io.holdfast.core.jobs.JobRecord;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/** Counts the jobs that need attention. It shows no names, because each principal can read the metrics. */
public final class JobMeters implements MeterBinder {
    private final ToLongFunction<Function<JobKeyspace, Long>> reader;

    /**
     * Creates the metrics.
     *
     * @param reader runs a query on the state of this node
     */
    public JobMeters(ToLongFunction<Function<JobKeyspace, Long>> reader) {
        this.reader = reader;
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        count(registry, "holdfast.jobs", "Jobs that have a record", _ -> true);
        count(registry, "holdfast.jobs.failed", "Jobs whose latest run was a failure", JobRecord::hasFailed);
        count(
                registry,
                "holdfast.jobs.overdue",
                "Jobs that have not succeeded as often as they must",
                job -> job.isOverdue(System.currentTimeMillis()));
    }

    private void count(MeterRegistry registry, String name, String description, Predicate<JobRecord> counts) {
        Gauge.builder(
                        name,
                        () -> reader.applyAsLong(jobs ->
                                jobs.jobs("", "").stream().filter(counts).count()))
                .description(description)
                .register(registry);
    }
}
