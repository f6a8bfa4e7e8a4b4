package io.holdfast.zookeeper.tree;

import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.core.model.Bytes;
import io.holdfast.zookeeper.protocol.JuteWriter;
import io.holdfast.zookeeper.protocol.ZnodeEvent;
import io.holdfast.zookeeper.protocol.ZnodePaths;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Changes of the tree that have one zxid. It updates the parents, collects the events, and can undo everything. */
final class TreeUpdate {
    /** An empty container stays at least this long, so that a lock in use does not create its parents each time. */
    static final long CONTAINER_DELAY_NANOS = 5_000_000_000L;

    /** Containers are deleted at multiples of this, so that they share log entries. */
    private static final long CONTAINER_INTERVAL_NANOS = 1_000_000_000L;

    private final ZnodeTree tree;
    private final KeyspaceLocks locks;
    private final long nowNanos;
    private final List<Replaced> undo = new ArrayList<>();
    private final List<ZnodeEvent> events = new ArrayList<>();
    private int keptEvents;
    private long zxid;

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
        }
        return zxid;
    }

    /** Creates a node whose parent exists. */
    Znode add(String path, Znode.Kind kind, long session, @Nullable String data, Znode.@Nullable Claim claim) {
        long time = locks.wallTimeMillis();
        Znode node = new Znode(
                path,
                kind,
                session,
                zxid(),
                time,
                new Znode.Content(data, 0, zxid(), time),
                new Znode.Children(0, 0, zxid(), 0),
                claim);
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
                ? Math.ceilDiv(nowNanos + CONTAINER_DELAY_NANOS, CONTAINER_INTERVAL_NANOS) * CONTAINER_INTERVAL_NANOS
                : 0;
        put(parent.with(new Znode.Children(before.created(), before.count() - 1, zxid(), deleteAtNanos)));
        events.add(new ZnodeEvent(ZnodeEvent.DELETED, node.path()));
    }

    Znode setData(Znode node, @Nullable String data) {
        int next = node.content().version() + 1;
        // In a request, −1 means any version.
        Znode changed = node.with(new Znode.Content(data, next == -1 ? 0 : next, zxid(), locks.wallTimeMillis()));
        put(changed);
        events.add(new ZnodeEvent(ZnodeEvent.DATA_CHANGED, node.path()));
        return changed;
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
