package io.holdfast.cli.data;

import io.holdfast.cli.data.HostStates.Candidate;
import io.holdfast.cli.options.OutputOptions;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.process.TemporaryFolder;
import io.holdfast.cli.setup.SystemService;
import io.holdfast.server.backup.GivenUpLeases;
import io.holdfast.server.backup.RestoreEpoch;
import io.holdfast.server.config.ConfigException;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.node.BackupRestorer;
import io.holdfast.server.node.DataFolder;
import io.holdfast.server.node.RestoredState;
import io.holdfast.server.node.RestoredState.Access;
import io.holdfast.server.node.RunningNodes;
import io.holdfast.server.node.StartException;
import io.holdfast.statemachine.ratis.identity.ClusterId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Restores a cluster on this host, or lets this host join a cluster that was restored on another one. It needs classes
 * of the server, like {@link BackupFiles}.
 */
final class HostRestore {
    private static final String DISCARD_OPTION = "--discard-newer";
    private static final String KEEP =
            " To keep the state of this host instead, stop all nodes, and restore on this host without a backup.";

    /** For this long after a restore, the same command on a further host belongs to the same procedure. */
    private static final Duration SAME_PROCEDURE = Duration.ofHours(1);

    private final RestoreCommand.Choices choices;
    private final ServerConfig node;
    private final Optional<SystemService> service;
    private final Optional<Candidate> named;
    private final Path work;
    private final OutputOptions output;
    private final GivenUpLeases givenUp = new GivenUpLeases();

    private HostRestore(RestoreCommand.Choices choices, Path work, OutputOptions output)
            throws ConfigException, IOException, InterruptedException {
        this.choices = choices;
        this.work = work;
        this.output = output;
        this.node = ConfigFile.loadWithoutNode(choices.config().orElseGet(SystemService::configuration));
        this.service = choices.config().isEmpty() ? SystemService.installed() : Optional.empty();
        this.named = choices.file().isEmpty()
                ? Optional.empty()
                : Optional.of(Candidate.ofBackup(choices.file().get()));
    }

    static ExitCode run(RestoreCommand.Choices choices, OutputOptions output) throws InterruptedException {
        if (choices.config().isEmpty() && !Files.isReadable(SystemService.configuration())) {
            throw CommandFailure.usage(
                    "config",
                    SystemService.configuration() + " cannot be read: use sudo, first run 'holdfast setup --no-start',"
                            + " or name a configuration with --config");
        }
        choices.file().ifPresent(BackupFiles::requireFile);
        return BackupFiles.reading(choices.file().map(Path::toString).orElse("the data of this host"), () -> {
            try (TemporaryFolder work = TemporaryFolder.create("restore")) {
                return new HostRestore(choices, work.path(), output).run();
            } catch (RestoreEpoch.BadEpochException e) {
                throw CommandFailure.usage("clock", "nothing was restored: " + e.getMessage());
            } catch (ConfigException | StartException e) {
                throw CommandFailure.usage("config", String.valueOf(e.getMessage()));
            }
        });
    }

    private ExitCode run() throws IOException, InterruptedException, StartException, RestoreEpoch.BadEpochException {
        if (!choices.isConfirmed() && !choices.isJoining()) {
            throw notConfirmed();
        }
        RunningNodes others = RunningNodes.around(node);
        Optional<ClusterId> restored = others.restoredCluster()
                .filter(it -> named.map(Candidate::index).orElse(0L) < it.index());
        if (choices.isJoining() || restored.filter(HostRestore::isRecent).isPresent()) {
            return join(others, restored);
        }
        if (others.canServe(DataFolder.isInUse(node) && others.own().isPresent())) {
            throw CommandFailure.usage(
                    "config",
                    "nothing was restored: a majority of the cluster runs. A node without data can copy it from them;"
                            + " see docs/operators/recovery.md. To give up their data, first stop all nodes");
        }
        stopService();
        Candidate state = choose(others);
        RestoredState prepared = new RestoredState(
                node,
                choices.trustsAccess() ? Access.ACCEPTED : state.isComplete() ? Access.UNCHANGED : Access.SUSPENDED,
                givenUp);
        BackupRestorer restorer = new BackupRestorer(state.file(), node, prepared, others.nodes(), ownSecond(others));
        BackupRestorer.Restored result =
                choices.isReplacing() ? restorer.replace(HostRestore::noteAside) : restorer.run();
        startService(" was restored");
        RestoreReport report = new RestoreReport(state.source(), node, result, prepared, service.isPresent());
        return output.print(report.json(), report.text());
    }

    private static boolean isRecent(ClusterId restored) {
        return Instant.ofEpochSecond(RestoreEpoch.ofCluster(restored.index()))
                .plus(SAME_PROCEDURE)
                .isAfter(Instant.now());
    }

    /** Waits for it, so that no later restore on this host gets the same epoch. */
    private Instant ownSecond(RunningNodes others) throws InterruptedException {
        Instant second = RestoreEpoch.nextSecondOf(
                others.members().indexOf(node.node()), others.members().size(), Instant.now());
        Thread.sleep(Duration.between(Instant.now(), second));
        return second;
    }

