package io.holdfast.jepsen.nemesis;

import io.holdfast.jepsen.network.Network;
import io.holdfast.jepsen.process.NodeProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Many connections to one port that send nothing. Those that the node closes are opened again only when {@link #fill}
 * is called.
 */
final class IdleConnections {
    private static final int PER_PORT = 300;

    /** For a port that accepts no more connections. */
    private static final int CONNECT_TIMEOUT_MILLIS = 500;

    /** After the death of the leader, its connections to the other nodes are replaced by idle ones, too. */
    private static final int FILLED_AFTERWARDS = 3;

    private final InetSocketAddress port;
    private final List<SocketChannel> open = new ArrayList<>();

    private IdleConnections(int port) {
        this.port = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }

    /**
     * All ports of the followers have many idle connections when the leader is killed. They must elect a leader all the
     * same.
     */
    static Nemesis thenKillLeader() {
        return (targets, random) -> {
            targets.requireCaughtUp();
            List<NodeProcess> victims = Victims.LEADER.among(targets, random);
            List<IdleConnections> ports = targets.cluster().nodes().stream()
                    .filter(node -> !victims.contains(node))
                    .flatMap(node -> Stream.of(
                            node.listens().clientPort(), node.listens().raftPort()))
                    .map(IdleConnections::new)
                    .toList();
            // Followers may still have the connections of an earlier election. After an upgrade they have none.
            List<String> followers =
                    targets.leaderFirst(random).stream().skip(1).toList();
            Network.between(followers, followers).forEach(targets.network()::reset);
            ports.forEach(IdleConnections::fill);
            victims.forEach(NodeProcess::kill);
            for (int i = 0; i < FILLED_AFTERWARDS; i++) {
                ports.forEach(IdleConnections::fill);
            }
            int count = ports.stream().mapToInt(port -> port.open.size()).sum();
            return new Fault("opened " + count + " idle connections and killed " + ProcessFaults.names(victims), () -> {
                ports.forEach(IdleConnections::close);
                victims.stream().filter(node -> !node.isAlive()).forEach(NodeProcess::start);
                return count == 0 ? "" : count + " connections were open";
            });
        };
    }

    private void fill() {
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

    private void close() {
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
