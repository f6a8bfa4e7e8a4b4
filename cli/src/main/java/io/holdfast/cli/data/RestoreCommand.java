package io.holdfast.cli.data;

import io.holdfast.cli.options.OutputOptions;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.ShellWords;
import java.nio.file.Path;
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
            "Run it once for each member, with its own --config and the same FILE and --epoch; then start all nodes. The data folder must be empty, unless you add --replace.",
            "If root runs it, the files get the owner of the data folder, or else of the folder above it.",
            "Make sure that no node of the old cluster runs or will run again: both clusters would grant the same locks.",
            "Changes after the backup are lost: locks that were released since then are held until their leases expire. The command lists the holds with the most time left.",
            "Principals and access tokens stay as the old data of the hosts knew them last. On a host without such data, or without a majority of the old members, a cluster with principals needs --trust-backup-access.",
            "A cluster of several nodes needs a new --epoch for each restore, so that new fencing tokens are greater than all earlier ones.",
            "Exit code: 0 restored, 1 the backup is damaged or from a newer version, 2 bad configuration, data folder, epoch or confirmation.",
            "",
            "Examples:",
            "  holdfast restore locks.zip --config n1.yaml --force-new-epoch --epoch $EPOCH"
        })
public final class RestoreCommand implements Callable<ExitCode> {
    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Parameters(index = "0", paramLabel = "FILE", description = "The backup.")
    private Path file = Path.of("");

    @Option(names = "--config", paramLabel = "FILE", required = true, description = "The configuration of the node.")
    private Path config = Path.of("");

    @Option(names = "--force-new-epoch", description = "Confirm that changes after the backup are lost.")
    private boolean isConfirmed;

    @Option(names = "--replace", description = "Move the old data of the stopped node to <data>.aside-<time> first.")
    private boolean isReplacing;

    @Option(
            names = "--trust-backup-access",
            description = "Accept the principals and access tokens of the backup, unless a host knows later changes.")
    private boolean isBackupTrusted;

    @Option(
            names = "--epoch",
            paramLabel = "SECONDS",
            description =
                    "The Unix time after the old cluster has stopped: run 'date +%%s' once, and give all members the"
                            + " same number. A single node uses the present time by default.")
    private @Nullable Long epoch;

    @Override
    public ExitCode call() {
        return BackupFiles.restore(
                file,
                config,
                isConfirmed,
                isReplacing,
                isBackupTrusted,
                epoch == null ? OptionalLong.empty() : OptionalLong.of(epoch),
                more -> ShellWords.typed(spec, more),
                output);
    }
}
