package io.holdfast.redis.keyspace.store;

import io.holdfast.core.history.Digest;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Remembers since which revision a watched key has been missing, so that {@code EXEC} notices a key that was created
 * and deleted again. The creation of a key removes its mark. If there are too many marks, the oldest is removed, and a
 * transaction that still relies on it is aborted.
 */
public final class MissingKeyWatches {
    /** How the ids of snapshot records begin. The rest is a hash of the key, so that all marks are small. */
    static final String RECORD = "watch:";

    static final int MAX_MARKS = 10_000;
    private static final int MARK_HEAP = 256;

    private final Map<String, Long> revisions = new TreeMap<>();
    private final TreeMap<Long, String> byAge = new TreeMap<>();
    private final Consumer<String> changedRecord;

    /** Creates an empty set, which reports the id of each snapshot record that changes. */
    MissingKeyWatches(Consumer<String> changedRecord) {
        this.changedRecord = changedRecord;
    }

    private static String id(String key) {
        return RECORD + Long.toHexString(new Digest().add(key).value());
    }

    /** Marks a missing key, unless it has a mark. */
    public void mark(String key, LongSupplier nextRevision) {
        String id = id(key);
        if (!revisions.containsKey(id)) {
            if (revisions.size() >= MAX_MARKS) {
                remove(byAge.firstEntry().getValue());
            }
            restore(id, nextRevision.getAsLong());
            changedRecord.accept(id);
        }
    }

    /** {@return the revision of the mark of a key; 0 if it has none} */
    public long revision(String key) {
        return revisions.getOrDefault(id(key), 0L);
    }

    /** Removes the mark of a key that was created, or whose lock a client of another protocol took or released. */
    public void keyChanged(String key) {
        if (!revisions.isEmpty()) {
            remove(id(key));
        }
    }

    public boolean isEmpty() {
        return revisions.isEmpty();
    }

    private void remove(String id) {
        Long revision = revisions.remove(id);
        if (revision != null) {
            byAge.remove(revision);
            changedRecord.accept(id);
        }
    }

    long heapBytes() {
        return (long) MARK_HEAP * revisions.size();
    }

    /** Adds a mark from its snapshot record. */
    void restore(String id, long revision) {
        revisions.put(id, revision);
        byAge.put(revision, id);
    }

    /** {@return the ids of all snapshot records, in order} */
    Stream<String> recordIds() {
        return revisions.keySet().stream();
    }

    Optional<String> record(String id) {
        return Optional.ofNullable(revisions.get(id)).map(String::valueOf);
    }

    void addTo(Digest digest) {
        revisions.forEach((id, revision) -> digest.add(id).add(revision));
    }
}
