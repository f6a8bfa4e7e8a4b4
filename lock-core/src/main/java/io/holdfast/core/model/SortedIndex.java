package io.holdfast.core.model;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SequencedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A map that finds a value by its hash, and keeps the order of the keys for listings, digests and snapshots. Not thread
 * safe, also for reading.
 *
 * <p>Most locks exist for milliseconds. A key is therefore sorted in only when somebody asks for the order, or when
 * {@value #MAX_UNSORTED} newer keys exist. This also limits the work of {@link #sorted}.
 *
 * <p>Clients choose the keys. If they collide, the hash maps of the JDK use trees, because the keys are comparable.
 *
 * @param <K> the type of the keys, a class that itself implements {@code Comparable<K>}
 * @param <V> the type of the values
 */
public final class SortedIndex<K extends Comparable<K>, V> {
    static final int MAX_UNSORTED = 4_096;

    private final SequencedMap<K, V> unsorted = new LinkedHashMap<>();
    // These two have the same content.
    private final Map<K, V> older = new LinkedHashMap<>();
    private final NavigableMap<K, V> sorted = new TreeMap<>();

    public int size() {
        return unsorted.size() + older.size();
    }

    public @Nullable V get(K key) {
        V value = unsorted.get(key);
        return value != null ? value : older.get(key);
    }

    /** Adds a key that is missing. */
    public void add(K key, V value) {
        unsorted.put(key, value);
        if (unsorted.size() > MAX_UNSORTED) {
            sortOldest();
        }
    }

    public void remove(K key) {
        if (unsorted.remove(key) == null && older.remove(key) != null) {
            sorted.remove(key);
        }
    }

    /** {@return all entries in the order of their keys; valid until the next change} */
    public NavigableMap<K, V> sorted() {
        while (!unsorted.isEmpty()) {
            sortOldest();
        }
        return Collections.unmodifiableNavigableMap(sorted);
    }

    private void sortOldest() {
        Map.Entry<K, V> oldest = unsorted.pollFirstEntry();
        older.put(oldest.getKey(), oldest.getValue());
        sorted.put(oldest.getKey(), oldest.getValue());
    }
}
