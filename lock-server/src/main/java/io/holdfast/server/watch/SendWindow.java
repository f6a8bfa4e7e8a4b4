package io.holdfast.server.watch;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory for messages that wait in connections. For the thread of the hub.
 *
 * <p>Large messages are faster, but need more memory. When the limit is reached, further watchers wait until messages
 * have been sent. If this takes too long because all connections are slow, small messages are allowed, so that fast
 * watchers do not have to wait for slow ones.
 */
final class SendWindow {
    static final int LARGE_BYTES = 32 << 10;
    static final int SMALL_BYTES = 4 << 10;

    private static final long MAX_WAITING_BYTES = 64L << 20;

    private static final long STALL_NANOS = Duration.ofMillis(100).toNanos();

    private final LongSupplier nanoTime;
    private final Set<Watcher> postponed = new LinkedHashSet<>();
    private long waitingBytes;
    private long lastSentNanos;

    SendWindow(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.lastSentNanos = nanoTime.getAsLong();
    }

    /** {@return the maximum size of the next message with several events; 0 if it has to wait} */
    int room() {
        if (waitingBytes + LARGE_BYTES <= MAX_WAITING_BYTES) {
            return LARGE_BYTES;
        }
        return nanoTime.getAsLong() - lastSentNanos < STALL_NANOS ? 0 : SMALL_BYTES;
    }

    /** Records that a message waits in the connection. */
    void waits(Watcher watcher, int bytes) {
        watcher.waitingBytes = bytes;
        waitingBytes += bytes;
    }

    /** Records that the connection has sent the last message of a watcher. */
    void drained(Watcher watcher) {
        if (watcher.waitingBytes > 0) {
            waitingBytes -= watcher.waitingBytes;
            watcher.waitingBytes = 0;
            lastSentNanos = nanoTime.getAsLong();
        }
    }

    /** Postpones the next message of a watcher until there is room. */
    void postpone(Watcher watcher) {
        postponed.add(watcher);
    }

    /** {@return the watcher that was postponed first; null if there is none or no room} */
    @Nullable
    Watcher next() {
        if (postponed.isEmpty() || room() == 0) {
            return null;
        }
        Watcher next = postponed.iterator().next();
        postponed.remove(next);
        return next;
    }

    void forget(Watcher watcher) {
        drained(watcher);
        postponed.remove(watcher);
    }
}
