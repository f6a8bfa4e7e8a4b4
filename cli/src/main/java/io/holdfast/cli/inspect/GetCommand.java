package io.holdfast.cli.inspect;

import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.LockJson;
import io.holdfast.cli.output.LockText;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockInfo;
import io.holdfast.protocol.InvisibleCharacters;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code holdfast get}. */
@Command(
        name = "get",
        description = "Shows who holds a lock and who waits for it.",
        footer = {
            "",
            "Exit code: 0 held or waited for, 1 free.",
            "",
            "Examples:",
            "  holdfast get orders/42",
            "  holdfast get orders/42 -o json --stale"
        })
public final class GetCommand extends ClientCommand {
    @Parameters(index = "0", paramLabel = "NAME", converter = NameConverter.class, description = "The lock.")
    private String name = "";

    @Mixin
    private StaleOption stale = new StaleOption();

    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        name = NameConverter.existing(client, name);
        Optional<LockInfo> found = stale.read(() -> client.stale().get(name), () -> client.get(name, false));
        if (!isJson()) {
            stale.printNote();
        }
        LockInfo lock =
                found.orElseThrow(() -> CommandFailure.no("FREE", InvisibleCharacters.showName(name) + " is free"));
        return print(stale.addTo(LockJson.lock(lock)), LockText.details(lock));
    }
}
