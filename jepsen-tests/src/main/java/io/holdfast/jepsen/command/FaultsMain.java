package io.holdfast.jepsen.command;

import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.Printer;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;

/** The {@code holdfast-faults} command. */
@Command(
        name = "holdfast-faults",
        description = "Starts real Holdfast nodes and clients, causes faults, and checks that every guarantee held.",
        mixinStandardHelpOptions = true,
        scope = ScopeType.INHERIT,
        synopsisSubcommandLabel = "COMMAND",
        usageHelpAutoWidth = true,
        subcommands = {
            FaultRunCommand.class,
            ListFaultsCommand.class,
            ReplayCommand.class,
            CheckRunCommand.class,
            MatrixCommand.class,
            NeighboursCommand.class,
            CrowdCommand.class,
            LongRunCommand.class,
            SimulateCommand.class,
            ModelCommand.class
        },
        footer = {
            "",
            "Exit codes: 0 every rule was kept and every fault took effect, 1 otherwise, 2 invalid input, 70 the run itself"
                    + " failed.",
            "",
            "Examples:",
            "  holdfast-faults run --workload lock --nemesis leader-kill,partition-halves --time 2m",
            "  holdfast-faults check target/faults/lock-leader-kill-42"
        })
public final class FaultsMain {
    /**
     * Runs one command, and ends the process with its exit code.
     *
     * @param arguments of the command line
     */
    public static void main(String[] arguments) {
        System.exit(run(arguments));
    }

    static int run(String... arguments) {
        CommandLine line = new CommandLine(new FaultsMain());
        line.setOut(new PrintWriter(Printer.out(), true, StandardCharsets.UTF_8));
        line.setErr(new PrintWriter(Printer.err(), true, StandardCharsets.UTF_8));
        line.setExecutionExceptionHandler((e, command, parsed) -> {
            if (e instanceof ParameterException usage) {
                throw usage;
            }
            e.printStackTrace(Printer.err());
            Printer.note("holdfast-faults: the run itself failed, see above");
            return ExitCode.INTERNAL.code();
        });
        line.setExecutionStrategy(parsed -> {
            int code = new CommandLine.RunLast().execute(parsed);
            Object result = parsed.asCommandLineList().getLast().getExecutionResult();
            return result instanceof ExitCode exit ? exit.code() : code;
        });
        return line.execute(arguments);
    }
}
