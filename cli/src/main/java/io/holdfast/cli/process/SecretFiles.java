package io.holdfast.cli.process;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;

/** Creates files that only their owner can read. */
public final class SecretFiles {
    private SecretFiles() {}

    /** Creates an empty file with mode 600, or with the usual rights on a file system without modes. */
    public static void create(Path file) throws IOException {
        if (file.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            Files.createFile(file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        } else {
            Files.createFile(file);
        }
    }

    /** Writes a file so that readers see the old text or the new one, but never a part of it. */
    public static void replace(Path file, String text) throws IOException {
        replace(file, text.getBytes(StandardCharsets.UTF_8));
    }

    /** Writes a file as {@link #replace(Path, String)} does. */
    public static void replace(Path file, byte[] content) throws IOException {
        Path draft = file.resolveSibling("." + file.getFileName() + ".new");
        Files.deleteIfExists(draft);
        create(draft);
        Files.write(draft, content, StandardOpenOption.SYNC, StandardOpenOption.WRITE);
        Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }

    /** Replaces a file in one step, because a running program may read it. Keeps its owner and its mode. */
    public static void update(Path file, String text) throws IOException {
        Path draft = file.resolveSibling("." + file.getFileName() + ".new");
        Files.copy(file, draft, StandardCopyOption.COPY_ATTRIBUTES, StandardCopyOption.REPLACE_EXISTING);
        boolean wasReadOnly = !Files.isWritable(draft) && draft.toFile().setWritable(true);
        Files.writeString(
                draft,
                text,
                StandardCharsets.ISO_8859_1,
                StandardOpenOption.TRUNCATE_EXISTING,
                StandardOpenOption.SYNC);
        if (wasReadOnly && !draft.toFile().setWritable(false)) {
            throw new IOException("cannot make " + draft + " read-only");
        }
        Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }
}
