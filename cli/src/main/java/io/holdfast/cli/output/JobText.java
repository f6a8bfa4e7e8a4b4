package io.holdfast.cli.output;

import io.holdfast.client.JobInfo;
import io.holdfast.client.JobInfo.Run;
import io.holdfast.client.JobResult;
import io.holdfast.protocol.InvisibleCharacters;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Shows jobs and their runs, as text and as JSON. */
public final class JobText {
    private static final DateTimeFormatter SECONDS = DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT);
    private static final String NONE = "-";

    private JobText() {}

    /** {@return one line for each job, with its newest run} */
    public static String table(List<JobInfo> jobs) {
        return TextTable.of(
                List.of("JOB", "STATE", "LAST START", "TOOK", "RESULT", "HOST", "LAST SUCCESS", "NEXT", "SCHEDULE"),
                jobs.stream().map(JobText::row).toList());
    }

    private static List<String> row(JobInfo job) {
        // A job that has failed shows that failure, also while it runs again.
        Optional<Run> run = (job.state() == JobInfo.State.FAILED ? job.runs().stream() : allRuns(job)).findFirst();
        return List.of(
                InvisibleCharacters.showName(job.name()),
                state(job),
                run.map(it -> time(it.start())).orElse(NONE),
                run.map(it -> Durations.text(it.duration())).orElse(NONE),
                run.map(JobText::result).orElse(NONE),
                run.map(JobText::host).orElse(NONE),
                job.lastSuccess().map(it -> time(it.start())).orElse("never"),
                job.next().map(JobText::time).orElse(NONE),
                schedule(job));
    }

    /** {@return the runs of a job that have not ended, and then the others} */
    public static Stream<Run> allRuns(JobInfo job) {
        return Stream.concat(job.running().stream(), job.runs().stream());
    }

    /** {@return a job with all its runs} */
    public static String details(JobInfo job) {
        List<String> lines = new ArrayList<>(List.of(
                InvisibleCharacters.showName(job.name()),
                "  state         " + state(job),
                "  last success  "
                        + job.lastSuccess()
                                .map(it -> time(it.start()) + " on " + host(it))
                                .orElse("never"),
                "  lock          " + InvisibleCharacters.showName(job.lock()),
                "  schedule      " + schedule(job),
                "  next          " + job.next().map(JobText::time).orElse(NONE),
                "  overdue       "
                        + job.due()
                                .map(it -> (job.isOverdue() ? "since " : "from ") + time(it))
                                .orElse("never; start the job with --schedule or --expect-every"),
                "  other starts  " + job.skipped() + " skipped, " + job.withoutLock() + " without the lock"));
        List<List<String>> runs = allRuns(job)
                .map(it -> List.of(
                        time(it.start()),
                        Durations.text(it.duration()),
                        result(it),
                        host(it),
                        it.token() == 0 ? NONE : Long.toString(it.token())))
                .toList();
        if (!runs.isEmpty()) {
            lines.add("\n" + TextTable.of(List.of("START", "TOOK", "RESULT", "HOST", "TOKEN"), runs));
        }
        if (!job.errorOutput().isEmpty()) {
            lines.add("\nError output of the latest failed run:");
            job.errorOutput()
                    .lines()
                    .forEach(it -> lines.add("  " + InvisibleCharacters.escape(it.replace("\t", "    "))));
        }
        return String.join("\n", lines);
    }

    /** {@return in one sentence why a job has failed or is overdue} */
    public static String problem(JobInfo job) {
        String name = InvisibleCharacters.showName(job.name());
        String success = job.lastSuccess()
                .map(it -> "its last success was at " + time(it.start()))
                .orElse("it has never succeeded");
        if (job.state() == JobInfo.State.FAILED) {
            Run run = job.runs().getFirst();
            return name + " has failed on " + host(run) + " at " + time(run.start()) + " (" + result(run) + ")"
                    + (job.isOverdue() ? ", and is overdue; " : "; ") + success;
        }
        String missed = job.next()
                .filter(it -> it.isBefore(job.due().orElse(it)))
                .map(it -> "no run has begun for " + time(it))
                .or(() -> job.expectedEvery().map(it -> "it must succeed every " + Durations.text(it)))
                .orElse("a clock was wrong");
        return name + " is overdue: " + missed + ", and " + success;
    }

    /** {@return a run in one line} */
    public static String summary(Run run) {
        return (run.result().isFailure() ? "run failed with " : "run: ") + result(run);
    }

    /** {@return when a job runs, and how often it must succeed} */
    public static String schedule(JobInfo job) {
        return schedule(job.schedule(), job.zone(), job.expectedEvery());
    }

    /** {@return the text of {@link #schedule(JobInfo)} for the given parts, each of which can be empty} */
    public static String schedule(String schedule, String zone, Optional<Duration> expected) {
        String text = Stream.of(
                        (schedule + " " + zone).strip(),
                        expected.map(it -> "every " + Durations.text(it)).orElse(""))
                .filter(it -> !it.isEmpty())
                .collect(Collectors.joining(", "));
        return text.isEmpty() ? NONE : InvisibleCharacters.escape(text);
    }

    /** {@return the state of a job, with details such as the end of its pause or the start of its present run} */
    public static String state(JobInfo job) {
        String state = EventText.words(job.state().name())
                + job.pausedUntil().map(it -> " until " + time(it)).orElse("");
        if (job.isOverdue() && job.state() == JobInfo.State.FAILED) {
            state += ", overdue";
        }
        return job.running().isEmpty() || job.state() == JobInfo.State.RUNNING
                ? state
                : state + ", running since " + time(job.running().getFirst().start());
    }

    /** {@return how a run has ended} */
    public static String result(Run run) {
        return switch (run.result()) {
            case EXIT_CODE -> "exit code " + run.code();
            case SIGNAL -> "signal " + run.code();
            case FINISHED -> "unknown";
            case RESTORED -> "unknown (restored)";
            case VANISHED -> "vanished host";
            default -> EventText.words(run.result().name());
        };
    }

    private static String host(Run run) {
        return InvisibleCharacters.escape(run.host());
    }

    /** {@return a time in the zone of this host} */
    public static String time(Instant time) {
        return SECONDS.format(time.atZone(ZoneId.systemDefault()));
    }

    /** {@return a job for scripts} */
    public static JsonObject json(JobInfo job) {
        return new JsonObject()
                .put("name", job.name())
                .put("state", job.state())
                .put("overdue", job.isOverdue())
                .put("lock", job.lock())
                .putUnlessEmpty("schedule", job.schedule())
                .putUnlessEmpty("zone", job.zone())
                .putIfPresent("next", job.next())
                .putIfPresent("pausedUntil", job.pausedUntil())
                .putUnlessEmpty("errorOutput", job.errorOutput())
                .putIfPresent("expectedEveryMs", job.expectedEvery())
                .putIfPresent("due", job.due())
                .put("skipped", job.skipped())
                .put("withoutLock", job.withoutLock())
                .putIfPresent("lastSuccess", job.lastSuccess().map(JobText::json))
                .put("running", job.running().stream().map(JobText::json).toList())
                .put("runs", job.runs().stream().map(JobText::json).toList());
    }

    /** {@return a run for scripts} */
    public static JsonObject json(Run run) {
        return new JsonObject()
                .put("start", run.start())
                .put("durationMs", run.duration())
                .put("result", run.result())
                .putUnlessEmpty(run.result() == JobResult.SIGNAL ? "signal" : "exitCode", run.code())
                .put("host", run.host())
                .putUnlessEmpty("token", run.token());
    }
}
