package io.holdfast.statemachine.ratis.folder;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.identity.ClusterId;
import io.holdfast.statemachine.ratis.identity.NodeIdentity;
import io.holdfast.statemachine.snapshot.BackupSeed;
import io.holdfast.statemachine.snapshot.Checkpoint;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;

/** Restores a backup: creates the data of a node that is the only member of a new cluster. */
public final class RaftSeed {
    private RaftSeed() {}

    /**
     * Writes the data with which the node will start.
     *
     * @param config the node; its other members are ignored
     * @param files a folder with the files of the checkpoint
     * @param indexesAhead by how many log indexes the state moves up
     * @param identity the identity of the new cluster; see {@link ClusterId#identity}
     * @param firstEntry see {@link BackupSeed#plant}
     * @return the id of the new cluster, with the log index of the state, after which its log continues
     * @throws IOException if the node has data already, the files are damaged or written by a newer version, or the
     *     data folder cannot be written
     */
    public static ClusterId plant(
            RaftNodeConfig config,
            Path files,
            long indexesAhead,
            String identity,
            Function<LockTable, List<Command>> firstEntry)
            throws IOException {
        GroupFolder group = GroupFolder.of(config);
        if (!group.isEmpty()) {
            throw new IOException("Data folder " + config.folder() + " is not empty");
        }
        Folders.create(group.root());
        Checkpoint checkpoint =
                BackupSeed.plant(files, group.root(), config.cluster(), config.keyspaces(), indexesAhead, firstEntry);
        byte[] seed = UUID.randomUUID().toString().getBytes(StandardCharsets.US_ASCII);
        ClusterId id = ClusterId.ofRestore(checkpoint.index(), checkpoint.index() - indexesAhead, seed)
                .withIdentity(identity);
        NodeIdentity.write(config.folder(), id);
        SavedMembership.MEMBER.write(config.folder());
        Folders.create(group.current());
        Folders.write(group.configuration(), ConfigurationFile.ofOnlyMember(config.self(), checkpoint.index()));
        // This file is written last. Without it the node does not start, so it never starts with incomplete data. If
        // this folder were empty, Ratis would take the node for a new one and delete the checkpoint.
        Folders.write(group.meta(), new RaftMeta(checkpoint.term(), "").bytes());
        return id;
    }
}
