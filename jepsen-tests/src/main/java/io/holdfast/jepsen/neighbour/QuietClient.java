package io.holdfast.jepsen.neighbour;

import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.wire.PipelinedLine;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A modest client at one port of one node. It either renews one lock, or acquires and releases further ones. It repeats
 * a failed step at the same node. It has a platform thread, so that the virtual threads of a neighbour delay it less.
 */
final class QuietClient {
    private static final int PAUSE_MILLIS = 200;

    private final ClientPort port;
    private final NodeProcess node;
    private final boolean isHolder;
    private final Duration ttl;
    private final DriverContext context;
    private final PortDriver driver;
    private final Thread thread;

    /** When the first attempt at the present step began. */
    private volatile long stepBeganNanos = System.nanoTime();

    /** When the last successful attempt began. */
    private volatile long servedNanos = stepBeganNanos;

    private volatile long longestPauseNanos;
    private volatile String lastError = "no answer";
    private volatile boolean hasLostLock;

    // Only for the thread.
    private @Nullable PipelinedLine line;
    private @Nullable String held;
    private int attempts;

    /** Starts the client. */
    QuietClient(ClientPort port, NodeProcess node, boolean isHolder, Duration ttl, String prefix) {
        this.port = port;
        this.node = node;
        this.isHolder = isHolder;
        this.ttl = ttl;
        String unique = String.join("-", prefix, port.title(), node.id(), isHolder ? "holds" : "takes");
        context = new DriverContext(port.address(node), unique, Factor::small, ttl);
        driver = port.driver(context);
        thread = Thread.ofPlatform().daemon().name(unique).start(this::run);
    }

    private void run() {
        try (context) {
            while (true) {
                long began = System.nanoTime();
                if (attempt()) {
                    longestPauseNanos = longestPause().toNanos();
                    stepBeganNanos = System.nanoTime() + PAUSE_MILLIS * 1_000_000L;
                    servedNanos = began;
                }
                Thread.sleep(PAUSE_MILLIS);
            }
        } catch (InterruptedException e) {
            return; // stopped; its locks expire
        }
    }

    private boolean attempt() {
        try {
            PipelinedLine open = line != null && line.isOpen() ? line : driver.reopen(ttl);
            line = open;
            if (held == null) {
                String name = "lock-" + attempts++;
                driver.acquire(open, name, ttl);
                if (isHolder) {
                    held = name;
                } else {
                    driver.release(open, name);
                }
            } else if (!driver.renew(open, held, ttl)) {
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

    boolean isHolder() {
        return isHolder;
    }

    boolean isHolderAt(NodeProcess other) {
        return isHolder && node == other;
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
                ? Optional.of(this + (isHolder ? " could not renew its lock" : " got no lock") + " for "
                        + longestPause().toSeconds() + " s (" + lastError + ")")
                : Optional.empty();
    }

    void stop() {
        thread.interrupt();
    }

    @Override
    public String toString() {
        return "the " + port.title() + " client at " + node.id();
    }
}
