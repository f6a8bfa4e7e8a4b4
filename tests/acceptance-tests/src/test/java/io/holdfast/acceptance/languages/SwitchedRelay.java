package io.holdfast.acceptance.languages;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** Passes TCP connections on, and lets a test make them silent or reject them. Thread safe. */
final class SwitchedRelay implements AutoCloseable {
    /** What happens to a connection. The worst state is the last. */
    enum Link {
        OPEN,
        SILENT,
        REJECTED
    }

    /** Where one connection leads. */
    interface Path {
        InetSocketAddress target();

        Link link();

        /** Receives the bytes from the client, one character for each. */
        default void saw(String sent) {}
    }

    /** Chooses the path of a new connection. */
    interface Switch {
        Path pathOf(Socket client) throws InterruptedException;
    }

    private final ServerSocket server = new ServerSocket();
    private final Set<Flow> flows = ConcurrentHashMap.newKeySet();
    private final AtomicInteger connections = new AtomicInteger();

    SwitchedRelay(InetSocketAddress address, Switch choice) throws IOException {
        server.bind(address, 1_024);
        Thread.startVirtualThread(() -> {
            try {
                while (true) {
                    Socket client = server.accept();
                    connections.incrementAndGet();
                    Thread.startVirtualThread(() -> serve(client, choice));
                }
            } catch (IOException e) {
                // The relay was closed.
            }
        });
    }

    /** {@return a path whose state does not depend on the bytes} */
    static Path to(InetSocketAddress target, Supplier<Link> link) {
        return new Path() {
            @Override
            public InetSocketAddress target() {
                return target;
            }

            @Override
            public Link link() {
                return link.get();
            }
        };
    }

    private void serve(Socket client, Switch choice) {
        try (client;
                Socket node = new Socket()) {
            Flow flow = new Flow(choice.pathOf(client), client, node);
            flows.add(flow);
            try {
                node.connect(flow.path.target());
                flow.applyState();
                Thread.startVirtualThread(() -> flow.copy(node, client));
                flow.copy(client, node);
            } finally {
                flows.remove(flow);
            }
        } catch (IOException | InterruptedException e) {
            // The client sees a closed connection.
        }
    }

    private static final class Flow {
        final Path path;
        private final Socket client;
        private final Socket node;
        private volatile boolean hasLostBytes;

        Flow(Path path, Socket client, Socket node) {
            this.path = path;
            this.client = client;
            this.node = node;
        }

        void copy(Socket from, Socket to) {
            try {
                to.setTcpNoDelay(true);
                byte[] bytes = new byte[16 << 10];
                for (int count; (count = from.getInputStream().read(bytes)) > 0; ) {
                    if (from.equals(client)) {
                        path.saw(new String(bytes, 0, count, ISO_8859_1));
                    }
                    applyState();
                    if (path.link() == Link.OPEN && !hasLostBytes) {
                        to.getOutputStream().write(bytes, 0, count);
                    } else {
                        hasLostBytes = true;
                    }
                }
            } catch (IOException e) {
                // One end has closed the connection.
            }
            if (path.link() == Link.SILENT && from.equals(node)) {
                hasLostBytes = true; // a silent host does not tell its clients
            } else {
                close();
            }
        }

        void applyState() {
            if (path.link() == Link.REJECTED || (path.link() == Link.OPEN && hasLostBytes)) {
                close();
            }
        }

        void close() {
            try (client;
                    node) {
                client.setSoLinger(hasLostBytes || path.link() == Link.REJECTED, 0);
            } catch (IOException e) {
                // It was closed already.
            }
        }
    }

    /** Closes the connections that are rejected now, and those that cannot continue after their silence. */
    void applyStates() {
        flows.forEach(Flow::applyState);
    }

    int connections() {
        return connections.get();
    }

    @Override
    public void close() throws IOException {
        server.close();
        flows.forEach(Flow::close);
    }
}
