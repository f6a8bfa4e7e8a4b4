package io.holdfast.zookeeper.tree;

import io.holdfast.core.keyspace.UnsavedRecords;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.zookeeper.protocol.ZnodePaths;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.ObjLongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Stores the nodes, and keeps their indexes. It has no rules: putting back the old nodes undoes any change. */
final class ZnodeTree {
    /** ZooKeeper's own nodes are this one and its children. */
    static final String SYSTEM = "/zookeeper";

    static final String CONFIG = SYSTEM + "/config";

    private static final List<Znode> INITIAL =
            List.of(initial(ZnodePaths.ROOT, 1), initial(SYSTEM, 2), initial(CONFIG, 0), initial(SYSTEM + "/quota", 0));

    /** The nodes of one multi have the same czxid. */
    private static final Comparator<Znode> BY_AGE = Comparator.comparingLong(Znode::czxid)
            .thenComparing(it -> LockNodeNames.numberOf(it.path()))
            .thenComparing(Znode::path);

    /** The nodes by {@link #key}. */
    private final NavigableMap<String, Znode> nodes = new TreeMap<>();

    private final Map<Long, Ephemerals> bySession = new TreeMap<>();
    private final Map<String, NavigableSet<String>> pathsByOwner = new TreeMap<>();
    private final NavigableSet<Znode> emptyContainers = new TreeSet<>(
            Comparator.<Znode>comparingLong(it -> it.children().deleteAtNanos()).thenComparing(Znode::path));

    /** The gates before waiting nodes, oldest first. */
    private final Map<LockName, NavigableSet<Znode>> gatesByLock = new TreeMap<>();

    /** The number of waiting nodes by {@link #dataKey}. */
    private final Map<String, Integer> waitersByData = new TreeMap<>();

    private final UnsavedRecords<String> unsaved = new UnsavedRecords<>(String::length);
    private final ObjLongConsumer<String> principalBytes;
    private long bytes;
    private int gates;

    private static final class Ephemerals {
        final NavigableSet<String> paths = new TreeSet<>();
        long pathBytes;
    }

    /** Creates a new tree, which reports each change of the bytes that count for a principal. */
    ZnodeTree(ObjLongConsumer<String> principalBytes) {
        this.principalBytes = principalBytes;
        INITIAL.forEach(node -> nodes.put(key(node.path()), node));
    }

    private static Znode initial(String path, int children) {
        return new Znode(
                path,
                Znode.Kind.PERSISTENT,
                0,
                0,
                0,
                new Znode.Content("", 0, 0, 0),
                new Znode.Children(0, children, 0, 0),
                null,
                "",
                "");
    }

    /** {@return the path with a zero in place of its last slash, so that the children of a node are neighbours} */
    private static String key(String path) {
        int slash = path.lastIndexOf('/');
        return slash < 0 ? "" : path.substring(0, slash) + '\0' + path.substring(slash + 1);
    }

    @Nullable
    Znode get(String path) {
        return nodes.get(key(path));
    }

    /** Returns a node that must exist. */
    Znode existing(String path) {
        return Objects.requireNonNull(get(path), path);
    }

    /** Adds or replaces a node, and returns the old one. */
    @Nullable
    Znode put(Znode node) {
        String key = key(node.path());
        Znode old = store(key, node);
        unsaved.changed(key, old != null);
        return old;
    }

    /** Adds the node of a snapshot record. */
    void load(String key, String record) {
        var unused = store(key, Znode.decode(key.replace('\0', '/'), record));
    }

    private @Nullable Znode store(String key, Znode node) {
        Znode old = nodes.put(key, node);
        if (old != null) {
            unindex(old);
        }
        index(node);
        return old;
    }

    void remove(String path) {
        String key = key(path);
        unindex(Objects.requireNonNull(nodes.remove(key), path));
        unsaved.deleted(key);
    }

    private void index(Znode node) {
        bytes += node.bytes();
        principalBytes.accept(node.principal(), node.bytes());
        gates += node.kind() == Znode.Kind.GATE ? 1 : 0;
        if (node.session() != 0) {
            Ephemerals owned = bySession.computeIfAbsent(node.session(), id -> new Ephemerals());
            owned.paths.add(node.path());
            owned.pathBytes += node.path().length();
        }
        if (node.claim() != null) {
            pathsByOwner
                    .computeIfAbsent(node.claim().owner().id(), id -> new TreeSet<>())
                    .add(node.path());
            if (node.kind() == Znode.Kind.GATE) {
                gatesByLock
                        .computeIfAbsent(node.claim().lock(), lock -> new TreeSet<>(BY_AGE))
                        .add(node);
            } else if (node.isWaiting()) {
                waitersByData.merge(dataKey(node.claim().lock(), node.content().data()), 1, Integer::sum);
            }
        }
        if (node.children().deleteAtNanos() != 0) {
            emptyContainers.add(node);
        }
    }

