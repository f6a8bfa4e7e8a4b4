package io.holdfast.redis.keyspace.store;

import io.holdfast.core.keyspace.UnsavedRecords;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Remembers the locks of other protocols that a script has found, until they become free. Only these locks cause
 * release messages, so all others cost nothing.
 */
public final class AwaitedLocks {
    /** How the ids of snapshot records begin. The rest is the name of the lock. */
    static final String RECORD = "awaited:";

    private static final int MARK_HEAP = 160;

    /** For each lock, whether Spring Integration is among the clients that have found it. */
    private final Map<String, Boolean> marks = new TreeMap<>();

    private final UnsavedRecords<String> unsaved = new UnsavedRecords<>(String::length);
    private final Runnable onChange;
    private long heapBytes;

    AwaitedLocks(Runnable onChange) {
        this.onChange = onChange;
    }

    /** Marks a lock, unless that needs more than the free bytes of the store. */
    public void mark(String name, boolean isOfSpring, long freeBytes) {
        Boolean before = marks.get(name);
        if (before == null ? heapBytes(name) <= freeBytes : isOfSpring && !before) {
            put(name, isOfSpring);
            unsaved.changed(name, before != null);
            onChange.run();
        }
    }

    private void put(String name, boolean isOfSpring) {
        if (marks.put(name, isOfSpring) == null) {
            heapBytes += heapBytes(name);
        }
    }

    /** Removes the mark of a lock, and returns whether Spring Integration has found it; empty if it had no mark. */
    public Optional<Boolean> remove(String name) {
        Boolean removed = marks.remove(name);
        if (removed != null) {
            heapBytes -= heapBytes(name);
            unsaved.deleted(name);
        }
        return Optional.ofNullable(removed);
    }

    public boolean isEmpty() {
        return marks.isEmpty();
    }

    private static long heapBytes(String name) {
        return MARK_HEAP + 2L * name.length();
    }

    long heapBytes() {
        return heapBytes;
    }

    // ---- snapshots ----

    void restore(String id, String content) {
        put(id.substring(RECORD.length()), content.equals("spring"));
    }

    /** {@return the ids of all snapshot records, in order} */
    Stream<String> recordIds() {
        return marks.keySet().stream().map(name -> RECORD + name);
    }

    Optional<String> record(String id) {
        return Optional.ofNullable(marks.get(id.substring(RECORD.length()))).map(it -> it ? "spring" : "other");
    }

    void drainChanges(Consumer<String> ids) {
        unsaved.drain(name -> ids.accept(RECORD + name));
    }

    int changeCount() {
        return unsaved.size();
    }

    long deletedBytes() {
        return unsaved.deletedBytes();
    }
}
