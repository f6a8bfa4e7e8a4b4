package io.holdfast.cli.data;

import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.output.ByteSize;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.Printer;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.SnapshotInfo;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code holdfast snapshot}. */
@Command(
        name = "snapshot",
        description = "Makes nodes take a snapshot now and shorten their logs.",
        footer = {
            "",
            "Nodes take snapshots by themselves; use this before an upgrade or a move. Clients are not affected.",
            "Exit code: 0 taken, 1 a node could not take one, 3 no node answers.",
            "",
            "Examples:",
            "  holdfast snapshot --node n2"
        })
public final class SnapshotCommand extends ClientCommand {
    @Option(names = "--node", paramLabel = "ID", description = "Only on this node (default: all running nodes).")
    private @Nullable String node;

    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        if (node != null) {
            return show(client.admin().takeSnapshot(node));
        }
        // Unlike admin().nodes(), this waits for a slow node until the timeout.
        List<ClusterStatus.Node> nodes = client.clusterStatus().nodes();
        if (nodes.stream().noneMatch(ClusterStatus.Node::isReachable)) {
            String reasons =
                    nodes.stream().map(SnapshotCommand::troubles).distinct().collect(Collectors.joining());
            throw new CommandFailure(ExitCode.UNAVAILABLE, "UNAVAILABLE", "endpoints", "no node answers" + reasons);
        }
        ExitCode exit = ExitCode.YES;
        for (ClusterStatus.Node each : nodes) {
            if (!each.isReachable()) {
                Printer.note("holdfast: " + each.id() + " does not answer and is left out" + troubles(each));
                continue;
            }
            try {
                show(client.admin().takeSnapshot(each.id()));
            } catch (HoldfastException e) {
                Printer.note("holdfast: " + each.id() + ": " + e.getMessage());
                exit = ExitCode.NO;
            }
        }
        return exit;
    }

    private static String troubles(ClusterStatus.Node node) {
        return node.health().troubles().stream().map(it -> "; " + it.message()).collect(Collectors.joining());
    }

    private ExitCode show(SnapshotInfo it) {
        return print(
                new JsonObject()
                        .put("node", it.nodeId())
                        .put("term", it.term())
                        .put("index", it.index())
                        .put("taken", it.isNew())
                        .put("bytes", it.bytes()),
                it.nodeId() + (it.isNew() ? " took a snapshot" : " has a snapshot already") + " at index " + it.index()
                        + ", term " + it.term() + " (" + ByteSize.text(it.bytes()) + ")");
    }
}
