package io.holdfast.server.backup;

import io.holdfast.statemachine.disk.Folders;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The folder in which a node keeps its own backups. Only one thread may add to it.
 *
 * <p>The name of a backup contains its time, the start of the cluster id, and its log index. Old backups are chosen for
 * deletion by their log index, not by their time. Therefore neither a wrong clock nor an empty cluster that was started
 * by mistake causes the last good backup to be deleted.
 */
public final class BackupFolder {
    private static final int ID_DIGITS = 12;
    private static final Pattern NAME = Pattern.compile("(\\d{8}T\\d{6}Z)-([0-9a-f]{12})-(\\d{1,18})\\.zip");
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);
    private static final String DRAFT = ".unfinished";

    /**
     * How long after a restore the backups from before that restore are kept. An operator can notice days later that
     * the restore has used the wrong state, and then needs those backups.
     */
    private static final Duration KEEP_EARLIER_EPOCHS = Duration.ofDays(30);

    private final Path folder;
    private final int keep;
    private final long reserveBytes;

    private record Stored(Path file, Instant time, String cluster, long index) {}

    /**
     * Describes a folder, which need not exist yet.
     *
     * @param keep how many backups of one cluster stay
     * @param reserveBytes the space that must stay free on its disk
     */
    public BackupFolder(Path folder, int keep, long reserveBytes) {
        this.folder = folder;
        this.keep = keep;
        this.reserveBytes = reserveBytes;
    }

    /** {@return the highest log index of a backup of any cluster in a folder; 0 if it has none} */
    public static long highestIndexIn(Path folder) throws IOException {
        return list(folder).stream().mapToLong(Stored::index).max().orElse(0);
    }

    /** {@return the backups of all clusters in a folder that end after a log index, beginning with the highest} */
    static List<Path> filesIn(Path folder, long afterIndex) throws IOException {
        return list(folder).stream()
                .filter(it -> it.index() > afterIndex)
                .sorted(Comparator.comparingLong(Stored::index).reversed())
                .map(Stored::file)
                .toList();
    }

    /** {@return when the newest backup of a cluster was made} */
    Optional<Instant> newest(String clusterId) throws IOException {
        return of(clusterId).stream().map(Stored::time).reduce((older, newer) -> newer);
    }

    /**
     * Writes and verifies a backup, and then deletes those that exceed the limit.
     *
     * @param snapshot the folder with the files that the manifest names
     */
    public void add(String clusterId, BackupManifest manifest, Path snapshot) throws IOException {
        if (Files.notExists(folder)) {
            Folders.create(folder);
            Folders.makePrivate(folder);
        }
        Path draft = folder.resolve(DRAFT);
        Path file = folder.resolve(TIME.format(manifest.createdAt()) + "-" + clusterId.substring(0, ID_DIGITS) + "-"
                + manifest.facts().index() + ".zip");
        Files.deleteIfExists(draft);
        List<Stored> earlier = new ArrayList<>(of(clusterId));
        earlier.removeIf(it -> it.file().equals(file));
        makeRoom(earlier, manifest.contentBytes());
        try {
            write(draft, manifest, snapshot);
            var unused = BackupReader.verify(draft);
            Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
            Folders.force(folder);
        } finally {
            Files.deleteIfExists(draft);
        }
        if (earlier.size() + 1 >= keep) {
            deleteEarlierEpochs(clusterId, manifest);
        }
        while (earlier.size() >= keep) {
            Files.deleteIfExists(earlier.removeFirst().file());
        }
    }

    /**
     * Deletes the backups of earlier clusters, if this cluster was restored more than {@link #KEEP_EARLIER_EPOCHS} ago.
     * The time of the restore is derived from the log index. A cluster that started empty has too low an index to count
     * as restored, so it never deletes the backups of another cluster.
     */
    private void deleteEarlierEpochs(String clusterId, BackupManifest newest) throws IOException {
        long index = newest.facts().index();
        Instant restored = Instant.ofEpochSecond(RestoreEpoch.ofCluster(index));
        if (RestoreEpoch.isOfRestore(index, newest.createdAt())
                && restored.plus(KEEP_EARLIER_EPOCHS).isBefore(newest.createdAt())) {
            for (Stored it : list(folder)) {
                if (!clusterId.startsWith(it.cluster()) && it.index() < index) {
                    Files.deleteIfExists(it.file());
                }
            }
        }
    }

    /** Gives up older backups if that makes enough room, but never the newest. */
    private void makeRoom(List<Stored> earlier, long bytes) throws IOException {
        long free = Files.getFileStore(folder).getUsableSpace();
        long missing = bytes + reserveBytes - free;
        int count = 0;
        while (missing > 0 && count < earlier.size() - 1) {
            missing -= Files.size(earlier.get(count++).file());
        }
        if (missing > 0) {
            throw new IOException("the disk of " + folder + " has " + (free >> 20) + " MiB free, but a backup needs "
                    + Math.ceilDiv(bytes, 1 << 20) + " MiB and leaves " + (reserveBytes >> 20) + " MiB to the node");
        }
        for (int i = 0; i < count; i++) {
            Files.deleteIfExists(earlier.removeFirst().file());
        }
    }

    private static void write(Path draft, BackupManifest manifest, Path snapshot) throws IOException {
        try (FileChannel channel = FileChannel.open(draft, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
                OutputStream out = new BufferedOutputStream(Channels.newOutputStream(channel))) {
            Folders.makePrivate(draft);
            BackupWriter.write(manifest, snapshot, out);
            channel.force(true);
        }
    }

    private List<Stored> of(String clusterId) throws IOException {
        return list(folder).stream()
                .filter(it -> clusterId.startsWith(it.cluster()))
                .sorted(Comparator.comparingLong(Stored::index).thenComparing(Stored::time))
                .toList();
    }

    private static List<Stored> list(Path folder) throws IOException {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(folder)) {
            return files.flatMap(it -> parse(it).stream()).toList();
        }
    }

    private static Optional<Stored> parse(Path file) {
        Matcher name = NAME.matcher(String.valueOf(file.getFileName()));
        try {
            return name.matches()
                    ? Optional.of(new Stored(
                            file,
                            TIME.parse(name.group(1), Instant::from),
                            name.group(2),
                            Long.parseLong(name.group(3))))
                    : Optional.empty();
        } catch (DateTimeParseException e) {
            return Optional.empty(); // the file of somebody else
        }
    }
}
