package io.holdfast.etcd.keyspace;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.holdfast.core.keyspace.StoreShare;
import io.holdfast.core.keyspace.UnsavedRecords;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.Bytes;
import io.holdfast.etcd.v1.HistoryRecord;
import io.holdfast.etcd.v1.KeyEvent;
import io.holdfast.etcd.v1.LeaseRecord;
import io.holdfast.etcd.v1.RevisionsRecord;
import io.holdfast.etcd.v1.StoredKeyValue;
import io.holdfast.etcd.v1.StoredKeyValue.Role;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores keys, leases and the latest revisions, keeps their indexes, and converts them to snapshot records. It has no
 * rules about requests or locks. Outcomes depend on its sizes and limits, so a change needs a new feature level.
 */
final class EtcdState {
    private static final HexFormat HEX = HexFormat.of();

    static final int MAX_REVISIONS = 20_000;
    static final long MAX_HISTORY_BYTES = 16L << 20;

    /** The events of a larger revision are not kept: they would be one snapshot record and one response to a watch. */
    static final int MAX_REVISION_BYTES = 4 << 20;

    // Upper estimates of the heap, with indexes and the copy that a snapshot makes.
    private static final int KEY_BYTES = 800;
    private static final int LEASE_BYTES = 448;
    private static final int REVISION_BYTES = 200;
    private static final int EVENT_BYTES = 400;

    private static final RevisionsRecord FIRST =
            RevisionsRecord.newBuilder().setCurrent(1).build();

    private final NavigableMap<String, StoredKeyValue> keys = new TreeMap<>();
    private final KeyTotals totals = new KeyTotals(keys);
    private final NavigableMap<Long, LeaseRecord> leases = new TreeMap<>(Long::compareUnsigned);
    private final NavigableMap<Long, HistoryRecord> history = new TreeMap<>();
    private RevisionsRecord revisions = FIRST;

    private final NavigableSet<LeaseRecord> byDeadline = new TreeSet<>(
            Comparator.comparingLong(LeaseRecord::getDeadlineNanos).thenComparingLong(LeaseRecord::getId));
    private final SortedMap<Long, NavigableSet<String>> keysByLease = new TreeMap<>();

    /** The queue keys and queue gates of each lock. */
    private final SortedMap<String, NavigableSet<Place>> queues = new TreeMap<>();

    private final SortedMap<String, NavigableSet<Place>> queueGates = new TreeMap<>();
    private final SortedSet<String> gates = new TreeSet<>();

    /** The number of queue keys with a value, by the {@link #hash} of their lock and value. */
    private final SortedMap<Long, Integer> queueValues = new TreeMap<>();

    /** The {@linkplain DormantKeys dormant keys} of each lock. */
    private final NavigableMap<String, NavigableSet<String>> dormant = new TreeMap<>();

    private final SortedSet<String> inConflict = new TreeSet<>();

    private final ObjLongConsumer<String> principalBytes;
    private long bytes;
    private long dataBytes;
    private long historyBytes;

    private final UnsavedRecords<String> unsaved = new UnsavedRecords<>(String::length);

    private boolean isLoading = true;

    /** Creates an empty state, which reports each change of the bytes that count for a principal. */
    EtcdState(ObjLongConsumer<String> principalBytes) {
        this.principalBytes = principalBytes;
    }

    // ---- keys

    @Nullable
    StoredKeyValue key(String key) {
        return keys.get(key);
    }

    SortedMap<String, StoredKeyValue> keys(KeyRange range) {
        return range.in(keys);
    }

    KeyTotals.Total total(KeyRange range) {
        return totals.of(range);
    }

    /** Stores a key, or deletes it if {@code after} is null. Returns its previous state. */
    @Nullable
    StoredKeyValue setKey(String key, @Nullable StoredKeyValue after) {
        StoredKeyValue before = after == null ? keys.remove(key) : keys.put(key, after);
        if (before == null && after != null) {
            totals.added(key);
        } else if (before != null && after == null) {
            totals.removed(key);
        }
        if (before != null) {
            index(key, before, false);
        }
        if (after != null) {
            index(key, after, true);
        }
        markChanged("k" + key, before, after);
        return before;
    }

