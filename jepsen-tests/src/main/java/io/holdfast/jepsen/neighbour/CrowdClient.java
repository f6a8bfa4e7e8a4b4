package io.holdfast.jepsen.neighbour;

import io.holdfast.jepsen.neighbour.CrowdFigures.Connection;
import io.holdfast.jepsen.neighbour.CrowdFigures.Loss;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.wire.PipelinedConnection;
import io.holdfast.jepsen.wire.WireCredentials;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One client of a {@link ReconnectingCrowd}, with one connection. A holder renews a lock three times in each TTL, and
 * any other client only pings. It repeats a refused request on the same connection. If the connection is closed or
 * gives no answer, it connects to another node, with an exponential backoff and jitter.
 */
final class CrowdClient {
    /** The session timeout of a client that holds no lock, and its time limit for a handshake or an answer. */
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);

    private static final int STEPS_PER_TTL = 3;
    private static final long FIRST_BACKOFF_MILLIS = 100;
    private static final long MAX_BACKOFF_MILLIS = 1_000;
    private static final Duration LEADER_CHECK_INTERVAL = Duration.ofSeconds(1);

    private final ReconnectingCrowd crowd;
    private final ClientPort port;
    private final boolean isHolder;
    private final Duration ttl;
    private final DriverContext context;
    private final PortDriver driver;
    private final Thread thread;

    /** When the last successful request was sent. A holder's lease lasts for at least a TTL from then. */
    private volatile long servedNanos = System.nanoTime();

    /** The open connection, if a request on it has succeeded. */
    private volatile @Nullable PipelinedConnection working;

    private volatile String lastError = "no answer";

    // Only for the thread.
    private NodeProcess node;
    private @Nullable String held;
    private int acquires;
    private long backoffMillis = FIRST_BACKOFF_MILLIS;

    /** Whether a node has closed the connection on which the last successful request was sent. */
    private boolean wasDisconnected;

    /** The time from the last successful request to the first new connection after it; 0 without one. */
    private long reconnectedAfterNanos;

    /** Starts the client. A holder has a platform thread, so that the handshakes of other clients delay it less. */
    CrowdClient(ReconnectingCrowd crowd, ClientPort port, NodeProcess node, boolean isHolder, int number) {
        this.crowd = crowd;
        this.port = port;
        this.node = node;
        this.isHolder = isHolder;
        ttl = isHolder ? crowd.ttl() : IDLE_TIMEOUT;
        WireCredentials credentials = crowd.credentials();
        context = new DriverContext(
                port.address(node), credentials, credentials.principal() + "-" + number, Factor::small, ttl);
        driver = port.driver(context);
        thread = (isHolder ? Thread.ofPlatform().daemon() : Thread.ofVirtual()).start(this::run);
    }

    private void run() {
        try (context) {
            PipelinedConnection connection = connect();
            while (true) {
                serve(connection);
                working = null;
                wasDisconnected |= !connection.isOpen() && reconnectedAfterNanos == 0;
                long lostNanos = System.nanoTime();
                moveToAnotherNode();
                connection = connect();
                crowd.figures(port).recordReconnect(isHolder, System.nanoTime() - lostNanos);
                if (reconnectedAfterNanos == 0) {
                    reconnectedAfterNanos = System.nanoTime() - servedNanos;
                }
            }
        } catch (InterruptedException e) {
            return; // stopped
        }
    }

    private PipelinedConnection connect() throws InterruptedException {
        while (true) {
            try {
                PipelinedConnection connection = driver.reopen(ttl);
                crowd.handshakesAt(node).incrementAndGet();
                return connection;
            } catch (IOException e) {
                lastError = String.valueOf(e.getMessage());
                moveToAnotherNode();
            }
        }
    }

    private void moveToAnotherNode() throws InterruptedException {
        List<NodeProcess> others =
                crowd.nodes().stream().filter(other -> other != node).toList();
        node = shouldMoveToLeader()
                ? crowd.leader()
                : others.get(ThreadLocalRandom.current().nextInt(others.size()));
        context.moveTo(port.address(node));
        backOff();
    }

    /** Holdfast's own clients connect to the leader. The holders among them stay, to measure followers too. */
    private boolean shouldMoveToLeader() {
        NodeProcess leader = crowd.leader();
        return port == ClientPort.GRPC && !isHolder && leader != node && leader.isRunning();
    }

    private void backOff() throws InterruptedException {
        Thread.sleep(ThreadLocalRandom.current().nextLong(backoffMillis));
        backoffMillis = Math.min(2 * backoffMillis, MAX_BACKOFF_MILLIS);
    }

    /** Returns when the client needs another connection. */
    private void serve(PipelinedConnection connection) throws InterruptedException {
        while (step(connection)) {
            working = connection;
            long nextNanos = servedNanos + ttl.toNanos() / STEPS_PER_TTL;
            for (long left = nextNanos - System.nanoTime(); left > 0; left = nextNanos - System.nanoTime()) {
                if (!connection.isOpen() || shouldMoveToLeader()) {
                    return;
                }
                connection.awaitClose(Duration.ofNanos(
                        port == ClientPort.GRPC ? Math.min(left, LEADER_CHECK_INTERVAL.toNanos()) : left));
            }
        }
    }

    /** {@return whether a request succeeded; repeats refused ones for at most a TTL} */
    private boolean step(PipelinedConnection connection) throws InterruptedException {
        boolean isRenewal = held != null;
        long beganNanos = System.nanoTime();
        int earlierHandshakes = crowd.handshakesAt(node).get();
        try {
            while (true) {
                long refusals = connection.refusals();
                try {
                    request(connection);
                    return true;
                } catch (IOException e) {
                    lastError = String.valueOf(e.getMessage());
                    if (connection.refusals() == refusals || System.nanoTime() - beganNanos > ttl.toNanos()) {
                        return false;
                    }
                    backOff();
                }
            }
        } finally {
            if (isRenewal) {
                crowd.figures(port)
                        .recordRenewal(
                                System.nanoTime() - beganNanos,
                                crowd.handshakesAt(node).get() - earlierHandshakes);
            }
        }
    }

    private void request(PipelinedConnection connection) throws IOException {
        long sentNanos = System.nanoTime();
        if (!isHolder) {
            var unused = connection.call(driver.ping(), ttl);
        } else if (held == null) {
            String name = "lock-" + acquires++;
            driver.acquire(connection, name, ttl);
            held = name;
        } else if (!driver.renew(connection, held, ttl)) {
            crowd.figures(port).recordLoss(loss());
            held = null;
        } else if (System.nanoTime() - servedNanos > ttl.toNanos()) {
            crowd.figures(port).recordOverdueRenewal();
        }
        servedNanos = sentNanos;
        backoffMillis = FIRST_BACKOFF_MILLIS;
        wasDisconnected = false;
        reconnectedAfterNanos = 0;
    }

    private Loss loss() {
        String lost = this + " lost its lock, ";
        if (!wasDisconnected) {
            return new Loss(Connection.STAYED, lost + "although no node had closed its connection");
        }
        return new Loss(
                reconnectedAfterNanos < ttl.toNanos() ? Connection.REPLACED_IN_TIME : Connection.REPLACED_LATE,
                lost + "and had a new connection " + TimeUnit.NANOSECONDS.toMillis(reconnectedAfterNanos)
                        + " ms after its last renewal");
    }

    /** {@return whether the client has an open connection on which a request has succeeded} */
    boolean isConnected() {
        PipelinedConnection connection = working;
        return connection != null && connection.isOpen();
    }

    boolean wasServedSince(long nanoTime) {
        return servedNanos - nanoTime > 0;
    }

    boolean isHolder() {
        return isHolder;
    }

    String lastError() {
        return lastError;
    }

    void stop() {
        thread.interrupt();
        context.close();
    }

    @Override
    public String toString() {
        return "the " + port.title() + (isHolder ? " holder " : " client ") + context.prefix();
    }
}
