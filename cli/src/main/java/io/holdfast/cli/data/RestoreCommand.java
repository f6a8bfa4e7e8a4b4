package io.holdfast.cli.data;

import io.holdfast.cli.options.OutputOptions;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.ShellWords;
import io.holdfast.cli.process.TemporaryFolder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;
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
        description = "Begins the cluster again from the newest state on this host.",
        footer = {
            "",
            "Use it if a majority of the nodes has lost its data. Run it on one host, preferably one that still has data. Its node then serves alone, and adds the other members when they run without data. On a host with old data, run 'holdfast restore --join'. That refuses if the host has changes that the restored state lacks.",
            "It takes the newest of FILE, the data folder and the automatic backups. Later changes are lost, and all clients lose their locks.",
            "If the state may contain a revoked access token, all tokens are suspended until you run 'holdfast auth resume'.",
            "Without --config, it stops and starts the service. If root runs it, the files get the owner of the data folder, or else of the folder above it.",
            "Exit code: 0 restored or joining, 1 the backup is damaged or from a newer version, 2 bad configuration, data folder, clock or confirmation.",
            "",
            "Examples:",
            "  sudo holdfast restore --replace --force-new-epoch",
            "  sudo holdfast restore locks.zip --replace --force-new-epoch",
            "  sudo holdfast restore --join"
        })
public final class RestoreCommand implements Callable<ExitCode> {
    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Parameters(index = "0", arity = "0..1", paramLabel = "FILE", description = "A backup, or - for stdin.")
    private @Nullable Path file;

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "The configuration of the node (default: that of the service).")
    private @Nullable Path config;

    @Option(names = "--force-new-epoch", description = "Confirm that later changes and all locks are lost.")
    private boolean isConfirmed;

    @Option(names = "--discard-newer", description = "Continue even if a newer state exists or is unreadable.")
    private boolean discardsNewer;

    @Option(names = "--replace", description = "Move the old data of the stopped node to <data>.aside-<time> first.")
    private boolean isReplacing;

    @Option(
            names = "--trust-backup-access",
            description = "Do not suspend the access tokens. Those that were revoked later work again.")
    private boolean isBackupTrusted;

    @Option(
            names = "--join",
            description = "Move the old data aside, and join the cluster that another host has restored.")
    private boolean isJoining;

    /**
     * The arguments and options of one call of {@code restore}.
     *
     * @param config the configuration file of the node; empty to restore the node of the service, which is then stopped
     *     and started
     * @param typed returns the command line that the user typed, with the given arguments added
     */
    record Choices(
            Optional<Path> file,
            Optional<Path> config,
            boolean isConfirmed,
            boolean discardsNewer,
            boolean isReplacing,
            boolean trustsAccess,
            boolean isJoining,
            Function<List<String>, String> typed) {}

    @Override
    public ExitCode call() throws InterruptedException {
        if (file == null || !file.toString().equals("-")) {
            return restore(Optional.ofNullable(file));
        }
        try (TemporaryFolder folder = TemporaryFolder.create("restore")) {
            Path copy = folder.path().resolve("stdin");
            Files.copy(System.in, copy);
            return restore(Optional.of(copy));
        } catch (IOException e) {
            throw CommandFailure.usage("FILE", "cannot copy the backup from stdin to the temporary folder: " + e);
        }
    }

    private ExitCode restore(Optional<Path> backup) throws InterruptedException {
        return HostRestore.run(
                new Choices(
                        backup,
                        Optional.ofNullable(config),
                        isConfirmed,
                        discardsNewer,
                        isReplacing,
                        isBackupTrusted,
                        isJoining,
                        more -> ShellWords.typed(spec, more)),
                output);
    }
}
