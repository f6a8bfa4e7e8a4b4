package io.holdfast.cli.inspect;

import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.LockJson;
import io.holdfast.cli.output.LockText;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockInfo;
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
        Optional<LockInfo> found = read(client, name);
        if (!isJson()) {
            stale.printNote();
        }
        if (found.isEmpty()) {
            throw FreeLock.failure(name, other -> read(client, other).isPresent());
        }
        return print(stale.addTo(LockJson.lock(found.get())), LockText.details(found.get()));
    }

    private Optional<LockInfo> read(HoldfastClient client, String lock) throws InterruptedException {
        return stale.read(() -> client.stale().get(lock), () -> client.get(lock, false));
    }
}
