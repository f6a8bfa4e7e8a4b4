package io.holdfast.zookeeper.tree;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The keys of the records that have changed since the last snapshot. A record that was created and deleted since then,
 * like most nodes of locks, is forgotten.
 *
 * @param <K> the type of the keys
 */
final class UnsavedRecords<K> {
    /** Whether the last snapshot has the record. */
    private Map<K, Boolean> isStored = new LinkedHashMap<>();

    void changed(K key, boolean hasExisted) {
        isStored.putIfAbsent(key, hasExisted);
    }

    void deleted(K key) {
        if (!isStored.remove(key, false)) {
            isStored.put(key, true);
        }
    }

    int size() {
        return isStored.size();
    }

    /** Passes on all keys, and forgets them. */
    void drain(Consumer<K> receiver) {
        isStored.keySet().forEach(receiver);
        isStored = new LinkedHashMap<>();
    }
}
