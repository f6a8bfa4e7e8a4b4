package io.holdfast.jepsen.command;

import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.Printer;
import io.holdfast.jepsen.longrun.LongRun;
import io.holdfast.jepsen.longrun.NodeResource;
import io.holdfast.jepsen.longrun.Trend;
import io.holdfast.jepsen.process.JavaCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code holdfast-faults long-run}. */
@Command(
        name = "long-run",
        description =
                "Checks that heap, resident memory, open files, threads and disk use of three nodes level off. Clients"
                        + " of all ports come and go, each with new lock names. One node is restarted; the others show leaks."
                        + " Without a restart, the leader must stay and no client may get an error."
                        + " Needs Linux. A run of less than 30 minutes can fail because the histories of the nodes still fill.",
        footer = {"", "Example:", "  holdfast-faults long-run --time 1h --restart-every 10m"})
final class LongRunCommand implements Callable<ExitCode> {
    /** Each sample makes the nodes mark their whole heap, so there is at most one in this time. */
    private static final Duration MIN_SAMPLE_INTERVAL = Duration.ofSeconds(10);

    private static final int MAX_SAMPLES_PER_THIRD = 40;

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--time",
            paramLabel = "DURATION",
            defaultValue = "1h",
            converter = Durations.Converter.class,
            description = "The duration of the run, 30s or more (default: ${DEFAULT-VALUE}).")
    private Duration time = Duration.ZERO;

    @Option(
            names = "--restart-every",
            paramLabel = "DURATION",
            defaultValue = "10m",
            converter = Durations.Converter.class,
            description = "The time between two restarts, 10s or more (default: ${DEFAULT-VALUE}).")
    private Duration restartInterval = Duration.ZERO;

    @Option(
            names = "--out",
            paramLabel = "DIR",
            defaultValue = "target/long-run",
            description =
                    "Gets a folder with the nodes' logs and histograms of their heaps (default: ${DEFAULT-VALUE}).")
    private Path out = Path.of("");

    @Override
    public ExitCode call() throws IOException, InterruptedException {
        int perThird = (int) Math.min(MAX_SAMPLES_PER_THIRD, time.dividedBy(MIN_SAMPLE_INTERVAL) / 3);
        if (perThird < 1 || restartInterval.compareTo(MIN_SAMPLE_INTERVAL) < 0) {
            throw new ParameterException(
                    spec.commandLine(), "--time must be 30s or more, and --restart-every 10s or more");
        }
        Path folder = out.resolve(Long.toString(System.currentTimeMillis())).toAbsolutePath();
        Printer.note("logs and histograms: " + folder);
        Printer.note("each sample shows: "
                + Arrays.stream(NodeResource.values()).map(NodeResource::title).collect(Collectors.joining("; ")));
        JavaCommand java = JavaCommand.likeTheLauncher(JavaCommand.likeThisJvm().classPath());
        try (LongRun run = new LongRun(folder, java, Printer::note)) {
            return report(run.run(time, 3 * perThird, restartInterval));
        }
    }

    private ExitCode report(LongRun.Result result) {
        Printer.result("| node | resource | first | middle third | last third | last | verdict |");
        Printer.result("|---".repeat(7) + "|");
        result.trends().forEach(trend -> Printer.result(row(trend)));
        result.trends().stream()
                .filter(trend -> trend.resource() == NodeResource.HEAP)
                .forEach(trend -> Printer.result("The lowest heap of " + trend.node() + " was "
                        + trend.lowAtEndOfThird(1) + " MiB near the end of the middle third, and "
                        + trend.lowAtEndOfThird(2)
                        + " MiB near the end of the run"));
        result.problems().forEach(Printer::result);
        long growing = result.trends().stream().filter(it -> !it.levelsOff()).count();
        Printer.result(String.format(
                Locale.ROOT,
                "In %s with %d restarts, the cluster locked %,d names and served %,d clients. Clients here never"
                        + " retry, so %,d more stopped at an error during a restart, and %,d at other times. There were %d"
                        + " elections during restarts, and %d at other times. %s%s",
                Durations.text(time),
                result.restarts(),
                result.lockNames(),
                result.clients(),
                result.errors().inRestarts(),
                result.errors().otherwise(),
                result.elections().inRestarts(),
                result.elections().otherwise(),
                growing == 0 ? "The use of each resource levels off" : growing + " FIGURES GROW",
                result.problems().isEmpty() ? "" : ", and A NODE, THE LEADER OR A CLIENT HAS FAILED"));
        return growing == 0 && result.problems().isEmpty() ? ExitCode.YES : ExitCode.NO;
    }

    private static String row(Trend trend) {
        return String.format(
                Locale.ROOT,
                "| %s | %s | %d | %d | %d | %d | %s |",
                trend.node(),
                trend.resource().title(),
                trend.samples().getFirst(),
                trend.medianOfThird(1),
                trend.medianOfThird(2),
                trend.samples().getLast(),
                trend.levelsOff() ? "levels off" : "GROWS");
    }
}
