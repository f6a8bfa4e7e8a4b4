package io.holdfast.cli.lock;

import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.options.HoldOptions;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.LockText;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.Proclamation;
import io.holdfast.protocol.InvisibleCharacters;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code holdfast proclaim}. */
@Command(
        name = "proclaim",
        description = "Changes the value that a held lock publishes.",
        footer = {
            "",
            "Does not renew the lease. Exit code: 0 published, 1 not held by that owner.",
            "",
            "Examples:",
            "  holdfast proclaim scheduler --value http://10.0.0.7:80 --owner worker-7"
        })
public final class ProclaimCommand extends ClientCommand {
    @Parameters(index = "0", paramLabel = "NAME", converter = NameConverter.class, description = "The lock.")
    private String name = "";

    @Mixin
    private HoldOptions hold = new HoldOptions();

    @Option(names = "--value", required = true, paramLabel = "TEXT", description = "The new value, up to 4096 bytes.")
    private String value = "";

    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        name = NameConverter.existing(client, name);
        return switch (client.holds().proclaim(name, hold.owner(), hold.token(), value)) {
            case Proclamation.Proclaimed it ->
                print(
                        new JsonObject()
                                .put("name", name)
                                .put("token", it.token())
                                .put("value", value),
                        InvisibleCharacters.showName(name) + " has a new value (token " + it.token() + ")");
            case Proclamation.NotHeld no -> throw LockText.notHeld(name, no.holder());
        };
    }
}