    private void index(String key, StoredKeyValue stored, boolean isAdded) {
        int valueBytes = stored.getKv().getValue().size();
        long growth = (isAdded ? 1 : -1) * (KEY_BYTES + 5L * key.length() + 2L * valueBytes);
        count(stored.getPrincipal(), growth);
        long lease = stored.getKv().getLease();
        if (!LockKeyNames.isGate(stored) && (lease == 0 || key.length() + valueBytes > StoreShare.MAX_LOCK_BYTES)) {
            dataBytes += growth;
        }
        if (lease != 0) {
            index(keysByLease, lease, key, isAdded);
        }
        Role role = stored.getRole();
        if (role == Role.QUEUE_KEY || role == Role.QUEUE_GATE) {
            index(
                    queues,
                    LockKeyNames.lockOf(key, role),
                    new Place(stored.getKv().getCreateRevision(), key),
                    isAdded);
        }
        if (role == Role.QUEUE_GATE) {
            index(
                    queueGates,
                    LockKeyNames.lockOf(key, role),
                    new Place(stored.getKv().getCreateRevision(), key),
                    isAdded);
        }
        if (role == Role.QUEUE_KEY && stored.getContendersCount() > 0) {
            queueValues.merge(
                    stored.getContenders(0),
                    isAdded ? 1 : -1,
                    (count, change) -> count + change == 0 ? null : count + change);
        }
        Role dormantRole = LockKeyNames.missingRole(key, stored);
        if (dormantRole != Role.DATA) {
            index(dormant, LockKeyNames.lockOf(key, dormantRole), key, isAdded);
        }
        if (LockKeyNames.isGate(stored)) {
            var unused = isAdded ? gates.add(key) : gates.remove(key);
        }
        if (stored.getIsInConflict()) {
            var unused = isAdded ? inConflict.add(key) : inConflict.remove(key);
        }
    }

    private void count(String principal, long growth) {
        bytes += growth;
        principalBytes.accept(principal, growth);
    }

    private static <K, V> void index(SortedMap<K, NavigableSet<V>> index, K group, V element, boolean isAdded) {
        NavigableSet<V> elements = index.computeIfAbsent(group, it -> new TreeSet<>());
        if (isAdded) {
            elements.add(element);
        } else if (elements.remove(element) && elements.isEmpty()) {
            index.remove(group);
        }
    }

    /** The place of a key in a queue. The keys that one txn creates have the same revision. */
    record Place(long createRevision, String key) implements Comparable<Place> {
        static Place of(StoredKeyValue stored) {
            return new Place(
                    stored.getKv().getCreateRevision(),
                    KeyRange.latin1(stored.getKv().getKey()));
        }

        @Override
        public int compareTo(Place other) {
            int order = Long.compare(createRevision, other.createRevision);
            return order != 0 ? order : key.compareTo(other.key);
        }
    }

    /** {@return the queue keys and queue gates of a lock, the oldest first} Invalid after a change. */
    NavigableSet<Place> queue(String lock) {
        return queues.getOrDefault(lock, Collections.emptyNavigableSet());
    }

    /** {@return the same without the queue keys} */
    NavigableSet<Place> gates(String lock) {
        return queueGates.getOrDefault(lock, Collections.emptyNavigableSet());
    }

    /** {@return a hash of a lock and the value of a contender} It ignores the part that no gate can show. */
    static long hash(String lock, ByteString value) {
        String shown = KeyRange.latin1(value.substring(0, Math.min(value.size(), Bounds.MAX_VALUE_BYTES + 1)));
        // A change of the leader has no budget, so this must be as quick as a copy. A collision only hides a value.
        return (long) lock.hashCode() << Integer.SIZE | Integer.toUnsignedLong(shown.hashCode());
    }

    boolean hasQueueKeyWith(long hash) {
        return queueValues.containsKey(hash);
    }

    boolean endsWithGate(String lock) {
        return !gates(lock).isEmpty() && gates(lock).last().equals(queue(lock).last());
    }

    boolean hasGates() {
        return !gates.isEmpty();
    }

    /** {@return a copy of the keys of all gates} */
    List<String> allGates() {
        return List.copyOf(gates);
    }

