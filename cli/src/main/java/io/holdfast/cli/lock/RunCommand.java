package io.holdfast.cli.lock;

import io.holdfast.cli.options.Arguments;
import io.holdfast.cli.options.ClientOptions;
import io.holdfast.cli.options.CommandWords;
import io.holdfast.cli.options.LeaseOptions;
import io.holdfast.cli.options.LingerOption;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.options.TermsOptions;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.process.Supervisor;
import io.holdfast.client.JobStart;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Mode;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code holdfast run}. */
@Command(
        name = "run",
        description = "Runs a command while it holds a lock.",
        footer = {
            "",
            "All words from CMD on belong to CMD. It inherits environment, files and signals, and sees"
                    + " $HOLDFAST_NAME, $HOLDFAST_TOKEN and $HOLDFAST_OWNER. With --schedule, the defaults are up to"
                    + " --ttl 1m and --timeout 5m.",
            "Exit code: that of CMD (128 + n after signal n, 126/127 not started), 1 not obtained or this period's run"
                    + " has failed, 2 bad input, 3 no leader, 4 lease lost, 70 internal error, 79 skipped,"
                    + " 124 --max-time or --linger over.",
            "",
            "Examples:",
            "  holdfast run report --schedule '0 2 * * 1-5' --max-time 2h ./report.sh",
            "  holdfast run compact --lock index --wait 10m -c 'cd /app && ./compact.sh'"
        })
public final class RunCommand implements Callable<Integer> {
    private static final Duration LONGEST_MAX_TIME = Duration.ofDays(400);

    private static final int MAX_RETRIES = 1_000;

    @Spec
    private CommandSpec spec;

    @Mixin
    private ClientOptions cluster = new ClientOptions();

    @Parameters(
            index = "0",
            paramLabel = "NAME",
            converter = NameConverter.class,
            description = "The job, 1 to 512 bytes.")
    private String name = "";

    @Parameters(
            index = "1..*",
            arity = "0..*",
            paramLabel = "CMD",
            parameterConsumer = CommandWords.class,
            description = "The command and its arguments.")
    private List<String> command = List.of();

    @Option(
            names = {"-c", "--command"},
            paramLabel = "STRING",
            description = "Run this with $SHELL -c, in place of CMD.")
    private @Nullable String shellText;

    @Option(
            names = "--lock",
            paramLabel = "LOCK",
            converter = NameConverter.class,
            description = "A lock that several jobs share (default: NAME).")
    private @Nullable String lock;

    @Mixin
    private ScheduleOptions schedule = new ScheduleOptions();

    @Mixin
    private LeaseOptions lease = new LeaseOptions();

