package io.holdfast.server.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import java.io.IOException;
import java.net.SocketOption;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import jdk.net.ExtendedSocketOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes the connections of hosts that have vanished, at all ports for clients. Thread safe.
 *
 * <p>TCP's keep-alive finds them while the node sends nothing. It is off while data waits for its confirmation, such as
 * an event for a client that only listens, and Linux repeats that data for 15 minutes. Java cannot set a limit for
 * that, so this class looks for such connections in the {@link TcpTable}.
 */
public final class DeadPeers {
    private static final Logger LOG = LoggerFactory.getLogger(DeadPeers.class);

    /** The first probe is sent after one part of the timeout, and a further one after each other part. */
    private static final int PARTS = 4;

    private final Duration timeout;
    private final Set<Channel> connections = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isSearching = new AtomicBoolean();

    /** Only for the thread that polls. */
    private long searchedNanos = System.nanoTime();

    /**
     * In how many searches in a row each connection was found. Only for the thread that has set {@link #isSearching}.
     */
    private Map<TcpTable.Ends, Integer> found = Map.of();

    DeadPeers(Duration timeout) {
        this.timeout = timeout;
    }

    Duration timeout() {
        return timeout;
    }

    /** {@return after which time of silence a peer is probed} */
    public Duration probeAfter() {
        return timeout.dividedBy(PARTS);
    }

    /** {@return how long the answer to the first probe can take} */
    public Duration probeTimeout() {
        return timeout.minus(probeAfter());
    }

    /** Watches an accepted connection until it is closed. */
    void watch(SocketChannel socket, Channel connection) {
        int seconds = (int) probeAfter().toSeconds();
        set(socket, StandardSocketOptions.SO_KEEPALIVE, true);
        set(socket, ExtendedSocketOptions.TCP_KEEPIDLE, seconds);
        set(socket, ExtendedSocketOptions.TCP_KEEPINTERVAL, seconds);
        set(socket, ExtendedSocketOptions.TCP_KEEPCOUNT, PARTS - 1);
        connections.add(connection);
        connection.closeFuture().addListener(closed -> connections.remove(connection));
    }

    private static <T> void set(SocketChannel socket, SocketOption<T> option, T value) {
        try {
            socket.setOption(option, value);
        } catch (IOException | UnsupportedOperationException e) {
            LOG.debug("The connection has ended, or this system lacks {}", option, e);
        }
    }

    /** Starts a search if one is due. Must be called regularly, by one thread at a time. */
    public void poll() {
        long now = System.nanoTime();
        if (now - searchedNanos >= probeAfter().toNanos()
                && !connections.isEmpty()
                && isSearching.compareAndSet(false, true)) {
            searchedNanos = now;
            // The table has all connections of the machine, so reading it can take long.
            Thread.ofPlatform().daemon().name("holdfast-dead-peers").start(() -> {
                try {
                    search();
                } finally {
                    isSearching.set(false);
                }
            });
        }
    }

    private void search() {
        Map<TcpTable.Ends, Integer> now = new HashMap<>();
        TcpTable.unanswered().forEach(ends -> now.put(ends, found.getOrDefault(ends, 0) + 1));
        found = now;
        if (now.values().stream().noneMatch(searches -> searches >= PARTS)) {
            return;
        }
        for (Channel connection : connections) {
            if (now.getOrDefault(new TcpTable.Ends(connection.localAddress(), connection.remoteAddress()), 0)
                    >= PARTS) {
                LOG.debug("Closing {}, because its host confirms nothing", connection);
                connection.eventLoop().execute(() -> {
                    if (connection.isOpen()) {
                        connection.config().setOption(ChannelOption.SO_LINGER, 0);
                        // Not through the handlers, which would wait until their last message is sent.
                        connection.unsafe().close(connection.voidPromise());
                    }
                });
            }
        }
    }
}