    SortedSet<String> dormantLocks() {
        return dormant.navigableKeySet();
    }

    SortedSet<String> dormantKeys(String lock) {
        return dormant.getOrDefault(lock, Collections.emptyNavigableSet());
    }

    SortedSet<String> keysInConflict() {
        return inConflict;
    }

    // ---- leases

    /** {@return a lease, also if it is due} */
    @Nullable
    LeaseRecord lease(long id) {
        return leases.get(id);
    }

    Iterable<LeaseRecord> leases() {
        return leases.values();
    }

    @Nullable
    LeaseRecord earliestLease() {
        return byDeadline.isEmpty() ? null : byDeadline.first();
    }

    SortedSet<String> keysOf(long lease) {
        return keysByLease.getOrDefault(lease, Collections.emptyNavigableSet());
    }

    /** Stores a lease, or deletes it if {@code after} is null. Returns its previous state. */
    @Nullable
    LeaseRecord setLease(long id, @Nullable LeaseRecord after) {
        LeaseRecord before = after == null ? leases.remove(id) : leases.put(id, after);
        if (before != null) {
            byDeadline.remove(before);
            count(before.getPrincipal(), -LEASE_BYTES - 3L * before.getOwner().length());
        }
        if (after != null) {
            byDeadline.add(after);
            count(after.getPrincipal(), LEASE_BYTES + 3L * after.getOwner().length());
        }
        markChanged("l" + HEX.toHexDigits(id), before, after);
        return before;
    }

    /** {@return the heap of keys and leases} The history has a limit of its own, so that a full store can delete. */
    long bytes() {
        return bytes;
    }

    /** {@return the part of {@link #bytes} for keys that have no lease or are too large for a lock} */
    long dataBytes() {
        return dataBytes;
    }

    int leaseCount() {
        return leases.size();
    }

    // ---- revisions

    RevisionsRecord revisions() {
        return revisions;
    }

    /** {@return the kept revisions from one on} */
    NavigableMap<Long, HistoryRecord> historyFrom(long revision) {
        return history.tailMap(revision, true);
    }

    /** Adds the next revision, and drops the oldest ones above the limits. */
    void append(HistoryRecord next) {
        raiseRevision(next.getRevision());
        setHistory(next.getRevision(), next.getSerializedSize() > MAX_REVISION_BYTES ? withoutEvents(next) : next);
        while (history.size() > MAX_REVISIONS || historyBytes > MAX_HISTORY_BYTES) {
            dropThrough(history.firstKey());
        }
    }

    /** Keeps the range of the keys, so that watches of other keys continue. */
    private static HistoryRecord withoutEvents(HistoryRecord revision) {
        List<ByteString> keys =
                revision.getEventsList().stream().map(it -> it.getKv().getKey()).toList();
        return HistoryRecord.newBuilder()
                .setRevision(revision.getRevision())
                .setFirstOmitted(Collections.min(keys, ByteString.unsignedLexicographicalComparator()))
                .setLastOmitted(Collections.max(keys, ByteString.unsignedLexicographicalComparator()))
                .build();
    }

    void raiseRevision(long revision) {
        if (revision > revisions.getCurrent()) {
            setRevisions(revisions.toBuilder().setCurrent(revision).build());
        }
    }

    private void dropThrough(long revision) {
        while (!history.isEmpty() && history.firstKey() <= revision) {
            setHistory(history.firstKey(), null);
        }
        setRevisions(revisions.toBuilder()
                .setDropped(revision)
                .setCompacted(Math.max(revisions.getCompacted(), revision + 1))
                .build());
    }

    /** Refuses later reads and watches before a revision. */
    void compact(long revision) {
        setRevisions(revisions.toBuilder().setCompacted(revision).build());
    }

    private void setRevisions(RevisionsRecord after) {
        markChanged("r", revisions, after);
        revisions = after;
    }

    private void setHistory(long revision, @Nullable HistoryRecord after) {
        HistoryRecord before = after == null ? history.remove(revision) : history.put(revision, after);
        historyBytes += heapBytes(after) - heapBytes(before);
        markChanged("h" + HEX.toHexDigits(revision), before, after);
    }

