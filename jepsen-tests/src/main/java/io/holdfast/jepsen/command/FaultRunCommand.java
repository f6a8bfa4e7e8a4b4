package io.holdfast.jepsen.command;

import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.Printer;
import io.holdfast.jepsen.load.Workload;
import io.holdfast.jepsen.nemesis.Nemeses;
import io.holdfast.jepsen.run.RunSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code holdfast-faults run}. */
@Command(
        name = "run",
        description = "Runs clients while faults happen, and checks what they saw.",
        footer = {
            "",
            "Several nemeses cause faults at the same time, each with its own timing. All choices follow from the seed, but"
                    + " the exact timing depends on the machine.",
            "",
            "Examples:",
            "  holdfast-faults run --workload lock --nemesis leader-kill --time 1m",
            "  holdfast-faults run --workload fenced --nemesis client-pause,partition-halves --time 5m --seed 42"
        })
final class FaultRunCommand implements Callable<ExitCode> {
    private static final int MAX_HOSTS = 3;

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--workload",
            paramLabel = "NAME",
            split = ",",
            defaultValue = "lock",
            description =
                    "What clients do (default: ${DEFAULT-VALUE}). Several workloads run at the same time, each with its"
                            + " own clients. 'list' shows all.")
    private List<String> workloads = List.of("lock");

    @Option(
            names = "--nemesis",
            paramLabel = "NAME",
            split = ",",
            description = "Which faults happen; 'list' shows all.")
    private List<String> nemeses = List.of();

    @Option(
            names = "--time",
            paramLabel = "DURATION",
            defaultValue = "1m",
            converter = Durations.Converter.class,
            description = "The duration of the run (default: ${DEFAULT-VALUE}).")
    private Duration time = Duration.ofMinutes(1);

    @Option(
            names = "--seed",
            paramLabel = "N",
            description = "The seed of all choices (default: a random one, printed).")
    private @Nullable Long seed;

    @Option(
            names = "--nodes",
            paramLabel = "N",
            defaultValue = "3",
            description = "The number of nodes, 1 to 9 (default: ${DEFAULT-VALUE}).")
    private int nodes = 3;

    @Option(
            names = "--clients",
            paramLabel = "N",
            defaultValue = "24",
            description = "The number of clients for each workload, 1 to 10000 (default: ${DEFAULT-VALUE}).")
    private int clients = 24;

    @Option(
            names = "--separate-connections",
            description = "Gives each gRPC client its own connections. By default, those of a process share them.")
    private boolean hasSeparateConnections;

    @Option(
            names = "--think-time",
            paramLabel = "DURATION",
            converter = Durations.Converter.class,
            description =
                    "The mean pause of a client before each lock that it uses (default: none). Fenced workloads and holders ignore it.")
    private Duration thinkTime = Duration.ZERO;

    @Option(
            names = "--against",
            paramLabel = "redis",
            description =
                    "Runs a fenced workload with the locks of another system, to compare. Only redis is supported (SET NX"
                            + " PX on an installed redis-server), and without --nemesis.")
    private @Nullable String against;

    @Mixin
    private NodeOptions nodeOptions = new NodeOptions();

    @Mixin
    private RunOptions options = new RunOptions();

    @Override
    public ExitCode call() throws IOException, InterruptedException {
        RunSpec run = checked();
        Path folder = options.folderOf(run);
        if (Files.exists(folder)) {
            throw usage(folder + " exists already: a run needs a new folder");
        }
        return options.run(run, folder, against != null);
    }

    private RunSpec checked() {
        List<Workload> known = workloads.stream().distinct().map(this::workload).toList();
        List<String> unknown = Nemeses.unknown(nemeses);
        if (!unknown.isEmpty()) {
            throw usage("unknown --nemesis " + String.join(", ", unknown) + "; 'list' shows all");
        }
        if (nemeses.contains(Nemeses.RESTORE) && (nemeses.size() > 1 || !known.equals(List.of(Workload.HOLDERS)))) {
            throw usage("--nemesis restore loses changes, so it needs --workload holders and no other nemesis");
        }
        if (time.toSeconds() < 1 || nodes < 1 || nodes > 9 || clients < 1 || clients > 10_000) {
            throw usage("--time must be 1s or more, --nodes 1 to 9, --clients 1 to 10000");
        }
        if (against != null
                && !(against.equals("redis") && known.stream().allMatch(Workload::isFenced) && nemeses.isEmpty())) {
            throw usage("--against must be redis, with a fenced workload and without --nemesis");
        }
        long chosen = seed == null ? ThreadLocalRandom.current().nextInt(1_000_000) : seed;
        Printer.note("seed " + chosen);
        int hosts = Math.min(MAX_HOSTS, Math.max(1, clients / 4));
        return new RunSpec(
                known,
                nemeses,
                time.toSeconds(),
                chosen,
                nodes,
                clients,
                hosts,
                nodeOptions.electionTimeoutMillis(),
                hasSeparateConnections,
                thinkTime.toMillis());
    }

    private Workload workload(String title) {
        return Workload.of(title)
                .orElseThrow(() -> usage("unknown --workload '" + title + "'; it must be one of "
                        + Arrays.stream(Workload.values()).map(Workload::title).collect(Collectors.joining(", "))));
    }

    private ParameterException usage(String message) {
        return new ParameterException(spec.commandLine(), message);
    }
}
