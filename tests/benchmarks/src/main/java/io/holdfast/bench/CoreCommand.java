package io.holdfast.bench;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.openjdk.jmh.profile.GCProfiler;
import org.openjdk.jmh.results.format.ResultFormatType;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code holdfast-bench core}. */
@Command(
        name = "core",
        description = "Measures the lock table, its codec and its snapshots with JMH, without cluster and network.",
        footer = {
            "",
            "Shows the time of each operation and the bytes that it allocates (gc.alloc.rate.norm). DIR gets core.json.",
            "",
            "Examples:",
            "  holdfast-bench core --quick",
            "  holdfast-bench core Apply"
        })
final class CoreCommand implements Callable<Integer> {
    @Parameters(
            index = "0",
            arity = "0..1",
            defaultValue = "",
            description = "Part of a name: Apply, Expiry, Deadlock, Codec or Snapshot (default: all).")
    private String part = "";

    @Option(names = "--quick", description = "One short run of each, in two or three minutes.")
    private boolean isQuick;

    @Option(names = "--out", paramLabel = "DIR", description = "Folder for the result (default: ${DEFAULT-VALUE}).")
    private Path out = Path.of(System.getProperty("holdfast.home", ""), "target", "bench");

    @Override
    public Integer call() throws Exception {
        OptionsBuilder options = new OptionsBuilder();
        options.include("io\\.holdfast\\.bench\\.core\\..*" + part)
                .addProfiler(GCProfiler.class)
                .jvmArgsAppend("-Xmx3g", "--enable-native-access=ALL-UNNAMED")
                .forks(isQuick ? 1 : 3)
                .resultFormat(ResultFormatType.JSON)
                .result(Files.createDirectories(out).resolve("core.json").toString());
        if (isQuick) {
            options.warmupIterations(2)
                    .warmupTime(TimeValue.seconds(1))
                    .measurementIterations(3)
                    .measurementTime(TimeValue.seconds(1));
        }
        return new Runner(options.build()).run().isEmpty() ? 1 : 0;
    }
}
