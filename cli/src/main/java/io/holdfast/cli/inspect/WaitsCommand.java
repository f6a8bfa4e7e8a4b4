package io.holdfast.cli.inspect;

import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.LockJson;
import io.holdfast.cli.output.LockText;
import io.holdfast.cli.output.Printer;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.WaitGraph;
import picocli.CommandLine.Command;

/** {@code holdfast waits}. */
@Command(
        name = "waits",
        description = "Shows which client waits for which other one.",
        footer = {"", "Examples:", "  holdfast waits", "  holdfast waits -o json"})
public final class WaitsCommand extends ClientCommand {
    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        WaitGraph graph = client.inspect().waits();
        graph.edges().forEach(edge -> print(LockJson.edge(edge), LockText.edge(edge)));
        if (graph.edges().isEmpty()) {
            Printer.note("no client waits for a lock");
        } else if (graph.isCut()) {
            Printer.note("the list is cut; more clients wait");
        }
        return ExitCode.YES;
    }
}
