package io.holdfast.statemachine.ratis.wire;

import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import javax.net.ssl.SSLSocket;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerReplyProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.util.IOUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers the requests of other nodes at the Raft port, one after the other, on a thread per connection.
 * {@link NewConnections} accepts the connections. Thread safe.
 *
 * <p>The number of connections is limited. When the limit is reached, a new connection replaces the one that has been
 * silent for the longest time, so that idle connections cannot keep nodes from electing a leader.
 */
final class RaftPortListener implements Closeable {
    /**
     * The port keeps this many connections that have begun a request, and the same number of silent ones. The members
     * of a cluster need far fewer.
     */
    static final int MAX_CONNECTIONS = 256;

    private static final Logger LOG = LoggerFactory.getLogger(RaftPortListener.class);

    private static final Duration WARNING_INTERVAL = Duration.ofMinutes(1);

    /** The first four bytes of an HTTP/2 client, such as every gRPC client. */
    private static final int HTTP2_PREFACE = 0x50524920; // "PRI "

    /** The first byte of a TLS connection. A request cannot begin with it, because it would be too long. */
    private static final int TLS_HANDSHAKE = 0x16;

    /** A process without the certificate of a member can only ask for the members, which takes about 100 bytes. */
    private static final int MAX_PROBE_BYTES = 4 << 10;

    private static final int MAX_IGNORED_BYTES = 1 << 16;

    private final Function<RaftNettyServerRequestProto, RaftNettyServerReplyProto> handler;
    private final String clientAddress;
    private final PeerTls tls;
    private final RaftPortCounts counts;
    private final Duration deadPeerTimeout;
    private final Set<Connection> connections = ConcurrentHashMap.newKeySet();

    /**
     * Threads are reused, because a program that connects again and again would otherwise start hundreds each second.
     */
    private final ExecutorService threads = Executors.newCachedThreadPool(
            Thread.ofPlatform().daemon().name("holdfast-raft-peer").factory());

    private final AtomicLong warnedOfLimitNanos = new AtomicLong(System.nanoTime() - WARNING_INTERVAL.toNanos());
    private final AtomicLong warnedOfRefusalNanos = new AtomicLong(System.nanoTime() - WARNING_INTERVAL.toNanos());
    private volatile @Nullable NewConnections port;

    /** A connection and when it last sent a request. */
    private static final class Connection {
        private final SocketChannel channel;
        private final ReadDeadline deadline;
        private volatile long lastRequestNanos = System.nanoTime();
        private volatile boolean hasSentRequest;
        private volatile boolean isBeingAnswered;

        private Connection(SocketChannel channel) {
            this.channel = channel;
            this.deadline = new ReadDeadline(channel);
        }
    }

    /**
     * Creates a listener that does not listen yet.
     *
     * @param handler answers a request. It can take some time, and must not throw an exception
     * @param clientAddress the {@code HOST:PORT} for clients, which is sent to a client that connects to this port by
     *     mistake
     * @param tls checks the certificates of other nodes
     * @param counts counts the connections that are closed because of a limit
     * @param deadPeerTimeout after this time without a request, a connection is closed. A node that still runs opens a
     *     new one
     */
    RaftPortListener(
            Function<RaftNettyServerRequestProto, RaftNettyServerReplyProto> handler,
            String clientAddress,
            PeerTls tls,
            RaftPortCounts counts,
            Duration deadPeerTimeout) {
        this.deadPeerTimeout = deadPeerTimeout;
        this.handler = handler;
        this.clientAddress = clientAddress;
        this.tls = tls;
        this.counts = counts;
    }

    /**
     * Starts to listen.
     *
     * @throws IOException if the address cannot be used
     */
    void listen(InetSocketAddress address) throws IOException {
        port = NewConnections.listen(address, MAX_CONNECTIONS, new ConnectionReceiver());
    }

    private final class ConnectionReceiver implements NewConnections.Receiver {
        @Override
        public void started(SocketChannel channel, int firstBytes) {
            Connection connection = new Connection(channel);
            if (connections.size() >= MAX_CONNECTIONS && !makeRoom()) {
                close(connection);
                return;
            }
            connections.add(connection);
            try {
                threads.execute(() -> serve(connection, firstBytes));
            } catch (RejectedExecutionException | OutOfMemoryError e) {
                close(connection); // the listener is closed, or the system allows no more threads
            }
        }

        @Override
        public void replaced(SocketChannel channel) {
            reportLimit(Optional.of(channel));
        }

        @Override
        public void timedOut() {
            counts.tooSlow.increment();
        }
    }

    /**
     * Closes the connection that has been idle longest, preferably one without any request. Fails if all connections
     * wait for a reply.
     */
    private boolean makeRoom() {
        long now = System.nanoTime();
        Optional<Connection> leastUseful = connections.stream()
                .filter(connection -> !connection.isBeingAnswered)
                .min(Comparator.<Connection, Boolean>comparing(connection -> connection.hasSentRequest)
                        .thenComparingLong(connection -> connection.lastRequestNanos - now));
        reportLimit(leastUseful.map(connection -> connection.channel));
        leastUseful.ifPresent(this::close);
        return leastUseful.isPresent();
    }

    private static boolean isWarningDue(AtomicLong warnedNanos) {
        long now = System.nanoTime();
        long last = warnedNanos.get();
        return now - last >= WARNING_INTERVAL.toNanos() && warnedNanos.compareAndSet(last, now);
    }

