package io.holdfast.server.routing;

import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.holdfast.port.UnlessStopped;
import io.holdfast.server.access.PortSecurity;
import io.holdfast.server.error.ApiException;
import io.holdfast.v1.ErrorReason;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The connections to the client port of one other node, for one route. Thread safe.
 *
 * <p>That node limits the calls and the cancellations of a connection as if it were one client. gRPC would silently
 * queue further calls, and too many cancellations would end all calls. So the calls of many clients are spread over as
 * many connections as they need (invariant I8). One is usually enough.
 */
public final class ForwardConnections {
    /** A node closes a connection that cancels more calls than this within {@link #CANCEL_WINDOW_SECONDS}. */
    public static final int MAX_CANCELS = 5_000;

    public static final int CANCEL_WINDOW_SECONDS = 10;

    static final int MAX_CONNECTIONS = 256;

    private static final int CONNECT_TIMEOUT_MILLIS = 1_000;

    /** gRPC itself waits for a second after a failure, and then longer and longer. */
    static final long RECONNECT_NANOS = 100_000_000;

    private static final int MAX_RESPONSE_BYTES = 16 << 20;

    private final String endpoint;
    private final EventLoop thread;
    private final PortSecurity security;
    private final int maxCalls;
    private final Duration pingTimeout;
    private final List<Connection> connections = new CopyOnWriteArrayList<>();

    /**
     * Creates the first connection.
     *
     * @param maxCallsPerConnection the limit of this node, which the other one is expected to have too
     */
    ForwardConnections(
            String endpoint, ForwardRoute route, EventLoop thread, PortSecurity security, int maxCallsPerConnection) {
        // A ping waits behind up to 1 MiB of large requests.
        this.pingTimeout = Duration.ofSeconds(route == ForwardRoute.BULK ? 10 : 3);
        this.endpoint = endpoint;
        this.thread = thread;
        this.security = security;
        this.maxCalls = Math.min(maxCallsPerConnection, MAX_CANCELS * 4 / 5);
        connections.add(new Connection());
    }

    /** {@return the channel for the few requests of this node itself} */
    Channel first() {
        return connections.getFirst().channel();
    }

    EventLoop thread() {
        return thread;
    }

    /**
     * Takes a place for a call, which {@link Connection#leave} must free.
     *
     * @throws ApiException if all connections are full
     */
    Connection enter() {
        for (int i = 0; i < MAX_CONNECTIONS; i++) {
            Connection connection = i < connections.size() ? connections.get(i) : open(i);
            if (connection.places.getAndUpdate(used -> used < maxCalls ? used + 1 : used) < maxCalls) {
                return connection;
            }
        }
        throw ApiException.because(
                ErrorReason.OVERLOADED,
                "this node already forwards " + MAX_CONNECTIONS * maxCalls
                        + " requests to the leader; try again later");
    }

    private synchronized Connection open(int index) {
        if (index == connections.size()) {
            Connection added = new Connection();
            if (connections.getFirst().channel.isShutdown()) {
                added.channel.shutdownNow();
            }
            connections.add(added);
        }
        return connections.get(index);
    }

    /** Ends all calls, and returns the channels, which close soon. */
    synchronized List<ManagedChannel> shutDown() {
        return connections.stream().map(it -> it.channel.shutdownNow()).toList();
    }

    /** One connection, which gRPC opens when it is needed. */
    final class Connection {
        private final ManagedChannel channel;
        private final AtomicInteger places = new AtomicInteger();
        private final AtomicLong reconnectedAt = new AtomicLong(System.nanoTime());

        private Connection() {
            // The path of a URI cannot contain the brackets of an IPv6 address.
            NettyChannelBuilder builder = NettyChannelBuilder.forTarget("dns:///"
                            + endpoint.replace("%", "%25").replace("[", "%5B").replace("]", "%5D"))
                    .eventLoopGroup(thread)
                    .channelType(NioSocketChannel.class)
                    .directExecutor()
                    .proxyDetector(address -> null)
                    .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
                    .maxInboundMessageSize(MAX_RESPONSE_BYTES)
                    .keepAliveTime(10, TimeUnit.SECONDS)
                    .keepAliveTimeout(pingTimeout.toSeconds(), TimeUnit.SECONDS)
                    // Clients whose own connection to the leader is dead come here, so this one must work.
                    .keepAliveWithoutCalls(true);
            security.secure(builder);
            channel = builder.build();
        }

        Channel channel() {
            if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
                long last = reconnectedAt.get();
                long now = System.nanoTime();
                if (now - last > RECONNECT_NANOS && reconnectedAt.compareAndSet(last, now)) {
                    channel.resetConnectBackoff();
                }
            }
            return channel;
        }

        /** Frees the place of a call. A cancelled call keeps it for as long as the other node counts that. */
        void leave(boolean wasCancelled) {
            if (!wasCancelled) {
                places.decrementAndGet();
                return;
            }
            var unused =
                    UnlessStopped.schedule(thread, Duration.ofSeconds(CANCEL_WINDOW_SECONDS + 1), () -> leave(false));
        }
    }
}
