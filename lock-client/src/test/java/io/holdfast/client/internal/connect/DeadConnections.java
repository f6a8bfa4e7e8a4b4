package io.holdfast.client.internal.connect;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/**
 * A proxy for a port of this machine. It can forget its connections as a firewall does: they stay open, but no data
 * passes.
 */
final class DeadConnections implements AutoCloseable {
    private final ServerSocket listening = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final int target;
    private volatile long openingMillis;
    private final List<Link> links = new CopyOnWriteArrayList<>();

    DeadConnections(int target) throws IOException {
        this.target = target;
        thread(this::accept);
    }

    private static final class Link {
        final Socket client;
        final Socket node;
        volatile boolean isForgotten;

        Link(Socket client, Socket node) {
            this.client = client;
            this.node = node;
        }

        void copy(Socket from, Socket to) {
            byte[] buffer = new byte[8_192];
            try {
                InputStream in = from.getInputStream();
                for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
                    if (isForgotten) {
                        return;
                    }
                    to.getOutputStream().write(buffer, 0, read);
                }
                close();
            } catch (IOException e) {
                close();
            }
        }

        void close() {
            if (!isForgotten) {
                closeAll();
            }
        }

        void closeAll() {
            try (client;
                    node) {
                isForgotten = true;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private void accept() {
        try {
            while (true) {
                Socket client = listening.accept();
                TimeUnit.MILLISECONDS.sleep(openingMillis);
                Link link = new Link(client, new Socket(InetAddress.getLoopbackAddress(), target));
                links.add(link);
                thread(() -> link.copy(link.client, link.node));
                thread(() -> link.copy(link.node, link.client));
            }
        } catch (IOException | InterruptedException e) {
            // the test is over
        }
    }

    private static void thread(Runnable task) {
        Thread thread = new Thread(task, "dead-connections");
        thread.setDaemon(true);
        thread.start();
    }

    String endpoint() {
        return listening.getInetAddress().getHostAddress() + ":" + listening.getLocalPort();
    }

    /** The number of all connections since the start. */
    int connections() {
        return links.size();
    }

    /** From now on, a new connection passes data only after this time. */
    void openSlowly(long millis) {
        openingMillis = millis;
    }

    void forgetAll() {
        links.forEach(link -> link.isForgotten = true);
    }

    @Override
    public void close() throws IOException {
        listening.close();
        links.forEach(Link::closeAll);
    }
}
