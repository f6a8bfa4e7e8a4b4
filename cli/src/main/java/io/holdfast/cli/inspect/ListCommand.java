package io.holdfast.cli.inspect;

import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.LockJson;
import io.holdfast.cli.output.LockText;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.output.TextTable;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockInfo;
import io.holdfast.protocol.InvisibleCharacters;
import java.util.ArrayList;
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
    /** The locks that are collected before they are printed, so that their columns are aligned. */
    private static final int MAX_UNPRINTED = 2_000;

    private final List<LockInfo> unprinted = new ArrayList<>();
    private final TextTable table = new TextTable(LockText.HEADS);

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
        stale.forEachPage(client, prefix, page -> {
            unprinted.addAll(page);
            if (unprinted.size() >= MAX_UNPRINTED) {
                print();
            }
        });
        print();
        if (!isJson()) {
            stale.printNote();
            if (!table.hasBegun()) {
                Printer.note("no lock is held"
                        + (prefix.isEmpty() ? "" : " whose name begins with " + InvisibleCharacters.showName(prefix)));
            }
        }
        return ExitCode.YES;
    }

    private void print() {
        if (isJson()) {
            unprinted.forEach(
                    lock -> Printer.result(stale.addTo(LockJson.lock(lock)).toString()));
        } else if (!unprinted.isEmpty()) {
            Printer.result(table.next(LockText.rows(unprinted)));
        }
        unprinted.clear();
    }
}
