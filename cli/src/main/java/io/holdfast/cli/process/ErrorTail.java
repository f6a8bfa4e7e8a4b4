package io.holdfast.cli.process;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.cli.output.Printer;
import java.io.PrintStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;

/** Copies the stderr of a command from a pipe to the stderr of this process, and keeps its end. */
final class ErrorTail {
    private static final int MAX_BYTES = 2_048;
    private static final int BUFFER_BYTES = 65_536;

    /**
     * After the job has ended, {@link #finish} stops waiting if no output arrives for this long. It cannot wait until
     * the pipe is closed, because a server that the job has started can keep the pipe open.
     */
    private static final Duration SILENCE = Duration.ofMillis(200);

    /**
     * After the job has ended, {@link #finish} waits for at most this many further bytes. A pipe holds no more than
     * that, so any later output comes from a server that the job has started.
     */
    private static final int MAX_PIPE_BYTES = 1 << 20;

    private final int writeEnd;
    private final Thread copying;

    // Written by the thread that copies.
    private volatile byte[] tail = new byte[0];
    private volatile long copied;
    private volatile boolean isWriting;

    private ErrorTail(int readEnd, int writeEnd) {
        PrintStream out = Printer.err();
        this.writeEnd = writeEnd;
        this.copying = Thread.ofPlatform().daemon().name("holdfast-stderr").start(() -> copy(readEnd, out));
    }

    /**
     * {@return a tail with a new pipe; empty if the pipe cannot be created} The job then still runs, but its stderr is
     * not recorded.
     */
    static Optional<ErrorTail> open() {
        MemorySegment ends = Arena.ofAuto().allocate(JAVA_INT, 2);
        return Libc.call("pipe", ends.address()) == 0
                ? Optional.of(new ErrorTail(Libc.intIn(ends), Libc.intIn(ends.asSlice(Integer.BYTES))))
                : Optional.empty();
    }

    /** {@return the descriptor that becomes the stderr of the command} */
    int writeEnd() {
        return writeEnd;
    }

    /** {@return the last 2 KiB as text} The job must be over. Waits until all its output is copied. */
    String finish() throws InterruptedException {
        Libc.call("close", writeEnd);
        long limit = copied + MAX_PIPE_BYTES;
        long before;
        do {
            before = copied;
        } while (!copying.join(SILENCE) && (isWriting || copied > before) && copied < limit);
        // Decoding replaces each invalid byte with a character that takes three bytes in UTF-8, so the text can grow.
        // Cut it to the limit again, at the start of a character.
        byte[] text = new String(tail, UTF_8).getBytes(UTF_8);
        int from = Math.max(0, text.length - MAX_BYTES);
        while (from < text.length && (text[from] & 0xc0) == 0x80) {
            from++;
        }
        return new String(text, from, text.length - from, UTF_8);
    }

    private void copy(int readEnd, PrintStream out) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment buffer = arena.allocate(BUFFER_BYTES);
            // Only a signal can make the call fail, and the handlers of the JVM restart it.
            for (int count; (count = Libc.call("read", readEnd, buffer.address(), BUFFER_BYTES)) > 0; ) {
                isWriting = true;
                byte[] before = tail;
                byte[] all = Arrays.copyOf(before, before.length + count);
                MemorySegment.copy(buffer, JAVA_BYTE, 0, all, before.length, count);
                tail = Arrays.copyOfRange(all, Math.max(0, all.length - MAX_BYTES), all.length);
                out.write(all, before.length, count);
                long sum = copied + count;
                copied = sum;
                isWriting = false;
            }
        }
        Libc.call("close", readEnd);
    }
}
