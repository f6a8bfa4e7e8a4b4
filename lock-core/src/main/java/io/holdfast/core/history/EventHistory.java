package io.holdfast.core.history;

import io.holdfast.core.command.Event;
import io.holdfast.core.command.LoggedEvent;
import io.holdfast.core.image.ComputedList;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.StoreImage;
import io.holdfast.core.model.LockName;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The latest events of the store, limited in number and in bytes, so that unused locks finally need no memory
 * (invariant I7). Used from feature level 2 on.
 */
public final class EventHistory {
    private static final int MIN_CAPACITY = 16;

    /** A digest contains only this many events, because all of them would take more time than the locks. */
    private static final int MAX_IN_DIGEST = 1_024;

    private final int maxEvents;
    private final long maxBytes;

    private EventRing ring = new EventRing(MIN_CAPACITY);

    /**
     * The size of the event in each slot. Calculating it again would read objects that have long left the cache of the
     * processor.
     */
    private int[] sizes = new int[MIN_CAPACITY];

    private long firstOrdinal;
    private long lastOrdinal;
    private long bytes;

    /** Events of entries up to this index and up to this lease time may be missing. */
    private long forgottenUpToIndex;

    private long forgottenUpToNanos;

    /** The leader's wall clock in the last entry, in ms; 0 if unknown. */
    private long wallTimeMillis;

    /**
     * Event times are known from this wall time on: that of the last deleted event, or else of the first entry with a
     * wall time; 0 if there was none.
     */
    private long wallTimesFromMillis;

    /** The ordinal of the last event in the latest snapshot. */
    private long savedUpTo;

    public EventHistory(int maxEvents, long maxBytes, StoreImage.Events image) {
        this.maxEvents = maxEvents;
        this.maxBytes = maxBytes;
        this.lastOrdinal = image.lastOrdinal();
        this.firstOrdinal = lastOrdinal + 1;
        this.savedUpTo = lastOrdinal;
        this.forgottenUpToIndex = image.forgottenUpToIndex();
        this.forgottenUpToNanos = image.forgottenUpToNanos();
        this.wallTimeMillis = image.wallTimeMillis();
        this.wallTimesFromMillis = image.wallTimesFromMillis();
    }

    /** Starts an entry: its events get this wall time, in ms; 0 if unknown. */
    public void beginEntry(long entryWallTimeMillis) {
        wallTimeMillis = entryWallTimeMillis;
        if (wallTimesFromMillis == 0) {
            wallTimesFromMillis = entryWallTimeMillis;
        }
    }

    /** Notes that events up to this entry are not stored. */
    public void skipUpTo(long logIndex, long leaseTimeNanos) {
        forgottenUpToIndex = Math.max(forgottenUpToIndex, logIndex);
        forgottenUpToNanos = Math.max(forgottenUpToNanos, leaseTimeNanos);
    }

    public void add(long logIndex, long leaseTimeNanos, Event event) {
        LoggedEvent added = new LoggedEvent(lastOrdinal + 1, logIndex, leaseTimeNanos, wallTimeMillis, event);
        int size = added.size();
        while (count() > 0 && (count() >= maxEvents || bytes + size > maxBytes)) {
            removeOldest();
        }
        put(added, size);
    }

    private void put(LoggedEvent added, int size) {
        if (count() == ring.capacity()) {
            grow();
        }
        lastOrdinal++;
        ring.put(added);
        sizes[ring.slot(lastOrdinal)] = size;
        bytes += size;
    }

    private void grow() {
        EventRing larger = ring.resized(firstOrdinal, lastOrdinal, 2 * ring.capacity());
        int[] largerSizes = new int[larger.capacity()];
        for (long ordinal = firstOrdinal; ordinal <= lastOrdinal; ordinal++) {
            largerSizes[larger.slot(ordinal)] = sizes[ring.slot(ordinal)];
        }
        ring = larger;
        sizes = largerSizes;
    }

    private void removeOldest() {
        skipUpTo(ring.logIndex(firstOrdinal), ring.leaseTimeNanos(firstOrdinal));
        if (ring.wallTimeMillis(firstOrdinal) != 0) {
            wallTimesFromMillis = ring.wallTimeMillis(firstOrdinal);
        }
        ring.remove(firstOrdinal);
        bytes -= sizes[ring.slot(firstOrdinal)];
        firstOrdinal++;
    }

    private LoggedEvent at(long ordinal) {
        return ring.get(ordinal);
    }

    int count() {
        return (int) (lastOrdinal - firstOrdinal + 1);
    }

    // ---- queries

    /** All events of entries from this log index on are stored. */
    public long firstIndex() {
        return forgottenUpToIndex + 1;
    }

    public boolean coversIndex(long logIndex) {
        return logIndex >= forgottenUpToIndex;
    }

    public boolean coversTime(long leaseTimeNanos) {
        return leaseTimeNanos >= forgottenUpToNanos;
    }

