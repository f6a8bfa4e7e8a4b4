package io.holdfast.statemachine.ratis.folder;

import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.ratis.wire.FolderSync;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * Syncs the names of files in the folder of Ratis to the disk. It skips the sync if the modification time of the folder
 * has not changed. Thread safe.
 */
public final class GroupFolderSync implements FolderSync {
    /**
     * File systems update the modification time in steps of a few milliseconds. Two changes within a step have the same
     * time.
     */
    private static final long TIME_STEP_MILLIS = 50;

    private final GroupFolder folder;
    private final Path current;
    private volatile FileTime syncedTime = FileTime.fromMillis(0);
    private volatile boolean areParentsSynced;

    public GroupFolderSync(GroupFolder folder) {
        this.folder = folder;
        this.current = folder.current();
    }

    @Override
    public void forceLog() throws IOException {
        FileTime changedTime;
        try {
            changedTime = Files.getLastModifiedTime(current);
        } catch (NoSuchFileException e) {
            return; // this node has not opened its log yet
        }
        if (!changedTime.equals(syncedTime)) {
            Folders.force(current);
            if (Math.abs(System.currentTimeMillis() - changedTime.toMillis()) > TIME_STEP_MILLIS) {
                syncedTime = changedTime;
            }
        }
        forceParents();
    }

    /**
     * Syncs the names of the folders that lead to the log, once. Ratis creates two of them without a sync, and an
     * earlier process can have ended before it synced the third.
     */
    private void forceParents() throws IOException {
        if (!areParentsSynced) {
            Path storage = folder.root().resolveSibling("");
            Folders.force(folder.root());
            Folders.force(storage);
            Folders.force(storage.resolveSibling("."));
            areParentsSynced = true;
        }
    }

    @Override
    public void saveMembers(long snapshotIndex, LogEntryProto members) throws IOException {
        ReceivedMembers.save(folder, snapshotIndex, members);
    }

    @Override
    public void forceSnapshot() throws IOException {
        List<Path> all;
        try (Stream<Path> files = Files.walk(folder.root().resolve("sm"))) {
            all = files.toList();
        }
        for (Path path : all) {
            try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
                channel.force(true);
            }
        }
        Folders.force(folder.root());
        forceParents();
    }

    @Override
    public void deletePieces() throws IOException {
        Folders.delete(folder.root().resolve("tmp"));
    }
}
