package io.holdfast.jepsen.network;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;

/**
 * Many connections to one port that send nothing. Those that the node closes are opened again only when {@link #fill}
 * is called.
 */
public final class IdleConnections {
    private static final int PER_PORT = 300;

    /** For a port that accepts no more connections. */
    private static final int CONNECT_TIMEOUT_MILLIS = 500;

    private final InetSocketAddress port;
    private final List<SocketChannel> open = new ArrayList<>();

    /** Creates an empty set of connections to this port of the loopback address. */
    public IdleConnections(int port) {
        this.port = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }

    /** {@return how many connections were open at the end of the last {@link #fill}} */
    public int count() {
        return open.size();
    }

    /** Opens connections until there are enough, or the port accepts no more. */
    public void fill() {
        open.removeIf(connection -> !isOpen(connection));
        try {
            while (open.size() < PER_PORT) {
                SocketChannel connection = SocketChannel.open();
                open.add(connection);
                connection.socket().connect(port, CONNECT_TIMEOUT_MILLIS);
                connection.configureBlocking(false);
            }
        } catch (IOException e) {
            return; // the port accepts no more
        }
    }

    private static boolean isOpen(SocketChannel connection) {
        try {
            if (connection.isConnected() && connection.read(ByteBuffer.allocate(64)) >= 0) {
                return true;
            }
            connection.close();
            return false;
        } catch (IOException e) {
            return false; // closed by the node
        }
    }

    /** Closes all connections. */
    public void close() {
        for (SocketChannel connection : open) {
            try {
                connection.close();
            } catch (IOException e) {
                throw new UncheckedIOException("cannot close a connection to " + port, e);
            }
        }
        open.clear();
    }
}
