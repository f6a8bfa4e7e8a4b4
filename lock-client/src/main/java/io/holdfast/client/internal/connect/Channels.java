package io.holdfast.client.internal.connect;

import com.google.common.net.HostAndPort;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ConnectivityState;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.okhttp.OkHttpChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.internal.protocol.ProcessLabel;
import io.holdfast.client.spi.Endpoints;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection to each node, opened when it is first used. Thread safe. Only this class knows which transport gRPC
 * uses: OkHttp, because a short command starts faster with it than with Netty.
 *
 * <p>A connection can be dead without being closed: the node lost power, or a firewall forgot the connection. The
 * keep-alive of gRPC finds that after 10 s at the earliest, which is longer than many leases. Therefore a connection is
 * replaced as soon as a caller reports that a response is missing and nothing else has arrived either.
 */
public final class Channels implements Endpoints {
    private static final Logger LOG = LoggerFactory.getLogger(Channels.class);

    private static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

    /** A node that is still catching up then refuses a request at once, and does not let it wait. */
    private static final Metadata.Key<String> TRIES_OTHER_NODES =
            Metadata.Key.of("holdfast-tries-other-nodes", Metadata.ASCII_STRING_MARSHALLER);

    /** The shortest time that gRPC accepts. Nodes permit one ping per second. */
    private static final long KEEP_ALIVE_SECONDS = 10;

    private static final long KEEP_ALIVE_TIMEOUT_SECONDS = 5;

    /** Common firewalls and load balancers forget an idle connection after 4 minutes or more. */
    private static final long IDLE_MINUTES = 3;

    /**
     * A younger connection is not replaced. Otherwise callers with short time limits could open one after the other.
     */
    private static final long MIN_AGE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /**
     * A connection that is still being opened is not replaced before this time. Its TLS handshake can wait at a busy
     * node. A longer time would cost a holder its lease if the other end is dead.
     */
    private static final long MAX_OPENING_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** A replaced connection stays open for its calls. This is the time between two checks whether they have ended. */
    private static final long RETIRE_SECONDS = 5;

    /**
     * The first calls of a connection do not use the shared stream: a short command ends before the stream would help.
     */
    private static final int SINGLE_CALLS = 8;

    /** If this many bytes have arrived during a read that timed out, they can be a part of its response. */
    private static final int LARGE_RESPONSE_BYTES = 8 << 10;

    private final Map<String, Connection> open = new ConcurrentHashMap<>();
    private final Set<Connection> retired = ConcurrentHashMap.newKeySet();
    private final Supplier<ChannelCredentials> credentials;
    private final Optional<Supplier<String>> accessToken;
    private final Predicate<String> isPermitted;

    // A connection that has received nothing since this time is replaced before its next use.
    private final AtomicLong suspectBefore = new AtomicLong(System.nanoTime());

    private final LongAccumulator shortestResponseNanos = new LongAccumulator(Math::min, Long.MAX_VALUE);

    // Empty until it is known.
    private volatile String clusterId = "";

    // Set once.
    private volatile boolean isClosed;

    /**
     * Renewals have a shared stream of their own. So they do not wait behind other calls, in this client or at the
     * node.
     */
    private enum Lane {
        RENEWALS,
        OTHERS
    }

    /** A connection to one node. */
    private static final class Connection {
        final ManagedChannel channel;
        final NodeSockets sockets;
        final ChannelCredentials credentials;
        final AtomicInteger calls = new AtomicInteger();

        // The present stream of each lane. Changed under this object's monitor.
        final Map<Lane, SharedStream> streams = new ConcurrentHashMap<>();

        Connection(ManagedChannel channel, NodeSockets sockets, ChannelCredentials credentials) {
            this.credentials = credentials;
            this.channel = channel;
            this.sockets = sockets;
        }

        boolean hasReceivedSince(long nanos) {
            return sockets.receivedNanos() - nanos >= 0;
        }

        /** {@return the stream for calls with the same headers; null if the next call should go alone} */
        @Nullable
        SharedStream stream(Lane lane, String headers) {
            if (calls.get() < SINGLE_CALLS && calls.getAndIncrement() < SINGLE_CALLS) {
                return null;
            }
            SharedStream present = streams.get(lane);
            if (present == null || !present.isFor(headers)) {
                synchronized (this) {
                    present = streams.get(lane);
                    if (present == null || !present.isFor(headers)) {
                        if (present != null) {
                            present.endWhenIdle();
                        }
                        present = new SharedStream(channel, headers);
                        streams.put(lane, present);
                    }
                }
            }
            return present;
        }
    }

    /**
     * Creates no connection yet.
     *
     * @param accessToken returns the token for the next call; empty if the calls need none
     */
    public Channels(ChannelCredentials credentials, Optional<Supplier<String>> accessToken) {
        this(() -> credentials, accessToken);
    }

    /** Takes credentials that can change. They must be the same object while they are unchanged. */
    public Channels(Supplier<ChannelCredentials> credentials, Optional<Supplier<String>> accessToken) {
        this(credentials, accessToken, _ -> true);
    }

