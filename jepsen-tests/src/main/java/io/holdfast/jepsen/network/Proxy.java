package io.holdfast.jepsen.network;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** Listens in place of one port of a node, and forwards what the gates let pass. */
final class Proxy implements AutoCloseable {
    private static final int BACKLOG = 1_024;

    private final String host;
    private final InetSocketAddress target;
    private final ConnectionOrigins origins;
    private final Function<NetworkPath, Gate> gates;
    private final Protocol protocol;
    private final ServerSocket listener;
    private final Set<Connection> connections = ConcurrentHashMap.newKeySet();

    /** Creates connections for the protocol of the port. */
    interface Protocol {
        Connection connection(NetworkPath path, Socket client, Socket server);

        /** Is called when {@link Proxy#on} returns a connection, before it forwards data. */
        default void opened(Connection connection) {}

        /** {@return the port on this machine to which connections on a path lead instead of the node} */
        default Optional<Integer> wrongPort(NetworkPath path) {
            return Optional.empty();
        }
    }

    /**
     * Starts to listen.
     *
     * @param host the host of the node
     * @param port where others reach the node
     * @param target where the node listens
     * @param origins finds out who connects
     * @param gates one for each path
     * @param protocol of the port
     */
    Proxy(
            String host,
            int port,
            int target,
            ConnectionOrigins origins,
            Function<NetworkPath, Gate> gates,
            Protocol protocol) {
        this.host = host;
        this.target = new InetSocketAddress(InetAddress.getLoopbackAddress(), target);
        this.origins = origins;
        this.gates = gates;
        this.protocol = protocol;
        try {
            listener = new ServerSocket(port, BACKLOG, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot listen on port " + port, e);
        }
        Thread.ofVirtual().name("proxy of " + host).start(this::acceptAll);
    }

    private void acceptAll() {
        boolean isOpen = true;
        while (isOpen) {
            try {
                Socket client = listener.accept();
                Thread.startVirtualThread(() -> forward(client));
            } catch (IOException e) {
                isOpen = !listener.isClosed(); // otherwise the client has closed its connection already
            }
        }
    }

    private void forward(Socket client) {
        try (client;
                Socket server = connect(client, target)) {
            // Only after connecting: this takes long, and while a node is down its clients try again and again.
            Optional<String> origin = origins.of(client);
            if (origin.isEmpty()) {
                return;
            }
            NetworkPath path = new NetworkPath(origin.get(), host);
            Optional<Integer> wrongPort = protocol.wrongPort(path);
            if (wrongPort.isPresent()) {
                server.shutdownOutput();
                forwardToWrongPort(path, client, wrongPort.get());
                return;
            }
            Gate there = gates.apply(path);
            Gate back = gates.apply(path.back());
            there.pass(0);
            back.pass(0);
            Connection connection = protocol.connection(path, client, server);
            connections.add(connection);
            protocol.opened(connection);
            connection.forward(there, back);
        } catch (IOException e) {
            return; // the node does not listen: the connection of the client ends
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            connections.removeIf(Connection::isClosed);
        }
    }

    private void forwardToWrongPort(NetworkPath path, Socket client, int port)
            throws IOException, InterruptedException {
        try (Socket wrong = connect(client, new InetSocketAddress(InetAddress.getLoopbackAddress(), port))) {
            Connection connection = protocol.connection(path, client, wrong);
            connections.add(connection);
            gates.apply(path).countDisturbance();
            // The fault can have ended before the connection was registered.
            if (protocol.wrongPort(path).isPresent()) {
                connection.forward(new Gate(), new Gate());
            }
        }
    }

    private static Socket connect(Socket client, InetSocketAddress target) throws IOException {
        Socket socket = new Socket();
        try {
            socket.connect(target);
            socket.setTcpNoDelay(true);
            client.setTcpNoDelay(true);
            return socket;
        } catch (IOException e) {
            client.setSoLinger(true, 0); // the client sees a reset: a proxy cannot refuse a connection
            socket.close();
            throw e;
        }
    }

    /** {@return the connections between the two hosts of a path} */
    List<Connection> on(NetworkPath path) {
        return connections.stream()
                .filter(connection ->
                        connection.path().equals(path) || connection.path().equals(path.back()))
                .toList();
    }

    @Override
    public void close() {
        try {
            listener.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        connections.forEach(Connection::close);
    }
}
