package io.holdfast.server.net;

import io.holdfast.port.NodeMemory;
import io.holdfast.port.ProtocolPort;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.overload.RequestMemory;
import io.holdfast.v1.ErrorReason;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Limits for each client, so that one of them cannot take the place of all others. Apply to all ports of this node
 * together. Thread safe.
 */
public final class ClientLimits {
    /** The default and the minimum of the key {@code max-buffer-bytes} of a port. */
    private static final long USUAL_PORT_BYTES = 32L << 20;

    /** No limits. */
    public static final ClientLimits NONE = new ClientLimits(Optional.empty(), Optional.empty(), System::nanoTime);

    private final Optional<Integer> maxConnections;
    private final Optional<Integer> maxRequests;
    private final LongSupplier nanoTime;
    private final NodeMemory memory;
    private final RequestMemory requestMemory;
    private final MemoryGuard memoryGuard;
    private final DeadPeers deadPeers;
    private final ThreadPoolExecutor handshakeThreads;
    private final Map<InetAddress, Integer> connections = new ConcurrentHashMap<>();
    private final Map<String, Second> requests = new ConcurrentHashMap<>();

    /** The latest second in which a request arrived. */
    private final AtomicLong newest = new AtomicLong();

    private final AtomicLong refusedConnections = new AtomicLong();
    private final AtomicLong refusedRequests = new AtomicLong();

    private final Map<Port, PortCounts> counts = new ConcurrentHashMap<>();
    private final ClientRegistry registry = new ClientRegistry();

    /**
     * A port for clients.
     *
     * @param name its name in metrics
     * @param connectionsKey the configuration key that limits its connections
     */
    public record Port(String name, String connectionsKey) {
        /** The port of the gRPC API. */
        public static final Port CLIENT = new Port("client", ConfigKeys.MAX_CONNECTIONS.name());

        /** The port of the HTTP API and the console. */
        public static final Port HTTP = new Port("http", ConfigKeys.HTTP_MAX_CONNECTIONS.name());

        /** {@return the name of its protocol} */
        public String protocol() {
            return equals(CLIENT) ? "grpc" : name;
        }

        /** {@return the number of a port} */
        public static Port of(ProtocolPort protocolPort) {
            return new Port(
                    protocolPort.name(), ConfigKeys.maxConnections(protocolPort).name());
        }
    }

    /** The number of requests in one second. */
    private record Second(long number, int count) {}

    /**
     * Creates limits.
     *
     * @param maxConnections for each address; empty for no limit
     * @param maxRequests for each principal in one second, or for each address if the client has no credentials; empty
     *     for no limit
     * @param nanoTime the monotonic clock
     */
    public ClientLimits(Optional<Integer> maxConnections, Optional<Integer> maxRequests, LongSupplier nanoTime) {
        this(maxConnections, maxRequests, memoryFor(Runtime.getRuntime().maxMemory(), 0), nanoTime);
    }

    /** Creates limits with this size of the {@link NodeMemory}. */
    public ClientLimits(
            Optional<Integer> maxConnections, Optional<Integer> maxRequests, long memoryBytes, LongSupplier nanoTime) {
        this(
                maxConnections,
                maxRequests,
                memoryBytes,
                ConfigKeys.DEAD_PEER_TIMEOUT.defaultValue().orElseThrow(),
                nanoTime);
    }

    ClientLimits(
            Optional<Integer> maxConnections,
            Optional<Integer> maxRequests,
            long memoryBytes,
            Duration deadPeerTimeout,
            LongSupplier nanoTime) {
        this.deadPeers = new DeadPeers(deadPeerTimeout);
        this.maxConnections = maxConnections;
        this.maxRequests = maxRequests;
        this.nanoTime = nanoTime;
        this.memory = new NodeMemory(memoryBytes);
        this.requestMemory = new RequestMemory(memory);
        this.memoryGuard = new MemoryGuard(JvmMemory.usedShare(), JvmMemory::afterCollection, nanoTime);
        int threads = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
        this.handshakeThreads = new ThreadPoolExecutor(
                threads,
                threads,
                10,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                new DefaultThreadFactory("holdfast-handshake", true));
        handshakeThreads.allowCoreThreadTimeOut(true);
        newest.set(second());
    }

