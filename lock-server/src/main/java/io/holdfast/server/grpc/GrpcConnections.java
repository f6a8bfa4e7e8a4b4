package io.holdfast.server.grpc;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerTransportFilter;
import io.holdfast.port.NodeMemory;
import io.holdfast.server.net.ClientChannel;
import io.holdfast.server.net.ClientEntry;
import io.holdfast.server.net.ConnectionMemory;
import io.holdfast.server.net.PortCounts;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ServerChannel;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.ssl.SslHandler;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Gives each connection of the gRPC port its {@link ConnectionMemory}, and its TLS session. gRPC does not show the
 * channel of Netty, so this class remembers which one its thread is reading. Thread safe.
 */
final class GrpcConnections extends ServerTransportFilter {
    /** Starts further calls of a connection in a later time slice. */
    static final Attributes.Key<Executor> NEXT_SLICE = Attributes.Key.create("holdfast-next-slice");

    private static final ThreadLocal<@Nullable Reading> READING = new ThreadLocal<>();

    private final NodeMemory memory;
    private final PortCounts counts;

    private record Reading(Channel client, NodeMemory.Account account) {}

    GrpcConnections(NodeMemory memory, PortCounts counts) {
        this.memory = memory;
        this.counts = counts;
    }

    /** {@return the account of the connection that this thread is reading} gRPC names it only for known methods. */
    static NodeMemory.Account accountOfPresentRead() {
        Reading reading = READING.get();
        return reading == null ? NodeMemory.unlimited() : reading.account;
    }

    /** {@return the socket, whose connections now get accounts} */
    ServerChannel acceptFrom(ServerChannel socket) {
        socket.pipeline().addFirst(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object connection) {
                Channel client = (Channel) connection;
                client.pipeline().addLast(new OutsideCalls(counts.account(client, memory)));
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

        private final NodeMemory.Account account;
        private long counted;
        private boolean hasHttp2;

        OutsideCalls(NodeMemory.Account account) {
            this.account = account;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object bytes) {
            READING.set(new Reading(context.channel(), account));
            try {
                context.fireChannelRead(bytes);
            } finally {
                READING.remove();
            }
            if (!hasHttp2) {
                // gRPC adds its handler when the connection is active.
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

    /** gRPC calls this while it reads the first frame, so after the handshake of TLS. */
    @Override
    public Attributes transportReady(Attributes connection) {
        Reading reading = Objects.requireNonNull(READING.get());
        Channel client = reading.client;
        Attributes.Builder attributes = connection.toBuilder()
                .set(ConnectionMemory.KEY, new ConnectionMemory(reading.account, ClientChannel.outputSlices(client)))
                .set(NEXT_SLICE, ClientChannel.requestSlices(client))
                .set(ClientEntry.OF_CALL, ClientEntry.of(client));
        SslHandler tls = client.pipeline().get(SslHandler.class);
        if (tls != null) {
            attributes.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, tls.engine().getSession());
        }
        return attributes.build();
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
