package io.holdfast.core.keyspace;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;

/**
 * The keys of the records that have changed since the last snapshot. A record that was created and deleted since then,
 * like most records of locks, is forgotten.
 *
 * @param <K> the type of the keys. It must be comparable, because clients can make hash codes collide
 */
public final class UnsavedRecords<K extends Comparable<K>> {
    private final ToIntFunction<K> length;

    /** Whether the last snapshot has the record. */
    private Map<K, Boolean> isStored = new LinkedHashMap<>();

    private long deletedBytes;

    /** Creates an empty set, with a function that returns the bytes of a key. */
    public UnsavedRecords(ToIntFunction<K> length) {
        this.length = length;
    }

    /** Notes that a record was created or replaced. */
    public void changed(K key, boolean hasExisted) {
        if (isStored.putIfAbsent(key, hasExisted) != null && !hasExisted) {
            deletedBytes -= length.applyAsInt(key);
        }
    }

    /** Notes that a record which existed was deleted. */
    public void deleted(K key) {
        if (!isStored.remove(key, false)) {
            isStored.put(key, true);
            deletedBytes += length.applyAsInt(key);
        }
    }

    /** Forgets a new record, because it was loaded from the snapshot. */
    public void loaded(K key) {
        isStored.remove(key);
    }

    public int size() {
        return isStored.size();
    }

    /** {@return the bytes of the keys whose records no longer exist} */
    public long deletedBytes() {
        return deletedBytes;
    }

    /** Passes on all keys, and forgets them. */
    public void drain(Consumer<K> receiver) {
        isStored.keySet().forEach(receiver);
        isStored = new LinkedHashMap<>();
        deletedBytes = 0;
    }
}
