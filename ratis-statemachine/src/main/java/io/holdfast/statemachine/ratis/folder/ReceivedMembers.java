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
public final class ReceivedMembers {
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

    /** Replaces older members if the saved ones belong to this snapshot, which is the newest. */
    public static void recover(GroupFolder folder, long snapshotIndex) throws IOException {
        Path file = folder.root().resolve(FILE);
        if (Files.notExists(file)) {
            return;
        }
        byte[] bytes = Files.readAllBytes(file);
        if (bytes.length > Long.BYTES && ByteBuffer.wrap(bytes).getLong() == snapshotIndex) {
            byte[] entry = Arrays.copyOfRange(bytes, Long.BYTES, bytes.length);
            if (needs(folder, ConfigurationFile.parse(file, entry).getIndex())) {
                Folders.write(folder.configuration(), entry);
            }
        }
    }

    private static boolean needs(GroupFolder folder, long receivedIndex) throws IOException {
        Path file = folder.configuration();
        if (Files.notExists(file) || Files.size(file) == 0) {
            // A full disk leaves an empty file. MetaGuard repairs it if it has later members.
            return MetaSeal.read(folder.root())
                    .flatMap(MetaSeal::configuration)
                    .filter(saved -> saved.index() > receivedIndex)
                    .isEmpty();
        }
        long index = ConfigurationFile.index(file);
        return index >= 0 && index < receivedIndex; // MetaGuard refuses a file that cannot be read
    }
}
