package io.holdfast.cli.options;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.process.Supervisor;
import io.holdfast.cli.process.Supervisor.Servers;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** How long the processes that a command leaves behind may continue under its lock. */
public final class LingerOption {
    private static final Duration USUAL = Duration.ofSeconds(30);
    private static final Duration LONGEST = Duration.ofDays(400);

    @Option(
            names = "--linger",
            paramLabel = "DURATION",
            converter = Durations.Converter.class,
            description = "Time for processes that outlive CMD (default: 30s).")
    private @Nullable Duration linger;

    @Option(names = "--linger-all", description = "Also await and stop the servers that setsid starts.")
    private boolean coversAll;

    @Option(names = "--leave-running", description = "Let processes outlive CMD, without the lock.")
    private boolean leavesAll;

    /** {@return which processes are stopped after the end of the command, and when} */
    public Supervisor.Linger linger() {
        Duration time = Objects.requireNonNullElse(linger, leavesAll ? Duration.ZERO : USUAL);
        if (time.isNegative() || time.compareTo(LONGEST) > 0) {
            throw CommandFailure.usage("linger", "--linger is " + Durations.text(time) + "; it must be 0 to 400d");
        }
        if (coversAll && leavesAll) {
            throw CommandFailure.usage("leave-running", "--leave-running contradicts --linger-all; use one of them");
        }
        return new Supervisor.Linger(
                time, leavesAll ? Servers.ALL : coversAll ? Servers.NONE : Servers.SESSION_LEADERS);
    }
}
