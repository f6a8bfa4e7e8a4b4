package io.holdfast.cli.data;

import io.holdfast.cli.options.OutputOptions;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.ShellWords;
import io.holdfast.cli.process.TemporaryFolder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code holdfast restore}. */
@Command(
        name = "restore",
        description = "Creates the data folder of a new node from a backup.",
        footer = {
            "",
            "Run it with the same FILE on each host, beginning with the member that has the lowest id. Without --config, it stops and starts the service. Otherwise start each node before you restore the next. The cluster begins when all are restored.",
            "The data folder must be empty, unless you add --replace. If the old data or an automatic backup is newer than FILE, a single node restores that; one of several saves it as a file for all hosts, and refuses.",
            "If root runs it, the files get the owner of the data folder, or else of the folder above it.",
            "Make sure that no node of the old cluster runs or will run again: both clusters would grant the same locks.",
            "Changes after the backup are lost: locks that were released since then are held until their leases expire. The command lists the holds with the most time left.",
            "Principals and access tokens stay as the old data of the hosts knew them last. On a host without such data, or without a majority of the old members, a cluster with principals needs --trust-backup-access.",
            "Exit code: 0 restored, 1 the backup is damaged or from a newer version, 2 bad configuration, data folder, epoch or confirmation.",
            "",
            "Examples:",
            "  sudo holdfast restore locks.zip --replace --force-new-epoch"
        })
public final class RestoreCommand implements Callable<ExitCode> {
    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Parameters(index = "0", paramLabel = "FILE", description = "The backup, or - for stdin.")
    private Path file = Path.of("");

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "The configuration of the node (default: that of the service).")
    private @Nullable Path config;

    @Option(names = "--force-new-epoch", description = "Confirm that changes after the backup are lost.")
    private boolean isConfirmed;

    @Option(names = "--discard-newer", description = "Restore FILE although this host has a newer state.")
    private boolean discardsNewer;

    @Option(names = "--replace", description = "Move the old data of the stopped node to <data>.aside-<time> first.")
    private boolean isReplacing;

    @Option(
            names = "--trust-backup-access",
            description = "Accept the principals and access tokens of the backup, unless a host knows later changes.")
    private boolean isBackupTrusted;

    @Option(
            names = "--epoch",
            paramLabel = "SECONDS",
            description = "For members that restore without contact: the present Unix time, the same on all of them.")
    private @Nullable Long epoch;

    @Override
    public ExitCode call() throws InterruptedException {
        if (!file.toString().equals("-")) {
            return restore(file);
        }
        try (TemporaryFolder folder = TemporaryFolder.create("restore")) {
            Path copy = folder.path().resolve("stdin");
            Files.copy(System.in, copy);
            return restore(copy);
        } catch (IOException e) {
            throw CommandFailure.usage("FILE", "cannot copy the backup from stdin to the temporary folder: " + e);
        }
    }

    private ExitCode restore(Path backup) throws InterruptedException {
        return BackupFiles.restore(
                backup,
                Optional.ofNullable(config),
                isConfirmed,
                discardsNewer,
                isReplacing,
                isBackupTrusted,
                epoch == null ? OptionalLong.empty() : OptionalLong.of(epoch),
                more -> ShellWords.typed(spec, more),
                output);
    }
}