    private Channels(
            Supplier<ChannelCredentials> credentials,
            Optional<Supplier<String>> accessToken,
            Predicate<String> isPermitted) {
        this.credentials = credentials;
        this.accessToken = accessToken;
        this.isPermitted = isPermitted;
    }

    /**
     * {@return channels without TLS that send an access token only to the given endpoints} Without TLS, the client
     * cannot verify that the server at an announced address is a member, and another server must not receive the token.
     */
    public static Channels onlyTo(List<String> endpoints, Supplier<String> accessToken) {
        ChannelCredentials plain = InsecureChannelCredentials.create();
        return new Channels(() -> plain, Optional.of(accessToken), List.copyOf(endpoints)::contains);
    }

    private String token() {
        return accessToken.map(Supplier::get).orElse("");
    }

    @Override
    public Channel to(String endpoint) {
        return connection(endpoint).channel;
    }

    @Override
    public <Q, R> R call(String endpoint, MethodDescriptor<Q, R> method, Q request, Duration limit) {
        Connection connection = connection(endpoint);
        long receivedBefore = connection.sockets.receivedBytes();
        try {
            return callWithin(endpoint, connection, method, request, limit);
        } catch (StatusRuntimeException e) {
            boolean mayBeLarge = method.isSafe()
                    && e.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED
                    && connection.sockets.receivedBytes() - receivedBefore >= LARGE_RESPONSE_BYTES;
            if (!mayBeLarge) {
                throw e;
            }
            return LargeRead.call(connection.channel, method, request, limit);
        }
    }

    private <Q, R> R callWithin(
            String endpoint, Connection connection, MethodDescriptor<Q, R> method, Q request, Duration limit) {
        Lane lane = CallKind.of(method) == CallKind.RENEWAL ? Lane.RENEWALS : Lane.OTHERS;
        SharedStream stream = connection.stream(lane, token() + " " + clusterId);
        long sentNanos = System.nanoTime();
        R response = stream == null ? null : stream.call(method, request, limit);
        if (response == null) {
            response = Endpoints.super.call(endpoint, method, request, limit);
        }
        shortestResponseNanos.accumulate(System.nanoTime() - sentNanos);
        return response;
    }

    @Override
    public long roundTripNanos() {
        long shortest = shortestResponseNanos.get();
        return shortest == Long.MAX_VALUE ? 0 : shortest;
    }

    private Connection connection(String endpoint) {
        Connection connection = open.get(endpoint);
        if (connection == null || isSuspect(connection) || hasOldCredentials(connection)) {
            connection = open.compute(endpoint, this::usable);
        }
        if (connection.channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE
                && connection.sockets.ageNanos() > RetrySchedule.MAX_PAUSE_NANOS) {
            // After a refused connection, gRPC would wait for up to two minutes. One pause of the router is enough.
            connection.channel.resetConnectBackoff();
        }
        return connection;
    }

    /**
     * {@inheritDoc}
     *
     * <p>The cause may affect the connections to other nodes too. So each of them is replaced unless it has received
     * something since the unanswered request was sent.
     */
    @Override
    public void noAnswer(String endpoint, long waitedNanos) {
        Connection connection = open.get(endpoint);
        long sentNanos = System.nanoTime() - waitedNanos;
        if (connection != null && !connection.hasReceivedSince(sentNanos)) {
            suspectBefore.accumulateAndGet(sentNanos, (before, now) -> now - before > 0 ? now : before);
        }
    }

    @Override
    public void prepare(String endpoint) {
        NodeSockets.NAMES.prepare(hostOf(endpoint));
    }

    @Override
    public void reconnect(String endpoint, boolean isShared) {
        open.computeIfPresent(endpoint, (_, present) -> {
            boolean isReady = present.channel.getState(false) == ConnectivityState.READY;
            // Keep a connection that is still new, because another race of this client may have just opened it.
            long minAge = isReady || isShared ? 2 * MIN_AGE_NANOS : MAX_OPENING_NANOS;
            boolean isAlive = !isShared && present.hasReceivedSince(System.nanoTime() - MIN_AGE_NANOS);
            if (isAlive || present.sockets.ageNanos() < minAge) {
                return present;
            }
            retire(endpoint, present);
            return null;
        });
    }

    @Override
    public boolean mayUse(String endpoint) {
        return isPermitted.test(AddressList.endpointOf(endpoint));
    }

    @Override
    public int addressCount(String endpoint) {
        return NodeSockets.NAMES.count(hostOf(endpoint));
    }

    @Override
    public boolean awaitsName(String endpoint) {
        return NodeSockets.NAMES.isAwaited(hostOf(endpoint));
    }

    private static String hostOf(String endpoint) {
        return HostAndPort.fromString(AddressList.endpointOf(endpoint)).getHost();
    }

    @Override
    public void useCluster(String id) {
        clusterId = id;
    }

