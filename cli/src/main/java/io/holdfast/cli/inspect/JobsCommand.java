package io.holdfast.cli.inspect;

import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.options.ExpectedTime;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JobText;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.schedule.CronSchedule;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.JobInfo;
import io.holdfast.client.Jobs;
import io.holdfast.protocol.InvisibleCharacters;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code holdfast jobs}. */
@Command(
        name = "jobs",
        description = "Shows which jobs have run, failed, or are overdue.",
        footer = {
            "",
            "The cluster records each 'holdfast run'. Without NAME, the worst jobs come first.",
            "Exit code: 0 shown or changed, 1 there is no record of NAME.",
            "",
            "Examples:",
            "  holdfast jobs",
            "  holdfast jobs nightly-report",
            "  holdfast jobs nightly-report --pause 3d",
            "  holdfast jobs --follow",
            "  holdfast jobs --prefix import/2026- --forget"
        })
public final class JobsCommand extends ClientCommand {
    private static final Duration FOLLOW_INTERVAL = Duration.ofSeconds(2);

    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "NAME",
            converter = NameConverter.class,
            description = "Show the runs of this job.")
    private @Nullable String name;

    @Option(
            names = "--prefix",
            paramLabel = "TEXT",
            converter = NameConverter.class,
            description = "Only jobs whose names begin with this text.")
    private String prefix = "";

    @Option(
            names = "--expect-every",
            paramLabel = "TIME",
            converter = ExpectedTime.OrNever.class,
            description = "Set how often NAME must succeed: 1s to 400d, or never.")
    private @Nullable Duration expected;

    @Option(names = "--forget", description = "Delete the record of NAME, or all with --prefix.")
    private boolean forgets;

    @Option(
            names = "--pause",
            paramLabel = "TIME",
            converter = ExpectedTime.class,
            description = "Skip NAME's starts and alerts for 1s to 400d.")
    private @Nullable Duration pause;

    @Option(names = "--resume", description = "End the pause of NAME.")
    private boolean resumes;

    @Option(names = "--ack", description = "End the alert of NAME, and keep its runs.")
    private boolean acknowledges;

    @Option(
            names = {"-f", "--follow"},
            description = "Print a line when a job fails, is overdue or recovers.")
    private boolean follows;

    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        checkOptions();
        Jobs jobs = client.jobs();
        if (follows) {
            return follow(new JobChanges(jobs, prefix, Optional.ofNullable(name)));
        }
        if (name == null) {
            return forgets ? forgetAll(jobs) : list(jobs);
        }
        String job = NameConverter.existing(name, exact -> jobs.get(exact).isPresent());
        if (forgets) {
            if (!jobs.forget(job)) {
                throw unknown(job);
            }
            return printForgotten(job);
        }
        if (expected != null) {
            NameConverter.checkNewLock(job);
            if (!jobs.expect(job, expected) && !expected.isZero()) {
                throw new CommandFailure(
                        ExitCode.NO,
                        "LIMIT_REACHED",
                        "name",
                        "the store has no room for another job; see 'cluster limits', or forget other jobs");
            }
        }
        if (pause != null || resumes || acknowledges) {
            mute(jobs, jobs.get(job).orElseThrow(() -> unknown(job)));
        }
        JobInfo info = jobs.get(job).orElseThrow(() -> unknown(job));
        return print(JobText.json(info), JobText.details(info));
    }

    /**
     * Pauses, resumes or acknowledges a job. For a job with a cron schedule, the request also contains the next
     * scheduled time at which a run is expected, because the nodes do not evaluate cron expressions.
     */
    private void mute(Jobs jobs, JobInfo job) throws InterruptedException {
        Duration duration = pause == null ? Duration.ZERO : pause;
        Optional<Instant> next =
                CronSchedule.of(job).map(it -> it.after(Instant.now().plus(duration)));
        if (!(acknowledges ? jobs.acknowledge(job.name(), next) : jobs.pause(job.name(), duration, next))) {
            throw new CommandFailure(
                    ExitCode.NO,
                    "LIMIT_REACHED",
                    "name",
                    "the store has no room for this change; see 'cluster limits'");
        }
    }

    /**
     * Prints the changes of jobs until the output is closed. If the cluster does not answer, this method keeps trying
     * and prints the outage as an event, because no job runs or is monitored during an outage.
     */
    private ExitCode follow(JobChanges changes) throws InterruptedException {
        boolean isReachable = true;
        while (!Printer.isClosed()) {
            try {
                List<JobChanges.Line> lines = changes.next();
                if (!isReachable) {
                    print(new JsonObject().put("event", "REACHABLE"), "the cluster answers again");
                }
                isReachable = true;
                lines.forEach(it -> print(it.json(), it.text()));
            } catch (HoldfastException.Unavailable e) {
                if (isReachable) {
                    print(
                            new JsonObject().put("event", "UNREACHABLE"),
                            "the cluster does not answer, so no job is watched");
                }
                isReachable = false;
            }
            Thread.sleep(FOLLOW_INTERVAL);
        }
        return ExitCode.YES;
    }

    private void checkOptions() {
        if (name != null && !prefix.isEmpty()) {
            throw CommandFailure.usage("prefix", "NAME and --prefix exclude each other; leave one out");
        }
        long changes = Stream.of(expected != null, pause != null, resumes, acknowledges)
                .filter(it -> it)
                .count();
        if (changes + (forgets ? 1 : 0) + (follows ? 1 : 0) > 1) {
            throw CommandFailure.usage(
                    "", "--expect-every, --pause, --resume, --ack, --forget and --follow exclude each other");
        }
        if (changes > 0 && name == null) {
            throw CommandFailure.usage("name", "--expect-every, --pause, --resume and --ack need NAME");
        }
        if (forgets && name == null && prefix.isEmpty()) {
            throw CommandFailure.usage("forget", "--forget needs NAME or --prefix");
        }
    }

    private ExitCode list(Jobs jobs) throws InterruptedException {
        List<JobInfo> all = jobs.list(prefix, false);
        if (isJson()) {
            all.forEach(job -> Printer.result(JobText.json(job).toString()));
        } else if (all.isEmpty()) {
            Printer.note(noJob());
        } else {
            Printer.result(JobText.table(all));
        }
        return ExitCode.YES;
    }

    private ExitCode forgetAll(Jobs jobs) throws InterruptedException {
        List<JobInfo> all = jobs.list(prefix, false);
        if (all.isEmpty()) {
            throw new CommandFailure(ExitCode.NO, "NO_SUCH_JOB", "prefix", noJob());
        }
        for (JobInfo job : all) {
            if (jobs.forget(job.name())) {
                printForgotten(job.name());
            }
        }
        return ExitCode.YES;
    }

    private ExitCode printForgotten(String job) {
        return print(
                new JsonObject().put("name", job).put("forgotten", true),
                InvisibleCharacters.showName(job) + " forgotten");
    }

    private String noJob() {
        return "no job is recorded"
                + (prefix.isEmpty() ? "" : " whose name begins with " + InvisibleCharacters.showName(prefix));
    }

    private static CommandFailure unknown(String job) {
        return new CommandFailure(
                ExitCode.NO,
                "NO_SUCH_JOB",
                "name",
                "no job " + InvisibleCharacters.showName(job) + " is recorded; without a name, 'jobs' lists all");
    }
}