    /** {@return the newest state, or the named one if the operator gives up the newer ones} */
    private Candidate choose(RunningNodes others) throws IOException {
        HostStates host = HostStates.of(node, named.map(Candidate::index).orElse(0L), work);
        Candidate chosen = host.newer().stream()
                .filter(it -> named.map(file ->
                                it.isOfClusterOf(file) && (it.index() == file.index() || !choices.discardsNewer()))
                        .orElse(true))
                .findFirst()
                .or(() -> named)
                .orElseThrow(() -> CommandFailure.usage(
                        "FILE",
                        "nothing was restored: this host has no state that can be read"
                                + host.unreadable().stream()
                                        .map(it -> "; " + it)
                                        .collect(Collectors.joining())
                                + ". Name a backup, or run this command on another host"));
        requireNothingNewer(chosen.index(), host, others, false);
        named.filter(it -> it.index() < chosen.index())
                .ifPresent(it -> Printer.note("holdfast: the backup ends at log index " + it.index() + ", but "
                        + chosen.source() + " has a newer state. That state is restored instead"));
        return chosen;
    }

    private void requireNothingNewer(long index, HostStates host, RunningNodes others, boolean isJoining)
            throws IOException {
        List<String> newer = new ArrayList<>();
        for (Candidate state : host.newer()) {
            if (state.index() > index) {
                newer.add(state.describe(givenUp));
            }
        }
        String advice = newer.isEmpty()
                ? ""
                : isJoining && others.restoredCluster().isPresent()
                        ? KEEP
                        : " That can also be the state of another cluster; if so, move it to another place. To keep it,"
                                + " restore on this host without FILE.";
        newer.addAll(host.unreadable());
        others.nodes().stream()
                .filter(it -> it.lastIndex() > index && !isJoining)
                .forEach(it -> newer.add("the running node " + it.nodeId() + " has a log up to index " + it.lastIndex()
                        + ", which a restore on its host would keep"));
        if (newer.isEmpty()) {
            return;
        }
        String found = (isJoining ? "the restored state" : "the state to restore") + " ends at log index " + index
                + ", but " + String.join("; and ", newer);
        if (!choices.discardsNewer()) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "NEWER_STATE",
                    "discard-newer",
                    "nothing was changed: " + found + "." + advice + " To give up what is newer: "
                            + choices.typed().apply(List.of(DISCARD_OPTION)));
        }
        Printer.note("holdfast: " + found + ". That is given up"
                + (isJoining ? "" : ". Locks that this host knows as held stay blocked for their TTL"));
    }

    /** Lets the node start without data, so that the restored cluster adds it. */
    private ExitCode join(RunningNodes others, Optional<ClusterId> restored)
            throws IOException, InterruptedException, StartException {
        if (restored.isEmpty() && named.isEmpty()) {
            throw CommandFailure.usage(
                    "join",
                    "nothing was changed: no other member leads a restored cluster. First restore one host, and start"
                            + " its node. If this host cannot reach that one yet, name the backup that it has restored");
        }
        boolean hasOldData = others.own().isEmpty()
                ? !DataFolder.isInUse(node)
                : !others.own().equals(restored);
        if (hasOldData && named.isEmpty() && !choices.isJoining()) {
            throw CommandFailure.usage(
                    "join",
                    "nothing was changed: another member already leads a restored cluster. To join it, run"
                            + " 'holdfast restore --join'." + KEEP);
        }
        if (hasOldData) {
            stopService();
            long index = Math.max(
                    restored.map(ClusterId::sourceIndex).orElse(0L),
                    named.map(Candidate::index).orElse(0L));
            requireNothingNewer(index, HostStates.of(node, index, work), others, true);
            DataFolder.moveAside(node, Instant.now()).ifPresent(HostRestore::noteAside);
        }
        startService(" has no old data any more");
        return output.print(
                new JsonObject()
                        .put("node", node.node())
                        .put("cluster", node.cluster())
                        .put("data", node.data())
                        .put("joins", true),
                "nothing is restored on this host: " + node.node() + " copies the state of the restored cluster"
                        + (service.isPresent() || DataFolder.isInUse(node) ? "" : " when you start its node"));
    }

    private static void noteAside(Path folder) {
        Printer.note("holdfast: the old data is now in " + folder + "; nothing of it was deleted");
    }

    private void stopService() throws InterruptedException {
        if (service.isPresent()) {
            requireDone(service.get().stop(), "nothing was changed, because the service has not stopped");
            Printer.note("holdfast: the service is stopped, and stays so if the restore is refused");
        }
    }

    private void startService(String done) throws InterruptedException {
        if (service.isPresent()) {
            requireDone(service.get().start(node), node.node() + done + ", but has not started");
        }
    }

    private static void requireDone(Optional<String> failure, String what) {
        if (failure.isPresent()) {
            throw CommandFailure.usage("config", what + ":\n" + failure.get());
        }
    }

    private CommandFailure notConfirmed() {
        return new CommandFailure(
                ExitCode.USAGE,
                "NEW_EPOCH_NOT_CONFIRMED",
                "force-new-epoch",
                "nothing was restored: "
                        + named.map(it -> "the backup was made at "
                                        + it.manifest().createdAt() + ", log index " + it.index() + ", and ")
                                .orElse("")
                        + "all changes of cluster " + node.cluster() + " that this host does not know would be lost."
                        + " If the cluster cannot serve any more, confirm with --force-new-epoch");
    }
}
