package io.holdfast.redis.keyspace.store;

import io.holdfast.core.history.Digest;
import io.holdfast.core.keyspace.UnsavedRecords;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ObjLongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Holds the keys with their indexes and sizes, and writes and reads the snapshot records of the whole keyspace. */
public final class KeyStore {
    /** The prefix of the id of the snapshot record of a key. */
    private static final String KEY_RECORD = "key:";

    private static final String REVISION_RECORD = "revision";

    /**
     * The order of this map differs between nodes, so all loops over it must sort the names. Colliding names cost O(log
     * n), because strings are comparable.
     */
    private final Map<String, StoredKey> keys = new LinkedHashMap<>();

    private final TreeMap<Long, StoredKey> byToken = new TreeMap<>();
    private final TreeSet<StoredKey> byDeadline = new TreeSet<>();
    private final int[] sizes = new int[Databases.COUNT];

    /**
     * Ids of the records that have changed since {@link #takeChanges}, except those of keys, waiters and awaited locks.
     */
    private final Set<String> dirty = new LinkedHashSet<>();

    private final UnsavedRecords<String> dirtyKeys = new UnsavedRecords<>(String::length);

    public final LoadedScripts scripts = new LoadedScripts(dirty::add);
    public final MissingKeyWatches watches = new MissingKeyWatches(dirty::add);
    public final ListWaiters waiters = new ListWaiters();
    public final AwaitedLocks awaited = new AwaitedLocks(this::nextRevision);
    public final KeyspaceSettings settings = new KeyspaceSettings(() -> {
        nextRevision();
        dirty.add(KeyspaceSettings.RECORD);
    });

    private final ObjLongConsumer<String> principalBytes;
    private long revision;
    private long usedBytes;
    private long keyHeapBytes;

    /** Creates an empty store, which reports each change of the heap that the keys of a principal need. */
    public KeyStore(ObjLongConsumer<String> principalBytes) {
        this.principalBytes = principalBytes;
    }

    /** {@return the key with a name, also if it is due} */
    public @Nullable StoredKey get(String name) {
        return keys.get(name);
    }

    public @Nullable StoredKey firstToExpire() {
        return byDeadline.isEmpty() ? null : byDeadline.first();
    }

    /** {@return the keys in the order of their creation, from a token on} */
    public Iterable<StoredKey> keysFrom(long token) {
        return byToken.tailMap(token, true).values();
    }

    public int size() {
        return keys.size();
    }

    public int size(int database) {
        return sizes[database];
    }

    public void insert(StoredKey key) {
        dirtyKeys.changed(key.name, false);
        keys.put(key.name, key);
        sizes[Databases.numberOf(key.name)]++;
        byToken.put(key.token, key);
        if (key.deadlineMillis != StoredKey.NO_DEADLINE) {
            byDeadline.add(key);
        }
        key.countedHeapBytes = 0;
        countBytes(key);
    }

    public void drop(String name) {
        StoredKey key = keys.remove(name);
        if (key != null) {
            dirtyKeys.deleted(name);
            sizes[Databases.numberOf(name)]--;
            byToken.remove(key.token);
            byDeadline.remove(key);
            usedBytes -= key.countedBytes;
            keyHeapBytes -= key.countedHeapBytes;
            principalBytes.accept(key.principal, -key.countedHeapBytes);
        }
    }

    public void moveDeadline(StoredKey key, long deadlineMillis) {
        byDeadline.remove(key);
        key.timeOfDayMillis = deadlineMillis == key.deadlineMillis ? key.timeOfDayMillis : 0;
        key.deadlineMillis = deadlineMillis;
        if (deadlineMillis != StoredKey.NO_DEADLINE) {
            byDeadline.add(key);
        }
    }

    /** Counts a key that a command has changed, and gives it a new revision. A larger key counts for the sender. */
    public void settle(StoredKey key, String sender) {
        key.value.compact();
        if (!sender.equals(key.principal) && key.heapBytes() > key.countedHeapBytes) {
            principalBytes.accept(key.principal, -key.countedHeapBytes);
            key.principal = StoredKey.shared(sender);
            principalBytes.accept(key.principal, key.countedHeapBytes);
        }
        countBytes(key);
        key.revision = nextRevision();
        dirtyKeys.changed(key.name, true);
    }

    private void countBytes(StoredKey key) {
        usedBytes += key.bytes() - key.countedBytes;
        key.countedBytes = key.bytes();
        long growth = key.heapBytes() - key.countedHeapBytes;
        keyHeapBytes += growth;
        key.countedHeapBytes += growth;
        principalBytes.accept(key.principal, growth);
    }

    public long revision() {
        return revision;
    }

    public long nextRevision() {
        dirty.add(REVISION_RECORD);
        return ++revision;
    }

    /** {@return the size by which a store below feature level 5 limits its keys} */
    public long usedBytes() {
        return usedBytes;
    }

