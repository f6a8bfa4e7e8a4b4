package io.holdfast.cli.inspect;

import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.LockJson;
import io.holdfast.cli.output.LockText;
import io.holdfast.cli.output.Printer;
import io.holdfast.client.Clients;
import io.holdfast.client.HoldfastClient;
import java.util.Locale;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code holdfast clients}. */
@Command(
        name = "clients",
        description = "Lists the connections at all ports, the busiest first.",
        footer = {
            "",
            "With -o json: connections[], totals[] and gaps[].",
            "Exit code: 0 complete, 1 a node is missing.",
            "",
            "Examples:",
            "  holdfast clients --protocol zookeeper --all",
            "  holdfast clients --lock orders/42"
        })
public final class ClientsCommand extends ClientCommand {
    private static final int SHOWN = 100;

    @Option(names = "--protocol", paramLabel = "NAME", description = "grpc, http, redis, etcd or zookeeper.")
    private String protocol = "";

    @Option(names = "--principal", paramLabel = "NAME", description = "Only this principal.")
    private String principal = "";

    @Option(names = "--match", paramLabel = "TEXT", description = "A part of the address or name.")
    private String match = "";

    @Option(
            names = "--lock",
            paramLabel = "NAME",
            converter = NameConverter.class,
            description = "Only its holders and waiters.")
    private String lock = "";

    @Option(names = "--node", paramLabel = "ID", description = "Only the connections to this node.")
    private String node = "";

    @Option(names = "--by-locks", description = "Those with the most locks first.")
    private boolean isByLocks;

    @Option(names = "--all", description = "All of them, by node, instead of the first 100.")
    private boolean isAll;

    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        if (isAll && isByLocks) {
            throw CommandFailure.usage("by-locks", "--all sorts by node; leave out --all or --by-locks");
        }
        Clients.Order by = isAll ? Clients.Order.NODE : isByLocks ? Clients.Order.LOCKS : Clients.Order.REQUESTS;
        Clients.Filter filter = new Clients.Filter(protocol.toLowerCase(Locale.ROOT), principal, match, lock, node);
        Clients open = client.inspect().clients(filter, by, isAll ? Integer.MAX_VALUE : SHOWN);
        if (isJson()) {
            Printer.result(json(open).toString());
        } else {
            if (!open.connections().isEmpty()) {
                Printer.result(LockText.connections(open.connections()));
            }
            Printer.note(open.totals().isEmpty() ? "no connection matches" : totals(open));
            noteWhatIsMissing(open, "--all shows all");
        }
        return open.gaps().isEmpty() ? ExitCode.YES : ExitCode.NO;
    }

    static void noteWhatIsMissing(Clients open, String advice) {
        int all = open.totals().stream().mapToInt(Clients.Total::connections).sum();
        if (all > open.connections().size()) {
            Printer.note(open.connections().size() + " of " + all + " connections are shown; " + advice);
        }
        open.gaps().forEach(it -> Printer.note("the list is partial: node " + it.node() + " " + it.reason()));
    }

    private static String totals(Clients open) {
        return open.totals().stream()
                .map(it -> it.protocol() + " " + it.connections() + " (" + it.requestsPerSecond() + " req/s)")
                .collect(Collectors.joining(", ", "connections: ", ""));
    }

    private static JsonObject json(Clients open) {
        return new JsonObject()
                .put(
                        "connections",
                        open.connections().stream().map(LockJson::connection).toList())
                .put(
                        "totals",
                        open.totals().stream()
                                .map(it -> new JsonObject()
                                        .put("protocol", it.protocol())
                                        .put("connections", it.connections())
                                        .put("requestsPerSecond", it.requestsPerSecond()))
                                .toList())
                .put(
                        "gaps",
                        open.gaps().stream()
                                .map(it ->
                                        new JsonObject().put("node", it.node()).put("reason", it.reason()))
                                .toList());
    }
}
