package io.holdfast.server.access;

import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ServerConfig;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.logging.ErrorManager;
import java.util.logging.FileHandler;
import java.util.logging.Formatter;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import org.jspecify.annotations.Nullable;

/** The rotating files of the audit log. After a failure, the next line opens them again. Not thread safe. */
final class AuditFile {
    private final ServerConfig config;
    private final Path path;
    private @Nullable FileHandler handler;
    private @Nullable Exception failure;

    AuditFile(ServerConfig config) {
        this.config = config;
        this.path = config.get(ConfigKeys.AUDIT_FILE).orElseThrow();
    }

    /**
     * Opens the newest file.
     *
     * @throws IOException if it cannot be written; the message names its key
     */
    void open() throws IOException {
        handler = newHandler();
    }

    private FileHandler newHandler() throws IOException {
        FileHandler opened;
        try {
            opened = new FileHandler(
                    path.toString().replace("%", "%%") + ".%g",
                    config.get(ConfigKeys.AUDIT_MAX_BYTES).intValue(),
                    config.get(ConfigKeys.AUDIT_KEEP),
                    true);
            opened.setEncoding("UTF-8");
        } catch (IOException e) {
            throw cannotWrite(e);
        }
        opened.setFormatter(new Formatter() {
            @Override
            public String format(LogRecord line) {
                return line.getMessage() + "\n";
            }
        });
        // Otherwise the handler would only print its first failure to stderr.
        opened.setErrorManager(new ErrorManager() {
            @Override
            public synchronized void error(@Nullable String message, Exception e, int code) {
                failure = e;
            }
        });
        if (endsWithinLine()) {
            opened.publish(new LogRecord(Level.INFO, ""));
        }
        return opened;
    }

    /** A full disk can have taken a part of the last line. The next one must not continue it. */
    private boolean endsWithinLine() {
        try (RandomAccessFile newest = new RandomAccessFile(path + ".0", "r")) {
            if (newest.length() == 0) {
                return false;
            }
            newest.seek(newest.length() - 1);
            return newest.read() != '\n';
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
        failure = null;
        if (handler == null) {
            handler = newHandler();
        }
        handler.publish(new LogRecord(Level.INFO, line));
        Exception failed = failure;
        if (failed != null) {
            close();
            throw cannotWrite(failed);
        }
    }

    private IOException cannotWrite(Exception cause) {
        return new IOException("audit.file: cannot write " + path + ": " + cause.getMessage(), cause);
    }

    void close() {
        if (handler != null) {
            handler.close();
            handler = null;
        }
    }
}
