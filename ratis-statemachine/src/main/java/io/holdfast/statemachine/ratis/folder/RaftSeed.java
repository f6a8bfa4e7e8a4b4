package io.holdfast.statemachine.ratis.folder;

import io.holdfast.core.LockTable;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.identity.ClusterId;
import io.holdfast.statemachine.ratis.identity.NodeIdentity;
import io.holdfast.statemachine.snapshot.BackupSeed;
import io.holdfast.statemachine.snapshot.Checkpoint;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * Restores a backup: creates the data of a new node from the checkpoint in the backup. Each first member of the new
 * cluster needs the same checkpoint.
 */
public final class RaftSeed {
    private RaftSeed() {}

    /**
     * Writes the data with which the node will start.
     *
     * @param config the node, which is one of the first members of the new cluster
     * @param files a folder with the files of the checkpoint
     * @param indexesAhead by how many log indexes the state moves up; the same on all first members
     * @param seed what the id of the new cluster is made from; the same on all first members
     * @param identity the identity of the new cluster; see {@link ClusterId#identity}
     * @param reader can read the state of the backup
     * @return the id of the new cluster, with the log index of the state, after which its log continues
     * @throws IOException if the node has data already, the files are damaged or written by a newer version, or the
     *     data folder cannot be written
     */
    public static ClusterId plant(
            RaftNodeConfig config,
            Path files,
            long indexesAhead,
            byte[] seed,
            String identity,
            Consumer<LockTable> reader)
            throws IOException {
        GroupFolder group = GroupFolder.of(config);
        if (!group.isEmpty()) {
            throw new IOException("Data folder " + config.folder() + " is not empty");
        }
        Folders.create(group.root());
        Checkpoint checkpoint =
                BackupSeed.plant(files, group.root(), config.cluster(), config.keyspaces(), indexesAhead, reader);
        ClusterId id = ClusterId.ofRestore(checkpoint.index(), seed).withIdentity(identity);
        NodeIdentity.write(config.folder(), id);
        SavedMembership.MEMBER.write(config.folder());
        // This file is written last. Without it the node does not start, so it never starts with incomplete data. If
        // this folder were empty, Ratis would take the node for a new one and delete the checkpoint.
        Folders.create(group.current());
        Folders.write(group.meta(), new RaftMeta(checkpoint.term(), "").bytes());
        return id;
    }
}
