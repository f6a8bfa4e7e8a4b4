package io.holdfast.core.history;

import io.holdfast.core.command.Event;
import io.holdfast.core.command.LoggedEvent;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Stores events by their ordinal in a fixed number of slots. An event replaces the one whose ordinal is lower by the capacity. Not thread safe.
 *
 * <p>Log positions are kept in an array instead of objects, because the garbage collector copies each object that stays for some seconds.
 */
public final class EventRing {
    private static final int FIELDS = 3;
    private static final int LOG_INDEX = 0;
    private static final int LEASE_TIME = 1;
    private static final int WALL_TIME = 2;

    private final @Nullable Event[] events;
    private final long[] positions;

    /** Creates an empty ring with at least one slot. */
    public EventRing(int capacity) {
        events = new Event[capacity];
        positions = new long[FIELDS * capacity];
    }

    public int capacity() {
        return events.length;
    }

    /** {@return the slot of an ordinal, for callers that keep further values in an array of the same capacity} */
    public int slot(long ordinal) {
        return (int) (ordinal % events.length);
    }

    public void put(LoggedEvent added) {
        int slot = slot(added.ordinal());
        events[slot] = added.event();
        positions[FIELDS * slot + LOG_INDEX] = added.logIndex();
        positions[FIELDS * slot + LEASE_TIME] = added.leaseTimeNanos();
        positions[FIELDS * slot + WALL_TIME] = added.wallTimeMillis();
    }

    /** {@return the event with an ordinal, which must not have been replaced or removed} */
    public LoggedEvent get(long ordinal) {
        int slot = slot(ordinal);
        return new LoggedEvent(
                ordinal,
                positions[FIELDS * slot + LOG_INDEX],
                positions[FIELDS * slot + LEASE_TIME],
                positions[FIELDS * slot + WALL_TIME],
                Objects.requireNonNull(events[slot]));
    }

    void remove(long ordinal) {
        events[slot(ordinal)] = null;
    }

    /** {@return a new ring with the events from the first to the last ordinal} */
    EventRing copy(long first, long last, int capacity) {
        EventRing copy = new EventRing(capacity);
        for (long ordinal = first; ordinal <= last; ordinal++) {
            copy.put(get(ordinal));
        }
        return copy;
    }
}
