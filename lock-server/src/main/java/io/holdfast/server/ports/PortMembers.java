package io.holdfast.server.ports;

import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCalls;
import io.holdfast.core.model.FencingToken;
import io.holdfast.port.PortCluster;
import io.holdfast.port.ProtocolPort;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.routing.CallAnswers;
import io.holdfast.server.routing.Cluster;
import io.holdfast.server.routing.LeaderRouter;
import io.holdfast.v1.ErrorReason;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Knows at which addresses the members serve their ports and HTTP, and which members can serve clients now. Each node
 * asks the others, because only a node itself knows its ports. Thread safe.
 */
public final class PortMembers implements BindableService {
    /**
     * The name of the gRPC service. It must not change, because nodes of version 0.8.0 call the service by this name
     * during a rolling upgrade.
     */
    private static final String SERVICE = PortEndpoint.SERVICE_PREFIX + "DoorService";

    private static final MethodDescriptor<Struct, Struct> DESCRIBE = MethodDescriptor.newBuilder(
                    ProtoUtils.marshaller(Struct.getDefaultInstance()),
                    ProtoUtils.marshaller(Struct.getDefaultInstance()))
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName(MethodDescriptor.generateFullMethodName(SERVICE, "Describe"))
            .build();

    // The fields of a description. The others have the name of a port, and its address as the value.
    private static final String APPLIED_INDEX = "applied-index";
    private static final String SERVING_SINCE = "serving-since";
    private static final String HTTP_PORT = "http-port";

    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    /** The members are asked often for some time after a client has needed them, and otherwise rarely. */
    private static final long BUSY_INTERVAL_NANOS = Duration.ofMillis(400).toNanos();

    private static final long IDLE_INTERVAL_NANOS = Duration.ofSeconds(4).toNanos();
    private static final long BUSY_NANOS = Duration.ofMinutes(1).toNanos();
    private static final long NOT_SERVING = Long.MAX_VALUE;
    private static final Set<String> ANY_HOST = Set.of("0.0.0.0", "::");

    private final String nodeId;
    private final Cluster cluster;
    private final ReplicatedStore store;
    private final LeaderRouter router;
    private final Map<String, Seen> others = new ConcurrentHashMap<>();
    private volatile Optional<ServerConfig> config = Optional.empty();
    private volatile BooleanSupplier canServe = () -> false;
    private volatile long neededAtNanos = System.nanoTime() - BUSY_NANOS;

    private volatile boolean isLeaving;

    /** The applied index at which this node began to serve. Unlike a time, it can be compared with that of others. */
    private volatile long servingSince = NOT_SERVING;

    // This object's lock guards them.
    private long askedAtNanos = System.nanoTime() - IDLE_INTERVAL_NANOS;
    private CompletableFuture<Void> round = CompletableFuture.completedFuture(null);

    /** The last description of a member, and how many questions it has missed since. */
    private record Seen(Struct description, int missed) {
        static final Seen NEVER = new Seen(Struct.getDefaultInstance(), 0);

        /** One late answer does not count, because clients would leave a node that is only busy. */
        static final int MISSED_IF_DOWN = 2;

        long number(String field, long otherwise) {
            Value value = description.getFieldsMap().get(field);
            return value == null ? otherwise : (long) value.getNumberValue();
        }

        long servingSince() {
            return missed >= MISSED_IF_DOWN ? NOT_SERVING : number(SERVING_SINCE, NOT_SERVING);
        }
    }

    public PortMembers(String nodeId, Cluster cluster, ReplicatedStore store, LeaderRouter router) {
        this.nodeId = nodeId;
        this.cluster = cluster;
        this.store = store;
        this.router = router;
    }

    /** Starts to describe this node, whose ports are about to open. */
    public void start(ServerConfig settings, BooleanSupplier isServing) {
        config = Optional.of(settings);
        canServe = isServing;
    }

    @Override
    public ServerServiceDefinition bindService() {
        return ServerServiceDefinition.builder(SERVICE)
                .addMethod(
                        DESCRIBE,
                        ServerCalls.asyncUnaryCall((request, out) ->
                                CallAnswers.answer(DESCRIBE, out, CompletableFuture.completedFuture(describe()))))
                .build();
    }

    /** Must be called about every 250 ms while a port for HTTP or another protocol is open. */
    public void poll() {
        var unusedServing = checkServing();
        long now = System.nanoTime();
        boolean hasGaps = others.isEmpty() || others.values().stream().anyMatch(it -> it.servingSince() == NOT_SERVING);
        long interval = hasGaps || now - neededAtNanos < BUSY_NANOS ? BUSY_INTERVAL_NANOS : IDLE_INTERVAL_NANOS;
        synchronized (this) {
            if (now - askedAtNanos < interval) {
                return;
            }
        }
        var unused = ask();
    }

    private boolean checkServing() {
        boolean isServing = canServe.getAsBoolean();
        servingSince = isServing ? Math.min(servingSince, store.featureLevel().appliedIndex()) : NOT_SERVING;
        return isServing;
    }

    /** Asks all other members. Callers share a round that is under way, so that clients cannot flood the members. */
    private CompletionStage<Void> ask() {
        CompletableFuture<Void> started = new CompletableFuture<>();
        synchronized (this) {
            if (!round.isDone()) {
                return round;
            }
            round = started;
            askedAtNanos = System.nanoTime();
        }
        List<Cluster.Member> members = cluster.view().members();
        others.keySet().retainAll(members.stream().map(Cluster.Member::id).toList());
        var unused = CompletableFuture.allOf(members.stream()
                        .filter(member -> !member.id().equals(nodeId))
                        .map(this::ask)
                        .toArray(CompletableFuture[]::new))
                .whenComplete((done, failure) -> started.complete(null));
        return started;
    }