    public long keyHeapBytes() {
        return keyHeapBytes;
    }

    /** {@return an upper estimate of the heap of everything here, without the holds of keys. The same on every node} */
    public long heapBytes() {
        return keyHeapBytes + scripts.heapBytes() + watches.heapBytes() + waiters.heapBytes() + awaited.heapBytes();
    }

    // ---- snapshots ----

    /**
     * Takes the snapshot records that have changed since the last call, or since the store was created or restored.
     *
     * @return records by id, in order; an empty one means that the record must be deleted
     */
    public SortedMap<String, Optional<String>> takeChanges() {
        SortedMap<String, Optional<String>> changes = new TreeMap<>();
        dirty.forEach(id -> changes.put(id, record(id)));
        dirtyKeys.drain(name -> changes.put(KEY_RECORD + name, record(KEY_RECORD + name)));
        waiters.drainChanges(id -> changes.put(id, record(id)));
        awaited.drainChanges(id -> changes.put(id, record(id)));
        dirty.clear();
        return changes;
    }

    /** {@return the number of records that {@link #takeChanges} would return} */
    public int changeCount() {
        return dirty.size() + dirtyKeys.size() + waiters.changeCount() + awaited.changeCount();
    }

    /** {@return the bytes of the names of deleted records, which stay until {@link #takeChanges}} */
    public long deletedBytes() {
        return dirtyKeys.deletedBytes() + awaited.deletedBytes();
    }

    /**
     * Adds a snapshot record to a new store. The records come in any order.
     *
     * @param id the id of the record
     * @param content its content
     * @throws IllegalArgumentException if the record is damaged
     */
    public void load(String id, String content) {
        if (id.startsWith(KEY_RECORD)) {
            StoredKey key = KeyRecord.read(id.substring(KEY_RECORD.length()), content);
            insert(key);
            dirtyKeys.loaded(key.name);
            revision = Math.max(revision, key.revision);
        } else if (id.startsWith(LoadedScripts.RECORD)) {
            scripts.restore(content);
        } else if (id.startsWith(MissingKeyWatches.RECORD)) {
            watches.restore(id, Long.parseLong(content));
        } else if (id.startsWith(ListWaiters.RECORD)) {
            waiters.restore(id, content);
        } else if (id.startsWith(AwaitedLocks.RECORD)) {
            awaited.restore(id, content);
        } else if (id.equals(KeyspaceSettings.RECORD)) {
            settings.restore(content);
        } else if (id.equals(REVISION_RECORD)) {
            revision = Math.max(revision, Long.parseLong(content));
        } else {
            throw new IllegalArgumentException("unknown record '" + id + "'");
        }
    }

    /** {@return all snapshot records, sorted by id. Each is created when the iterator reaches it} */
    public Iterable<Map.Entry<String, String>> records() {
        return () -> {
            Stream<String> ofKeys = keys.keySet().stream().sorted().map(name -> KEY_RECORD + name);
            Stream<String> others = Stream.of(
                            Stream.of(REVISION_RECORD).filter(id -> revision > 0),
                            scripts.recordIds(),
                            settings.record().map(content -> KeyspaceSettings.RECORD).stream(),
                            waiters.recordIds(),
                            watches.recordIds())
                    .reduce(Stream.empty(), Stream::concat);
            return Stream.concat(Stream.concat(awaited.recordIds(), ofKeys), others)
                    .map(id -> Map.entry(id, record(id).orElseThrow()))
                    .iterator();
        };
    }

    /** {@return a hash of everything here, which is the same on every node; 0 if nothing was ever stored} */
    public long digest() {
        if (revision == 0) {
            return 0;
        }
        Digest digest = new Digest().add(revision);
        new TreeMap<>(keys).forEach((name, key) -> digest.add(name).add(KeyRecord.write(key)));
        scripts.addTo(digest);
        watches.addTo(digest);
        settings.record().ifPresent(digest::add);
        Stream.concat(waiters.recordIds(), awaited.recordIds())
                .forEach(id -> digest.add(id).add(record(id).orElseThrow()));
        return digest.value();
    }

    private Optional<String> record(String id) {
        if (id.equals(REVISION_RECORD)) {
            return Optional.of(Long.toString(revision));
        }
        if (id.equals(KeyspaceSettings.RECORD)) {
            return settings.record();
        }
        if (id.startsWith(KEY_RECORD)) {
            return Optional.ofNullable(keys.get(id.substring(KEY_RECORD.length())))
                    .map(KeyRecord::write);
        }
        if (id.startsWith(ListWaiters.RECORD)) {
            return waiters.record(id);
        }
        if (id.startsWith(AwaitedLocks.RECORD)) {
            return awaited.record(id);
        }
        return id.startsWith(LoadedScripts.RECORD) ? scripts.record(id) : watches.record(id);
    }
}