    /** {@return the limits in a configuration} */
    public static ClientLimits of(ServerConfig config) {
        long raisedBytes = config.protocolPorts().stream()
                .mapToLong(protocolPort -> config.get(ConfigKeys.maxBufferBytes(protocolPort)) - USUAL_PORT_BYTES)
                .sum();
        return new ClientLimits(
                config.get(ConfigKeys.MAX_CONNECTIONS_PER_ADDRESS),
                config.get(ConfigKeys.MAX_REQUESTS_PER_SECOND),
                memoryFor(Runtime.getRuntime().maxMemory(), raisedBytes),
                config.get(ConfigKeys.DEAD_PEER_TIMEOUT),
                System::nanoTime);
    }

    /**
     * {@return the size of the {@link NodeMemory}: a fifth of the heap}
     *
     * @param raisedBytes by how much the configuration has raised the limits of ports, and with them the heap
     */
    static long memoryFor(long heapBytes, long raisedBytes) {
        long raised = Math.min(raisedBytes, heapBytes / 2);
        return Math.max(USUAL_PORT_BYTES, (heapBytes - raised) / 5) + raised;
    }

    /**
     * Counts a new connection. {@link #disconnected} must follow if it is accepted.
     *
     * @return false if the address has too many, so that the connection must be closed
     */
    public boolean connected(InetAddress address) {
        boolean isAccepted = connections.merge(address, 1, Integer::sum) <= maxConnections.orElse(Integer.MAX_VALUE);
        if (!isAccepted) {
            disconnected(address);
            refusedConnections.incrementAndGet();
        }
        return isAccepted;
    }

    /** Forgets a connection that was accepted. */
    public void disconnected(InetAddress address) {
        connections.computeIfPresent(address, (key, count) -> count == 1 ? null : count - 1);
    }

    /**
     * Counts a request.
     *
     * @param client returns the principal or the address; only called if there is a limit
     * @throws ApiException if the client has sent too many within this second; a repetition later is useful
     */
    public void countRequest(Supplier<String> client) {
        if (maxRequests.isEmpty()) {
            return;
        }
        String name = client.get();
        int most = maxRequests.get();
        long now = second();
        long before = newest.get();
        if (now > before && newest.compareAndSet(before, now)) {
            requests.values().removeIf(it -> it.number != now);
        }
        Second counted = requests.merge(
                name, new Second(now, 1), (old, first) -> old.number == now ? new Second(now, old.count + 1) : first);
        if (counted.count > most) {
            refusedRequests.incrementAndGet();
            throw ApiException.because(
                    ErrorReason.OVERLOADED,
                    "'" + name + "' has sent more than " + most + " requests within a second ("
                            + ConfigKeys.MAX_REQUESTS_PER_SECOND + "); try again later",
                    Map.of("limit", Integer.toString(most)));
        }
    }

    /** {@return whether {@link #countRequest} can refuse a request} */
    public boolean limitsRequests() {
        return maxRequests.isPresent();
    }

    /** {@return how often the clients of a port have reached its limits} */
    public PortCounts counts(Port port) {
        return counts.computeIfAbsent(port, it -> new PortCounts());
    }

    /** {@return the connections that are within the limits} */
    public ClientRegistry registry() {
        return registry;
    }

    /** {@return what closes the connections of hosts that have vanished} */
    public DeadPeers deadPeers() {
        return deadPeers;
    }

    LongSupplier nanoTime() {
        return nanoTime;
    }

    public NodeMemory memory() {
        return memory;
    }

    public RequestMemory requestMemory() {
        return requestMemory;
    }

    MemoryGuard memoryGuard() {
        return memoryGuard;
    }

    Executor handshakeThreads() {
        return handshakeThreads;
    }

    private long second() {
        return nanoTime.getAsLong() / TimeUnit.SECONDS.toNanos(1);
    }

    /** {@return the number of connections that were closed because of the limit} */
    public long refusedConnections() {
        return refusedConnections.get();
    }

    /** {@return the number of requests that were refused because of the limit} */
    public long refusedRequests() {
        return refusedRequests.get();
    }
}
