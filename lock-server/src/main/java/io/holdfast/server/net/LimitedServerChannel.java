package io.holdfast.server.net;

import io.holdfast.server.overload.FairExecutor;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A server socket with a limit for the number of connections. Further connections are closed at once. */
public class LimitedServerChannel extends NioServerSocketChannel {
    private static final Logger LOG = LoggerFactory.getLogger(LimitedServerChannel.class);

    private final int maxConnections;
    private final ClientLimits.Port port;
    private final ClientLimits clients;
    private final LongSupplier workNanos;
    private final Map<EventLoop, ClientChannel.Queues> queues = new ConcurrentHashMap<>();

    // Incremented by the accepting thread, decremented by the threads of the connections.
    private final AtomicInteger connections = new AtomicInteger();

    private boolean isFull;

    /**
     * Creates a socket that is not bound yet.
     *
     * @param maxConnections the limit
     * @param port the port, for the log and the metrics
     * @param clients the limit for each address
     */
    LimitedServerChannel(int maxConnections, ClientLimits.Port port, ClientLimits clients) {
        this(maxConnections, port, clients, FairExecutor.processorTime());
    }

    /** Creates a socket whose connections are charged by this clock. */
    LimitedServerChannel(int maxConnections, ClientLimits.Port port, ClientLimits clients, LongSupplier workNanos) {
        this.workNanos = workNanos;
        this.maxConnections = maxConnections;
        this.port = port;
        this.clients = clients;
    }

    /**
     * Creates the socket of a port.
     *
     * @param tls encrypts its connections; empty for none
     */
    public static LimitedServerChannel create(
            int maxConnections, ClientLimits.Port port, ClientLimits clients, Optional<SslContext> tls) {
        return tls.isPresent() || port.equals(ClientLimits.Port.CLIENT)
                ? new DeferringServerChannel(
                        maxConnections, port, clients, tls, DeferringServerChannel.HANDSHAKE_TIMEOUT)
                : new LimitedServerChannel(maxConnections, port, clients);
    }

    @Override
    protected final void doBind(SocketAddress address) throws Exception {
        super.doBind(address);
        clients.registry().registerListening(this);
    }

    @Override
    protected final int doReadMessages(List<Object> accepted) throws IOException {
        SocketChannel socket = javaChannel().accept();
        if (socket == null) {
            return 0;
        }
        if (tryAdmit(socket)) {
            onAdmitted(socket);
        } else {
            closeSocket(socket);
        }
        return 1;
    }

    /** Counts the connection if it is within both limits. */
    private boolean tryAdmit(SocketChannel socket) {
        if (!clients.connected(address(socket))) {
            return false;
        }
        if (connections.get() >= maxConnections) {
            clients.disconnected(address(socket));
            clients.counts(port).tooMany().increment();
            warnOnce();
            return false;
        }
        // A full port would otherwise warn each time that one connection replaces another.
        isFull &= connections.getAndIncrement() > maxConnections / 2;
        return true;
    }

    /**
     * Receives a connection that is within the limits, on the accepting thread. The connection counts against the
     * limits until it is closed.
     */
    void onAdmitted(SocketChannel socket) {
        serve(socket, connection -> {});
    }

    /**
     * Passes an admitted connection to the server.
     *
     * @param prepare adds the handlers that come before those of the server
     */
    final void serve(SocketChannel socket, Consumer<Channel> prepare) {
        Channel connection;
        try {
            connection = new ClientChannel(this, socket, this::queuesOf, clients, clients.counts(port));
        } catch (IOException | RuntimeException | LinkageError e) {
            // Netty would close the whole port.
            LOG.warn("Cannot set up a new connection, so it is closed: {}", e.toString());
            drop(socket);
            return;
        }
        connection.closeFuture().addListener(closed -> forget(socket));
        clients.deadPeers().watch(socket, connection);
        clients.registry()
                .register(
                        port,
                        connection,
                        new InetSocketAddress(address(socket), socket.socket().getPort()));
        prepare.accept(connection);
        pipeline().fireChannelRead(connection);
    }

    private ClientChannel.Queues queuesOf(EventLoop thread) {
        return queues.computeIfAbsent(thread, it -> new ClientChannel.Queues(it, workNanos));
    }

    /** Closes an admitted connection that has not been served. */
    final void drop(SocketChannel socket) {
        forget(socket);
        closeSocket(socket);
    }

    private static void closeSocket(SocketChannel socket) {
        try {
            socket.close();
        } catch (IOException e) {
            LOG.debug("Closing a connection failed", e);
        }
    }

    private void forget(SocketChannel socket) {
        connections.decrementAndGet();
        clients.disconnected(address(socket));
    }

    /** The address remains available after the socket is closed. */
    private static InetAddress address(SocketChannel socket) {
        return socket.socket().getInetAddress();
    }

    private void warnOnce() {
        if (!isFull) {
            isFull = true;
            LOG.warn(
                    "The limit of {} connections is reached ({}): further ones are closed",
                    maxConnections,
                    port.connectionsKey());
        }
    }
}
