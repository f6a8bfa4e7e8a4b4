package io.holdfast.cli.inspect;

import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.LockText;
import io.holdfast.cli.output.Printer;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.Leader;
import io.holdfast.client.LeaderStream;
import io.holdfast.protocol.InvisibleCharacters;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code holdfast observe}. */
@Command(
        name = "observe",
        description = "Shows the leader of an election, and each change.",
        footer = {
            "",
            "Runs until Ctrl-C or --count.",
            "",
            "Examples:",
            "  holdfast observe services/billing",
            "  holdfast observe services/billing --count 1    # the present leader"
        })
public final class ObserveCommand extends ClientCommand {
    @Parameters(index = "0", paramLabel = "NAME", converter = NameConverter.class, description = "The election.")
    private String name = "";

    @Option(names = "--count", paramLabel = "N", defaultValue = "0", description = "Stop after N lines.")
    private long count;

    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        name = NameConverter.existing(client, name);
        if (count < 0) {
            throw CommandFailure.usage("--count", "--count is " + count + "; it must be 0 or more");
        }
        try (LeaderStream leaders = client.watches().leaders(name, Printer::note)) {
            for (long shown = 1; ; shown++) {
                Optional<Leader> leader = leaders.next();
                print(json(leader), text(leader));
                if (shown == count || Printer.isClosed()) {
                    return ExitCode.YES;
                }
            }
        }
    }

    private JsonObject json(Optional<Leader> leader) {
        JsonObject json = new JsonObject().put("name", name).put("vacant", leader.isEmpty());
        leader.ifPresent(it -> json.put("value", it.value())
                .put(it.isSession() ? "session" : "owner", it.owner())
                .put("ownerLabel", it.ownerDescription())
                .put("token", it.token())
                .put("logIndex", it.logIndex()));
        return json;
    }

    private String text(Optional<Leader> leader) {
        return InvisibleCharacters.showName(name) + ": "
                + leader.map(it -> (it.value().isEmpty() ? "(no value)" : LockText.quoted(it.value())) + "  "
                                + LockText.namedParty(it.owner(), it.ownerDescription(), it.isSession())
                                + ", token " + it.token())
                        .orElse("nobody leads");
    }
}
