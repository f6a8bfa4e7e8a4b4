package io.holdfast.core.image;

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
    }

    private Map<Key, Mark> marks = new LinkedHashMap<>();

    private long bytes;

    /** {@return the sum of {@link SnapshotRecord#bytes} over all objects that exist, changed or not} */
    public long bytes() {
        return bytes;
    }

    /** Counts the present size of an object without marking it, as is right for an object from a snapshot. */
    public void count(SnapshotRecord entry) {
        int now = entry.bytes();
        bytes += now - entry.exchangeCountedBytes(now);
    }

    public int size() {
        return marks.size();
    }

    public void added(SnapshotRecord entry) {
        count(entry);
        // An existing mark belongs to a saved record that was removed.
        marks.compute(new Key(entry.key()), (key, gone) -> new Mark(entry, gone != null));
    }

    /** Marks an object that exists. Must not be called for a removed one, which would come back. */
    public void changed(SnapshotRecord entry) {
        count(entry);
        marks.computeIfAbsent(new Key(entry.key()), key -> new Mark(entry, true));
    }

    public void removed(SnapshotRecord entry) {
        bytes -= entry.exchangeCountedBytes(0);
        // Without a mark, the latest snapshot contains the record.
        marks.compute(new Key(entry.key()), (key, mark) -> mark == null || mark.isSaved ? GONE : null);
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
    }
}