    @Override
    public Optional<String> diagnose(String endpoint) {
        return WrongPortProbe.diagnose(endpoint, credentials.get());
    }

    @Override
    public Optional<TlsMismatch> diagnoseTls(String endpoint) {
        return TlsProbe.diagnose(endpoint, credentials.get());
    }

    private boolean isSuspect(Connection connection) {
        if (connection.hasReceivedSince(suspectBefore.get())) {
            return false;
        }
        // After a failure, gRPC reports TRANSIENT_FAILURE and not CONNECTING while it opens the next connection.
        boolean isReady = connection.channel.getState(false) == ConnectivityState.READY;
        return connection.sockets.ageNanos() > (isReady ? MIN_AGE_NANOS : MAX_OPENING_NANOS);
    }

    /** A channel would open its next connection with the credentials that it was created with. */
    @SuppressWarnings("ReferenceEquality")
    private boolean hasOldCredentials(Connection connection) {
        return connection.channel.getState(false) != ConnectivityState.READY
                && connection.credentials != credentials.get();
    }

    private Connection usable(String endpoint, @Nullable Connection present) {
        if (present != null) {
            if (!isSuspect(present) && !hasOldCredentials(present)) {
                return present;
            }
            retire(endpoint, present);
        }
        return connect(endpoint);
    }

    private void retire(String endpoint, Connection connection) {
        LOG.debug("Opening another connection to {}", endpoint);
        retired.add(connection);
        retireLater(connection);
    }

    /** Closes a replaced connection when its calls have ended. Not at once, because a caller may be about to use it. */
    private void retireLater(Connection connection) {
        CompletableFuture.delayedExecutor(RETIRE_SECONDS, TimeUnit.SECONDS, Runnable::run)
                .execute(() -> {
                    if (isClosed) {
                        return;
                    }
                    if (connection.streams.values().stream().allMatch(SharedStream::endIfIdle)) {
                        connection.channel.shutdown(); // other streams continue; keep-alive ends them if it is dead
                        retired.removeIf(it -> it.channel.isTerminated());
                    } else {
                        retireLater(connection);
                    }
                });
    }

    private Connection connect(String endpoint) {
        String host = hostOf(endpoint);
        int port = HostAndPort.fromString(AddressList.endpointOf(endpoint)).getPort();
        Optional<String> refusal = mayUse(endpoint)
                ? Optional.empty()
                : Optional.of("without TLS, only the given endpoints get the access token; add it to them");
        NodeSockets sockets =
                new NodeSockets(host, port, AddressList.slotOf(endpoint), refusal, shortestResponseNanos::accumulate);
        try {
            ChannelCredentials present = credentials.get();
            return new Connection(connect(host, port, sockets, present, headers()), sockets, present);
        } catch (IllegalArgumentException e) {
            throw new HoldfastException.InvalidArgument(
                    "endpoints",
                    "\"" + host
                            + "\" is not a valid host name: it must contain only letters, digits, hyphens and dots");
        }
    }

    @SuppressWarnings("deprecation") // the replacement is one registry for the whole process
    private ManagedChannel connect(
            String host, int port, NodeSockets sockets, ChannelCredentials present, ClientInterceptor headers) {
        return OkHttpChannelBuilder.forAddress(host, port, present)
                .nameResolverFactory(sockets.resolver())
                .socketFactory(sockets)
                .userAgent(ProcessLabel.userAgent())
                .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(KEEP_ALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .idleTimeout(IDLE_MINUTES, TimeUnit.MINUTES)
                .intercept(headers)
                .directExecutor()
                .disableRetry()
                .disableServiceConfigLookUp()
                .proxyDetector(address -> null)
                .build();
    }

    /** Sends the present access token and the id of the cluster with each call. */
    private ClientInterceptor headers() {
        return new ClientInterceptor() {
            @Override
            public <Q, R> ClientCall<Q, R> interceptCall(
                    MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
                Metadata headers = tokenHeader();
                headers.put(TRIES_OTHER_NODES, "true");
                String cluster = clusterId;
                if (!cluster.isEmpty()) {
                    headers.put(CLUSTER_ID, cluster);
                }
                return MetadataUtils.newAttachHeadersInterceptor(headers).interceptCall(method, options, next);
            }
        };
    }

    private Metadata tokenHeader() {
        Metadata header = new Metadata();
        String token = token();
        if (!token.isEmpty()) {
            header.put(AUTHORIZATION, "Bearer " + token);
        }
        return header;
    }

    @Override
    public void close() {
        isClosed = true;
        List<ManagedChannel> all = Stream.concat(open.values().stream(), retired.stream())
                .map(connection -> connection.channel)
                .toList();
        all.forEach(ManagedChannel::shutdownNow);
        try {
            for (ManagedChannel channel : all) {
                // A JVM that exits while a thread reads from a socket waits for 300 ms. So let the reader end first.
                if (!channel.awaitTermination(200, TimeUnit.MILLISECONDS)) {
                    return;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
