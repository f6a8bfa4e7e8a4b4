package io.holdfast.statemachine.ratis.folder;

import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.ratis.folder.MetaSeal.Fingerprint;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the list of members that arrives with a snapshot from a leader, in one file for each snapshot. The list is
 * saved before the snapshot is installed. The applying thread copies the list to the {@link ConfigurationFile} when it
 * loads the snapshot. If the node crashes before that, the next start copies the list.
 */
public final class ReceivedMembers {
    private static final Logger LOG = LoggerFactory.getLogger(ReceivedMembers.class);

    private static final String PREFIX = "received-members.";
    private static final Pattern NAME = Pattern.compile(Pattern.quote(PREFIX) + "(\\d{1,18})");

    private ReceivedMembers() {}

    static void save(GroupFolder folder, long snapshotIndex, LogEntryProto members) throws IOException {
        Folders.write(folder.root().resolve(PREFIX + snapshotIndex), withChecksum(members.toByteArray()));
    }

    private static byte[] withChecksum(byte[] entry) {
        return ByteBuffer.allocate(entry.length + Long.BYTES)
                .put(entry)
                .putLong(Fingerprint.checksum(entry))
                .array();
    }

    private static byte[] read(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        byte[] entry = Arrays.copyOf(bytes, Math.max(0, bytes.length - Long.BYTES));
        if (!Arrays.equals(bytes, withChecksum(entry))) {
            throw new DamagedDataException(file, -1, "the content does not match its checksum");
        }
        return entry;
    }

    /** Replaces older members by those of the newest snapshot, and deletes the files of earlier snapshots. */
    public static void recover(GroupFolder folder, long snapshotIndex) throws IOException {
        Path file = folder.root().resolve(PREFIX + snapshotIndex);
        if (Files.exists(file)) {
            byte[] members = read(file);
            if (needs(folder, ConfigurationFile.parse(file, members).getIndex())) {
                LOG.info(
                        "Saving the members of the snapshot at log index {} in {}",
                        snapshotIndex,
                        folder.configuration());
                Folders.write(folder.configuration(), members);
            }
        }
        try (Stream<Path> files = Files.list(folder.root())) {
            for (Path other : files.toList()) {
                Matcher name = NAME.matcher(other.getFileName().toString());
                if (name.matches() && Long.parseLong(name.group(1)) < snapshotIndex) {
                    Files.delete(other);
                }
            }
        }
    }

    private static boolean needs(GroupFolder folder, long receivedIndex) throws IOException {
        long index = ConfigurationFile.index(folder.configuration());
        if (index >= 0) {
            return index < receivedIndex;
        }
        // The file cannot be read. If it had later members, MetaGuard repairs or refuses it.
        return MetaSeal.read(folder.root())
                .flatMap(MetaSeal::configuration)
                .filter(saved -> saved.index() > receivedIndex)
                .isEmpty();
    }
}
