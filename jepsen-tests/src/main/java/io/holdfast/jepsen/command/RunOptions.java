package io.holdfast.jepsen.command;

import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.Printer;
import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.network.NamespaceNetwork;
import io.holdfast.jepsen.network.ProxyNetwork;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.jepsen.run.FaultRun;
import io.holdfast.jepsen.run.RedisRun;
import io.holdfast.jepsen.run.RunSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Where a run stores its evidence, and which network it uses. */
final class RunOptions {
    @Option(
            names = "--out",
            paramLabel = "DIR",
            description = "A new folder for the history, the faults and the report (default: one under target/faults).")
    private @Nullable Path out;

    @Option(
            names = "--namespaces",
            description =
                    "Gives each host a network namespace and drops packets, instead of using proxies. Needs root and"
                            + " iptables. Works only with nemeses that cut paths, and with locks that protect nothing.")
    private boolean hasNamespaces;

    @Option(
            names = "--trace",
            description =
                    "Nodes record what they send and confirm, and the model checker TLC compares it with the specification"
                            + " in the folder spec. See docs/contributors/proof.md.")
    private boolean hasTraces;

    @Mixin
    private VerdictOptions verdict = new VerdictOptions();

    /** {@return the folder that was given, or a new one} */
    Path folderOf(RunSpec spec) {
        if (out != null) {
            return out;
        }
        Path first = Path.of("target", "faults", spec.title() + "-" + spec.seed());
        Path next = first;
        for (int number = 2; Files.exists(next); number++) {
            next = first.resolveSibling(first.getFileName() + "-" + number);
        }
        return next;
    }

    ExitCode run(RunSpec spec, Path folder, boolean isRedis) throws IOException, InterruptedException {
        Evidence evidence = isRedis ? RedisRun.run(spec, folder, JavaCommand.likeThisJvm()) : holdfast(spec, folder);
        return verdict.report(spec.title(), spec.command() + (isRedis ? " --against redis" : ""), evidence, folder);
    }

    private Evidence holdfast(RunSpec spec, Path folder) throws IOException, InterruptedException {
        boolean isTraced = hasTraces && FaultRun.canTrace(spec);
        if (hasTraces && !isTraced) {
            Printer.note("--trace is ignored: it is not possible with clock-jumps, disk-full or restore");
        }
        try (RunProgress progress = new RunProgress(spec)) {
            JavaCommand java = ClassArchive.quickJava();
            return new FaultRun(spec, folder, isTraced ? FaultRun.tracing(java) : java, progress)
                    .run(hasNamespaces ? new NamespaceNetwork() : new ProxyNetwork());
        }
    }
}
