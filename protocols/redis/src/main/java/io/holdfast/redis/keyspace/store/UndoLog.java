package io.holdfast.redis.keyspace.store;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The keys as they were before their first change. A script has a log of its own, because a refused script is undone
 * while the other commands of its transaction stay.
 */
public final class UndoLog {
    /** Sorted, because the lock table must learn of the changes in the same order on each node. */
    private Map<String, @Nullable StoredKey> keys = new TreeMap<>();

    /** The log of the request while a script runs; otherwise empty. */
    private Map<String, @Nullable StoredKey> outer = new TreeMap<>();

    /** {@return the changed keys of the running script or request, with null for a new one} Do not change the map. */
    public Map<String, @Nullable StoredKey> keys() {
        return keys;
    }

    /** Notes how a key is before its first change; null if it does not exist. */
    public void put(String name, @Nullable StoredKey key) {
        keys.put(name, key);
    }

    /** Forgets a key, so that neither script nor request restores it. */
    public void forget(String name) {
        outer.remove(name);
        keys.remove(name);
    }

    public void beginScript() {
        outer = keys;
        keys = new TreeMap<>();
    }

    public void endScript() {
        keys.putAll(outer); // the state before the whole request counts
        outer.clear();
    }

    /** Returns the changed keys, and begins an empty log. */
    public Map<String, @Nullable StoredKey> take() {
        Map<String, @Nullable StoredKey> taken = keys;
        keys = new TreeMap<>();
        return taken;
    }
}
