package io.holdfast.server.output;

import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/**
 * An output whose callers never wait for its reader. A thread of its own writes; what does not fit into the queue is
 * dropped and counted. Each call is written or dropped as a whole, so lines stay complete. Thread safe.
 */
final class QueuedOutput extends OutputStream {
    /** A write that takes longer shows that the reader has stopped. */
    private static final Duration STALLED = Duration.ofMillis(500);

    private final OutputStream target;
    private final int maxBytes;

    // This object's lock guards the fields below. The first element of the queue is being written.
    private final Queue<byte[]> queue = new ArrayDeque<>();
    private int bytes;
    private long writingSinceNanos;
    private long lostLines;
    private boolean hasFailed;
    private boolean isExiting;

    private QueuedOutput(OutputStream target, int maxBytes) {
        this.target = target;
        this.maxBytes = maxBytes;
    }

    /** {@return an output with a queue of this size, and a thread of this name} */
    static QueuedOutput start(OutputStream target, int maxBytes, String threadName) {
        QueuedOutput output = new QueuedOutput(target, maxBytes);
        Thread.ofPlatform().name(threadName).daemon().start(output::run);
        return output;
    }

    @Override
    public void write(int b) {
        write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public synchronized void write(byte[] from, int offset, int length) {
        byte[] text = Arrays.copyOfRange(from, offset, offset + length);
        if (length > maxBytes - bytes) {
            lostLines += linesOf(text);
            return;
        }
        if (queue.isEmpty()) {
            writingSinceNanos = System.nanoTime();
        }
        queue.add(text);
        bytes += length;
        notifyAll();
        if (isExiting) {
            awaitWritten();
        }
    }

    private static int linesOf(byte[] text) {
        int lines = 0;
        for (byte b : text) {
            lines += b == '\n' ? 1 : 0;
        }
        return lines;
    }

    private void run() {
        try {
            while (!Thread.currentThread().isInterrupted()) {
                byte[] text = next();
                try {
                    target.write(text);
                    written(true);
                } catch (IOException e) {
                    written(false); // the reader has gone, or the disk is full
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized byte[] next() throws InterruptedException {
        while (queue.isEmpty()) {
            wait();
        }
        return queue.element();
    }

    private synchronized void written(boolean isDone) {
        byte[] text = queue.remove();
        bytes -= text.length;
        lostLines += isDone ? 0 : linesOf(text);
        hasFailed = !isDone;
        writingSinceNanos = System.nanoTime();
        notifyAll();
    }

    /** Waits until all is written, unless the reader has stopped. Later writes wait too, because the process ends. */
    synchronized void beforeExit() {
        isExiting = true;
        awaitWritten();
    }

    private void awaitWritten() {
        long end = System.nanoTime() + 2 * STALLED.toNanos();
        try {
            while (!queue.isEmpty() && blocked().compareTo(STALLED) < 0 && System.nanoTime() - end < 0) {
                TimeUnit.NANOSECONDS.timedWait(this, STALLED.minus(blocked()).toNanos());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** {@return for how long the present write has waited; zero if there is none} */
    synchronized Duration blocked() {
        return queue.isEmpty() ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - writingSinceNanos);
    }

    /** {@return whether the queue is empty, and the last write has succeeded} */
    synchronized boolean isCaughtUp() {
        return queue.isEmpty() && !hasFailed;
    }

    synchronized long lostLines() {
        return lostLines;
    }
}
