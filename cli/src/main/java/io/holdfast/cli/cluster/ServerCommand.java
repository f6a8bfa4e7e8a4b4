package io.holdfast.cli.cluster;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.process.Signals;
import io.holdfast.server.node.ForegroundNode;
import io.holdfast.server.output.ProcessOutput;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code holdfast server}. */
@Command(
        name = "server",
        description = "Runs one node until SIGTERM or Ctrl-C.",
        footer = {
            "",
            "config/holdfast.yaml shows all settings. $HOLDFAST_SERVER_OPTS contains more JVM options.",
            "A leader transfers its leadership before it stops, which takes less than 5 seconds. A second signal"
                    + " stops it at once. SIGHUP has no effect.",
            "If root runs a node in the folder of another user, that user gets the new files when the node stops.",
            "A node waits up to 2 minutes until this machine has its name and address.",
            "'holdfast doctor --config FILE' checks more than --check: also ports, disk and folder.",
            "Exit code: 0 stopped by a signal, or --check found nothing wrong, 2 bad configuration, 70 the node"
                    + " failed.",
            "",
            "Examples:",
            "  holdfast server --config config/one-machine/n1.yaml",
            "  HOLDFAST_SERVER_OPTS=-Xmx2g holdfast server --config /etc/holdfast/node.yaml",
            "  holdfast server --config /etc/holdfast/node.yaml --rejoin --no-start"
        })
public final class ServerCommand implements Callable<Integer> {
    @Option(names = "--config", paramLabel = "FILE", required = true, description = "The configuration of the node.")
    private @Nullable Path config;

    @Option(
            names = "--rejoin",
            description =
                    "Move the old data folder to <data>.aside-<time> and copy the state from the other members. Use it"
                            + " once, not in a service file.")
    private boolean isRejoining;

    @Option(
            names = "--no-start",
            description = "With --rejoin: only move the data folder. Then start the service, which copies the state.")
    private boolean isOnlyPreparing;

    @Option(names = "--check", description = "Only check the configuration.")
    private boolean isChecking;

    @Option(
            names = "--log-format",
            paramLabel = "text|json",
            defaultValue = "${env:HOLDFAST_LOG_FORMAT}",
            description = "The format of the log on stdout (default: $HOLDFAST_LOG_FORMAT, or text).")
    private @Nullable String logFormat;

    @Override
    public Integer call() throws InterruptedException {
        if (config == null) {
            throw CommandFailure.usage("config", "--config FILE is missing");
        }
        if (logFormat != null && !logFormat.isBlank()) {
            String format = logFormat.strip().toLowerCase(Locale.ROOT);
            if (!List.of("text", "json").contains(format)) {
                throw CommandFailure.usage(
                        "log-format",
                        "--log-format or $HOLDFAST_LOG_FORMAT is '" + logFormat + "'; it must be text or json");
            }
            System.setProperty("holdfast.log.format", format); // for logback.xml, which the first logger reads
        }
        if (isOnlyPreparing && !isRejoining) {
            throw CommandFailure.usage("no-start", "--no-start needs --rejoin; --check only checks the configuration");
        }
        if (isChecking) {
            return ForegroundNode.check(config, Printer.out(), Printer.err());
        }
        if (isOnlyPreparing) {
            return ForegroundNode.prepareRejoin(config, Printer.err());
        }
        ProcessOutput.install();
        // Create the platform MBean server in the background. Ratis needs it later, and creating it takes a tenth of
        // the node's start time.
        Thread.ofPlatform().daemon().name("holdfast-warm-up").start(ManagementFactory::getPlatformMBeanServer);
        NodeResolver.enable();
        return ForegroundNode.run(
                config, isRejoining, System.err, handler -> Signals.handle(List.of("TERM", "INT", "HUP"), handler));
    }
}
