package io.holdfast.statemachine.ratis.folder;

import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.snapshot.BackupSeed;
import io.holdfast.statemachine.snapshot.Checkpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Restores a backup: creates the data of a new node from the checkpoint in the backup. Each first member of the new cluster needs the same checkpoint. */
public final class RaftSeed {
    private RaftSeed() {}

    /**
     * Writes the data with which the node will start.
     *
     * @param config the node, which is one of the first members of the new cluster
     * @param files a folder with the files of the checkpoint
     * @return log index of the state, after which the log of the new cluster continues
     * @throws IOException if the node has data already, the files are damaged or written by a newer version, or the data folder cannot be written
     */
    public static long plant(RaftNodeConfig config, Path files) throws IOException {
        GroupFolder group = GroupFolder.of(config);
        if (!group.isEmpty()) {
            throw new IOException("Data folder " + config.folder() + " is not empty");
        }
        Files.createDirectories(group.root());
        Checkpoint checkpoint = BackupSeed.plant(files, group.root(), config.cluster(), config.keyspaces());
        SavedMembership.MEMBER.write(config.folder());
        // This file is written last. Without it the node does not start, so it never starts with incomplete data. If
        // this folder were empty, Ratis would take the node for a new one and delete the checkpoint.
        Files.createDirectories(group.current());
        Folders.write(group.meta(), new RaftMeta(checkpoint.term(), "").bytes());
        Folders.force(group.root());
        return checkpoint.index();
    }
}