    @Mixin
    private TermsOptions terms = new TermsOptions();

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            converter = Durations.WaitConverter.class,
            description = "Wait in the queue: 0, a time, or forever (default: 0).")
    private @Nullable Duration wait;

    @Option(
            names = "--owner",
            paramLabel = "ID",
            converter = NameConverter.OwnerId.class,
            description = "The owner (default: a random UUID).")
    private @Nullable String owner;

    @Option(
            names = "--on-lost",
            paramLabel = "kill|warn",
            defaultValue = "kill",
            description = "If the lease is lost: stop CMD, or only warn.")
    private Supervisor.OnLost onLost = Supervisor.OnLost.KILL;

    @Option(
            names = "--grace",
            paramLabel = "DURATION",
            converter = Durations.Converter.class,
            description = "From SIGTERM to SIGKILL when CMD is stopped.")
    private @Nullable Duration grace;

    @Option(
            names = "--max-time",
            paramLabel = "DURATION",
            converter = Durations.Converter.class,
            description = "Stop CMD after this time (default: no limit).")
    private @Nullable Duration maxTime;

    @Mixin
    private LingerOption leftovers = new LingerOption();

    @Option(names = "--retries", paramLabel = "N", description = "Repeat a failed CMD up to N times, under the lock.")
    private int retries;

    @Option(names = "--keep-stderr", description = "Record the last 2 KiB of stderr if CMD fails.")
    private boolean keepsErrors;

    @Option(
            names = {"-E", "--conflict-exit-code"},
            paramLabel = "CODE",
            description = "Exit code if not obtained (1) or skipped (79).")
    private @Nullable Integer conflictExitCode;

    @Option(
            names = {"-q", "--quiet"},
            description = "Print no warnings, and nothing if CMD is not run.")
    private boolean isQuiet;

    @Override
    public Integer call() throws InterruptedException {
        if (conflictExitCode != null && (conflictExitCode < 0 || conflictExitCode > 255)) {
            throw CommandFailure.usage("-E", "-E is " + conflictExitCode + "; it must be 0 to 255");
        }
        Supervisor.Work work = work();
        Optional<JobStart.Period> period = schedule.period(this::warn);
        if (schedule.hasCronExpression()) {
            useDefaultsForBatchJobs(period.orElseThrow());
        }
        Duration longest = Supervisor.longestGrace(lease.ttl());
        if (grace != null && (grace.isNegative() || grace.compareTo(longest) > 0)) {
            throw CommandFailure.usage(
                    "grace",
                    "--grace is " + Durations.text(grace) + "; it must be 0 to a third of the TTL, "
                            + Durations.text(longest));
        }
        if (maxTime != null && (maxTime.toSeconds() > LONGEST_MAX_TIME.toSeconds() || !maxTime.isPositive())) {
            throw CommandFailure.usage(
                    "max-time", "--max-time is " + Durations.text(maxTime) + "; it must be more than 0, up to 400d");
        }
        Arguments.requireUtf8(name);
        NameConverter.checkNewLock(name);
        LockRequest request = LockedRun.request(lock == null ? name : lock, owner, lease)
                .withMaxWait(maxWait(period))
                .withTerms(terms.terms());
        if (schedule.repeatsFailed() && !(request.terms().mode() instanceof Mode.Exclusive)) {
            throw CommandFailure.usage(
                    "repeat-failed", "--repeat-failed needs an exclusive lock; leave out --shared and --permits");
        }
        Optional<Duration> limit = Optional.ofNullable(maxTime);
        LockedRun.Rules rules = new LockedRun.Rules(
                onLost,
                grace == null ? Supervisor.usualGrace(lease.ttl()) : grace,
                limit,
                leftovers.linger(),
                Optional.of(new RunRecord.Terms(name, schedule.expected(), limit, period, schedule.repeatsFailed())),
                isQuiet);
        // Unless a person watches the output, print nothing for a skipped start, or for a locked one that exits with 0.
        // Both are normal when several hosts start the job, and cron sends a mail for any output.
        boolean isSilent = isQuiet || !Printer.isWatched();
        int ifLocked = Objects.requireNonNullElse(conflictExitCode, ExitCode.NO.code());
        int ifSkipped = Objects.requireNonNullElse(conflictExitCode, ExitCode.SKIPPED.code());
        return new LockedRun(request, work, rules)
                .run(
                        cluster,
                        new LockedRun.Refusal(ifLocked, isQuiet || (ifLocked == 0 && isSilent)),
                        new LockedRun.Refusal(ifSkipped, isSilent));
    }

    private Supervisor.Work work() {
        if (retries < 0 || retries > MAX_RETRIES) {
            throw CommandFailure.usage("retries", "--retries is " + retries + "; it must be 0 to " + MAX_RETRIES);
        }
        if (command.isEmpty() == (shellText == null)) {
            throw CommandFailure.usage(
                    "command",
                    command.isEmpty()
                            ? "the command is missing; give CMD or -c STRING"
                            : "-c takes one word and excludes CMD; put the whole command in quotes");
        }
        if (shellText == null) {
            return new Supervisor.Work(command, true, retries, keepsErrors);
        }
        Arguments.requireUtf8(shellText);
        String shell = Optional.ofNullable(System.getenv("SHELL"))
                .filter(it -> !it.isEmpty())
                .orElse("/bin/sh");
        return new Supervisor.Work(List.of(shell, "-c", shellText), false, retries, keepsErrors);
    }

    /**
     * Derives the defaults of {@code --ttl} and {@code --timeout} from the period of a cron schedule. The TTL is a
     * quarter of the period (10 s to 60 s), and the timeout is half of the period (10 s to 5 min).
     *
     * <p>Both should be long enough for the job to survive a short outage of the cluster, but should end before the
     * next scheduled start.
     */
    private void useDefaultsForBatchJobs(JobStart.Period period) {
        long seconds = Duration.between(period.begin(), period.end()).toSeconds();
        useDefault("--ttl", Duration.ofSeconds(Math.clamp(seconds / 4, 10, 60)));
        useDefault("--timeout", Duration.ofSeconds(Math.clamp(seconds / 2, 10, 300)));
    }

    private void useDefault(String option, Duration value) {
        if (!spec.commandLine().getParseResult().hasMatchedOption(option)) {
            spec.findOption(option).setValue(value);
        }
    }

    /**
     * Returns how long to wait for the lock. With {@code --repeat-failed}, a start waits at most until its period ends,
     * because the start of the next period then replaces it.
     */
    private Duration maxWait(Optional<JobStart.Period> period) {
        if (!schedule.repeatsFailed()) {
            return wait == null ? Duration.ZERO : wait;
        }
        Duration rest = period.map(it -> Duration.between(it.start(), it.end())).orElseThrow();
        return wait == null || wait.compareTo(rest) > 0 ? rest : wait;
    }

    private void warn(String message) {
        if (!isQuiet) {
            Printer.note("holdfast: " + message);
        }
    }
}