    private void unindex(Znode node) {
        bytes -= node.bytes();
        principalBytes.accept(node.principal(), -node.bytes());
        gates -= node.kind() == Znode.Kind.GATE ? 1 : 0;
        if (node.session() != 0) {
            bySession.computeIfPresent(node.session(), (id, owned) -> {
                owned.paths.remove(node.path());
                owned.pathBytes -= node.path().length();
                return owned.paths.isEmpty() ? null : owned;
            });
        }
        if (node.claim() != null) {
            pathsByOwner.computeIfPresent(node.claim().owner().id(), (id, paths) -> {
                paths.remove(node.path());
                return paths.isEmpty() ? null : paths;
            });
            if (node.kind() == Znode.Kind.GATE) {
                gatesByLock.computeIfPresent(
                        node.claim().lock(), (lock, all) -> all.remove(node) && all.isEmpty() ? null : all);
            } else if (node.isWaiting()) {
                waitersByData.computeIfPresent(
                        dataKey(node.claim().lock(), node.content().data()),
                        (key, count) -> count == 1 ? null : count - 1);
            }
        }
        if (node.children().deleteAtNanos() != 0) {
            emptyContainers.remove(node);
        }
    }

    /** {@return a view of the children of a node, sorted by name} */
    Collection<Znode> children(String path) {
        return below(path, '\0');
    }

    /** {@return a view of the siblings of a path whose names begin with its name} */
    Collection<Znode> siblingsStartingWith(String path) {
        return nodes.subMap(key(path), false, key(path) + Character.MAX_VALUE, false)
                .values();
    }

    /** {@return a view of all nodes below the children of a node} */
    Collection<Znode> belowChildren(String path) {
        return below(path, '/');
    }

    private Collection<Znode> below(String path, char separator) {
        String start = path.equals(ZnodePaths.ROOT) ? "" : path;
        return nodes.subMap(start + separator, false, start + (char) (separator + 1), false)
                .values();
    }

    /** {@return a view of the paths of a session's nodes} */
    NavigableSet<String> ephemerals(long session) {
        Ephemerals owned = bySession.get(session);
        return owned == null ? Collections.emptyNavigableSet() : owned.paths;
    }

    /** {@return the bytes of all paths of a session's nodes} */
    long ephemeralPathBytes(long session) {
        Ephemerals owned = bySession.get(session);
        return owned == null ? 0 : owned.pathBytes;
    }

    /** {@return the nodes of a request in the lock table, including its gate} */
    List<Znode> claimedBy(LeaseOwner.OneShot owner) {
        NavigableSet<String> paths = pathsByOwner.get(owner.id());
        return paths == null ? List.of() : paths.stream().map(this::existing).toList();
    }

    /** {@return the gate at the path of a lock, or else the oldest gate in its queue; null if it has none} */
    @Nullable
    Znode firstGate(LockName lock) {
        NavigableSet<Znode> inQueue = gatesByLock.get(lock);
        Znode plain = gates == 0 || inQueue != null ? null : get(LockNodeNames.pathOf(lock));
        if (plain != null && plain.isPlainGate()) {
            return plain;
        }
        return inQueue == null ? null : inQueue.first();
    }

    /** {@return whether a node with this data waits for a lock} It compares hashes, so true can be wrong. */
    boolean mayWaitWith(LockName lock, String data) {
        return waitersByData.containsKey(dataKey(lock, data));
    }

    private static String dataKey(LockName lock, @Nullable String data) {
        return Objects.hashCode(data) + " " + lock.value();
    }

    /** {@return the empty container that is due first} */
    Optional<Znode> firstEmptyContainer() {
        return emptyContainers.isEmpty() ? Optional.empty() : Optional.of(emptyContainers.first());
    }

    int size() {
        return nodes.size();
    }

    /** {@return all gates} Reads the whole tree if there are any. */
    List<Znode> gates() {
        return gates == 0
                ? List.of()
                : nodes.values().stream()
                        .filter(it -> it.kind() == Znode.Kind.GATE)
                        .toList();
    }

    int gateCount() {
        return gates;
    }

    /** {@return the estimated heap; 0 for a new tree} */
    long bytes() {
        return bytes;
    }

    int changeCount() {
        return unsaved.size();
    }

    long deletedBytes() {
        return unsaved.deletedBytes();
    }

    /** Passes on the keys and contents of the records that have changed since the last call. */
    void takeChanges(BiConsumer<String, Optional<String>> receiver) {
        unsaved.drain(key -> receiver.accept(
                key,
                Optional.ofNullable(nodes.get(key)).filter(ZnodeTree::isStored).map(Znode::encode)));
    }

    /** {@return the keys and contents of all records, sorted by key} */
    Stream<Map.Entry<String, String>> records() {
        return nodes.entrySet().stream()
                .filter(it -> isStored(it.getValue()))
                .map(it -> Map.entry(it.getKey(), it.getValue().encode()));
    }

    /** An unused tree has no records, so that its store equals that of a version without it. */
    private static boolean isStored(Znode node) {
        return node.czxid() != 0 || !INITIAL.contains(node);
    }
}
