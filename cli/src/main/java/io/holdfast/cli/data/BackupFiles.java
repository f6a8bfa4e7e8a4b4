package io.holdfast.cli.data;

import io.holdfast.cli.options.OutputOptions;
import io.holdfast.cli.output.ByteSize;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.client.BackupInfo;
import io.holdfast.server.backup.BackupManifest;
import io.holdfast.server.backup.Sha256;
import io.holdfast.server.backup.UnusableBackupException;
import io.holdfast.server.config.ConfigException;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.node.BackupRestorer;
import io.holdfast.server.node.FolderBackup;
import io.holdfast.server.node.StartException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;

/**
 * Verifies backups, and creates backups from data folders.
 *
 * <p>This code needs classes of the server, which the launcher leaves off the class path for most commands. It must
 * therefore stay out of the command classes, which the help always loads.
 */
final class BackupFiles {

    private BackupFiles() {}

    /** An operation on a backup. */
    interface Work {
        ExitCode run() throws IOException, InterruptedException;
    }

    static void requireFile(Path backup) {
        if (!Files.isRegularFile(backup)) {
            throw CommandFailure.usage("FILE", backup + ": there is no such file");
        }
    }

    /** Runs an operation on a backup. If the backup cannot be read or used, throws a {@link CommandFailure}. */
    static ExitCode reading(String backup, Work work) throws InterruptedException {
        try {
            return work.run();
        } catch (UnusableBackupException e) {
            throw new CommandFailure(ExitCode.NO, "BACKUP_UNUSABLE", "FILE", String.valueOf(e.getMessage()));
        } catch (IOException e) {
            throw CommandFailure.usage("FILE", backup + " cannot be read: " + e.getMessage());
        } catch (OutOfMemoryError e) {
            // The state is garbage by now. The exit code must not say that the backup is damaged.
            throw CommandFailure.usage(
                    "FILE",
                    backup + " cannot be loaded: its state does not fit into the heap of this command ("
                            + ByteSize.text(Runtime.getRuntime().maxMemory())
                            + "); give it the heap of a node, for example with HOLDFAST_COMMAND_OPTS=-Xmx2g");
        }
    }

    private static BackupManifest load(Path backup) throws UnusableBackupException {
        try {
            return BackupRestorer.verify(backup);
        } catch (UnusableBackupException e) {
            throw e;
        } catch (IOException e) {
            throw CommandFailure.usage(
                    "FILE",
                    backup + " cannot be loaded in the temporary folder " + System.getProperty("java.io.tmpdir") + ": "
                            + e.getMessage());
        }
    }

    static BackupInfo fromDataFolder(Path config, OptionalLong upTo, NewBackupFile target) throws InterruptedException {
        return target.write(out -> {
            try {
                ServerConfig node = ConfigFile.loadWithoutNode(config);
                BackupManifest manifest = FolderBackup.write(node, upTo, target.folder(), out);
                out.flush();
                BackupManifest.Facts facts = manifest.facts();
                return new BackupInfo(
                        node.node(),
                        facts.cluster(),
                        facts.term(),
                        facts.index(),
                        facts.leaseTimeNanos(),
                        facts.lastToken(),
                        facts.digest(),
                        manifest.contentBytes(),
                        Files.size(target.part()),
                        Sha256.of(target.part()));
            } catch (ConfigException | StartException e) {
                throw CommandFailure.usage("config", String.valueOf(e.getMessage()));
            } catch (UnusableBackupException e) {
                throw new CommandFailure(
                        ExitCode.NO,
                        "BACKUP_UNUSABLE",
                        "up-to",
                        e.getMessage() + ". Choose another index with --up-to, or use the folder of another node");
            }
        });
    }

    static ExitCode verify(Path backup, OutputOptions output) throws InterruptedException {
        requireFile(backup);
        return reading(backup.toString(), () -> {
            BackupManifest manifest = load(backup);
            BackupManifest.Facts facts = manifest.facts();
            long bytes = Files.size(backup);
            JsonObject json = new JsonObject()
                    .put("file", backup)
                    .put("product", manifest.product())
                    .put("cluster", facts.cluster())
                    .put("term", facts.term())
                    .put("index", facts.index())
                    .put("leaseTime", facts.leaseTimeNanos())
                    .put("lastToken", facts.lastToken())
                    .put("featureLevel", facts.featureLevel())
                    .put("digest", facts.digest())
                    .put("createdAt", manifest.createdAt())
                    .put("files", manifest.files().size())
                    .put("bytes", bytes);
            return output.print(
                    json,
                    "backup     " + backup + " is complete and undamaged"
                            + "\nmade at    " + manifest.createdAt() + " by Holdfast " + manifest.product()
                            + "\ncluster    " + facts.cluster()
                            + "\nindex      " + facts.index() + ", term " + facts.term()
                            + digestLine(facts)
                            + "\nsize       " + bytes + " bytes (" + ByteSize.text(manifest.contentBytes()) + " in "
                            + manifest.files().size() + " files unpacked)");
        });
    }

    static String digestLine(BackupManifest.Facts facts) {
        return facts.digest().isEmpty() ? "" : "\ndigest     " + facts.digest();
    }
}
