package io.holdfast.core.history;

import io.holdfast.core.command.Event;
import io.holdfast.core.command.LoggedEvent;
import io.holdfast.core.model.LockName;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Stores events by their ordinal in a fixed number of slots. An event replaces the one whose ordinal is lower by the
 * capacity. Callers must not read an event that was replaced or removed. Not thread safe.
 *
 * <p>Log positions and most events are kept in arrays of numbers instead of objects, because the garbage collector
 * copies each object that stays for some seconds.
 */
public final class EventRing {
    /** Slots get their memory in groups of this size, when the first of them is used. */
    private static final int PAGE_SLOTS = 256;

    // The numbers of a slot.
    private static final int LOG_INDEX = 0;
    private static final int LEASE_TIME = 1;
    private static final int WALL_TIME = 2;
    private static final int EVENT = 3;
    private static final int FIELDS = EVENT + PackedEvent.LENGTH;

    private final long[] @Nullable [] pages;

    /** For each slot the label of a {@link PackedEvent}, or else the whole event. */
    private final @Nullable Object[] objects;

    /** Creates an empty ring with at least one slot. */
    public EventRing(int capacity) {
        this(new long[Math.ceilDiv(capacity, PAGE_SLOTS)][], new Object[capacity]);
    }

    private EventRing(long[] @Nullable [] pages, @Nullable Object[] objects) {
        this.pages = pages;
        this.objects = objects;
    }

    public int capacity() {
        return objects.length;
    }

    /** {@return the slot of an ordinal, for callers that keep further values in an array of the same capacity} */
    public int slot(long ordinal) {
        return (int) (ordinal % objects.length);
    }

    public void put(LoggedEvent added) {
        int slot = slot(added.ordinal());
        long[] page = getOrCreatePage(slot);
        int at = start(slot);
        page[at + LOG_INDEX] = added.logIndex();
        page[at + LEASE_TIME] = added.leaseTimeNanos();
        page[at + WALL_TIME] = added.wallTimeMillis();
        Optional<String> label = PackedEvent.pack(added.event(), page, at + EVENT);
        objects[slot] = label.isPresent() ? label.get() : added.event();
    }

    /** {@return the event with an ordinal} */
    public LoggedEvent get(long ordinal) {
        int slot = slot(ordinal);
        Event event = objects[slot] instanceof String label
                ? PackedEvent.unpack(page(slot), start(slot) + EVENT, label)
                : wholeEvent(slot);
        return new LoggedEvent(ordinal, logIndex(ordinal), leaseTimeNanos(ordinal), wallTimeMillis(ordinal), event);
    }

    public long logIndex(long ordinal) {
        return number(ordinal, LOG_INDEX);
    }

    long leaseTimeNanos(long ordinal) {
        return number(ordinal, LEASE_TIME);
    }

    long wallTimeMillis(long ordinal) {
        return number(ordinal, WALL_TIME);
    }

    /** {@return whether the event with an ordinal belongs to a lock. This is much faster than {@link #get}} */
    boolean isOf(LockName name, long ordinal) {
        int slot = slot(ordinal);
        return objects[slot] instanceof String
                ? PackedEvent.isOf(name, page(slot), start(slot) + EVENT)
                : wholeEvent(slot).lock().filter(name::equals).isPresent();
    }

    /** Lets the garbage collector free the event with an ordinal. */
    public void remove(long ordinal) {
        objects[slot(ordinal)] = null;
    }

    /**
     * {@return a ring of the same capacity with the events from the first to the last ordinal. Copies whole pages,
     * which is quick}
     */
    EventRing copy(long first, long last) {
        EventRing copy = new EventRing(new long[pages.length][], objects.clone());
        long ordinal = first;
        while (ordinal <= last) {
            int slot = slot(ordinal);
            copy.pages[slot / PAGE_SLOTS] = page(slot).clone();
            ordinal += Math.min(PAGE_SLOTS - slot % PAGE_SLOTS, capacity() - slot);
        }
        return copy;
    }

    /** {@return a ring of another capacity with the events from the first to the last ordinal} */
    EventRing resized(long first, long last, int capacity) {
        EventRing copy = new EventRing(capacity);
        for (long ordinal = first; ordinal <= last; ordinal++) {
            int from = slot(ordinal);
            int to = copy.slot(ordinal);
            long[] source = page(from);
            long[] target = copy.getOrCreatePage(to);
            for (int field = 0; field < FIELDS; field++) {
                target[start(to) + field] = source[start(from) + field];
            }
            copy.objects[to] = objects[from];
        }
        return copy;
    }

    private Event wholeEvent(int slot) {
        return (Event) Objects.requireNonNull(objects[slot]);
    }

    private long number(long ordinal, int field) {
        int slot = slot(ordinal);
        return page(slot)[start(slot) + field];
    }

    private long[] page(int slot) {
        return Objects.requireNonNull(pages[slot / PAGE_SLOTS]);
    }

    private long[] getOrCreatePage(int slot) {
        if (pages[slot / PAGE_SLOTS] == null) {
            pages[slot / PAGE_SLOTS] = new long[FIELDS * Math.min(PAGE_SLOTS, capacity())];
        }
        return page(slot);
    }

    private static int start(int slot) {
        return FIELDS * (slot % PAGE_SLOTS);
    }
}
