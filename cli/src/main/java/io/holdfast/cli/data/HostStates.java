package io.holdfast.cli.data;

import io.holdfast.cli.output.Printer;
import io.holdfast.protocol.InvisibleCharacters;
import io.holdfast.server.backup.BackupHolds;
import io.holdfast.server.backup.BackupManifest;
import io.holdfast.server.backup.BackupReader;
import io.holdfast.server.backup.EarlierData;
import io.holdfast.server.backup.GivenUpLeases;
import io.holdfast.server.backup.UnusableBackupException;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.node.BackupRestorer;
import io.holdfast.server.node.FolderBackup;
import io.holdfast.server.node.StartException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The states that a host can restore: the backup that the operator has named, the data folder, the folders that were
 * moved aside, and the automatic backups. A restore of an older state would grant locks that clients hold in a newer
 * one (invariant I1).
 *
 * <p>The log index decides which state is newer, also between clusters, because each restore raises it.
 *
 * @param newer the newest state of each cluster that is at least as new as the named backup, beginning with the newest
 * @param unreadable a clause for each source that can have a newer state, but cannot be read
 */
record HostStates(List<Candidate> newer, List<String> unreadable) {
    /**
     * One state.
     *
     * @param source the folder or the backup that has it
     * @param file a backup with the state
     * @param isComplete whether its cluster can have made no later change
     */
    record Candidate(Path source, Path file, BackupManifest manifest, boolean isComplete) {
        static Candidate ofBackup(Path file) throws IOException {
            return new Candidate(file, file, BackupReader.verify(file), false);
        }

        long index() {
            return manifest.facts().index();
        }

        /** {@return whether both states are known to be from the same cluster} */
        boolean isOfClusterOf(Candidate other) {
            return manifest.identity().isPresent() && manifest.identity().equals(other.manifest.identity());
        }

        /**
         * Adds the holds of this state to the leases that a restore of an older state gives up.
         *
         * @return a clause that names these holds, or says that the state is damaged
         * @throws IOException if the state can be intact, but cannot be loaded now, for example on a full disk. The
         *     restore must then fail, because it would not block the locks of this state
         */
        String describe(GivenUpLeases leases) throws IOException {
            String state = source + " has a state up to log index " + index();
            AtomicReference<BackupHolds> found = new AtomicReference<>(BackupHolds.NONE);
            try {
                var _ = BackupRestorer.verify(file, table -> {
                    found.set(BackupHolds.of(table));
                    leases.addAllOf(table);
                });
            } catch (UnusableBackupException e) {
                return state + ", whose locks cannot be read, and so cannot be blocked (" + e.getMessage() + ")";
            }
            BackupHolds holds = Objects.requireNonNull(found.get());
            List<String> names = holds.longest().stream()
                    .limit(5)
                    .map(it -> InvisibleCharacters.showName(it.name()))
                    .toList();
            return state + ", with " + holds.total() + " held locks"
                    + (names.isEmpty() ? "" : " (" + String.join(", ", names) + (holds.total() > 5 ? ", ...)" : ")"));
        }
    }

    /**
     * Looks at the host of a stopped node.
     *
     * @param leastIndex the log index of the named backup; 0 if there is none
     * @param work receives a backup of each data folder
     */
    static HostStates of(ServerConfig node, long leastIndex, Path work) throws IOException {
        EarlierData earlier = EarlierData.of(node, leastIndex);
        List<Path> sources = new ArrayList<>(List.of(node.data()));
        sources.addAll(earlier.folders());
        sources.addAll(earlier.backups());
        Map<Optional<String>, Candidate> newest = new LinkedHashMap<>();
        Map<Path, String> failures = new LinkedHashMap<>();
        for (Path source : sources) {
            try {
                Optional<Candidate> state = Files.isRegularFile(source)
                        ? Optional.of(Candidate.ofBackup(source))
                        : ofFolder(node, source, work);
                state.filter(it -> it.index() >= leastIndex)
                        .ifPresent(it -> newest.merge(
                                it.manifest.identity(), it, (old, next) -> next.index() > old.index() ? next : old));
            } catch (StartException e) {
                // It is the folder of another node or cluster, or a node runs in it, which the restore then refuses.
                Printer.note("holdfast: " + source + " is not compared: " + e.getMessage());
            } catch (IOException e) {
                failures.put(source, source + " can have a newer state, and cannot be read (" + e.getMessage() + ")");
            }
        }
        // The node has copied the state of its cluster after each of the other sources was made.
        if (newest.values().stream().anyMatch(it -> it.source.equals(node.data()))) {
            failures.clear();
        }
        return new HostStates(
                newest.values().stream()
                        .sorted(Comparator.comparingLong(Candidate::index).reversed())
                        .toList(),
                List.copyOf(failures.values()));
    }

    private static Optional<Candidate> ofFolder(ServerConfig node, Path folder, Path work)
            throws IOException, StartException {
        Map<String, Object> values = new HashMap<>(node.values());
        values.put(ConfigKeys.DATA.name(), folder);
        ServerConfig ofFolder =
                new ServerConfig(node.file(), node.members(), node.protocolPorts(), values, node.warnings());
        Path file = Files.createTempFile(work, "state-", ".zip");
        FolderBackup.Extent extent = FolderBackup.writeUsablePart(ofFolder, work, file);
        return extent == FolderBackup.Extent.NOTHING
                ? Optional.empty()
                : Optional.of(new Candidate(
                        folder,
                        file,
                        BackupReader.verify(file),
                        extent == FolderBackup.Extent.ALL && folder.equals(node.data())));
    }
}
