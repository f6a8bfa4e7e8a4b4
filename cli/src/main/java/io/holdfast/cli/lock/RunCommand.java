package io.holdfast.cli.lock;

import io.holdfast.cli.options.ClientOptions;
import io.holdfast.cli.options.CommandWords;
import io.holdfast.cli.options.LeaseOptions;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.options.TermsOptions;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.process.Supervisor;
import io.holdfast.client.LockRequest;
import java.time.Duration;
import java.util.List;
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
            "Options of 'run' come before CMD; all later words belong to CMD.",
            "CMD inherits environment, open files, limits and terminal, and gets the signals of this process. It also"
                    + " sees $HOLDFAST_NAME, $HOLDFAST_TOKEN and $HOLDFAST_OWNER. Processes that CMD leaves behind are"
                    + " stopped before the lock is released; setsid prevents that.",
            "Exit code: that of CMD (128 + n after signal n, 126 or 127 if it cannot be started), -E if the lock was"
                    + " not obtained, 2 bad input, 3 no leader, 4 the lease was lost and CMD was stopped, 70 internal"
                    + " error.",
            "",
            "Examples:",
            "  holdfast run nightly-report ./report.sh",
            "  holdfast run backup -E 75 pg_dump -h db -f backup.sql shop",
            "  holdfast run backup -E 0 sh -c 'pg_dump db > db-$HOLDFAST_TOKEN.sql'"
        })
public final class RunCommand implements Callable<Integer> {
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
            defaultValue = "0",
            converter = Durations.WaitConverter.class,
            description = "Wait in the queue: 0, a time, or forever (default: 0).")
    private Duration wait = Duration.ZERO;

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
            description = "From SIGTERM to SIGKILL if the lease is lost.")
    private @Nullable Duration grace;

    @Option(
            names = {"-E", "--conflict-exit-code"},
            paramLabel = "CODE",
            defaultValue = "1",
            description = "Exit code if the lock is not obtained (default: 1).")
    private int conflictExitCode = 1;

    @Option(
            names = {"-q", "--quiet"},
            description = "Print nothing if the lock is not obtained.")
    private boolean isQuiet;

    @Override
    public Integer call() throws InterruptedException {
        if (conflictExitCode < 0 || conflictExitCode > 255) {
            throw CommandFailure.usage("-E", "-E is " + conflictExitCode + "; it must be 0 to 255");
        }
        Duration longest = Supervisor.longestGrace(lease.ttl());
        if (grace != null && (grace.isNegative() || grace.compareTo(longest) > 0)) {
            throw CommandFailure.usage(
                    "grace",
                    "--grace is " + Durations.text(grace) + "; it must be 0 to a third of the TTL, "
                            + Durations.text(longest));
        }
        LockRequest request =
                LockedRun.request(name, owner, lease).withMaxWait(wait).withTerms(terms.terms());
        // With exit code 0, another machine may run the command. Cron sends a mail for any output, so there must be
        // none.
        boolean isSilent = isQuiet || (conflictExitCode == 0 && !Printer.isWatched());
        return new LockedRun(request, command, onLost, grace == null ? Supervisor.usualGrace(lease.ttl()) : grace)
                .run(cluster, conflictExitCode, isSilent);
    }
}
