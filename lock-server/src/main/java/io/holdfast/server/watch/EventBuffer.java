package io.holdfast.server.watch;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.LoggedEvent;
import io.holdfast.core.history.EventRing;
import io.holdfast.core.history.EventsAfter;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.ReplayLevels;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The last events that this node applied, up to a limit of their number and their size. The history of the lock table
 * cannot serve watchers, because no entry is applied while it is read.
 *
 * <p>Thread safe: the thread that applies entries adds events and never waits for a watcher.
 */
final class EventBuffer {
    /** The bytes that the buffer has for each of its slots. Usual events are smaller; of larger ones it keeps fewer. */
    private static final long BYTES_PER_SLOT = 512;

    private static final long MIN_BYTES = 1 << 20;

    private final long maxBytes;

    // This object's lock guards all fields.
    // The ordinal of an event in the ring is its sequence plus one.
    private EventRing ring;

    // For each slot: the number of the event in its log entry, its size, and the object that watchers have read, if
    // any.
    private final int[] numbers;
    private final int[] sizes;
    private long bytes;
    private final @Nullable PositionedEvent[] events;

    private long first;
    private long next;
    private long completeAfter;
    private long appliedIndex;
    private int restarts;

    EventBuffer(int capacity) {
        ring = new EventRing(capacity);
        numbers = new int[capacity];
        sizes = new int[capacity];
        maxBytes = Math.max(MIN_BYTES, BYTES_PER_SLOT * capacity);
        events = new PositionedEvent[capacity];
    }

    /**
     * The content of the buffer.
     *
     * @param first sequence of the oldest event
     * @param next sequence of the next event
     * @param completeAfter the buffer contains all events after this log index
     * @param appliedIndex the last applied log index
     * @param restarts how often the buffer was cleared
     */
    record Extent(long first, long next, long completeAfter, long appliedIndex, int restarts) {}

    /** {@return how many events the buffer keeps at present: its capacity, or fewer if they are large} */
    synchronized int capacity() {
        return bytes > maxBytes / 2 ? (int) (next - first) : events.length;
    }

    synchronized Extent extent() {
        return new Extent(first, next, completeAfter, appliedIndex, restarts);
    }

    /** Adds the events of an entry. */
    synchronized void append(Position position, List<Event> applied) {
        int number = 0;
        for (Event event : applied) {
            put(position.index(), number++, position.leaseTimeNanos(), position.wallTimeMillis(), event);
        }
        appliedIndex = position.index();
    }

    /** Continues with the state of a snapshot. Clears the buffer if the history of the snapshot leaves a gap. */
    synchronized void replace(LockTable table) {
        long applied = table.appliedIndex();
        boolean isNew = restarts == 0;
        if (isNew || applied < appliedIndex || !addHistory(table, appliedIndex)) {
            first = next;
            bytes = 0;
            ring = new EventRing(events.length);
            Arrays.fill(events, null);
            completeAfter = table.featureLevel() < ReplayLevels.EVENTS ? applied : firstIndex(table) - 1;
            restarts++;
            boolean unused = addHistory(table, completeAfter);
        }
        appliedIndex = applied;
    }

    private static long firstIndex(LockTable table) {
        return table.eventsAfter(0, 0) instanceof EventsAfter.TooOld old ? old.firstIndex() : 1;
    }

    /**
     * Adds the events after a log index from the history of a table, or returns false if it does not contain all of
     * them.
     */
    private boolean addHistory(LockTable table, long after) {
        if (table.featureLevel() < ReplayLevels.EVENTS) {
            return after == table.appliedIndex();
        }
        if (!(table.eventsAfter(after, Integer.MAX_VALUE) instanceof EventsAfter.Some history)) {
            return false;
        }
        long logIndex = 0;
        int number = 0;
        for (LoggedEvent event : history.events()) {
            number = event.logIndex() == logIndex ? number + 1 : 0;
            logIndex = event.logIndex();
            put(logIndex, number, event.leaseTimeNanos(), event.wallTimeMillis(), event.event());
        }
        return true;
    }

    private void put(long logIndex, int number, long leaseTimeNanos, long wallTimeMillis, Event event) {
        LoggedEvent added = new LoggedEvent(next + 1, logIndex, leaseTimeNanos, wallTimeMillis, event);
        int size = added.size();
        while (first < next && (next - first == events.length || bytes + size > maxBytes)) {
            removeOldest();
        }
        ring.put(added);
        int slot = ring.slot(next + 1);
        numbers[slot] = number;
        sizes[slot] = size;
        bytes += size;
        next++;
    }

    private void removeOldest() {
        int slot = ring.slot(first + 1);
        completeAfter = ring.logIndex(first + 1);
        ring.remove(first + 1);
        events[slot] = null;
        bytes -= sizes[slot];
        first++;
    }

    /**
     * Reads events.
     *
     * @param from sequence of the first event
     * @param to sequence after the last event
     * @param most maximum number of events
     * @return the events; null if the first one is no longer in the buffer
     */
    synchronized @Nullable List<PositionedEvent> read(long from, long to, int most) {
        if (from < first) {
            return null;
        }
        int count = (int) Math.min(most, Math.min(to, next) - from);
        List<PositionedEvent> read = new ArrayList<>(Math.max(0, count));
        for (int i = 0; i < count; i++) {
            read.add(get(from + i));
        }
        return read;
    }

    /** {@return the sequence of the first event at this position or after it; empty if it may have been dropped} */
    synchronized OptionalLong sequenceOf(EventPosition position) {
        if (position.logIndex() <= completeAfter) {
            return OptionalLong.empty();
        }
        long low = first;
        long high = next;
        while (low < high) {
            long middle = (low + high) >>> 1;
            if (get(middle).position().compareTo(position) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return OptionalLong.of(low);
    }

    /**
     * Creates the object at the first read, because nobody watches most events. All watchers then share its encoded
     * form.
     */
    private PositionedEvent get(long sequence) {
        int slot = ring.slot(sequence + 1);
        PositionedEvent event = events[slot];
        if (event == null) {
            LoggedEvent logged = ring.get(sequence + 1);
            event = new PositionedEvent(
                    sequence,
                    logged.logIndex(),
                    numbers[slot],
                    logged.leaseTimeNanos(),
                    logged.wallTimeMillis(),
                    logged.event());
            events[slot] = event;
        }
        return event;
    }
}
