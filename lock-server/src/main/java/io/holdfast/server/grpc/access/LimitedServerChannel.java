package io.holdfast.server.grpc.access;

import io.netty.channel.Channel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A server socket with a limit for the number of connections. Further connections are closed at once. */
public final class LimitedServerChannel extends NioServerSocketChannel {
    private static final Logger LOG = LoggerFactory.getLogger(LimitedServerChannel.class);

    private final int maxConnections;
    private final ClientLimits.Port port;
    private final ClientLimits clients;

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
    public LimitedServerChannel(int maxConnections, ClientLimits.Port port, ClientLimits clients) {
        this.maxConnections = maxConnections;
        this.port = port;
        this.clients = clients;
    }

    @Override
    protected int doReadMessages(List<Object> accepted) throws Exception {
        int before = accepted.size();
        int count = super.doReadMessages(accepted);
        for (int i = accepted.size() - 1; i >= before; i--) {
            Channel connection = (Channel) accepted.get(i);
            if (connection.remoteAddress() instanceof InetSocketAddress client) {
                if (!clients.connected(client.getAddress())) {
                    accepted.remove(i);
                    connection.unsafe().closeForcibly();
                    continue;
                }
                connection.closeFuture().addListener(closed -> clients.disconnected(client.getAddress()));
            }
            if (connections.get() < maxConnections) {
                connections.incrementAndGet();
                connection.closeFuture().addListener(closed -> connections.decrementAndGet());
                isFull = false;
            } else {
                accepted.remove(i);
                connection.unsafe().closeForcibly();
                clients.counts(port).tooMany().increment();
                warnOnce();
            }
        }
        return count;
    }

    private void warnOnce() {
        if (!isFull) {
            isFull = true;
            LOG.warn(
                    "The limit of {} connections is reached ({}): further ones are closed",
                    maxConnections,
                    port.connectionsKey);
        }
    }
}
