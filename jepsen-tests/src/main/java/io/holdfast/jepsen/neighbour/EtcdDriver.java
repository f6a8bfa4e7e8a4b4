package io.holdfast.jepsen.neighbour;

import static io.holdfast.jepsen.neighbour.DriverContext.list;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Collections.nCopies;
import static java.util.Map.entry;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.holdfast.core.model.Bounds;
import io.holdfast.etcd.v1.DeleteRangeRequest;
import io.holdfast.etcd.v1.LeaseGrantRequest;
import io.holdfast.etcd.v1.LeaseId;
import io.holdfast.etcd.v1.LeaseResponse;
import io.holdfast.etcd.v1.LockRequest;
import io.holdfast.etcd.v1.PutRequest;
import io.holdfast.etcd.v1.RangeRequest;
import io.holdfast.etcd.v1.RequestOp;
import io.holdfast.etcd.v1.TxnRequest;
import io.holdfast.etcd.v1.WatchCreateRequest;
import io.holdfast.etcd.v1.WatchRequest;
import io.holdfast.jepsen.wire.GrpcClientConnection;
import io.holdfast.jepsen.wire.PipelinedConnection;
import io.holdfast.jepsen.wire.WireRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.IntFunction;

/** Drives the etcd port over gRPC. */
final class EtcdDriver implements PortDriver {
    private static final int OPERATIONS = 125;
    private static final int VALUE_BYTES = ProductLimits.of("proposer.max-entry-bytes") - 4_096;

    /** A watch counts 512 bytes of the buffer, and a call 2 KiB. */
    private static final int BUFFER_BYTES = ProductLimits.of("etcd.max-buffer-bytes");

    static final Map<Factor, Integer> RAISED = Map.ofEntries(
            entry(Factor.CONNECTIONS, ProductLimits.of("etcd.max-connections") / 10),
            entry(Factor.PIPELINE, BUFFER_BYTES / 16_384),
            entry(Factor.SLOW_READERS, Neighbour.SLOW_READERS),
            entry(Factor.REQUEST_SIZE, VALUE_BYTES),
            entry(Factor.ANSWER_SIZE, ProductLimits.of("Budget.MAX_OUTPUT") / 2),
            entry(Factor.WORK, ProductLimits.of("Budget.MAX_WORK") / 4 / OPERATIONS),
            entry(Factor.MISSING_RENEWALS, Neighbour.PIPELINE),
            entry(Factor.WATCHERS, BUFFER_BYTES / 1_024),
            entry(Factor.IDLE_WATCHES, BUFFER_BYTES / 1_024),
            entry(Factor.EVENTS, ProductLimits.of("KeyTxn.MAX_KEYS_PER_LEASE")),
            entry(Factor.NAME_SIZE, Bounds.MAX_NAME_BYTES),
            entry(Factor.EXPIRIES, ProductLimits.of("store-mib") * 100),
            entry(Factor.WAITERS, BUFFER_BYTES / 4_096),
            entry(Factor.STORED_DATA, ProductLimits.of("store-mib")));

    private final DriverContext context;

    EtcdDriver(DriverContext context) {
        this.context = context;
    }

    private static WireRequest request(String method, Message.Builder message) {
        return GrpcClientConnection.request("etcdserverpb." + method, List.of(message.build()));
    }

    private ByteString key(String rest) {
        return ByteString.copyFromUtf8(context.name(rest));
    }

    private long lease(String name) {
        return UUID.nameUUIDFromBytes(context.name(name).getBytes(UTF_8)).getLeastSignificantBits() >>> 1;
    }

    private WireRequest grant(String name, Duration ttl) {
        return request(
                "Lease/LeaseGrant",
                LeaseGrantRequest.newBuilder().setID(lease(name)).setTTL(ttl.toSeconds()));
    }

    private WireRequest revoke(String name) {
        return request("Lease/LeaseRevoke", LeaseId.newBuilder().setID(lease(name)));
    }

    private WireRequest keepAlive(int count, IntFunction<String> name) {
        return GrpcClientConnection.request(
                "etcdserverpb.Lease/LeaseKeepAlive",
                list(
                        0,
                        count,
                        i -> LeaseId.newBuilder().setID(lease(name.apply(i))).build()));
    }

    private WireRequest lock(String name, String lease) {
        return GrpcClientConnection.request(
                "v3lockpb.Lock/Lock",
                List.of(LockRequest.newBuilder()
                        .setName(key(name))
                        .setLease(lease(lease))
                        .build()));
    }

    private PutRequest.Builder put(String name, int bytes) {
        return PutRequest.newBuilder().setKey(key(name)).setValue(ByteString.copyFromUtf8("v".repeat(bytes)));
    }

    /** Puts keys in txns of the largest size. */
    private void putAll(PipelinedConnection connection, int count, IntFunction<PutRequest.Builder> put)
            throws IOException {
        for (int first = 0; first < count; first += OPERATIONS) {
            List<RequestOp> puts = list(
                    first,
                    Math.min(OPERATIONS, count - first),
                    i -> RequestOp.newBuilder().setRequestPut(put.apply(i)).build());
            context.run(connection, request("KV/Txn", TxnRequest.newBuilder().addAllSuccess(puts)));
        }
    }

