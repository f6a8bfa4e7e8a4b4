package io.holdfast.core.image;

import io.holdfast.core.model.CountsByName;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The sessions, holds, waiters and lock-delays that have changed since the latest snapshot.
 *
 * <p>Objects without a mark are unchanged. An object that was created and removed between two snapshots has no mark
 * either, so the number of marks stays limited.
 *
 * <p>Each change of an object passes through here, so this class also adds up the sizes of all objects.
 */
public final class DirtyRecords {
    /**
     * The change of one record: its current object, or null if it was removed; and whether the latest snapshot contains
     * the key.
     */
    private record Mark(@Nullable SnapshotRecord now, boolean isSaved) {}

    private static final Mark GONE = new Mark(null, true);

    /**
     * Clients choose the names and can make them collide. A hash map then uses a tree, but only if the class of its
     * keys is comparable to itself.
     */
    record Key(ImageKey ofImage) implements Comparable<Key> {
        @Override
        public int compareTo(Key other) {
            return ofImage.compareTo(other.ofImage);
        }

        int nameLength() {
            return switch (ofImage) {
                case ImageKey.OfLock it -> it.name().value().length();
                case ImageKey.OfHold it -> it.name().value().length();
                case ImageKey.OfWaiter it -> it.name().value().length();
                case ImageKey.OfDelay it -> it.name().value().length();
                default -> 0;
            };
        }
    }

    private Map<Key, Mark> marks = new LinkedHashMap<>();

    private final CountsByName bytesByPrincipal;
    private long bytes;
    private long deletedBytes;

    /** Creates an empty set, which also adds the size of each object to the account of its principal. */
    public DirtyRecords(CountsByName bytesByPrincipal) {
        this.bytesByPrincipal = bytesByPrincipal;
    }

    /** {@return the sum of {@link SnapshotRecord#bytes} over all objects that exist, changed or not} */
    public long bytes() {
        return bytes;
    }

    /** Counts the present size of an object without marking it, as is right for an object from a snapshot. */
    public void count(SnapshotRecord entry) {
        int now = entry.bytes();
        add(entry, now - entry.exchangeCountedBytes(now));
    }

    private void add(SnapshotRecord entry, int growth) {
        bytes += growth;
        bytesByPrincipal.add(entry.principal(), growth);
    }

    /** {@return the length of the names that only the marks of removed objects keep in the heap} */
    public long deletedBytes() {
        return deletedBytes;
    }

    public int size() {
        return marks.size();
    }

    public void added(SnapshotRecord entry) {
        count(entry);
        // An existing mark belongs to a saved record that was removed.
        Key added = new Key(entry.key());
        if (marks.compute(added, (key, gone) -> new Mark(entry, gone != null)).isSaved) {
            deletedBytes -= added.nameLength();
        }
    }

    /** Marks an object that exists. Must not be called for a removed one, which would come back. */
    public void changed(SnapshotRecord entry) {
        count(entry);
        changedWithSameSize(entry);
    }

    /** Does the same without counting, which reads all texts of the object. */
    public void changedWithSameSize(SnapshotRecord entry) {
        marks.computeIfAbsent(new Key(entry.key()), key -> new Mark(entry, true));
    }

    public void removed(SnapshotRecord entry) {
        add(entry, -entry.exchangeCountedBytes(0));
        // Without a mark, the latest snapshot contains the record.
        Key removed = new Key(entry.key());
        if (marks.compute(removed, (key, mark) -> mark == null || mark.isSaved ? GONE : null) != null) {
            deletedBytes += removed.nameLength();
        }
    }

    /** Moves all changes to the lists, in the order of their first marks, and marks them as saved. */
    public void take(List<Image> present, List<ImageKey> gone) {
        marks.forEach((key, mark) -> {
            if (mark.now == null) {
                gone.add(key.ofImage);
            } else {
                present.add(mark.now.image());
            }
        });
        marks = new LinkedHashMap<>();
        deletedBytes = 0;
    }
}
