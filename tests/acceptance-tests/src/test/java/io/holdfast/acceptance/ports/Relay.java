package io.holdfast.acceptance.ports;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.slf4j.LoggerFactory;

/**
 * The network between one program and a port. It records the bytes from the node, and can stall or be slow. If the
 * login has a certificate, it also adds TLS, so that it still sees the plain bytes.
 */
final class Relay implements AutoCloseable {
    private static final int CHUNK_BYTES = 16 << 10;
    private static final long STALL_POLL_NANOS = 20_000_000;

    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final Optional<SSLContext> tls;
    private final boolean usesHttp2;
    private volatile InetSocketAddress node;
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final ByteArrayOutputStream received = new ByteArrayOutputStream();
    private volatile boolean isStalled;
    private volatile long nanosPerByte;

    Relay(PortAdapter port, PortAdapter.Login target) throws IOException {
        tls = target.certificate();
        usesHttp2 = port.usesHttp2();
        node = new InetSocketAddress(target.host(), target.port());
        inBackground(() -> {
            while (!listener.isClosed()) {
                Socket client = listener.accept();
                sockets.add(client);
                inBackground(() -> serve(client));
            }
        });
    }

    String address() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    /** Closes all connections, and leads the next ones to another port of the same host. */
    void moveTo(int port) throws IOException {
        List<Socket> old = List.copyOf(sockets);
        node = new InetSocketAddress(node.getAddress(), port);
        for (Socket socket : old) {
            socket.close();
        }
    }

    /** Stops or continues both directions. The connections stay open. */
    void stall(boolean stalls) {
        isStalled = stalls;
    }

    /** Limits the bytes from the node on each connection. */
    void limit(int bytesPerSecond) {
        nanosPerByte = 1_000_000_000L / bytesPerSecond;
    }

    /** {@return all bytes from the node so far, one character for each} */
    String received() {
        return received.toString(ISO_8859_1);
    }

    private void serve(Socket client) throws IOException {
        try (client;
                Socket server = new Socket()) {
            sockets.add(server);
            server.setReceiveBufferSize(4 * CHUNK_BYTES); // so that the node notices a slow reader
            server.setTcpNoDelay(true);
            client.setTcpNoDelay(true);
            server.connect(node);
            Socket secured = tls.isPresent() ? withTls(tls.get(), server) : server;
            inBackground(() -> copy(client, secured, false));
            copy(secured, client, true);
        }
    }

    private Socket withTls(SSLContext context, Socket server) throws IOException {
        SSLSocket socket = (SSLSocket)
                context.getSocketFactory().createSocket(server, node.getHostString(), server.getPort(), true);
        if (usesHttp2) {
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setApplicationProtocols(new String[] {"h2"});
            socket.setSSLParameters(parameters);
        }
        socket.startHandshake();
        return socket;
    }

    private void copy(Socket from, Socket to, boolean isFromNode) throws IOException {
        byte[] chunk = new byte[CHUNK_BYTES];
        try (to) {
            for (int length = from.getInputStream().read(chunk);
                    length >= 0;
                    length = from.getInputStream().read(chunk)) {
                while (isStalled && !listener.isClosed()) {
                    LockSupport.parkNanos(STALL_POLL_NANOS);
                }
                if (isFromNode) {
                    received.write(chunk, 0, length);
                    LockSupport.parkNanos(length * nanosPerByte);
                }
                to.getOutputStream().write(chunk, 0, length);
            }
        }
    }

    private interface Transfer {
        void run() throws IOException;
    }

    private static void inBackground(Transfer transfer) {
        Thread.startVirtualThread(() -> {
            try {
                transfer.run();
            } catch (IOException e) {
                LoggerFactory.getLogger(Relay.class).debug("A socket was closed", e);
            }
        });
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
