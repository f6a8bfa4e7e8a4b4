package io.holdfast.acceptance.languages;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** A proxy for HTTP that closes the connection instead of passing on the first grant and the first release. */
final class ReplyDropper implements AutoCloseable {
    private final ServerSocket server = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
    private final Set<String> toDrop = ConcurrentHashMap.newKeySet();

    ReplyDropper(int port) throws IOException {
        toDrop.addAll(Set.of("\"granted\"", "\"released\""));
        Thread.ofPlatform().daemon().start(() -> {
            try {
                while (true) {
                    Socket client = server.accept();
                    Socket node = new Socket(InetAddress.getLoopbackAddress(), port);
                    Thread.ofPlatform().daemon().start(() -> copy(client, node));
                    Thread.ofPlatform().daemon().start(() -> copy(node, client));
                }
            } catch (IOException e) {
                // The proxy was closed.
            }
        });
    }

    private void copy(Socket from, Socket to) {
        try (from;
                to) {
            byte[] bytes = new byte[16 << 10];
            for (int count = from.getInputStream().read(bytes);
                    count > 0;
                    count = from.getInputStream().read(bytes)) {
                if (toDrop.removeIf(new String(bytes, 0, count, ISO_8859_1)::contains)) {
                    return;
                }
                to.getOutputStream().write(bytes, 0, count);
            }
        } catch (IOException e) {
            // The other direction has closed the connection.
        }
    }

    String address() {
        return "127.0.0.1:" + server.getLocalPort();
    }

    boolean hasDroppedBoth() {
        return toDrop.isEmpty();
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
