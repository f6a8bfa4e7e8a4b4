package io.holdfast.zookeeper.server;

import static io.holdfast.zookeeper.server.WatchTable.ANY;
import static io.holdfast.zookeeper.server.WatchTable.CHILDREN;
import static io.holdfast.zookeeper.server.WatchTable.DATA;
import static io.holdfast.zookeeper.server.WatchTable.PERSISTENT;
import static io.holdfast.zookeeper.server.WatchTable.RECURSIVE;

import io.holdfast.port.ConnectionLimits;
import io.holdfast.port.NodeMemory.Ceiling;
import io.holdfast.port.NodeMemory.SharedBytes;
import io.holdfast.port.PortContext;
import io.holdfast.zookeeper.protocol.KeeperError;
import io.holdfast.zookeeper.protocol.KeeperRequest;
import io.holdfast.zookeeper.protocol.OpCode;
import io.holdfast.zookeeper.protocol.ZnodeEvent;
import io.holdfast.zookeeper.protocol.ZnodePaths;
import io.holdfast.zookeeper.tree.PathAccess;
import io.holdfast.zookeeper.tree.TreeKeyspace;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/** The watches of one connection. They are no replicated state. Only the thread that delivers messages uses them. */
final class ConnectionWatches {
    /** The heap for the watches on one path, apart from the path. */
    private static final int WATCH_BYTES = 300;

    /** The most paths that are looked up at once, which delays the next log entry. */
    private static final int PATHS_PER_READ = 1_000;

    /** The kinds of watches by ZooKeeper's {@code WatcherType}, which counts from 1. */
    private static final List<Integer> KINDS_BY_TYPE = List.of(CHILDREN, DATA, ANY, PERSISTENT, RECURSIVE);

    final long session;

    private final WatchTable table;
    private final FrameOutput output;
    private final ConnectionLimits limits;
    private final Map<String, Integer> kindsByPath = new HashMap<>();
    private boolean isClosed;

    ConnectionWatches(long session, WatchTable table, FrameOutput output, ConnectionLimits limits) {
        this.session = session;
        this.table = table;
        this.output = output;
        this.limits = limits;
    }

    /**
     * Sets the watch of a read that had this result. Only {@code exists} watches a missing node.
     *
     * @return the error for the reply
     */
    int afterRead(KeeperRequest.Read read, int error) {
        boolean isExists = read.opCode() == OpCode.EXISTS;
        if (read.setsWatch() && (error == KeeperError.OK || (isExists && error == KeeperError.NO_NODE))) {
            if (!admits(read.path())) {
                return KeeperError.CONNECTION_LOSS;
            }
            add(read.path(), isExists || read.opCode() == OpCode.GET_DATA ? DATA : CHILDREN);
        }
        return error;
    }

    /**
     * {@return whether there is memory to watch a path} If not, the connection is closed: libraries set their watches
     * again after a lost connection, but Curator ignores an error in a background call.
     */
    private boolean admits(String path) {
        Optional<Ceiling> exceeded = kindsByPath.containsKey(path)
                ? Optional.empty()
                : limits.buffers().makeRoom(bytes(path));
        exceeded.ifPresent(limits.buffers()::closeAt);
        return exceeded.isEmpty();
    }

    private static long bytes(String path) {
        return (long) WATCH_BYTES + path.length();
    }

    /** {@return the error for the reply} */
    int add(KeeperRequest.AddWatch request, PathAccess access) {
        if (!ZnodePaths.isValid(request.path())) {
            return KeeperError.BAD_ARGUMENTS;
        }
        if (!access.canList(request.path())) {
            return KeeperError.NO_AUTH;
        }
        if (!admits(request.path())) {
            return KeeperError.CONNECTION_LOSS;
        }
        add(request.path(), request.isRecursive() ? RECURSIVE : PERSISTENT);
        return KeeperError.OK;
    }

