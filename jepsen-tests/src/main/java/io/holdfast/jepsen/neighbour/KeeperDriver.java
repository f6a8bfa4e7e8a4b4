package io.holdfast.jepsen.neighbour;

import static io.holdfast.jepsen.neighbour.DriverContext.list;
import static io.holdfast.jepsen.wire.ZooKeeperClientConnection.request;
import static java.util.Collections.nCopies;
import static java.util.Map.entry;

import io.holdfast.core.model.Bounds;
import io.holdfast.jepsen.wire.PipelinedConnection;
import io.holdfast.jepsen.wire.WireRequest;
import io.holdfast.jepsen.wire.ZooKeeperClientConnection;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.MultiOperationRecord;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.proto.AddWatchRequest;
import org.apache.zookeeper.proto.CreateRequest;
import org.apache.zookeeper.proto.DeleteRequest;
import org.apache.zookeeper.proto.ExistsRequest;
import org.apache.zookeeper.proto.GetChildrenRequest;
import org.apache.zookeeper.proto.SetDataRequest;
import org.jspecify.annotations.Nullable;

/** Drives the ZooKeeper port. A lock is an ephemeral node, and holders and waiters are sequential ones. */
final class KeeperDriver implements PortDriver {
    private static final int CONNECTIONS = ProductLimits.of("zookeeper.max-connections") / 10;
    private static final int REQUEST_BYTES = ProductLimits.of("zookeeper.max-request-bytes");
    private static final int EPHEMERALS = ProductLimits.of("TreeWrites.MAX_EPHEMERALS");

    static final Map<Factor, Integer> RAISED = Map.ofEntries(
            entry(Factor.CONNECTIONS, CONNECTIONS),
            entry(Factor.PIPELINE, Neighbour.PIPELINE),
            entry(Factor.SLOW_READERS, Neighbour.SLOW_READERS),
            entry(Factor.REQUEST_SIZE, REQUEST_BYTES - 1_024),
            entry(Factor.ANSWER_SIZE, ProductLimits.of("Budget.MAX_OUTPUT") / 4),
            entry(Factor.WORK, REQUEST_BYTES / 64),
            entry(Factor.MISSING_RENEWALS, Neighbour.PIPELINE),
            entry(Factor.WATCHERS, CONNECTIONS),
            entry(Factor.IDLE_WATCHES, ProductLimits.of("zookeeper.max-buffer-bytes") / 1_024),
            entry(Factor.EVENTS, EPHEMERALS),
            entry(Factor.NAME_SIZE, Bounds.MAX_NAME_BYTES),
            entry(Factor.HOLDERS, EPHEMERALS),
            entry(Factor.EXPIRIES, EPHEMERALS),
            entry(Factor.WAITERS, EPHEMERALS),
            entry(Factor.STORED_DATA, ProductLimits.of("store-mib")));

    /** The longest that a node grants. A neighbour sends no pings. */
    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(40);

    /** A large answer lists children with names of this length. */
    private static final int CHILD_BYTES = 4_000;

    private static final List<String> FOLDERS = List.of("answer", "request", "events", "shared", "busy");

    private final DriverContext context;

    /** Only a quiet client has it. */
    private @Nullable ZooKeeperClientConnection previous;

    /** The connection whose session has the lock. A node closes it when the session ends, so pings are enough. */
    private @Nullable PipelinedConnection confirmed;

    KeeperDriver(DriverContext context) {
        this.context = context;
    }

    private static WireRequest create(String path, int bytes, CreateMode mode) {
        return request(
                OpCode.create, new CreateRequest(path, new byte[bytes], ZooDefs.Ids.OPEN_ACL_UNSAFE, mode.toFlag()));
    }

    private static WireRequest delete(String path) {
        return request(OpCode.delete, new DeleteRequest(path, -1));
    }

    private String path(String rest) {
        return "/" + context.name(rest);
    }

    /** The lock of a quiet client needs no parent. */
    private String quietPath(String name) {
        return "/" + context.prefix() + "-" + name;
    }

    @Override
    public PipelinedConnection open() throws IOException {
        return context.connect(new ZooKeeperClientConnection(context.traffic(), SESSION_TIMEOUT));
    }

    @Override
    public PipelinedConnection reopen(Duration ttl) throws IOException {
        ZooKeeperClientConnection connection = previous == null
                ? new ZooKeeperClientConnection(context.traffic(), ttl)
                : previous.successor(context.traffic());
        previous = connection;
        return context.connect(connection);
    }

    @Override
    public void acquire(PipelinedConnection connection, String name, Duration ttl) throws IOException {
        var unused = connection.call(create(quietPath(name), 0, CreateMode.EPHEMERAL), context.timeout());
    }

