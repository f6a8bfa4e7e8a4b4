package io.holdfast.bench.features;

import io.holdfast.bench.features.FeatureRow.Compared;
import io.holdfast.bench.features.FeatureRow.Figure;
import io.holdfast.bench.report.Tables;
import io.holdfast.bench.system.SystemChoice;
import io.holdfast.bench.system.SystemType;
import io.holdfast.bench.system.Testbed;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code holdfast-bench features}. */
@Command(
        name = "features",
        description = "Times each feature through each interface, beside the best other lock service.",
        sortOptions = false,
        footer = {
            "",
            "Runs Holdfast, etcd, ZooKeeper, Redis and PostgreSQL side by side, and measures them in turn. A figure is the median of"
                    + " the rounds; with several callers, it is the time from one lock to the next. The gap is Holdfast's"
                    + " figure divided by the best other one, and the largest gap comes first. Programs get a follower"
                    + " as their first endpoint. No other programs should run at the same time.",
            "",
            "It needs Python, Node.js and Go, and installs the npm package etcd3. For the other services, install"
                    + " Debian's etcd-server, etcd-client, redis-server, python3-etcd3 and golang-etcd-server-dev. It"
                    + " names each figure that is missing, and exits with 1 if that is one of Holdfast.",
            "",
            "Examples:",
            "  holdfast-bench features --quick",
            "  holdfast-bench features --rows '^(python|node|go): lock'"
        })
public final class FeaturesCommand implements Callable<Integer> {
    @Option(names = "--quick", description = "One short round, which takes about 5 minutes instead of 25.")
    private boolean isQuick;

    @Option(names = "--rows", paramLabel = "REGEX", description = "Only the rows whose names contain a match.")
    private Pattern filter = Pattern.compile("");

    @Option(names = "--list", description = "Print the names of the rows, and measure nothing.")
    private boolean isList;

    @Option(names = "--rounds", paramLabel = "N", description = "Rounds of each row (default: 3; quick: 1).")
    private @Nullable Integer rounds;

    @Option(names = "--seconds", paramLabel = "S", description = "Length of a round (default: 3; quick: 0.6).")
    private @Nullable Double seconds;

    @Option(
            names = "--warm",
            paramLabel = "S",
            description = "Load at each port of a JVM before its first row (default: 30; quick: 3).")
    private @Nullable Double warmSeconds;

    @Option(
            names = "--holdfast",
            paramLabel = "SYSTEM",
            description = "The nodes, as for compare: holdfast[@CHECKOUT][+KEY=VALUE].")
    private SystemChoice holdfast = SystemChoice.of(SystemType.HOLDFAST);

    @Option(names = "--command", paramLabel = "FILE", description = "Time this holdfast, such as an installed one.")
    private @Nullable Path command;

    @Option(names = "--out", paramLabel = "DIR", description = "Folder for data and logs (default: ${DEFAULT-VALUE}).")
    private Path folder = Path.of("target", "bench-features");

    @Spec
    private @Nullable CommandSpec spec;

    /** Creates the command with its defaults. */
    public FeaturesCommand() {}

    @Override
    public Integer call() throws Exception {
        int count = Objects.requireNonNullElse(rounds, isQuick ? 1 : 3);
        double length = Objects.requireNonNullElse(seconds, isQuick ? 0.6 : 3.0);
        double warm = Objects.requireNonNullElse(warmSeconds, isQuick ? 3.0 : 30.0);
        require(count >= 1, "--rounds is " + count + "; it must be at least 1");
        require(length >= 0.1, "--seconds is " + length + "; it must be at least 0.1");
        require(warm >= 0, "--warm is " + warm + "; it must be at least 0");
        require(holdfast.type() == SystemType.HOLDFAST, "--holdfast is " + holdfast.name() + "; it must be holdfast");
        Path launcher = Objects.requireNonNullElse(command, holdfast.launcher());
        try (Testbed testbed = new Testbed(holdfast, folder);
                LanguageDrivers drivers = new LanguageDrivers(testbed, folder);
                FeatureRows features =
                        new FeatureRows(testbed, drivers, launcher, warm, Duration.ofSeconds(isQuick ? 12 : 60))) {
            List<FeatureRow> rows = features.all().stream()
                    .filter(it -> filter.matcher(it.name()).find())
                    .toList();
            require(!rows.isEmpty(), "--rows is '" + filter + "', which matches no row; --list shows all");
            if (isList) {
                rows.forEach(it -> commandSpec().commandLine().getOut().println(it.name()));
                return 0;
            }
            Files.createDirectories(folder);
            Runtime.getRuntime().addShutdownHook(new Thread(testbed::close, "stop"));
            List<Compared> results = new ArrayList<>();
            for (FeatureRow row : rows) {
                results.add(row.measure(count, length, problem -> System.err.println("holdfast-bench: " + problem)));
                System.err.println(String.join("  ", cells(results.getLast())));
            }
            commandSpec().commandLine().getOut().println(table(results));
            return results.stream().allMatch(it -> it.holdfast().isPresent()) ? 0 : 1;
        }
    }

    private CommandSpec commandSpec() {
        return Objects.requireNonNull(spec);
    }

    private void require(boolean isValid, String problem) {
        if (!isValid) {
            throw new ParameterException(commandSpec().commandLine(), problem);
        }
    }

    static String table(List<Compared> results) {
        List<List<String>> lines = new ArrayList<>();
        lines.add(List.of("interface and feature", "unit", "Holdfast", "best other", "which", "gap"));
        results.stream().sorted(Compared.BY_GAP).map(FeaturesCommand::cells).forEach(lines::add);
        return Tables.aligned(lines);
    }

    private static List<String> cells(Compared result) {
        return List.of(
                result.row().name(),
                result.row().unit(),
                result.holdfast().map(it -> Tables.number(it.value())).orElse("failed"),
                result.peer().map(it -> Tables.number(it.value())).orElse("–"),
                result.peer().map(Figure::side).orElse("–"),
                result.gap().map(Tables::number).orElse("–"));
    }
}