    /** The character after a slash is a zero. */
    private RangeRequest.Builder range(String folder) {
        return RangeRequest.newBuilder().setKey(key(folder + "/")).setRangeEnd(key(folder + "0"));
    }

    @Override
    public PipelinedConnection open() throws IOException {
        return context.connect(new GrpcClientConnection(context.traffic()));
    }

    @Override
    public void acquire(PipelinedConnection connection, String name, Duration ttl) throws IOException {
        var unused = connection.call(grant(name, ttl), context.timeout());
        unused = connection.call(lock(name, name), context.timeout());
    }

    @Override
    public boolean renew(PipelinedConnection connection, String name, Duration ttl) throws IOException {
        ByteString answer = connection.call(keepAlive(1, i -> name), context.timeout());
        return LeaseResponse.parseFrom(answer).getTTL() > 0;
    }

    @Override
    public WireRequest ping() {
        return request("KV/Range", RangeRequest.newBuilder().setKey(key("health")));
    }

    @Override
    public void release(PipelinedConnection connection, String name) throws IOException {
        var unused = connection.call(revoke(name), context.timeout());
    }

    @Override
    public void startWaiting(PipelinedConnection connection, Duration ttl) throws IOException {
        acquire(connection, "busy", ttl);
        context.run(connection, grant("waiter", ttl));
        connection.send(List.of(lock("busy", "waiter")));
    }

    @Override
    public void keepWaiting(PipelinedConnection waiter, PipelinedConnection connection, Duration ttl)
            throws IOException {
        if (!renew(connection, "busy", ttl) || !renew(connection, "waiter", ttl)) {
            throw new IOException("the lease of a waiter or of its lock was lost");
        }
    }

    @Override
    public void prepare(PipelinedConnection connection) throws IOException {
        int bytes = context.amount(Factor.ANSWER_SIZE);
        int piece = Math.min(bytes, VALUE_BYTES);
        context.run(connection, bytes / piece, i -> request("KV/Put", put("answer/" + i, piece)));
        putAll(connection, context.amount(Factor.WORK), i -> put("work/" + i, 1));
        context.run(connection, grant("first", Neighbour.TTL));
        context.run(connection, lock("busy", "first"));
        context.run(connection, context.amount(Factor.WAITERS), i -> grant("waiter-" + i, Neighbour.TTL));
    }

    @Override
    public WireRequest store(int number, int bytes) {
        return request("KV/Put", put("data/" + number, bytes));
    }

    @Override
    public List<WireRequest> batch(Factor kind, int variant) {
        return nCopies(
                context.amount(Factor.PIPELINE),
                switch (kind) {
                    case REQUEST_SIZE -> request("KV/Put", put("request/0", context.amount(kind)));
                    case ANSWER_SIZE -> request("KV/Range", range("answer"));
                    case WORK -> {
                        RangeRequest.Builder first = range("work")
                                .setLimit(1)
                                .setSortOrder(RangeRequest.SortOrder.DESCEND)
                                .setSortTargetValue(1 + variant);
                        RequestOp read =
                                RequestOp.newBuilder().setRequestRange(first).build();
                        int reads = Math.min(OPERATIONS, context.amount(kind));
                        yield request("KV/Txn", TxnRequest.newBuilder().addAllSuccess(nCopies(reads, read)));
                    }
                    default -> keepAlive(context.amount(kind), i -> "gone-" + i);
                });
    }

    @Override
    public int perConnection(Factor factor) {
        return 1_000;
    }

    @Override
    public List<WireRequest> listeners(Factor factor, int first, int count) {
        if (factor == Factor.WAITERS) {
            return list(first, count, i -> lock("busy", "waiter-" + i));
        }
        List<WatchRequest> watches = list(first, count, i -> {
            String folder = factor == Factor.WATCHERS ? context.name("events") : context.longName("idle", "-" + i);
            return WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8(folder + "/"))
                            .setRangeEnd(ByteString.copyFromUtf8(folder + "0")))
                    .build();
        });
        return List.of(GrpcClientConnection.request("etcdserverpb.Watch/Watch", watches)
                .leftOpen());
    }

    @Override
    public WireRequest acquireMany(PipelinedConnection connection, int generation) throws IOException {
        String name = "events-" + generation;
        long lease = lease(name);
        context.run(connection, grant(name, Neighbour.TTL));
        putAll(
                connection,
                context.amount(Factor.EVENTS),
                i -> PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(context.longName("events", generation + "-" + i)))
                        .setLease(lease));
        return revoke(name);
    }

    @Override
    public void startExpiring(PipelinedConnection connection, int first, int count, Duration ttl) throws IOException {
        context.run(connection, count, i -> grant("expiring-" + (first + i), ttl));
        putAll(
                connection,
                count,
                i -> put("events/expiring-" + (first + i), 1).setLease(lease("expiring-" + (first + i))));
    }

    @Override
    public void cleanUp(PipelinedConnection connection, int stored) throws IOException {
        context.run(connection, context.amount(Factor.WAITERS), i -> revoke("waiter-" + i));
        for (String folder : List.of("data", "answer", "work", "request")) {
            RangeRequest.Builder range = range(folder);
            context.run(
                    connection,
                    request(
                            "KV/DeleteRange",
                            DeleteRangeRequest.newBuilder()
                                    .setKey(range.getKey())
                                    .setRangeEnd(range.getRangeEnd())));
        }
    }
}
