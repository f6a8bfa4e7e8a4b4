package io.holdfast.acceptance.languages;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.jepsen.process.NodeProcess;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;

/**
 * A proxy for a port of a node that counts the connections, the requests for locks, and the HTTP requests for its
 * status.
 */
final class CountingProxy implements AutoCloseable {
    private static final Pattern BLOCK = Pattern.compile("\"blockMs\": ?\"?(\\d+)");

    private final ServerSocket server;
    private final AtomicInteger longestBlockMillis = new AtomicInteger();
    private final AtomicInteger connections = new AtomicInteger();
    private final AtomicInteger statusRequests = new AtomicInteger();
    private final AtomicInteger acquires = new AtomicInteger();
    private final Queue<Socket> clients = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean isNextSilent = new AtomicBoolean();

    private final ScheduledExecutorService delayed = Executors.newSingleThreadScheduledExecutor();
    private volatile Duration delay = Duration.ZERO;
    private volatile long downUntilNanos = System.nanoTime();

    /** {@return a proxy for the port that a kind of client uses} */
    static CountingProxy of(NodeProcess node, Driver.Kind kind) throws IOException {
        return new CountingProxy(
                kind == Driver.Kind.JAVA
                        ? node.listens().clientPort()
                        : URI.create("//" + node.httpAddress()).getPort());
    }

    CountingProxy(int port) throws IOException {
        this(InetAddress.getLoopbackAddress(), port);
    }

    CountingProxy(InetAddress bindAddress, int port) throws IOException {
        server = new ServerSocket(0, 1_024, bindAddress);
        Thread.startVirtualThread(() -> {
            try {
                while (true) {
                    Socket client = server.accept();
                    if (isDown()) {
                        client.close();
                        continue;
                    }
                    connections.incrementAndGet();
                    clients.add(client);
                    if (isNextSilent.getAndSet(false)) {
                        continue;
                    }
                    Socket node = new Socket(InetAddress.getLoopbackAddress(), port);
                    Thread.startVirtualThread(() -> copy(client, node));
                    Thread.startVirtualThread(() -> copy(node, client));
                }
            } catch (IOException e) {
                // The proxy was closed.
            }
        });
    }

    private void copy(Socket from, Socket to) {
        try (from;
                to) {
            to.setTcpNoDelay(true);
            InputStream in = from.getInputStream();
            byte[] bytes = new byte[16 << 10];
            GrpcAcquires grpc = null;
            // A read that began before its socket was closed can still return bytes.
            for (int count = in.read(bytes); count > 0 && !isDown(); count = in.read(bytes)) {
                String text = new String(bytes, 0, count, ISO_8859_1);
                byte[] received = Arrays.copyOf(bytes, count);
                if (text.startsWith(GrpcAcquires.PREFACE)) {
                    grpc = new GrpcAcquires(request -> {
                        acquires.incrementAndGet();
                        longestBlockMillis.accumulateAndGet(Math.toIntExact(request.getBlockMs()), Math::max);
                    });
                }
                if (grpc != null) {
                    grpc.read(received);
                } else if (text.startsWith("GET /v1/node ")) {
                    statusRequests.incrementAndGet();
                } else if (text.startsWith("POST /v1/lock/acquire ")) {
                    acquires.incrementAndGet();
                }
                BLOCK.matcher(text)
                        .results()
                        .forEach(it -> longestBlockMillis.accumulateAndGet(Integer.parseInt(it.group(1)), Math::max));
                send(to, received);
            }
        } catch (IOException | RejectedExecutionException e) {
            // The other direction has closed the connection.
        }
    }

    private void send(Socket to, byte[] bytes) throws IOException {
        if (delay.isZero()) {
            to.getOutputStream().write(bytes);
            return;
        }
        var unused = delayed.schedule(
                () -> {
                    to.getOutputStream().write(bytes);
                    return null;
                },
                delay.toNanos(),
                TimeUnit.NANOSECONDS);
    }

    /** Delays all further bytes by half of this time. */
    void setRoundTrip(Duration roundTrip) {
        delay = roundTrip.dividedBy(2);
    }

    /** Passes on no further byte, and keeps the connections open. */
    void cutOff() {
        setRoundTrip(Duration.ofDays(1));
    }

    String address() {
        return server.getInetAddress().getHostAddress() + ":" + server.getLocalPort();
    }

    /** Closes all connections, and never answers the next one, as a load balancer does if its backend has died. */
    void loseBackend() throws IOException {
        isNextSilent.set(true);
        closeClients();
    }

    /** Closes all connections, and for this time each new one. */
    void goDown(Duration time) throws IOException {
        downUntilNanos = System.nanoTime() + time.toNanos();
        closeClients();
    }

    private boolean isDown() {
        return downUntilNanos - System.nanoTime() > 0;
    }

    private void closeClients() throws IOException {
        for (int open = clients.size(); open > 0; open--) {
            clients.remove().close();
        }
    }

    int connections() {
        return connections.get();
    }

    int httpStatusRequests() {
        return statusRequests.get();
    }

    /** {@return the longest time for which a request has allowed the node to keep it open} */
    int longestBlockMillis() {
        return longestBlockMillis.get();
    }

    int acquires() {
        return acquires.get();
    }

    @Override
    public void close() throws IOException {
        server.close();
        delayed.shutdownNow();
        closeClients();
    }
}
