package io.holdfast.statemachine.disk;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Writes files and folders so that they survive a power failure, and deletes folders.
 *
 * <p>A file system stores the name of a file separately from its content. After a power failure a new file can be
 * missing, or a renamed file can have its old name, unless the folder was synced to the disk as well.
 */
public final class Folders {
    private Folders() {}

    /**
     * Syncs the names of the files in a folder to the disk.
     *
     * @param folder the folder
     * @throws IOException if the disk does not confirm
     */
    public static void force(Path folder) throws IOException {
        try (FileChannel channel = FileChannel.open(folder, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    /**
     * Creates a folder and the missing folders above it, and syncs the name of each new one to the disk.
     *
     * @param folder the folder, which can exist already
     * @throws IOException if a folder cannot be created, or the disk does not confirm
     */
    public static void create(Path folder) throws IOException {
        Path existing = existing(folder);
        Files.createDirectories(folder);
        for (Path created = folder.toAbsolutePath();
                created != null && !created.equals(existing);
                created = created.getParent()) {
            force(created.resolveSibling("."));
        }
    }

    /**
     * Removes all permissions of the group and of other users from a file or folder. Follows a link.
     *
     * @param path the file or folder
     * @throws IOException if it has such permissions, and this user may not change them
     */
    public static void makePrivate(Path path) throws IOException {
        Set<PosixFilePermission> permissions = new HashSet<>(Files.getPosixFilePermissions(path));
        if (permissions.retainAll(PosixFilePermissions.fromString("rwx------"))) {
            Files.setPosixFilePermissions(path, permissions);
        }
    }

    /**
     * Replaces a file and syncs it to the disk. After a failure the file has either the old or the new content.
     *
     * @param file the file, which need not exist; no other thread may write it meanwhile
     * @param bytes its new content
     * @throws IOException if writing fails
     */
    public static void write(Path file, byte[] bytes) throws IOException {
        Path draft = file.resolveSibling(file.getFileName() + ".new");
        try (FileChannel channel = FileChannel.open(
                draft, StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.TRUNCATE_EXISTING)) {
            Channels.newOutputStream(channel).write(bytes);
            channel.force(true);
        }
        Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
        force(file.resolveSibling("."));
    }

    /**
     * Deletes a file, or a folder with its content. Does nothing if it does not exist.
     *
     * @param root the file or folder
     * @throws IOException if something cannot be deleted
     */
    public static void delete(Path root) throws IOException {
        if (Files.notExists(root)) {
            return;
        }
        List<Path> all;
        try (Stream<Path> paths = Files.walk(root)) {
            all = paths.sorted(Comparator.reverseOrder()).toList();
        }
        for (Path path : all) {
            Files.delete(path);
        }
    }

    /** {@return this folder if it exists, or else the nearest one above it that does} */
    public static Path existing(Path folder) {
        Path found = folder.toAbsolutePath();
        while (Files.notExists(found) && found.getParent() != null) {
            found = found.getParent();
        }
        return found;
    }
}
