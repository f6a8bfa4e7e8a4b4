package io.holdfast.jepsen.neighbour;

import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.wire.PipelinedConnection;
import io.holdfast.jepsen.wire.WireCredentials;
import io.holdfast.jepsen.wire.WireRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjLongConsumer;

/**
 * Clients at one port of one node, one after the other. Each has new connections and new names. It waits for a lock,
 * watches, and acquires, renews and releases other locks. Then it closes its connections while it still waits and
 * watches. Every second client also leaves a session with locks, which expire. Thread safe.
 */
public final class PassingClients {
    private static final int LOCKS_PER_CLIENT = 30;

    /** Keeps the load the same on fast and slow machines. */
    private static final Duration PAUSE = Duration.ofMillis(50);

    private static final Duration PAUSE_AFTER_ERROR = Duration.ofSeconds(1);
    private static final Duration TTL = Duration.ofSeconds(10);

    private final ClientPort port;
    private final NodeProcess node;
    private final Thread thread;
    private final AtomicLong served = new AtomicLong();
    private final ObjLongConsumer<String> onError;
    private final AtomicLong lockNames = new AtomicLong();
    private final AtomicLong servedAtLastCheck = new AtomicLong();
    private volatile String lastError = "no answer";

    /**
     * Starts the first client.
     *
     * @param onError gets the error of each client that stops early, and the {@link System#nanoTime()} of its start
     */
    public PassingClients(ClientPort port, NodeProcess node, ObjLongConsumer<String> onError) {
        this.onError = onError;
        this.port = port;
        this.node = node;
        thread = Thread.ofPlatform()
                .daemon()
                .name(port.title() + "-" + node.id())
                .start(this::run);
    }

    private void run() {
        try {
            for (int number = 0; ; number++) {
                String prefix = String.join("-", "passing", port.title(), node.id(), Integer.toString(number));
                long startNanos = System.nanoTime();
                try (DriverContext context =
                        new DriverContext(port.address(node), WireCredentials.PLAIN, prefix, Factor::small, TTL)) {
                    runClient(context, number);
                    served.incrementAndGet();
                } catch (IOException e) {
                    lastError = String.valueOf(e.getMessage());
                    onError.accept(prefix + ": " + lastError, startNanos);
                    Thread.sleep(PAUSE_AFTER_ERROR);
                }
            }
        } catch (InterruptedException e) {
            return; // stopped
        }
    }

    private void runClient(DriverContext context, int number) throws IOException, InterruptedException {
        PortDriver driver = port.driver(context);
        PipelinedConnection waiter = driver.open();
        long renewedNanos = System.nanoTime();
        driver.startWaiting(waiter, TTL);
        PipelinedConnection watcher = driver.open();
        watcher.send(driver.listeners(Factor.WATCHERS, 0, 1));
        PipelinedConnection connection = driver.open();
        WireRequest releaseAll = driver.acquireMany(connection, 0);
        lockNames.addAndGet(context.amount(Factor.EVENTS));
        for (int i = 0; i < LOCKS_PER_CLIENT; i++) {
            if (System.nanoTime() - renewedNanos > TTL.toNanos() / 3) {
                renewedNanos = System.nanoTime();
                driver.keepWaiting(waiter, connection, TTL);
            }
            String name = "lock-" + i;
            driver.acquire(connection, name, TTL);
            lockNames.incrementAndGet();
            if (!driver.renew(connection, name, TTL)) {
                throw new IOException("a lock was lost");
            }
            driver.release(connection, name);
            Thread.sleep(PAUSE);
        }
        if (number % 2 == 0) {
            context.run(connection, releaseAll);
        }
        if (waiter.refusals() + watcher.refusals() + connection.refusals() > 0) {
            throw new IOException("a request was refused");
        }
    }

    /** {@return how many clients have done all their steps} */
    public long served() {
        return served.get();
    }

    /** {@return how many different names the clients have locked} */
    public long lockNames() {
        return lockNames.get();
    }

    /** {@return a description if no client was served since the last call} */
    public Optional<String> takeOutage() {
        long now = served.get();
        return servedAtLastCheck.getAndSet(now) == now
                ? Optional.of("the " + port.title() + " port of " + node.id() + " served no client: " + lastError)
                : Optional.empty();
    }

    /** Stops the present client, and starts no further one. */
    public void stop() {
        thread.interrupt();
    }
}
