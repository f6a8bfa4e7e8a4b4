package io.holdfast.server.metrics;

import io.holdfast.core.model.LockName;
import io.holdfast.core.view.HoldAge;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * Finds the oldest hold of each keyspace and kind. Thread safe.
 *
 * <p>No log entry can be applied while the state is read, and a scrape must not block its thread. So another thread
 * reads all locks in small steps. If that takes long, a scrape gets the result of the previous search.
 */
public final class OldestHolds {
    private static final int LOCKS_PER_STEP = 2_000;
    private static final Duration MAX_WAIT = Duration.ofMillis(50);
    private static final long MIN_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The pause after a search, as a multiple of its duration. */
    private static final int PAUSE_FACTOR = 50;

    private final Reader reader;
    private volatile Map<Group, Long> latest = Map.of();
    private volatile long nextSearchNanos = System.nanoTime();
    private volatile boolean isSearching;

    /** Reads the state, like {@link io.holdfast.core.LockTable#visitHoldAges}. */
    public interface Reader {
        /**
         * Visits some locks.
         *
         * @param after the last name of the previous call
         * @param maxLocks the maximum number of locks
         * @param visitor receives the ages
         * @return the last name; empty if there are no more locks
         */
        Optional<LockName> visit(Optional<LockName> after, int maxLocks, Consumer<HoldAge> visitor);
    }

    private record Group(String keyspace, HoldAge.Kind kind) {}

    /**
     * Creates an object that searches when it is first asked.
     *
     * @param reader reads the state
     */
    public OldestHolds(Reader reader) {
        this.reader = reader;
    }

    /** {@return the age of the oldest hold in ns; 0 if there is none} */
    synchronized long nanos(String keyspace, HoldAge.Kind kind) {
        if (!isSearching && System.nanoTime() - nextSearchNanos >= 0) {
            isSearching = true;
            try {
                var unused = Thread.ofPlatform()
                        .daemon()
                        .name("holdfast-oldest-holds")
                        .start(this::search)
                        .join(MAX_WAIT);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        return latest.getOrDefault(new Group(keyspace, kind), 0L);
    }

    private void search() {
        long start = System.nanoTime();
        try {
            Map<Group, Long> oldest = new HashMap<>();
            Optional<LockName> last = Optional.empty();
            do {
                long stepStart = System.nanoTime();
                last = reader.visit(
                        last,
                        LOCKS_PER_STEP,
                        age -> oldest.merge(new Group(age.keyspace(), age.kind()), age.heldNanos(), Math::max));
                LockSupport.parkNanos(last.isPresent() ? System.nanoTime() - stepStart : 0);
            } while (last.isPresent());
            latest = oldest;
        } finally {
            long end = System.nanoTime();
            nextSearchNanos = end + Math.max(MIN_PAUSE_NANOS, (end - start) * PAUSE_FACTOR);
            isSearching = false;
        }
    }
}
