package io.holdfast.zookeeper.tree;

import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.zookeeper.protocol.JuteWriter;
import io.holdfast.zookeeper.protocol.ZnodeEvent;
import io.holdfast.zookeeper.protocol.ZnodePaths;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Changes of the tree in one step. It updates the parents, collects the events, and can undo everything. */
final class TreeUpdate {
    /**
     * An empty container stays at least this long, so that a lock in use does not create its parents each time. In
     * ZooKeeper it stays for up to a minute, and half a minute on average.
     */
    private static final long CONTAINER_DELAY_NANOS = 25_000_000_000L;

    /** The same below {@link ReplayLevels#LASTING_CONTAINERS}. */
    private static final long SHORT_CONTAINER_DELAY_NANOS = 5_000_000_000L;

    /** Containers are deleted at multiples of this, so that they share log entries. */
    private static final long CONTAINER_INTERVAL_NANOS = 1_000_000_000L;

    private final ZnodeTree tree;
    private final KeyspaceLocks locks;
    private final long nowNanos;
    private final List<Replaced> undo = new ArrayList<>();
    private final List<ZnodeEvent> events = new ArrayList<>();
    private int keptEvents;
    private long zxid;
    private long firstZxid = Long.MAX_VALUE;

    private record Replaced(String path, @Nullable Znode old) {}

    TreeUpdate(ZnodeTree tree, KeyspaceLocks locks, long nowNanos) {
        this.tree = tree;
        this.locks = locks;
        this.nowNanos = nowNanos;
    }

    /** Zxids are fencing tokens, so they are comparable with those of all other clients. */
    private long zxid() {
        if (zxid == 0) {
            zxid = locks.nextToken().value();
            firstZxid = Math.min(firstZxid, zxid);
        }
        return zxid;
    }

    /** Gives the later changes a greater zxid than the earlier ones. */
    void advanceZxid() {
        zxid = 0;
    }

    /** {@return whether the cluster has reached a {@link FeatureLevel}} */
    boolean hasLevel(int level) {
        return locks.featureLevel() >= level;
    }

    boolean hasMoreWords() {
        return locks.featureLevel() >= ReplayLevels.MORE_ZOOKEEPER_WORDS;
    }

    /** {@return by how much the tree can still grow} */
    long freeBytes() {
        return locks.freeBytes();
    }

    /** {@return whether this update has created a node, so that no client has seen it yet} */
    boolean hasCreated(Znode node) {
        return node.czxid() >= firstZxid;
    }

    /** Creates a node whose parent exists. */
    Znode add(
            String path,
            Znode.Kind kind,
            long session,
            @Nullable String data,
            Znode.@Nullable Claim claim,
            String creator) {
        long time = locks.wallTimeMillis();
        Znode node = new Znode(
                path,
                kind,
                session,
                zxid(),
                time,
                new Znode.Content(data, 0, zxid(), time),
                new Znode.Children(0, 0, zxid(), 0),
                claim,
                creator,
                "");
        put(node);
        Znode parent = tree.existing(ZnodePaths.parentOf(path));
        Znode.Children before = parent.children();
        put(parent.with(new Znode.Children(before.created() + 1, before.count() + 1, zxid(), 0)));
        events.add(new ZnodeEvent(ZnodeEvent.CREATED, path));
        return node;
    }

    /** Deletes a node without children. */
    void remove(Znode node) {
        tree.remove(node.path());
        undo.add(new Replaced(node.path(), node));
        Znode parent = tree.existing(ZnodePaths.parentOf(node.path()));
        Znode.Children before = parent.children();
        long deleteAtNanos = parent.kind() == Znode.Kind.CONTAINER && before.count() == 1
                ? Math.ceilDiv(nowNanos + containerDelayNanos(), CONTAINER_INTERVAL_NANOS) * CONTAINER_INTERVAL_NANOS
                : 0;
        put(parent.with(new Znode.Children(before.created(), before.count() - 1, zxid(), deleteAtNanos)));
        events.add(new ZnodeEvent(ZnodeEvent.DELETED, node.path()));
    }

    private long containerDelayNanos() {
        return locks.featureLevel() >= ReplayLevels.LASTING_CONTAINERS
                ? CONTAINER_DELAY_NANOS
                : SHORT_CONTAINER_DELAY_NANOS;
    }

    Znode setData(Znode node, @Nullable String data) {
        return setData(node, data, ZnodeEvent.DATA_CHANGED);
    }

    /** Changes the data of a node although no client has asked for it. */
    void setDataForStore(Znode node, String data) {
        var unused = setData(
                node,
                data,
                hasLevel(ReplayLevels.ZOOKEEPER_CHANGES_BY_STORE)
                        ? ZnodeEvent.CHANGED_BY_STORE
                        : ZnodeEvent.DATA_CHANGED);
    }

    private Znode setData(Znode node, @Nullable String data, int eventType) {
        int next = node.content().version() + 1;
        // In a request, −1 means any version.
        Znode changed = node.with(new Znode.Content(data, next == -1 ? 0 : next, zxid(), locks.wallTimeMillis()));
        put(changed);
        events.add(new ZnodeEvent(eventType, node.path()));
        return changed;
    }

    /** Counts a grant as a change of its parent's children, so that no node behind it shows a lower mzxid. */
    void raiseSiblings(Znode granted, long token) {
        Znode parent = tree.existing(ZnodePaths.parentOf(granted.path()));
        Znode.Children old = parent.children();
        if (token > old.zxid()) {
            put(parent.with(new Znode.Children(old.created(), old.count(), token, old.deleteAtNanos())));
        }
    }

    void put(Znode node) {
        undo.add(new Replaced(node.path(), tree.put(node)));
    }

    /** Makes the changes so far final. */
    void keep() {
        undo.clear();
        keptEvents = events.size();
    }

    /** Undoes the changes since {@link #keep}, and drops their events. */
    void rollBack() {
        for (Replaced replaced : undo.reversed()) {
            if (replaced.old == null) {
                tree.remove(replaced.path);
            } else {
                var unused = tree.put(replaced.old);
            }
        }
        undo.clear();
        events.subList(keptEvents, events.size()).clear();
    }

    /** {@return one message with all events, for {@link TreeKeyspace#decodeMessage}; none if there is no event} */
    List<Bytes> messages() {
        if (events.isEmpty()) {
            return List.of();
        }
        JuteWriter out = new JuteWriter().addInt(events.size());
        events.forEach(event -> out.addByte(event.type()).addString(event.path()));
        return List.of(new Bytes(out.toString()));
    }
}
