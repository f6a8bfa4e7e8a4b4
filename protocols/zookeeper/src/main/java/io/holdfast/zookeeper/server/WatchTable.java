package io.holdfast.zookeeper.server;

import io.holdfast.port.NodeMemory.SharedBytes;
import io.holdfast.port.PortContext;
import io.holdfast.zookeeper.protocol.ZnodeEvent;
import io.holdfast.zookeeper.protocol.ZnodePaths;
import io.holdfast.zookeeper.tree.TreeKeyspace;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the connections of this node that watch a path. Only the thread that delivers messages uses it.
 *
 * <p>It sends the notifications of many events in slices. A slice is encoded once, and each connection gets one
 * selection of it. So time and memory grow with slices × connections, not with events × connections (invariant I8). A
 * slice also collects the events of the messages that already wait for the thread.
 */
final class WatchTable {
    // The kinds of watches, as bits. The first two fire once.
    static final int DATA = 1;
    static final int CHILDREN = 2;
    static final int PERSISTENT = 4;
    static final int RECURSIVE = 8;
    static final int ANY = DATA | CHILDREN | PERSISTENT | RECURSIVE;

    private static final int[] KINDS = {DATA, CHILDREN, PERSISTENT, RECURSIVE};

    /** With more notifications before a reply, the slice ends there, so that all connections share their bytes. */
    private static final int MAX_UNSHARED = 16;

    private final Map<String, Set<ConnectionWatches>> byPath = new HashMap<>();
    private int recursiveWatches;
    private volatile int size;

    // The current slice: its notifications, and for each watched path and each of the kinds, which of them match.
    private final List<String> slice = new ArrayList<>();
    private final Map<String, List<BitSet>> matches = new HashMap<>();

    /** For each connection that got a reply during the slice, the number of notifications before the reply. */
    private final Map<ConnectionWatches, Integer> settled = new HashMap<>();

    private boolean isSendPlanned;

    /** Records that a connection now has other kinds of watches on a path. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // only one thread writes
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

    /** Notifies the watches of the nodes, and those of their parents' children. */
    void fire(List<ZnodeEvent> events, PortContext node) {
        if (byPath.isEmpty()) {
            return;
        }
        for (ZnodeEvent event : events) {
            if (event.type() == ZnodeEvent.CHANGED_BY_STORE) {
                sendSlice(Set.of());
                add(new ZnodeEvent(ZnodeEvent.DATA_CHANGED, event.path()), ANY & ~CHILDREN);
                sendSlice(contenders(event.path(), node));
                continue;
            }
            add(event, event.type() == ZnodeEvent.DELETED ? ANY : ANY & ~CHILDREN);
            if (event.type() != ZnodeEvent.DATA_CHANGED) {
                add(
                        new ZnodeEvent(ZnodeEvent.CHILDREN_CHANGED, ZnodePaths.parentOf(event.path())),
                        CHILDREN | PERSISTENT);
            }
        }
        if (!slice.isEmpty() && !isSendPlanned) {
            isSendPlanned = true;
            node.onMessageThread(() -> {
                isSendPlanned = false;
                sendSlice(Set.of());
            });
        }
    }

    /**
     * Sends one connection its notifications of the slice. This must precede each reply, which can show the changes or
     * set a watch that must not report them.
     */
    void settle(ConnectionWatches connection) {
        if (slice.isEmpty()) {
            return;
        }
        BitSet selected = new BitSet();
        if (connection.pathCount() < matches.size()) {
            connection.paths().stream()
                    .filter(matches::containsKey)
                    .forEach(path -> select(connection, path, selected));
        } else {
            matches.keySet().forEach(path -> select(connection, path, selected));
        }
        settled.put(connection, slice.size());
        if (selected.cardinality() <= MAX_UNSHARED) {
            selected.stream().forEach(i -> connection.send(slice.get(i)));
        } else {
            sendSlice(Set.of(), new LinkedHashMap<>(Map.of(connection, selected)));
        }
    }

    /** They get no notification for a lasting watch either, because their client would use up the other one. */
    private Set<ConnectionWatches> contenders(String path, PortContext node) {
        Set<ConnectionWatches> watching = byPath.getOrDefault(path, Set.of());
        return watching.isEmpty()
                ? Set.of()
                : node.readHere(tree -> watching.stream()
                        .filter(it -> it.has(path, DATA) && ((TreeKeyspace) tree).contendsWith(it.session, path))
                        .collect(Collectors.toSet()));
    }

    /** Adds a notification to the slice, if its path or, for recursive watches, one of its ancestors is watched. */
    private void add(ZnodeEvent event, int kinds) {
        if (slice.size() == FrameSelection.MAX_COUNT) {
            sendSlice(Set.of());
        }
        String path = event.path();
        boolean isWatched = match(path, kinds);
        while (recursiveWatches > 0 && (kinds & RECURSIVE) != 0 && !path.equals(ZnodePaths.ROOT)) {
            path = ZnodePaths.parentOf(path);
            isWatched |= match(path, RECURSIVE);
        }
        if (isWatched) {
            slice.add(FrameOutput.notification(event));
        }
    }

    private boolean match(String path, int kinds) {
        if (!byPath.containsKey(path)) {
            return false;
        }
        List<BitSet> byKind = matches.computeIfAbsent(
                path, it -> Stream.generate(BitSet::new).limit(KINDS.length).toList());
        for (int i = 0; i < KINDS.length; i++) {
            if ((kinds & KINDS[i]) != 0) {
                byKind.get(i).set(slice.size());
            }
        }
        return true;
    }

    /** Each connection gets a notification once, however many of its watches match. */
    private void sendSlice(Set<ConnectionWatches> skipped) {
        if (!slice.isEmpty()) {
            sendSlice(skipped, new LinkedHashMap<>());
        }
    }

    private void sendSlice(Set<ConnectionWatches> skipped, Map<ConnectionWatches, BitSet> selections) {
        for (String path : matches.keySet()) {
            for (ConnectionWatches connection : List.copyOf(byPath.getOrDefault(path, Set.of()))) {
                if (!skipped.contains(connection)) {
                    select(connection, path, selections.computeIfAbsent(connection, it -> new BitSet()));
                }
            }
        }
        selections.values().removeIf(BitSet::isEmpty);
        List<String> frames = List.copyOf(slice);
        SharedBytes bytes = new SharedBytes(frames.stream()
                .mapToLong(it -> FrameSelection.OVERHEAD_BYTES + it.length())
                .sum());
        slice.clear();
        matches.clear();
        settled.clear();
        selections.forEach((connection, selected) -> connection.send(new FrameSelection(frames, selected), bytes));
    }

    /** Adds the notifications for the watches of a connection on one path, and removes the watches that fire once. */
    private void select(ConnectionWatches connection, String path, BitSet selected) {
        int from = settled.getOrDefault(connection, 0);
        for (int i = 0; i < KINDS.length; i++) {
            BitSet matching = Objects.requireNonNull(matches.get(path)).get(i);
            if (matching.length() <= from || !connection.has(path, KINDS[i])) {
                continue;
            }
            if (KINDS[i] == DATA || KINDS[i] == CHILDREN) {
                selected.set(matching.nextSetBit(from));
                connection.remove(path, KINDS[i]);
            } else {
                selected.or(matching);
                selected.clear(0, from);
            }
        }
    }
}
