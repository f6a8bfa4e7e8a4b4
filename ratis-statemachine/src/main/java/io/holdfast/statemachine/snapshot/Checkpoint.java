package io.holdfast.statemachine.snapshot;

import io.holdfast.statemachine.disk.DamagedDataException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * A folder with the complete state of the lock table at one log index, and a manifest with the checksum of each file.
 *
 * <p>The folder never changes, except that Ratis adds an {@code .md5} file for each file that it receives from the
 * leader.
 */
public final class Checkpoint {
    private static final String RATIS_DIGEST = ".md5";
    private static final int BUFFER_BYTES = 128 << 10;

    private final Path folder;
    private final Manifest manifest;

    private Checkpoint(Path folder, Manifest manifest) {
        this.folder = folder;
        this.manifest = manifest;
    }

    /**
     * Opens a checkpoint and reads only its manifest. {@link #verify} checks the other files.
     *
     * @param folder the folder
     * @return the checkpoint
     * @throws DamagedDataException if the manifest is missing or damaged
     * @throws IOException if a newer version wrote the manifest, or it cannot be read
     */
    public static Checkpoint open(Path folder) throws IOException {
        return new Checkpoint(folder.toAbsolutePath(), Manifest.read(folder));
    }

    /**
     * Completes a checkpoint: syncs its files to the disk and writes the manifest. Afterwards the folder can be
     * renamed.
     *
     * @param draft the folder with the files
     * @param cluster name of the cluster
     * @param term term of the last log entry that the state contains
     * @param index log index of that entry
     * @param featureLevel feature level of the state
     * @param previous an earlier checkpoint. Files that both share are not read again
     * @throws FailedSyncException if the disk does not confirm
     * @throws IOException if the folder cannot be written
     */
    static void seal(Path draft, String cluster, long term, long index, int featureLevel, Optional<Checkpoint> previous)
            throws IOException {
        SortedMap<String, Manifest.FileSeal> files = new TreeMap<>();
        for (Path file : list(draft)) {
            files.put(name(file), sync(file, previous));
        }
        byte[] manifest = new Manifest(cluster, term, index, featureLevel, files).bytes();
        Path file = draft.resolve(Manifest.FILE);
        try (FileChannel out = FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            Channels.newOutputStream(out).write(manifest);
            FailedSyncException.force(out, file);
        }
        FailedSyncException.forceFolder(draft);
    }

    private static Manifest.FileSeal sync(Path file, Optional<Checkpoint> previous) throws IOException {
        if (previous.isPresent()) {
            Manifest.FileSeal known = previous.get().manifest.files().get(name(file));
            // A second name of the same file: it was synced and read for the previous checkpoint.
            if (known != null && Files.isSameFile(file, previous.get().folder.resolve(name(file)))) {
                return known;
            }
        }
        return read(file, true);
    }

    /**
     * Reads all files and compares them with the manifest.
     *
     * @throws DamagedDataException if a file is damaged, missing or unknown; the message names it
     * @throws IOException if a file cannot be read
     */
    public void verify() throws IOException {
        for (Map.Entry<String, Manifest.FileSeal> entry : manifest.files().entrySet()) {
            Path file = folder.resolve(entry.getKey());
            if (!Files.isRegularFile(file)) {
                throw new DamagedDataException(file, -1, "the file is missing");
            }
            Manifest.FileSeal found = read(file, false);
            if (!found.equals(entry.getValue())) {
                throw new DamagedDataException(
                        file, -1, "size and checksum are " + found + " instead of " + entry.getValue());
            }
        }
        for (Path file : list(folder)) {
            if (!isKnown(name(file))) {
                throw new DamagedDataException(file, -1, "the file does not belong to the checkpoint");
            }
        }
    }

    /**
     * Syncs a checkpoint that Ratis received from the leader to the disk.
     *
     * @throws FailedSyncException if the disk does not confirm
     * @throws IOException if a file cannot be opened
     */
    void force() throws IOException {
        for (Path file : files()) {
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
                FailedSyncException.force(channel, file);
            }
        }
        FailedSyncException.forceFolder(folder);
        FailedSyncException.forceFolder(folder.resolveSibling("."));
    }

    private boolean isKnown(String name) {
        String file = name.endsWith(RATIS_DIGEST) ? name.substring(0, name.length() - RATIS_DIGEST.length()) : name;
        return file.equals(Manifest.FILE) || manifest.files().containsKey(file);
    }

    private static Manifest.FileSeal read(Path file, boolean force) throws IOException {
        CRC32C crc = new CRC32C();
        ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
        long size = 0;
        try (FileChannel in = FileChannel.open(file, StandardOpenOption.READ)) {
            if (force) {
                FailedSyncException.force(in, file);
            }
            for (int count; (count = in.read(buffer)) >= 0; buffer.clear()) {
                size += count;
                crc.update(buffer.flip());
            }
        }
        return new Manifest.FileSeal(size, (int) crc.getValue());
    }

    private static List<Path> list(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.sorted().toList();
        }
    }

    private static String name(Path file) {
        return file.getFileName().toString();
    }

    /** {@return the folder, as an absolute path} */
    public Path folder() {
        return folder;
    }

    /** {@return name of the cluster} */
    public String cluster() {
        return manifest.cluster();
    }

    /** {@return term of the last log entry that the state contains} */
    public long term() {
        return manifest.term();
    }

    /** {@return log index of the last log entry that the state contains} */
    public long index() {
        return manifest.index();
    }

    /** {@return feature level of the state} */
    public int featureLevel() {
        return manifest.featureLevel();
    }

    /** {@return absolute paths of all files, the manifest last} */
    public List<Path> files() {
        List<Path> files = new ArrayList<>(dataFiles());
        files.add(folder.resolve(Manifest.FILE));
        return files;
    }

    /** {@return absolute paths of all files except the manifest} */
    List<Path> dataFiles() {
        return manifest.files().keySet().stream().map(folder::resolve).toList();
    }

    /** {@return size of all files except the manifest, in bytes} */
    public long bytes() {
        return manifest.files().values().stream()
                .mapToLong(Manifest.FileSeal::size)
                .sum();
    }

    @Override
    public String toString() {
        return folder.toString();
    }
}
