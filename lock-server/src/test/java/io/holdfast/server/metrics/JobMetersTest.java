package io.holdfast.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Each job with a problem has a series, as far as the caller may know its name. */
final class JobMetersTest {
    @Test
    void the_series_without_a_name_counts_the_jobs_that_the_caller_may_not_read() {
        JobMeters jobs = new JobMeters(5, List.of("bank/pay", "shop/\"a\\"), List.of("bank/close"));

        assertThat(jobs.scrape(name -> name.startsWith("shop/")))
                .contains("holdfast_job_failed{name=\"shop/\\\"a\\\\\"} 1.0", "holdfast_job_failed{name=\"\"} 1.0")
                .contains("holdfast_job_overdue{name=\"\"} 1.0", "holdfast_jobs_failed 2.0", "holdfast_jobs 5.0")
                .doesNotContain("bank");
    }

    @Test
    void at_most_100_jobs_have_a_series_for_one_problem() {
        List<String> failed = IntStream.range(0, 250).mapToObj(i -> "job-" + i).toList();

        String page = new JobMeters(250, failed, List.of()).scrape(_ -> true);

        assertThat(page.lines().filter(it -> it.startsWith("holdfast_job_failed{")))
                .hasSize(101)
                .contains("holdfast_job_failed{name=\"\"} 150.0");
    }
}