    /** {@return the error for the reply} */
    int find(KeeperRequest.FindWatch request) {
        if (request.type() < 1 || request.type() > KINDS_BY_TYPE.size()) {
            return KeeperError.BAD_ARGUMENTS;
        }
        int kinds = KINDS_BY_TYPE.get(request.type() - 1);
        if (!has(request.path(), kinds)) {
            return KeeperError.NO_WATCHER;
        }
        if (request.removes()) {
            remove(request.path(), kinds);
        }
        return KeeperError.OK;
    }

    /**
     * Sets the watches that the client had on its last connection, and fires those whose node has changed since.
     *
     * <p>The tree of this node can be ahead of the changes that have arrived. A notification is then early, but none is
     * lost: a watch that is set now gets all later changes. None is refused, because clients ignore the reply.
     */
    void restore(KeeperRequest.SetWatches request, PathAccess access, PortContext node) {
        long seen = request.seenZxid();
        lookUp(request.data(), access::canFind, node, (path, found) -> {
            if (found.isPresent() && found.get().data() <= seen) {
                add(path, DATA);
            } else {
                send(new ZnodeEvent(found.isEmpty() ? ZnodeEvent.DELETED : ZnodeEvent.DATA_CHANGED, path));
            }
        });
        lookUp(request.missing(), access::canFind, node, (path, found) -> {
            if (found.isEmpty()) {
                add(path, DATA);
            } else {
                send(new ZnodeEvent(ZnodeEvent.CREATED, path));
            }
        });
        lookUp(request.children(), access::canList, node, (path, found) -> {
            if (found.isPresent() && found.get().children() <= seen) {
                add(path, CHILDREN);
            } else {
                send(new ZnodeEvent(found.isEmpty() ? ZnodeEvent.DELETED : ZnodeEvent.CHILDREN_CHANGED, path));
            }
        });
        request.persistent().stream().filter(access::canList).forEach(path -> add(path, PERSISTENT));
        request.recursive().stream().filter(access::canList).forEach(path -> add(path, RECURSIVE));
    }

    private void lookUp(
            List<String> paths,
            Predicate<String> isAllowed,
            PortContext node,
            BiConsumer<String, Optional<TreeKeyspace.ChangeZxids>> receiver) {
        List<String> allowed = paths.stream().filter(isAllowed).toList();
        for (int from = 0; from < allowed.size(); from += PATHS_PER_READ) {
            List<String> part = allowed.subList(from, Math.min(allowed.size(), from + PATHS_PER_READ));
            List<Optional<TreeKeyspace.ChangeZxids>> found = node.readHere(keyspace -> part.stream()
                    .map(path -> ((TreeKeyspace) keyspace).changeZxids(session, path))
                    .toList());
            for (int i = 0; i < part.size(); i++) {
                receiver.accept(part.get(i), found.get(i));
            }
        }
    }

    int pathCount() {
        return kindsByPath.size();
    }

    /** {@return a copy of the watched paths} */
    List<String> paths() {
        return List.copyOf(kindsByPath.keySet());
    }

    boolean has(String path, int kinds) {
        return (kindsByPath.getOrDefault(path, 0) & kinds) != 0;
    }

    private void add(String path, int kind) {
        if (!isClosed) {
            set(path, kindsByPath.getOrDefault(path, 0) | kind);
        }
    }

    void remove(String path, int kinds) {
        set(path, kindsByPath.getOrDefault(path, 0) & ~kinds);
    }

    private void set(String path, int kinds) {
        Integer old = kinds == 0 ? kindsByPath.remove(path) : kindsByPath.put(path, kinds);
        int before = old == null ? 0 : old;
        if (before != kinds) {
            table.changed(this, path, before, kinds);
            limits.buffers().addLasting((Integer.signum(kinds) - Integer.signum(before)) * bytes(path));
        }
    }

    private void send(ZnodeEvent event) {
        send(FrameOutput.notification(event));
    }

    void send(String notification) {
        output.sendNotification(notification);
    }

    void send(FrameSelection notifications, SharedBytes all) {
        output.send(notifications, all);
    }

    void close() {
        isClosed = true;
        paths().forEach(path -> set(path, 0));
    }
}
