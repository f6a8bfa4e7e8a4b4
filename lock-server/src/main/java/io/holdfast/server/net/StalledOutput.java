package io.holdfast.server.net;

import io.netty.channel.nio.AbstractNioChannel;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes a connection whose client reads none of its output for a long time. Used only by the thread of the connection.
 *
 * <p>A port stops reading while its output is full. A client that sends all its requests before it reads would
 * otherwise wait for the node for ever, and the node for the client.
 */
final class StalledOutput {
    private static final Logger LOG = LoggerFactory.getLogger(StalledOutput.class);

    /** The number of checks within the timeout. */
    private static final int CHECKS = 4;

    private final AbstractNioChannel connection;
    private final Duration timeout;
    private final LongAdder closedConnections;

    private @Nullable Future<?> nextCheck;
    private boolean isWaiting;
    private int checksWithoutProgress;

    StalledOutput(AbstractNioChannel connection, Duration timeout, LongAdder closedConnections) {
        this.connection = connection;
        this.timeout = timeout;
        this.closedConnections = closedConnections;
    }

    /**
     * Reports an attempt to write.
     *
     * @param hasProgress whether the socket has accepted any bytes
     * @param hasRest whether output still waits
     */
    void onWrite(boolean hasProgress, boolean hasRest) {
        isWaiting = hasRest;
        if (hasProgress) {
            checksWithoutProgress = 0;
        }
        if (hasRest && nextCheck == null && connection.isOpen()) {
            nextCheck = connection.eventLoop().schedule(this::check, timeout.toNanos() / CHECKS, TimeUnit.NANOSECONDS);
        }
    }

    private void check() {
        nextCheck = null;
        if (!isWaiting) {
            return;
        }
        checksWithoutProgress++;
        // The selector reports room only when a third of the socket's buffer is free, which a slow reader needs long
        // for.
        connection.unsafe().forceFlush();
        if (checksWithoutProgress > CHECKS && connection.isOpen()) {
            closedConnections.increment();
            LOG.warn(
                    "The connection from {} is closed, because its client has read no output for {} s"
                            + " (network.dead-peer-timeout)",
                    connection.remoteAddress(),
                    timeout.toSeconds());
            MemoryGuard.abort(connection);
        }
    }

    void onClose() {
        if (nextCheck != null) {
            nextCheck.cancel(false);
        }
    }
}
