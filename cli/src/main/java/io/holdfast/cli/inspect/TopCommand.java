package io.holdfast.cli.inspect;

import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.Printer;
import io.holdfast.client.HoldfastClient;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code holdfast top}. */
@Command(
        name = "top",
        description = "Shows the cluster, its busiest and its longest-held locks, live.",
        footer = {
            "",
            "Press q to quit. If the output is not a terminal, or with -o json, the command prints one overview and"
                    + " ends. It needs no leader.",
            "With -o json: the fields of 'cluster status', locks, sessions, longestQueues[] and"
                    + " longestHeld[] (locks as 'list' shows them, without waiters[]; null, with locksProblem, if they cannot be read).",
            "Exit code: 0 the cluster has a leader, 3 it has none.",
            "",
            "Examples:",
            "  holdfast top",
            "  holdfast top --once"
        })
public final class TopCommand extends ClientCommand {
    private static final Duration SHORTEST_INTERVAL = Duration.ofMillis(100);

    @Option(
            names = "--interval",
            paramLabel = "DURATION",
            defaultValue = "2s",
            converter = Durations.Converter.class,
            description = "Time between two updates, at least 100ms (default: ${DEFAULT-VALUE}).")
    private Duration interval = Duration.ofSeconds(2);

    @Option(names = "--once", description = "Print one overview and end.")
    private boolean isOnce;

    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        if (interval.compareTo(SHORTEST_INTERVAL) < 0) {
            throw CommandFailure.usage(
                    "--interval", "--interval is " + Durations.text(interval) + "; it must be at least 100ms");
        }
        // The first call gives a node more time to answer.
        TopOverview overview = TopOverview.read(client, client.clusterStatus());
        if (isOnce || isJson() || !Printer.isWatched()) {
            print(overview.json(), overview.text(Optional.empty(), Terminal.UNLIMITED));
            return exitCode(overview);
        }
        try (Terminal terminal = Terminal.open(Thread.currentThread())) {
            Optional<TopOverview> before = Optional.empty();
            while (true) {
                terminal.show(overview.text(before, terminal.size()));
                Thread.sleep(interval.toMillis());
                before = Optional.of(overview);
                overview = TopOverview.read(client, client.clusterStatus(false));
            }
        } catch (InterruptedException e) {
            // The user has pressed q.
        }
        return exitCode(overview);
    }

    private static ExitCode exitCode(TopOverview overview) {
        return overview.status().leader().isPresent() ? ExitCode.YES : ExitCode.UNAVAILABLE;
    }
}
