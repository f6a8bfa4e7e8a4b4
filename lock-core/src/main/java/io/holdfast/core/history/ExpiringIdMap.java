package io.holdfast.core.history;

import io.holdfast.core.image.Image;
import io.holdfast.core.image.ImageKey;
import io.holdfast.core.image.StoreImage;
import io.holdfast.core.model.Id;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/**
 * Remembers finished requests or ended sessions by id, so that late duplicates are recognized. Limited in time and in
 * number.
 *
 * <p>After an entry is removed, {@link #covers} returns false for all requests that were sent before that entry
 * finished. The store refuses these requests, because they may be late duplicates.
 *
 * <p>Each entry has an ordinal, and the entries are removed in the same order. A snapshot therefore writes all entries
 * above one ordinal and deletes all below another.
 *
 * @param <K> the type of the ids
 * @param <V> the type of the remembered results
 */
public final class ExpiringIdMap<K extends Id, V> {
    private final int maxSize;
    private final long windowNanos;
    private final Form<K, V> form;

    // Oldest first, by ordinal and by time.
    private final RecentIds<V> entries;

    /** Ordinals that the latest snapshot contains and that were replaced, because the same id finished again. */
    private final NavigableSet<Long> replaced = new TreeSet<>();

    private long lastOrdinal;

    /** The last ordinal that the latest snapshot can contain. */
    private long savedUpTo;

    /** The number of entries above {@link #savedUpTo}. */
    private int unsavedCount;

    /** The finish time of the newest entry that was removed because the map was full; −1 if there was none. */
    private long evictedUpToNanos;

    /**
     * How to create ids and snapshot records of these types.
     *
     * @param toId creates an id from its two halves
     * @param toImage creates a snapshot record
     * @param toKey creates the key of a snapshot record from its ordinal
     * @param packing converts the results to numbers
     */
    public record Form<K, V>(
            ToId<K> toId, ToImage<K, V> toImage, LongFunction<ImageKey> toKey, ValuePacking<V> packing) {}

    /** Creates an id from its two halves. */
    public interface ToId<K> {
        K of(long high, long low);
    }

    /** Creates the snapshot record of one entry. */
    public interface ToImage<K, V> {
        Image of(long ordinal, K id, V value, long atNanos);
    }

    public ExpiringIdMap(int maxSize, long windowNanos, StoreImage.Memory image, Form<K, V> form) {
        this.maxSize = maxSize;
        this.windowNanos = windowNanos;
        this.lastOrdinal = image.lastOrdinal();
        this.savedUpTo = lastOrdinal;
        this.evictedUpToNanos = image.evictedUpToNanos();
        this.form = form;
        this.entries = new RecentIds<>(form.packing);
    }

    public Optional<V> find(K id) {
        long position = entries.find(id.high(), id.low());
        return position == 0 ? Optional.empty() : Optional.of(entries.value(position));
    }

    public void remember(K id, V value, long clockNanos) {
        long before = entries.find(id.high(), id.low());
        if (before != 0) {
            if (entries.ordinal(before) > savedUpTo) {
                unsavedCount--;
            } else {
                replaced.add(entries.ordinal(before));
            }
            entries.remove(before);
        } else if (entries.size() >= maxSize) {
            evictedUpToNanos = removeOldest();
        }
        entries.add(id.high(), id.low(), ++lastOrdinal, clockNanos, value);
        unsavedCount++;
        forgetReplacedBelowFirst();
    }

    /** Removes entries that are older than the time window. */
    public void forgetOld(long clockNanos) {
        while (entries.size() > 0 && entries.time(entries.first()) < clockNanos - windowNanos) {
            removeOldest();
        }
    }

    /**
     * Tells whether all requests that were sent at this lease time or later, and have finished, are still remembered.
     */
    public boolean covers(long issuedAtNanos, long clockNanos) {
        return issuedAtNanos >= clockNanos - windowNanos
                && issuedAtNanos > evictedUpToNanos
                // A time in the future would count as covered for too long.
                && issuedAtNanos <= clockNanos;
    }

    /** Tells whether all requests that have finished within the time window are still remembered. */
    public boolean coversWindow(long clockNanos) {
        return evictedUpToNanos < Math.max(0, clockNanos - windowNanos);
    }

    public int size() {
        return entries.size();
    }

    public void addTo(Digest digest, Entry<K, V> entry) {
        digest.add(lastOrdinal).add(evictedUpToNanos).add(entries.size());
        entries.all()
                .forEach(it ->
                        entry.add(digest.add(entries.ordinal(it)).add(entries.time(it)), id(it), entries.value(it)));
    }

    /** Adds one entry to a digest. */
    public interface Entry<K, V> {
        void add(Digest digest, K id, V value);
    }

    // ---- snapshots

    public StoreImage.Memory image() {
        return new StoreImage.Memory(lastOrdinal, evictedUpToNanos);
    }

    /** Entries with lower ordinals are deleted. */
    public long firstOrdinal() {
        return entries.size() == 0 ? lastOrdinal + 1 : entries.ordinal(entries.first());
    }

    public Stream<Image> images() {
        return entries.all().mapToObj(this::image);
    }

    /** The number of records that the next snapshot writes or deletes individually. */
    public int changeCount() {
        return unsavedCount + replaced.size();
    }

    /**
     * Returns the new records since the latest snapshot, in the order of their ordinals, and marks them as saved. Adds
     * the keys of replaced records to a list.
     */
    public List<Image> take(List<ImageKey> deletedKeys) {
        List<Image> present = entries.copyAbove(
                savedUpTo,
                (high, low, ordinal, time, value) -> form.toImage.of(ordinal, form.toId.of(high, low), value, time));
        replaced.forEach(ordinal -> deletedKeys.add(form.toKey.apply(ordinal)));
        replaced.clear();
        savedUpTo = lastOrdinal;
        unsavedCount = 0;
        return present;
    }

    /**
     * Adds an entry from a snapshot.
     *
     * @throws IllegalArgumentException if it does not follow the previous one, or if the id occurs twice
     */
    public void restore(long ordinal, K id, V value, long atNanos) {
        if (ordinal > lastOrdinal) {
            throw new IllegalArgumentException("ordinal is " + ordinal + "; the last ordinal is " + lastOrdinal);
        }
        if (entries.size() > 0
                && (entries.ordinal(entries.last()) >= ordinal || entries.time(entries.last()) > atNanos)) {
            throw new IllegalArgumentException("the previous record finished later");
        }
        if (entries.find(id.high(), id.low()) != 0) {
            throw new IllegalArgumentException("the id occurs twice");
        }
        entries.add(id.high(), id.low(), ordinal, atNanos, value);
    }

    private Image image(long position) {
        return form.toImage.of(
                entries.ordinal(position), id(position), entries.value(position), entries.time(position));
    }

    private K id(long position) {
        return form.toId.of(entries.high(position), entries.low(position));
    }

    private long removeOldest() {
        long oldest = entries.first();
        long atNanos = entries.time(oldest);
        if (entries.ordinal(oldest) > savedUpTo) {
            unsavedCount--;
        }
        entries.remove(oldest);
        forgetReplacedBelowFirst();
        return atNanos;
    }

    /** A snapshot deletes all ordinals below the first one together. */
    private void forgetReplacedBelowFirst() {
        while (!replaced.isEmpty() && replaced.first() < firstOrdinal()) {
            replaced.pollFirst();
        }
    }
}