    private void reportLimit(Optional<SocketChannel> closed) {
        counts.tooMany.increment();
        if (isWarningDue(warnedOfLimitNanos)) {
            LOG.warn(
                    "The Raft port has reached its limit of {} connections. {}. Only nodes of this cluster should"
                            + " reach this port",
                    MAX_CONNECTIONS,
                    closed.map(channel -> "Closing the one that has been idle longest, " + channel)
                            .orElse("All of them are in use, so a new one was closed"));
        }
    }

    private void warnOfRefusal(Connection connection, String reason) {
        if (isWarningDue(warnedOfRefusalNanos)) {
            LOG.warn("Refused a connection to the Raft port, {}: {}", connection.channel, reason);
        }
    }

    private void serve(Connection connection, int firstBytes) {
        SocketChannel channel = connection.channel;
        try {
            channel.setOption(StandardSocketOptions.TCP_NODELAY, true);

            channel.socket().setSoTimeout((int) NewConnections.FIRST_REQUEST.toMillis());
            OutputStream out = channel.socket().getOutputStream();
            InputStream unbuffered = channel.socket().getInputStream();
            byte[] beginning =
                    ByteBuffer.allocate(Integer.BYTES).putInt(firstBytes).array();
            DataInputStream in = new DataInputStream(new BufferedInputStream(
                    new SequenceInputStream(new ByteArrayInputStream(beginning), unbuffered), 1 << 16));
            if (firstBytes == HTTP2_PREFACE) {
                sendAndClose(
                        channel, in, out, ("HOLDFAST-CLIENT " + clientAddress + "\n").getBytes(StandardCharsets.UTF_8));
            } else if (tls.isEnabled() && firstBytes >>> 24 == TLS_HANDSHAKE) {
                SSLSocket encrypted = acceptTls(connection, in);
                encrypted.getOutputStream().write(PeerConnection.GREETING);
                answerAll(
                        connection,
                        new DataInputStream(encrypted.getInputStream()),
                        encrypted.getOutputStream(),
                        Optional.of(encrypted));
            } else if (tls.isRequired()) {
                String reason = "it does not use TLS, which tls.raft requires";
                warnOfRefusal(connection, reason);
                sendAndClose(
                        channel, in, out, Frames.of(RaftRequestHandler.refusal("refused this connection: " + reason)));
            } else {
                answerAll(connection, in, out, Optional.empty());
            }
        } catch (SocketTimeoutException e) {
            if (!connection.hasSentRequest) {
                counts.tooSlow.increment();
            }
            LOG.debug("Closed an idle connection: {}", channel);
        } catch (ProtocolException e) {
            counts.tooLarge.increment();
            warnOfRefusal(connection, String.valueOf(e.getMessage()));
        } catch (IOException e) {
            LOG.debug("A connection has ended", e);
        } finally {
            close(connection);
        }
    }

    private SSLSocket acceptTls(Connection connection, DataInputStream in) throws IOException {
        try {
            return tls.accept(connection.channel.socket(), in);
        } catch (IOException e) {
            if (connection.channel.isOpen()) {
                warnOfRefusal(connection, "TLS failed: " + e.getMessage());
            }
            throw e;
        }
    }

    private void answerAll(Connection connection, DataInputStream in, OutputStream out, Optional<SSLSocket> encrypted)
            throws IOException {
        boolean isMember = encrypted.isEmpty();
        int checkedVersion = tls.version();
        Frames.SlowArrival notes = wantsNotes -> {
            if (wantsNotes) {
                out.write(Frames.PROGRESS_NOTE);
            }
        };
        while (connection.channel.isOpen()) {
            // A node that is about to be added asks for the members first.
            isMember = isMember || tls.isMember(encrypted.orElseThrow());
            int limit = isMember ? Frames.LONGEST : MAX_PROBE_BYTES;
            RaftNettyServerRequestProto request = RaftNettyServerRequestProto.parseFrom(
                    connection.hasSentRequest
                            ? connection.deadline.read(in, limit, deadPeerTimeout, notes)
                            : Frames.read(in, limit, notes));
            connection.isBeingAnswered = true;
            if (!connection.hasSentRequest) {
                connection.hasSentRequest = true;
                connection.channel.socket().setSoTimeout(0);
            }
            // The member can have been removed while this connection was open.
            if (encrypted.isPresent() && checkedVersion != tls.version()) {
                checkedVersion = tls.version();
                isMember = tls.isMember(encrypted.get());
            }
            if (isMember || request.hasGroupListRequest() || request.hasGroupInfoRequest()) {
                Frames.write(out, handler.apply(request));
            } else {
                String reason = tls.describe(encrypted.orElseThrow());
                warnOfRefusal(connection, reason);
                Frames.write(out, RaftRequestHandler.refusal(reason));
            }
            connection.lastRequestNanos = System.nanoTime();
            connection.isBeingAnswered = false;
        }
    }

    /** Sends a last message to a process that has sent something else than requests. */
    private static void sendAndClose(SocketChannel channel, DataInputStream in, OutputStream out, byte[] message)
            throws IOException {
        out.write(message);
        channel.shutdownOutput();
        // Closing a connection with unread bytes resets it, and the other side can lose the message.
        channel.socket().setSoTimeout((int) Duration.ofSeconds(1).toMillis());
        var unused = in.readNBytes(MAX_IGNORED_BYTES);
    }

    private void close(Connection connection) {
        connections.remove(connection);
        IOUtils.cleanup(LOG, connection.channel);
        connection.deadline.cancel();
    }

    /** Closes all connections and frees the port. */
    @Override
    public void close() {
        NewConnections opened = port;
        if (opened != null) {
            opened.close();
        }
        threads.shutdown();
        connections.forEach(this::close);
    }
}
