package io.holdfast.server.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.statemachine.disk.Folders;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The rotating files of the audit log, which only the user of the node can read. After a failure, the next line opens
 * them again. Not thread safe.
 */
final class AuditFile {
    private static final Logger LOG = LoggerFactory.getLogger(AuditFile.class);

    private final Path path;
    private final long maxBytes;
    private final int keep;
    private @Nullable FileChannel newest;

    AuditFile(ServerConfig config) {
        this.path = config.get(ConfigKeys.AUDIT_FILE).orElseThrow();
        this.maxBytes = config.get(ConfigKeys.AUDIT_MAX_BYTES);
        this.keep = config.get(ConfigKeys.AUDIT_KEEP);
    }

    /**
     * Opens the newest file, and closes all files to other users.
     *
     * @throws IOException if it cannot be written; the message names its key
     */
    void open() throws IOException {
        try {
            for (int number = 0; number < keep; number++) {
                if (Files.isRegularFile(file(number))) {
                    Folders.makePrivate(file(number));
                }
            }
            var unused = channel();
        } catch (IOException e) {
            throw cannotWrite(e);
        }
    }

    private Path file(int number) {
        return Path.of(path + "." + number);
    }

    private FileChannel channel() throws IOException {
        if (newest == null) {
            newest = FileChannel.open(
                    file(0),
                    Set.of(StandardOpenOption.CREATE, StandardOpenOption.APPEND),
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
            if (endsWithinLine()) {
                write(newest, "\n");
            }
        }
        return newest;
    }

    /** A full disk can have taken a part of the last line. The next one must not continue it. */
    private boolean endsWithinLine() {
        try (RandomAccessFile file = new RandomAccessFile(file(0).toFile(), "r")) {
            if (file.length() == 0) {
                return false;
            }
            file.seek(file.length() - 1);
            return file.read() != '\n';
        } catch (IOException e) {
            return false; // the next write shows whether the file can be used
        }
    }

    /**
     * Writes a line.
     *
     * @throws IOException if it is not in the file; the message names its key
     */
    void append(String line) throws IOException {
        try {
            if (channel().size() >= maxBytes) {
                rotate();
            }
            write(channel(), line + "\n");
        } catch (IOException e) {
            throw cannotWrite(e);
        }
    }

    private static void write(FileChannel channel, String text) throws IOException {
        Channels.newOutputStream(channel).write(text.getBytes(UTF_8));
    }

    private void rotate() throws IOException {
        close();
        Files.deleteIfExists(file(keep - 1));
        for (int number = keep - 2; number >= 0; number--) {
            if (Files.exists(file(number))) {
                Files.move(file(number), file(number + 1), StandardCopyOption.ATOMIC_MOVE);
            }
        }
    }

    private IOException cannotWrite(IOException cause) {
        close();
        return new IOException("audit.file: cannot write " + path + ": " + cause, cause);
    }

    void close() {
        try {
            if (newest != null) {
                newest.close();
            }
        } catch (IOException e) {
            LOG.debug("The audit log was not closed cleanly", e);
        }
        newest = null;
    }
}
