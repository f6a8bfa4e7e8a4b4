package io.holdfast.jepsen.neighbour;

import static io.holdfast.jepsen.neighbour.DriverContext.list;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Collections.nCopies;
import static java.util.Map.entry;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.holdfast.core.model.Bounds;
import io.holdfast.jepsen.wire.GrpcClientConnection;
import io.holdfast.jepsen.wire.HttpClientConnection;
import io.holdfast.jepsen.wire.PipelinedConnection;
import io.holdfast.jepsen.wire.WireRequest;
import io.holdfast.v1.AcquireAllRequest;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.Calls;
import io.holdfast.v1.CloseSessionRequest;
import io.holdfast.v1.GetLockRequest;
import io.holdfast.v1.GetNodeStatusRequest;
import io.holdfast.v1.GiveUpAllRequest;
import io.holdfast.v1.GiveUpRequest;
import io.holdfast.v1.ListLocksRequest;
import io.holdfast.v1.Lock;
import io.holdfast.v1.OpenSessionRequest;
import io.holdfast.v1.Owner;
import io.holdfast.v1.ReleaseRequest;
import io.holdfast.v1.RenewLeasesRequest;
import io.holdfast.v1.RenewRequest;
import io.holdfast.v1.RenewResponse;
import io.holdfast.v1.RequestTag;
import io.holdfast.v1.Terms;
import io.holdfast.v1.Want;
import io.holdfast.v1.WatchRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** Drives Holdfast's own API, over gRPC or HTTP. */
final class NativeDriver implements PortDriver {
    private static final int SET_BYTES = Bounds.MAX_SET * Bounds.MAX_VALUE_BYTES;

    /** A full store refuses the locks of all clients, so holders, leases and waiters together stay below that. */
    private static final int LEASES = ProductLimits.of("store-mib") * 200;

    static final Map<Factor, Integer> OVER_GRPC = Map.ofEntries(
            entry(Factor.CONNECTIONS, ProductLimits.of("grpc.max-connections") / 10),
            entry(Factor.PIPELINE, ProductLimits.of("grpc.max-calls-per-connection")),
            entry(Factor.SLOW_READERS, Neighbour.SLOW_READERS),
            entry(Factor.REQUEST_SIZE, SET_BYTES),
            entry(Factor.ANSWER_SIZE, SET_BYTES),
            entry(Factor.WORK, ProductLimits.of("reads.max-waiters")),
            entry(Factor.MISSING_RENEWALS, ProductLimits.of("CommandMapper.MAX_RENEWALS")),
            entry(Factor.WATCHERS, ProductLimits.of("watch.max-watchers")),
            entry(Factor.IDLE_WATCHES, ProductLimits.of("watch.max-watchers")),
            entry(Factor.EVENTS, ProductLimits.of("locks-per-session")),
            entry(Factor.NAME_SIZE, Bounds.MAX_NAME_BYTES),
            entry(Factor.HOLDERS, LEASES),
            entry(Factor.EXPIRIES, LEASES),
            entry(Factor.WAITERS, 2 * ProductLimits.of("grpc.max-calls-per-connection")));

    /** Each watch and each waiter needs a connection. */
    private static final int HTTP_CONNECTIONS = ProductLimits.of("http.max-connections") / 10;

    /** Has no holders and expiries: a connection runs one request at a time, and the node treats them as with gRPC. */
    static final Map<Factor, Integer> OVER_HTTP = Map.ofEntries(
            entry(Factor.CONNECTIONS, HTTP_CONNECTIONS),
            entry(Factor.PIPELINE, Neighbour.PIPELINE),
            entry(Factor.SLOW_READERS, Neighbour.SLOW_READERS),
            entry(Factor.REQUEST_SIZE, SET_BYTES),
            entry(Factor.ANSWER_SIZE, SET_BYTES),
            entry(Factor.WORK, ProductLimits.of("reads.max-waiters")),
            entry(Factor.MISSING_RENEWALS, ProductLimits.of("CommandMapper.MAX_RENEWALS")),
            entry(Factor.WATCHERS, HTTP_CONNECTIONS),
            entry(Factor.IDLE_WATCHES, HTTP_CONNECTIONS),
            entry(Factor.EVENTS, ProductLimits.of("locks-per-session")),
            entry(Factor.NAME_SIZE, Bounds.MAX_NAME_BYTES),
            entry(Factor.WAITERS, HTTP_CONNECTIONS));

