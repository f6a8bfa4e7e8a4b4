package io.holdfast.bench;

import io.holdfast.bench.features.FeaturesCommand;
import io.holdfast.bench.load.BenchWorkload;
import io.holdfast.bench.profile.ProfileCommand;
import io.holdfast.bench.system.SystemChoice;
import java.util.logging.LogManager;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ScopeType;

/** The {@code holdfast-bench} command. */
@Command(
        name = "holdfast-bench",
        description = "Measures Holdfast: beside other lock services, its costs, and its core alone.",
        subcommands = {
            CompareCommand.class,
            FeaturesCommand.class,
            ProfileCommand.class,
            CoreCommand.class,
            MeasureCommand.class
        },
        mixinStandardHelpOptions = true,
        scope = ScopeType.INHERIT)
public final class BenchMain {
    private BenchMain() {}

    /**
     * Runs one command and ends the process with its exit code.
     *
     * @param arguments as the shell gave them
     */
    public static void main(String[] arguments) {
        // Lettuce logs each attempt to reconnect here, which would hide the figures while a benchmark restarts nodes.
        LogManager.getLogManager().reset();
        System.exit(commands().execute(arguments));
    }

    static CommandLine commands() {
        return new CommandLine(new BenchMain())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .registerConverter(BenchWorkload.class, BenchWorkload::of)
                .registerConverter(SystemChoice.class, SystemChoice::parse);
    }
}
