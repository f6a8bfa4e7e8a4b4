package io.holdfast.jepsen.command;

import static io.holdfast.jepsen.command.NeighbourTables.seconds;

import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.Printer;
import io.holdfast.jepsen.neighbour.ClientPort;
import io.holdfast.jepsen.neighbour.CrowdFigures;
import io.holdfast.jepsen.neighbour.CrowdFigures.Connection;
import io.holdfast.jepsen.neighbour.CrowdFigures.Loss;
import io.holdfast.jepsen.neighbour.NeighbourRound;
import io.holdfast.jepsen.neighbour.ReconnectingCrowd;
import io.holdfast.jepsen.neighbour.ReconnectingCrowd.Restart;
import io.holdfast.jepsen.process.RealCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code holdfast-faults crowd}. */
@Command(
        name = "crowd",
        description = "Restarts a follower and then the leader beside thousands of clients with TLS, and reports the"
                + " holders that lose their locks. See docs/contributors/neighbours.md.",
        footer = {"", "Examples:", "  holdfast-faults crowd", "  holdfast-faults crowd --connections 1000 --kill"})
final class CrowdCommand implements Callable<ExitCode> {
    private static final int MAX_CONNECTIONS = 15_000;
    private static final int MAX_HOLDERS = 2_000;

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--connections",
            paramLabel = "N",
            defaultValue = "5000",
            description = "The clients at all five ports together, at most " + MAX_CONNECTIONS
                    + " (default: ${DEFAULT-VALUE}).")
    private int connections;

    @Option(
            names = "--holders",
            paramLabel = "N",
            defaultValue = "300",
            description = "How many of them renew a lock, 1 to " + MAX_HOLDERS + " (default: ${DEFAULT-VALUE}).")
    private int holders;

    @Option(
            names = "--ttl",
            paramLabel = "SECONDS",
            defaultValue = "10",
            description = "The TTL of the holders, 4 to 40 (default: ${DEFAULT-VALUE}).")
    private int ttlSeconds;

    @Option(names = "--kill", description = "Stops the nodes with SIGKILL instead of SIGTERM, so no leader hands over.")
    private boolean isKill;

    @Mixin
    private NodeCheckout checkout = new NodeCheckout();

    @Option(
            names = "--out",
            paramLabel = "DIR",
            defaultValue = "target/neighbours",
            description = "Keeps the nodes' folders if a rule is broken (default: ${DEFAULT-VALUE}).")
    private Path out = Path.of("");

    @Override
    public ExitCode call() {
        checkOptions();
        Path folder = out.resolve("crowd-" + System.currentTimeMillis()).toAbsolutePath();
        try (RealCluster cluster = NeighbourRound.startCluster(folder, checkout.java(), true, "");
                ReconnectingCrowd crowd = new ReconnectingCrowd(cluster, Duration.ofSeconds(ttlSeconds))) {
            try {
                long began = System.nanoTime();
                crowd.connect(connections, holders);
                Printer.note(connections + " clients have connected in "
                        + seconds(Duration.ofNanos(System.nanoTime() - began)));
                Restart follower = crowd.restart(cluster.followers().getFirst(), isKill);
                print("a follower", follower);
                Restart leader = crowd.restart(cluster.leader(), isKill);
                print("the leader", leader);
                boolean isKept =
                        follower.violations().isEmpty() && leader.violations().isEmpty();
                if (!isKept) {
                    keepLogs(cluster);
                }
                printSummary(List.of(follower, leader));
                return isKept ? ExitCode.YES : ExitCode.NO;
            } catch (RuntimeException e) {
                keepLogs(cluster);
                throw e;
            }
        }
    }

    private void checkOptions() {
        if (holders < 1 || holders > Math.min(connections, MAX_HOLDERS) || connections > MAX_CONNECTIONS) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--holders must be 1 to " + MAX_HOLDERS + ", and --connections from --holders (" + holders + ") to "
                            + MAX_CONNECTIONS);
        }
        if (ttlSeconds < 4 || ttlSeconds > NeighbourRound.MAX_TTL_SECONDS) {
            throw new ParameterException(spec.commandLine(), "--ttl must be 4 to 40, not " + ttlSeconds);
        }
    }

    private static void keepLogs(RealCluster cluster) {
        cluster.keepFolder();
        Printer.result("    logs: " + cluster.folder());
    }

    private void print(String node, Restart restart) {
        Printer.result("\nrestart of " + node + ": " + (restart.violations().isEmpty() ? "ok" : "BROKEN") + " after "
                + seconds(restart.duration()));
        NeighbourTables.printViolations(restart.violations());
        NeighbourTables.header(
                "port",
                "reconnects",
                "slowest",
                "slowest holder",
                "lost: stayed",
                "lost: in time",
                "lost: late",
                "overdue",
                "longest renewal",
                "handshakes");
        restart.ports().forEach(CrowdCommand::printPort);
        NeighbourTables.printViolations(restart.ports().values().stream()
                .flatMap(port -> port.losses().stream())
                .filter(loss -> isKill && loss.connection() == Connection.REPLACED_LATE)
                .map(Loss::description)
                .toList());
    }

    private static void printPort(ClientPort port, CrowdFigures figures) {
        NeighbourTables.row(
                port.title(),
                Integer.toString(figures.reconnects()),
                seconds(figures.longestReconnect()),
                seconds(figures.longestHolderReconnect()),
                Long.toString(lost(List.of(figures), Connection.STAYED)),
                Long.toString(lost(List.of(figures), Connection.REPLACED_IN_TIME)),
                Long.toString(lost(List.of(figures), Connection.REPLACED_LATE)),
                Integer.toString(figures.overdueRenewals()),
                seconds(figures.longestRenewal()),
                Integer.toString(figures.mostHandshakes()));
    }

    private void printSummary(List<Restart> restarts) {
        List<CrowdFigures> all =
                restarts.stream().flatMap(it -> it.ports().values().stream()).toList();
        Printer.result(String.format(
                Locale.ROOT,
                "%nAmong %,d connections were %d holders. Of these, %d lost a lock although they had a connection, and %d"
                        + " because they reconnected too late. The longest renewal, which can include an election, took %s,"
                        + " and at most %,d handshakes passed a renewal",
                connections,
                holders,
                lost(all, Connection.STAYED) + lost(all, Connection.REPLACED_IN_TIME),
                lost(all, Connection.REPLACED_LATE),
                seconds(all.stream()
                        .map(CrowdFigures::longestRenewal)
                        .max(Duration::compareTo)
                        .orElseThrow()),
                all.stream().mapToInt(CrowdFigures::mostHandshakes).max().orElseThrow()));
    }

    private static long lost(Collection<CrowdFigures> ports, Connection connection) {
        return ports.stream()
                .flatMap(port -> port.losses().stream())
                .filter(loss -> loss.connection() == connection)
                .count();
    }
}
