package io.holdfast.cli;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.Printer;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code holdfast make-caches}. */
@Command(
        name = "make-caches",
        hidden = true,
        description = "Creates the AOT caches with which commands and nodes start faster.",
        footer = {
            "",
            "Run it after you have unpacked the archive or changed the JDK, as the owner of the files. The other"
                    + " packages contain their caches. It runs temporary nodes on loopback ports for about a minute, and"
                    + " does nothing if the caches exist.",
            "",
            "Examples:",
            "  sudo /opt/holdfast/bin/holdfast make-caches"
        })
final class MakeCachesCommand implements Callable<ExitCode> {
    @Option(names = "--quick", description = "Skip the training load. A node then reaches its full speed later.")
    private boolean isQuick;

    @Override
    public ExitCode call() throws InterruptedException {
        Installation installation = Installation.current();
        try {
            Caches.make(
                    installation, isQuick, () -> Printer.note("holdfast: creating the AOT caches for faster starts"));
        } catch (IOException e) {
            throw CommandFailure.usage("", "cannot create the AOT caches in " + installation.folder() + ": " + e);
        }
        return ExitCode.YES;
    }
}
