package io.holdfast.cli.cluster;

import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.output.TextTable;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LimitInfo;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code holdfast cluster limits}. */
@Command(
        name = "limits",
        description = "Shows the limits of the cluster and their use, or sets one.",
        footer = {
            "",
            "A limit applies to the whole cluster at once. Lowering it refuses new entries and keeps those that exist. For limits per namespace or principal, USED shows the FULLEST one. store-mib can be raised only while all nodes answer, and only as far as the smallest heap holds it.",
            "",
            "Keys that are not locks are refused when the store uses store-percent-for-data of store-mib, so that room remains for locks. One principal can use store-percent-per-principal of it. 100 switches a share off.",
            "",
            "Examples:",
            "  holdfast cluster limits",
            "  holdfast cluster limits locks-per-namespace=50000"
        })
final class LimitsCommand extends ClientCommand {
    private static final List<String> HEADS = List.of("LIMIT", "VALUE", "USED", "FULLEST", "DEFAULT", "HIGHEST");

    @Parameters(index = "0", arity = "0..1", paramLabel = "NAME=NUMBER", description = "The limit to set.")
    private @Nullable String change;

    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        String changed = change == null ? "" : set(client, change);
        List<LimitInfo> limits = client.admin().limits().stream()
                .filter(it -> changed.isEmpty() || it.name().equals(changed))
                .toList();
        if (isJson()) {
            limits.forEach(it -> Printer.result(json(it).toString()));
        } else {
            Printer.result(
                    TextTable.of(HEADS, limits.stream().map(LimitsCommand::row).toList()));
        }
        return ExitCode.YES;
    }

    /** {@return the name of the limit that was set} */
    private static String set(HoldfastClient client, String change) throws InterruptedException {
        int equals = change.indexOf('=');
        String name = change.substring(0, Math.max(0, equals));
        int value;
        try {
            value = Integer.parseInt(change.substring(equals + 1));
        } catch (NumberFormatException e) {
            throw CommandFailure.usage(
                    "limit", "'" + change + "' is not a limit; write it as locks-per-namespace=50000");
        }
        for (LimitInfo limit : client.admin().limits()) {
            if (limit.name().equals(name) && (value < 0 || value > limit.highest())) {
                throw CommandFailure.usage("limit", name + " is " + value + "; it must be 0 to " + limit.highest());
            }
        }
        var unused = client.admin().setLimit(name, value);
        return name;
    }

    private static List<String> row(LimitInfo limit) {
        return List.of(
                limit.name(),
                Integer.toString(limit.most()),
                limit.used().isPresent() ? Integer.toString(limit.used().getAsInt()) : "",
                limit.fullestNamespace().or(limit::fullestPrincipal).orElse(""),
                Integer.toString(limit.usual()),
                Integer.toString(limit.highest()));
    }

    private static JsonObject json(LimitInfo limit) {
        JsonObject json = new JsonObject()
                .put("name", limit.name())
                .put("most", limit.most())
                .put("usual", limit.usual())
                .put("highest", limit.highest());
        limit.used().ifPresent(used -> json.put("used", used));
        return json.putIfPresent("fullestNamespace", limit.fullestNamespace())
                .putIfPresent("fullestPrincipal", limit.fullestPrincipal());
    }
}