    /** The ordinal of the first event after this log index. Costs O(log n). */
    public long firstAfterIndex(long logIndex) {
        long low = firstOrdinal;
        long high = lastOrdinal + 1;
        while (low < high) {
            long middle = (low + high) >>> 1;
            if (ring.logIndex(middle) <= logIndex) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** The log index of the first event after this lease time; {@link Long#MAX_VALUE} if there is none yet. */
    public long firstIndexAfterTime(long leaseTimeNanos) {
        return LongStream.rangeClosed(firstOrdinal, lastOrdinal)
                .filter(ordinal -> ring.leaseTimeNanos(ordinal) > leaseTimeNanos)
                .map(ring::logIndex)
                .findFirst()
                .orElse(Long.MAX_VALUE);
    }

    public long wallTimeMillis() {
        return wallTimeMillis;
    }

    public long wallTimesFromMillis() {
        return wallTimesFromMillis;
    }

    /** The wall time of an entry with events, in ms; 0 if unknown. */
    public long wallTimeOf(long logIndex) {
        long ordinal = firstAfterIndex(logIndex - 1);
        return ordinal <= lastOrdinal && ring.logIndex(ordinal) == logIndex ? ring.wallTimeMillis(ordinal) : 0;
    }

    /**
     * Finds the moments at which the leaders' wall clocks showed this time. There are several if a clock was set back
     * or if the clocks of leaders differed.
     *
     * @return for each moment the log index of the next event, in ascending order; {@link Long#MAX_VALUE} if there is
     *     none yet
     */
    public long[] momentsAt(long millis) {
        LongStream.Builder moments = LongStream.builder();
        long before = wallTimesFromMillis;
        for (long ordinal = firstOrdinal; ordinal <= lastOrdinal; ordinal++) {
            long next = ring.wallTimeMillis(ordinal);
            if (next != 0) {
                if (before <= millis && millis < next) {
                    moments.add(ring.logIndex(ordinal));
                }
                before = next;
            }
        }
        if (before <= millis && millis <= wallTimeMillis) {
            moments.add(Long.MAX_VALUE);
        }
        return moments.build().toArray();
    }

    public EventsAfter after(long logIndex, int maxCount) {
        return coversIndex(logIndex) ? from(firstAfterIndex(logIndex), maxCount) : new EventsAfter.TooOld(firstIndex());
    }

    public EventsAfter from(long ordinal, int maxCount) {
        if (ordinal < firstOrdinal) {
            return new EventsAfter.TooOld(firstIndex());
        }
        long end = Math.max(ordinal, Math.min(lastOrdinal + 1, ordinal + maxCount));
        List<LoggedEvent> events = new ArrayList<>((int) (end - ordinal));
        for (long i = ordinal; i < end; i++) {
            events.add(at(i));
        }
        return new EventsAfter.Some(events, end);
    }

    /** From this ordinal on, oldest first. The ordinal must be stored, or be the next one. */
    private Stream<LoggedEvent> stream(long ordinal) {
        return LongStream.rangeClosed(ordinal, lastOrdinal).mapToObj(this::at);
    }

    /** The events of one lock from this ordinal on, oldest first. */
    public Stream<LoggedEvent> stream(LockName name, long ordinal) {
        return of(name, LongStream.rangeClosed(ordinal, lastOrdinal));
    }

    /** The events of one lock, newest first. */
    public Stream<LoggedEvent> backwards(LockName name) {
        return of(name, LongStream.rangeClosed(firstOrdinal, lastOrdinal).map(i -> firstOrdinal + lastOrdinal - i));
    }

    private Stream<LoggedEvent> of(LockName name, LongStream ordinals) {
        return ordinals.filter(ordinal -> ring.isOf(name, ordinal)).mapToObj(this::at);
    }

    /** Does not include the first stored index, because it depends on when the feature level was raised. */
    public void addTo(Digest digest) {
        digest.add(lastOrdinal).add(bytes);
        if (wallTimeMillis != 0) {
            digest.add(wallTimeMillis);
        }
        stream(Math.max(firstOrdinal, lastOrdinal - MAX_IN_DIGEST)).forEach(digest::add);
    }

    // ---- snapshots

    public StoreImage.Events image() {
        return new StoreImage.Events(
                lastOrdinal, forgottenUpToIndex, forgottenUpToNanos, wallTimeMillis, wallTimesFromMillis);
    }

    /** Older events are deleted. */
    public long firstOrdinal() {
        return firstOrdinal;
    }

    public Stream<Image> images() {
        return stream(firstOrdinal).map(Image.OfEvent::new);
    }

    /** The number of records that the next snapshot writes. */
    public int changeCount() {
        return (int) (lastOrdinal - firstUnsaved() + 1);
    }

    private long firstUnsaved() {
        return Math.max(firstOrdinal, savedUpTo + 1);
    }

    /**
     * Returns the events that the latest snapshot does not contain, and marks them as saved. Any thread can read the
     * list.
     */
    public List<Image> take() {
        long first = firstUnsaved();
        int count = changeCount();
        EventRing copy = ring.copy(first, lastOrdinal);
        savedUpTo = lastOrdinal;
        return new ComputedList<>(count, index -> new Image.OfEvent(copy.get(first + index)));
    }

    /**
     * Adds an event from a snapshot, oldest first.
     *
     * @throws IllegalArgumentException if it does not follow the previous one
     */
    public void restore(LoggedEvent event) {
        if (count() == 0) {
            if (event.ordinal() > savedUpTo) {
                throw new IllegalArgumentException(
                        "ordinal is " + event.ordinal() + "; the last ordinal is " + savedUpTo);
            }
            firstOrdinal = event.ordinal();
            lastOrdinal = firstOrdinal - 1;
        } else {
            if (event.logIndex() < ring.logIndex(lastOrdinal)
                    || event.leaseTimeNanos() < ring.leaseTimeNanos(lastOrdinal)) {
                throw new IllegalArgumentException("the previous event is later");
            }
        }
        if (event.ordinal() != lastOrdinal + 1 || event.ordinal() > savedUpTo) {
            throw new IllegalArgumentException(
                    "ordinal is " + event.ordinal() + "; the previous one is " + lastOrdinal);
        }
        put(event, event.size());
    }

    /** Whether all events up to the last ordinal of the snapshot were restored. */
    public boolean isComplete() {
        return lastOrdinal == savedUpTo;
    }
}
