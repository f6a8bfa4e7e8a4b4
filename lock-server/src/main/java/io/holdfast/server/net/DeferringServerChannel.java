package io.holdfast.server.net;

import io.netty.channel.nio.NioTask;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A server socket that passes a connection to the server only when its first bytes have arrived, and the
 * {@link HandshakeQueue} has a place for it. Until then, the accepting thread owns it, and it needs almost no memory.
 * In HTTP/2 and in TLS the client sends first.
 */
public final class DeferringServerChannel extends LimitedServerChannel {
    /** A client has this time for its first byte, and again for the rest of the handshake. */
    public static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(10);

    private static final Logger LOG = LoggerFactory.getLogger(DeferringServerChannel.class);

    private final Duration maxSilence;
    private final PortCounts counts;
    private final HandshakeQueue handshakes;
    private final NioTask<SocketChannel> firstBytes = new FirstBytes();

    /** The silent connections, and the timers that close them. */
    private final Map<SocketChannel, Future<?>> silent = new HashMap<>();

    /**
     * Creates a socket that is not bound yet.
     *
     * @param maxConnections the limit for all connections, including silent ones
     * @param port the port, for the log and the metrics
     * @param clients the limit for each address
     * @param tls encrypts the connections; empty for none
     * @param maxSilence the time after which a connection that has sent nothing is closed
     */
    DeferringServerChannel(
            int maxConnections,
            ClientLimits.Port port,
            ClientLimits clients,
            Optional<SslContext> tls,
            Duration maxSilence) {
        super(maxConnections, port, clients);
        this.maxSilence = maxSilence;
        this.counts = clients.counts(port);
        this.handshakes = new HandshakeQueue(task -> eventLoop().execute(task), clients.handshakeThreads(), tls);
    }

    @Override
    void onAdmitted(SocketChannel socket) {
        try {
            socket.configureBlocking(false);
        } catch (IOException e) {
            LOG.debug("A connection has ended", e);
            drop(socket);
            return;
        }
        silent.put(socket, eventLoop().schedule(() -> timeOut(socket), maxSilence.toNanos(), TimeUnit.NANOSECONDS));
        EventLoops.whenReadable(eventLoop(), socket, firstBytes);
    }

    private void timeOut(SocketChannel socket) {
        counts.tooSlow().increment();
        dropIfSilent(socket);
    }

    private void dropIfSilent(SocketChannel socket) {
        if (stopWaiting(socket)) {
            drop(socket);
        }
    }

    /** {@return false if the connection has already been served or dropped} */
    private boolean stopWaiting(SocketChannel socket) {
        Future<?> timer = silent.remove(socket);
        if (timer != null) {
            timer.cancel(false);
        }
        return timer != null;
    }

    @Override
    protected void doClose() throws Exception {
        List.copyOf(silent.keySet()).forEach(this::dropIfSilent);
        super.doClose();
        handshakes.startAll();
    }

    private void start(SocketChannel socket) {
        if (isOpen()) {
            serve(socket, handshakes::begin);
        } else {
            drop(socket);
        }
    }

    private final class FirstBytes implements NioTask<SocketChannel> {
        @Override
        public void channelReady(SocketChannel socket, SelectionKey key) {
            key.cancel();
            if (stopWaiting(socket)) {
                handshakes.add(() -> start(socket));
            }
        }

        /** Netty calls this at the latest when the accepting thread stops. */
        @Override
        public void channelUnregistered(SocketChannel socket, @Nullable Throwable cause) {
            dropIfSilent(socket);
        }
    }
}
