package io.holdfast.cli.data;

import io.holdfast.cli.output.Printer;
import io.holdfast.protocol.InvisibleCharacters;
import io.holdfast.server.backup.BackupHolds;
import io.holdfast.server.backup.BackupManifest;
import io.holdfast.server.backup.BackupReader;
import io.holdfast.server.backup.EarlierData;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.node.BackupRestorer;
import io.holdfast.server.node.FolderBackup;
import io.holdfast.server.node.StartException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/**
 * A state on this host that is newer than the backup which the operator has named. A restore of that backup would grant
 * locks that clients hold in the newer state (invariant I1).
 *
 * <p>The log index decides which state is newer, also between clusters, because each restore raises it.
 *
 * @param source the data folder or the automatic backup that has the state
 * @param file a backup with the state
 * @param holds the holds in the state
 */
record NewerState(Path source, Path file, BackupManifest manifest, BackupHolds holds) {
    /**
     * What a host has beyond a backup.
     *
     * @param states the newest state of each cluster, beginning with the cluster of the backup
     * @param unreadable a clause for each source that can have a newer state, but cannot be read
     */
    record Found(List<NewerState> states, List<String> unreadable) {
        /** {@return all that a restore of the backup gives up, as clauses} */
        List<String> describe() {
            return Stream.concat(states.stream().map(NewerState::describe), unreadable.stream())
                    .toList();
        }
    }

    /**
     * {@return what the host of a stopped node has beyond a backup} It looks at the data folder, at those that were
     * moved aside, and at the automatic backups.
     *
     * @param work receives a backup of each data folder
     */
    static Found than(BackupManifest given, ServerConfig node, Path work) throws IOException {
        EarlierData earlier = EarlierData.of(node, given.facts().index());
        List<Path> sources = new ArrayList<>(List.of(node.data()));
        sources.addAll(earlier.folders());
        sources.addAll(earlier.backups());
        Map<Optional<String>, NewerState> newest = new LinkedHashMap<>();
        List<String> unreadable = new ArrayList<>();
        for (Path source : sources) {
            try {
                Optional<Path> file = Files.isRegularFile(source) ? Optional.of(source) : backUp(node, source, work);
                if (file.isEmpty()) {
                    continue;
                }
                BackupManifest manifest = BackupReader.verify(file.get());
                NewerState before = newest.get(manifest.identity());
                if (manifest.facts().index()
                        > (before == null ? given : before.manifest).facts().index()) {
                    AtomicReference<BackupHolds> holds = new AtomicReference<>(BackupHolds.NONE);
                    var _ = BackupRestorer.verify(file.get(), table -> holds.set(BackupHolds.of(table)));
                    newest.put(manifest.identity(), new NewerState(source, file.get(), manifest, holds.get()));
                }
            } catch (StartException e) {
                // It is the folder of another node or cluster, or a node runs in it, which the restore then refuses.
                Printer.note("holdfast: " + source + " is not compared with the backup: " + e.getMessage());
            } catch (IOException e) {
                unreadable.add(source + " can have a newer state, and cannot be read (" + e.getMessage() + ")");
            }
        }
        return new Found(
                newest.values().stream()
                        .sorted(Comparator.comparing(it -> !it.isOfCluster(given)))
                        .toList(),
                unreadable);
    }

    /** {@return whether this state and a backup are known to be from the same cluster} */
    boolean isOfCluster(BackupManifest other) {
        return manifest.identity().isPresent() && manifest.identity().equals(other.identity());
    }

    private static Optional<Path> backUp(ServerConfig node, Path folder, Path work) throws IOException, StartException {
        Map<String, Object> values = new HashMap<>(node.values());
        values.put(ConfigKeys.DATA.name(), folder);
        ServerConfig ofFolder =
                new ServerConfig(node.file(), node.members(), node.protocolPorts(), values, node.warnings());
        Path file = Files.createTempFile(work, "state-", ".zip");
        try (OutputStream out = Files.newOutputStream(file)) {
            return FolderBackup.writeOwnChanges(ofFolder, work, out) ? Optional.of(file) : Optional.empty();
        }
    }

    /** {@return what a restore of the older backup gives up, as a clause} */
    String describe() {
        List<String> names = holds.longest().stream()
                .limit(5)
                .map(it -> InvisibleCharacters.showName(it.name()))
                .toList();
        return source + " has a newer state, up to log index "
                + manifest.facts().index() + ", with " + holds.total() + " held locks"
                + (names.isEmpty() ? "" : " (" + String.join(", ", names) + (holds.total() > 5 ? ", ...)" : ")"));
    }
}