    @Override
    public boolean renew(PipelinedConnection connection, String name, Duration ttl) throws IOException {
        var unused = connection.call(ZooKeeperClientConnection.PING, context.timeout());
        if (connection != confirmed) {
            WireRequest exists = request(OpCode.exists, new ExistsRequest(quietPath(name), false));
            if (ZooKeeperClientConnection.isMissing(connection.call(exists, context.timeout()))) {
                return false;
            }
            confirmed = connection;
        }
        return true;
    }

    @Override
    public WireRequest ping() {
        return ZooKeeperClientConnection.PING;
    }

    @Override
    public void release(PipelinedConnection connection, String name) throws IOException {
        var unused = connection.call(delete(quietPath(name)), context.timeout());
    }

    private int children() {
        return Math.max(1, context.amount(Factor.ANSWER_SIZE) / CHILD_BYTES);
    }

    private String child(int number) {
        return path("answer/" + "c".repeat(Math.min(context.amount(Factor.ANSWER_SIZE), CHILD_BYTES)) + number);
    }

    private WireRequest join(String prefix) {
        return create(path(prefix), 0, CreateMode.EPHEMERAL_SEQUENTIAL);
    }

    @Override
    public void startWaiting(PipelinedConnection connection, Duration ttl) throws IOException {
        for (String folder : List.of("/" + context.prefix(), path("events"), path("busy"))) {
            int container = CreateMode.CONTAINER.toFlag();
            CreateRequest create = new CreateRequest(folder, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, container);
            context.run(connection, request(OpCode.createContainer, create));
        }
        context.run(connection, 2, i -> join("busy/lock-"));
        connection.send(List.of(request(OpCode.getChildren, new GetChildrenRequest(path("busy"), true))));
    }

    @Override
    public void keepWaiting(PipelinedConnection waiter, PipelinedConnection connection, Duration ttl)
            throws IOException {
        waiter.send(List.of(ping()));
    }

    @Override
    public void prepare(PipelinedConnection connection) throws IOException {
        context.run(connection, create("/" + context.prefix(), 0, CreateMode.PERSISTENT));
        context.run(connection, FOLDERS.size(), i -> create(path(FOLDERS.get(i)), 0, CreateMode.PERSISTENT));
        context.run(connection, children(), i -> create(child(i), 0, CreateMode.PERSISTENT));
        context.run(connection, context.amount(Factor.HOLDERS), i -> join("shared/__READ__"));
    }

    @Override
    public WireRequest store(int number, int bytes) {
        return create(path("data-" + number), bytes, CreateMode.PERSISTENT);
    }

    /** The protocol has no renewals of single holds, so its missing renewals are pings. */
    @Override
    public List<WireRequest> batch(Factor kind, int variant) {
        int count = context.amount(Factor.PIPELINE);
        int amount = context.amount(kind);
        return switch (kind) {
            case REQUEST_SIZE ->
                nCopies(count, request(OpCode.setData, new SetDataRequest(path("request"), new byte[amount], -1)));
            case ANSWER_SIZE ->
                nCopies(count, request(OpCode.getChildren, new GetChildrenRequest(path("answer"), false)));
            case WORK -> {
                Op change = Op.setData(path("events"), new byte[0], -1);
                yield nCopies(count, request(OpCode.multi, new MultiOperationRecord(nCopies(amount, change))));
            }
            default -> nCopies(count * amount, ZooKeeperClientConnection.PING);
        };
    }

    @Override
    public int perConnection(Factor factor) {
        return factor == Factor.WATCHERS ? 1 : 1_000;
    }

    @Override
    public List<WireRequest> listeners(Factor factor, int first, int count) {
        return list(first, count, i -> switch (factor) {
            case WATCHERS -> watch(path("events"));
            case IDLE_WATCHES -> watch("/" + context.longName("idle", "-" + i));
            default -> join("busy/lock-");
        });
    }

    private static WireRequest watch(String path) {
        return request(OpCode.addWatch, new AddWatchRequest(path, AddWatchMode.PERSISTENT_RECURSIVE.getMode()));
    }

    @Override
    public WireRequest acquireMany(PipelinedConnection connection, int generation) throws IOException {
        context.run(
                connection,
                context.amount(Factor.EVENTS),
                i -> create("/" + context.longName("events", generation + "-" + i), 0, CreateMode.EPHEMERAL));
        return ZooKeeperClientConnection.closeSession();
    }

    @Override
    public void startExpiring(PipelinedConnection connection, int first, int count, Duration ttl) throws IOException {
        try (PipelinedConnection session = context.connect(new ZooKeeperClientConnection(context.traffic(), ttl))) {
            context.run(session, count, i -> join("shared/__READ__"));
        }
    }

    /** Ephemeral nodes end with their sessions. Their empty parents stay. */
    @Override
    public void cleanUp(PipelinedConnection connection, int stored) throws IOException {
        context.run(connection, stored, i -> delete(path("data-" + i)));
        context.run(connection, children(), i -> delete(child(i)));
        context.run(connection, delete(path("request")));
    }
}
