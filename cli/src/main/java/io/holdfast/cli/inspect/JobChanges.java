package io.holdfast.cli.inspect;

import io.holdfast.cli.output.JobText;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.client.JobInfo;
import io.holdfast.client.Jobs;
import io.holdfast.protocol.InvisibleCharacters;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Finds the jobs that have failed, become overdue or recovered since the previous call of {@link #next}. Used by one
 * thread.
 */
final class JobChanges {
    private final Jobs jobs;
    private final String prefix;
    private final Optional<String> onlyJob;
    private Map<String, JobInfo> known = Map.of();

    /** One change, for scripts and for people. */
    record Line(JsonObject json, String text) {}

    JobChanges(Jobs jobs, String prefix, Optional<String> onlyJob) {
        this.jobs = jobs;
        this.prefix = onlyJob.orElse(prefix);
        this.onlyJob = onlyJob;
    }

    /**
     * {@return the changes since the previous call; at the first call, the present problems} If a call throws, the next
     * call compares with the last successful one.
     */
    List<Line> next() throws InterruptedException {
        Map<String, JobInfo> problems = new TreeMap<>();
        jobs.list(prefix, true).stream()
                .filter(it -> onlyJob.map(it.name()::equals).orElse(true))
                .forEach(it -> problems.put(it.name(), it));
        List<Line> lines = new ArrayList<>();
        for (JobInfo job : problems.values()) {
            JobInfo before = known.get(job.name());
            if (hasFailed(job) && (before == null || !hasFailed(before))) {
                lines.add(line("FAILED", job, JobText.problem(job)));
            } else if (job.isOverdue() && (before == null || !before.isOverdue())) {
                lines.add(line("OVERDUE", job, JobText.problem(job)));
            }
        }
        for (JobInfo before : known.values()) {
            if (!problems.containsKey(before.name())) {
                lines.add(ended(before));
            }
        }
        known = problems;
        return lines;
    }

    private Line ended(JobInfo before) throws InterruptedException {
        String name = InvisibleCharacters.showName(before.name());
        Optional<JobInfo> job = jobs.get(before.name());
        if (job.isEmpty()) {
            return new Line(
                    new JsonObject().put("event", "FORGOTTEN").put("name", before.name()), name + " was forgotten");
        }
        JobInfo.State state = job.get().state();
        return state == JobInfo.State.PAUSED || state == JobInfo.State.ACKNOWLEDGED
                ? line(state.name(), job.get(), name + " is " + JobText.state(job.get()))
                : line("RECOVERED", job.get(), name + " has recovered: its state is " + JobText.state(job.get()));
    }

    private static boolean hasFailed(JobInfo job) {
        return job.state() == JobInfo.State.FAILED;
    }

    private static Line line(String event, JobInfo job, String text) {
        return new Line(new JsonObject().put("event", event).putAll(JobText.json(job)), text);
    }
}
