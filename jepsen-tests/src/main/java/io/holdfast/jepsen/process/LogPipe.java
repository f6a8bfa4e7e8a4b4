package io.holdfast.jepsen.process;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CompletableFuture;

/**
 * Copies the output of the processes of a node from a pipe to its log, as journald or a container runtime does, and can
 * stop reading. Needs Linux. Thread safe.
 */
public final class LogPipe {
    /** More than a pipe and the buffers of its reader contain, also with pages of 64 KiB. */
    private static final int FILLER_BYTES = 2 << 20;

    private static final int PIECE_BYTES = 8_192;

    private volatile CompletableFuture<Boolean> reading = CompletableFuture.completedFuture(true);
    private volatile CompletableFuture<Boolean> filling = CompletableFuture.completedFuture(true);

    LogPipe() {}

    /** Copies the output of a process until it ends. */
    void copy(Process process, Path log) {
        Thread.ofPlatform().daemon().name("reader of " + log).start(() -> {
            try (InputStream in = process.getInputStream();
                    OutputStream out =
                            Files.newOutputStream(log, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
                byte[] piece = new byte[PIECE_BYTES];
                for (int length = in.read(piece); length >= 0; length = in.read(piece)) {
                    out.write(piece, 0, removeFiller(piece, length));
                    reading.join();
                }
            } catch (IOException e) {
                if (process.isAlive()) { // otherwise the JDK has closed the pipe
                    throw new UncheckedIOException("cannot copy the output of a node to " + log, e);
                }
            }
        });
    }

    /** {@return the length without the zeros} */
    private static int removeFiller(byte[] piece, int length) {
        int kept = 0;
        for (int i = 0; i < length; i++) {
            if (piece[i] != 0) {
                piece[kept++] = piece[i];
            }
        }
        return kept;
    }

    /** Stops reading, and fills the pipe of a process with zeros, as if it had logged for a long time since. */
    public void stall(long pid) {
        reading = new CompletableFuture<>();
        filling = CompletableFuture.supplyAsync(
                () -> fill(Path.of("/proc/" + pid + "/fd/1")),
                Thread.ofPlatform().daemon().name("filler of a log")::start);
    }

    private static boolean fill(Path pipe) {
        try (OutputStream out = Files.newOutputStream(pipe, StandardOpenOption.WRITE)) {
            out.write(new byte[FILLER_BYTES]);
            return true;
        } catch (IOException e) {
            return false; // the process has ended
        }
    }

    /** Continues to read, and returns whether the pipe was full until now. */
    public boolean resume() {
        boolean wasFull = !filling.isDone();
        reading.complete(true);
        return wasFull;
    }
}