    private static long heapBytes(@Nullable HistoryRecord revision) {
        if (revision == null) {
            return 0;
        }
        long sum = REVISION_BYTES
                + 2L
                        * (revision.getFirstOmitted().size()
                                + revision.getLastOmitted().size());
        for (KeyEvent event : revision.getEventsList()) {
            sum += EVENT_BYTES + 2L * event.getSerializedSize();
        }
        return sum;
    }

    // ---- snapshots

    private void markChanged(String id, @Nullable Object before, @Nullable Object after) {
        if (!isLoading && after != null) {
            unsaved.changed(id, before != null);
        } else if (!isLoading && before != null) {
            unsaved.deleted(id);
        }
    }

    int changeCount() {
        return unsaved.size();
    }

    long deletedBytes() {
        return unsaved.deletedBytes();
    }

    SortedMap<String, Optional<String>> takeChanges() {
        SortedMap<String, Optional<String>> taken = new TreeMap<>();
        unsaved.drain(id -> taken.put(id, Optional.ofNullable(find(id)).map(EtcdState::encode)));
        return taken;
    }

    private @Nullable MessageLite find(String id) {
        return switch (id.charAt(0)) {
            case 'h' -> history.get(Long.parseUnsignedLong(id.substring(1), 16));
            case 'k' -> keys.get(id.substring(1));
            case 'l' -> leases.get(Long.parseUnsignedLong(id.substring(1), 16));
            default -> revisions;
        };
    }

    /** {@return all records, sorted by id, each encoded when the iterator reaches it} */
    Iterator<Map.Entry<String, String>> records() {
        // Unlike flatMap, concat stays lazy in an iterator as long as its parts have only mapping steps.
        Map<String, RevisionsRecord> last =
                revisions.equals(FIRST) ? Collections.emptyMap() : Collections.singletonMap("r", revisions);
        return Stream.concat(
                        Stream.concat(records(history, it -> "h" + HEX.toHexDigits(it)), records(keys, it -> "k" + it)),
                        Stream.concat(records(leases, it -> "l" + HEX.toHexDigits(it)), records(last, it -> it)))
                .iterator();
    }

    private static <K> Stream<Map.Entry<String, String>> records(
            Map<K, ? extends MessageLite> all, Function<K, String> id) {
        return all.entrySet().stream().map(it -> Map.entry(id.apply(it.getKey()), encode(it.getValue())));
    }

    private static String encode(MessageLite message) {
        return KeyRange.latin1(message.toByteString());
    }

    /** Adds a record of a snapshot, see {@link io.holdfast.core.keyspace.KeyspaceType.Loader#add}. */
    void load(String id, String content) {
        byte[] encoded = new Bytes(content).toArray();
        try {
            switch (id.isEmpty() ? ' ' : id.charAt(0)) {
                case 'h' -> {
                    HistoryRecord revision = HistoryRecord.parseFrom(encoded);
                    setHistory(revision.getRevision(), revision);
                }
                case 'k' -> {
                    StoredKeyValue stored = StoredKeyValue.parseFrom(encoded);
                    setKey(KeyRange.latin1(stored.getKv().getKey()), stored);
                }
                case 'l' -> {
                    LeaseRecord lease = LeaseRecord.parseFrom(encoded);
                    setLease(lease.getId(), lease);
                }
                case 'r' -> revisions = RevisionsRecord.parseFrom(encoded);
                default -> throw new IllegalArgumentException("the etcd record " + id + " has an unknown type");
            }
        } catch (InvalidProtocolBufferException | IndexOutOfBoundsException e) {
            throw new IllegalArgumentException("the etcd record " + id + " is damaged", e);
        }
        if (find(id) == null) {
            throw new IllegalArgumentException("the content of the etcd record " + id + " belongs to another id");
        }
    }

    /** Ends loading. From now on, changes are noted for the next snapshot. */
    void finishLoading() {
        for (long lease : keysByLease.keySet()) {
            if (!leases.containsKey(lease)) {
                throw new IllegalArgumentException(
                        "etcd keys have the lease " + HEX.toHexDigits(lease) + ", which is missing");
            }
        }
        isLoading = false;
    }

    /** {@return a key that an index names} */
    StoredKeyValue existing(String key) {
        return Objects.requireNonNull(keys.get(key));
    }
}
