package io.holdfast.zookeeper.server;

import io.holdfast.door.DoorContext;
import io.holdfast.zookeeper.protocol.ZnodeEvent;
import io.holdfast.zookeeper.protocol.ZnodePaths;
import io.holdfast.zookeeper.tree.TreeKeyspace;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Finds the connections of this node that watch a path. {@link KeeperConnections#logOrder} guards it. */
final class WatchTable {
    // The kinds of watches, as bits. The first two fire once.
    static final int DATA = 1;
    static final int CHILDREN = 2;
    static final int PERSISTENT = 4;
    static final int RECURSIVE = 8;
    static final int ANY = DATA | CHILDREN | PERSISTENT | RECURSIVE;

    private final Map<String, Set<ConnectionWatches>> byPath = new HashMap<>();
    private int recursiveWatches;
    private volatile int size;

    /** Records that a connection now has other kinds of watches on a path. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // only the holder of the lock writes
    void changed(ConnectionWatches connection, String path, int before, int after) {
        recursiveWatches += Integer.bitCount(after & RECURSIVE) - Integer.bitCount(before & RECURSIVE);
        size += Integer.bitCount(after) - Integer.bitCount(before);
        if (before == 0) {
            byPath.computeIfAbsent(path, it -> new LinkedHashSet<>(2)).add(connection);
        } else if (after == 0) {
            byPath.computeIfPresent(path, (it, all) -> all.remove(connection) && all.isEmpty() ? null : all);
        }
    }

    /** {@return the number of watches} Any thread can call this. */
    int size() {
        return size;
    }

    /** Notifies the watches of a node, and those of its parent's children. */
    void fire(ZnodeEvent event, DoorContext node) {
        if (byPath.isEmpty()) {
            return;
        }
        if (event.type() == ZnodeEvent.CHANGED_BY_STORE) {
            notify(
                    new ZnodeEvent(ZnodeEvent.DATA_CHANGED, event.path()),
                    ANY & ~CHILDREN,
                    contenders(event.path(), node));
            return;
        }
        notify(event, event.type() == ZnodeEvent.DELETED ? ANY : ANY & ~CHILDREN, Set.of());
        if (event.type() != ZnodeEvent.DATA_CHANGED) {
            notify(
                    new ZnodeEvent(ZnodeEvent.CHILDREN_CHANGED, ZnodePaths.parentOf(event.path())),
                    CHILDREN | PERSISTENT,
                    Set.of());
        }
    }

    /** They get no notification for a lasting watch either, because their client would use up the other one. */
    private Set<ConnectionWatches> contenders(String path, DoorContext node) {
        Set<ConnectionWatches> watching = byPath.getOrDefault(path, Set.of());
        return watching.isEmpty()
                ? Set.of()
                : node.readHere(tree -> watching.stream()
                        .filter(it -> it.has(path, DATA) && ((TreeKeyspace) tree).contendsWith(it.session, path))
                        .collect(Collectors.toSet()));
    }

    /** Each connection gets one notification, however many of its watches match. */
    private void notify(ZnodeEvent event, int kinds, Set<ConnectionWatches> skipped) {
        Set<ConnectionWatches> notified = new LinkedHashSet<>();
        String path = event.path();
        for (ConnectionWatches connection : List.copyOf(byPath.getOrDefault(path, Set.of()))) {
            if (connection.has(path, kinds) && !skipped.contains(connection)) {
                notified.add(connection);
                connection.remove(path, kinds & (DATA | CHILDREN));
            }
        }
        while (recursiveWatches > 0 && (kinds & RECURSIVE) != 0 && !path.equals(ZnodePaths.ROOT)) {
            path = ZnodePaths.parentOf(path);
            for (ConnectionWatches connection : byPath.getOrDefault(path, Set.of())) {
                if (connection.has(path, RECURSIVE) && !skipped.contains(connection)) {
                    notified.add(connection);
                }
            }
        }
        notified.forEach(connection -> connection.send(event));
    }
}
