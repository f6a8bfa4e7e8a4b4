package io.holdfast.statemachine.ratis.folder;

import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.folder.SegmentBytes.LogRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;

/**
 * Moves the data of a node aside until the node knows whether it is a member, because Ratis opens all data that it
 * finds. A restart finds the data again.
 *
 * @param group the folder in which Ratis looks for the data
 * @param hidden the folder to which the data is moved, on the same file system
 */
public record PendingData(GroupFolder group, Path hidden) {
    public static PendingData of(RaftNodeConfig config) {
        return new PendingData(GroupFolder.of(config), config.folder().resolve("unsettled"));
    }

    public void hide() throws IOException {
        move(group.root(), hidden);
    }

    /** Moves hidden data back, if there is any, and completes an interrupted deletion. */
    public void restore() throws IOException {
        Folders.delete(discarded());
        if (Files.exists(hidden)) {
            Folders.delete(group.root());
            Folders.create(group.root().resolveSibling("."));
            move(hidden, group.root());
        }
    }

    /** Returns whether the newest list of members in the hidden data has this node as a present or former member. */
    public boolean lists(String nodeId) throws IOException {
        RaftConfigurationProto members = newestMembers(new GroupFolder(hidden));
        return Stream.concat(members.getPeersList().stream(), members.getOldPeersList().stream())
                .anyMatch(it -> it.getId().toStringUtf8().equals(nodeId));
    }

    private static RaftConfigurationProto newestMembers(GroupFolder data) throws IOException {
        LogEntryProto newest = Files.exists(data.configuration())
                ? ConfigurationFile.parse(data.configuration(), Files.readAllBytes(data.configuration()))
                : LogEntryProto.getDefaultInstance();
        for (SegmentFile file : SegmentFile.in(data.current())) {
            SegmentBytes bytes = LogCheck.read(file);
            for (Optional<LogRecord> next = bytes.recordAt(SegmentBytes.headerLength());
                    next.isPresent();
                    next = bytes.recordAt(next.get().end())) {
                LogEntryProto entry = bytes.entryOf(next.get());
                if (entry.hasConfigurationEntry() && entry.getIndex() >= newest.getIndex()) {
                    newest = entry;
                }
            }
        }
        return newest.getConfigurationEntry();
    }

    /**
     * Deletes hidden data. This is safe if this node is not a member, because the members have all committed entries.
     */
    public void delete() throws IOException {
        // After a crash, half of the files would look like damaged data.
        move(hidden, discarded());
        Folders.delete(discarded());
    }

    private Path discarded() {
        return hidden.resolveSibling("unsettled-discarded");
    }

    private static void move(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        Folders.force(to.resolveSibling("."));
        Folders.force(from.resolveSibling("."));
    }
}
