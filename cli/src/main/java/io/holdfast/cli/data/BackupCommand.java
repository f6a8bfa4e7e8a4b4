package io.holdfast.cli.data;

import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.options.OutputOptions;
import io.holdfast.cli.output.ByteSize;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.process.GracefulStop;
import io.holdfast.client.BackupInfo;
import io.holdfast.client.ClusterAdmin;
import io.holdfast.client.HoldfastClient;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code holdfast backup}. */
@Command(
        name = "backup",
        description = "Writes the whole state of the cluster into one file.",
        subcommands = BackupCommand.Verify.class,
        footer = {
            "",
            "With --config, the backup is made from the data folder of a stopped node. This needs no cluster.",
            "FILE appears only when the backup in it is complete and verified. 'holdfast restore' creates a new cluster from it.",
            "Exit code: 0 written and verified, 1 the node or its data folder cannot give a backup, 2 FILE cannot be written or bad options, 3 no node answers.",
            "",
            "Examples:",
            "  holdfast backup /backups/locks-monday.zip",
            "  holdfast backup last-state.zip --config /etc/holdfast/node.yaml --up-to 81233",
            "  holdfast backup verify /backups/locks-monday.zip"
        })
public final class BackupCommand extends ClientCommand {
    @Parameters(index = "0", arity = "0..1", paramLabel = "FILE", description = "The new file.")
    private @Nullable Path file;

    @Option(names = "--node", paramLabel = "ID", description = "The node that makes the backup (default: a follower).")
    private @Nullable String node;

    @Option(names = "--force", description = "Replace FILE if it exists.")
    private boolean isForced;

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "The configuration of a stopped node, whose data folder is read.")
    private @Nullable Path config;

    @Option(
            names = "--up-to",
            paramLabel = "INDEX",
            description = "With --config: the last log entry in the backup (default: the last one in the folder).")
    private @Nullable Long upTo;

    @Override
    public ExitCode call() throws InterruptedException {
        if (config == null) {
            if (upTo != null) {
                throw CommandFailure.usage(
                        "up-to", "--up-to needs --config: only the log of a stopped node can be cut");
            }
            return super.call();
        }
        if (node != null) {
            throw CommandFailure.usage(
                    "node", "--node and --config exclude each other: the configuration names the node");
        }
        if (upTo != null && upTo < 1) {
            throw CommandFailure.usage("up-to", "--up-to is " + upTo + "; it must be a log index, at least 1");
        }
        NewBackupFile target = target();
        BackupInfo info =
                BackupFiles.fromDataFolder(config, upTo == null ? OptionalLong.empty() : OptionalLong.of(upTo), target);
        return print(json(target.file(), info), text(target.file(), info));
    }

    private NewBackupFile target() {
        if (file == null) {
            throw CommandFailure.usage("FILE", "FILE is missing: where should the backup be written?");
        }
        return NewBackupFile.check(file, isForced);
    }

    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        NewBackupFile target = target();
        BackupProgress progress = new BackupProgress();
        try {
            BackupInfo info = GracefulStop.run(
                    () -> target.write(out -> client.admin().backup(Optional.ofNullable(node), out, progress)));
            progress.clear();
            return print(json(target.file(), info), text(target.file(), info));
        } finally {
            progress.clear();
        }
    }

    private static String text(Path file, BackupInfo it) {
        return "backup     " + file
                + "\nmade by    " + it.nodeId() + " of cluster " + it.cluster()
                + "\nindex      " + it.index() + ", term " + it.term()
                + "\ndigest     " + it.digest()
                + "\nsize       " + it.bytes() + " bytes (" + ByteSize.text(it.contentBytes()) + " unpacked)"
                + "\nsha256     " + it.sha256();
    }

    private static JsonObject json(Path file, BackupInfo it) {
        return new JsonObject()
                .put("file", file)
                .put("node", it.nodeId())
                .put("cluster", it.cluster())
                .put("term", it.term())
                .put("index", it.index())
                .put("leaseTime", it.leaseTimeNanos())
                .put("lastToken", it.lastToken())
                .put("digest", it.digest())
                .put("bytes", it.bytes())
                .put("sha256", it.sha256());
    }

    /** Shows at a terminal how much of a backup has been received. */
    private static final class BackupProgress implements ClusterAdmin.Progress {
        private static final long PAUSE_NANOS = 200_000_000;
        private static final String BLANK_LINE = "\r" + " ".repeat(60) + "\r";

        private final boolean isWatched = Printer.isWatched();
        private long shownAt = System.nanoTime();
        private boolean isShown;

        @Override
        public void received(long bytes, long contentBytes) {
            long now = System.nanoTime();
            if (isWatched && now - shownAt > PAUSE_NANOS) {
                shownAt = now;
                isShown = true;
                show(BLANK_LINE + ByteSize.text(bytes) + " of at most " + ByteSize.text(contentBytes));
            }
        }

        void clear() {
            if (isShown) {
                isShown = false;
                show(BLANK_LINE);
            }
        }

        private static void show(String text) {
            Printer.err().print(text);
            Printer.err().flush();
        }
    }

    /** {@code holdfast backup verify}. */
    @Command(
            name = "verify",
            description = "Checks that a backup is undamaged and can be restored.",
            footer = {
                "",
                "Needs no cluster. Loads the state as a restore does, in the temporary folder.",
                "Exit code: 0 complete and undamaged, 1 damaged, 2 there is no such file, or it cannot be loaded here.",
                "",
                "Examples:",
                "  holdfast backup verify /backups/locks-monday.zip"
            })
    static final class Verify implements Callable<ExitCode> {
        @Mixin
        private OutputOptions output = new OutputOptions();

        @Parameters(index = "0", paramLabel = "FILE", description = "The backup.")
        private Path file = Path.of("");

        @Override
        public ExitCode call() throws InterruptedException {
            return BackupFiles.verify(file, output);
        }
    }
}
