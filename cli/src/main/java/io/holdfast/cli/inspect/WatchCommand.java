package io.holdfast.cli.inspect;

import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.EventText;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.Printer;
import io.holdfast.client.EventStream;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockEvent;
import io.holdfast.client.WatchRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code holdfast watch}. */
@Command(
        name = "watch",
        description = "Shows events of locks as they happen, in log order.",
        footer = {
            "",
            "Runs until Ctrl-C. Exit code: 0 --count reached, 1 the events since --from are no longer stored.",
            "",
            "Examples:",
            "  holdfast watch orders/ -o json",
            "  holdfast watch orders/42 --exact --count 1    # wait for the next event"
        })
public final class WatchCommand extends ClientCommand {
    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "PREFIX",
            converter = NameConverter.class,
            defaultValue = "",
            description = "Only locks whose names begin with this text (default: all locks, and sessions).")
    private String prefix = "";

    @Option(names = "--exact", description = "PREFIX is the whole name of one lock.")
    private boolean isExact;

    @Option(
            names = "--from",
            paramLabel = "INDEX",
            defaultValue = "0",
            description = "The first log index to show, past or future (default: now).")
    private long from;

    @Option(names = "--count", paramLabel = "N", defaultValue = "0", description = "Stop after N events.")
    private long count;

    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        prefix = NameConverter.existing(
                prefix, exact -> !client.list(exact, false).isEmpty());
        if (isExact && prefix.isEmpty()) {
            throw CommandFailure.usage("PREFIX", "--exact needs the name of a lock");
        }
        if (count < 0) {
            throw CommandFailure.usage("--count", "--count is " + count + "; it must be 0 or more");
        }
        try (EventStream events = client.watches().events(new WatchRequest(prefix, !isExact, from), Printer::note)) {
            events.begin();
            if (Printer.isWatched()) {
                Printer.note("watching; press Ctrl-C to stop");
            }
            for (long shown = 1; ; shown++) {
                LockEvent event = next(events);
                print(EventText.json(event), EventText.line(event));
                if (shown == count || Printer.isClosed()) {
                    return ExitCode.YES;
                }
            }
        } catch (HoldfastException.TooOld e) {
            throw new CommandFailure(
                    ExitCode.NO, "TOO_OLD", "--from", e.getMessage() + "; start with --from " + e.firstIndex());
        }
    }

    /** {@return the next event; a restore is reported, and the watch continues after it} */
    private static LockEvent next(EventStream events) throws InterruptedException {
        while (true) {
            try {
                return events.next();
            } catch (HoldfastException.TooOld gap) {
                if (!gap.isRestore()) {
                    throw gap;
                }
                Printer.note("holdfast: " + gap.getMessage());
            }
        }
    }
}
