package io.holdfast.server.api;

import io.holdfast.core.command.Event;
import io.holdfast.core.command.LoggedEvent;
import io.holdfast.core.history.EventsAfter;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.LockName;
import io.holdfast.server.proposer.ReplicatedStore;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Ranks the locks of this node's state. All callers share one result for two seconds.
 *
 * <p>No log entry can be applied while the state is read. So this reads it in small steps, and pauses after each one
 * for as long as the step has taken.
 */
final class TopLocks {
    static final int MAX_SIZE = 100;

    private static final int LOCKS_PER_STEP = 2_000;
    private static final int EVENTS_PER_STEP = 2_000;
    private static final long SHARED_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final Comparator<Ranked> BY_VALUE = Comparator.comparingLong(Ranked::value);

    private final ReplicatedStore store;
    private final Function<Supplier<Rankings>, CompletionStage<Rankings>> reader;
    private @Nullable CompletableFuture<Rankings> latest;
    private long latestNanos;

    /**
     * Creates an object that has ranked nothing yet.
     *
     * @param reader runs a task on a thread that can wait for the state
     */
    TopLocks(ReplicatedStore store, Function<Supplier<Rankings>, CompletionStage<Rankings>> reader) {
        this.store = store;
        this.reader = reader;
    }

    /** A lock, and the value that determines its place. */
    record Ranked(LockName name, long value) {}

    /**
     * The first locks of each ranking, the greatest value first. The markers of periods are neither long holds nor
     * faults, so they are left out.
     *
     * @param waiters by the number of their waiters
     * @param held by the time since the grant, in ns
     * @param expiries by the number of expiries
     * @param firstIndex expiries are counted from this log index on
     * @param firstWallTimeMillis the wall time of the first event, in ms since 1970; 0 if unknown
     */
    record Rankings(
            List<Ranked> waiters,
            List<Ranked> held,
            List<Ranked> expiries,
            long firstIndex,
            long firstWallTimeMillis) {}

    synchronized CompletionStage<Rankings> latest() {
        CompletableFuture<Rankings> shared = latest;
        boolean isUsable = shared != null
                && (!shared.isDone()
                        || (!shared.isCompletedExceptionally() && System.nanoTime() - latestNanos < SHARED_NANOS));
        if (shared == null || !isUsable) {
            shared = reader.apply(this::rank).toCompletableFuture();
            latest = shared;
            latestNanos = System.nanoTime();
        }
        return shared;
    }

    private Rankings rank() {
        Best waiters = new Best();
        Best held = new Best();
        Optional<LockName> last = Optional.empty();
        do {
            Optional<LockName> after = last;
            last = step(() -> store.readStale(table -> table.visitLocks(after, LOCKS_PER_STEP, (name, queue, nanos) -> {
                        if (queue > 0) {
                            waiters.add(name, queue);
                        }
                        // 0 is the value of a lock that the last log entry has granted.
                        if (nanos >= 0 && !name.isPeriodMarker()) {
                            held.add(name, nanos);
                        }
                    }))
                    .value());
        } while (last.isPresent());

        Map<LockName, Integer> counts = new HashMap<>();
        long firstIndex =
                step(() -> store.readStale(table -> table.eventsAfter(0, 0)).value()) instanceof EventsAfter.TooOld it
                        ? it.firstIndex()
                        : 1;
        long firstWallTimeMillis = 0;
        EventsAfter part = step(() -> store.readStale(table -> table.eventsAfter(firstIndex - 1, EVENTS_PER_STEP))
                .value());
        while (part instanceof EventsAfter.Some some && !some.events().isEmpty()) {
            for (LoggedEvent one : some.events()) {
                firstWallTimeMillis = firstWallTimeMillis == 0 ? one.wallTimeMillis() : firstWallTimeMillis;
                if (one.event() instanceof Event.HoldEnded ended
                        && ended.how() == EndReason.EXPIRED
                        && !ended.name().isPeriodMarker()) {
                    counts.merge(ended.name(), 1, Integer::sum);
                }
            }
            part = step(() -> store.readStale(table -> table.eventsFrom(some.nextOrdinal(), EVENTS_PER_STEP))
                    .value());
        }
        Best expiries = new Best();
        counts.forEach(expiries::add);
        return new Rankings(waiters.all(), held.all(), expiries.all(), firstIndex, firstWallTimeMillis);
    }

    static <T> T step(Supplier<T> read) {
        long start = System.nanoTime();
        T result = read.get();
        LockSupport.parkNanos(System.nanoTime() - start);
        return result;
    }

    /** The names with the greatest values. */
    private static final class Best {
        private final PriorityQueue<Ranked> smallestFirst = new PriorityQueue<>(BY_VALUE);

        void add(LockName name, long value) {
            boolean isFull = smallestFirst.size() == MAX_SIZE;
            if (!isFull || value > smallestFirst.element().value()) {
                if (isFull) {
                    smallestFirst.remove();
                }
                smallestFirst.add(new Ranked(name, value));
            }
        }

        List<Ranked> all() {
            List<Ranked> sorted = new ArrayList<>(smallestFirst);
            sorted.sort(BY_VALUE.reversed().thenComparing(Ranked::name));
            return List.copyOf(sorted);
        }
    }
}
