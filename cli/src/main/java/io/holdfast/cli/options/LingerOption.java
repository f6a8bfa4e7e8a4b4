package io.holdfast.cli.options;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.process.Supervisor;
import java.time.Duration;
import picocli.CommandLine.Option;

/** How long the processes that a command leaves behind may continue under its lock. */
public final class LingerOption {
    private static final Duration LONGEST = Duration.ofDays(400);

    @Option(
            names = "--linger",
            paramLabel = "DURATION",
            converter = Durations.Converter.class,
            description = "Time for processes that outlive CMD (default: 30s).")
    private Duration linger = Duration.ofSeconds(30);

    @Option(names = "--linger-all", description = "Also await and stop what su or sudo leaves behind.")
    private boolean coversAll;

    /** {@return which processes are stopped after the end of the command, and when} */
    public Supervisor.Linger linger() {
        if (linger.isNegative() || linger.compareTo(LONGEST) > 0) {
            throw CommandFailure.usage("linger", "--linger is " + Durations.text(linger) + "; it must be 0 to 400d");
        }
        return new Supervisor.Linger(linger, coversAll);
    }
}
