package io.holdfast.cli;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.Printer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code holdfast make-package}, which {@code ./install} and the build of the Debian packages call. */
@Command(
        name = "make-package",
        hidden = true,
        description = "Copies the files that the launcher needs into a new folder.",
        footer = {
            "",
            "./install calls it.",
            "",
            "Examples:",
            "  holdfast make-package --jobs-only /tmp/usr/lib/holdfast"
        })
final class MakePackageCommand implements Callable<ExitCode> {
    @Parameters(index = "0", paramLabel = "DIR", description = "The folder, which must not exist.")
    private Path folder = Path.of("");

    @Option(names = "--jobs-only", description = "Leave out the server, and add a small Java runtime.")
    private boolean isForJobs;

    @Option(names = "--no-caches", description = "Create no AOT caches.")
    private boolean omitsCaches;

    @Override
    public ExitCode call() throws InterruptedException {
        Path target = folder.toAbsolutePath().normalize();
        if (Files.exists(target)) {
            throw CommandFailure.usage("DIR", target + " exists; name a new folder");
        }
        try {
            Installation source = Installation.current();
            Installation copy = isForJobs ? source.copyForJobsTo(target) : source.copyTo(target);
            if (!omitsCaches) {
                Caches.make(copy, false, () -> Printer.note("holdfast: creating the AOT caches for faster starts"));
                Files.delete(target.resolve("caches.lock"));
            }
        } catch (IOException e) {
            throw CommandFailure.usage("DIR", "cannot create " + target + ": " + e);
        }
        return ExitCode.YES;
    }
}
