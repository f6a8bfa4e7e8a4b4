package io.holdfast.statemachine.ratis.folder;

import io.holdfast.statemachine.disk.Folders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * The members that came with a snapshot from a leader, in one file for each snapshot. They repair the
 * {@link ConfigurationFile}, which Ratis writes only after it has installed the snapshot, and which the applying thread
 * can write at the same time.
 */
public final class ReceivedMembers {
    private static final String PREFIX = "received-members.";
    private static final Pattern NAME = Pattern.compile(Pattern.quote(PREFIX) + "(\\d{1,18})");

    private ReceivedMembers() {}

    static void save(GroupFolder folder, long snapshotIndex, LogEntryProto members) throws IOException {
        Folders.write(folder.root().resolve(PREFIX + snapshotIndex), members.toByteArray());
    }

    /** Replaces older members by those of the newest snapshot, and deletes the files of earlier snapshots. */
    public static void recover(GroupFolder folder, long snapshotIndex) throws IOException {
        Path file = folder.root().resolve(PREFIX + snapshotIndex);
        if (Files.exists(file)) {
            byte[] members = Files.readAllBytes(file);
            if (needs(folder, ConfigurationFile.parse(file, members).getIndex())) {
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
