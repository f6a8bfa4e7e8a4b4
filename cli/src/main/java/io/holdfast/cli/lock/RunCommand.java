package io.holdfast.cli.lock;

import io.holdfast.cli.options.ClientOptions;
import io.holdfast.cli.options.CommandWords;
import io.holdfast.cli.options.ExpectedTime;
import io.holdfast.cli.options.LeaseOptions;
import io.holdfast.cli.options.LingerOption;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.options.TermsOptions;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.process.Supervisor;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Mode;
import io.holdfast.protocol.InvisibleCharacters;
import java.time.Duration;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code holdfast run}. */
@Command(
        name = "run",
        description = "Runs a command while it holds a lock.",
        footer = {
            "",
            "All words from CMD on belong to CMD. It inherits environment, files and signals, and sees"
                    + " $HOLDFAST_NAME, $HOLDFAST_TOKEN and $HOLDFAST_OWNER.",
            "Exit code: that of CMD (128 + n after signal n, 126/127 not started), -E not obtained, 0 another run has"
                    + " this period (1 if it failed), 2 bad input, 3 no leader, 4 lease lost, 70 internal error,"
                    + " 124 --max-time or --linger over.",
            "",
            "Examples:",
            "  holdfast run nightly-report --once-per 1d --max-time 2h ./report.sh"
        })
public final class RunCommand implements Callable<Integer> {
    private static final Duration LONGEST_MAX_TIME = Duration.ofDays(400);

    @Mixin
    private ClientOptions cluster = new ClientOptions();

    @Parameters(
            index = "0",
            paramLabel = "NAME",
            converter = NameConverter.class,
            description = "The lock, 1 to 512 bytes.")
    private String name = "";

    @Parameters(
            index = "1..*",
            arity = "1..*",
            paramLabel = "CMD",
            parameterConsumer = CommandWords.class,
            description = "The command and its arguments.")
    private List<String> command = List.of();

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

    @Option(
            names = "--once-per",
            paramLabel = "DURATION",
            converter = Durations.Converter.class,
            description = "Run on only one host in each period, 1s to 31d.")
    private @Nullable Duration period;

    @Option(names = "--repeat-failed", description = "With --once-per: wait, and run CMD if that host fails.")
    private boolean repeatsFailed;

    @Option(
            names = "--expect-every",
            paramLabel = "TIME",
            converter = ExpectedTime.class,
            description = "The job is overdue without a success in this time.")
    private Duration expected = Duration.ZERO;

    @Option(
            names = {"-E", "--conflict-exit-code"},
            paramLabel = "CODE",
            description = "Exit code if the lock is not obtained (default: 1).")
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
        Duration usualWait = repeatsFailed ? LockRequest.FOREVER : Duration.ZERO;
        LockRequest request = LockedRun.request(name, owner, lease)
                .withMaxWait(wait == null ? usualWait : wait)
                .withTerms(terms.terms());
        LockedRun.Rules rules = new LockedRun.Rules(
                onLost,
                grace == null ? Supervisor.usualGrace(lease.ttl()) : grace,
                Optional.ofNullable(maxTime),
                leftovers.linger(),
                oncePerPeriod(request),
                new RunRecord(name, expected, this::warn),
                isQuiet);
        return new LockedRun(request, command, rules).run(cluster, refusal(ExitCode.NO), refusal(ExitCode.YES));
    }

    private void warn(String message) {
        if (!isQuiet) {
            Printer.note("holdfast: " + InvisibleCharacters.showName(name) + ": " + message);
        }
    }

    private Optional<OncePerPeriod> oncePerPeriod(LockRequest request) {
        if (period == null && repeatsFailed) {
            throw CommandFailure.usage("repeat-failed", "--repeat-failed needs --once-per");
        }
        if (repeatsFailed && !(request.terms().mode() instanceof Mode.Exclusive)) {
            throw CommandFailure.usage(
                    "repeat-failed", "--repeat-failed needs an exclusive lock; leave out --shared and --permits");
        }
        if (period == null) {
            return Optional.empty();
        }
        JobPeriod present = JobPeriod.at(ZonedDateTime.now(ZoneId.systemDefault()), period);
        if (!isQuiet) {
            present.warning().ifPresent(warning -> Printer.note("holdfast: " + warning));
        }
        return Optional.of(new OncePerPeriod(present, request, repeatsFailed));
    }

    private LockedRun.Refusal refusal(ExitCode usual) {
        int code = conflictExitCode == null ? usual.code() : conflictExitCode;
        // With exit code 0, another machine may run the command. Cron sends a mail for any output, so there must be
        // none.
        return new LockedRun.Refusal(code, isQuiet || (code == 0 && !Printer.isWatched()));
    }
}
