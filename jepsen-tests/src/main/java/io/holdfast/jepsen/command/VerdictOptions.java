package io.holdfast.jepsen.command;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.cli.options.OutputOptions;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.Printer;
import io.holdfast.jepsen.checker.Availability;
import io.holdfast.jepsen.checker.Rules;
import io.holdfast.jepsen.checker.Verdict;
import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.evidence.EvidenceFolder;
import io.holdfast.jepsen.report.Report;
import io.holdfast.jepsen.report.RunSummary;
import io.holdfast.jepsen.run.RunSpec;
import io.holdfast.jepsen.spec.TraceCheck;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Mixin;

/** Checks the evidence of a run, and prints the result. */
final class VerdictOptions {
    private static final int MAX_PROBLEMS = 3;

    /** An election takes less time, so a longer time without service needs an explanation. */
    private static final Duration LONG_GAP = Duration.ofSeconds(5);

    @Mixin
    private OutputOptions output = new OutputOptions();

    /** Prints the verdict of each rule. If the evidence is in a folder, also writes a report there. */
    ExitCode report(String title, String repeat, Evidence evidence, Path folder)
            throws IOException, InterruptedException {
        List<Verdict> verdicts = new ArrayList<>(check(evidence, folder));
        ofTraces(folder).ifPresent(verdicts::add);
        Path report = folder;
        if (Files.isDirectory(folder)) {
            report = folder.resolve("report.html");
            new Report(title, repeat, evidence, verdicts).write(report);
        }
        RunSummary summary = RunSummary.of(title, evidence, verdicts, folder.toString());
        if (output.isJson()) {
            Printer.result(new ObjectMapper().writeValueAsString(summary));
        } else {
            verdicts.forEach(VerdictOptions::print);
            printLongGaps(evidence);
            Printer.result(String.format(
                    Locale.ROOT,
                    "%s: %s. %,d operations, %d faults; longest time without service %.1f s, with a majority %.1f s. See %s",
                    title,
                    summary.valid() ? "every rule was kept" : "RULES WERE BROKEN",
                    summary.operations(),
                    summary.faults(),
                    summary.longestUnavailabilityMs() / 1e3,
                    summary.longestUnavailabilityWithMajorityMs() / 1e3,
                    report));
        }
        return summary.valid() ? ExitCode.YES : ExitCode.NO;
    }

    /** Only the folder of a run of Holdfast says what was meant to be tested. */
    private static List<Verdict> check(Evidence evidence, Path folder) throws IOException {
        return Files.isRegularFile(folder.resolve("run.json"))
                ? new EvidenceFolder(folder)
                        .readJson("run.json", RunSpec.class)
                        .coverage()
                        .checkWithRules(evidence)
                : Rules.check(evidence);
    }

    /** {@return whether the specification allows the traces in a folder; empty if it contains none} */
    static Optional<Verdict> ofTraces(Path folder) throws IOException, InterruptedException {
        Map<String, Path> traces = Files.isDirectory(folder) ? TraceCheck.traces(folder) : Map.of();
        return traces.isEmpty()
                ? Optional.empty()
                : Optional.of(new TraceCheck(Path.of("jepsen-tests/spec")).check(traces));
    }

    private static void printLongGaps(Evidence evidence) {
        for (Availability.Gap gap : Availability.gapsWithMajority(evidence)) {
            if (gap.length().compareTo(LONG_GAP) > 0) {
                Printer.result(String.format(
                        Locale.ROOT,
                        "no service from %.1f s to %.1f s although there was a majority; faults meanwhile:",
                        gap.fromNanos() / 1e9,
                        gap.untilNanos() / 1e9));
                evidence.faults().stream()
                        .filter(fault -> fault.overlaps(gap.fromNanos(), gap.untilNanos()))
                        .forEach(fault -> Printer.result(String.format(
                                Locale.ROOT,
                                "            %.1f s to %.1f s: %s",
                                fault.fromNanos() / 1e9,
                                fault.untilNanos() / 1e9,
                                fault.what())));
            }
        }
    }

    private static void print(Verdict verdict) {
        String word = !verdict.valid() ? "BROKEN" : verdict.operations() == 0 ? "not tested" : "kept";
        Printer.result(
                String.format(Locale.ROOT, "%-10s  %-20s  %d checked", word, verdict.checker(), verdict.operations()));
        verdict.problems().stream().limit(MAX_PROBLEMS).forEach(problem -> Printer.result("            " + problem));
        if (verdict.problems().size() > MAX_PROBLEMS) {
            Printer.result("            … and " + (verdict.problems().size() - MAX_PROBLEMS) + " more");
        }
    }
}
