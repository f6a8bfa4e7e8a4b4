package io.holdfast.bench.load;

import io.holdfast.bench.system.LockSystem.CrowdedPort;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * Many connections to a port that other clients need: idle ones, very slow ones, and ones that send large requests.
 * Those that the server closes are opened again.
 */
final class Crowd implements AutoCloseable {
    static final int IDLE = 5_000;
    static final int SLOW = 500;
    static final int LARGE = 100;

    private static final int CONNECT_TIMEOUT_MILLIS = 1_000;
    private static final long PAUSE_MILLIS = 1_000;

    /** All large requests together are ten a second. */
    private static final long LARGE_PAUSE_MILLIS = 10_000;

    /** A connection that the server has closed is opened again within so many seconds. */
    private static final int REOPEN_ROUNDS = 10;

    private static final long CLOSE_MILLIS = 20_000;

    private final CrowdedPort port;
    private final List<Thread> threads = new ArrayList<>();
    private final LongAdder largeRequests = new LongAdder();
    private final LongAdder reopened = new LongAdder();
    private final CountDownLatch end = new CountDownLatch(1);

    /** A connection that sends nothing, or a byte every second. */
    private static final class Connection {
        private final boolean isSlow;
        private SocketChannel channel;
        private int sent;

        Connection(boolean isSlow, SocketChannel channel) {
            this.isSlow = isSlow;
            this.channel = channel;
        }
    }

    private Crowd(CrowdedPort port) {
        this.port = port;
    }

    /** Opens the connections. Returns when they have been open for a second. */
    static Crowd open(CrowdedPort port) throws IOException, InterruptedException {
        Crowd crowd = new Crowd(port);
        List<Connection> connections = new ArrayList<>();
        for (int i = 0; i < IDLE + SLOW; i++) {
            Connection connection = new Connection(i >= IDLE, SocketChannel.open());
            crowd.reopen(connection);
            connections.add(connection);
        }
        crowd.reopened.reset();
        crowd.threads.add(Thread.ofPlatform().name("crowd").daemon().start(() -> crowd.keepOpen(connections)));
        for (int i = 0; i < LARGE; i++) {
            crowd.threads.add(
                    Thread.ofPlatform().name("crowd-large-" + i).daemon().start(crowd::sendLargeRequests));
        }
        Thread.sleep(PAUSE_MILLIS);
        return crowd;
    }

    private SocketChannel connect() throws IOException {
        SocketChannel channel = SocketChannel.open();
        channel.socket().connect(port.address(), CONNECT_TIMEOUT_MILLIS);
        channel.configureBlocking(false);
        return channel;
    }

    private void keepOpen(List<Connection> connections) {
        ByteBuffer ignored = ByteBuffer.allocate(1 << 10);
        for (int round = 0; end.getCount() > 0; round++) {
            for (int i = 0; i < connections.size(); i++) {
                Connection connection = connections.get(i);
                if (!isOpen(connection, ignored.clear()) && (i + round) % REOPEN_ROUNDS == 0) {
                    reopen(connection);
                }
            }
            pause(PAUSE_MILLIS);
        }
        connections.forEach(connection -> close(connection.channel));
    }

    private boolean isOpen(Connection connection, ByteBuffer ignored) {
        try {
            if (connection.isSlow) {
                String request = port.endlessRequest();
                byte next = (byte) request.charAt(Math.min(connection.sent, request.length() - 1));
                connection.sent += connection.channel.write(ByteBuffer.wrap(new byte[] {next}));
            }
            return connection.channel.read(ignored) >= 0;
        } catch (IOException e) {
            return false; // closed by the server
        }
    }

    private void reopen(Connection connection) {
        close(connection.channel);
        try {
            connection.channel = connect();
            connection.sent = 0;
            reopened.increment();
        } catch (IOException e) {
            // the server accepts no more; the next round tries again
        }
    }

    private void sendLargeRequests() {
        pause(ThreadLocalRandom.current().nextLong(LARGE_PAUSE_MILLIS));
        while (end.getCount() > 0) {
            try {
                port.largestRequest().run();
                largeRequests.increment();
            } catch (Exception e) {
                // the server has refused it
            }
            pause(LARGE_PAUSE_MILLIS);
        }
    }

    private void pause(long millis) {
        try {
            var unused = end.await(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void close(SocketChannel channel) {
        try {
            channel.close();
        } catch (IOException e) {
            // it is useless anyway
        }
    }

    /** {@return how many large requests were answered} */
    long answeredLargeRequests() {
        return largeRequests.sum();
    }

    /** {@return how many connections the server has closed, and this crowd has opened again} */
    long reopened() {
        return reopened.sum();
    }

    /** Closes all connections. */
    @Override
    public void close() {
        end.countDown();
        try {
            for (Thread thread : threads) {
                thread.join(CLOSE_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
