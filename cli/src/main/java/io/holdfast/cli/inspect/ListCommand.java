package io.holdfast.cli.inspect;

import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.LockJson;
import io.holdfast.cli.output.LockText;
import io.holdfast.cli.output.Printer;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockInfo;
import io.holdfast.protocol.InvisibleCharacters;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code holdfast list}. */
@Command(
        name = "list",
        description = "Lists the locks that are held.",
        footer = {"", "Examples:", "  holdfast list", "  holdfast list orders/ -o json"})
public final class ListCommand extends ClientCommand {
    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "PREFIX",
            converter = NameConverter.class,
            defaultValue = "",
            description = "Only names that begin with this text.")
    private String prefix = "";

    @Mixin
    private StaleOption stale = new StaleOption();

    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        prefix = NameConverter.existing(
                prefix, exact -> !client.list(exact, false).isEmpty());
        List<LockInfo> locks = stale.read(() -> client.stale().list(prefix), () -> client.list(prefix, false));
        if (isJson()) {
            locks.forEach(
                    lock -> Printer.result(stale.addTo(LockJson.lock(lock)).toString()));
            return ExitCode.YES;
        }
        stale.printNote();
        if (locks.isEmpty()) {
            Printer.note("no lock is held"
                    + (prefix.isEmpty() ? "" : " whose name begins with " + InvisibleCharacters.showName(prefix)));
        } else {
            Printer.result(LockText.table(locks));
        }
        return ExitCode.YES;
    }
}
