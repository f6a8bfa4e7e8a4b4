package io.holdfast.jepsen.wire;

import com.google.common.net.HostAndPort;
import com.google.protobuf.ByteString;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/**
 * One connection that sends requests without waiting for their answers. It counts the answers and keeps only the
 * beginning of the last one, so that a load costs the harness less than it costs the node.
 *
 * <p>One thread sends. A thread of the connection reads.
 */
public abstract class PipelinedConnection implements AutoCloseable {
    /** So many bytes of an answer are kept. */
    static final int KEPT_BYTES = 512;

    private static final int CONNECT_MILLIS = 10_000;

    /** Small, so that thousands of connections leave the machine memory for its other sockets. */
    private static final int SOCKET_BUFFER_BYTES = 128 << 10;

    /** The TCP socket. Closing it also ends TLS, without the closing message that could block. */
    private final Socket socket = new Socket();

    private final Traffic traffic;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private DataOutputStream output = new DataOutputStream(OutputStream.nullOutputStream());
    private long sent;

    // Written with the lock.
    private long answered;
    private final LongAdder refused = new LongAdder();
    private volatile boolean isLastRefused;
    private volatile ByteString last = ByteString.EMPTY;
    private volatile boolean isDeaf;

    /**
     * The sums of several connections.
     *
     * @param answers answers that were no errors
     * @param refusals errors
     * @param bytes received bytes
     * @param closings connections that the node has closed
     */
    public record Traffic(LongAdder answers, LongAdder refusals, LongAdder bytes, LongAdder closings) {
        /** Starts at zero. */
        public Traffic() {
            this(new LongAdder(), new LongAdder(), new LongAdder(), new LongAdder());
        }
    }

    PipelinedConnection(Traffic traffic) {
        this.traffic = traffic;
    }

    /** Sends what the protocol needs before the first request. */
    abstract void greet(WireCredentials credentials, Duration timeout) throws IOException;

    /** {@return the protocols that the TLS handshake offers} */
    List<String> applicationProtocols() {
        return List.of();
    }

    /** Writes one request to {@link #output()}. */
    void write(WireRequest request) throws IOException {
        request.bytes().writeTo(output);
    }

    final void flush() throws IOException {
        output.flush();
    }

    /** Reads one frame or reply, and calls {@link #answer} if it completes an answer. */
    abstract void read(DataInputStream input) throws IOException;

    final DataOutputStream output() {
        return output;
    }

    /** Connects to host:port. Closes the connection if that fails. */
    public final void connect(String address, WireCredentials credentials, Duration timeout) throws IOException {
        HostAndPort to = HostAndPort.fromString(address);
        try {
            socket.setTcpNoDelay(true);
            socket.setReceiveBufferSize(SOCKET_BUFFER_BYTES);
            socket.setSendBufferSize(SOCKET_BUFFER_BYTES);
            socket.connect(new InetSocketAddress(to.getHost(), to.getPort()), CONNECT_MILLIS);
            Socket transport = credentials.tls().isPresent()
                    ? credentials.tls().get().secure(socket, applicationProtocols(), timeout)
                    : socket;
            output = new DataOutputStream(new BufferedOutputStream(transport.getOutputStream()));
            InputStream input = transport.getInputStream();
            // Virtual threads take no turns, so those of a load would delay the answers for a quiet client.
            Thread.Builder reader = Thread.currentThread().isVirtual()
                    ? Thread.ofVirtual()
                    : Thread.ofPlatform().daemon();
            var unused = reader.start(() -> readAll(input));
            greet(credentials, timeout);
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    private void readAll(InputStream source) {
        InputStream counted = new FilterInputStream(source) {
            @Override
            public int read(byte[] buffer, int offset, int length) throws IOException {
                if (isDeaf) {
                    await(() -> false, Duration.ofDays(1));
                }
                int count = source.read(buffer, offset, length);
                traffic.bytes().add(Math.max(0, count));
                return count;
            }

            @Override
            public long skip(long count) throws IOException {
                return Math.max(0, read(new byte[(int) Math.min(count, 32 << 10)]));
            }
        };
        DataInputStream input = new DataInputStream(new BufferedInputStream(counted, 16 << 10));
        try {
            while (isOpen()) {
                read(input);
            }
        } catch (IOException e) {
            traffic.closings().add(isOpen() ? 1 : 0);
        } finally {
            close();
        }
    }

    /** {@return the first bytes of so many; the others are skipped} */
    static ByteString beginning(DataInputStream input, int length) throws IOException {
        byte[] kept = new byte[Math.min(length, KEPT_BYTES)];
        input.readFully(kept);
        input.skipNBytes(length - kept.length);
        return ByteString.copyFrom(kept);
    }

    /** {@return a line of ASCII text without its end} */
    static String textLine(DataInputStream input) throws IOException {
        StringBuilder line = new StringBuilder();
        for (byte next = input.readByte(); next != '\n'; next = input.readByte()) {
            line.append((char) (next & 0xff));
        }
        return line.toString().strip();
    }

    final void answer(boolean isRefusal, ByteString beginning) {
        (isRefusal ? traffic.refusals() : traffic.answers()).increment();
        change(() -> {
            last = beginning;
            isLastRefused = isRefusal;
            refused.add(isRefusal ? 1 : 0);
            answered++;
        });
    }

    /** Changes state for which a thread may wait. */
    final void change(Runnable change) {
        lock.lock();
        try {
            change.run();
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Waits for a condition. Throws if the connection is closed or the time is over first. */
    final void await(BooleanSupplier condition, Duration timeout) throws IOException {
        long deadline = System.nanoTime() + timeout.toNanos();
        lock.lock();
        try {
            while (!condition.getAsBoolean()) {
                if (!isOpen()) {
                    throw new IOException("the connection was closed");
                }
                if (!changed.await(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) {
                    throw new IOException("no answer within " + timeout.toSeconds() + " s");
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        } finally {
            lock.unlock();
        }
    }

    /** Sends requests. Blocks while the node does not read. */
    public final void send(List<WireRequest> requests) throws IOException {
        for (WireRequest request : requests) {
            write(request);
            sent++;
        }
        flush();
    }

    /** Waits until each request has an answer. */
    public final void awaitAnswers(Duration timeout) throws IOException {
        await(() -> answered >= sent, timeout);
    }

    /** {@return the beginning of the answer to one request; throws if it is an error} */
    public final ByteString call(WireRequest request, Duration timeout) throws IOException {
        send(List.of(request));
        awaitAnswers(timeout);
        if (isLastRefused) {
            throw new IOException("refused: " + last.toStringUtf8().replaceAll("[^ -~]+", " "));
        }
        return last;
    }

    /** {@return how many answers were errors} */
    public final long refusals() {
        return refused.sum();
    }

    /** Returns when the connection is closed, or when the time is over. */
    public final void awaitClose(Duration timeout) throws InterruptedException {
        lock.lock();
        try {
            long leftNanos = timeout.toNanos();
            while (isOpen() && leftNanos > 0) {
                leftNanos = changed.awaitNanos(leftNanos);
            }
        } finally {
            lock.unlock();
        }
    }

    /** Stops reading for good, as a frozen client does. */
    public final void stopReading() {
        isDeaf = true;
    }

    /** {@return whether neither side is known to have closed the connection} */
    public final boolean isOpen() {
        return !socket.isClosed();
    }

    @Override
    public final void close() {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        change(() -> {});
    }
}
