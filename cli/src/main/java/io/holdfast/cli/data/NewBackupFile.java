package io.holdfast.cli.data;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.process.SecretFiles;
import io.holdfast.client.BackupInfo;
import io.holdfast.server.backup.BackupManifest;
import io.holdfast.server.backup.BackupReader;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Objects;

/**
 * The file that a backup is written to. It gets its name only when the backup in it is complete and verified.
 *
 * @param file an absolute path
 * @param isForced whether it may replace an existing file
 */
record NewBackupFile(Path file, boolean isForced) {
    private static final int BUFFER_BYTES = 1 << 20;

    /** Sends the bytes of a backup. */
    interface Source {
        BackupInfo send(OutputStream out) throws IOException, InterruptedException;
    }

    /**
     * Checks that a backup can be written to a file, before the backup is made.
     *
     * @throws CommandFailure if it cannot
     */
    static NewBackupFile check(Path file, boolean isForced) {
        NewBackupFile target = new NewBackupFile(file.toAbsolutePath().normalize(), isForced);
        if (!Files.isDirectory(target.folder())) {
            throw CommandFailure.usage(
                    "FILE", target.file + " cannot be written: there is no folder " + target.folder());
        }
        if (Files.isDirectory(target.file)) {
            throw CommandFailure.usage("FILE", target.file + " is a folder");
        }
        target.requireFree();
        return target;
    }

    private void requireFree() {
        if (!isForced && Files.exists(file)) {
            throw CommandFailure.usage("FILE", file + " exists already; --force replaces it");
        }
    }

    Path folder() {
        return Objects.requireNonNull(file.getParent(), "an absolute file is in a folder");
    }

    /** {@return the file that contains the backup until it is verified} */
    Path part() {
        return file.resolveSibling(file.getFileName() + ".part");
    }

    /**
     * Writes and verifies a backup, and then gives it its name. An existing file stays unchanged until then.
     *
     * @throws CommandFailure if the file cannot be written
     */
    BackupInfo write(Source source) throws InterruptedException {
        try {
            BackupInfo info = receive(source);
            BackupManifest.Facts facts = BackupReader.verify(part()).facts();
            if (facts.index() != info.index() || !facts.digest().equals(info.digest())) {
                throw new IOException("the backup contains another state than the node reported");
            }
            requireFree();
            Files.move(part(), file, StandardCopyOption.ATOMIC_MOVE);
            try (FileChannel channel = FileChannel.open(folder(), StandardOpenOption.READ)) {
                channel.force(true); // makes the new name survive a power failure
            }
            return info;
        } catch (IOException e) {
            throw CommandFailure.usage("FILE", file + " cannot be written: " + e.getMessage());
        } finally {
            deletePart();
        }
    }

    private BackupInfo receive(Source source) throws IOException, InterruptedException {
        Files.deleteIfExists(part()); // of an earlier command that was killed
        SecretFiles.create(part()); // it contains the ids of owners and sessions
        try (FileChannel channel = FileChannel.open(part(), StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS);
                OutputStream out = new BufferedOutputStream(Channels.newOutputStream(channel), BUFFER_BYTES)) {
            BackupInfo info = source.send(out);
            out.flush();
            channel.force(true);
            return info;
        }
    }

    private void deletePart() {
        try {
            Files.deleteIfExists(part());
        } catch (IOException e) {
            Printer.note("holdfast: cannot delete " + part() + ": " + e.getMessage());
        }
    }
}