    private static final long TTL_MILLIS = Neighbour.TTL.toMillis();

    private final DriverContext context;
    private final boolean isHttp;

    /** A request, with its method in gRPC and its path in HTTP. A path with a query is a GET. */
    private record Call(String method, String path, Message message) {}

    NativeDriver(DriverContext context, boolean isHttp) {
        this.context = context;
        this.isHttp = isHttp;
    }

    private WireRequest encode(Call call) {
        if (!isHttp) {
            return GrpcClientConnection.request("holdfast.v1." + call.method(), List.of(call.message()));
        }
        try {
            return call.path().contains("?")
                    ? HttpClientConnection.get("/v1/" + call.path(), context.credentials())
                    : HttpClientConnection.post(
                            "/v1/" + call.path(),
                            context.credentials(),
                            JsonFormat.printer()
                                    .omittingInsignificantWhitespace()
                                    .print(call.message()));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException(e);
        }
    }

    private WireRequest encode(String method, String path, Message.Builder message) {
        return encode(new Call(method, path, message.build()));
    }

    /** {@return an id that the same words always give} */
    private ByteString id(String words) {
        UUID id = UUID.nameUUIDFromBytes(context.name(words).getBytes(UTF_8));
        return ByteString.copyFrom(ByteBuffer.allocate(16)
                .putLong(id.getMostSignificantBits())
                .putLong(id.getLeastSignificantBits())
                .flip());
    }

    private RequestTag tag(String words) {
        return RequestTag.newBuilder().setId(id(words)).build();
    }

    private Owner owner(String id) {
        return Owner.newBuilder().setId(context.name(id)).build();
    }

    private AcquireRequest.Builder acquireRequest(String name, String owner, long ttlMillis) {
        return AcquireRequest.newBuilder()
                .setName(context.name(name))
                .setOwner(owner(owner))
                .setTag(tag(owner))
                .setTtlMs(ttlMillis);
    }

    private WireRequest encode(AcquireRequest.Builder request) {
        return encode("LockService/Acquire", "lock/acquire", request);
    }

    private WireRequest releaseRequest(String name, String owner) {
        return encode(
                "LockService/Release",
                "lock/release",
                ReleaseRequest.newBuilder()
                        .setName(context.name(name))
                        .setOwner(owner(owner))
                        .setTag(tag(owner + " ends")));
    }

    @Override
    public PipelinedConnection open() throws IOException {
        return context.connect(
                isHttp ? new HttpClientConnection(context.traffic()) : new GrpcClientConnection(context.traffic()));
    }

    @Override
    public void acquire(PipelinedConnection connection, String name, Duration ttl) throws IOException {
        ByteString answer = connection.call(encode(acquireRequest(name, name, ttl.toMillis())), context.timeout());
        if (!(isHttp
                ? has(answer, "granted")
                : AcquireResponse.parseFrom(answer).hasGranted())) {
            throw new IOException("a free lock was not granted");
        }
    }

    @Override
    public boolean renew(PipelinedConnection connection, String name, Duration ttl) throws IOException {
        ByteString answer =
                connection.call(encode("LockService/Renew", "lock/renew", renewal(name)), context.timeout());
        return isHttp ? has(answer, "renewed") : RenewResponse.parseFrom(answer).hasRenewed();
    }

    private RenewRequest.Builder renewal(String name) {
        return RenewRequest.newBuilder().setName(context.name(name)).setOwnerId(context.name(name));
    }

    private static boolean has(ByteString json, String field) {
        return json.toStringUtf8().contains('"' + field + '"');
    }

    @Override
    public WireRequest ping() {
        return encode("ClusterService/GetNodeStatus", "node?digest=false", GetNodeStatusRequest.newBuilder());
    }

