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
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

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

    @Option(
            names = "--checkout",
            paramLabel = "DIR",
            description =
                    "Runs the nodes and 'holdfast doctor' of another built checkout, such as that of a release. The"
                            + " clients stay those of this one.")
    private @Nullable Path checkout;

    @Option(
            names = "--data-of",
            paramLabel = "DIR",
            description =
                    "The nodes of another built checkout serve the clients first. They are then killed, and the faults"
                            + " meet the new nodes on their data.")
    private @Nullable Path dataOf;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec command;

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
        String repeat = spec.command()
                + (isRedis ? " --against redis" : "")
                + (checkout == null ? "" : " --checkout " + checkout)
                + (dataOf == null ? "" : " --data-of " + dataOf);
        return verdict.report(spec.title(), repeat, evidence, folder);
    }

    private Evidence holdfast(RunSpec spec, Path folder) throws IOException, InterruptedException {
        boolean isTraced = hasTraces && FaultRun.canTrace(spec);
        if (hasTraces && !isTraced) {
            Printer.note("--trace is ignored: it is not possible with clock-jumps, disk-full or restore");
        }
        Optional<JavaCommand> other = Optional.ofNullable(checkout).map(it -> javaOf("--checkout", it));
        if (dataOf != null) {
            JavaCommand unused = javaOf("--data-of", dataOf);
        }
        try (RunProgress progress = new RunProgress(spec)) {
            JavaCommand java = other.map(ClassArchive::quick).orElseGet(ClassArchive::quickJava);
            JavaCommand clientJava = other.isPresent() ? JavaCommand.likeThisJvm() : java;
            FaultRun run = new FaultRun(spec, folder, isTraced ? FaultRun.tracing(java) : java, clientJava, progress);
            return (dataOf == null ? run : run.onDataOf(dataOf))
                    .run(hasNamespaces ? new NamespaceNetwork() : new ProxyNetwork());
        }
    }

    private JavaCommand javaOf(String option, Path other) {
        try {
            return JavaCommand.likeThisJvm().ofCheckout(other);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(command.commandLine(), option + " " + e.getMessage(), e);
        }
    }
}
