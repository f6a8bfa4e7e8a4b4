package io.holdfast.statemachine.snapshot;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.image.Changes;
import io.holdfast.core.image.StoreImage;
import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.Position;
import io.holdfast.statemachine.disk.DamagedDataException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Creates the first checkpoint of a new cluster from the checkpoint in a backup. */
public final class BackupSeed {
    /**
     * Term of the restored state. It is not 0, because Ratis elects no leader if all voters have a last entry of term
     * 0.
     */
    public static final long TERM = 1;

    private BackupSeed() {}

    /**
     * Writes the first checkpoint of a node that has none.
     *
     * @param files a folder with the files of the checkpoint from the backup
     * @param root the folder that Ratis will use for the Raft group
     * @param cluster name of the new cluster
     * @param keyspaces the types of the keyspaces that the backup can contain
     * @param indexesAhead by how many log indexes the state moves up, which raises the fencing tokens
     * @param firstEntry receives the state of the backup, and returns the commands to apply to that state before the
     *     checkpoint is written
     * @return the new checkpoint
     * @throws DamagedDataException if the files are damaged
     * @throws IOException if a newer version wrote the files, or a file cannot be read or written
     */
    public static Checkpoint plant(
            Path files,
            Path root,
            String cluster,
            List<KeyspaceType> keyspaces,
            long indexesAhead,
            Function<LockTable, List<Command>> firstEntry)
            throws IOException {
        try (LiveStore live = open(files, root)) {
            StoreImage store = live.store();
            long index = store.appliedIndex() + indexesAhead;
            live.write(new Changes(store.at(index - 1).restored(), List.of(), List.of(), List.of()));
            LockTable table = live.restore(Limits.DEFAULT, keyspaces);
            List<Command> commands = firstEntry.apply(table);
            List<Outcome> outcomes = table.apply(
                            new Position(index, table.clockNanos(), table.wallTimeMillis()), commands)
                    .outcomes();
            for (int i = 0; i < commands.size(); i++) {
                if (commands.get(i) instanceof Command.Acquire block && !(outcomes.get(i) instanceof Outcome.Granted)) {
                    throw new IOException("the lock " + block.name().value() + " of the newer state cannot be blocked ("
                            + outcomes.get(i) + "); restore the newer state, or move it to another place");
                }
            }
            live.write(table.takeChanges());
            Checkpoints checkpoints = Checkpoints.in(root);
            Path draft = checkpoints.draft(TERM, index);
            live.checkpoint(draft);
            Checkpoint.seal(draft, cluster, TERM, index, table.featureLevel(), Optional.empty());
            return checkpoints.publish(draft, TERM, index);
        }
    }

    /**
     * Loads the state of a backup as {@link #plant} does.
     *
     * @param work an empty folder, which the caller deletes
     */
    public static LockTable load(Path files, Path work, List<KeyspaceType> keyspaces) throws IOException {
        try (LiveStore live = open(files, work)) {
            return live.restore(Limits.DEFAULT, keyspaces);
        }
    }

    private static LiveStore open(Path files, Path root) throws IOException {
        Checkpoint backup = Checkpoint.open(files);
        backup.verify();
        NativeLibrary.load(root.resolve("native"));
        return LiveStore.open(root.resolve("live"), Optional.of(backup));
    }
}
