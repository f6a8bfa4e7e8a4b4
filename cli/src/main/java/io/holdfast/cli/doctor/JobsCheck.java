package io.holdfast.cli.doctor;

import io.holdfast.cli.output.JobText;
import io.holdfast.cli.output.ShellWords;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.JobInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Reports the jobs that have failed or are overdue, of those that the user may read. */
final class JobsCheck {
    private static final int MAX_NAMED = 10;

    private JobsCheck() {}

    /**
     * {@return the finding; empty if no job needs attention}
     *
     * @param options the connection options for the commands that are shown
     */
    static Optional<Finding> check(HoldfastClient client, String options) throws InterruptedException {
        List<JobInfo> problems;
        try {
            problems = client.jobs().list("", true);
        } catch (HoldfastException e) {
            return Optional.of(Finding.unknown("jobs", "not known: " + e.getMessage()));
        }
        if (problems.isEmpty()) {
            return Optional.empty();
        }
        List<String> messages = new ArrayList<>(
                problems.stream().limit(MAX_NAMED).map(JobText::problem).toList());
        if (problems.size() > MAX_NAMED) {
            messages.add((problems.size() - MAX_NAMED) + " more jobs have failed or are overdue");
        }
        String jobs = ShellWords.program() + " jobs";
        return Optional.of(Finding.of(
                "jobs",
                messages,
                List.of(
                        jobs + options,
                        "to end the alert: " + jobs + " NAME --ack" + options,
                        "if a job is retired: " + jobs + " NAME --forget" + options),
                ""));
    }
}
