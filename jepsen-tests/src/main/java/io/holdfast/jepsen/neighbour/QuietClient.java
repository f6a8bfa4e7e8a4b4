package io.holdfast.jepsen.neighbour;

import io.holdfast.jepsen.neighbour.EventTimes.Interval;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.wire.PipelinedConnection;
import io.holdfast.jepsen.wire.WireCredentials;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * A modest client at one port of one node. It either renews one lock, or acquires and releases further ones. It repeats
 * a failed step at the same node. It has a platform thread, so that the virtual threads of a neighbour delay it less.
 */
final class QuietClient {
    private static final int PAUSE_MILLIS = 200;

    private final QuietRole role;
    private final NodeProcess node;
    private final Duration ttl;
    private final DriverContext context;
    private final PortDriver driver;
    private final Thread thread;

    /** The steps that succeeded at their first attempt. */
    private final Queue<Interval> undisturbedSteps = new ConcurrentLinkedQueue<>();

    /** When the first attempt at the present step began. */
    private volatile long stepBeganNanos = System.nanoTime();

    /** When the last successful attempt began. */
    private volatile long servedNanos = stepBeganNanos;

    private volatile long longestPauseNanos;
    private volatile String lastError = "no answer";
    private volatile boolean hasLostLock;

    // Only for the thread.
    private @Nullable PipelinedConnection connection;
    private @Nullable String held;
    private int attempts;

    /** Starts the client. */
    QuietClient(QuietRole role, NodeProcess node, WireCredentials credentials, Duration ttl, String prefix) {
        this.role = role;
        this.node = node;
        this.ttl = ttl;
        ClientPort port = role.port();
        String unique = String.join(
                "-", prefix, port.title(), node.id(), role.task().name().replace('_', '-'));
        context = new DriverContext(port.address(node), credentials, unique, Factor::small, ttl);
        driver = port.driver(context);
        thread = Thread.ofPlatform().daemon().name(unique).start(this::run);
    }

    private void run() {
        try (context) {
            boolean isRetry = false;
            while (true) {
                long began = System.nanoTime();
                boolean isServed = attempt();
                if (isServed) {
                    longestPauseNanos = longestPause().toNanos();
                    if (!isRetry) {
                        undisturbedSteps.add(new Interval(began, System.nanoTime()));
                    }
                    stepBeganNanos = System.nanoTime() + PAUSE_MILLIS * 1_000_000L;
                    servedNanos = began;
                }
                isRetry = !isServed;
                Thread.sleep(PAUSE_MILLIS);
            }
        } catch (InterruptedException e) {
            return; // stopped; its locks expire
        }
    }

    private boolean attempt() {
        try {
            PipelinedConnection open = connection != null && connection.isOpen() ? connection : driver.reopen(ttl);
            connection = open;
            if (held == null) {
                String name = "lock-" + attempts++;
                driver.acquire(open, name, ttl);
                if (role.isHolder()) {
                    held = name;
                } else {
                    driver.release(open, name);
                }
            } else if (!renew(open, held)) {
                hasLostLock = true;
                held = null;
            }
            return true;
        } catch (IOException e) {
            lastError = String.valueOf(e.getMessage());
            context.close();
            return false;
        }
    }

    private boolean renew(PipelinedConnection open, String name) throws IOException {
        return role.task() == QuietRole.Task.RENEW_BY_SCRIPT
                ? driver.renewByScript(open, name, ttl)
                : driver.renew(open, name, ttl);
    }

    /** {@return the steps that began after a time and needed no retry} */
    List<Interval> stepsSince(long nanoTime) {
        return undisturbedSteps.stream()
                .filter(step -> step.fromNanos() - nanoTime > 0)
                .toList();
    }

    boolean wasServedSince(long nanoTime) {
        return servedNanos - nanoTime > 0;
    }

    /** {@return how long the present step has lasted} */
    Duration presentPause() {
        return Duration.ofNanos(Math.max(0, System.nanoTime() - stepBeganNanos));
    }

    Duration longestPause() {
        return Duration.ofNanos(Math.max(longestPauseNanos, presentPause().toNanos()));
    }

    boolean wasLateBy(Duration margin) {
        return longestPause().compareTo(ttl.plus(margin)) > 0;
    }

    QuietRole role() {
        return role;
    }

    boolean isAt(NodeProcess other) {
        return node == other;
    }

    /** Forgets the pauses and losses so far. */
    void forgetHarm() {
        hasLostLock = false;
        longestPauseNanos = 0;
    }

    /** {@return the harm that the client has suffered; a holder without an answer for a TTL must stop its work} */
    Optional<String> harm() {
        if (hasLostLock) {
            return Optional.of(this + " lost its lock");
        }
        return wasLateBy(Duration.ZERO)
                ? Optional.of(this + (role.isHolder() ? " could not renew its lock" : " got no lock") + " for "
                        + longestPause().toSeconds() + " s (" + lastError + ")")
                : Optional.empty();
    }

    void stop() {
        thread.interrupt();
    }

    @Override
    public String toString() {
        return "the " + role.port().title() + (role.task() == QuietRole.Task.RENEW_BY_SCRIPT ? " script" : "")
                + " client at " + node.id();
    }
}
