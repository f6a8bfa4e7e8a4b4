package io.holdfast.cli.data;

import io.holdfast.cli.options.OutputOptions;
import io.holdfast.cli.output.ByteSize;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.output.TextTable;
import io.holdfast.cli.process.TemporaryFolder;
import io.holdfast.cli.setup.SystemService;
import io.holdfast.client.BackupInfo;
import io.holdfast.protocol.InvisibleCharacters;
import io.holdfast.server.backup.BackupHolds;
import io.holdfast.server.backup.BackupManifest;
import io.holdfast.server.backup.BackupReader;
import io.holdfast.server.backup.EpochAgreement;
import io.holdfast.server.backup.RestoreEpoch;
import io.holdfast.server.backup.Sha256;
import io.holdfast.server.backup.UnusableBackupException;
import io.holdfast.server.config.ConfigException;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.node.BackupRestorer;
import io.holdfast.server.node.FolderBackup;
import io.holdfast.server.node.StartException;
import io.holdfast.server.withdrawal.RestoredAccess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Verifies and restores backups, and makes them from data folders. It needs classes of the server, which the launcher
 * leaves out for most commands; so the command classes, which the help always loads, do not contain this code.
 */
final class BackupFiles {
    private static final String DISCARD_OPTION = "--discard-newer";
    private static final String TRUST_OPTION = "--trust-backup-access";

    private BackupFiles() {}

    /** An operation on a backup. */
    private interface Work {
        ExitCode run() throws IOException, InterruptedException;
    }

