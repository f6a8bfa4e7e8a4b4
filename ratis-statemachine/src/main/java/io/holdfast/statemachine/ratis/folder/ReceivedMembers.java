package io.holdfast.statemachine.ratis.folder;

import io.holdfast.statemachine.disk.Folders;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * The members that came with the last snapshot from a leader. Ratis installs a snapshot first, and saves its members
 * afterwards. After a crash in between, the next start takes them from this file.
 *
 * <p>The file has the log index of the snapshot in eight bytes, and then the content for the {@link ConfigurationFile}.
 */
final class ReceivedMembers {
    private static final String FILE = "received-members";

    private ReceivedMembers() {}

    static void save(GroupFolder folder, long snapshotIndex, LogEntryProto members) throws IOException {
        byte[] entry = members.toByteArray();
        Folders.write(
                folder.root().resolve(FILE),
                ByteBuffer.allocate(Long.BYTES + entry.length)
                        .putLong(snapshotIndex)
                        .put(entry)
                        .array());
    }

    /** Replaces older members if the saved ones belong to this snapshot, which is the newest. Then deletes the file. */
    static void recover(GroupFolder folder, long snapshotIndex) throws IOException {
        Path file = folder.root().resolve(FILE);
        if (Files.notExists(file)) {
            return;
        }
        byte[] bytes = Files.readAllBytes(file);
        if (bytes.length > Long.BYTES && ByteBuffer.wrap(bytes).getLong() == snapshotIndex) {
            byte[] entry = Arrays.copyOfRange(bytes, Long.BYTES, bytes.length);
            long received = ConfigurationFile.parse(file, entry).getIndex();
            long present = ConfigurationFile.index(folder.configuration());
            // MetaGuard repairs or refuses a file that cannot be read.
            if (Files.notExists(folder.configuration()) || (present >= 0 && present < received)) {
                Folders.write(folder.configuration(), entry);
            }
        }
        Files.delete(file);
    }
}
