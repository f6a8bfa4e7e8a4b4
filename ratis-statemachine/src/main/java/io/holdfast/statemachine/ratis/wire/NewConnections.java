package io.holdfast.statemachine.ratis.wire;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.util.IOUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts the connections of the Raft port, greets them, and keeps them until they have sent their first four bytes.
 * One thread does this for all of them, so that silent connections cost little, even if a program opens hundreds each
 * second. Any thread can call {@link #close}.
 *
 * <p>When the limit is reached, a new connection replaces the oldest one.
 */
final class NewConnections implements Closeable {
    /** A node sends its first request right after it has connected. */
    static final Duration FIRST_REQUEST = Duration.ofSeconds(10);

    private static final Logger LOG = LoggerFactory.getLogger(NewConnections.class);

    private static final Duration PAUSE = Duration.ofMillis(10);

    /** Receives the connections. It is called on the thread that accepts them, and must not block. */
    interface Receiver {
        /** Receives a connection in blocking mode, and its first four bytes, which have already been read. */
        void started(SocketChannel channel, int firstBytes);

        /** Reports a connection that is closed to make room for a new one. */
        void replaced(SocketChannel channel);

        /** Reports that a connection is closed because it has not sent four bytes in time. */
        void timedOut();
    }

    private record WaitingConnection(long deadlineNanos, ByteBuffer firstBytes) {}

    private final ServerSocketChannel port;
    private final Selector selector;
    private final int limit;
    private final Receiver receiver;
    private final Thread thread =
            Thread.ofPlatform().daemon().name("holdfast-raft-port").unstarted(this::run);

    /** Oldest first. */
    private final SequencedMap<SocketChannel, WaitingConnection> waiting = new LinkedHashMap<>();

    private volatile boolean isClosed;

    private NewConnections(ServerSocketChannel port, Selector selector, int limit, Receiver receiver) {
        this.port = port;
        this.selector = selector;
        this.limit = limit;
        this.receiver = receiver;
    }

    /**
     * Starts to listen.
     *
     * @param limit the maximum number of connections that have not sent four bytes yet
     * @throws IOException if the address cannot be used
     */
    static NewConnections listen(InetSocketAddress address, int limit, Receiver receiver) throws IOException {
        ServerSocketChannel port = ServerSocketChannel.open();
        try {
            port.bind(address, limit).configureBlocking(false);
            NewConnections connections = new NewConnections(port, Selector.open(), limit, receiver);
            port.register(connections.selector, SelectionKey.OP_ACCEPT);
            connections.thread.start();
            return connections;
        } catch (IOException | RuntimeException e) {
            IOUtils.cleanup(LOG, port);
            throw e;
        }
    }

    private void run() {
        try {
            while (!isClosed) {
                try {
                    selector.select(this::handle, closeOverdue());
                } catch (IOException e) {
                    pauseAfter(e);
                }
            }
        } finally {
            waiting.keySet().forEach(channel -> IOUtils.cleanup(LOG, channel));
            IOUtils.cleanup(LOG, port, selector); // the system frees the port only when both are closed
        }
    }

    /** {@return the time until the next connection is overdue, in ms; 0 if there is none} */
    private long closeOverdue() {
        while (!waiting.isEmpty()) {
            long leftNanos = waiting.firstEntry().getValue().deadlineNanos - System.nanoTime();
            if (leftNanos > 0) {
                return TimeUnit.NANOSECONDS.toMillis(leftNanos) + 1;
            }
            receiver.timedOut();
            IOUtils.cleanup(LOG, waiting.pollFirstEntry().getKey());
        }
        return 0;
    }

    private void handle(SelectionKey key) {
        if (key.channel() instanceof SocketChannel channel) {
            read(key, channel);
            return;
        }
        try {
            // Accepts only one in each round. Otherwise many new connections could replace one whose bytes have
            // arrived.
            SocketChannel accepted = port.accept();
            if (accepted != null) {
                greet(accepted);
            }
        } catch (IOException e) {
            pauseAfter(e);
        }
    }

    private void greet(SocketChannel channel) {
        if (waiting.size() >= limit) {
            SocketChannel oldest = waiting.pollFirstEntry().getKey();
            receiver.replaced(oldest);
            IOUtils.cleanup(LOG, oldest);
        }
        try {
            channel.configureBlocking(false);
            channel.write(ByteBuffer.wrap(PeerConnection.GREETING)); // the buffer of a new socket has room for it
            channel.register(selector, SelectionKey.OP_READ);
            waiting.put(
                    channel,
                    new WaitingConnection(
                            System.nanoTime() + FIRST_REQUEST.toNanos(), ByteBuffer.allocate(Integer.BYTES)));
        } catch (IOException e) {
            LOG.debug("A connection has ended", e);
            IOUtils.cleanup(LOG, channel);
        }
    }

    private void read(SelectionKey key, SocketChannel channel) {
        WaitingConnection connection = waiting.get(channel);
        if (connection == null) {
            return; // it was replaced in this round
        }
        try {
            if (channel.read(connection.firstBytes) < 0) {
                drop(channel);
            } else if (!connection.firstBytes.hasRemaining()) {
                key.cancel();
                channel.configureBlocking(true);
                waiting.remove(channel);
                receiver.started(channel, connection.firstBytes.getInt(0));
            }
        } catch (IOException e) {
            LOG.debug("A connection has ended", e);
            drop(channel);
        }
    }

    private void drop(SocketChannel channel) {
        waiting.remove(channel);
        IOUtils.cleanup(LOG, channel);
    }

    private static void pauseAfter(IOException failure) {
        LOG.debug("No connection was accepted", failure);
        LockSupport.parkNanos(PAUSE.toNanos()); // the process can have too many open files
    }

    /**
     * Closes the connections that wait here and frees the port. The receiver is not called afterwards, unless this
     * thread is interrupted.
     */
    @Override
    public void close() {
        isClosed = true;
        selector.wakeup();
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