    private static ExitCode with(Path backup, Work work) throws InterruptedException {
        if (!Files.isRegularFile(backup)) {
            throw CommandFailure.usage("FILE", backup + ": there is no such file");
        }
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
        return with(backup, () -> {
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

    /**
     * Restores a backup.
     *
     * @param config empty for the node of the service, which is then stopped and started
     * @param typed returns the command line of the user with further arguments
     */
    static ExitCode restore(
            Path given,
            Optional<Path> config,
            boolean isConfirmed,
            boolean discardsNewer,
            boolean isReplacing,
            boolean isBackupTrusted,
            OptionalLong epoch,
            Function<List<String>, String> typed,
            OutputOptions output)
            throws InterruptedException {
        if (config.isEmpty() && !Files.isReadable(SystemService.configuration())) {
            throw CommandFailure.usage(
                    "config",
                    SystemService.configuration() + " cannot be read: use sudo, first run 'holdfast setup --no-start',"
                            + " or name a configuration with --config");
        }
        Optional<SystemService> service = config.isEmpty() ? SystemService.installed() : Optional.empty();
        return with(given, () -> {
            try (TemporaryFolder work = TemporaryFolder.create("restore")) {
                ServerConfig node = ConfigFile.loadWithoutNode(config.orElseGet(SystemService::configuration));
                if (!isConfirmed) {
                    throw notConfirmed(BackupReader.verify(given));
                }
                if (service.isPresent()) {
                    var unused = BackupReader.verify(given);
                    BackupRestorer.requireNoMajority(node);
                    requireDone(service.get().stop(), "nothing was restored, because the service has not stopped");
                    Printer.note("holdfast: the service is stopped, and stays so if the restore is refused");
                }
                Path backup = choose(given, node, discardsNewer, work.path(), typed);
                BackupRestorer.Restored restored = isReplacing
                        ? BackupRestorer.replace(
                                backup,
                                node,
                                epoch,
                                isBackupTrusted,
                                it -> Printer.note(
                                        "holdfast: the old data is now in " + it + "; nothing of it was deleted"))
                        : BackupRestorer.run(backup, node, epoch, isBackupTrusted);
                Optional<String> warning = warning(node, restored, epoch.isPresent());
                // With a given epoch, nothing would keep a majority from serving before the last host is restored.
                Optional<SystemService> starting = service.filter(_ ->
                        warning.isEmpty() && (epoch.isEmpty() || node.members().size() == 1));
                if (starting.isPresent()) {
                    requireDone(starting.get().start(node), node.node() + " was restored, but has not started");
                }
                String next = next(node, epoch, starting.isPresent())
                        + (service.isPresent() && starting.isEmpty()
                                ? ". The service was not started; start it with: sudo systemctl enable --now holdfast"
                                : "");
                Path source = backup.startsWith(work.path()) ? node.data() : backup;
                return output.print(json(source, node, restored, warning), text(source, node, restored, warning, next));
            } catch (RestoredAccess.UndecidedException e) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "ACCESS_NOT_CONFIRMED",
                        "trust-backup-access",
                        "nothing was restored: " + e.getMessage() + ". Otherwise accept that removed tokens work"
                                + " again, unless another host knows of their removal: "
                                + typed.apply(List.of(TRUST_OPTION)));
            } catch (RestoreEpoch.BadEpochException e) {
                throw CommandFailure.usage("epoch", "nothing was restored: " + e.getMessage());
            } catch (ConfigException | StartException e) {
                throw CommandFailure.usage("config", String.valueOf(e.getMessage()));
            }
        });
    }

    /** {@return the backup to restore: the given one, or one with a newer state of this host} */
    private static Path choose(
            Path given, ServerConfig node, boolean discardsNewer, Path work, Function<List<String>, String> typed)
            throws IOException {
        BackupManifest manifest = BackupReader.verify(given);
        NewerState.Found newer = NewerState.than(manifest, node, work);
        if (newer.describe().isEmpty()) {
            return given;
        }
        String found = "the backup ends at log index " + manifest.facts().index() + ", but "
                + String.join("; and ", newer.describe());
        if (discardsNewer) {
            Printer.note("holdfast: " + found + ". That state is given up, so other clients can get its locks while"
                    + " their holders still work");
            return given;
        }
        String advice = "";
        if (!newer.states().isEmpty()) {
            NewerState best = newer.states().getFirst();
            // All members must restore the same file, so one host cannot decide for the others.
            if (best.isOfCluster(manifest)
                    && newer.describe().size() == 1
                    && node.members().size() == 1) {
                Printer.note("holdfast: " + found + ". That state is restored instead");
                return best.file();
            }
            Path saved = node.data().resolveSibling(node.data().getFileName() + ".newest.zip");
            Files.copy(best.file(), saved, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.COPY_ATTRIBUTES);
            advice = " To keep the state of " + best.source()
                    + (best.isOfCluster(manifest) ? "" : ", which can also be from another cluster") + ", restore "
                    + saved + " on all hosts; if several hosts have such a file, take the one with the highest index.";
        }
        throw new CommandFailure(
                ExitCode.USAGE,
                "NEWER_STATE",
                "discard-newer",
                "nothing was restored: " + found + "." + advice
                        + " To give up what is newer, so that other clients can get its locks while their holders"
                        + " still work: " + typed.apply(List.of(DISCARD_OPTION)));
    }

    private static void requireDone(Optional<String> failure, String what) {
        if (failure.isPresent()) {
            throw CommandFailure.usage("config", what + ":\n" + failure.get());
        }
    }

    private static CommandFailure notConfirmed(BackupManifest backup) {
        return new CommandFailure(
                ExitCode.USAGE,
                "NEW_EPOCH_NOT_CONFIRMED",
                "force-new-epoch",
                "nothing was restored: the backup was made at " + backup.createdAt() + ", log index "
                        + backup.facts().index() + ", and all later changes of cluster "
                        + backup.facts().cluster()
                        + " would be lost. If none of its nodes runs any more, confirm with --force-new-epoch");
    }

    private static String next(ServerConfig node, OptionalLong epoch, boolean isStarted) {
        if (node.members().size() == 1) {
            return isStarted ? "run 'holdfast doctor'" : "start the node";
        }
        String others = node.members().stream()
                .map(MemberConfig::id)
                .filter(id -> !id.equals(node.node()))
                .collect(Collectors.joining(", "));
        if (epoch.isPresent()) {
            return "start all nodes, once you have also restored " + others + " from the same file with --epoch "
                    + epoch.getAsLong();
        }
        return (isStarted ? "" : "start this node; ") + "the cluster begins when " + others
                + " also run with this backup";
    }

    private static String text(
            Path backup, ServerConfig node, BackupRestorer.Restored restored, Optional<String> warning, String next) {
        BackupManifest.Facts facts = restored.backup().facts();
        return "restored   " + node.node() + " of cluster " + node.cluster() + ", in " + node.data()
                + "\nfrom       " + backup + ": cluster " + facts.cluster() + ", index " + facts.index() + ", made at "
                + restored.backup().createdAt()
                + digestLine(facts)
                + "\nlog        continues after index " + restored.index()
                + "\ncluster id " + restored.clusterId()
                + "\nidentity   " + identity(restored)
                + warning.map(it -> "\nwarning    " + it).orElse("")
                + "\naccess     " + access(restored)
                + text(restored.holds())
                + "\nnext       "
                + next;
    }

    private static String identity(BackupRestorer.Restored restored) {
        Optional<String> ofBackup = restored.backup().identity();
        if (ofBackup.equals(Optional.of(restored.identity()))) {
            return restored.identity() + ", as before; running clients continue with this cluster";
        }
        return restored.identity() + " is new, because the backup has "
                + (ofBackup.isEmpty() ? "none" : "another cluster name")
                + ". Update the files of applications with 'holdfast auth endpoints', and restart the applications";
    }

    private static String digestLine(BackupManifest.Facts facts) {
        return facts.digest().isEmpty() ? "" : "\ndigest     " + facts.digest();
    }

    private static String access(BackupRestorer.Restored restored) {
        return restored.isAccessKnown()
                ? "principals and access tokens stay as this host knew them last, or as another host knew them later"
                : "principals and access tokens are those of the backup, unless another host knows later changes;"
                        + " check them with 'holdfast auth list'";
    }

    private static String text(BackupHolds holds) {
        if (holds.total() == 0) {
            return "";
        }
        List<List<String>> rows = holds.longest().stream()
                .map(it -> List.of(
                        InvisibleCharacters.showName(it.name()),
                        Long.toString(it.token()),
                        Durations.text(it.remaining()),
                        InvisibleCharacters.escape(it.label())))
                .toList();
        int more = holds.total() - rows.size();
        String table = TextTable.of(List.of("LOCK", "TOKEN", "REMAINING", "HOLDER"), rows)
                + (more == 0 ? "" : "\nand " + more + " more, which 'holdfast list' shows");
        return "\nholds      " + holds.total() + " from the backup, " + holds.count()
                + " with more than an hour left. They block other"
                + " clients, but their tokens are not current; after the start, revoke those that must not block\n"
                + table.indent(11).stripTrailing();
    }

    private static JsonObject json(BackupHolds.Listed hold) {
        return new JsonObject()
                .put("name", hold.name())
                .put("token", hold.token())
                .put("label", hold.label())
                .put("remainingMs", hold.remaining());
    }

    private static Optional<String> warning(ServerConfig node, BackupRestorer.Restored restored, boolean isGiven) {
        Instant now = Instant.now();
        return RestoreEpoch.warning(
                restored.epoch(),
                now,
                isGiven
                        ? "empty the data folder, repeat this command and " + RestoreEpoch.advice(now)
                        : EpochAgreement.remedy(
                                node.members().stream().map(MemberConfig::id).toList()));
    }

    private static JsonObject json(
            Path backup, ServerConfig node, BackupRestorer.Restored restored, Optional<String> warning) {
        BackupManifest.Facts facts = restored.backup().facts();
        return new JsonObject()
                .put("file", backup)
                .put("node", node.node())
                .put("cluster", node.cluster())
                .put("data", node.data())
                .put(
                        "from",
                        new JsonObject()
                                .put("cluster", facts.cluster())
                                .put("index", facts.index())
                                .put("lastToken", facts.lastToken())
                                .put("digest", facts.digest())
                                .put("createdAt", restored.backup().createdAt()))
                .put("index", restored.index())
                .put("clusterId", restored.clusterId())
                .put("identity", restored.identity())
                .put("epoch", restored.epoch())
                .put("warning", warning.orElse(""))
                .put("accessWarning", access(restored))
                .put("holdCount", restored.holds().total())
                .put(
                        "holds",
                        restored.holds().longest().stream()
                                .map(BackupFiles::json)
                                .toList())
                .put("longHoldCount", restored.holds().count())
                .put(
                        "longHolds",
                        restored.holds().first().stream().map(BackupFiles::json).toList())
                .put("digest", facts.digest());
    }
}