    @Override
    public void release(PipelinedConnection connection, String name) throws IOException {
        var unused = connection.call(releaseRequest(name, name), context.timeout());
    }

    /** {@return the acquire of a set of locks whose values have so many bytes together} */
    private Call acquireSet(String set, int bytes) {
        Terms terms = Terms.newBuilder()
                .setValue("v".repeat(Math.min(bytes, Bounds.MAX_VALUE_BYTES)))
                .build();
        List<Want> wants = list(
                0,
                Math.clamp(bytes / Bounds.MAX_VALUE_BYTES, 2, Bounds.MAX_SET),
                i -> Want.newBuilder()
                        .setName(context.name(set + "/" + i))
                        .setTerms(terms)
                        .build());
        return new Call(
                "LockService/AcquireAll",
                "locks/acquire",
                AcquireAllRequest.newBuilder()
                        .setOwner(owner(set))
                        .setTag(tag(set))
                        .setTtlMs(TTL_MILLIS)
                        .addAllWants(wants)
                        .build());
    }

    private WireRequest acquireShared(String owner, long ttlMillis) {
        return encode(acquireRequest("shared", owner, ttlMillis)
                .setTerms(Terms.newBuilder().setMode(Lock.Mode.SHARED)));
    }

    @Override
    public void startWaiting(PipelinedConnection connection, Duration ttl) throws IOException {
        acquire(connection, "busy", ttl);
        askForBusyLock(connection, ttl);
    }

    @Override
    public void keepWaiting(PipelinedConnection waiter, PipelinedConnection connection, Duration ttl)
            throws IOException {
        if (!renew(connection, "busy", ttl)) {
            throw new IOException("the lock of a waiter was lost");
        }
        askForBusyLock(waiter, ttl);
    }

    /** The node answers after a third of the TTL. The same request again keeps the place in the queue. */
    private void askForBusyLock(PipelinedConnection waiter, Duration ttl) throws IOException {
        waiter.send(
                List.of(encode(acquireRequest("busy", "waiter", ttl.toMillis()).setWaitMs(TTL_MILLIS))));
    }

    @Override
    public void prepare(PipelinedConnection connection) throws IOException {
        context.run(connection, encode(acquireSet("answer", context.amount(Factor.ANSWER_SIZE))));
        context.run(connection, encode(acquireRequest("busy", "first", TTL_MILLIS)));
        context.run(connection, context.amount(Factor.HOLDERS), i -> acquireShared("holder-" + i, TTL_MILLIS));
    }

    /** With gRPC, every second variant carries its calls on one stream, as the client library does. */
    @Override
    public List<WireRequest> batch(Factor kind, int variant) {
        Call call = call(kind, variant / 2);
        int count = context.amount(Factor.PIPELINE);
        if (isHttp || variant % 2 == 0) {
            return nCopies(count, encode(call));
        }
        ByteString request = call.message().toByteString();
        int perMessage = Math.clamp(ProductLimits.of("grpc.max-request-bytes") / (request.size() + 64), 1, count);
        Calls.Builder calls = Calls.newBuilder();
        for (int number = 1; number <= perMessage; number++) {
            calls.addCallsBuilder()
                    .setNumber(number)
                    .setMethod("holdfast.v1." + call.method())
                    .setRequest(request);
        }
        return nCopies(count / perMessage, encode("CallService/CarryCalls", "", calls));
    }

    private Call call(Factor kind, int variant) {
        return switch (kind) {
            case REQUEST_SIZE -> acquireSet("request", context.amount(kind));
            case ANSWER_SIZE -> variant == 0 ? listSet() : giveUpSet();
            case WORK -> variant == 0 ? getQueue() : getDigest();
            default ->
                new Call(
                        "SessionService/RenewLeases",
                        "leases/renew",
                        RenewLeasesRequest.newBuilder()
                                .addAllHolds(list(
                                        0,
                                        context.amount(kind),
                                        i -> renewal("gone-" + i).build()))
                                .build());
        };
    }