    private CompletableFuture<Seen> ask(Cluster.Member member) {
        return CompletableFuture.completedFuture(member)
                .thenCompose(it -> router.ask(it, DESCRIBE, Struct.getDefaultInstance(), TIMEOUT))
                .handle((description, failure) ->
                        others.compute(member.id(), (id, before) -> next(before, description, failure)));
    }

    private static Seen next(@Nullable Seen before, Struct description, @Nullable Throwable failure) {
        if (failure == null) {
            return new Seen(description, 0);
        }
        Seen last = before == null ? Seen.NEVER : before;
        boolean isUnreachable = StatusMapper.reason(failure).equals(Optional.of(ErrorReason.NO_LEADER));
        return new Seen(last.description, isUnreachable || last.missed > 0 ? Seen.MISSED_IF_DOWN : 1);
    }

    private Struct describe() {
        Struct.Builder own = Struct.newBuilder()
                .putFields(APPLIED_INDEX, number(store.featureLevel().appliedIndex()));
        if (checkServing()) {
            own.putFields(SERVING_SINCE, number(servingSince));
        }
        own.putFields(HTTP_PORT, number(ownHttpPort()));
        config.ifPresent(settings -> settings.protocolPorts()
                .forEach(protocolPort -> address(settings, protocolPort)
                        .ifPresent(it -> own.putFields(
                                protocolPort.name(),
                                Value.newBuilder().setStringValue(it.toString()).build()))));
        return own.build();
    }

    private int ownHttpPort() {
        return config.flatMap(it -> it.get(ConfigKeys.BIND_HTTP))
                .map(HostPort::port)
                .orElse(0);
    }

    /** {@return the HTTP port of a member; 0 if it has none, or if that is not known} */
    public int httpPortOf(String id) {
        return id.equals(nodeId)
                ? ownHttpPort()
                : (int) others.getOrDefault(id, Seen.NEVER).number(HTTP_PORT, 0);
    }

    private static Value number(long value) {
        return Value.newBuilder().setNumberValue((double) value).build();
    }

    /** A port that listens on all interfaces has the host of the node's client address. */
    private Optional<HostPort> address(ServerConfig settings, ProtocolPort protocolPort) {
        return settings.get(ConfigKeys.bind(protocolPort))
                .filter(bind -> protocolPort.announcesNodes())
                .map(bind -> settings.get(ConfigKeys.advertise(protocolPort))
                        .or(() -> settings.members().stream()
                                .filter(member -> member.id().equals(nodeId) && ANY_HOST.contains(bind.host()))
                                .map(member -> new HostPort(member.client().host(), bind.port()))
                                .findFirst())
                        .orElse(bind));
    }

    /** See {@link io.holdfast.port.PortContext#firstToken}. */
    OptionalLong firstToken() {
        return cluster.clusterId().isEmpty()
                ? OptionalLong.empty()
                : OptionalLong.of(cluster.restoredIndex() * FencingToken.PER_ENTRY);
    }

    /** Lets the health checks of all ports fail, because a planned stop has begun. */
    public void leave() {
        isLeaving = true;
    }

    /** {@return the cluster as one port sees it} */
    PortCluster of(ProtocolPort protocolPort) {
        return new OfPort(protocolPort.name());
    }

    private final class OfPort implements PortCluster {
        private final String protocolPort;

        private record Ranked(Member member, long servingSince) {}

        OfPort(String protocolPort) {
            this.protocolPort = protocolPort;
        }

        @Override
        public String name() {
            return config.map(ServerConfig::cluster).orElse("");
        }

        @Override
        public String id() {
            String id = cluster.clusterId();
            return id.isEmpty() ? name() : id;
        }

        @Override
        public String nodeId() {
            return nodeId;
        }

        @Override
        public int size() {
            return cluster.view().members().size();
        }

        @Override
        public long term() {
            return cluster.view().term();
        }

        @Override
        public Optional<String> leaderId() {
            return cluster.view().leaderId();
        }

        @Override
        public boolean isServing() {
            return servingSince != NOT_SERVING || checkServing();
        }

        @Override
        public boolean isReady() {
            return !isLeaving && isServing();
        }

        @Override
        public List<Member> members() {
            return ranked().stream().map(Ranked::member).toList();
        }

        @Override
        public CompletionStage<List<Member>> askMembers() {
            return ask().thenApply(done -> members());
        }

        @Override
        public Optional<Member> steadiest() {
            return ranked().stream()
                    .filter(it -> it.member.isServing() && it.member.address().isPresent())
                    .min(Comparator.comparingLong(Ranked::servingSince).thenComparing(it -> it.member.id()))
                    .map(Ranked::member);
        }

        private List<Ranked> ranked() {
            neededAtNanos = System.nanoTime();
            return cluster.view().members().stream()
                    .map(Cluster.Member::id)
                    .sorted()
                    .map(id ->
                            rank(id, id.equals(nodeId) ? new Seen(describe(), 0) : others.getOrDefault(id, Seen.NEVER)))
                    .toList();
        }

        private Ranked rank(String id, Seen seen) {
            Optional<InetSocketAddress> address = Optional.ofNullable(
                            seen.description.getFieldsMap().get(protocolPort))
                    .flatMap(it -> HostPort.parse(it.getStringValue()))
                    .map(it -> InetSocketAddress.createUnresolved(it.host(), it.port()));
            return new Ranked(
                    new Member(id, address, seen.servingSince() != NOT_SERVING, seen.number(APPLIED_INDEX, 0)),
                    seen.servingSince());
        }
    }
}
