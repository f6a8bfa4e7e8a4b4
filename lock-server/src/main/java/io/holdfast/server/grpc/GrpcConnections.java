package io.holdfast.server.grpc;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerTransportFilter;
import io.holdfast.door.ConnectionBuffers;
import io.holdfast.door.OutputTurns;
import io.holdfast.server.net.ClientConnectionMemory;
import io.holdfast.server.net.ClientEntry;
import io.holdfast.server.net.PortCounts;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ServerChannel;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import java.net.SocketAddress;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Gives each connection of the gRPC port its {@link ClientConnectionMemory}. gRPC cannot close a connection or drop its
 * unsent responses, so this finds the channel of Netty by its addresses. Thread safe.
 */
final class GrpcConnections extends ServerTransportFilter {
    /** Starts further calls of a connection, in turns with the other connections. */
    static final Attributes.Key<Executor> NEXT_TURN = Attributes.Key.create("holdfast-next-turn");

    /** More than at other ports, because the messages are encoded already and can share a write. */
    private static final int EVENT_MESSAGES_PER_PASS = 64;

    private static final ThreadLocal<ConnectionBuffers.@Nullable Account> READING = new ThreadLocal<>();

    private final ConnectionBuffers answers;
    private final PortCounts counts;
    private final OutputTurns callTurns = new OutputTurns(1);
    private final OutputTurns eventTurns = new OutputTurns(EVENT_MESSAGES_PER_PASS);
    private final Map<Ends, Attributes> accepted = new ConcurrentHashMap<>();

    private record Ends(
            @Nullable SocketAddress local, @Nullable SocketAddress remote) {}

    GrpcConnections(ConnectionBuffers answers, PortCounts counts) {
        this.answers = answers;
        this.counts = counts;
    }

    /** {@return the account of the connection that this thread is reading} gRPC names it only for known methods. */
    static ConnectionBuffers.Account accountOfPresentRead() {
        return Objects.requireNonNullElseGet(READING.get(), ConnectionBuffers::unlimited);
    }

    /** {@return the socket, whose connections now get accounts} */
    ServerChannel acceptFrom(ServerChannel socket) {
        socket.pipeline().addFirst(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object connection) {
                Channel client = (Channel) connection;
                Ends ends = new Ends(client.localAddress(), client.remoteAddress());
                ConnectionBuffers.Account account = counts.account(client, answers);
                client.pipeline().addFirst(new OutsideCalls(account));
                Attributes attributes = Attributes.newBuilder()
                        .set(ClientConnectionMemory.KEY, new ClientConnectionMemory(account, eventTurns.on(client)))
                        .set(NEXT_TURN, callTurns.on(client))
                        .set(ClientEntry.OF_CALL, ClientEntry.of(client))
                        .build();
                accepted.put(ends, attributes);
                var unused = client.closeFuture().addListener(closed -> accepted.remove(ends, attributes));
                context.fireChannelRead(connection);
            }
        });
        return socket;
    }

    /**
     * Limits what a connection keeps outside its calls: frames that its client does not read, such as gRPC's errors for
     * unknown methods, and streams that its client does not end.
     */
    private static final class OutsideCalls extends ChannelDuplexHandler {
        /** Flow control keeps responses below this, and their calls count them. */
        private static final int USUAL_BYTES = 128 << 10;

        private final ConnectionBuffers.Account account;
        private long counted;
        private boolean hasHttp2;

        OutsideCalls(ConnectionBuffers.Account account) {
            this.account = account;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object bytes) {
            READING.set(account);
            try {
                context.fireChannelRead(bytes);
            } finally {
                READING.remove();
            }
            if (!hasHttp2) {
                // gRPC adds its handler after the first bytes, or after the handshake of TLS.
                ChannelHandlerContext http2 = context.pipeline().context(Http2ConnectionHandler.class);
                if (http2 != null) {
                    hasHttp2 = true;
                    EndedStreams.watch(http2);
                }
            }
        }

        @Override
        public void flush(ChannelHandlerContext context) {
            context.flush();
            count(context.channel());
        }

        @Override
        public void channelWritabilityChanged(ChannelHandlerContext context) {
            count(context.channel());
            context.fireChannelWritabilityChanged();
        }

        private void count(Channel client) {
            long before = counted;
            counted = client.isOpen() ? Math.max(0, client.bytesBeforeWritable() - USUAL_BYTES) : 0;
            account.add(counted - before);
        }
    }

    @Override
    public Attributes transportReady(Attributes connection) {
        Attributes added = accepted.get(new Ends(
                connection.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR), connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)));
        return added == null
                ? connection // it is closed already
                : connection.toBuilder().setAll(added).build();
    }

    /**
     * Counts the connections that end before their handshake. gRPC does not tell whether its time limit was the reason.
     */
    @Override
    public void transportTerminated(@Nullable Attributes ofHandshake) {
        if (ofHandshake == null) {
            counts.tooSlow().increment();
        }
    }
}
