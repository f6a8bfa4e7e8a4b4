package io.holdfast.jepsen.command;

import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.Printer;
import io.holdfast.jepsen.checker.Rules;
import io.holdfast.jepsen.checker.Verdict;
import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.evidence.EvidenceFolder;
import io.holdfast.jepsen.load.Workload;
import io.holdfast.jepsen.nemesis.Nemeses;
import io.holdfast.jepsen.network.ProxyNetwork;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.jepsen.report.Report;
import io.holdfast.jepsen.report.RunSummary;
import io.holdfast.jepsen.run.FaultRun;
import io.holdfast.jepsen.run.RunSpec;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code holdfast-faults matrix}. */
@Command(
        name = "matrix",
        description =
                "Runs all workloads under each nemesis, one nemesis after the other. Each workload has its own clients and"
                        + " locks, and is checked separately. You can stop it and start it again: finished runs are only shown. Several"
                        + " processes can use one DIR at the same time.",
        footer = {"", "Example:", "  nice holdfast-faults matrix --time 2m --out target/matrix"})
final class MatrixCommand implements Callable<ExitCode> {
    private static final String RESULT = "result.json";
    private static final int NODES = 3;
    private static final int CLIENTS = 6;
    private static final int HOSTS = 3;
    private static final List<Workload> WORKLOADS = List.of(Workload.values());

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--time",
            paramLabel = "DURATION",
            defaultValue = "2m",
            converter = Durations.Converter.class,
            description = "The duration for each nemesis (default: ${DEFAULT-VALUE}).")
    private Duration time = Duration.ofMinutes(2);

    @Option(
            names = "--out",
            paramLabel = "DIR",
            defaultValue = "target/matrix",
            description = "Contains a folder for each nemesis (default: ${DEFAULT-VALUE}).")
    private Path out = Path.of("target", "matrix");

    @Option(names = "--nemesis", paramLabel = "NAME", split = ",", description = "Runs only these; 'list' shows all.")
    private List<String> chosen = List.copyOf(Nemeses.descriptions().keySet());

    @Option(
            names = "--most",
            paramLabel = "N",
            description = "Runs at most so many nemeses; 0 only shows finished runs.")
    private int most = Integer.MAX_VALUE;

    @Option(
            names = "--trace",
            description =
                    "Also checks whether the specification allows what the nodes did. This is not possible with clock-jumps,"
                            + " disk-full and restore, nor for finished runs in DIR. See docs/contributors/proof.md.")
    private boolean hasTraces;

    @Mixin
    private NodeOptions nodeOptions = new NodeOptions();

    @Override
    public ExitCode call() throws IOException, InterruptedException {
        List<String> unknown = Nemeses.unknown(chosen);
        if (!unknown.isEmpty()) {
            throw new ParameterException(
                    spec.commandLine(), "unknown --nemesis " + String.join(", ", unknown) + "; 'list' shows all");
        }
        Printer.result("| nemesis | seed | faults | longest without service | "
                + WORKLOADS.stream().map(Workload::title).collect(Collectors.joining(" | ")) + " | rules broken |");
        Printer.result("|---".repeat(5 + WORKLOADS.size()) + "|");
        int done = 0;
        boolean isValid = true;
        List<String> nemeses = List.copyOf(Nemeses.descriptions().keySet());
        for (int i = 0; i < nemeses.size(); i++) {
            if (!chosen.contains(nemeses.get(i))) {
                continue;
            }
            RunSpec run = new RunSpec(
                    nemeses.get(i).equals(Nemeses.RESTORE) ? List.of(Workload.HOLDERS) : WORKLOADS,
                    List.of(nemeses.get(i)),
                    time.toSeconds(),
                    1 + i,
                    NODES,
                    CLIENTS,
                    HOSTS,
                    nodeOptions.electionTimeoutMillis(),
                    false,
                    0);
            Path folder = out.resolve(run.title());
            if (!Files.exists(folder.resolve(RESULT))) {
                if (done == most || !run(run, folder)) {
                    continue;
                }
                done++;
            }
            List<RunSummary> cells = List.of(new EvidenceFolder(folder).readJson(RESULT, RunSummary[].class));
            isValid &= cells.stream().allMatch(RunSummary::valid);
            Printer.result(row(run, cells));
        }
        return isValid ? ExitCode.YES : ExitCode.NO;
    }

    /** {@return whether there is a result now; there is none if another process is running this nemesis} */
    private boolean run(RunSpec run, Path folder) throws IOException, InterruptedException {
        Path claims = Files.createDirectories(out.resolve("claims"));
        try (FileChannel claim = FileChannel.open(
                        claims.resolve(run.title()), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                FileLock lock = claim.tryLock()) {
            if (lock == null) {
                return false;
            }
            if (!Files.exists(folder.resolve(RESULT))) {
                moveAside(folder);
                new EvidenceFolder(folder).writeJson(RESULT, cells(run, folder));
            }
            return true;
        }
    }

    /** Keeps the folder of an interrupted run under another name. */
    private static void moveAside(Path folder) throws IOException {
        Path free = folder;
        for (int number = 2; Files.exists(free); number++) {
            free = folder.resolveSibling(folder.getFileName() + "-broken-off-" + number);
        }
        if (!free.equals(folder)) {
            Files.move(folder, free);
        }
    }

    /** If a run fails, the matrix continues with the next one. */
    private List<RunSummary> cells(RunSpec run, Path folder) throws IOException, InterruptedException {
        try {
            JavaCommand java = ClassArchive.quickJava();
            boolean isTraced = hasTraces && FaultRun.canTrace(run);
            JavaCommand traced = isTraced ? FaultRun.tracing(java) : java;
            Evidence evidence =
                    new FaultRun(run, folder, traced, traced, new FaultRun.Progress() {}).run(new ProxyNetwork());
            List<Verdict> all = new ArrayList<>(run.coverage().checkWithRules(evidence));
            // Coverage and traces cannot be judged for each workload.
            List<Verdict> ofWholeRun = new ArrayList<>(List.of(all.getLast()));
            VerdictOptions.ofTraces(folder).ifPresent(ofTraces -> {
                all.add(ofTraces);
                ofWholeRun.add(ofTraces);
            });
            new Report(run.title(), run.command(), evidence, all).write(folder.resolve("report.html"));
            return WORKLOADS.stream()
                    .map(workload -> {
                        Evidence part = evidence.about(workload.prefix());
                        return RunSummary.of(workload.title(), part, verdicts(part, ofWholeRun), folder.toString());
                    })
                    .toList();
        } catch (RuntimeException e) {
            e.printStackTrace(Printer.err());
            RunSummary.Rule rule = new RunSummary.Rule("the run itself", false, 0, List.of(e.toString()));
            return List.of(new RunSummary(run.title(), false, List.of(rule), 0, 0, 0, 0, 0, folder.toString()));
        }
    }

    private static List<Verdict> verdicts(Evidence evidence, List<Verdict> ofWholeRun) {
        return Stream.concat(Rules.check(evidence).stream(), ofWholeRun.stream())
                .toList();
    }

    private static String row(RunSpec run, List<RunSummary> cells) {
        RunSummary any = cells.getFirst();
        return String.format(
                Locale.ROOT,
                "| %s | %d | %d | %.1f s | %s | %s |",
                String.join(", ", run.nemeses()),
                run.seed(),
                any.faults(),
                any.longestUnavailabilityMs() / 1_000.0,
                cells.stream()
                        .map(cell -> cell.operations()
                                + (cell.refusedStaleWrites() == 0 ? "" : ", " + cell.refusedStaleWrites() + " refused"))
                        .collect(Collectors.joining(" | ")),
                broken(cells));
    }

    /** {@return each broken rule with the workloads that broke it, unless all did} */
    private static String broken(List<RunSummary> cells) {
        Map<String, List<String>> workloads = new TreeMap<>();
        for (RunSummary cell : cells) {
            cell.checkers().stream()
                    .filter(rule -> !rule.valid())
                    .forEach(rule -> workloads
                            .computeIfAbsent(rule.name(), name -> new ArrayList<>())
                            .add(cell.run()));
        }
        return workloads.isEmpty()
                ? "none"
                : workloads.entrySet().stream()
                        .map(rule -> rule.getValue().size() == cells.size()
                                ? rule.getKey()
                                : rule.getKey() + " (" + String.join(", ", rule.getValue()) + ")")
                        .collect(Collectors.joining(", "));
    }
}