    private Call listSet() {
        String prefix = context.name("answer/");
        return new Call(
                "LockService/ListLocks",
                "locks?pageSize=" + Bounds.MAX_SET + "&prefix=" + prefix,
                ListLocksRequest.newBuilder()
                        .setPrefix(prefix)
                        .setPageSize(Bounds.MAX_SET)
                        .build());
    }

    /** The set is granted, so it is the answer. */
    private Call giveUpSet() {
        return new Call(
                "LockService/GiveUpAll",
                "locks/give-up",
                GiveUpAllRequest.newBuilder()
                        .setOwner(owner("answer"))
                        .setTag(tag("answer"))
                        .addAllNames(list(0, 2, i -> context.name("answer/" + i)))
                        .build());
    }

    private Call getQueue() {
        String name = context.name("busy");
        int waiters = context.amount(Factor.WORK);
        return new Call(
                "LockService/GetLock",
                "lock?maxWaiters=" + waiters + "&name=" + name,
                GetLockRequest.newBuilder().setName(name).setMaxWaiters(waiters).build());
    }

    private Call getDigest() {
        boolean isRaised = context.amount(Factor.WORK) > Factor.WORK.small();
        return new Call(
                "ClusterService/GetNodeStatus",
                "node?digest=" + isRaised,
                GetNodeStatusRequest.newBuilder().setDigest(isRaised).build());
    }

    @Override
    public int perConnection(Factor factor) {
        if (isHttp) {
            return 1;
        }
        return factor == Factor.WAITERS
                ? ProductLimits.of("grpc.max-calls-per-connection") / 2
                : ProductLimits.of("watch.max-per-connection");
    }

    @Override
    public List<WireRequest> listeners(Factor factor, int first, int count) {
        return list(first, count, i -> switch (factor) {
            case WATCHERS -> watch(context.name("events/"));
            case IDLE_WATCHES -> watch(context.longName("idle", "-" + i));
            default -> encode(acquireRequest("busy", "waiter-" + i, TTL_MILLIS).setWaitMs(TTL_MILLIS));
        });
    }

    private WireRequest watch(String prefix) {
        return encode(
                "WatchService/Watch",
                "events?prefix=" + prefix,
                WatchRequest.newBuilder().setPrefix(prefix));
    }

    @Override
    public WireRequest acquireMany(PipelinedConnection connection, int generation) throws IOException {
        ByteString session = id("session " + generation);
        context.run(
                connection,
                encode(
                        "SessionService/OpenSession",
                        "session/open",
                        OpenSessionRequest.newBuilder().setSessionId(session).setTtlMs(TTL_MILLIS)));
        int perSet = Math.min(context.amount(Factor.EVENTS), Bounds.MAX_SET);
        for (int set = 0; set < context.amount(Factor.EVENTS) / perSet; set++) {
            AcquireAllRequest.Builder request = AcquireAllRequest.newBuilder()
                    .setOwner(Owner.newBuilder().setSessionId(session))
                    .setTag(RequestTag.newBuilder().setNumber(set + 1L).setSeenUpTo(set));
            for (int i = set * perSet; i < (set + 1) * perSet; i++) {
                request.addWantsBuilder().setName(context.longName("events", generation + "-" + i));
            }
            context.run(connection, encode("LockService/AcquireAll", "locks/acquire", request));
        }
        return encode(
                "SessionService/CloseSession",
                "session/close",
                CloseSessionRequest.newBuilder().setSessionId(session));
    }

    @Override
    public void startExpiring(PipelinedConnection connection, int first, int count, Duration ttl) throws IOException {
        context.run(connection, count, i -> acquireShared("expiring-" + (first + i), ttl.toMillis()));
    }

    @Override
    public void cleanUp(PipelinedConnection connection, int stored) throws IOException {
        context.run(connection, context.amount(Factor.HOLDERS), i -> releaseRequest("shared", "holder-" + i));
        context.run(
                connection,
                context.amount(Factor.WAITERS),
                i -> encode(
                        "LockService/GiveUp",
                        "lock/give-up",
                        GiveUpRequest.newBuilder()
                                .setName(context.name("busy"))
                                .setOwner(owner("waiter-" + i))
                                .setTag(tag("waiter-" + i))));
    }
}
