package io.holdfast.cli.setup;

import io.holdfast.cli.options.OutputOptions;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code holdfast setup}. */
@Command(
        name = "setup",
        description = "Installs a file of 'init' on its host, and starts the node.",
        footer = {
            "",
            "Run it as root. It checks the file and this machine, installs the configuration in /etc/holdfast, and starts"
                    + " the service holdfast. Without systemd, it prints the command that starts the node. The cluster adds a"
                    + " new host that 'init --add' has invited.",
            "Repeat it to install a changed file. It never restarts a node, and replaces neither data nor the files of"
                    + " another node or cluster.",
            "Exit code: 0 the node serves or waits for other hosts, 1 it does neither, 2 the file or this machine is wrong.",
            "With -o json: node, cluster, state, message.",
            "",
            "Examples:",
            "  sudo holdfast setup --new-cluster lock-1.holdfast",
            "  ssh lock-1 sudo holdfast setup - < lock-1.holdfast"
        })
public final class SetupCommand implements Callable<ExitCode> {
    @Parameters(paramLabel = "FILE", description = "The file for this host, or - to read it from stdin.")
    private Path file = Path.of("");

    @Option(names = "--no-start", description = "Only install, as before a restore.")
    private boolean isOnlyInstalling;

    @Option(
            names = "--new-cluster",
            description = "Begin a new, empty cluster. Only for the first setup of a cluster that has never served.")
    private boolean isNewCluster;

    @Option(names = "--behind-nat", description = "Accept that no interface of this machine has the host's address.")
    private boolean isBehindNat;

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description =
                    "Install the configuration into this folder, for the present user and without a service. The data folder stays that of 'init --data'.")
    private @Nullable Path folder;

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            defaultValue = "2m",
            converter = Durations.Converter.class,
            description = "How long the node may take to serve (default: 2m).")
    private Duration maxWait = Duration.ofMinutes(2);

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Override
    public ExitCode call() throws InterruptedException {
        HostSetup setup = new HostSetup(Optional.ofNullable(folder), isBehindNat, isNewCluster);
        NodeReport report = setup.run(file, isOnlyInstalling, maxWait);
        output.print(
                new JsonObject()
                        .put("node", report.node())
                        .put("cluster", report.cluster())
                        .put("state", report.state().name())
                        .put("message", report.message()),
                report.message());
        return report.state() == NodeReport.State.FAILED ? ExitCode.NO : ExitCode.YES;
    }
}
