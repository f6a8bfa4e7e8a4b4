package io.holdfast.statemachine.disk;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors free space and sync latency of the data disk, and logs a warning before the disk fails.
 *
 * <p>It also says when a leader should transfer leadership because of its disk: all other nodes wait for the log of the
 * leader. For one thread at a time.
 */
public final class DiskGuard {
    private static final Logger LOG = LoggerFactory.getLogger(DiskGuard.class);

    // The disks of the other nodes can be in the same state. The nodes must not pass leadership around all the
    // time.
    private static final Duration TRANSFER_INTERVAL = Duration.ofMinutes(1);

    private static final Duration WARNING_INTERVAL = Duration.ofMinutes(10);
    private static final Duration SLOWEST_WINDOW = Duration.ofMinutes(1);

    private final Path folder;
    private final long reserveBytes;
    private final LongSupplier nanoTime;

    // Stored, because Java reads the table of all mounted file systems to find it.
    private @Nullable FileStore fileStore;

    private DiskState state;
    private long syncedIndex;
    private long progressNanos;
    private boolean wasWaiting;
    private Duration slowest = Duration.ZERO;
    private long slowestNanos;
    private long nextTransferNanos;
    private final Map<Warning, Long> nextWarningNanos = new EnumMap<>(Warning.class);

    private enum Warning {
        STALLED,
        FULL,
        NEARLY_FULL
    }

    /**
     * Creates a monitor for one disk.
     *
     * @param folder a folder on the disk
     * @param reserveBytes space that should stay free
     * @param nanoTime a monotonic clock, in ns
     */
    public DiskGuard(Path folder, long reserveBytes, LongSupplier nanoTime) {
        this.folder = folder;
        this.reserveBytes = reserveBytes;
        this.nanoTime = nanoTime;
        this.state = new DiskState(Long.MAX_VALUE, reserveBytes, Duration.ZERO, Duration.ZERO);
        this.progressNanos = nanoTime.getAsLong();
        this.nextTransferNanos = progressNanos;
    }

    /**
     * Measures the state of the disk.
     *
     * @param lastIndex log index of the last entry that Raft appended
     * @param forcedIndex log index of the last entry that is synced to the disk
     * @return the state
     */
    public DiskState check(long lastIndex, long forcedIndex) {
        long now = nanoTime.getAsLong();
        boolean isWaiting = lastIndex > forcedIndex;
        // The log can have started to wait long after the previous check. The time counts from the first check that
        // sees it.
        if (forcedIndex != syncedIndex || !isWaiting || !wasWaiting) {
            syncedIndex = forcedIndex;
            progressNanos = now;
        }
        wasWaiting = isWaiting;
        Duration stalled = Duration.ofNanos(now - progressNanos);
        state = new DiskState(usableBytes(), reserveBytes, stalled, slowest(stalled, now));
        logWarnings(now);
        return state;
    }

    private Duration slowest(Duration stalled, long now) {
        if (now - slowestNanos > SLOWEST_WINDOW.toNanos()) {
            slowest = Duration.ZERO;
        }
        if (stalled.compareTo(DiskState.SLOW) >= 0 && stalled.compareTo(slowest) >= 0) {
            slowest = stalled;
            slowestNanos = now;
        }
        return slowest;
    }

    private long usableBytes() {
        try {
            FileStore known = fileStore;
            if (known == null) {
                known = Files.getFileStore(folder);
                fileStore = known;
            }
            return known.getUsableSpace();
        } catch (IOException e) {
            LOG.debug("The free space of {} cannot be measured", folder, e);
            return state.usableBytes();
        }
    }

    private void logWarnings(long now) {
        if (state.isStalled() && isDue(Warning.STALLED, now)) {
            LOG.warn(
                    "The disk of {} has accepted no log entry for {} s",
                    folder,
                    state.stalled().toSeconds());
        }
        if (state.isFull() && isDue(Warning.FULL, now)) {
            LOG.warn("The disk of {} is full. Free some space: a node that cannot write its log stops", folder);
        } else if (state.isLow() && !state.isFull() && isDue(Warning.NEARLY_FULL, now)) {
            LOG.warn(
                    "The disk of {} is nearly full: {} MiB are free, {} should be (disk.reserve). The node stops when"
                            + " it is full",
                    folder,
                    state.usableBytes() >> 20,
                    reserveBytes >> 20);
        }
    }

    /** Limits each kind of warning, because the disk is checked several times a second. */
    private boolean isDue(Warning warning, long now) {
        Long next = nextWarningNanos.get(warning);
        if (next != null && now - next < 0) {
            return false;
        }
        nextWarningNanos.put(warning, now + WARNING_INTERVAL.toNanos());
        return true;
    }

    /**
     * Decides whether a leader should transfer leadership now. After a positive answer the next one comes a minute
     * later at the earliest.
     *
     * @return whether it should
     */
    public boolean startTransfer() {
        long now = nanoTime.getAsLong();
        if (!state.isBad() || now - nextTransferNanos < 0) {
            return false;
        }
        nextTransferNanos = now + TRANSFER_INTERVAL.toNanos();
        return true;
    }
}
